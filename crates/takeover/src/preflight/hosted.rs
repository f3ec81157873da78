//! What blocks the take-over of a hosted control plane.

pub(super) mod objects;
mod warnings;

use api::defaults::{Backend, K0S_VERSION, KineSource, PersistenceType};
use api::{ConfigStage, FreeForm, HostedControlPlaneSpec, JoinTokenRequestSpec};
use cluster_api::Validate as _;
use serde::Deserialize as _;
use serde_json::{Value, json};

use self::objects::{cas, data_source, hosting_secret, kubeconfig, set_keys, start_config};
use super::inventory::{annotation, is_deleting, list, name, namespace, owner, text};
use super::{CAPI_CLUSTER, Code, Entry, HostingProblem, Inventory, Key};
use crate::hosted::{self as go, KEPT, LAYOUT, StatefulSetShape, TakeOverBlocker};

pub(super) use api::records::ALLOW_USE_FROM as GRANT;

pub(super) const SOURCE_KEY: &str = "K0SMOTRON_KINE_DATASOURCE_URL";

/// A `k0smotron.io` Cluster with its StatefulSets, which are null if they do not exist.
pub(crate) struct Hosted<'a> {
    pub cluster: &'a Value,
    /// Without Go's additions.
    pub spec: HostedControlPlaneSpec,
    pub control_plane: Value,
    pub etcd: Value,
    has_local_source_in_secret: bool,
}

impl<'a> Hosted<'a> {
    pub fn of(observed: &Inventory, cluster: &'a Value, entry: &mut Entry) -> Option<Self> {
        let spec = go::without_additions(&entry.decode(&cluster["spec"])?, namespace(cluster), name(cluster));
        let [control_plane, mut etcd] = set_keys(cluster).map(|key| observed.get(&key));
        // It may be the control plane of a cluster whose name ends in `-etcd`.
        if owner(&etcd, "Cluster").is_some_and(|it| it != name(cluster)) {
            etcd.take();
        }
        let has_local_source_in_secret =
            data_source(cluster).is_some_and(|it| observed.get(&it)["keys"][SOURCE_KEY]["isLocal"] == true);
        Some(Self { cluster, spec, control_plane, etcd, has_local_source_in_secret })
    }

    pub fn sets(&self) -> impl Iterator<Item = &Value> {
        [&self.control_plane, &self.etcd].into_iter().filter(|it| !it.is_null())
    }

    /// Whether the database ends with its pod.
    pub fn is_on_empty_dir(&self) -> bool {
        let is_local = match (self.spec.backend(), self.spec.kine_source()) {
            (Backend::DataSource, KineSource::Inline(_)) => {
                let source = text(&self.cluster["spec"]["storage"]["kine"]["dataSourceURL"]);
                let mut lasting = list(&self.cluster["spec"]["mounts"]).filter(|it| it["emptyDir"].is_null());
                k0s::is_local_source(source) && !lasting.any(|it| source.contains(text(&it["path"])))
            }
            (backend, _) => backend == Backend::Sqlite || self.has_local_source_in_secret,
        };
        is_local && self.spec.own_persistence_type().is_none_or(|it| it == PersistenceType::EmptyDir)
    }
}

pub(crate) fn is_converted(set: &Value) -> bool {
    annotation(set, LAYOUT).is_some_and(|it| it != KEPT) && shape(set).is_some_and(|it| !it.has_go_template)
}

fn shape(set: &Value) -> Option<StatefulSetShape> {
    set.is_object().then(|| StatefulSetShape::of(name(set), set["metadata"]["generation"].as_i64(), set))
}

