//! Installation from a clone of the last commit, by the commands in README. It needs no `dist/`.

mod developer;

use anyhow::{Context, Result, ensure};
use developer::{Developer, REGISTRY};
use testbed::cluster_api;

use crate::user::{UNTIL_UNUSED, User, commands};

const IMAGES: &str = "kubectl get deployments -n k0smotron -o jsonpath='{..containers[*].image}'";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn docker_builds_the_manager_image() -> Result<()> {
    let developer = Developer::start().await?;
    developer.runs("docker build --build-arg BUILDER=$K0SMOTRON_BUILDER_IMAGE --tag built .")?;
    prints(&developer, "docker run --rm --network none built version", env!("CARGO_PKG_VERSION"))?;
    prints(&developer, "docker run --rm --network none --entrypoint /snapshot built --help", "TASK REPORT")?;
    let extension = "docker run --rm --network none --entrypoint /extension-webhook-server built --help";
    prints(&developer, extension, "--logging-format")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h140_docker_builds_a_k0s_image_that_any_user_can_launch() -> Result<()> {
    let developer = &Developer::start().await?;
    let build = format!("docker build --build-arg K0S_IMAGE={}", developer.has_an_official_image().await?);
    developer.runs(&format!("{build} --build-arg BUILDER=$K0SMOTRON_BUILDER_IMAGE --tag k0s images/k0s"))?;
    let run =
        "docker run --rm --network none --user 1000650000 --cap-drop ALL --security-opt no-new-privileges";
    prints(developer, &format!("{run} k0s k0s-launcher k0s version"), "k0s version as 1000650000")?;
    let start = "k0s controller; test -x /var/lib/k0s/bin/kine; \
        stat -c %Y /usr/local/bin/k0s /usr/local/lib/k0s/* | uniq | wc -l | sed s/^/times=/";
    prints(developer, &format!("{run} k0s k0s-launcher sh -ec '{start}'"), "times=1\n")?;
    prints(developer, &format!("{build} --no-cache --tag offline images/k0s"), "lacks k0s-launcher")?;
    let script = "! command -v k0s-launcher && command -v k0s";
    prints(developer, &format!("{run} offline sh -c '{script}'"), "/usr/local/sbin/k0s")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cargo_installs_the_manager() -> Result<()> {
    let developer = Developer::start().await?;
    for source in ["--path clone/crates/manager", "--git file:///home/clone manager"] {
        developer.runs(&format!("cd; cargo install --locked {source}"))?;
        prints(&developer, "cd; manager bundle standalone; cargo uninstall manager", "kind: Deployment")?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hack_install_gives_a_manager_that_makes_clusters() -> Result<()> {
    let developer = &Developer::start().await?;
    developer
        .runs("cd; cargo install --locked --git file:///home/clone cli --root from-git; rm -rf .cargo/git")?;
    let user = &User::start().await?;
    let _registry = developer.joins(user).await?;

    developer.has_the_bases_of_the_plugin().await?;
    let install = commands("README.md", "Install it in your cluster")?;
    let job = commands("README.md", "Give each CI job a cluster")?;
    let printed = developer.runs(&(install.replace(" --clusterctl", "") + &job))?;
    ensure!(printed.starts_with("Installing k0smotron (standalone) into context kind-bed"), "{printed}");
    ensure!(printed.contains("kube-node-lease"), "{printed}");
    developer.runs(UNTIL_UNUSED)?;
    prints(developer, IMAGES, "localhost/k0smotron:")?;
    has_the_plugin(developer, user)?;
    user.progress.log("the image has come by kind, and the plugin from a path has made a cluster");

    let generation = "kubectl get deployments -n k0smotron -o jsonpath='{..metadata.generation}'";
    developer.runs("hack/install")?;
    ensure!(developer.runs(generation)? == "1", "a second run has changed the manager");
    developer.has_an_official_image().await?;
    sets_up_k0s_images(developer, user, "hack/install").await?;
    leaves_other_installations_alone(developer)?;
    developer.runs(
        "kubectl delete deployment k0smotron-controller-manager --namespace k0smotron
         kubectl apply --server-side --field-manager hack-install -k install/all; hack/install",
    )?;
    developer.runs("! kubectl get deployments -n k0smotron -o yaml | grep enable-controller=standalone")?;
    refuses(developer, "hack/install --clusterctl", "leave out --clusterctl")?;
    developer
        .runs("kubectl delete deployment --all -n k0smotron; kubectl apply --server-side --force-conflicts -k install/all")?;
    refuses(developer, "hack/install", "would drop its settings")?;
    developer.runs(
        "kubectl delete deployment --all -n k0smotron --cascade=foreground
         kubectl delete --ignore-not-found -k install/all",
    )?;

    // From here on, the test bed's agent does the work of cert-manager.
    cluster_api::install_cert_manager_crds(&user.cluster).await?;
    developer.runs(&[install, commands("README.md", "Create a cluster from a class")?, job].concat())?;
    refuses(developer, "hack/install", "add --clusterctl")?;
    cluster_api::test_namespace_is_gone(&user.cluster).await?;
    developer.runs(&format!("hack/install --clusterctl --registry {REGISTRY}/team/k0smotron"))?;
    let images = developer.runs(IMAGES)?;
    ensure!(images.matches(REGISTRY).count() == 3, "the providers run {images}");
    let generate = "clusterctl generate cluster a --config target/clusterctl/clusterctl.yaml --flavor hcp --list-variables";
    prints(developer, generate, "REMOTE_MACHINE_ADDRESS")?;
    let up =
        "cd; mv clone away; PATH=~/from-git/bin:$PATH kubectl k0smotron up -- kubectl get ns; mv away clone";
    prints(developer, up, "kube-system")?;
    user.progress.log("the image has come from a registry, and the plugin from git has made a cluster");
    sets_up_k0s_images(developer, user, "hack/install --clusterctl").await?;

    developer.runs(r#"kubectl patch deployment -n k0smotron k0smotron-controller-manager-bootstrap --type json \
        -p '[{"op": "add", "path": "/spec/template/spec/containers/0/args/-", "value": "--watch-filter=ours"}]'"#)?;
    refuses(developer, "hack/install --clusterctl", "K0SMOTRON_WATCH_FILTER=ours")
}

/// The keeper's default image is on the node, and its plugin finds a name whatever the system's modules are.
fn has_the_plugin(developer: &Developer, user: &User) -> Result<()> {
    let keeper = developer.runs("kubectl k0smotron pool --size 1 --dry-run --service-account jobs")?;
    let image =
        user.cluster.images()?.into_iter().find(|name| name.contains("-plugin:") && keeper.contains(name));
    let run =
        format!("docker run --rm --network none {}", image.context("the node lacks the keeper's image")?);
    prints(developer, &format!("{run} kubectl"), "kubectl")?;
    prints(
        developer,
        &format!("! {run} kubectl-k0smotron describe a --server https://localhost:9"),
        "Connection refused",
    )
}

/// H-143. The setting is removed in the end, because no cluster could run with the substitute for k0s.
async fn sets_up_k0s_images(developer: &Developer, user: &User, install: &str) -> Result<()> {
    const REPOSITORY: &str = "localhost/k0smotron-k0s";
    let settings = "kubectl get deployments -n k0smotron -o jsonpath='{..containers[*].env}'";
    for _run in 0..2 {
        cluster_api::test_namespace_is_gone(&user.cluster).await?;
        developer.runs(&format!("env -u K0SMOTRON_UNPACKED_K0S_IMAGE {install}"))?;
        prints(developer, settings, REPOSITORY)?;
    }
    let images = user.cluster.images()?;
    ensure!(images.iter().any(|name| name.starts_with(REPOSITORY)), "the node has only {images:?}");
    cluster_api::test_namespace_is_gone(&user.cluster).await?;
    developer.runs(&format!("K0SMOTRON_UNPACKED_K0S_IMAGE= {install}"))?;
    ensure!(!developer.runs(settings)?.contains(REPOSITORY), "the setting has not been removed");
    Ok(())
}

fn leaves_other_installations_alone(developer: &Developer) -> Result<()> {
    refuses(developer, "hack/install --clusterctl", "leave out --clusterctl")?;
    refuses(developer, "hack/install --kind absent", "kind has no cluster absent")?;
    refuses(developer, "hack/install --registry example.com/k0smotron:1", "without scheme and tag")?;
    refuses(developer, "hack/install --context absent", "absent")?;
    for (mark, message) in [
        ("controller-gen.kubebuilder.io/version", "the Go implementation"),
        ("meta.helm.sh/release-name", "upgrade it with Helm"),
    ] {
        developer.runs(&format!("kubectl annotate crd clusters.k0smotron.io {mark}=any"))?;
        refuses(developer, "hack/install", message)?;
        developer.runs(&format!("kubectl annotate crd clusters.k0smotron.io {mark}-"))?;
    }
    Ok(())
}

fn prints(developer: &Developer, script: &str, part: &str) -> Result<()> {
    let printed = developer.runs(script)?;
    ensure!(printed.contains(part), "`{script}` has printed no {part:?}: {printed}");
    Ok(())
}

fn refuses(developer: &Developer, script: &str, part: &str) -> Result<()> {
    let printed = developer.runs(&format!("! {script}")).context("it was not refused")?;
    ensure!(printed.contains(part) && !printed.contains("Building"), "`{script}`: {printed}");
    Ok(())
}
