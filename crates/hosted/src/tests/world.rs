//! Observations for tests: of a cluster in YAML, and of what follows when a plan has been carried out.

use api::records::DATA_MARK;
use api::{HostedCluster, HostedControlPlaneSpec};
use cluster_api::{Validate as _, ValidationError};
use jiff::Timestamp;
use k0s::digest;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::DynamicObject;
use reconcile::Effect;
use serde_json::json;
use workload::keys::{ISSUED_FOR, issued};

use crate::action::Action;
use crate::certificates::facts::ETCD_CERTIFICATES;
use crate::certificates::{cas, kubeconfig_issued_for};
use crate::desired::{Desired, Operator, Running, accepted, followed};
use crate::endpoint::exposure::kubeconfig_server;
use crate::endpoint::facts::Endpoint;
use crate::observed::Observed;
use crate::observed::facts::{
    ConfigMapFact, Object, PodFact, PvcFact, SecretFact, ServiceFact, StatefulSetFact, config_secret,
};
use crate::observed::labels::{self, CLUSTER_UID, ClusterMetadata};
use crate::observed::names::Names;
use crate::plan::ClusterPlan;
use crate::reconcile::plan;
use crate::resources::nats;

/// The time in tests.
pub fn noon() -> Timestamp {
    "2026-06-01T12:00:00Z".parse().unwrap()
}

/// The first observation of a new cluster.
pub fn created(yaml: &str) -> Observed {
    let cluster: HostedCluster = serde_saphyr::from_str(yaml).unwrap();
    Observed {
        now: noon(),
        operator: Operator::default(),
        metadata: ClusterMetadata {
            name: cluster.name_any(),
            namespace: "ns".to_owned(),
            uid: "uid-1".to_owned(),
            labels: cluster.labels().clone(),
            annotations: cluster.annotations().clone(),
            root_owner: None,
            go: None,
        },
        generation: Some(1),
        has_finalizer: true,
        errors: cluster.errors(),
        spec: cluster.spec,
        ..Observed::default()
    }
}

/// A cluster with this spec.
pub fn with_spec(spec: &str) -> Observed {
    let spec = spec.lines().map(|line| format!("  {line}")).collect::<Vec<_>>().join("\n");
    created(&format!(
        "apiVersion: k0smotron.io/v1beta2\nkind: Cluster\nmetadata: {{name: one}}\nspec:\n{spec}"
    ))
}

pub fn desired(observed: &Observed) -> Desired<'_> {
    Desired::of(observed.metadata.clone(), &observed.spec, &Running::default(), &observed.operator).unwrap()
}

pub fn named<F: Default>(observed: &Observed, name: &str, fact: F) -> Object<F> {
    Object {
        name: name.to_owned(),
        uid: format!("uid-of-{name}"),
        created: Some(observed.now),
        labels: [
            (CLUSTER_UID.to_owned(), observed.metadata.uid.clone()),
            ("cluster".to_owned(), observed.metadata.name.clone()),
        ]
        .into(),
        controller: Some(observed.metadata.uid.clone()),
        cluster: Some(observed.metadata.name.clone()),
        fact,
        ..Object::default()
    }
}

/// Gives the cluster's Service an address.
pub fn exposed(mut observed: Observed) -> Observed {
    let name = desired(&observed).service_name();
    let mut fact = ServiceFact { cluster_ips: vec!["10.96.0.10".to_owned()], ..ServiceFact::default() };
    if desired(&observed).node_ports_are_chosen() {
        fact.node_ports = [("api".into(), observed.spec.api_port()), ("konnectivity".into(), 32529)].into();
    }
    observed.services.push(named(&observed, &name, fact));
    observed
}

/// Adds CAs and certificates that are valid for a year.
pub fn with_keys(mut observed: Observed) -> Observed {
    let year = jiff::SignedDuration::from_hours(365 * 24);
    let validity = Some((observed.now, observed.now.checked_add(year).unwrap()));
    let mut secrets = Vec::new();
    let desired = desired(&observed);
    for purpose in cas(&desired) {
        let name = desired.certificate_secret(purpose);
        let fact = SecretFact {
            digests: ["tls.crt", "tls.key"].into_iter().map(|key| (key.into(), String::new())).collect(),
            certificate: Some(format!("digest of {name}")),
            validity,
            ..SecretFact::default()
        };
        secrets.push(named(&observed, &name, fact));
    }
    if desired.runs_etcd() {
        for certificate in ETCD_CERTIFICATES {
            let name = certificate.secret(&desired);
            let fact = SecretFact {
                digest: "d".into(),
                certificate: Some(name.clone()),
                validity,
                ..SecretFact::default()
            };
            let mut secret = named(&observed, &name, fact);
            let purpose =
                certificate.issued_for(&desired, &format!("digest of {}-etcd", observed.metadata.name));
            secret.annotations.insert(ISSUED_FOR.to_owned(), issued(&purpose, "d"));
            secrets.push(secret);
        }
    }
    secrets.extend(
        nats::secret_name(&observed.spec, &observed.metadata.name)
            .map(|name| named(&observed, &name, SecretFact::default())),
    );
    observed.secrets.extend(secrets);
    observed
}

