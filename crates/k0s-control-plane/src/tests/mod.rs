//! An observation, and the plan that must follow from it. The rules for members are tested in their own crate.

mod layers;
pub mod providers;
mod stored_formats;

pub(crate) use std::sync::Arc;

pub(crate) use api::K0sControlPlaneSpec;
pub(crate) use api::records::JOINED_AT;
pub(crate) use cluster_api::Machine;
pub(crate) use k0s::{ControlNodeFact, Controllers, LeaseFact, Liveness, MemberFact};
pub(crate) use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
pub(crate) use kube::ResourceExt;
pub(crate) use kube::api::{ApiResource, GroupVersionKind, ObjectMeta};
pub(crate) use reconcile::{Effect, Entry, Owned};
pub(crate) use serde_json::{Value, from_value, json};
pub(crate) use workload::Reach;

pub(crate) use crate::observed::{
    self, Desired, FINALIZER, GROUP, KIND, Observed, OwnMachine, Template, annotations, kept,
};
pub(crate) use crate::plan::plan;
pub(crate) use crate::{action, resources};

pub(crate) const CREATED: &str = "2026-01-01T00:00:00Z";
pub(crate) const INFRASTRUCTURE: &str = "infrastructure.cluster.x-k8s.io";

pub(crate) fn entry<F>(meta: &ObjectMeta, fact: F) -> Arc<Entry<F>> {
    Arc::new(Entry::new(meta, Owned::default(), fact))
}

pub(crate) fn edit(observed: &mut Observed, change: Value) {
    let mut spec = json!(observed.object.spec);
    k0s::merge(&mut spec, change);
    let spec: K0sControlPlaneSpec = from_value(spec).unwrap();
    let object = Arc::make_mut(&mut observed.object);
    (object.spec, object.metadata.generation) = (spec, object.metadata.generation.map(|it| it + 1));
    observed.desired = Desired::of(observed);
}

pub(crate) fn machine(observed: &mut Observed, at: usize) -> &mut Machine {
    Arc::make_mut(&mut observed.machines[at].object)
}

/// Carries out what these effects do to the annotations of Machines.
pub(crate) fn patch_machines(observed: &mut Observed, effects: &[Effect<action::Action>]) {
    for effect in effects {
        let Effect::Patch { what, patch, .. } = effect else { continue };
        let Some(at) = observed.machines.iter().position(|it| it.name() == what.name) else { continue };
        let all = machine(observed, at).annotations_mut();
        for (key, value) in patch["metadata"]["annotations"].as_object().into_iter().flatten() {
            all.remove(key);
            all.extend(value.as_str().map(|value| (key.clone(), value.to_owned())));
        }
    }
}

pub(crate) fn give_logins(observed: &mut Observed) {
    for machine in &mut observed.machines {
        Arc::make_mut(machine.infrastructure.as_mut().unwrap()).fact.has_login = true;
    }
}

pub(crate) fn shown(observed: &mut Observed) -> &mut Controllers {
    let Reach::Yes(Some(shown)) = &mut observed.workload else { unreachable!() };
    shown
}

pub(crate) fn control_node(at: usize, version: &str) -> ControlNodeFact {
    ControlNodeFact { name: format!("m{at}"), version: version.into(), ..ControlNodeFact::default() }
}

/// Three replicas are desired, and so many controllers m0, m1 ... have joined long ago.
pub(crate) fn with_controllers(count: usize) -> Observed {
    with_spec(count, json!({}))
}

