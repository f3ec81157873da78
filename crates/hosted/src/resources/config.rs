//! The k0s configuration: the user's, merged with generated values, and the objects that bring it to the pods.

use api::defaults::KINE_PLACEHOLDER;
use api::hosted::ServiceType;
use api::security::{ENCRYPTION_FLAG, KEYRING_IN_POD, Runs, add_audit_flags};
use cluster_api::ValidationError;
use k0s::{Feature, digest, sorted};
use k8s_openapi::ByteString;
use kube::api::DynamicObject;
use serde_json::{Map, Value, json};

use super::manifests::yaml;
use super::{customise, nats, storage};
use crate::desired::Desired;
use crate::endpoint::facts::Endpoint;
use crate::observed::data_record::RESTORES;
use crate::observed::labels::Component;

pub use hosted_storage::{Credentials, ETCD_FILES};

/// What the configuration needs to know of the Service and the address of the API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Discovered<'a> {
    /// Where the API is reached.
    pub endpoint: &'a Endpoint,
    /// Addresses of the Service inside the cluster.
    pub cluster_ips: &'a [String],
    /// Ports of the API server and of konnectivity in the pod.
    pub ports: (u16, u16),
    /// Former external addresses, which workers that joined under them still use.
    pub former_addresses: &'a [String],
    /// Further addresses of the Service. Pods have those of the time at which their template was built.
    pub other_addresses: Vec<String>,
}

impl Discovered<'_> {
    /// A new value means that the address has changed. Besides changes by users only this makes a new pod template.
    pub fn digest(&self) -> String {
        let Self { endpoint, cluster_ips, ports, former_addresses, other_addresses: _ } = self;
        // The name of the node is left out, because workers know its address only.
        digest(&json!([endpoint.host, endpoint.port, cluster_ips, ports.0, ports.1, former_addresses]))
    }
}

/// Annotation of a config Secret: the digest of the [`dynamic_part`] in it.
pub const DYNAMIC_PART: &str = "k0smotron.io/dynamic-part";
/// The key of the configuration in the ConfigMap.
pub(crate) const KEY: &str = "K0SMOTRON_K0S_YAML";

/// The whole configuration, after the patches of its ConfigMap. `source` is the address of the SQL database, or the
/// placeholder for it.
pub fn config(
    desired: &Desired<'_>,
    discovered: &Discovered<'_>,
    source: Option<&str>,
) -> Result<Value, ValidationError> {
    let config = patched(desired, discovered)?.map_or_else(|| desired.config.clone(), |(_, config)| config);
    // A patch can only replace the whole text, and knows neither the ports nor the current address.
    Ok(generated(desired, config, discovered, source))
}

/// The path of the last patch of the configuration, and what the patches make of it.
pub fn patched(
    desired: &Desired<'_>,
    discovered: &Discovered<'_>,
) -> Result<Option<(String, k0s::ClusterConfig)>, ValidationError> {
    let Some((path, _)) = customise::patches(desired, customise::CONFIG).last() else { return Ok(None) };
    let error = |remedy: String| ValidationError::new(&path, "", remedy);
    let invalid = |why: String| error(format!("leaves no valid k0s configuration in {KEY}: {why}"));
    let text = customise::text(desired, config_map(desired, discovered), KEY)?;
    let patched = api::read_yaml(&text).map_err(|why| invalid(format!("it {why}")))?;
    let mut patched =
        k0s::ClusterConfig::from_user(Some(&patched)).map_err(|error| invalid(error.to_string()))?;
    // k0s takes the rest from the workload cluster, where it follows `k0sConfig`.
    let (own, theirs) = (desired.config.cut(&k0s::STATIC).rest, patched.cut(&k0s::STATIC).rest);
    // A patch that repeats `k0sConfig` lacks the node mask that `own` may have got.
    let given =
        k0s::ClusterConfig::from_user(Some(&json!(desired.spec.k0s_config))).map_or_default(|it| it.spec());
    let is_changed =
        |(field, value): &(&String, &Value)| [&own, &given].iter().all(|it| it.get(*field) != Some(value));
    if let Some((field, _)) = theirs.iter().find(is_changed) {
        return Err(error(format!("cannot change spec.{field} of k0s; use spec.k0sConfig")));
    }
    // The probes of the pod depend on these flags.
    if desired.probes_anonymously()
        && let Some(k0s::Flag { name: flag, .. }) = patched
            .flags_of("api")
            .find(|flag| flag.sets_authentication() && flag.value != Some(AUTHENTICATION_FILE))
    {
        return Err(error(format!("cannot set {flag} of the API server; use spec.k0sConfig")));
    }
    let names_our_file = |config: &k0s::ClusterConfig| {
        config.text("api.extraArgs.authentication-config") == Some(AUTHENTICATION_FILE)
    };
    if !desired.probes_anonymously() && names_our_file(&patched) && !names_our_file(&desired.config) {
        let remedy =
            format!("the pod has no file {AUTHENTICATION_FILE}; remove authentication-config from the patch");
        return Err(error(remedy));
    }
    patched.merge_spec(Value::Object(own));
    if let Some(error) = k0s::changes_refused(&desired.config, &patched).first() {
        return Err(invalid(error.to_string()));
    }
    Ok(Some((path, patched)))
}

