//! Hosts that are never created, and failure domains that are lost.

use cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK as HOOK;
use jiff::SignedDuration;
use reconcile::{Condition, PublishWhen};

use crate::action;
use crate::observed::annotations::{self, DANGLING, PAUSE_ROLLOUT};
use crate::tests::*;

fn failing(type_: &str, reason: &str, message: &str) -> Value {
    json!({"type": type_, "status": "False", "reason": reason, "message": message})
}

/// What the provider for AWS reports for an unknown image or instance type, and for a zone without capacity.
fn refusal() -> Value {
    json!({"status": {"conditions": [
        failing("Ready", "InstanceProvisionFailed", "0 of 3 completed"),
        failing("InstanceReady", "InstanceProvisionFailed", "failed to run instance: no capacity"),
    ]}})
}

/// The provider for vSphere tells more in its deprecated conditions.
fn of_vsphere(reason: &str, deprecated: &str) -> Value {
    json!({"status": {
        "conditions": [failing("Ready", "NotReady", ""), failing("VirtualMachineProvisioned", reason, "")],
        "deprecated": {"v1beta1": {"conditions": [failing("VMProvisioned", deprecated, "why")]}},
    }})
}

/// A control plane in a cloud with the domains a, b and c, whose plans are carried out.
struct Cloud(Observed);

impl Cloud {
    /// One controller has joined in each of these domains.
    fn new(replicas: usize, domains: &str) -> Self {
        let mut cloud = Self(with_spec(domains.len(), json!({ "replicas": replicas })));
        cloud.publish("abc");
        for (at, domain) in domains.chars().enumerate() {
            machine(&mut cloud.0, at).spec.failure_domain = Some(domain.into());
        }
        if domains.is_empty() {
            cloud.0.workload = Reach::No("refused".into());
        }
        cloud
    }

    fn repairing(replicas: usize, domains: &str) -> Self {
        let mut cloud = Self::new(replicas, domains);
        edit(&mut cloud.0, json!({"remediation": {"lostNodeTimeoutSeconds": 60}}));
        cloud
    }

    fn publish(&mut self, domains: &str) {
        let all: Value = domains.chars().map(|name| json!({"name": name, "controlPlane": true})).collect();
        self.0.cluster.as_mut().unwrap().status.as_mut().unwrap().failure_domains = from_value(all).unwrap();
    }

    fn use_template(&mut self, name: &str) {
        let template = self.0.template.as_mut().unwrap();
        let meta = ObjectMeta { name: Some(name.into()), ..ObjectMeta::default() };
        template.entry = entry(&meta, template.entry.fact.clone());
        edit(&mut self.0, json!({"machineTemplate": {"spec": {"infrastructureRef": {"name": name}}}}));
    }

    /// Carries out plans until there is nothing to do. Released Machines stay.
    fn run(&mut self) -> &mut Self {
        for _ in 0..20 {
            self.0.seed += 1;
            let effects = plan(&self.0).effects;
            if effects.is_empty() {
                return self;
            }
            self.carry_out(&effects);
        }
        panic!("{:?}", plan(&self.0))
    }

    fn carry_out(&mut self, effects: &[Effect<action::Action>]) {
        let (observed, mut created) = (&mut self.0, Vec::new());
        patch_machines(observed, effects);
        let now = Some(Time(observed.now));
        for effect in effects {
            match effect {
                Effect::Patch { what, patch, .. } if what.name == "cp" => {
                    let all = Arc::make_mut(&mut observed.object).annotations_mut();
                    for (key, value) in patch["metadata"]["annotations"].as_object().unwrap() {
                        all.remove(key);
                        all.extend(value.as_str().map(|value| (key.clone(), value.to_owned())));
                    }
                }
                Effect::Delete { what, .. } => {
                    let at = observed.machines.iter().position(|it| it.name() == what.name).unwrap();
                    machine(observed, at).metadata.deletion_timestamp.clone_from(&now);
                }
                Effect::Act(action::Action::RevokeToken(name)) => {
                    observed.joins.tokens.entry(name.clone()).or_default().attempt =
                        membership::Attempt::Revoked;
                }
                Effect::Create(object) => created.push((**object).clone()),
                _ => {}
            }
        }
        let Ok([clone, config, mut new]) = <[_; 3]>::try_from(created) else { return };
        new.metadata.creation_timestamp = now;
        new.data["spec"]["infrastructureRef"]["kind"] = "CloudMachine".into();
        new.data["spec"]["bootstrap"]["dataSecretName"] = "data".into();
        observed.machines.push(OwnMachine {
            object: kept::machine(new).unwrap().unwrap(),
            config: Some(entry(&ObjectMeta::default(), kept::config(config).unwrap())),
            infrastructure: Some(entry(&clone.metadata, kept::Infrastructure::default())),
            infrastructure_read: true,
            config_read: true,
            infrastructure_kind: None,
        });
    }

