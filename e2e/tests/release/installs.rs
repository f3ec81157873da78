//! Each way to install, by the commands that the manual gives, one after the other on one cluster.

use anyhow::{Result, ensure};
use testbed::cluster_api;

use tools::Tool;

use crate::user::{CLUSTER_API, UNTIL_UNUSED, User};

const ALL: [&str; 3] = ["bootstrap", "control-plane", "infrastructure"];
const INSTALL: &str = "docs/install/release-files.md";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_documented_commands_give_a_manager_that_makes_clusters() -> Result<()> {
    let user = &User::start().await?;
    let (image, digest) = &user.gets_the_release()?;
    a_new_user_gets_a_cluster(user, image, digest)?;
    for heading in ["With kubectl", "With kustomize"] {
        user.follows(INSTALL, heading)?;
        makes_a_cluster(user)?;
        remove(user, "install.yaml")?;
    }
    clusters_outlast_an_uninstallation(user)?;
    with_helm(user)?;

    // From here on, the agent of the test bed does the work of cert-manager.
    cluster_api::install_cert_manager_crds(&user.cluster).await?;
    user.follows(INSTALL, "With clusterctl")?;
    has_the_providers(user, &ALL)?;
    makes_a_cluster(user)?;
    finds_templates_and_the_long_name(user, image)?;
    remove_providers(user).await?;

    let core =
        format!("https://github.com/{CLUSTER_API}/releases/download/{}", tools::version(Tool::Clusterctl)?);
    let files =
        format!("{}/k0smotron-clusterctl.tar.gz {core}/{{core-components,metadata}}.yaml", release::ADDRESS);
    user.runs(&format!("curl -fsSL --remote-name-all {files}"))?;
    user.follows_offline(INSTALL, "Without a network")?;
    has_the_providers(user, &ALL)?;
    remove_providers(user).await?;

    the_control_plane_provider_works_alone(user)?;
    cluster_api::test_namespace_is_gone(&user.cluster).await?;
    user.follows(INSTALL, "With clusterctl")?;
    names_a_missing_reference(user, "RemoteMachineTemplate absent")
}

async fn remove_providers(user: &User) -> Result<()> {
    // With --include-crd, clusterctl may fail to list a kind that it has just deleted.
    user.runs(
        "clusterctl delete --all --include-namespace; kubectl delete crd -l clusterctl.cluster.x-k8s.io",
    )?;
    user.runs("kubectl wait --for=delete namespace/k0smotron namespace/capi-system --timeout=4m")?;
    cluster_api::test_namespace_is_gone(&user.cluster).await
}

fn a_new_user_gets_a_cluster(user: &User, name: &str, digest: &str) -> Result<()> {
    user.follows(INSTALL, "The plugin archive")?;
    user.runs(&format!("kubectl apply --server-side -f {}/install-standalone.yaml", release::ADDRESS))?;
    makes_a_cluster(user)?;
    let pulled = user.runs("kubectl get pods -n k0smotron -o jsonpath='{..containerStatuses[*].imageID}'")?;
    ensure!(
        pulled == name.replace(&format!(":{}", release::TAG), &format!("@{digest}")),
        "the manager runs {pulled}"
    );

    user.runs("printf 'e2e:\\n\\tkubectl create namespace tested\\n' >Makefile")?;
    let printed = user.runs("kubectl k0smotron up -- make e2e")?;
    ensure!(printed.contains("namespace/tested created"), "{printed}");
    for heading in ["Create a cluster", "Use it", "Look at it", "Delete it"] {
        user.follows("docs/start/quickstart.md", heading)?;
    }
    let ci = "docs/start/ci-jobs.md";
    user.follows(ci, "An account for the jobs")?;
    user.follows(ci, "The job")?;
    user.runs(UNTIL_UNUSED)?;
    remove(user, "install-standalone.yaml")
}

fn makes_a_cluster(user: &User) -> Result<()> {
    let printed = user.runs("kubectl k0smotron up --timeout 4m -- kubectl get namespaces")?;
    ensure!(printed.contains("kube-system"), "{printed}");
    user.runs(UNTIL_UNUSED).map(drop)
}

fn remove(user: &User, file: &str) -> Result<()> {
    let file = format!("{}/{file}", release::ADDRESS);
    // The manager needs its rights until it has ended.
    user.runs("kubectl delete deployment --all -n k0smotron --cascade=foreground --ignore-not-found")?;
    user.runs(&format!("kubectl delete --ignore-not-found -f {file}")).map(drop)
}

/// P-53.
fn clusters_outlast_an_uninstallation(user: &User) -> Result<()> {
    let in_each = |command: &str| {
        user.runs(&format!("for n in default k0smotron; do kubectl k0smotron {command}; done"))
    };
    let pods = || user.runs("kubectl get pods -A -l cluster=kept -o jsonpath='{..metadata.uid}'");
    user.follows(INSTALL, "With kubectl")?;
    in_each("up kept -n $n --ttl 1h")?;
    in_each("connect kept -n $n -- kubectl create configmap written")?;
    let before = pods()?;
    for _ in 0..2 {
        let printed =
            user.runs(&format!("kubectl delete -f {}/install.yaml 2>&1 || true", release::ADDRESS))?;
        ensure!(printed.contains("uninstall in this order"), "{printed}");
    }
    user.follows(INSTALL, "With kubectl")?;
    in_each("connect kept -n $n -- kubectl get configmap written")?;
    ensure!(pods()? == before, "pods were replaced");
    in_each("down kept -n $n")?;
    user.runs(UNTIL_UNUSED)?;
    remove(user, "install.yaml")?;
    let left = user.runs(
        "kubectl get crds,namespaces,validatingadmissionpolicies,validatingadmissionpolicybindings -o name",
    )?;
    ensure!(!left.contains("k0smotron"), "{left}");
    Ok(())
}