/// A configuration of the user with the generated values.
fn generated(
    desired: &Desired<'_>,
    mut config: k0s::ClusterConfig,
    discovered: &Discovered<'_>,
    source: Option<&str>,
) -> Value {
    let balanced = config.node_local_load_balancing();
    let own = desired.config.text("api.externalAddress").filter(|_| desired.spec.pinned_address().is_none());
    let external = own.unwrap_or(&discovered.endpoint.host);
    config.add_sans(sans(desired, discovered, external));
    config.merge_spec(json!({
        "api": {
            "port": discovered.ports.0,
            "externalAddress": (!balanced).then_some(external),
            "extraArgs": desired.probes_anonymously().then(|| json!({"authentication-config": AUTHENTICATION_FILE})),
        },
        "konnectivity": {"agentPort": discovered.ports.1},
    }));
    if let Some(routing) = desired.spec.routing() {
        let pinned = desired.spec.pinned_address().map(|address| address.trim_matches(['[', ']']));
        config.add_sans(pinned.into_iter().chain([routing.konnectivity_host]).map(str::to_owned));
        config.merge_spec(json!({
            "api": {
                "externalAddress": discovered.endpoint.host_and_port(),
                // The Service `kubernetes` leads to the proxy on each worker.
                "extraArgs": {"endpoint-reconciler-type": "none"},
            },
            "konnectivity": {"externalAddress": konnectivity_address(desired)},
        }));
    }
    if desired.keys.is_some() {
        config.merge_spec(json!({"api": {"extraArgs": {ENCRYPTION_FLAG: KEYRING_IN_POD}}}));
    }
    if desired.without_watch_cache {
        config.turn_off_watch_cache();
    }
    if desired.spec.audit_policy().is_some() {
        add_audit_flags(&mut config, Runs::InPod);
    }
    let mut storage = storage::config(desired, source);
    for field in ["extraArgs", "rawArgs"].into_iter().filter(|_| desired.spec.passes_kine_arguments(&config))
    {
        if let Some(arguments) = config.get(&format!("storage.kine.{field}")) {
            storage["kine"][field] = arguments.clone();
        }
    }
    let mut whole = config.to_value();
    // k0s would not start with a section outside `spec`.
    if let Some(sections) = whole.as_object_mut() {
        sections.retain(|name, _| matches!(name.as_str(), "apiVersion" | "kind" | "spec" | "status"));
    }
    if let Some(spec) = whole.get_mut("spec").and_then(Value::as_object_mut) {
        // Replaced and not merged, because k0s would start an empty cluster with any other storage (H-15).
        spec.insert("storage".to_owned(), storage);
        if balanced && let Some(Value::Object(api)) = spec.get_mut("api") {
            api.shift_remove("externalAddress");
        }
    }
    whole["metadata"] = json!({"name": "k0s"});
    sorted(&whole)
}

/// Where the agents of konnectivity connect to behind an Ingress or a Gateway, if this version of k0s can be told.
fn konnectivity_address(desired: &Desired<'_>) -> Option<String> {
    let routing =
        desired.spec.routing().filter(|_| Feature::KonnectivityAddress.in_version(&desired.version))?;
    Some(format!("{}:{}", routing.konnectivity_host, routing.port))
}

/// Names and addresses for which the certificate of the API server is valid. The name of the Service depends on its
/// type. The names of all types are included, because after a change of the type pods that have not restarted yet serve
/// behind the new Service.
fn sans(desired: &Desired<'_>, discovered: &Discovered<'_>, external: &str) -> Vec<String> {
    let (namespace, domain) = (&desired.metadata.namespace, &desired.domain);
    let mut sans = vec![external.to_owned(), discovered.endpoint.host.clone()];
    for type_ in [ServiceType::ClusterIp, ServiceType::NodePort, ServiceType::LoadBalancer] {
        let service = desired.names.service(type_);
        sans.extend([
            format!("{service}.{namespace}"),
            format!("{service}.{namespace}.svc"),
            format!("{service}.{namespace}.svc.{domain}"),
            service,
        ]);
    }
    [&sans, discovered.former_addresses, &discovered.other_addresses, discovered.cluster_ips].concat()
}

/// The part that k0s reads from its file at each start (H-16).
fn static_part(config: &Value) -> Map<String, Value> {
    k0s::ClusterConfig::from_user(Some(config)).map_or_default(|config| config.cut(&k0s::STATIC).listed)
}

