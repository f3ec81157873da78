//! What follows from an observation: one rule per test.

use std::time::Duration;

use cluster_api::ValidationError;
use jiff::SignedDuration;
use kube::ResourceExt as _;
use reconcile::{ConditionStatus, Effect, Next};

use super::world::{after, created, effects, exposed, kind, running, serving, with_keys, with_spec};
use crate::cluster::act::Action;
use crate::cluster::etcd::{Member, MemberList};
use crate::cluster::objects::config::dynamic_part;
use crate::cluster::observe::{ForeignObject, Observed, PushFailure, Request, Source, WorkloadFacts};
use crate::cluster::plan::{ClusterPlan, plan};
use crate::cluster::template::NETWORK;
use crate::cluster::wanted::{Running, Wanted};
use workload::Reach;

pub const SQLITE: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine}";
pub const ETCD: &str = "version: v1.36.3+k0s.2\nreplicas: 3";

pub fn condition<'a>(plan: &'a ClusterPlan, type_: &str) -> &'a reconcile::Condition {
    plan.conditions.iter().find(|condition| condition.type_ == type_).unwrap()
}

/// A cluster with this spec for which nothing is to do.
pub fn settled(spec: &str) -> Observed {
    let mut seen = serving(spec);
    let wanted = Wanted::of(seen.origin.clone(), &seen.spec, &Running::default(), &seen.operator).unwrap();
    let (_, digest) = dynamic_part(&wanted);
    seen.pushed = Some(api::hosted::DynamicConfigStatus { digest, workload_uid: Some("workload".into()) });
    seen.status.ready_replicas = Some(1);
    if seen.etcd.is_some() {
        seen.members = Some(Reach::Yes(three_members()));
        for _ in 0..2 {
            let next = plan(&seen);
            seen = after(seen, &next);
        }
        seen.members = None;
    }
    seen
}

/// The answer of etcd if all three members have started.
pub fn three_members() -> MemberList {
    let member = |n: i32| Member {
        name: format!("kmc-one-etcd-{n}"),
        id: n.to_string(),
        started: true,
        leader: n == 2,
        learner: false,
    };
    MemberList { cluster: "c".into(), members: (0..3).map(member).collect() }
}

/// Nothing else can be built before the Service has an address.
#[test]
fn the_finalizer_the_service_and_the_cas_come_first() {
    let plan = plan(&with_spec(SQLITE));
    assert_eq!(
        effects(&plan),
        ["AddFinalizer", "apply Service kmc-one", "MakeKeys { cas: [Ca, Proxy, Sa], certificates: [] }"]
    );
}

/// Each object comes after those that it refers to.
#[test]
fn with_an_address_everything_else_is_declared_in_the_order_of_requests() {
    let plan = plan(&exposed(with_keys(with_spec(ETCD))));
    let effects = effects(&plan);
    let place = |what: &str| {
        effects
            .iter()
            .position(|effect| effect.contains(what))
            .unwrap_or_else(|| panic!("no {what} in {effects:?}"))
    };
    let order = [
        "AddFinalizer",
        "Service kmc-one",
        "telemetry",
        "kmc-one-config",
        "WriteConfig",
        "Service kmc-one-etcd",
        "etcd-members",
        "StatefulSet kmc-one-etcd",
        "StatefulSet kmc-one",
    ];
    assert!(
        order.windows(2).all(|pair| place(pair[0]) < place(pair[1]) || pair[1] == "StatefulSet kmc-one"),
        "{effects:?}"
    );
    assert!(matches!(plan.effects.last(), Some(Effect::Apply(object)) if object.name_any() == "kmc-one"));
}

/// This holds for `spec: {}`. Without any spec the API server sets the type of the Service to NodePort.
#[test]
fn an_empty_spec_is_an_etcd_cluster_behind_a_cluster_ip() {
    let plan =
        plan(&created("{apiVersion: k0smotron.io/v1beta2, kind: Cluster, metadata: {name: one}, spec: {}}"));
    assert_eq!(effects(&plan)[1], "apply Service kmc-one");
    assert!(
        effects(&plan)[2].contains("certificates: [ApiserverEtcdClient, EtcdServer, EtcdPeer, Operator]")
    );
}

