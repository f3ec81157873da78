//! One cluster with two workers that stays for several steps.

use anyhow::{Result, ensure};
use e2e::pod_workers::IMAGE;
use testbed::image::BUSYBOX;
use testbed::registry::Registry;

use crate::kubernetes::{CONNECTIONS, suite};
use crate::plug_in::nothing_is_left;
use crate::recovery::snapshots::shown;
use crate::support::{POD, PlugIn, TestRun, answer, kubectl, manual};

const NAME: &str = "nested";

async fn inside(user: &PlugIn<'_>, script: &str) -> Result<String> {
    user.output(&["connect", NAME, "--", "sh", "-ec", script]).await
}

/// Nothing is retried, because jobs do not retry either.
pub async fn is_whole_at_once(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    shown(run, user, &["up", NAME, "--workers=2", "--ttl=3h", "--image", IMAGE]).await?;
    let script = format!(
        r#"for n in 0 1; do
          kubectl run web$n --image={BUSYBOX} --port=80 --expose --overrides='{{"spec": {{"nodeName": "{NAME}-worker-'$n'"}}}}' \
            -- -c 'echo started; exec httpd -fv -h /bin'
        done
        kubectl wait --for=condition=Ready pod/web0 pod/web1 --timeout=2m
        for n in 0 1; do
          kubectl exec web$n -- nslookup kubernetes.default.svc.cluster.local | grep 10.243.0.1
          kubectl logs web$n | grep started
          kubectl get node {NAME}-worker-$n -o wide | grep containerd://2
        done"#
    );
    inside(user, &script).await?;
    let shown = user.output(&["describe", NAME]).await?;
    ensure!(shown.contains("Pod nested-worker-1"), "{shown}");
    Ok(())
}

pub async fn archives_are_loaded_or_refused(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let home = super::tutorial::project(run)?;
    let script = format!(
        "{}
        for format in oci docker; do
          buildah build --quiet --label format=$format --tag $format-archive:$format.tar:example.test/$format:1 .
        done
        buildah build --quiet --arch s390x --tag oci-archive:foreign.tar:example.test/foreign:1 .
        head -c 1000000 docker.tar >short.tar
        kubectl k0smotron load {NAME} oci.tar
        gzip -1 <docker.tar | kubectl k0smotron load {NAME} -",
        super::tutorial::BUILDAH
    );
    manual::shell(run, &home, &[], &script).await?;
    let runs = format!(
        r#"for format in oci docker; do for n in 0 1; do
          kubectl run $format$n --image=example.test/$format:1 --image-pull-policy=Never --restart=Never --rm --attach \
            --overrides='{{"spec": {{"nodeName": "{NAME}-worker-'$n'"}}}}' --command -- /busybox true
        done; done"#
    );
    inside(user, &runs).await?;
    user.output(&["up", "bare", "--ttl=10m", "--image", IMAGE]).await?;
    for (cluster, file, why) in
        [(NAME, "short.tar", "damaged"), (NAME, "foreign.tar", "s390x"), ("bare", "oci.tar", "--workers")]
    {
        let refusal = user.ends_with(1, &["load", cluster, &home.join(file).to_string_lossy()]).await?.1;
        run.log(refusal.trim_end());
        ensure!(refusal.contains(why), "{refusal}");
    }
    user.output(&["down", "bare"]).await.map(drop)
}

pub async fn pods_reach_each_other(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    // The file needs packets of full size, and the server logs the client's address.
    const FETCH: &str = r#"for pair in 0:1 1:0; do
          kubectl exec web${pair%:*} -- sh -c "timeout 5 wget -qO- web${pair#*:}/busybox | cmp - /bin/busybox"
          kubectl logs web${pair#*:} | grep -F "$(kubectl get pod web${pair%:*} -o 'jsonpath={.status.podIP}')"
        done"#;
    inside(user, FETCH).await?;

    let kubeconfig = &run.kubeconfig();
    let overlay = async |verb: &str| {
        let rule = format!("chroot /proc/$(pidof kube-router)/root /sbin/ip rule {verb} lookup 242");
        kubectl(kubeconfig, &["exec", "nested-worker-0", "--", "sh", "-c", &rule]).await
    };
    overlay("del").await?;
    let without = inside(user, FETCH).await;
    overlay("add").await?;
    ensure!(without.is_err(), "the pods reach each other without the overlay");

    let rules = ["exec", "nested-worker-0", "--", "iptables", "-t", "mangle", "-vnL", "POSTROUTING"];
    let dropped = kubectl(kubeconfig, &rules).await?;
    inside(user, "! kubectl exec web0 -- nc -w 1 10.243.0.10 1").await?;
    ensure!(
        kubectl(kubeconfig, &rules).await? != dropped,
        "a packet for a closed Service port has left the worker"
    );

    // The command ends with the container.
    let _ = kubectl(kubeconfig, &["exec", "nested-worker-1", "--", "killall", "-9", "k0s"]).await;
    answer("logs outlive a worker's crash", || {
        inside(user, "kubectl logs web1 --previous | grep -x started")
    })
    .await?;
    kubectl(kubeconfig, &["delete", "pod", "nested-worker-0"]).await?;
    answer("they reach each other after a worker got a new address", || inside(user, FETCH)).await.map(drop)
}

pub async fn passes_the_conformance_tests(
    run: &TestRun,
    user: &PlugIn<'_>,
    registry: &Registry,
) -> Result<()> {
    e2e::mirrored::of_tests()?.iter().try_for_each(|image| registry.mirror(image))?;
    let kubeconfig = run.folder(super::NAME)?.join("workload.kubeconfig");
    testbed::certificates::write_private(&kubeconfig, &inside(user, r#"cat "$KUBECONFIG""#).await?)?;
    suite::passes(run, &kubeconfig, CONNECTIONS, "").await
}

pub async fn leaves_nothing(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    // It deletes only the Cluster, as the time to live would.
    shown(run, user, &["down", NAME]).await?;
    ensure!(run.list(POD, "app=k0smotron-worker").await?.is_empty(), "down has not waited for the workers");
    nothing_is_left(run, NAME).await
}
