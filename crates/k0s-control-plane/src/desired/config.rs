//! The k0s configuration: that of the user, with what follows from the Cluster.

use api::reasons::k0s_control_plane::events;
use api::{FreeForm, K0sConfigSpec, K0sControlPlaneSpec};
use cluster_api::{Cluster, ValidationError};
use k0s::{ClusterConfig, Feature, Storage, Version};
use reconcile::Event;

use super::ranges;
use crate::endpoint::health_paths;
use crate::observed::annotations::ENDPOINT_SETTINGS;
use crate::observed::{Desired, Observed, OwnMachine};
use crate::resources::server_files;
use crate::tunnel::{self, kept};

const EXTERNAL_ADDRESS: &str = "api.externalAddress";

impl Desired {
    /// For a new Machine. `None` if the spec is invalid or the Cluster has no endpoint.
    pub fn of(observed: &Observed) -> Option<Self> {
        let machines = &observed.machines;
        let gets_settings = machines.is_empty() || machines.iter().any(|it| it.has(ENDPOINT_SETTINGS));
        Self::with(observed, observed.object.spec.k0s_version().filter(|_| gets_settings), None)
            .map(|it| it.with_node_mask(observed))
    }

    /// For a Machine that exists. It is not outdated just because a newer k0s or manager would give it more settings.
    pub fn of_existing(observed: &Observed, machine: &OwnMachine) -> Option<Self> {
        observed.desired.as_ref()?;
        let plain = Self::with(
            observed,
            machine.annotation(ENDPOINT_SETTINGS).and_then(|version| version.parse().ok()),
            machine.k0s_config(),
        )?;
        let flags = |config: &ClusterConfig| config.get("controllerManager").cloned();
        let lacks_mask = machine.k0s_config().is_some_and(|it| flags(it) == flags(&plain.config));
        Some(if lacks_mask { plain } else { plain.with_node_mask(observed) })
    }

    fn with_node_mask(mut self, observed: &Observed) -> Self {
        self.config.fit_node_ranges(&self.version, &observed.object.spec.k0s_config_spec.words());
        self
    }

    fn with(
        observed: &Observed,
        settings_for: Option<Version>,
        existing: Option<&ClusterConfig>,
    ) -> Option<Self> {
        let (spec, cluster) = (&observed.object.spec, observed.cluster.as_ref()?);
        let (version, mut config) = (spec.k0s_version()?, spec.k0s_config_spec.cluster_config().ok()?);
        if let Some(version) = &settings_for {
            fill_api_port(&mut config, cluster);
            health_paths::open(&mut config, &spec.k0s_config_spec, version);
        }
        server_files::add_flags(observed, &mut config, existing);
        // Even one controller has a second one beside it in a rollout.
        if shared_kine_source(&spec.k0s_config_spec, &config).is_some()
            && existing.is_none_or(ClusterConfig::sets_watch_cache)
        {
            config.turn_off_watch_cache();
        }
        let endpoint = cluster.endpoint()?;
        let host = endpoint.host.trim_matches(['[', ']']);
        // Only where it is needed, because `k0s token create` then takes it for the port of the join API too.
        let with_port = endpoint.port != i32::from(config.api_port())
            && settings_for.as_ref().is_some_and(|it| Feature::ExternalAddressWithPort.in_version(it));
        match external_address(&config) {
            Some(address) if address == host => {}
            None if config.allows_external_address(settings_for.as_ref().unwrap_or(&version)) => {
                config
                    .set(EXTERNAL_ADDRESS, if with_port { endpoint.to_string().into() } else { host.into() });
            }
            // The kubeconfig names the endpoint, so the certificate must be valid for it.
            _ => config.add_sans([host.to_owned()]),
        }
        if let Some(tunnel) = tunnel::in_use(observed) {
            // For tools that ignore `tls-server-name` in a kubeconfig.
            config.add_sans([tunnel.server.address.to_ascii_lowercase()]);
        }
        if let Some(tunnel) = kept::record(observed) {
            config.add_sans([tunnel.server_address]);
        }
        let kept_ranges = cluster.spec.cluster_network.as_ref().and_then(|network| {
            let own = config.ranges();
            config.fill_network(network, &version);
            ranges::running(observed).filter(|running| config.keep_ranges(running, &own, network))
        });
        Some(Self { version, config, settings_for, kept_ranges })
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
        let mut spec = K0sConfigSpec { k0s, ..spec.k0s_config_spec.clone() };
        health_paths::add_to_host(&mut spec, &self.config);
        spec
    }
}