/// H-14.
#[test]
fn the_kubeconfig_is_written_when_the_first_replica_is_ready() {
    let seen = exposed(with_keys(with_spec(SQLITE)));
    let first = plan(&seen);
    assert!(!effects(&first).contains(&"WriteKubeconfig".to_owned()));
    let ready = plan(&running(after(seen, &first)));
    assert!(effects(&ready).contains(&"WriteKubeconfig".to_owned()), "{:?}", effects(&ready));
}

#[test]
fn a_cluster_with_ready_replicas_is_settled_and_available() {
    for spec in [SQLITE, ETCD] {
        let plan = plan(&settled(spec));
        assert_eq!(plan.step, "Settled", "{spec}: {}", plan.message);
        assert_eq!(condition(&plan, "Available").status, ConditionStatus::True);
        assert!(
            plan.all_effects().all(|effect| matches!(effect, Effect::Apply(_) | Effect::AddFinalizer)),
            "{:?}",
            effects(&plan)
        );
        assert!(matches!(plan.next, Next::In(wait) if wait.as_secs() > 86_400 * 100), "{:?}", plan.next);
    }
}

/// H-9.
#[test]
fn a_lost_ca_of_a_running_cluster_is_never_generated_again() {
    let mut seen = settled(SQLITE);
    seen.secrets.retain(|secret| secret.name != "one-ca");
    let plan = plan(&seen);
    assert_eq!(condition(&plan, "CertificatesAvailable").reason, "CALost");
    assert!(!effects(&plan).iter().any(|effect| effect.contains("MakeKeys")), "{:?}", effects(&plan));
    assert_eq!(condition(&plan, "Available").status, ConditionStatus::True);
}

/// H-9. With a SQL database there are no PVCs that would tell it.
#[test]
fn cas_are_not_generated_again_if_all_secrets_are_gone_while_no_pod_is_ready() {
    let mut seen = serving(SQLITE);
    seen.secrets.clear();
    seen.claims.clear();
    seen.pods[0].fact.ready_since = None;
    let mut without_statefulset = seen.clone();
    without_statefulset.control_plane = None;
    without_statefulset.pods.clear();
    without_statefulset.status.version = Some("v1.36.3+k0s.2".to_owned());
    for seen in [seen, without_statefulset] {
        let plan = plan(&seen);
        assert!(!effects(&plan).iter().any(|effect| effect.starts_with("MakeKeys")), "{:?}", effects(&plan));
        assert_eq!(condition(&plan, "CertificatesAvailable").reason, "CALost");
    }
}

/// H-9.
#[test]
fn an_altered_ca_is_refused_and_rolls_nothing_out() {
    let mut seen = settled(SQLITE);
    for secret in &mut seen.secrets {
        if secret.name == "one-ca" {
            secret.fact.certificate = Some("another".into());
        }
    }
    seen.spec.service_account = Some("other".into());
    let plan = plan(&seen);
    assert_eq!(condition(&plan, "CertificatesAvailable").reason, "InvalidCertificateRef");
    let live = seen.control_plane.as_ref().unwrap().fact.template();
    let applied = plan.all_effects().find_map(|effect| match effect {
        Effect::Apply(object) if kind(object) == "StatefulSet" => {
            Some(object.data["spec"]["template"].clone())
        }
        _ => None,
    });
    assert_eq!(applied, Some(live));
}

/// H-9.
#[test]
fn a_secret_that_the_user_names_is_waited_for() {
    let plan = plan(&exposed(with_spec(&format!("{SQLITE}\ncertificateRefs: [{{type: ca, name: mine}}]"))));
    assert_eq!(condition(&plan, "CertificatesAvailable").reason, "InvalidCertificateRef");
    assert!(effects(&plan).contains(&"MakeKeys { cas: [Proxy, Sa], certificates: [] }".to_owned()));
}