/// Like `with_controllers`, created from a spec with this change.
pub(crate) fn with_spec(count: usize, change: Value) -> Observed {
    let object = json!({
        "apiVersion": format!("{GROUP}/v1beta2"), "kind": KIND,
        "metadata": {
            "name": "cp", "namespace": "ns", "uid": "u", "generation": 0, "finalizers": [FINALIZER],
            "labels": {"cluster.x-k8s.io/cluster-name": "c"},
        },
        "spec": {"replicas": 3, "version": "v1.36.3", "k0sConfigSpec": {}, "machineTemplate": {"spec": {
            "infrastructureRef": {"apiGroup": INFRASTRUCTURE, "kind": "RemoteMachineTemplate", "name": "t"},
        }}},
    });
    let mut observed =
        Observed::new(Arc::new(from_value(object).unwrap()), "2026-03-01T12:00:00Z".parse().unwrap());
    let domains = ["a", "b"].map(|name| json!({"name": name, "controlPlane": true}));
    let cluster = json!({
        "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": {"name": "c", "uid": "c"},
        "spec": {"controlPlaneEndpoint": {"host": "lb", "port": 6443}},
        "status": {"initialization": {"infrastructureProvisioned": true}, "failureDomains": domains},
    });
    observed.cluster = Some(from_value(cluster).unwrap());
    observed.keys.available = true;
    observed.template = Ok(Template {
        resource: ApiResource::from_gvk(&GroupVersionKind::gvk(
            INFRASTRUCTURE,
            "v1beta2",
            "RemoteMachineTemplate",
        )),
        entry: entry(
            &ObjectMeta { name: Some("t".into()), ..ObjectMeta::default() },
            json!({"spec": {"pool": "p"}}),
        ),
    });
    edit(&mut observed, change);
    let lease = |name: String| LeaseFact { name, liveness: Liveness::Fresh, ..LeaseFact::default() };
    let mut shown = Controllers { leases: vec![lease(k0s::LEADER_LEASE.into())], ..Controllers::default() };
    for name in (0..count).map(|at| format!("m{at}")) {
        let [clone, config, mut machine] =
            resources::of_machine(&observed, &observed.facts(), &name).unwrap();
        machine.annotations_mut().insert(JOINED_AT.into(), CREATED.into());
        machine.metadata.creation_timestamp = Some(Time(CREATED.parse().unwrap()));
        machine.metadata.uid = Some(name.clone());
        observed.machines.push(OwnMachine {
            object: kept::machine(machine).unwrap().unwrap(),
            config: Some(entry(&ObjectMeta::default(), kept::config(config).unwrap())),
            infrastructure_read: true,
            config_read: true,
            infrastructure_kind: None,
            infrastructure: Some(entry(&clone.metadata, kept::Infrastructure::default())),
        });
        shown.leases.push(lease(format!("k0s-ctrl-{name}")));
        shown.members.get_or_insert_default().push(MemberFact {
            name,
            joined: Some(true),
            ..MemberFact::default()
        });
    }
    observed.workload = Reach::Yes(Some(shown));
    observed
}

#[test]
pub(crate) fn the_name_of_a_machine_is_recorded_first_and_the_machine_is_created_last() {
    let plan = plan(&with_controllers(1));
    let [Effect::Patch { patch, .. }, Effect::Create(clone), Effect::Create(config), Effect::Create(machine)] =
        &plan.effects[..]
    else {
        panic!("{:?}", plan.effects)
    };
    assert!(plan.disruptive);
    assert_eq!(patch["metadata"]["annotations"]["k0smotron.io/creating"], "cp-bbbbb@1");
    assert_eq!(clone.data["spec"], json!({"pool": "p"}));
    let k0s =
        json!({"api": {"externalAddress": "lb"}, "storage": {"etcd": {"extraArgs": {"name": "cp-bbbbb"}}}});
    assert_eq!(config.data["spec"]["k0s"]["spec"], k0s);
    assert_eq!(machine.data["spec"]["version"], "v1.36.3+k0s.0");
    assert_eq!(machine.data["spec"]["failureDomain"], "b");
}

#[test]
pub(crate) fn no_controller_is_created_that_would_not_fit_the_running_cluster() {
    let kine = json!({"storage": {"type": "kine", "kine": {"dataSource": "postgres://db"}}});
    for k0s in [kine, json!({"network": {"podCIDR": "10.1.0.0/16"}}), json!({"api": {"k0sApiPort": 9444}})] {
        let mut observed = with_controllers(1);
        observed.machines[0].config = None;
        edit(&mut observed, json!({"k0sConfigSpec": {"k0s": {"spec": k0s}}}));
        let plan = plan(&observed);
        assert_eq!((plan.step, plan.effects.len()), ("ChangeRefused", 0));
        assert!(!plan.independent.contains(&Effect::Act(action::Action::PushConfig)));
    }
}

#[test]
pub(crate) fn the_version_that_runs_decides_how_a_member_leaves() {
    let mut observed = with_controllers(2);
    edit(&mut observed, json!({"replicas": 1}));
    assert!(matches!(plan(&observed).effects[..], [Effect::Delete { .. }]));
    shown(&mut observed).control_nodes.extend([0, 1].map(|at| control_node(at, "v1.35.2+k0s.0")));
    assert_eq!(plan(&observed).effects, [Effect::Act(action::Action::StartUpdate(0))]);
    edit(&mut observed, json!({"updateStrategy": "Recreate"}));
    let plan = plan(&observed);
    assert!(plan.effects.is_empty() && plan.message.contains("v1.35.2"), "{}", plan.message);
}