/// Whether the objects in the hosting cluster were read. Otherwise it adds a finding.
pub(crate) fn check_hosting(
    observed: &Inventory,
    cluster: &Value,
    unreachable: Code,
    entry: &mut Entry,
) -> bool {
    let Some((secret, _)) = kubeconfig(cluster) else { return true };
    match observed.hosting_problems.get(&entry.object) {
        _ if !observed.has(&secret) => entry.add(
            Code::HostingKubeconfig,
            format!("{secret} does not exist"),
            "create it with the hosting cluster's kubeconfig",
        ),
        _ if hosting_secret(observed, cluster).is_none() => {
            let found = observed.get(&secret);
            let guests: Vec<_> = annotation(&found, GRANT).into_iter().chain([namespace(cluster)]).collect();
            let grant = format!("{GRANT}={}", guests.join(","));
            entry.add(
                Code::MissingGrant,
                format!("{secret} is in another namespace"),
                format!(
                    "kubectl annotate --overwrite secret -n {} {} {}",
                    secret.namespace,
                    secret.name,
                    bootstrap_data::quote_posix(&grant)
                ),
            );
        }
        Some(HostingProblem::Refused(why)) => entry.add(
            Code::HostingKubeconfig,
            format!("{secret} cannot be used: {why}"),
            "store a kubeconfig with embedded credentials that have the roles of install/hosting-roles.yaml",
        ),
        Some(HostingProblem::Unreachable(why)) => entry.add(
            unreachable,
            format!("the hosting cluster does not answer: {why}"),
            "run preflight where that cluster is reachable",
        ),
        None => return true,
    }
    false
}

pub(super) fn check_cas(observed: &Inventory, cas: impl IntoIterator<Item = Key>, entry: &mut Entry) {
    for key in cas {
        let secret = observed.get(&key);
        if let Some(lacking) = ["tls.crt", "tls.key"].iter().find(|it| secret["keys"][it].is_null()) {
            let problem =
                if secret.is_null() { "does not exist".to_owned() } else { format!("has no {lacking}") };
            entry.add(
                Code::MissingCA,
                format!("{key} {problem}"),
                "restore it from a backup, or from /var/lib/k0s/pki on a running controller",
            );
        }
    }
}

pub(super) fn entry(observed: &Inventory, cluster: &Value) -> Entry {
    let mut entry = Entry::of(cluster);
    if is_deleting(cluster) {
        return Entry { summary: "is being deleted".to_owned(), ..entry };
    }
    let Some(hosted) = Hosted::of(observed, cluster, &mut entry) else { return entry };
    let is_read = check_hosting(observed, cluster, Code::NotChecked, &mut entry);
    // Go writes no observed generation.
    let is_known = hosted.control_plane.is_object() || cluster["status"]["observedGeneration"].is_number();
    if is_read && is_known && hosted.sets().all(is_converted) {
        return Entry { summary: "has no pods from Go".to_owned(), ..entry };
    }
    check_spec(&hosted, &mut entry);
    if let Some(secret) = data_source(cluster).filter(|it| observed.get(it)["keys"][SOURCE_KEY].is_null()) {
        let message = format!("the management cluster has no {secret} with the key {SOURCE_KEY}");
        entry.add(Code::InvalidSpec, message, "create it there, even if the pods run in a hosting cluster");
    }
    if !is_read {
        return entry;
    }
    let is_ours = |set: &StatefulSetShape| hosted.sets().any(|it| name(it) == set.name && is_converted(it));
    match go::blocker(
        &hosted.spec,
        shape(&hosted.control_plane).as_ref(),
        shape(&hosted.etcd).as_ref(),
        is_ours,
    ) {
        Some(it @ (TakeOverBlocker::Unfinished | TakeOverBlocker::Rollout(_))) => {
            entry.quote(Code::RolloutUnderWay, [it]);
        }
        Some(other) => entry.quote(Code::UnknownShape, [other]),
        None => {
            let kept = hosted.sets().filter(|it| !is_converted(it));
            let kept: Vec<_> = kept.map(|it| format!("{} ({})", name(it), it["spec"]["replicas"])).collect();
            entry.summary =
                format!("keeps its CAs, kubeconfig, volumes and the pods of {}", kept.join(" and "));
            if !is_converted(&hosted.control_plane) {
                let config = observed.get(&start_config(cluster));
                entry.quote(
                    Code::UnknownShape,
                    go::other_database(&hosted.spec, name(cluster), &config["data"]),
                );
            }
            warnings::add(observed, &hosted, &mut entry);
        }
    }
    if hosted.control_plane.is_object() {
        check_cas(observed, cas(cluster, &hosted.spec), &mut entry);
    }
    entry
}

