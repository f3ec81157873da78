//! `spec.audit`, `spec.secretsEncryption`, and the complete lists that a rotation needs.

use api::records::adoption::INSTALLATION;
use cluster_api::Validate as _;
use encryption::{Change, Progress, Start};
use pki::KeyringFact;
use workload::SecretFact;
use workload::keys::on_host::ENCRYPTION_KEYS;

use crate::action::Action;
use crate::observed::Original;
use crate::observed::annotations::{AUDIT_RULES, CONFIG_HASH};
use crate::rollout::node_local;
use crate::scaling::tests::repair::{created, repairing};
use crate::scaling::{copy, repair};
use crate::tests::*;
use crate::{health, restore};

pub fn generation(number: i32) -> Value {
    json!({"secretsEncryption": {"keyGeneration": number}})
}

fn k0s_spec(spec: &Value) -> Value {
    json!({"k0sConfigSpec": {"k0s": {"spec": spec}}})
}

pub fn own_flag() -> Value {
    k0s_spec(&json!({"api": {"rawArgs": ["--encryption-provider-config=/mine"]}}))
}

fn kine(source: &str) -> Value {
    k0s_spec(&json!({"storage": {"type": "kine", "kine": {"dataSource": source}}}))
}

fn audit(level: &str) -> Value {
    json!({"audit": {"enabled": true, "rules": [{"level": level, "users": ["{{ ds.meta_data.a }}"]}]}})
}

/// The key `new` only reads unless it is the first. A single key is at rest, and none is a damaged Secret.
pub fn set_ring(observed: &mut Observed, fingerprint: &str) {
    let ring = KeyringFact {
        names: fingerprint.split(',').map(str::to_owned).collect(),
        generation: 1,
        incoming: fingerprint.ends_with(",new").then(|| "new".into()),
        rewritten: !fingerprint.contains(','),
    };
    let meta = ObjectMeta { name: Some("c-encryption".into()), ..ObjectMeta::default() };
    let keyring = (!fingerprint.is_empty()).then(|| ring.into());
    observed.keyring.secret = Some(entry(&meta, SecretFact { keyring, ..SecretFact::default() }));
}

/// The Secret and all controllers have these keys.
pub fn encrypted(count: usize, fingerprint: &str, mut spec: Value) -> Observed {
    k0s::merge(&mut spec, generation(1));
    let mut observed = with_spec(count, spec);
    set_ring(&mut observed, fingerprint);
    for at in 0..count {
        machine(&mut observed, at).annotations_mut().insert(ENCRYPTION_KEYS.into(), fingerprint.into());
    }
    observed
}

fn changed(mut observed: Observed, change: Value) -> Observed {
    edit(&mut observed, change);
    observed.errors.clear();
    crate::encryption::validate(&mut observed);
    observed
}

fn written(observed: &Observed) -> Option<Change> {
    let plan = plan(observed);
    let [Effect::Act(Action::WriteKeyring(change))] = plan.effects[..] else { return None };
    assert!(plan.disruptive);
    Some(change)
}

fn reason(observed: &Observed) -> Option<String> {
    plan(observed).conditions.into_iter().find(|it| it.type_ == "SecretsEncrypted").map(|it| it.reason)
}

fn outdated(observed: &Observed) -> usize {
    observed.facts().machines.iter().filter(|it| it.outdated).count()
}

#[track_caller]
fn assert_invalid(observed: &Observed, text: &str) {
    let plan = plan(observed);
    assert!(
        plan.step == "InvalidSpec" && plan.effects.is_empty() && plan.message.contains(text),
        "{}",
        plan.message
    );
}

#[test]
fn without_the_fields_nothing_shows_them() {
    let mut observed = with_spec(1, json!({"audit": {"enabled": false}}));
    set_ring(&mut observed, "");
    let objects = json!(created(&observed)).to_string();
    assert!(!objects.contains("audit") && !objects.contains("encryption"), "{objects}");
    assert_eq!((reason(&observed), created(&observed)), (None, created(&with_controllers(1))));
}

