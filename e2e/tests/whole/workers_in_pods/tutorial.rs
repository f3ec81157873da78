//! The jobs of the CI tutorial, with Buildah, Helm and a chart that has a webhook.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use e2e::pod_workers::IMAGE;
use serde_json::Value;
use testbed::debian;
use testbed::image::BUSYBOX;
use tools::Tool;

use super::many::{nothing_was_added, traces};
use super::plugin_image::{self, FOR_JOBS};
use crate::support::manual::{blocks, shell};
use crate::support::{PlugIn, TestRun, kubectl};

const PAGE: &str = "docs/start/ci-jobs.md";
/// Keeps Buildah's images in the project's folder.
pub const BUILDAH: &str = r#"buildah() { BUILDAH_ISOLATION=chroot command buildah --storage-driver vfs --root "$PWD/.images" --runroot "$PWD/.images" "$@"; }"#;

/// A new checkout with a Dockerfile and a chart.
pub fn project(run: &TestRun) -> Result<PathBuf> {
    debian::ensure(&["buildah"])?;
    fs::remove_dir_all(run.folder("project")?)?;
    let home = run.folder("project")?;
    fs::write(run.folder("project/chart/templates")?.join("app.yaml"), include_str!("chart.yaml"))?;
    fs::write(home.join("chart/Chart.yaml"), "{apiVersion: v2, name: app, version: 1.0.0}")?;
    fs::write(home.join("Dockerfile"), "FROM scratch\nCOPY agnhost busybox /\n")?;
    fs::copy(tools::path(Tool::Agnhost)?, home.join("agnhost"))?;
    fs::copy(debian::private_binary("busybox")?, home.join("busybox"))?;
    Ok(home)
}

pub fn helm() -> Result<PathBuf> {
    std::env::var_os("K0SMOTRON_HELM").map_or_else(|| tools::path(Tool::Helm), |it| Ok(it.into()))
}

/// GitHub's job and a keeper run with the tutorial's Role, and GitLab's job with `edit`. The jobs have the plugin only from its image.
pub async fn jobs_pass_and_leave_nothing(shared: &TestRun) -> Result<()> {
    let (run, home) = (&shared.within("ci", shared.bed.k0s.clone())?, &project(shared)?);
    plugin_image::build(run, home).await?;
    std::os::unix::fs::symlink(helm()?, run.folder("project/bin")?.join("helm"))?;
    for heading in ["An account for the jobs", "Workers and your own image"] {
        shell(run, home, &[], &blocks(PAGE, heading, "sh run")?).await?;
    }
    let definition = |heading| {
        anyhow::Ok(serde_saphyr::from_str::<Value>(&blocks(PAGE, heading, "yaml not-kubernetes")?)?)
    };
    let passes = async |variables: &str, commands: Vec<&str>| {
        let before = traces(run).await?;
        let script = format!(
            "{BUILDAH}
            export PATH=$PWD/bin:${{PATH#*:}} K0SMOTRON_PLUGIN_IMAGE={FOR_JOBS} K0SMOTRON_K0S_VERSION={} {variables}
            rm -rf app.tar plugin
            if command -v cargo kubectl-k0smotron; then exit 1; fi
            (\n{}\n) | tee printed
            grep -q 'the webhook has labelled this pod' printed",
            run.version(),
            commands.join("\n")
        );
        shell(run, home, &[], &script).await?;
        nothing_was_added(run, &before).await
    };

    let github = definition("GitHub Actions")?;
    let steps = github["jobs"]["e2e"]["steps"].as_array().context("the job has no steps")?.iter();
    let commands =
        steps.filter_map(|it| it["run"].as_str()).flat_map(|it| [it, r#"PATH=$(cat "$GITHUB_PATH"):$PATH"#]);
    passes(
        r#"KUBECONFIG=/dev/null RUNNER_TEMP=$PWD GITHUB_PATH=$PWD/path CI_KUBECONFIG="$(cat ci.kubeconfig)""#,
        commands.collect(),
    )
    .await?;
    plugin_image::the_keeper_serves_a_job(run, home).await?;

    let edit = "kubectl delete rolebinding --all; kubectl create rolebinding jobs --clusterrole edit --serviceaccount ci:jobs";
    shell(run, home, &[], edit).await?;
    let gitlab = definition("GitLab CI")?;
    let commands =
        gitlab["e2e"]["script"].as_array().context("the job has no script")?.iter().filter_map(Value::as_str);
    let text = |value: &Value| value.as_str().map(str::to_owned).context("the job `plugin` has changed");
    let (image, script) = (text(&gitlab["plugin"]["image"])?, text(&gitlab["plugin"]["script"][0])?);
    let first = format!(
        r#"buildah run --volume "$PWD:/builds" --workingdir /builds "$(buildah from {image})" sh -ec '{script}'"#
    );
    passes("KUBECONFIG=$PWD/ci.kubeconfig", [&*first].into_iter().chain(commands).collect()).await?;
    kubectl(&run.kubeconfig(), &["delete", "namespace", "ci"]).await.map(drop)
}

pub async fn a_failed_job_leaves_its_logs(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let script = format!(
        "kubectl run broken --image={BUSYBOX} --restart=Never --attach -- -c 'echo result $((6 * 7)); exit 7'"
    );
    let up = ["up", "--workers=1", "--logs-to=logs", "--image", IMAGE];
    run.log(&user.ends_with(7, &[&up[..], &["failed", "--", "sh", "-ec", &script]].concat()).await?.1);
    let notes = user.ends_with(1, &[&up[..], &["late", "--timeout=3s", "--", "true"]].concat()).await?.1;
    ensure!(notes.contains("is not ready after"), "{notes}");
    let checks = "find logs -type f
        grep -r 'result 42' logs/failed
        grep -r 'Successfully assigned default/broken' logs/failed
        tar -tf logs/failed/*.tar.gz | grep 'failed-worker-0.*log'
        tar -tf logs/late/*.tar.gz | grep kmc-late
        rm -r logs";
    shell(run, &user.home()?, &[], checks).await
}