/// H-11.
#[test]
fn a_certificate_is_renewed_when_a_third_of_its_lifetime_is_left() {
    let mut seen = settled(ETCD);
    let third = SignedDuration::from_hours(365 * 16);
    seen.now = seen.now.checked_add(third - SignedDuration::from_hours(1)).unwrap();
    assert!(!effects(&plan(&seen)).iter().any(|effect| effect.contains("MakeKeys")));
    seen.now = seen.now.checked_add(SignedDuration::from_hours(2)).unwrap();
    assert!(
        effects(&plan(&seen)).iter().any(|effect| effect.contains("certificates: [ApiserverEtcdClient")),
        "{:?}",
        effects(&plan(&seen))
    );
}

/// H-28.
#[test]
fn scaling_changes_the_statefulset_alone_and_restarts_nothing() {
    let mut seen = settled(ETCD);
    let before = seen.control_plane.clone().unwrap();
    seen.spec.replicas = Some(2);
    seen.spec.storage = serde_json::from_value(serde_json::json!({"etcd": {"replicas": 3}})).unwrap();
    let next = plan(&seen);
    let scaled = after(seen, &next);
    let set = scaled.control_plane.unwrap();
    assert_eq!(
        (set.fact.replicas, &set.fact.template, &set.annotations),
        (2, &before.fact.template, &before.annotations)
    );
}

#[test]
fn a_version_may_be_written_without_v() {
    let image = |spec| settled(spec).control_plane.unwrap().fact.image().unwrap();
    assert!(image("version: 1.36.3\nstorage: {type: kine}").ends_with("k0s:v1.36.3-k0s.0"));
    let own = "version: 1.36.3\nimage: registry.local/mine\nstorage: {type: kine}";
    assert_eq!(image(own), "registry.local/mine:1.36.3-k0s.0");
}

#[test]
fn no_certificate_is_issued_by_a_ca_that_the_running_pods_do_not_trust() {
    for ca in ["one-etcd", "one-ca"] {
        let mut seen = settled(ETCD);
        let other = seen.secrets.iter_mut().find(|secret| secret.name == ca).unwrap();
        other.fact.certificate = Some("another".into());
        let next = plan(&seen);
        assert_eq!(condition(&next, "CertificatesAvailable").reason, "InvalidCertificateRef");
        let issued =
            |effect: &String| effect.starts_with("MakeKeys") || effect.starts_with("WriteKubeconfig");
        assert!(!effects(&next).iter().any(issued), "{ca}: {:?}", effects(&next));
    }
}

/// H-34.
#[test]
fn a_missing_data_source_is_named_and_the_pods_stay() {
    let mut seen = with_spec("storage: {type: kine, kine: {dataSourceSecretName: db}}");
    seen.source = Source::Missing("Secret db does not exist".into());
    let plan = plan(&exposed(with_keys(seen)));
    assert_eq!(condition(&plan, "Reconciled").reason, "DataSourceMissing");
    assert!(!effects(&plan).iter().any(|effect| effect.contains("StatefulSet")));
}

/// H-7.
#[test]
fn an_object_of_somebody_else_is_never_written() {
    let mut seen = with_spec(SQLITE);
    let owner = Some("Cluster on".into());
    seen.foreign = vec![ForeignObject { object: "StatefulSet kmc-one".into(), owner }];
    let plan = plan(&seen);
    assert!(plan.all_effects().next().is_none());
    assert_eq!(condition(&plan, "Reconciled").reason, "ApplyFailed");
    assert!(condition(&plan, "Reconciled").message.contains("Cluster on"));
}

/// H-36.
#[test]
fn volumes_of_a_former_cluster_are_not_used_unless_the_user_says_so() {
    let mut seen = settled(ETCD);
    seen.etcd = None;
    for claim in &mut seen.claims {
        claim.labels.insert("k0smotron.io/cluster-uid".into(), "former".into());
    }
    assert_eq!(condition(&plan(&seen), "Reconciled").reason, "VolumesOfFormerCluster");
    seen.origin.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
    assert_eq!(condition(&plan(&seen), "Reconciled").status, ConditionStatus::True);
    // The CAs were deleted with the former cluster.
    let mut new = with_spec(ETCD);
    (new.claims, new.origin.annotations) = (seen.claims, seen.origin.annotations);
    assert!(effects(&plan(&new)).iter().any(|effect| effect.starts_with("MakeKeys")));
    new.claims[0].labels.insert("k0smotron.io/cluster-uid".into(), new.origin.uid.clone());
    assert_eq!(condition(&plan(&new), "CertificatesAvailable").reason, "CALost");
}