#[test]
fn the_files_are_in_the_data_directory_and_the_keyring_is_a_reference() {
    let observed = changed(
        encrypted(0, "old", audit("Metadata")),
        json!({"k0sConfigSpec": {"args": ["--data-dir=/d/"]}}),
    );
    let [_, config, machine] = created(&observed);
    let (flags, files) = (&config["spec"]["k0s"]["spec"]["api"]["extraArgs"], &config["spec"]["files"]);
    let source = json!({"secretRef": {"name": "c-encryption", "key": "keyring.json"}});
    assert_eq!(
        files[1],
        json!({"path": "/d/pki/k0smotron-keyring.json", "permissions": "0600", "contentFrom": source})
    );
    assert_eq!([&files[0]["path"], &files[0]["rendering"]], ["/d/k0smotron-audit-policy.json", "Literal"]);
    assert_eq!(
        [&flags["audit-policy-file"], &flags["encryption-provider-config"]],
        [&files[0]["path"], &files[1]["path"]]
    );
    assert_eq!(machine["metadata"]["annotations"][ENCRYPTION_KEYS], "old");
    assert_eq!(from_value::<api::K0sControllerConfig>(config).unwrap().spec.errors(), []);
}

#[test]
fn a_change_of_the_audit_rules_replaces_all_machines() {
    let all = [json!({"audit": {"enabled": false}}), audit("Metadata"), audit("None")];
    for (before, after) in all.iter().flat_map(|before| all.iter().map(move |after| (before, after))) {
        assert_eq!(
            outdated(&changed(with_spec(3, before.clone()), after.clone())),
            if before == after { 0 } else { 3 }
        );
    }
}

#[test]
fn the_first_key_comes_before_any_further_machine() {
    for (count, spec, start) in [
        (0, json!({}), Start::Empty),
        (0, kine("postgres://db"), Start::WithData),
        (1, json!({}), Start::Running),
    ] {
        let observed = changed(with_spec(count, spec), generation(1));
        assert_eq!(written(&observed), Some(Change::Create(start, 1)));
        assert_eq!(
            plan(&observed).events.iter().any(|it| it.message.starts_with("back up")),
            start == Start::WithData
        );
    }
}

#[test]
fn other_keys_replace_machines_with_each_strategy() {
    for strategy in ["InPlace", "Recreate", "RecreateDeleteFirst"] {
        for replicas in [1, 3] {
            let spec = json!({"replicas": replicas, "updateStrategy": strategy, "rollout": {"includeNodeLocalConfig": true}});
            let mut observed = encrypted(replicas, "old", spec);
            assert_eq!((plan(&observed).step, &*reason(&observed).unwrap()), ("Settled", "Encrypted"));
            assert_eq!(plan(&observed).requeue, plan(&with_controllers(3)).requeue);
            set_ring(&mut observed, "old,new");
            if observed.facts().deletes_first() {
                assert!(matches!(plan(&observed).effects[..], [Effect::Delete { .. }]));
            } else {
                assert_eq!(created(&observed)[2]["metadata"]["annotations"][ENCRYPTION_KEYS], "old,new");
            }
        }
    }
}

#[test]
fn a_key_writes_only_when_every_controller_is_known_to_have_it() {
    let ready = encrypted(3, "old,new", json!({}));
    assert_eq!(written(&ready), Some(Change::Switch));
    let incidents: [fn(&mut Observed); 8] = [
        delete_first,
        |it| it.workload = Reach::No("down".into()),
        |it| shown(it).leases[1].liveness = Liveness::Stale,
        |it| {
            shown(it).members.as_mut().unwrap().pop();
            machine(it, 2).annotations_mut().remove(JOINED_AT);
        },
        |it| it.machines.truncate(2),
        |it| it.keyring.rendered = [("m1".into(), "old".into())].into(),
        |it| it.keyring.snapshot = Some("s".into()),
        |it| it.restore.record.run = Some(restore::stored::Run::default()),
    ];
    for (at, incident) in incidents.iter().enumerate() {
        let mut observed = ready.clone();
        incident(&mut observed);
        assert!(
            matches!(crate::encryption::next(&observed, &observed.facts()), encryption::Next::Wait(..)),
            "{at}"
        );
        assert_eq!(written(&observed), None);
    }
}

