//! The k0s configuration: that of the user, with what follows from the Cluster.

use api::{FreeForm, K0sConfigSpec, K0sControlPlaneSpec};
use k0s::{ClusterConfig, Feature, Storage, Version};

use crate::observe::Observed;
use crate::tunnel;

/// What a valid spec asks for.
#[derive(Clone)]
pub struct Desired {
    /// The version, with its suffix.
    pub version: Version,
    /// What all controllers have in common.
    pub config: ClusterConfig,
}

impl Desired {
    /// `None` if the spec is invalid or the Cluster has no endpoint.
    pub fn of(observed: &Observed) -> Option<Self> {
        let (spec, cluster) = (&observed.object.spec, observed.cluster.as_ref()?);
        let (version, mut config) = (spec.k0s_version()?, spec.k0s_config_spec.cluster_config().ok()?);
        let host = cluster.endpoint()?.host.trim_matches(['[', ']']);
        match config.text("api.externalAddress").filter(|address| !address.is_empty()) {
            Some(address) if address == host => {}
            None if !config.node_local_load_balancing() => config.set("api.externalAddress", host.into()),
            // The kubeconfig names the endpoint, so the certificate must be valid for it.
            _ => config.add_sans([host.to_owned()]),
        }
        if let Some(tunnel) = tunnel::in_use(observed) {
            // For tools that ignore `tls-server-name` in a kubeconfig.
            config.add_sans([tunnel.server.address.to_ascii_lowercase()]);
        }
        if let Some(network) = &cluster.spec.cluster_network {
            config.fill_network(network, &version);
        }
        Some(Self { version, config })
    }

    /// The configuration of one controller. Its member gets the name of its Machine, because hosts are used again.
    pub fn config_of(&self, machine: &str) -> ClusterConfig {
        let mut config = self.config.clone();
        if Feature::EtcdMemberNamed.in_version(&self.version)
            && Storage::of::<&str>(&config, &[]) == Storage::OwnEtcd
        {
            config.set("storage.etcd.extraArgs.name", machine.into());
        }
        config
    }

    /// The `k0sConfigSpec` of one controller.
    pub fn spec_of(&self, spec: &K0sControlPlaneSpec, machine: &str) -> K0sConfigSpec {
        let k0s = self.config_of(machine).to_value().as_object().cloned().map(FreeForm);
        K0sConfigSpec { k0s, ..spec.k0s_config_spec.clone() }
    }
}