/// The clusters `one` and `one-apiserver` both need a Secret `one-apiserver-etcd-client`.
#[test]
fn a_certificate_of_another_cluster_is_not_replaced() {
    let mut seen = settled(ETCD);
    let mut others = seen.secrets.iter_mut().filter(|secret| secret.name == "one-etcd-client");
    let secret = others.next().unwrap();
    (secret.controller, secret.controller_name) = (Some("other".into()), Some("Cluster other".into()));
    secret.cluster = Some("other".into());
    secret.annotations.clear();
    let next = plan(&seen);
    assert!(!effects(&next).iter().any(|effect| effect.starts_with("MakeKeys")));
    let certificates = condition(&next, "CertificatesAvailable");
    assert_eq!(certificates.message, "Secret one-etcd-client belongs to Cluster other; rename this cluster");
    // Clusters may share those that the spec names.
    let shared = "version: v1.36.3+k0s.2\nreplicas: 3\ncertificateRefs: [{type: etcd-peer, name: shared}]";
    let mut seen = settled(shared);
    let mut peer = seen.secrets.iter().find(|secret| secret.name == "one-etcd-server").unwrap().clone();
    (peer.name, peer.controller) = ("shared".into(), Some("other".into()));
    seen.secrets.push(peer);
    assert_eq!(condition(&plan(&seen), "CertificatesAvailable").status, ConditionStatus::True);
}

/// Users may keep the key of a CA elsewhere. etcd stops if its certificates expire.
#[test]
fn certificates_of_etcd_are_renewed_although_another_ca_has_no_key() {
    let mut seen = settled(ETCD);
    seen.now = seen.now.checked_add(SignedDuration::from_hours(300 * 24)).unwrap();
    let renewed = |seen: &Observed| effects(&plan(seen)).iter().any(|effect| effect.starts_with("MakeKeys"));
    let without_key = |seen: &Observed, name: &str| {
        let mut seen = seen.clone();
        seen.secrets
            .iter_mut()
            .filter(|secret| secret.name == name)
            .for_each(|secret| secret.fact.keys.clear());
        seen
    };
    assert!(renewed(&seen) && renewed(&without_key(&seen, "one-ca")));
    assert!(!renewed(&without_key(&seen, "one-etcd")));
}

/// H-36: PVCs get their label when they have a volume. If the StatefulSet is deleted before, they stay without one.
#[test]
fn a_pvc_that_never_had_a_volume_does_not_count_as_one_of_a_former_cluster() {
    let mut seen = settled(ETCD);
    seen.etcd = None;
    for claim in &mut seen.claims {
        claim.labels.clear();
        claim.fact.phase = "Pending".into();
        claim.fact.volume.clear();
    }
    assert_eq!(condition(&plan(&seen), "Reconciled").status, ConditionStatus::True);
    seen.claims[0].fact.volume = "promised".into();
    assert_eq!(condition(&plan(&seen), "Reconciled").reason, "VolumesOfFormerCluster");
}

/// Another write between two of the scheduler would send the pod back to its queue, which takes seconds.
#[test]
fn a_pvc_is_not_labelled_before_it_has_its_volume() {
    let mut seen = settled(ETCD);
    let claim = seen.claims[0].name.clone();
    seen.claims[0].labels.clear();
    let labelled = |seen: &Observed| {
        effects(&plan(seen)).iter().any(|effect| effect.contains(&format!("PersistentVolumeClaim {claim}")))
    };
    assert!(labelled(&seen));
    seen.claims[0].fact.phase = "Pending".into();
    assert!(labelled(&seen), "its pod is Ready");
    seen.etcd_pods[0].fact.ready_since = None;
    assert!(!labelled(&seen));
}