#[test]
fn the_fingerprint_of_the_bootstrap_data_outlives_that() {
    let mut observed = encrypted(3, "old,new", json!({}));
    observed.workload = Reach::No("down".into());
    observed.keyring.rendered.insert("m1".into(), "old".into());
    let effects = plan(&observed).independent;
    patch_machines(&mut observed, &effects);
    observed.keyring.rendered.clear();
    assert_eq!(outdated(&observed), 1);
}

#[test]
fn a_rotation_ends_with_a_rewrite() {
    let mut observed = encrypted(3, "new,old", json!({}));
    let plan = plan(&observed);
    let pass = plan.independent.iter().find_map(|it| match it {
        Effect::Act(Action::RewriteSecrets(pass)) => Some(pass),
        _ => None,
    });
    assert_eq!((plan.requeue, written(&observed)), (reconcile::Requeue::In(std::time::Duration::ZERO), None));
    observed.keyring.progress = Progress::complete(pass.unwrap());
    assert_eq!(written(&observed), Some(Change::Finish));
}

#[test]
fn unusable_keys_create_and_delete_no_machine() {
    for (count, ring) in (2..5).flat_map(|count| [None, Some(""), Some("foreign")].map(|it| (count, it))) {
        let mut observed = encrypted(count, "old", json!({"rollout": {"includeNodeLocalConfig": true}}));
        match ring {
            Some(fingerprint) => set_ring(&mut observed, fingerprint),
            None => observed.keyring.secret = None,
        }
        let observed = changed(observed, json!({}));
        assert_eq!((plan(&observed).effects.len(), outdated(&observed)), (0, 0));
        assert!(plan(&observed).events.iter().any(|it| it.reason == "KeysUnusable" && it.warning));
        let observed = repairing(observed);
        assert!(repair::Repair::of(&observed, &observed.facts()).is_none());
    }
}

#[test]
fn a_copy_has_the_audit_policy_of_its_original_and_the_present_keys() {
    for (before, fingerprint) in
        [(with_spec(2, audit("None")), "identity,new"), (encrypted(2, "old", audit("None")), "old,new")]
    {
        let [_, config, original] = created(&before);
        let mut observed = repairing(before);
        set_ring(&mut observed, fingerprint);
        Arc::make_mut(&mut observed.object).spec.secrets_encryption = None;
        let mut observed = changed(observed, audit("Metadata"));
        let spec = from_value::<api::K0sControllerConfig>(config).unwrap().spec.config;
        let asking = copy::asking_for(&observed, &observed.machines[0], spec).unwrap();
        observed.original = Some(Ok(Original { machine: "m0".into(), observed: asking.into() }));
        let [_, config, machine] = created(&observed);
        assert_eq!(config["spec"], created(&encrypted(2, "old", audit("None")))[1]["spec"]);
        let [records, former] = [&machine, &original].map(|it| &it["metadata"]["annotations"]);
        assert_eq!(
            (&records[ENCRYPTION_KEYS], &records[AUDIT_RULES]),
            (&json!(fingerprint), &former[AUDIT_RULES])
        );
    }
}

#[test]
fn what_cannot_work_is_invalid_and_changes_nothing() {
    let mut removed = encrypted(1, "old", json!({}));
    Arc::make_mut(&mut removed.object).spec.secrets_encryption = None;
    assert_invalid(&changed(removed, json!({})), "cannot be lowered or removed");
    let switched = changed(with_spec(3, own_flag()), k0s_spec(&json!({"api": {"rawArgs": []}})));
    assert_invalid(&changed(switched, generation(1)), "Machine m0 runs with your own");
    let mut occupied = with_controllers(3);
    set_ring(&mut occupied, "");
    assert_invalid(&changed(occupied, generation(1)), "Secret c-encryption");
    for own in
        [json!({"args": ["--config=/mine"]}), json!({"files": [{"path": "/etc/k0s.yaml", "content": ""}]})]
    {
        let moved = changed(
            with_spec(3, json!({"k0sConfigSpec": own})),
            json!({"k0sConfigSpec": {"args": [], "files": []}}),
        );
        assert_invalid(&changed(moved, generation(1)), "Machine m0 is not known");
    }
}