/// Deletes and drains m0.
pub(crate) fn delete_first(observed: &mut Observed) {
    let now = observed.now;
    let deleting = json!({
        "type": "Deleting", "status": "True", "reason": "WaitingForPreTerminateHook", "message": "", "lastTransitionTime": now,
    });
    machine(observed, 0).metadata.deletion_timestamp = Some(Time(now));
    machine(observed, 0).status = from_value(json!({"conditions": [deleting]})).unwrap();
}

#[test]
pub(crate) fn a_member_leaves_after_the_hooks_of_others() {
    let mut observed = with_controllers(3);
    delete_first(&mut observed);
    assert_eq!(plan(&observed).effects, [Effect::Act(action::Action::SetLeave("m0".into(), true))]);
    let hook = "pre-terminate.delete.hook.machine.cluster.x-k8s.io/backup";
    machine(&mut observed, 0).annotations_mut().insert(hook.into(), String::new());
    assert_eq!(plan(&observed).effects, []);
}

#[test]
pub(crate) fn a_machine_of_another_owner_stops_everything_and_one_without_is_adopted() {
    let mut observed = with_controllers(2);
    observed.others.push(observed.machines.remove(0).object);
    assert_eq!(plan(&observed).step, "MixedManagement");
    Arc::make_mut(&mut observed.others[0]).metadata.owner_references = None;
    assert_eq!(plan(&observed).message, "adopting Machine m0");
}

#[test]
pub(crate) fn machines_stay_if_the_control_plane_is_deleted_without_its_dependents() {
    let mut observed = with_controllers(3);
    Arc::make_mut(&mut observed.object).metadata.deletion_timestamp = Some(Time(observed.now));
    assert_eq!(plan(&observed).effects.len(), 6);
    Arc::make_mut(&mut observed.object).finalizers_mut().push("orphan".into());
    assert_eq!(plan(&observed).effects, [Effect::RemoveFinalizer]);
}

pub(crate) fn is_available(observed: &Observed) -> bool {
    plan(observed).conditions[0].status == true.into()
}

#[test]
pub(crate) fn a_single_controller_is_available_with_a_member_and_without_a_lease() {
    let mut observed = with_controllers(1);
    edit(&mut observed, json!({"replicas": 1, "k0sConfigSpec": {"args": ["--single"]}}));
    Arc::make_mut(observed.machines[0].config.as_mut().unwrap()).fact.storage = k0s::Storage::Single;
    machine(&mut observed, 0).spec.bootstrap.data_secret_name = Some("m0".into());
    machine(&mut observed, 0).spec.provider_id = Some("host".into());
    shown(&mut observed).leases.clear();
    assert!(is_available(&observed));
}

#[test]
pub(crate) fn a_control_plane_stays_available_while_one_of_two_members_leaves() {
    let mut observed = with_controllers(2);
    shown(&mut observed).leases[1].liveness = Liveness::Stale;
    assert!(!is_available(&observed));
    shown(&mut observed).members.as_mut().unwrap()[0].leave = true;
    assert!(is_available(&observed));
}

#[test]
pub(crate) fn a_deleted_machine_whose_host_was_never_touched_is_released_at_once() {
    let mut observed = with_controllers(2);
    let now = observed.now;
    shown(&mut observed).members.as_mut().unwrap().pop();
    let joiner = machine(&mut observed, 1);
    joiner.annotations_mut().remove(JOINED_AT);
    joiner.annotations_mut().insert(annotations::JOINING_SINCE.into(), now.to_string());
    joiner.metadata.deletion_timestamp = Some(Time(now));
    assert_eq!(plan(&observed).step, "WaitingForJoin", "the addresses may only have been lost");
    Arc::make_mut(observed.machines[1].infrastructure.as_mut().unwrap()).fact.knows_of_deletion = true;
    assert_eq!(plan(&observed).message, "releasing Machine m1");
}

#[test]
pub(crate) fn no_configuration_is_pushed_to_a_cluster_that_reads_only_files() {
    let pushes =
        |observed: &Observed| plan(observed).independent.contains(&Effect::Act(action::Action::PushConfig));
    let mut observed = with_controllers(3);
    assert!(pushes(&observed));
    edit(&mut observed, json!({"k0sConfigSpec": {"args": ["--enable-dynamic-config=false"]}}));
    assert!(!pushes(&observed));
}