/// The StatefulSets, the record of etcd's members and the Secrets of a plan have been written.
pub fn after(mut observed: Observed, plan: &ClusterPlan) -> Observed {
    for effect in plan.all_effects() {
        match effect {
            Effect::Apply(object) if kind(object) == "StatefulSet" => {
                let mut set = named(
                    &observed,
                    &object.name_any(),
                    StatefulSetFact {
                        replicas: serde_json::from_value(object.data["spec"]["replicas"].clone()).unwrap(),
                        template: object.data["spec"]["template"].to_string(),
                        claims: object.data["spec"]["volumeClaimTemplates"].to_string(),
                        current: true,
                        deletes_claims: object.data["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"]
                            == "Delete",
                        update_revision: digest(&object.data["spec"]["template"]),
                        recorded: false,
                        go: None,
                    },
                );
                set.annotations = object.annotations().clone();
                if set.name.ends_with("-etcd") {
                    observed.etcd = Some(set);
                } else {
                    observed.control_plane = Some(set);
                }
            }
            Effect::Apply(object) if object.name_any().ends_with("-etcd-members") => {
                let members = object.data["data"]["members.json"].as_str().map(ToOwned::to_owned);
                observed.config_maps.retain(|map| map.name != object.name_any());
                let map = named(
                    &observed,
                    &object.name_any(),
                    ConfigMapFact { members, ..ConfigMapFact::default() },
                );
                observed.config_maps.push(map);
            }
            Effect::Apply(object) if object.name_any().ends_with("-replaced") => {
                let fact = SecretFact::from(&object.clone().try_parse::<Secret>().unwrap());
                observed.secrets.push(named(&observed, &object.name_any(), fact));
            }
            Effect::Act(Action::WriteConfig(name)) => {
                let mut secret = named(&observed, name, SecretFact::default());
                secret.labels.insert("app.kubernetes.io/component".into(), "cluster-config".into());
                observed.secrets.push(secret);
            }
            Effect::Patch { what, patch, .. } if what.resource.kind == "Cluster" => {
                let mut metadata = json!(observed.metadata);
                for (map, changes) in patch["metadata"].as_object().unwrap() {
                    metadata[map].as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
                }
                observed.metadata = serde_json::from_value(labels::clean(metadata)).unwrap();
            }
            Effect::Patch { what, patch, .. }
                if let Some(mark) = patch["metadata"]["annotations"][DATA_MARK].as_str() =>
            {
                let claim = observed.claims.iter_mut().find(|claim| claim.name == what.name).unwrap();
                claim.annotations.insert(DATA_MARK.to_owned(), mark.to_owned());
            }
            Effect::Act(Action::RecordSpec) => {
                let name = Names::new(&observed.metadata.name).accepted_spec();
                let fact = SecretFact { digest: accepted::digest(&observed.spec), ..SecretFact::default() };
                observed.secrets.retain(|secret| secret.name != name);
                observed.secrets.push(named(&observed, &name, fact));
            }
            Effect::Act(Action::WriteKubeconfig) => {
                let secret = named(
                    &observed,
                    &format!("{}-kubeconfig", observed.metadata.name),
                    SecretFact::default(),
                );
                observed.secrets.push(secret);
            }
            _ => {}
        }
    }
    observed
}

