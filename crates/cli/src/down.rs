//! The command `down`.

pub mod purge;
mod remains;

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use api::defaults::Backend;
use api::hosted::CertificateType;
use api::time_to_live::DELETION_PROTECTION;
use api::{HostedCluster, HostedControlPlaneSpec};
use cluster_api::names::LABEL_CLUSTER_NAME;
use futures::future::{join_all, try_join_all};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret};
use kube::api::ApiResource;
use serde_json::Value;
use tokio::time::Instant;

use crate::find::{Found, Target, find};
use crate::management::{Management, kind, refusal};
use crate::object::{WORKER, condition, is_deleting, items, label, name, owner, text, uid};
use crate::output::{self, Progress};

/// A worker that takes longer is probably on a node that does not answer.
const WORKER_ENDS: Duration = Duration::from_mins(2);

#[derive(clap::Args)]
pub struct Options {
    /// The clusters
    #[arg(required = true)]
    names: Vec<Target>,
    /// How long to wait until they are gone; with 0, the deletion is only begun
    #[arg(long, default_value = "10m", value_parser = api::time_to_live::parse)]
    timeout: Duration,
    /// Also delete their PVCs, kept Secrets, Snapshots and the files of those, even if the clusters are already gone. No
    /// Snapshot is taken first
    #[arg(long)]
    purge: bool,
    /// Purge without asking
    #[arg(long, short, requires = "purge")]
    yes: bool,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    if options.purge {
        return Box::pin(purge::run(management, options)).await;
    }
    // A mistake in one name deletes nothing.
    let found = try_join_all(options.names.iter().map(|target| find(management, target))).await?;
    let chosen = found.iter().map(to_delete).collect::<Result<Vec<_>>>()?;
    for (kind, object) in &chosen {
        ensure_unprotected(kind, object, |verb, rest| management.kubectl(verb, rest))?;
    }
    let each = found.iter().zip(chosen).map(async |(found, (kind, object))| {
        management.delete(&kind, object).await?;
        remove_kubeconfig(found);
        if options.timeout.is_zero() {
            output::note(&format!("Cluster {} is being deleted.", name(object)));
            return Ok(());
        }
        until_gone(management, &kind, object, options.timeout).await?;
        let has_volumes = match &found.hosted {
            Some(hosted) => report_volumes(management, hosted).await,
            None => false,
        };
        report_keys(management, name(object)).await;
        if report_snapshots(management, name(object)).await || has_volumes {
            let down = management.command("down", name(object));
            output::note(&format!("To delete all that is left of the cluster: {down} --purge"));
        }
        anyhow::Ok(())
    });
    all_succeeded(&join_all(each).await)
}

fn all_succeeded(results: &[Result<()>]) -> Result<()> {
    let failures: Vec<_> = results.iter().filter_map(|it| it.as_ref().err()).map(output::cause).collect();
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    Ok(())
}

fn remove_kubeconfig(found: &Found) {
    if let Some(path) = found.hosted.as_ref().and_then(|it| crate::access::lasting_path(it).ok()) {
        // There is none unless `up` or `clone` has run on this computer.
        let _ = std::fs::remove_file(path);
    }
}

/// The object with which everything else is deleted.
fn to_delete(found: &Found) -> Result<(ApiResource, &Value)> {
    if let Some(cluster) = &found.cluster {
        let decoded: cluster_api::Cluster = serde_json::from_value(cluster.clone())?;
        ensure!(
            api::has_our_control_plane(&decoded),
            "Cluster {} has no control plane of k0smotron; delete it with kubectl",
            name(cluster)
        );
        return Ok((kind::<cluster_api::Cluster>(), cluster));
    }
    let hosted = found.hosted.as_ref().context("there is no such cluster")?;
    if let Some(owner) = owner(hosted, "K0smotronControlPlane") {
        bail!(
            "K0smotronControlPlane {owner} would create this cluster again; delete the Cluster {} of Cluster API, or ask \
             somebody who may",
            name(hosted)
        );
    }
    Ok((kind::<HostedCluster>(), hosted))
}

/// The API server would refuse too, but only after the other clusters of the command are gone.
fn ensure_unprotected(
    kind: &ApiResource,
    object: &Value,
    kubectl: impl Fn(&str, &str) -> String,
) -> Result<()> {
    let name = name(object);
    ensure!(
        label(object, DELETION_PROTECTION).is_none_or(|it| it == "false") || is_deleting(object),
        "{} {name} is protected from deletion, so nothing was deleted; to lift that, run `{}`",
        kind.kind.to_lowercase(),
        kubectl(
            format!("label {}.{}", kind.plural, kind.group).trim_end_matches('.'),
            &format!("{name} {DELETION_PROTECTION}-")
        )
    );
    Ok(())
}