/// P-33.
fn with_helm(user: &User) -> Result<()> {
    user.follows(INSTALL, "With Helm")?;
    makes_a_cluster(user)?;
    let sizes = user.runs("kubectl get secrets -n k0smotron -l owner=helm -o go-template='{{range .items}}{{len (base64decode .data.release)}} {{end}}'")?;
    let sizes =
        sizes.split_whitespace().map(|size| Ok(size.parse::<u32>()? / 1024)).collect::<Result<Vec<_>>>()?;
    ensure!(
        sizes.len() == 2 && sizes.iter().all(|size| *size < 800),
        "the Secrets of Helm have {sizes:?} KiB"
    );

    let chart = |name: &str| {
        format!("{name} {}/{name}-{}.tgz -n k0smotron", release::ADDRESS, env!("CARGO_PKG_VERSION"))
    };
    let replicas = "kubectl get deployment -n k0smotron -o jsonpath='{..status.readyReplicas}'";
    user.runs(&format!(
        "helm upgrade {}; helm upgrade {} --set replicas=2 --wait",
        chart("k0smotron-crds"),
        chart("k0smotron")
    ))?;
    ensure!(user.runs(replicas)? == "2", "the upgrade has had no effect");
    // The CA bundles are the manager's, and v1beta1 cannot be read without them.
    user.runs("kubectl k0smotron up kept --ttl 1h; helm rollback k0smotron -n k0smotron --wait; kubectl get clusters.v1beta1.k0smotron.io kept")?;
    user.runs("helm uninstall k0smotron k0smotron-crds -n k0smotron --wait; kubectl k0smotron connect kept -- kubectl get namespaces")?;
    user.follows(INSTALL, "With Helm")?;
    user.runs("kubectl k0smotron down kept")?;
    user.runs(UNTIL_UNUSED)?;
    user.runs("helm uninstall k0smotron k0smotron-crds -n k0smotron --wait")?;
    user.progress.log(&format!(
        "Helm's Secrets have {sizes:?} KiB; a cluster outlives an upgrade, a rollback and an uninstallation"
    ));
    remove(user, "install.yaml")
}

fn has_the_providers(user: &User, types: &[&str]) -> Result<()> {
    let installed = user
        .runs("kubectl get providers -n k0smotron --no-headers -o custom-columns=:metadata.name,:version")?;
    let desired = types.iter().flat_map(|type_| [format!("{type_}-k0smotron"), release::TAG.to_owned()]);
    ensure!(installed.split_whitespace().eq(desired), "{installed}");
    user.runs(
        "for namespace in capi-system k0smotron; do kubectl rollout status deployment -n $namespace; done",
    )
    .map(drop)
}

fn finds_templates_and_the_long_name(user: &User, image: &str) -> Result<()> {
    let generate = "SSH_PRIVATE_KEY=a2V5 REMOTE_MACHINE_ADDRESS=192.0.2.10 clusterctl generate cluster a --config clusterctl.yaml \
         --infrastructure k0smotron --flavor hcp --kubernetes-version v1.36.3 | kubectl apply --dry-run=server -f -";
    user.runs(generate)?;
    // Without our configuration, clusterctl would look it up at the Go project.
    let found = user.runs("clusterctl generate provider --config clusterctl.yaml --control-plane k0sproject-k0smotron --describe")?;
    ensure!(found.contains(image), "{found}");
    Ok(())
}

fn the_control_plane_provider_works_alone(user: &User) -> Result<()> {
    user.follows(INSTALL, "Only the control plane provider")?;
    has_the_providers(user, &["control-plane"])?;
    let template = "k0sConfigSpec: {}, machineTemplate: {infrastructureRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachineTemplate, name: absent}}";
    for (name, kind, spec) in
        [("hosted", "K0smotronControlPlane", "storage: {type: kine}"), ("metal", "K0sControlPlane", template)]
    {
        let endpoint =
            if name == "metal" { "controlPlaneEndpoint: {host: 192.0.2.1, port: 6443}" } else { "" };
        user.runs(&format!(
            "kubectl apply -f - <<END
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {{name: {name}}}
spec:
  controlPlaneRef: {{apiGroup: controlplane.cluster.x-k8s.io, kind: {kind}, name: {name}}}
  {endpoint}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: {kind}
metadata: {{name: {name}}}
spec: {{version: {}, {spec}}}
END",
            api::defaults::K0S_VERSION
        ))?;
    }
    user.runs("kubectl wait k0smotroncontrolplane/hosted --for=condition=Available --timeout=4m")?;
    user.runs("kubectl k0smotron connect hosted -- kubectl get namespaces")?;
    names_a_missing_reference(user, "install the bootstrap provider")
}

fn names_a_missing_reference(user: &User, part: &str) -> Result<()> {
    let describe = "kubectl k0smotron describe metal";
    let shown = user.runs(&format!(
        "for _ in $(seq 120); do {describe} | grep -F '{part}' >/dev/null && break; sleep 1; done; {describe}"
    ))?;
    ensure!(shown.contains(part), "{shown}");
    user.progress.log(&format!("describe shows:\n{}", shown.trim_end()));
    Ok(())
}