#[test]
fn machines_without_records_count_once_they_are_known_to_have_no_keys() {
    let mut observed = changed(with_controllers(3), generation(1));
    for at in 0..2 {
        observed.machines[at].config = None;
        machine(&mut observed, at).spec.bootstrap.config_ref = None;
        machine(&mut observed, at).annotations_mut().remove(CONFIG_HASH);
    }
    let inspected = from_value(json!({"annotations": {INSTALLATION: "{}"}})).unwrap();
    observed.machines[0].infrastructure = Some(entry(&inspected, kept::Infrastructure::default()));
    assert_invalid(&changed(observed.clone(), json!({})), "Machine m1 is not known");
    machine(&mut observed, 1).annotations_mut().insert(ENCRYPTION_KEYS.into(), "identity".into());
    let mut observed = changed(observed, json!({}));
    assert_eq!(written(&observed), Some(Change::Create(Start::Running, 1)));
    set_ring(&mut observed, "identity,new");
    assert_eq!((outdated(&observed), written(&observed)), (3, None));
}

#[test]
fn the_keys_are_deleted_last_and_only_with_the_data() {
    let effects = |mut observed: Observed, change: fn(&mut api::K0sControlPlane)| {
        Arc::make_mut(&mut observed.object).metadata.deletion_timestamp = Some(Time(observed.now));
        change(Arc::make_mut(&mut observed.object));
        plan(&observed).effects
    };
    let local = |count| encrypted(count, "old", json!({}));
    assert!(!format!("{:?}", effects(local(1), |_| ())).contains("encryption"));
    let last = effects(local(0), |_| ());
    assert!(
        matches!(&last[..], [Effect::Delete { what, .. }, Effect::RemoveFinalizer] if what.name == "c-encryption")
    );
    for kept in [
        effects(encrypted(0, "old", kine("postgres://db")), |_| ()),
        effects(local(1), |it| it.finalizers_mut().push("orphan".into())),
        effects(local(0), |it| it.spec.secrets_encryption = None),
    ] {
        assert_eq!(kept, [encryption::keep("ns", "c", ""), Effect::RemoveFinalizer]);
    }
    let edited = effects(encrypted(1, "old", kine("postgres://db")), |it| it.spec.k0s_config_spec.k0s = None);
    assert_eq!(edited[0], encryption::keep("ns", "c", ""));
    let (mut heir, marked) =
        (local(0), from_value(json!({"annotations": {encryption::KEEP: "true"}})).unwrap());
    heir.keyring.secret = heir.keyring.secret.map(|it| entry(&marked, it.fact.clone()));
    assert_eq!(effects(heir, |_| ()), [Effect::RemoveFinalizer]);
}

#[test]
fn sqlite_never_gets_another_key() {
    let mut observed = encrypted(1, "old", kine("sqlite:///db"));
    shown(&mut observed).members = None;
    let mut observed = changed(observed, generation(2));
    assert_invalid(&observed, "only at creation");
    // As in a Secret that was rebuilt from the file on the host.
    Arc::make_mut(observed.keyring.secret.as_mut().unwrap()).fact.keyring.as_mut().unwrap().generation = 0;
    let observed = changed(observed, json!({}));
    assert_eq!((observed.errors.len(), &*reason(&observed).unwrap()), (0, "Encrypted"));
}

#[test]
fn a_first_controller_that_never_served_is_replaced_when_the_keys_of_its_database_arrive() {
    let mut observed = encrypted(1, "generated,identity", kine("postgres://db"));
    observed.workload = Reach::No("down".into());
    set_ring(&mut observed, "right");
    assert_eq!(reason(&observed).unwrap(), "KeysUnusable");
    machine(&mut observed, 0).annotations_mut().remove(JOINED_AT);
    assert!(matches!(plan(&observed).effects[..], [Effect::Delete { .. }]));
}