#[test]
pub(crate) fn no_controller_is_started_on_another_database() {
    let kine = |source| json!({"k0sConfigSpec": {"k0s": {"spec": {"storage": {"type": "kine", "kine": {"dataSource": source}}}}}});
    let mut observed = with_controllers(1);
    edit(&mut observed, kine("postgres://user:old@db/one"));
    let running = &mut Arc::make_mut(observed.machines[0].config.as_mut().unwrap()).fact;
    (running.storage, running.k0s) = (k0s::Storage::Shared, observed.desired.clone().map(|it| it.config));
    edit(&mut observed, kine("postgres://user:new@db/one?user=a@b"));
    assert_eq!(plan(&observed).step, "Progressing");
    let mut overridden = observed.clone();
    let storage = json!({"kine": {"extraArgs": {"endpoint": "postgres://db/two"}}});
    edit(&mut overridden, json!({"k0sConfigSpec": {"k0s": {"spec": {"storage": storage}}}}));
    assert_eq!(plan(&overridden).step, "ChangeRefused");
    edit(&mut observed, kine("postgres://user:new@db/two?user=a@b"));
    let digest = plan(&observed).message.split('"').nth(1).unwrap().to_owned();
    Arc::make_mut(&mut observed.object).annotations_mut().insert(annotations::SAME_DATABASE.into(), digest);
    assert_eq!(plan(&observed).step, "Progressing");
    let [.., machine] = resources::of_machine(&observed, &observed.facts(), "m").unwrap();
    assert!(!json!(machine).to_string().contains("user:new"));
    edit(&mut observed, kine("postgres://user:new@db/three?user=a@b"));
    assert_eq!(plan(&observed).step, "ChangeRefused", "the confirmation was for another address");
}

#[test]
pub(crate) fn a_machine_whose_remote_machine_is_gone_cannot_join_but_one_that_is_unknown_may() {
    let mut observed = with_controllers(1);
    machine(&mut observed, 0).spec.bootstrap.data_secret_name = Some("m0".into());
    observed.machines[0].infrastructure = None;
    assert!(!observed.machines[0].can_join());
    observed.machines[0].infrastructure_read = false;
    assert!(observed.machines[0].can_join());
}

#[test]
pub(crate) fn a_creation_from_a_former_spec_is_given_up_and_objects_of_others_stay() {
    let mut observed = with_controllers(1);
    Arc::make_mut(&mut observed.object).annotations_mut().insert(annotations::CREATING.into(), "m@0".into());
    let id = reconcile::ObjectId::of::<api::K0sControllerConfig>("ns", "m");
    observed.parts =
        vec![observed::Part { id, uid: "p".into(), ours: true, is_restored: false, deleting: false }];
    assert!(matches!(plan(&observed).effects[..], [Effect::Delete { .. }, Effect::Patch { .. }]));
    observed.parts[0].is_restored = true;
    assert!(matches!(plan(&observed).effects[..], [Effect::Patch { .. }]));
    (observed.parts[0].ours, observed.parts[0].is_restored) = (false, false);
    assert!(matches!(plan(&observed).effects[..], [Effect::Patch { .. }]));
}

#[test]
pub(crate) fn a_host_without_an_etcd_member_leaves_at_shutdown_whatever_the_spec_says_now() {
    let mut observed = with_controllers(3);
    observed.machines.iter_mut().for_each(|machine| machine.config = None);
    edit(&mut observed, json!({"k0sConfigSpec": {"k0s": {"spec": {"storage": {"type": "kine"}}}}}));
    shown(&mut observed).members = None;
    let node = ControlNodeFact {
        name: "m0".into(),
        version: "v1.29.9+k0s.0".into(),
        leave: true,
        ..ControlNodeFact::default()
    };
    shown(&mut observed).control_nodes.push(node);
    delete_first(&mut observed);
    let [Effect::Patch { patch, .. }] = &plan(&observed).effects[..] else { panic!("it is not recorded") };
    assert_eq!(patch["metadata"]["annotations"][api::records::LEAVES_AT_SHUTDOWN], "true");
}

#[test]
pub(crate) fn a_host_whose_bootstrap_succeeds_late_has_its_full_time_to_join() {
    let mut observed = with_controllers(2);
    let (now, long_ago) = (observed.now, "2026-01-01T00:00:00Z");
    shown(&mut observed).members.as_mut().unwrap().pop();
    let joiner = machine(&mut observed, 1);
    joiner.annotations_mut().remove(JOINED_AT);
    joiner.annotations_mut().insert(annotations::JOINING_SINCE.into(), long_ago.into());
    joiner.metadata.deletion_timestamp = Some(Time(now));
    for (run, held) in [
        (json!({"phase": "Failed", "startTime": long_ago}), false),
        (json!({"phase": "Failed", "startTime": now}), true),
        (json!({"phase": "Running"}), true),
        (json!({"phase": "Done", "finishTime": now}), true),
        (json!({"phase": "Done", "finishTime": long_ago}), false),
    ] {
        let host = kept::infrastructure(from_value(json!({"metadata": {}, "status": {"run": run}})).unwrap());
        observed.machines[1].infrastructure = Some(entry(&ObjectMeta::default(), host.unwrap()));
        assert_eq!(plan(&observed).effects.is_empty(), held, "{run}");
    }
    (observed.machines[1].infrastructure, observed.machines[1].infrastructure_read) = (None, false);
    assert_eq!(plan(&observed).effects, [], "a RemoteMachine that cannot be read may be starting k0s");
}

