//! Hosted control planes with real k0s in a namespace that enforces the Pod Security Standard `restricted`.
//!
//! Scenario `restricted`: lived-in clusters with audit, encryption and monitoring have a random uid, and `/proc` must
//! show that uid and no capability for each process. Steps: `refusal`; `etcd`, `sqlite` or `postgresql` for a new
//! cluster; `restore`, `restart`, `range` (another uid), `images` (no launcher, no tag).

mod lived_in;
mod processes;
mod switch;
mod tenancy;
mod workers;

use anyhow::{Context, Result, bail, ensure};
use e2e::{images, unpacked};
use serde_json::{Value, json};
use testbed::control_plane::apply;

use self::tenancy::Tenancy;
use crate::recovery::ask;
use crate::support::{TestRun, answer, workload_client};

/// What the names of these scenarios begin with.
pub const PREFIX: &str = "restricted";

pub async fn scenario(shared: &TestRun, name: &str) -> Result<()> {
    let run = &shared.within(name, shared.bed.k0s.clone())?;
    for image in images::sidecars()?.iter().chain([&images::k0s_unpacked(&run.bed.k0s)?]) {
        run.bed.cluster.import(image)?;
    }
    let tenancy = &Tenancy::create(run).await?;
    match name {
        "restricted" => {
            let steps = "refusal,etcd,restore,range,images,sqlite,restore,range,postgresql,restart";
            Box::pin(lived_in::keep_their_objects(tenancy, steps)).await?;
        }
        "restricted-switch" => {
            let steps = "released-etcd,switch,back,released-sqlite,images,switch,back";
            Box::pin(lived_in::keep_their_objects(tenancy, steps)).await?;
        }
        "restricted-workers" => Box::pin(workers::pass_the_conformance_tests(tenancy)).await?,
        _ => bail!("there is no scenario {name}; see e2e/README.md"),
    }
    tenancy.delete().await
}

/// The fields that make a control plane restricted.
fn restricted(run: &TestRun) -> Value {
    json!({"podSecurity": "Restricted", "image": unpacked::name(run.version())})
}

/// The fields that add containers or files to the pods.
fn with_all_sidecars_and_encryption() -> Value {
    json!({"audit": {"enabled": true}, "monitoring": {"enabled": true}, "secretsEncryption": {"keyGeneration": 1}})
}

/// A request shows in the audit log, and each component in the metrics.
async fn sidecars_work(run: &TestRun, cluster: &str, has_etcd: bool) -> Result<()> {
    let (pod, request) =
        (format!("kmc-{cluster}-0"), format!("audited-{}", reconcile::clock::now().as_second()));
    // A census skips events.
    let metadata = json!({"name": request, "namespace": "default"});
    let event = [json!({"apiVersion": "v1", "kind": "Event", "metadata": metadata})];
    answer("a request is in the audit log", || async {
        apply(&workload_client(run, cluster).await?, &event).await?;
        let log = ask(run, &["logs", &pod, "-c", "audit", "--since=20s"]).await?;
        log.contains(&request).then_some(()).context("it is not there")
    })
    .await?;
    answer("all components have metrics", || async {
        let read = "wget -qO- http://127.0.0.1:8090/metrics | grep '^up{.*} 1 '";
        let up = ask(run, &["exec", &pod, "-c", "monitoring-proxy", "--", "sh", "-c", read]).await?;
        for component in ["kube-apiserver", "kube-scheduler", "kube-controller-manager"]
            .into_iter()
            .chain(has_etcd.then_some("etcd"))
        {
            ensure!(up.contains(&format!("component=\"{component}\"")), "{component} is not in {up}");
        }
        Ok(())
    })
    .await
}
