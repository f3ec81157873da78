//! Everything that a decision looks at, and the reads that find it out.

use std::collections::BTreeMap;

use api::worker_config::Platform;
use api::{K0sWorkerConfig, K0sWorkerConfigSpec};
use reconcile::Reconcile;
use serde::{Deserialize, Serialize};
use workload::Reach;

use super::copies::{self, CopyFacts};
use super::decide::before_reads;
use super::pool;
use crate::host::observe::HostFacts;
use crate::host::{Hosts, windows};

/// The facts of a reconcile.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Observed {
    /// Config, owner, Cluster and data.
    #[serde(flatten)]
    pub host: HostFacts<K0sWorkerConfigSpec>,
    /// The Secret with the CA of the Cluster exists and has a certificate.
    #[serde(default)]
    pub has_ca: bool,
    /// The worker configurations of the workload cluster, as `<profile>-<minor version>`, or why it does not answer.
    /// Read only when everything above exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub served: Option<Reach<Vec<String>>>,
    /// The host runs Windows, and its cluster relies on a proxy for Linux. Read together with `served`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_proxy: bool,
    /// The copies of the data of a MachinePool, by their names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub copies: BTreeMap<String, CopyFacts>,
}

/// Every read of a reconcile.
pub async fn observe(hosts: &Hosts, reconcile: &Reconcile<K0sWorkerConfig>) -> anyhow::Result<Observed> {
    let host = hosts.observe::<K0sWorkerConfigSpec>(reconcile).await?;
    let has_ca = match &host.cluster {
        Some(cluster) if host.data.is_none() => hosts.has_ca(reconcile, &cluster.name).await?,
        _ => host.data.is_some(),
    };
    let copies = copies::observe(hosts, reconcile, &host).await?;
    let mut observed = Observed { host, has_ca, served: None, lacks_proxy: false, copies };
    if before_reads(&observed).is_none() {
        hosts.observe_content(&mut observed.host).await?;
        observed.served = Some(match hosts.workload(&observed.host).await? {
            Reach::Yes(workload) => {
                if observed.host.hosted() && observed.host.config.spec.host().platform() == Platform::Windows
                {
                    observed.lacks_proxy = windows::needs_proxy(&workload).await.yes() == Some(&true);
                }
                let is_unknown = pool::version(&observed.host).is_none_or(|it| it.is_empty());
                match observed.host.cluster.as_mut().filter(|it| is_unknown && it.version.is_none()) {
                    // Cluster API reports the versions of a control plane only since 1.14.
                    Some(cluster) => match workload.version().await {
                        Reach::Yes(version) => {
                            cluster.version = Some(version);
                            workload.worker_configs().await
                        }
                        Reach::No(why) => Reach::No(why),
                    },
                    None => workload.worker_configs().await,
                }
            }
            Reach::No(why) => Reach::No(why),
        });
    }
    Ok(observed)
}