fn has_drifted(observed: &Observed) -> bool {
    observed.machines.iter().any(|it| node_local::has_drifted(observed, it))
}

#[test]
fn a_rollout_that_is_due_is_not_advised_again() {
    let reason = |spec| {
        let mut observed = changed(with_controllers(3), spec);
        health::tests::push(&mut observed);
        plan(&observed).conditions.into_iter().find(|it| it.type_ == "K0sConfigSynced").unwrap().reason
    };
    let mut spec = k0s_spec(&json!({"api": {"extraArgs": {"v": "2"}}}));
    assert_eq!(reason(spec.clone()), "Pending");
    spec["rollout"] = json!({"includeNodeLocalConfig": false});
    assert_eq!(reason(spec.clone()), "NodeLocalDrift");
    spec["rollout"]["after"] = json!(with_controllers(3).now);
    assert_eq!(reason(spec), "Synced");
}

#[test]
fn flags_that_bring_their_own_rollout_are_no_drift() {
    let (off, on) = (json!({"audit": {"enabled": false}}), audit("None"));
    for (before, after) in [(&off, &generation(1)), (&off, &on), (&on, &off)] {
        let observed = changed(with_spec(3, before.clone()), after.clone());
        assert!(!has_drifted(&observed), "{after}");
        assert!(has_drifted(&changed(observed, k0s_spec(&json!({"api": {"extraArgs": {"v": "2"}}})))));
    }
}

fn watch_cache(observed: &Observed) -> Value {
    created(observed)[1]["spec"]["k0s"]["spec"]["api"]["extraArgs"]["watch-cache"].clone()
}

#[test]
fn h150_new_controllers_on_a_shared_kine_have_no_watch_cache() {
    let own = |value| k0s_spec(&json!({"api": {"extraArgs": {"watch-cache": value}}}));
    for source in ["postgres://db", "mysql://db", "nats://db?noEmbed"] {
        let observed = with_spec(1, kine(source));
        assert_eq!((watch_cache(&observed), has_drifted(&observed)), (json!("false"), false));
        let observed = changed(observed, own("true"));
        assert_eq!((watch_cache(&observed), has_drifted(&observed)), (json!("true"), true));
    }
    let mut sqlite = kine("");
    sqlite["replicas"] = json!(1);
    for spec in [json!({}), sqlite] {
        assert_eq!(watch_cache(&with_spec(0, spec)), Value::Null);
    }
}

#[test]
fn h150_a_controller_with_the_watch_cache_is_not_replaced_for_that() {
    let mut spec = kine("postgres://db");
    spec["rollout"] = json!({"includeNodeLocalConfig": true});
    spec["k0sConfigSpec"]["k0s"]["spec"]["api"] = json!({"extraArgs": {"v": "2"}});
    let mut observed = with_spec(3, spec);
    for machine in &mut observed.machines {
        let config = Arc::make_mut(machine.config.as_mut().unwrap()).fact.k0s.as_mut().unwrap();
        let mut value = config.to_value();
        value["spec"]["api"]["extraArgs"].as_object_mut().unwrap().remove("watch-cache").unwrap();
        *config = k0s::ClusterConfig::from_user(Some(&value)).unwrap();
    }
    assert_eq!((outdated(&observed), has_drifted(&observed)), (0, false));
}

#[test]
fn h151_only_a_new_cluster_is_refused_several_controllers_on_nats() {
    let on_nats =
        |count, replicas| changed(with_spec(count, kine("nats://db?noEmbed")), json!({"replicas": replicas}));
    assert_invalid(&on_nats(0, 3), "must be 1 for a new cluster on NATS");
    assert!(on_nats(0, 1).errors.is_empty() && on_nats(3, 3).errors.is_empty());
}

#[test]
fn a_new_cluster_on_the_database_of_a_former_one_rewrites_its_secrets() {
    let mut observed = encrypted(0, "new,old", kine("postgres://db"));
    Arc::make_mut(observed.keyring.secret.as_mut().unwrap()).fact.keyring.as_mut().unwrap().rewritten = true;
    assert_eq!(written(&observed), Some(Change::Reopen));
}