    fn report_at(&mut self, at: usize, mut body: Value) -> &mut Self {
        let host = &mut self.0.machines[at].infrastructure;
        k0s::merge(&mut body, json!({"metadata": host.as_ref().unwrap().meta()}));
        let object: kube::api::DynamicObject = from_value(body).unwrap();
        *host = Some(entry(&object.metadata.clone(), kept::infrastructure(object).unwrap()));
        self.run()
    }

    /// The provider reports on the newest Machine.
    fn report(&mut self, body: Value) -> &mut Self {
        self.run();
        self.report_at(self.0.machines.len() - 1, body)
    }

    fn wait(&mut self, minutes: i64) -> &mut Self {
        self.0.now += SignedDuration::from_mins(minutes);
        self.run()
    }

    /// The newest Machine joins.
    fn join(&mut self) -> &mut Self {
        let name = self.0.machines.last().unwrap().name().to_owned();
        let lease =
            LeaseFact { name: format!("k0s-ctrl-{name}"), liveness: Liveness::Fresh, ..LeaseFact::default() };
        shown(&mut self.0).leases.push(lease);
        let member = MemberFact { name, joined: Some(true), ..MemberFact::default() };
        shown(&mut self.0).members.as_mut().unwrap().push(member);
        self.run()
    }

    fn remove_released(&mut self) -> &mut Self {
        self.0.machines.retain(|it| it.has(HOOK));
        self.run()
    }

    /// The domains of the Machines in their order, in upper case if they are released.
    fn domains(&self) -> String {
        let each = self.0.machines.iter().map(|it| {
            let domain = it.object.spec.failure_domain.clone().unwrap();
            if it.has(HOOK) { domain } else { domain.to_uppercase() }
        });
        each.collect()
    }

    fn suspects_a_member(&self) -> bool {
        self.0.object.annotations().contains_key(DANGLING)
            || plan(&self.0).conditions.iter().any(|it| it.message.contains("etcd leave"))
    }

    fn spread(&self) -> Option<Condition> {
        plan(&self.0).conditions.into_iter().find(|it| it.type_ == "ControllersSpread")
    }
}

#[test]
fn i41_a_host_that_was_never_created_is_no_failed_join() {
    let mut cloud = Cloud::new(3, "ab");
    for _ in 0..3 {
        cloud.report(refusal()).wait(30);
        let plan = plan(&cloud.0);
        assert_eq!(plan.step, "HostNotCreated");
        assert!(plan.message.contains("failed to run instance: no capacity"), "{}", plan.message);
        assert!(plan.events.iter().any(|it| it.reason == plan.step && it.publish == PublishWhen::Lasted));
        machine(&mut cloud.0, 2).metadata.deletion_timestamp = Some(Time(cloud.0.now));
        assert_eq!(cloud.run().0.machines.len(), 4);
        assert!(!cloud.remove_released().suspects_a_member());
    }
}

#[test]
fn i41_a_host_that_may_exist_keeps_its_time_to_join_and_is_recorded() {
    let with = |mut body: Value| {
        k0s::merge(&mut body, refusal());
        body
    };
    let only = |reason| json!({"status": {"conditions": [failing("Ready", reason, "")]}});
    for (body, may_exist) in [
        (refusal(), false),
        (of_vsphere("NotProvisioned", "CloningFailed"), false),
        (of_vsphere("TaskFailed", "TaskFailure"), false),
        (only("VMCreateFailed"), false),
        (only("Unschedulable"), false),
        (json!({"status": {"failureReason": "InvalidConfiguration"}}), false),
        (json!({}), true),
        (only("InstanceProvisionStarted"), true),
        (only("BootstrapFailed"), true),
        (of_vsphere("WaitingForClone", "Cloning"), true),
        (of_vsphere("NotProvisioned", "TagsAttachmentFailed"), true),
        (with(json!({"spec": {"providerID": "cloud://1"}})), true),
        (with(json!({"status": {"ready": true}})), true),
        (with(json!({"status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.1"}]}})), true),
    ] {
        let mut cloud = Cloud::repairing(3, "ab");
        assert_eq!(cloud.report(body.clone()).wait(19).domains() == "abc", may_exist, "{body}");
        assert_eq!(cloud.wait(1).suspects_a_member(), may_exist, "{body}");
    }
}