/// The part that is kept in the workload cluster, and its digest (H-16). It depends on the spec alone.
///
/// It contains the port of konnectivity, although the server of konnectivity reads that from the file: the agents take
/// it from the object in the workload cluster, whether k0s or this controller has created that. A node port that
/// Kubernetes has chosen replaces it when it is applied, and stays out of the digest: with another digest, an older
/// manager would apply the spec's port after a rollback.
pub fn dynamic_part(desired: &Desired<'_>) -> (Value, String) {
    let mut part = desired.config.dynamic_part();
    part["konnectivity"]["agentPort"] = desired.spec.konnectivity_port().into();
    if let Some(address) = konnectivity_address(desired) {
        part["konnectivity"]["externalAddress"] = address.into();
    }
    with_digest(desired, &part)
}

/// A dynamic part and its digest.
pub(crate) fn with_digest(desired: &Desired<'_>, part: &Value) -> (Value, String) {
    let part = sorted(part);
    // A restore brings back an old configuration, so the present one must be applied again.
    let restores = desired.metadata.annotations.get(RESTORES);
    let digest = restores.map_or_else(|| digest(&part), |count| digest(&json!([part, count])));
    (part, digest)
}

/// The hash in the name of a config Secret. It covers the part that k0s reads at its start, and the data source.
pub fn revision(
    desired: &Desired<'_>,
    discovered: &Discovered<'_>,
    source_digest: Option<&str>,
) -> Result<String, ValidationError> {
    let config = config(desired, discovered, placeholder(desired))?;
    let file = desired.probes_anonymously().then(authentication);
    let mut parts = vec![json!(static_part(&config)), json!(source_digest), json!(file)];
    // k0s reads its whole file at a start, so a restart that a user asks for should bring the current configuration.
    parts.extend(desired.restart_at().0.map(|at| json!(at)));
    parts.extend(desired.runs_nats().then(|| json!(nats::config(desired))));
    parts.extend(desired.spec.audit_policy());
    parts.extend(desired.keys.as_ref().map(|fingerprint| json!({"keys": fingerprint})));
    Ok(digest(&json!(parts))[..2 * REVISION_BYTES].to_owned())
}

/// At most the eight that a [`digest`] has.
pub(crate) const REVISION_BYTES: usize = 5;

/// What replaces the data source where its password must not appear (H-34).
pub fn placeholder(desired: &Desired<'_>) -> Option<&'static str> {
    desired.storage.has_data_source().then_some(KINE_PLACEHOLDER)
}

/// The ConfigMap in which users can read the configuration.
pub fn config_map(desired: &Desired<'_>, discovered: &Discovered<'_>) -> DynamicObject {
    let text = yaml(&generated(desired, desired.config.clone(), discovered, placeholder(desired)));
    desired.metadata.config_map(&desired.names.config(), Component::ClusterConfig, &json!({KEY: text}))
}

/// The Secret with one revision of the configuration, which pods mount. It is immutable, so that a rollback finds the
/// former configuration unchanged.
pub fn config_secret(
    desired: &Desired<'_>,
    name: &str,
    discovered: &Discovered<'_>,
    credentials: Option<&Credentials>,
) -> Result<DynamicObject, ValidationError> {
    let source = match credentials {
        Some(Credentials::DataSource(source)) => pki::secret_text(source.as_bytes()),
        _ => None,
    };
    let mut files = json!({"k0s.yaml": yaml(&config(desired, discovered, source.as_deref())?)});
    if desired.probes_anonymously() {
        files["authentication.yaml"] = json!(yaml(&authentication()));
    }
    if desired.runs_nats() {
        files["nats.conf"] = nats::config(desired).into();
    }
    if let Some(policy) = desired.spec.audit_policy() {
        files["audit-policy.json"] = yaml(&policy).into();
    }
    let mut body = json!({"type": "Opaque", "immutable": true, "stringData": files});
    if let Some(Credentials::Etcd(contents)) = credentials {
        for (file, content) in ETCD_FILES.iter().zip(contents) {
            let text = pki::secret_document(&content.0).map(|text| ByteString(text.into_bytes()));
            body["data"][format!("etcd-{file}")] = json!(text.as_ref().unwrap_or(content));
        }
    }
    Ok(desired.metadata.secret(
        name,
        Component::ClusterConfig,
        [(DYNAMIC_PART.to_owned(), dynamic_part(desired).1)].into(),
        body,
    ))
}

/// Where the API server finds [`authentication`].
const AUTHENTICATION_FILE: &str = "/etc/k0s/authentication.yaml";

/// Lets anonymous callers, such as the probes of the kubelet, read the health endpoints and nothing else.
fn authentication() -> Value {
    json!({
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "AuthenticationConfiguration",
        "anonymous": {
            "enabled": true,
            "conditions": [{"path": "/livez"}, {"path": "/readyz"}, {"path": "/healthz"}],
        },
    })
}