/// The data source of kine, if other controllers can use it too.
fn shared_kine_source(spec: &K0sConfigSpec, config: &ClusterConfig) -> Option<String> {
    (config.text("storage.type") == Some("kine") && Storage::of(config, &spec.words()) == Storage::Shared)
        .then(|| k0s::kine_source(config).1)
}

/// Refuses several controllers on NATS for a new cluster (H-151).
pub fn nats_error(observed: &Observed) -> Option<ValidationError> {
    let is_new = observed.machines.is_empty() && !observed.is_initialized() && !observed.is_adopting();
    let spec = &observed.object.spec;
    let replicas = spec.replicas.filter(|replicas| is_new && *replicas > 1)?;
    let source = shared_kine_source(&spec.k0s_config_spec, &spec.k0s_config_spec.cluster_config().ok()?)?;
    k0s::is_nats_source(&source)
        .then(|| ValidationError::new("spec.replicas", replicas, k0s::NATS_NEEDS_ONE_REPLICA))
}

pub fn external_address(config: &ClusterConfig) -> Option<&str> {
    config.text(EXTERNAL_ADDRESS).filter(|address| !address.is_empty())
}

fn has_port(address: &str) -> bool {
    address.contains(':') && address.parse::<std::net::IpAddr>().is_err()
}

/// The API server does not run as root, so a privileged port can only be that of the load balancer. A provider
/// whose endpoint has another port ignores the field, and forwards to the default port.
fn fill_api_port(config: &mut ClusterConfig, cluster: &Cluster) {
    let port = cluster.spec.cluster_network.as_ref().and_then(|network| network.api_server_port);
    if let Some(port) = port.filter(|port| *port >= 1024 && *port != i32::from(k0s::names::API_PORT))
        && cluster.endpoint().is_some_and(|endpoint| endpoint.port == port)
        && config.port("api.port").is_none()
    {
        config.set("api.port", port.into());
    }
}

/// A setting with which this version of k0s would not start.
pub fn unsupported(config: &ClusterConfig, version: &Version) -> Option<&'static str> {
    if health_paths::file(config).is_some() && !Feature::AnonymousProbes.in_version(version) {
        return Some("the open health paths");
    }
    (external_address(config).is_some_and(has_port) && !Feature::ExternalAddressWithPort.in_version(version))
        .then_some("the port in api.externalAddress")
}

/// kubectl works then, so nothing else points to the cause. An address that the user has set is not questioned.
pub fn port_warning(observed: &Observed) -> Option<Event> {
    let (desired, endpoint) = (observed.desired.as_ref()?, observed.cluster.as_ref()?.endpoint()?);
    let port = desired.config.api_port();
    // An update in place leaves the files on the hosts as they are.
    let configs = observed.machines.iter().filter_map(OwnMachine::k0s_config).chain([&desired.config]);
    if endpoint.port == i32::from(port)
        || configs.filter_map(external_address).all(has_port)
        || external_address(&observed.object.spec.k0s_config_spec.cluster_config().ok()?).is_some()
    {
        return None;
    }
    let remedy = if Feature::ExternalAddressWithPort.in_version(&desired.version) {
        ""
    } else {
        "update k0s to v1.34, "
    };
    let message = format!(
        "the endpoint has port {}, but k0s sends pods to port {port} of the load balancer; forward that \
         port too, or {remedy}set spec.k0sConfigSpec.k0s.spec.api.externalAddress to \"{endpoint}\" and \
         replace the Machines with spec.rollout.after",
        endpoint.port
    );
    Some(Event::warning(events::ENDPOINT_PORT_MISMATCH, message))
}

/// Settings that have no effect, or that could not be checked.
pub fn doubts(observed: &Observed) -> Option<Event> {
    let warnings = ValidationError::merge(observed.object.spec.config_warnings(), ranges::problems(observed));
    (!warnings.is_empty()).then(|| Event::warning(events::CONFIG_WARNING, ValidationError::join(&warnings)))
}
