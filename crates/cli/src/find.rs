//! What the name of a cluster means. A Cluster of Cluster API and its hosted control plane have the same one.

use std::str::FromStr;

use anyhow::{Result, bail};
use api::HostedCluster;
use serde_json::Value;

use crate::management::{Management, kind, refusal};
use crate::object::owner;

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

impl FromStr for Target {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (kind, name) = text.split_once('/').unwrap_or(("", text));
        let is_hosted = match &*kind.to_lowercase() {
            "" | "cluster" | "clusters" => None,
            "kmc" | "cluster.k0smotron.io" | "clusters.k0smotron.io" => Some(true),
            "cl" | "cluster.cluster.x-k8s.io" | "clusters.cluster.x-k8s.io" => Some(false),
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
