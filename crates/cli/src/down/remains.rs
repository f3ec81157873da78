//! What a purge deletes besides the cluster. It goes by the cluster's name, because the cluster may be gone.

use anyhow::{Result, bail};
use api::reasons::cluster::restoring;
use api::records::CLUSTER_UID;
use cluster_api::names::LABEL_CLUSTER_NAME;
use serde_json::Value;

use crate::backup;
use crate::object::{condition, items, label, name, text};

/// The objects of a namespace, or those of one cluster.
#[derive(Debug, Default)]
pub struct Remains {
    pub claims: Vec<Value>,
    pub secrets: Vec<Value>,
    pub snapshots: Vec<Value>,
}

impl Remains {
    /// `others` are the hosted clusters that stay.
    pub fn of(&self, cluster: &str, others: &[Value]) -> Result<Self> {
        let snapshots: Vec<_> = backup::of_cluster(&self.snapshots, cluster).into_iter().cloned().collect();
        for other in others {
            let needed = text(other, "/spec/restore/snapshot");
            if snapshots.iter().any(|it| name(it) == needed)
                && condition(other, restoring::TYPE)["reason"] != restoring::RESTORED.name
            {
                bail!(
                    "cluster {} has yet to be restored from Snapshot {needed}; wait for that, or remove its spec.restore",
                    name(other)
                );
            }
        }
        let is_shared = |secret: &Value| {
            others
                .iter()
                .flat_map(|it| items(it, "/spec/certificateRefs"))
                .any(|it| it["name"] == name(secret))
        };
        Ok(Self {
            claims: self.claims.iter().filter(|it| is_own_claim(it, cluster)).cloned().collect(),
            secrets: self
                .secrets
                .iter()
                .filter(|it| is_own_secret(it, cluster) && !is_shared(it))
                .cloned()
                .collect(),
            snapshots,
        })
    }

    pub fn is_empty(&self) -> bool {
        self.claims.is_empty() && self.secrets.is_empty() && self.snapshots.is_empty()
    }
}

fn has_labels_of(object: &Value, cluster: &str) -> bool {
    label(object, "app") == Some("k0smotron") && label(object, "cluster") == Some(cluster)
}

/// A user's copy of a PVC has the same labels, but not the name that one of the StatefulSets gives it.
fn is_own_claim(claim: &Value, cluster: &str) -> bool {
    let Some((stem, _)) = name(claim).rsplit_once('-').filter(|(_, ordinal)| ordinal.parse::<u32>().is_ok())
    else {
        return false;
    };
    let is_of = |set: String| match set.len() {
        ..=52 => stem.ends_with(&format!("-{set}")),
        // A longer name is cut, and ends with a hash.
        _ => stem.rsplit_once('-').is_some_and(|(cut, _)| cut.ends_with(&format!("-{set:.46}"))),
    };
    has_labels_of(claim, cluster) && (is_of(format!("kmc-{cluster}")) || is_of(format!("kmc-{cluster}-etcd")))
}

/// Users also give the label of Cluster API to Secrets that clusters share, such as those of the backups.
fn is_own_secret(secret: &Value, cluster: &str) -> bool {
    let has_owner = !items(secret, "/metadata/ownerReferences").is_empty();
    // An owner may be another provider's cluster of this name, which the user cannot see.
    let is_kept_key = !has_owner
        && label(secret, LABEL_CLUSTER_NAME) == Some(cluster)
        && matches!(
            name(secret).strip_prefix(cluster),
            Some("-ca" | "-etcd" | "-proxy" | "-sa" | "-encryption")
        );
    // A user's copy of a generated Secret has its labels, but no owner.
    let is_generated = has_labels_of(secret, cluster)
        && label(secret, CLUSTER_UID).is_some()
        && (has_owner || name(secret).ends_with("-cas"));
    is_kept_key || is_generated
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn generated(name: &str, cluster: &str) -> Value {
        json!({"metadata": {"name": name, "labels": {"app": "k0smotron", "cluster": cluster, CLUSTER_UID: "1"}}})
    }

    fn member(name: &str, cluster: &str) -> Value {
        json!({"metadata": {"name": name, "labels": {LABEL_CLUSTER_NAME: cluster}}})
    }

    fn snapshot(name: &str, cluster: &str) -> Value {
        json!({"metadata": {"name": name}, "spec": {"clusterName": cluster}})
    }

    fn names(all: &[Value]) -> Vec<&str> {
        all.iter().map(name).collect()
    }

    #[test]
    fn only_the_pvcs_of_its_stateful_sets_are_selected() {
        let claims = vec![
            generated("etcd-data-kmc-shop-etcd-2", "shop"),
            generated("data-kmc-shop-0", "shop"),
            generated("saved-before-upgrade-1", "shop"),
            generated("etcd-data-kmc-shop-etcd-0-copy", "shop"),
            generated("data-kmc-shop-etcd-0", "shop-etcd"),
            member("other-kmc-shop-0", "shop"),
        ];
        let own = Remains { claims, ..Remains::default() }.of("shop", &[]).unwrap();
        assert_eq!(names(&own.claims), ["etcd-data-kmc-shop-etcd-2", "data-kmc-shop-0"]);
        let long = "n".repeat(44);
        assert!(is_own_claim(&generated(&format!("etcd-data-kmc-{long:.42}-0a1b2-0"), &long), &long));
    }

    #[test]
    fn secrets_of_users_and_of_other_clusters_stay() {
        let mut of_kubeadm = member("shop-proxy", "shop");
        of_kubeadm["metadata"]["ownerReferences"] = json!([{"kind": "KubeadmControlPlane"}]);
        let secrets = vec![
            member("shop-encryption", "shop"),
            generated("etcd-data-kmc-shop-etcd-cas", "shop"),
            member("shop-ca", "shop"),
            member("backup-key", "shop"),
            member("shop-ssh-key", "shop"),
            generated("saved-ca", "shop"),
            of_kubeadm,
            member("shop-etcd", "blog"),
            member("shop-copy-ca", "shop-copy"),
            json!({"metadata": {"name": "shop-sa"}}),
        ];
        let all = Remains { secrets, ..Remains::default() };
        assert_eq!(names(&all.of("shop", &[]).unwrap().secrets), names(&all.secrets[..3]));
        let user = json!({"spec": {"certificateRefs": [{"type": "ca", "name": "shop-ca"}]}});
        assert_eq!(names(&all.of("shop", &[user]).unwrap().secrets), names(&all.secrets[..2]));
    }

    #[test]
    fn a_copy_and_its_original_keep_each_others_snapshots() {
        let all = Remains {
            snapshots: vec![snapshot("shop-1", "shop"), snapshot("shop-2", "try")],
            ..Remains::default()
        };
        assert_eq!(names(&all.of("try", &[]).unwrap().snapshots), ["shop-2"]);
        let copy = |reason| {
            let conditions = json!([{"type": "Restoring", "reason": reason}]);
            [
                json!({"metadata": {"name": "try"}, "spec": {"restore": {"snapshot": "shop-1"}}, "status": {"conditions": conditions}}),
            ]
        };
        assert_eq!(names(&all.of("shop", &copy("Restored")).unwrap().snapshots), ["shop-1"]);
        assert!(all.of("shop", &copy("ConfirmationNeeded")).unwrap_err().to_string().contains("cluster try"));
    }
}