#[test]
fn i41_the_time_to_join_begins_when_the_provider_no_longer_fails() {
    let mut cloud = Cloud::new(3, "ab");
    cloud.report(refusal()).wait(60).report(json!({"spec": {"providerID": "cloud://1"}}));
    assert_eq!(plan(&cloud.wait(19).0).step, "WaitingForJoin");
    assert_eq!(plan(&cloud.wait(1).0).step, "NeverJoined");
}

#[test]
fn i41_a_failure_is_not_trusted_if_its_provider_ignores_the_deletion() {
    for (observed_generation, is_down) in [(1, true), (2, false)] {
        let mut cloud = Cloud::repairing(3, "ab");
        let mut body = refusal();
        body["status"]["conditions"][0]["observedGeneration"] = observed_generation.into();
        cloud.report(body.clone()).wait(2);
        body["metadata"] = json!({"generation": 2, "deletionTimestamp": cloud.0.now});
        assert!(!cloud.report_at(2, body).suspects_a_member());
        let looks_again =
            matches!(plan(&cloud.0).requeue, reconcile::Requeue::In(wait) if wait.as_secs() <= 60);
        assert!(looks_again || !is_down);
        assert_eq!(cloud.wait(1).suspects_a_member(), is_down);
        assert_eq!(cloud.join().suspects_a_member(), is_down, "etcd takes a member beside a dead voter");
    }
}

#[test]
fn i41_a_corrected_template_takes_effect_at_once_and_in_the_same_domain() {
    for (joined, domains) in [("", "a"), ("a", "ab"), ("ab", "abc"), ("abc", "abca")] {
        let mut cloud = Cloud::repairing(3, joined);
        cloud.use_template("mistyped");
        assert_eq!(cloud.report(refusal()).domains(), domains);
        cloud.use_template("corrected");
        assert_eq!(cloud.run().remove_released().domains(), domains);
        assert!(cloud.0.facts().machines.last().is_some_and(|it| !it.outdated), "beside {joined:?}");
        assert!(!cloud.suspects_a_member());
    }
}

#[test]
fn i42_a_missing_member_is_restored_in_another_domain() {
    let mut cloud = Cloud::repairing(3, "bc");
    assert_eq!(cloud.report(refusal()).wait(1).domains(), "bca");
    assert_eq!(plan(&cloud.0).requeue, reconcile::Requeue::In(std::time::Duration::from_mins(1)));
    assert_eq!(cloud.wait(1).join().domains(), "bcAb");
    assert!(cloud.0.object.annotations().is_empty(), "{:?}", cloud.0.object.annotations());

    let mut five = Cloud::repairing(5, "bcb");
    five.report(refusal()).wait(2).join().report(refusal()).wait(2).join();
    assert_eq!(five.domains(), "bcbAcAb");
}

#[test]
fn i42_a_health_check_moves_a_missing_member_too() {
    let mut cloud = Cloud::new(3, "bc");
    let conditions = ["HealthCheckSucceeded", "OwnerRemediated"].map(|type_| {
        let mut condition = failing(type_, "NodeStartupTimeout", "");
        condition["lastTransitionTime"] = CREATED.into();
        condition
    });
    assert_eq!(cloud.report(refusal()).wait(10).domains(), "bca");
    machine(&mut cloud.0, 2).status = from_value(json!({ "conditions": conditions })).unwrap();
    assert_eq!(cloud.run().domains(), "bcAb");
}

#[test]
fn i42_a_domain_whose_provider_says_nothing_is_avoided_after_the_time_to_join() {
    assert_eq!(Cloud::repairing(3, "bc").run().wait(20).remove_released().domains(), "bcb");
}

#[test]
fn i42_all_domains_are_tried_in_turn_with_growing_grace_period_until_the_spec_changes() {
    let mut cloud = Cloud::repairing(3, "bc");
    for (minutes, domains) in [(2, "bcb"), (2, "bcc"), (4, "bca"), (8, "bcb")] {
        let before = cloud.report(refusal()).domains();
        assert_eq!(cloud.wait(minutes - 1).domains(), before);
        assert_eq!(cloud.wait(1).remove_released().domains(), domains);
    }
    cloud.report(refusal()).use_template("corrected");
    assert_eq!(cloud.run().remove_released().domains(), "bca");
}