#[test]
pub(crate) fn after_a_start_of_the_manager_a_dead_controller_holds_back_the_status_only_for_two_renewals() {
    let mut observed = with_controllers(3);
    shown(&mut observed).leases[1].liveness = Liveness::Unknown;
    assert!(plan(&observed).status.is_none());
    shown(&mut observed).leases[1].liveness = Liveness::Silent;
    assert_eq!(plan(&observed).status.unwrap().ready_replicas, Some(2));
    assert!(is_available(&observed));
}

#[test]
pub(crate) fn a_machine_that_joins_is_named_although_the_workload_cluster_does_not_answer() {
    let mut observed = with_controllers(2);
    machine(&mut observed, 1).annotations_mut().remove(JOINED_AT);
    observed.workload = Reach::No("timeout".into());
    assert!(plan(&observed).conditions[1].message.ends_with("timeout; Machine m1 has not joined yet"));
}

#[test]
pub(crate) fn h43_a_cluster_that_does_not_answer_gets_a_warning_only_if_that_lasts() {
    let mut observed = with_controllers(3);
    observed.workload = Reach::No("timeout".into());
    let warnings =
        plan(&observed).events.into_iter().filter(|it| it.warning).map(|it| (it.reason, it.publish));
    assert_eq!(warnings.collect::<Vec<_>>(), [("ConnectionDown".to_owned(), reconcile::PublishWhen::Lasted)]);
}

#[test]
pub(crate) fn h43_an_incomplete_etcd_member_is_no_fault_in_the_first_minute() {
    for (seconds, reason) in [(5, "WaitingForJoin"), (60, "MachineHeld")] {
        let mut observed = with_controllers(2);
        let joined = observed.now - jiff::SignedDuration::from_secs(seconds);
        machine(&mut observed, 1).annotations_mut().insert(JOINED_AT.into(), joined.to_string());
        shown(&mut observed).members.as_mut().unwrap()[1].joined = None;
        let plan = plan(&observed);
        assert_eq!((plan.step, plan.events.iter().any(|it| it.warning)), (reason, seconds == 60));
    }
}

#[test]
pub(crate) fn r4_no_remote_machine_is_created_whose_database_would_survive_its_clean_up() {
    let mut observed = with_controllers(0);
    let storage = json!({"etcd": {"extraArgs": {"data-dir": "/mnt/etcd"}}});
    edit(&mut observed, json!({"k0sConfigSpec": {"k0s": {"spec": {"storage": storage}}}}));
    let plan = plan(&observed);
    assert_eq!((plan.step, plan.effects.len()), ("InvalidSpec", 0));
    assert!(plan.message.contains("extraArgs.data-dir: \"/mnt/etcd\""), "{}", plan.message);
}

#[test]
pub(crate) fn a_configuration_that_is_too_large_is_named_and_does_not_prevent_the_deletion() {
    let mut object = json!({"metadata": {"name": "a"}, "spec": K0sControlPlaneSpec::default()});
    object["spec"]["k0sConfigSpec"]["k0s"] = json!({"spec": vec![0; 5000]});
    let read = |object: &Value| reconcile::typed::<api::K0sControlPlane>(from_value(object.clone()).unwrap());
    assert_eq!(
        read(&object).unwrap_err().to_string(),
        "spec.k0sConfigSpec: has 5001 values; use at most 5000"
    );
    object["metadata"]["deletionTimestamp"] = CREATED.into();
    assert!(read(&object).is_ok());
}

#[test]
pub(crate) fn r48_a_machine_counts_in_the_failure_domain_of_its_host() {
    let mut observed = with_controllers(1);
    let [.., mut first] =
        resources::of_machine(&with_controllers(0), &with_controllers(0).facts(), "m0").unwrap();
    assert_eq!(first.data["spec"]["failureDomain"], "a");
    first.data["status"] = json!({"failureDomain": "b"});
    observed.machines[0].object = kept::machine(first).unwrap().unwrap();
    let [.., second] = resources::of_machine(&observed, &observed.facts(), "m1").unwrap();
    assert_eq!(second.data["spec"]["failureDomain"], "a");
}