/// H-30.
#[test]
fn a_deleted_etcd_statefulset_comes_back_at_its_recorded_size() {
    let mut seen = settled(ETCD);
    seen.etcd = None;
    seen.spec.replicas = Some(1);
    let next = plan(&seen);
    assert_eq!(after(seen, &next).etcd.unwrap().fact.replicas, 3);
}

/// H-30.
#[test]
fn without_a_record_data_is_never_started_as_a_new_cluster() {
    let mut seen = settled(ETCD);
    seen.config_maps.clear();
    seen.etcd = None;
    seen.etcd_pods.clear();
    let next = plan(&seen);
    assert_eq!(condition(&next, "EtcdHealthy").reason, "MembershipUnknown");
    assert!(!effects(&next).iter().any(|effect| effect.contains("etcd-members")));
    assert_eq!(after(seen, &next).etcd.unwrap().fact.replicas, 3, "members with data start by themselves");
}

/// H-16.
#[test]
fn a_dynamic_change_is_applied_in_the_workload_cluster_and_restarts_nothing() {
    let mut seen = settled(SQLITE);
    let template = seen.control_plane.clone().unwrap().fact.template;
    seen.spec.k0s_config =
        serde_json::from_value(serde_json::json!({"spec": {"network": {"kuberouter": {"mtu": 1400}}}}))
            .unwrap();
    seen.workload = Some(Reach::Yes(WorkloadFacts { uid: "workload".into(), kubelets: Vec::new() }));
    let next = plan(&seen);
    assert!(matches!(next.effects.last(), Some(Effect::Act(Action::PushConfig(_)))), "{:?}", effects(&next));
    // The last valid spec, which is followed instead, may be older than what the workload cluster has.
    let refused = Observed { refused: vec![ValidationError::new("spec", "", "refused")], ..seen.clone() };
    assert!(!effects(&plan(&refused)).iter().any(|effect| effect.starts_with("PushConfig")));
    assert_eq!(after(seen, &next).control_plane.unwrap().fact.template, template);
}

#[test]
fn a_refused_dynamic_configuration_is_tried_again_later_and_forgotten_when_it_is_reverted() {
    let mut seen = settled(SQLITE);
    let applied = seen.spec.k0s_config.clone();
    let other = serde_json::json!({"spec": {"network": {"kuberouter": {"mtu": 1400}}}});
    seen.spec.k0s_config = serde_json::from_value(other).unwrap();
    seen.workload = Some(Reach::Yes(WorkloadFacts { uid: "workload".into(), kubelets: Vec::new() }));
    let next = plan(&seen);
    let Some(Effect::Act(Action::PushConfig(config))) = next.effects.last() else {
        panic!("{:?}", effects(&next));
    };
    seen.push_failed = Some(PushFailure {
        digest: config.digest.clone(),
        refused: true,
        message: "no".into(),
        times: 1,
        again: seen.now.checked_add(SignedDuration::from_secs(2)).unwrap(),
    });
    let pushes = |seen: &Observed| effects(&plan(seen)).iter().any(|effect| effect.starts_with("PushConfig"));
    assert!(!pushes(&seen));
    assert_eq!(condition(&plan(&seen), "ConfigApplied").reason, "Rejected");
    assert!(matches!(plan(&seen).next, Next::In(soon) if soon <= Duration::from_secs(2)));
    let later = Observed { now: seen.push_failed.as_ref().unwrap().again, ..seen.clone() };
    assert!(pushes(&later));
    seen.spec.k0s_config = applied;
    assert_eq!(condition(&plan(&seen), "ConfigApplied").reason, "Applied");
}

/// If k0s does not start with a dynamic setting, the workload cluster is not there to receive a correction.
#[test]
fn a_restart_that_the_user_asks_for_brings_the_current_configuration() {
    let mut seen = settled(SQLITE);
    assert!(!effects(&plan(&seen)).iter().any(|effect| effect.starts_with("WriteConfig")));
    seen.origin.annotations.insert("k0smotron.io/restart-at".into(), "now".into());
    let next = effects(&plan(&seen));
    assert!(next.iter().any(|effect| effect.starts_with("WriteConfig")), "{next:?}");
}

