//! The image of `images/plugin`, and the keeper that runs in it.

use std::path::Path;

use anyhow::{Result, ensure};
use e2e::images::{MANAGER, with_busybox};
use testbed::image::ImageBuilder;
use tools::Tool;

use super::tutorial::BUILDAH;
use crate::support::manual::{blocks, shell};
use crate::support::{CLUSTER, TestRun, eventually};

/// Buildah looks for this name in no registry.
pub const FOR_JOBS: &str = "localhost/k0smotron-plugin:1";

/// Builds it for Buildah in `home` and for the node, from substitutes for the images that the Dockerfile names.
pub async fn build(run: &TestRun, home: &Path) -> Result<()> {
    let (root, plugin) = (e2e::repo::root(), e2e::repo::manager()?.with_file_name("kubectl-k0smotron"));
    let kubectl = ImageBuilder::new("testbed.local/kubectl:1")
        .file(&tools::path(Tool::Kubectl)?, "/bin/kubectl", 0o755)
        .text("/etc/ssl/certs/ca-certificates.crt", "", 0o644);
    // The plugin of the tests is not linked statically.
    let base = with_busybox("testbed.local/shell:1")?.with_shared_libs(&plugin);
    let [kubectl, base] = [kubectl.build_cached()?, base.build_cached()?];
    let script = format!(
        r#"{BUILDAH}
        file={root}/images/plugin/Dockerfile context=$(mktemp -d)
        set -- $(awk '$1 == "FROM" {{ print $2 }}' "$file")
        buildah tag "$(buildah pull --quiet oci-archive:{kubectl})" "$1"
        buildah tag "$(buildah pull --quiet oci-archive:{base})" "$2"
        cp {plugin} "$context"; install -D -t "$context/licenses" {root}/LICENSE
        buildah build --quiet --pull-never --tag {FOR_JOBS} --file "$file" "$context"
        buildah push --quiet --disable-compression {FOR_JOBS} oci-archive:plugin.tar:{name}
        rm -r "$context""#,
        root = root.display(),
        kubectl = kubectl.display(),
        base = base.display(),
        plugin = plugin.display(),
        name = MANAGER.replace(':', "-plugin:"),
    );
    shell(run, home, &[], &script).await?;
    run.bed.cluster.import(&home.join("plugin.tar"))
}

/// The manual's command, with the tutorial's account.
pub async fn the_keeper_serves_a_job(run: &TestRun, home: &Path) -> Result<()> {
    let apply = blocks("docs/start/ci-jobs.md", "Running the keeper in the cluster", "sh")?
        .replace("--size 3", "--size 1");
    let script = format!(
        "printf '#!/bin/sh\\nkubectl create configmap add-on\\n' > addons.sh; chmod +x addons.sh
        export K0SMOTRON_K0S_VERSION={}",
        run.version()
    );
    shell(run, home, &[], &format!("{script}\n{apply}")).await?;
    eventually("there is a spare", || async {
        Ok(!run.list(CLUSTER, "k0smotron.io/spare=free").await?.is_empty())
    })
    .await?;
    let job = format!(
        "{script}
        KUBECONFIG=ci.kubeconfig kubectl k0smotron up --prepare ./addons.sh -- kubectl get configmap add-on 2>&1 | tee printed
        kubectl delete deployment/spares configmap/spares --cascade=foreground
        kubectl k0smotron pool --size 0 --prepare ./addons.sh"
    );
    shell(run, home, &[], &job).await?;
    ensure!(
        std::fs::read_to_string(home.join("printed"))?.contains("is taken from the pool"),
        "the job has missed"
    );
    eventually("no cluster is left", || async { Ok(run.list(CLUSTER, "").await?.is_empty()) }).await
}