/// The pods of both StatefulSets run the newest revision and have been Ready for a minute.
pub fn running(mut observed: Observed) -> Observed {
    let since = observed.now.checked_sub(jiff::SignedDuration::from_mins(1)).ok();
    for (set, pods) in [(&observed.control_plane, true), (&observed.etcd, false)] {
        let Some(set) = set.clone() else { continue };
        let pod = |ordinal: i32| {
            let fact = PodFact {
                revision: set.fact.update_revision.clone(),
                ready_since: since,
                running_since: since,
                ip: Some(format!("10.0.0.{ordinal}")),
                image: set.fact.image().unwrap_or_default(),
                config: config_secret(&set.fact.template()["spec"]),
                ..PodFact::default()
            };
            Object { created: since, ..named(&observed, &format!("{}-{ordinal}", set.name), fact) }
        };
        let all: Vec<_> = (0..set.fact.replicas).map(pod).collect();
        if pods {
            observed.pods = all;
        } else {
            for pod in &all {
                let bound = PvcFact {
                    phase: "Bound".into(),
                    volume: format!("of-{}", pod.name),
                    ..PvcFact::default()
                };
                let claim = named(&observed, &format!("etcd-data-{}", pod.name), bound);
                if !observed.claims.iter().any(|known| known.name == claim.name) {
                    observed.claims.push(claim);
                }
            }
            observed.etcd_pods = all;
        }
    }
    observed
}

/// The observation after its plan has been carried out.
pub fn reconciled(observed: Observed) -> Observed {
    let next = plan(&observed);
    after(observed, &next)
}

/// The observation with another spec.
pub fn changed(mut observed: Observed, spec: &str) -> Observed {
    observed.spec = with_spec(spec).spec;
    reconciled(observed)
}

/// A cluster with this spec whose pods are Ready and whose kubeconfig exists.
pub fn serving(spec: &str) -> Observed {
    let mut observed = exposed(with_keys(with_spec(spec)));
    for _ in 0..4 {
        let next = plan(&observed);
        observed = running(after(observed, &next));
    }
    let purpose = kubeconfig_issued_for(&desired(&observed), &server(&observed), "digest of one-ca");
    let year = jiff::SignedDuration::from_hours(365 * 24);
    let validity = Some((observed.now, observed.now.checked_add(year).unwrap()));
    for secret in &mut observed.secrets {
        if secret.name == "one-kubeconfig" {
            secret.fact.validity = validity;
            secret.annotations.insert(ISSUED_FOR.to_owned(), issued(&purpose, ""));
        }
    }
    observed
}

fn server(observed: &Observed) -> String {
    let desired = desired(observed);
    let endpoint = Endpoint {
        host: observed.spec.pinned_address().unwrap_or("10.96.0.10").to_owned(),
        port: desired.spec.api_port(),
        node: None,
    };
    kubeconfig_server(&desired, &endpoint)
}

/// The kind of an object.
pub fn kind(object: &DynamicObject) -> &str {
    object.types.as_ref().map_or("", |types| types.kind.as_str())
}

/// The effects as JSON, for golden files.
pub fn as_json(plan: &ClusterPlan) -> serde_json::Value {
    let effect = |effect: &Effect<Action>| match effect {
        Effect::Apply(object) => json!({"apply": serde_json::to_value(object).unwrap()}),
        Effect::Delete { what, uid } => {
            json!({"delete": format!("{} {} ({uid})", what.resource.kind, what.name)})
        }
        Effect::Act(action) => json!({"act": format!("{action:?}")}),
        other => json!(format!("{other:?}")),
    };
    plan.all_effects().map(effect).collect()
}

/// The effects in short, in order.
pub fn effects(plan: &ClusterPlan) -> Vec<String> {
    let effect = |effect: &Effect<Action>| match effect {
        Effect::Apply(object) => format!("apply {} {}", kind(object), object.name_any()),
        Effect::Delete { what, .. } => format!("delete {} {}", what.resource.kind, what.name),
        Effect::Act(action) => format!("{action:?}"),
        other => format!("{other:?}"),
    };
    plan.all_effects().map(effect).collect()
}

/// The object of this kind and name that the plan for an observation applies.
pub fn applied(observed: &Observed, kind_and_name: (&str, &str)) -> serde_json::Value {
    let plan = plan(observed);
    let mut objects = plan.all_effects().filter_map(|effect| match effect {
        Effect::Apply(object) if (kind(object), object.metadata.name.as_deref()?) == kind_and_name => {
            Some(json!(object))
        }
        _ => None,
    });
    objects.next().unwrap_or_default()
}

/// Follows the recorded spec instead of the one with these errors.
pub fn follow(observed: &mut Observed, recorded: HostedControlPlaneSpec, errors: Vec<ValidationError>) {
    (observed.spec, observed.followed) = followed::last_valid(observed, recorded, errors, None);
}