/// Waits for the end of a deletion, and shows its steps.
pub async fn until_gone(
    management: &Management,
    kind: &ApiResource,
    object: &Value,
    limit: Duration,
) -> Result<()> {
    let (name, mut progress) = (name(object), Progress::default());
    let gone = management.watch(kind, object, |state| {
        let Some(state) = state else { return Ok(Some(())) };
        let step = ["Paused", "Deleting"]
            .map(|it| condition(&state, it))
            .into_iter()
            .find(|it| it["status"] == "True");
        if let Some(message) = step.map(|it| text(it, "/message")).filter(|it| !it.is_empty()) {
            progress.show(&format!("Deleting cluster {name}: {message}"));
        }
        Ok(None)
    });
    let began = Instant::now();
    tokio::time::timeout(limit, gone).await.ok().with_context(|| {
        format!("cluster {name} is still being deleted; `{}` shows why", management.command("describe", name))
    })??;
    let rest = limit.saturating_sub(began.elapsed());
    until_workers_are_gone(management, object, Instant::now() + rest.min(WORKER_ENDS)).await?;
    output::note(&format!("Cluster {name} is deleted."));
    Ok(())
}

/// Kubernetes deletes workers in pods after their Cluster. Until then the name cannot be used again.
async fn until_workers_are_gone(management: &Management, cluster: &Value, deadline: Instant) -> Result<()> {
    let (pods, workers) =
        (kind::<Pod>(), format!("app={WORKER},{}={}", api::records::CLUSTER_UID, uid(cluster)));
    let left = management.list(&pods, &workers).await.unwrap_or_else(|error| {
        // Whoever may not list pods has not created any.
        if refusal(&error) != Some(403) {
            output::note(&format!("Workers in pods may be left for a moment: {}", output::cause(&error)));
        }
        Vec::new()
    });
    for pod in left {
        let gone = management.watch(&pods, &pod, |state| Ok(state.is_none().then_some(())));
        tokio::time::timeout_at(deadline, gone).await.ok().with_context(|| {
            let describe = management.kubectl("describe pod", name(&pod));
            format!("cluster {} is deleted, but one of its workers is left; see `{describe}`", name(cluster))
        })??;
    }
    Ok(())
}

/// Whether an object outlives its cluster. One with an owner is about to be collected.
fn stays(object: &Value) -> bool {
    !is_deleting(object) && items(object, "/metadata/ownerReferences").is_empty()
}

/// Returns whether volumes are kept that this user can delete with `--purge`, which has to list Secrets.
async fn report_volumes(management: &Management, hosted: &Value) -> bool {
    // Another cluster may have taken the name by now.
    let own = format!("{}={}", api::records::CLUSTER_UID, uid(hosted));
    let claims = match management.list(&kind::<PersistentVolumeClaim>(), &own).await {
        Ok(claims) => claims,
        Err(error) => {
            output::note(&format!("Volumes may be left: {}", output::cause(&error)));
            return false;
        }
    };
    let kept: Vec<_> = claims.iter().filter(|it| stays(it)).collect();
    let spec: HostedControlPlaneSpec = serde_json::from_value(hosted["spec"].clone()).unwrap_or_default();
    if kept.is_empty() {
        report_ca(management, &spec, name(hosted)).await;
        false
    } else {
        let (kind, ca) = (kind::<Secret>(), spec.certificate_secret(name(hosted), CertificateType::Ca));
        let secrets = tokio::try_join!(management.list(&kind, &own), management.get(&kind, &ca));
        let secrets = secrets.ok().map(|(generated, ca)| generated.into_iter().chain(ca).collect::<Vec<_>>());
        let what = what_is_kept(&spec, name(hosted), &kept, secrets.as_deref());
        let names = name_claims(&kept, secrets.is_some(), |verb, rest| management.kubectl(verb, rest));
        output::note(&format!("{what}. {names}"));
        secrets.is_some()
    }
}

/// Names the kept PVCs. Whoever cannot purge gets a command that deletes them.
fn name_claims(claims: &[&Value], may_purge: bool, kubectl: impl Fn(&str, &str) -> String) -> String {
    let names: Vec<_> = claims.iter().map(|it| name(it)).collect();
    if may_purge {
        format!("These PVCs remain: {}.", names.join(", "))
    } else {
        format!("To delete that too: {}", kubectl("delete pvc", &names.join(" ")))
    }
}

/// The PVCs own the copy of the CAs, if there is one, and a user's CA has no owner. Not everybody may list Secrets.
fn what_is_kept(
    spec: &HostedControlPlaneSpec,
    cluster: &str,
    claims: &[&Value],
    secrets: Option<&[Value]>,
) -> String {
    let is_of_etcd = |claim: &&Value| name(claim).starts_with("etcd-data-") && name(claim).contains("-etcd-");
    if spec.backend() == Backend::Members && !claims.iter().any(is_of_etcd) {
        return "Its data in etcd is deleted, but the volume with the files of k0s is kept".to_owned();
    }
    let Some(secrets) = secrets else { return "Its PVCs are kept".to_owned() };
    let is_copy = |secret: &&Value| {
        let mut owners = items(secret, "/metadata/ownerReferences").iter();
        owners.any(|owner| claims.iter().any(|claim| owner["uid"] == uid(claim)))
    };
    let ca = spec.certificate_secret(cluster, CertificateType::Ca);
    if let Some(copy) = secrets.iter().find(is_copy) {
        format!("Its data is kept, with its generated CAs in Secret {}", name(copy))
    } else if secrets.iter().any(|it| name(it) == ca && stays(it)) {
        format!("Its data is kept, and your CA in Secret {ca} stays in any case")
    } else {
        "Its data is kept, but no copy of its CAs, which its workers and kubeconfigs would need".to_owned()
    }
}