/// H-37.
#[test]
fn without_a_load_balancer_address_all_but_the_control_plane_is_created() {
    let plan = plan(&exposed(with_keys(with_spec("service: {type: LoadBalancer}"))));
    let effects = effects(&plan);
    assert!(effects.contains(&"apply StatefulSet kmc-one-etcd".to_owned()));
    assert!(!effects.contains(&"apply StatefulSet kmc-one".to_owned()));
    assert_eq!(condition(&plan, "ControlPlaneExposed").reason, "WaitingForAddress");
}

/// H-56.
#[test]
fn deletion_begins_with_the_control_plane_and_needs_no_valid_spec() {
    let mut seen = settled(ETCD);
    seen.deleting = true;
    seen.spec.version = Some("nonsense".into());
    assert_eq!(effects(&plan(&seen)), ["delete StatefulSet kmc-one"]);
    assert!(plan(&seen).disruptive, "PVCs may be deleted with it, so it is decided again on live reads");
    seen.control_plane = None;
    assert_eq!(effects(&plan(&seen)), ["delete StatefulSet kmc-one-etcd"]);
    seen.etcd = None;
    let last = plan(&seen);
    assert_eq!(effects(&last), ["RemoveFinalizer"]);
    assert!(
        last.events
            .iter()
            .any(|event| event.reason == "VolumesKept" && event.message.contains("etcd-data-kmc-one-etcd-0"))
    );
}

#[test]
fn an_invalid_field_is_named_with_its_path_and_nothing_is_written() {
    let plan = plan(&with_spec("version: nonsense\nstorage: {type: kine}"));
    let reconciled = condition(&plan, "Reconciled");
    assert_eq!((reconciled.reason.as_str(), plan.effects.len()), ("InvalidSpec", 0));
    assert!(reconciled.message.contains("spec.version"), "{}", reconciled.message);
}

/// K0S-7.
#[test]
fn an_unknown_field_of_the_k0s_configuration_is_named() {
    let plan = plan(&with_spec(&format!("{SQLITE}\nk0sConfig: {{spec: {{netwrok: {{}}}}}}")));
    let reconciled = condition(&plan, "Reconciled");
    assert_eq!(reconciled.reason, "InvalidSpec");
    assert!(reconciled.message.contains("netwrok"), "{}", reconciled.message);
}

#[test]
fn a_change_of_the_network_of_a_cluster_that_exists_is_refused() {
    let config = "\nk0sConfig: {spec: {network: {podCIDR: 10.1.0.0/16}}}";
    let mut seen = settled(SQLITE);
    assert!(seen.control_plane.as_ref().unwrap().annotation(NETWORK).unwrap().contains("10.244.0.0/16"));
    seen.spec = with_spec(&format!("{SQLITE}{config}")).spec;
    let refused = plan(&seen);
    let reconciled = condition(&refused, "Reconciled");
    assert_eq!(reconciled.reason, "InvalidSpec");
    let beginning = "spec.k0sConfig.spec.network.podCIDR: cannot change from \"10.244.0.0/16\"";
    assert!(reconciled.message.starts_with(beginning), "{}", reconciled.message);
    assert!(refused.all_effects().next().is_none(), "{:?}", effects(&refused));
    // An older release did not record the network.
    seen.control_plane.as_mut().unwrap().annotations.remove(NETWORK);
    assert_ne!(condition(&plan(&seen), "Reconciled").reason, "InvalidSpec");
}

/// H-56.
#[test]
fn join_token_requests_are_deleted_before_the_pods() {
    let mut seen = settled(SQLITE);
    seen.deleting = true;
    seen.requests = vec![Request { namespace: "other".into(), name: "edge".into(), uid: "u".into() }];
    assert_eq!(effects(&plan(&seen)), ["delete JoinTokenRequest edge", "delete StatefulSet kmc-one"]);
}
