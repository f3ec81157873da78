//! What the name of a cluster means. A Cluster of Cluster API and its hosted control plane have the same one.

use std::str::FromStr;

use anyhow::{Result, bail};
use api::HostedCluster;
use serde_json::Value;

use crate::management::{Management, kind, refusal};
use crate::object::owner;

const OUR_GROUP: &str = "k0smotron.io";

/// `NAME`, or `KIND/NAME` as in kubectl.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    pub name: String,
    /// Whether a `k0smotron.io` Cluster is meant; `None` if the user has not said so.
    is_hosted: Option<bool>,
}

impl Target {
    /// A `k0smotron.io` Cluster.
    pub fn hosted(name: &str) -> Self {
        Self { name: name.to_owned(), is_hosted: Some(true) }
    }
}

impl std::fmt::Display for Target {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let kind = self.is_hosted.map_or("", |is_hosted| if is_hosted { "kmc/" } else { "cl/" });
        write!(f, "{kind}{}", self.name)
    }
}

impl FromStr for Target {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (kind, name) = text.split_once('/').unwrap_or(("", text));
        let is_hosted = match [(["kmc", "cluster"], OUR_GROUP), (["cl", "cluster"], "cluster.x-k8s.io")]
            .map(|(names, group)| means(kind, &names, group))
        {
            [true, true] => None,
            [true, false] => Some(true),
            [false, true] => Some(false),
            _ => {
                return Err(format!(
                    "the kind {kind:?} is unknown; use kmc, cl, or only the name of the cluster"
                ));
            }
        };
        // It becomes a part of URLs and of label selectors.
        if name.is_empty() || !name.chars().all(|it| it.is_ascii_alphanumeric() || "-.".contains(it)) {
            return Err(format!("{name:?} is not the name of a cluster"));
        }
        Ok(Self { name: name.to_owned(), is_hosted })
    }
}

/// The name of a Snapshot, also from the output of `kubectl get -o name`.
pub fn snapshot_name(text: &str) -> Result<String, String> {
    let (kind, name) = text.trim().split_once('/').unwrap_or(("", text.trim()));
    let short = api::kinds::Kind::named("Snapshot").map_or(&[][..], |it| it.short_names);
    let is_snapshot = means(kind, &["snapshot"], OUR_GROUP) || means(kind, short, OUR_GROUP);
    is_snapshot
        .then(|| name.to_owned())
        .ok_or_else(|| format!("the kind {kind:?} is not that of a Snapshot; use only its name"))
}

/// Whether kubectl's `TYPE[.VERSION][.GROUP]` can mean this kind. The group may be cut short.
fn means(typed: &str, names: &[&str], group: &str) -> bool {
    let typed = typed.to_lowercase();
    let (name, rest) = typed.split_once('.').unwrap_or((&typed, ""));
    let rest = ["v1beta1.", "v1beta2."].iter().find_map(|it| rest.strip_prefix(it)).unwrap_or(rest);
    typed.is_empty()
        || (group.starts_with(rest)
            && names.iter().any(|it| *it == name || Some(*it) == name.strip_suffix('s')))
}

/// The objects with that name. There is at least one.
#[derive(Default)]
pub struct Found {
    /// The Cluster of Cluster API.
    pub cluster: Option<Value>,
    /// The `k0smotron.io` Cluster.
    pub hosted: Option<Value>,
    /// Why one of them cannot be read, if it may matter.
    pub unreadable: Option<anyhow::Error>,
}

pub async fn find(management: &Management, target: &Target) -> Result<Found> {
    let (of_cluster_api, of_k0smotron) = (kind::<cluster_api::Cluster>(), kind::<HostedCluster>());
    let (cluster, hosted) = tokio::join!(
        management.get(&of_cluster_api, &target.name),
        management.get(&of_k0smotron, &target.name)
    );
    choose(target, &management.namespace, cluster, hosted)
}

fn choose(
    Target { name, is_hosted }: &Target,
    namespace: &str,
    cluster: Result<Option<Value>>,
    hosted: Result<Option<Value>>,
) -> Result<Found> {
    let is_forbidden = |error: &anyhow::Error| refusal(error) == Some(403);
    let is_alone = |hosted: &Value| owner(hosted, "K0smotronControlPlane").is_none();
    let cluster = if *is_hosted == Some(true) { Ok(None) } else { cluster };
    let hosted = hosted.map(|found| found.filter(|it| *is_hosted != Some(false) || !is_alone(it)));
    Ok(match (cluster, hosted) {
        (Ok(Some(_)), Ok(Some(hosted))) if is_alone(&hosted) => {
            bail!(
                "two clusters are named {name}; write cl/{name} for that of Cluster API, or kmc/{name} for the other"
            )
        }
        (Ok(None), Ok(None)) => bail!("there is no cluster {name} in namespace {namespace}; see --namespace"),
        (Ok(cluster), Ok(hosted)) => Found { cluster, hosted, unreadable: None },
        // The role `edit` has no rights on the kinds of Cluster API.
        (Err(error), Ok(Some(hosted))) if is_forbidden(&error) => {
            Found { unreadable: (!is_alone(&hosted)).then_some(error), hosted: Some(hosted), cluster: None }
        }
        (Err(error), Ok(None)) if is_forbidden(&error) => {
            return Err(
                error.context(format!("there is no hosted control plane {name} in namespace {namespace}"))
            );
        }
        (Ok(cluster @ Some(_)), Err(error)) if is_forbidden(&error) => {
            Found { cluster, hosted: None, unreadable: Some(error) }
        }
        (_, Err(error)) | (Err(error), _) => return Err(error),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn forbidden() -> Result<Option<Value>> {
        Err(kube::Error::Api(Box::new(kube::core::Status { code: 403, ..Default::default() })).into())
    }

    #[test]
    fn kinds_are_spelt_as_for_kubectl() {
        for kind in ["", "snapshot.k0smotron.io/", "Snapshots/", "snapshots.v1beta2.k0smotron.io/"] {
            assert_eq!(snapshot_name(&format!("{kind}nightly")).unwrap(), "nightly");
        }
        assert!(
            snapshot_name("snapshot.longhorn.io/nightly").is_err() && snapshot_name("kmc/nightly").is_err()
        );
        let kinds =
            ["Cluster.v1beta1.k0smotron.io/a", "clusters.k0smotron/a", "cl.cluster.x-k8s.io/a", "clusters/a"];
        assert_eq!(
            kinds.map(|it| it.parse::<Target>().unwrap().is_hosted),
            [Some(true), Some(true), Some(false), None]
        );
        assert!("cluster.postgresql.cnpg.io/a".parse::<Target>().is_err());
    }

    #[test]
    fn two_clusters_with_one_name_are_never_confused() {
        let with =
            |target: &str| choose(&target.parse().unwrap(), "n", Ok(Some(json!({}))), Ok(Some(json!({}))));
        assert!(with("a").err().unwrap().to_string().contains("kmc/a"));
        assert!(with("kmc/a").unwrap().cluster.is_none());
        assert!(with("cl/a").unwrap().hosted.is_none());
    }

    #[test]
    fn a_missing_right_on_cluster_api_matters_only_for_its_control_planes() {
        let unreadable =
            |hosted| choose(&"a".parse().unwrap(), "n", forbidden(), Ok(Some(hosted))).unwrap().unreadable;
        assert!(unreadable(json!({})).is_none());
        let owners = json!([{"kind": "K0smotronControlPlane", "name": "a"}]);
        assert!(unreadable(json!({"metadata": {"ownerReferences": owners}})).is_some());
    }
}