/// The next cluster of this name uses a CA that has no owner, such as one restored by hand.
async fn report_ca(management: &Management, spec: &HostedControlPlaneSpec, cluster: &str) {
    let ca = format!("{cluster}-ca");
    // Other clusters may share a CA that the spec names.
    if spec.certificate_secret(cluster, CertificateType::Ca) == ca
        && left_secret(management, cluster, &ca).await.is_some_and(|it| stays(&it))
    {
        output::note(&format!(
            "Its CA remains, because Secret {ca} has no owner. A new cluster of this name would accept the old \
             kubeconfigs. To prevent that: {}",
            management.kubectl("delete secret", &ca)
        ));
    }
}

/// The manager keeps the keys if data outlives the cluster, also in an external database.
async fn report_keys(management: &Management, cluster: &str) {
    if let Some(keys) = left_secret(management, cluster, &format!("{cluster}-encryption")).await {
        output::note(&format!(
            "Its encryption keys are kept, because its stored Secrets are unreadable without them. Once that data is gone: {}",
            management.kubectl("delete secret", name(&keys))
        ));
    }
}

/// Returns whether Snapshots are kept.
async fn report_snapshots(management: &Management, cluster: &str) -> bool {
    // Whoever may not list Snapshots need not hear of them.
    let all = management.list(&kind::<api::Snapshot>(), "").await.unwrap_or_default();
    let names: Vec<_> = crate::backup::of_cluster(&all, cluster).into_iter().map(name).collect();
    if !names.is_empty() {
        output::note(&format!("Its Snapshots are kept, with their files: {}.", names.join(", ")));
    }
    !names.is_empty()
}

/// A Secret of a deleted cluster, if it still exists and no other cluster has taken the name.
async fn left_secret(management: &Management, cluster: &str, secret: &str) -> Option<Value> {
    // Whoever may not read the Secret need not hear of it.
    let secret = management.get(&kind::<Secret>(), secret).await.ok()??;
    if label(&secret, LABEL_CLUSTER_NAME) != Some(cluster) || is_deleting(&secret) {
        return None;
    }
    for kind in [kind::<HostedCluster>(), kind::<cluster_api::Cluster>()] {
        if matches!(management.get(&kind, cluster).await, Ok(Some(_))) {
            return None;
        }
    }
    Some(secret)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn kept(claim: &str, secrets: Option<&[Value]>) -> String {
        let claim = json!({"metadata": {"name": claim, "uid": "pvc"}});
        what_is_kept(&HostedControlPlaneSpec::default(), "one", &[&claim], secrets)
    }

    #[test]
    fn kept_cas_are_promised_only_if_a_kept_pvc_owns_them() {
        const CLAIM: &str = "etcd-data-kmc-one-etcd-0";
        let secret = |name, owner| json!({"metadata": {"name": name, "ownerReferences": [{"uid": owner}]}});
        let secrets = [secret("one-ca", "cluster"), secret("etcd-data-kmc-one-etcd-cas", "pvc")];
        assert!(kept(CLAIM, Some(&secrets)).ends_with("CAs in Secret etcd-data-kmc-one-etcd-cas"));
        assert!(kept(CLAIM, Some(&secrets[..1])).contains("no copy of its CAs"));
        assert!(!kept(CLAIM, None).contains("CAs"));
    }

    #[test]
    fn the_ca_of_a_user_is_not_reported_as_lost() {
        let own = [json!({"metadata": {"name": "one-ca"}})];
        assert!(kept("etcd-data-kmc-one-etcd-0", Some(&own)).contains("your CA in Secret one-ca stays"));
    }

    #[test]
    fn a_kept_volume_without_the_database_is_not_called_its_data() {
        assert!(kept("kmc-one-kmc-one-0", Some(&[])).starts_with("Its data in etcd is deleted"));
    }

    #[test]
    fn h_120_a_protected_cluster_is_refused_with_the_command_that_lifts_it() {
        let refusal = |value| {
            let cluster = json!({"metadata": {"name": "shop", "labels": {DELETION_PROTECTION: value}}});
            ensure_unprotected(&kind::<HostedCluster>(), &cluster, |verb, rest| format!("{verb} {rest}"))
                .err()
        };
        let text = refusal("true").unwrap().to_string();
        assert!(
            text.ends_with("`label clusters.k0smotron.io shop k0smotron.io/deletion-protection-`"),
            "{text}"
        );
        assert!(refusal("false").is_none() && refusal("True").is_some());
    }

    #[test]
    fn kept_pvcs_are_named_for_everybody() {
        let claim = json!({"metadata": {"name": "data"}});
        let named = |may_purge| name_claims(&[&claim], may_purge, |verb, rest| format!("{verb} {rest}"));
        assert_eq!(named(true), "These PVCs remain: data.");
        assert!(named(false).ends_with(": delete pvc data"));
    }
}