fn check_spec(Hosted { cluster, spec, .. }: &Hosted<'_>, entry: &mut Entry) {
    let annotations = serde_json::from_value(cluster["metadata"]["annotations"].clone()).unwrap_or_default();
    let mut errors = go::errors(spec);
    errors.extend(spec.clone().add_former_service(&annotations));
    let flags: Vec<_> =
        spec.control_plane_flags.iter().map(|it| if go::expands(it) { "" } else { it }).collect();
    let refused = k0s::controller_flags(&flags, &[]).err();
    if errors.iter().all(|it| !it.path.starts_with("spec.controlPlaneFlags")) {
        entry.quote(Code::InvalidSpec, refused.map(|why| format!("spec.controlPlaneFlags: {why}")));
    }
    if let Some(config) = &spec.k0s_config
        && let Ok(version) = spec.desired_version().unwrap_or(K0S_VERSION).parse()
    {
        match k0s::ClusterConfig::from_user(Some(&json!(config))) {
            Ok(config) => {
                let found = spec.check_config(&config, &version, ConfigStage::Complete);
                errors.extend(found.errors);
                entry.quote(Code::Difference, found.warnings);
            }
            Err(error) => {
                entry.quote(Code::InvalidSpec, [format!("spec.k0sConfig.{}: {}", error.path, error.why)]);
            }
        }
    }
    entry.quote(Code::InvalidSpec, errors);
}

/// A K0smotronControlPlane. Its spec is judged in its `k0smotron.io` Cluster, so both must agree.
pub(super) fn control_plane(observed: &Inventory, object: &Value) -> Entry {
    let (mut entry, cluster) = (Entry::of(object), owner(object, "Cluster").unwrap_or_default());
    let Some(mut desired) = entry.decode::<HostedControlPlaneSpec>(&object["spec"]) else { return entry };
    let hosted = observed.get(&Key::beside(object, "Cluster", cluster));
    let Ok(stored) = HostedControlPlaneSpec::deserialize(&hosted["spec"]) else {
        entry.quote(Code::InvalidSpec, desired.errors());
        return entry;
    };
    if is_deleting(object)
        || observed.lacks_v1beta2("cluster.x-k8s.io")
        || hosted["status"]["template"].is_object()
    {
        return entry;
    }
    let network = observed.get(&Key::beside(object, CAPI_CLUSTER, cluster))["spec"]["clusterNetwork"].take();
    if let Ok(network) = serde_json::from_value(network)
        && let Some(merged) = k0s::with_network(&desired.k0s_config.clone().unwrap_or_default(), &network)
    {
        desired.k0s_config = Some(FreeForm(merged));
    }
    let fields = go::differences(&desired, &stored, namespace(object), cluster);
    if !fields.is_empty() {
        let message = format!("its k0smotron.io Cluster {cluster} differs in {}", fields.join(", "));
        entry.add(Code::RolloutUnderWay, message, "let Go pass the change on, or make the two specs agree");
    }
    entry
}

pub(super) fn token_request(observed: &Inventory, request: &Value) -> Entry {
    let (mut entry, guest) = (Entry::of(request), namespace(request));
    let Some(spec) = entry.decode::<JoinTokenRequestSpec>(&request["spec"]) else { return entry };
    // A token that was issued stays, whatever the manager thinks of its request.
    let is_issued = !text(&request["status"]["tokenID"]).is_empty();
    let unless_issued = |code| if is_issued { Code::Difference } else { code };
    entry.quote(unless_issued(Code::InvalidSpec), spec.errors());
    let other =
        annotation(request, api::conversion::CLUSTER_NAMESPACE).filter(|it| !["", guest].contains(it));
    if let Some(other) = other.filter(|_| !observed.grants_are_off) {
        let key = Key::new("Cluster", other, text(&request["spec"]["clusterName"]));
        if !HostedControlPlaneSpec::deserialize(&observed.get(&key)["spec"])
            .is_ok_and(|it| it.grants_tokens_to(guest))
        {
            entry.add(
                unless_issued(Code::MissingGrant),
                format!("{key} is in another namespace, so it will issue no new token"),
                format!("move the request there, or let Go issue the token and add {guest} to the Cluster's spec.joinTokenRequests.allowedNamespaces after the switch"),
            );
        }
    }
    entry
}