#[test]
fn i42_a_rollout_takes_no_other_domain() {
    for (strategy, joined) in [("Recreate", "abc"), ("RecreateDeleteFirst", "bc")] {
        let mut cloud = Cloud::repairing(3, joined);
        edit(&mut cloud.0, json!({ "updateStrategy": strategy }));
        cloud.use_template("new");
        assert_eq!(
            cloud.report(refusal()).wait(2).domains().to_lowercase().get(..=joined.len()),
            Some(&*format!("{joined}a"))
        );
        assert_eq!(cloud.remove_released().domains(), format!("{joined}a"));
        assert_eq!(cloud.0.machines.last().unwrap().created(), cloud.0.now);
    }
    let mut paused = Cloud::repairing(3, "bc");
    edit(&mut paused.0, json!({"updateStrategy": "RecreateDeleteFirst"}));
    paused.use_template("new");
    Arc::make_mut(&mut paused.0.object).annotations_mut().insert(PAUSE_ROLLOUT.into(), "true".into());
    assert_eq!(paused.report(refusal()).wait(2).domains(), "bcAb");
}

#[test]
fn i42_a_domain_that_is_withdrawn_is_neither_used_nor_missed_until_it_returns() {
    let mut cloud = Cloud::repairing(3, "bc");
    cloud.publish("bc");
    assert_eq!(cloud.run().join().domains(), "bcb");
    assert_eq!(cloud.spread().unwrap().reason, "Spread");
    cloud.publish("abc");
    assert_eq!(cloud.spread().unwrap().reason, "UnevenlySpread");
}

#[test]
fn i43_uneven_placement_is_reported_with_the_machine_to_delete() {
    let mut cloud = Cloud::new(3, "bcb");
    assert_eq!(
        cloud.spread().unwrap().message,
        "failure domain b has 2 of 3 controllers, and a has 0; once a can provide a host, move one there with \
         `kubectl delete machines.cluster.x-k8s.io m2 -n ns`"
    );
    let warnings = plan(&cloud.0).events.into_iter().filter(|it| it.warning);
    assert!(warnings.map(|it| (it.reason, it.publish)).eq([("UnevenlySpread".into(), PublishWhen::Lasted)]));
    machine(&mut cloud.0, 2).annotations_mut().insert(annotations::SKIP_LEAVE.into(), "true".into());
    assert!(cloud.spread().unwrap().message.contains(" m0 "));
}

#[test]
fn i43_placement_that_is_even_or_changing_is_no_fault() {
    for (published, replicas, joined, reason) in [
        ("abc", 3, "abc", Some("Spread")),
        ("abc", 3, "a", Some("Spread")),
        ("ab", 3, "aba", Some("Spread")),
        ("abc", 5, "abcab", Some("Spread")),
        ("abc", 5, "bcbcb", Some("UnevenlySpread")),
        ("abcd", 3, "abca", None),
        ("abc", 3, "bb", None),
        ("a", 3, "aaa", None),
    ] {
        let mut cloud = Cloud::new(replicas, joined);
        cloud.publish(published);
        assert_eq!(cloud.spread().map(|it| it.reason).as_deref(), reason, "{joined} in {published}");
    }
    let mut rolling = Cloud::new(3, "bcb");
    rolling.use_template("new");
    assert_eq!(rolling.spread(), None);
}

#[test]
fn i42_a_provider_has_as_long_for_its_next_attempt_as_a_host_has_to_return() {
    let mut cloud = Cloud::new(3, "bc");
    edit(&mut cloud.0, json!({"remediation": {"lostNodeTimeoutSeconds": 600}}));
    assert_eq!(cloud.report(refusal()).wait(9).domains(), "bca");
    assert_eq!(cloud.wait(1).join().domains(), "bcAb");
}

#[test]
fn i42_a_first_controller_moves_to_another_domain_as_the_message_says() {
    let mut cloud = Cloud::new(3, "");
    let message = plan(&cloud.report(refusal()).0).message;
    assert!(message.ends_with("to try another domain, delete the Machine"), "{message}");
    machine(&mut cloud.0, 0).metadata.deletion_timestamp = Some(Time(cloud.0.now));
    assert_eq!(cloud.run().remove_released().domains(), "b");
}
