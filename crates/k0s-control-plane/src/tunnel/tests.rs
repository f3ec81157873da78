//! The tunnel. `settle` plays the API server for its effects.

use api::records::TUNNEL_MANIFEST;
use kube::api::DynamicObject;
use workload::{SecretFact, TunnelClient, TunnelClients};

use super::stored::{self, ServiceFact, TunnelRecord};
use crate::action::Action;
use crate::observed::annotations::TUNNEL;
use crate::rollout::up_to_date;
use crate::tests::*;
use crate::tunnel;

fn set(observed: &mut Observed, tunneling: &Value) {
    edit(observed, json!({"k0sConfigSpec": {"args": ["--enable-worker"], "tunneling": tunneling}}));
}

fn service(object: &DynamicObject) -> Arc<Entry<ServiceFact>> {
    let mut fact = ServiceFact { cluster_ip: Some("10.96.0.9".into()), ..ServiceFact::default() };
    fact.ports = from_value(object.data["spec"]["ports"].clone()).unwrap();
    for (port, chosen) in fact.ports.iter_mut().zip(32000..) {
        port.node_port.get_or_insert(chosen);
    }
    if object.data["spec"]["type"] == "LoadBalancer" {
        fact.balancers.push("balancer".into());
    }
    entry(&object.metadata, fact)
}

fn settle(observed: &mut Observed) {
    for _ in 0..5 {
        for effect in tunnel::effects(observed) {
            let meta = observed.tunnel.public.as_ref().map_or_default(|it| it.meta());
            let facts = &mut observed.tunnel;
            match effect {
                Effect::Apply(it) if it.data["spec"]["replicas"] == 1 => {
                    facts.server.get_or_insert(entry(&it.metadata, false));
                }
                Effect::Apply(it) if it.name_any() == "cp-frps-config" => {
                    facts.config = Some(entry(&it.metadata, SecretFact::default()));
                }
                Effect::Apply(it) if it.name_any() == "cp-frps" => facts.public = Some(service(&it)),
                Effect::Apply(it) if it.name_any() == "cp-frps-internal" => {
                    facts.internal = Some(service(&it));
                }
                Effect::Act(Action::Tunnel(stored::Action::WriteSecret(record))) => {
                    let keys =
                        ["value", "server.crt", "server.key", "client.crt", "client.key", TUNNEL_MANIFEST];
                    let digests = keys.into_iter().map(|key| (key.to_owned(), String::new())).collect();
                    facts.secret = Some(entry(&meta, SecretFact { digests, ..SecretFact::default() }));
                    facts.record = Some(record);
                }
                _ => {}
            }
        }
    }
    observed.desired = Desired::of(observed);
}

/// Replaces the Machines by three that are made from the present spec.
fn replace_machines(observed: &mut Observed) {
    for at in 0..3 {
        let [.., new] = resources::of_machine(observed, &observed.facts(), &format!("m{at}")).unwrap();
        let annotations = machine(observed, at).annotations_mut();
        annotations.remove(TUNNEL);
        annotations.extend(new.annotations().clone());
    }
}

fn connect(observed: &mut Observed) {
    observed.tunnel.server = Some(entry(&observed.tunnel.server.as_ref().unwrap().meta(), true));
}

fn tunnelled(tunneling: &Value) -> Observed {
    let mut observed = with_controllers(3);
    observed.tunnel.node_address = Some("10.0.0.1".into());
    set(&mut observed, &json!({"enabled": true}));
    set(&mut observed, tunneling);
    settle(&mut observed);
    replace_machines(&mut observed);
    connect(&mut observed);
    observed
}

fn record(observed: &Observed) -> &TunnelRecord {
    observed.tunnel.record.as_ref().unwrap()
}

fn outdated(observed: &Observed) -> bool {
    up_to_date::compare(observed).iter().any(|it| !it.is_up_to_date())
}

fn former_client() -> TunnelClients {
    let ready = vec![TunnelClient { node: "m0".into(), settings: "former".into() }];
    TunnelClients { settings: Some("former".into()), has_available: true, ready }
}

/// A cluster with a tunnel that the managers reach in this way.
fn reached_through(way: &str) -> Observed {
    let mut observed = tunnelled(&json!({}));
    let annotations = Some([("k0smotron.io/reached-through".into(), way.into())].into());
    observed.tunnel.kubeconfig =
        Some(entry(&ObjectMeta { annotations, ..ObjectMeta::default() }, SecretFact::default()));
    observed
}

fn corrects_clients(observed: &Observed) -> bool {
    let correction = stored::Action::CorrectClients(record(observed).clone());
    tunnel::effects(observed).contains(&Effect::Act(Action::Tunnel(correction)))
}

/// The type of the public Service, and its ports as `port:nodePort`.
fn exposed(observed: &Observed) -> String {
    let Effect::Apply(service) = &tunnel::effects(observed)[0] else { unreachable!() };
    let spec = &service.data["spec"];
    let ports =
        spec["ports"].as_array().unwrap().iter().map(|it| format!("{}:{}", it["port"], it["nodePort"]));
    format!("{} {}", spec["type"].as_str().unwrap(), ports.collect::<Vec<_>>().join(" "))
}

#[track_caller]
fn assert_condition(observed: &Observed, reason: &str, text: &str) {
    let condition = tunnel::condition(observed).unwrap();
    assert!(condition.reason == reason && condition.message.contains(text), "{condition:?}");
}

#[test]
fn no_machine_is_created_before_the_manifest_exists() {
    let mut observed = with_controllers(0);
    set(&mut observed, &json!({"enabled": true, "serverNodePort": 0}));
    settle(&mut observed);
    assert_eq!(plan(&observed).step, "WaitingForTunnel");
    assert_condition(&observed, "Pending", "no Ready node");
    observed.tunnel.node_address = Some("10.0.0.1".into());
    settle(&mut observed);
    assert_eq!(exposed(&observed), "NodePort 7000:32000 6443:31443");
    let plan = plan(&observed);
    let [.., Effect::Create(config), Effect::Create(machine)] = &plan.effects[..] else { panic!("{plan:?}") };
    assert_eq!(config.data["spec"]["k0s"]["spec"]["api"]["sans"], json!(["10.0.0.1"]));
    assert_eq!(machine.annotations()[TUNNEL], record(&observed).digest());
}

#[test]
fn c46_only_what_the_clients_know_replaces_machines() {
    for (change, replaces) in [
        (json!({"mode": "proxy", "tunnelingNodePort": 0, "serverImage": "frps"}), false),
        (json!({"serverNodePort": 0}), false),
        (json!({"serverAddress": "10.0.0.1"}), false),
        (json!({"serverAddress": "10.0.0.1", "serviceType": "ClusterIP"}), false),
        (json!({"serviceType": "LoadBalancer"}), true),
        (json!({"serverAddress": "tunnel.example"}), true),
        (json!({"serverNodePort": 31701}), true),
        (json!({"clientImage": "frpc"}), true),
        (json!({"enabled": false}), true),
    ] {
        let mut observed = tunnelled(&json!({}));
        observed.tunnel.node_address = Some("10.0.0.2".into());
        set(&mut observed, &change);
        settle(&mut observed);
        assert_eq!(outdated(&observed), replaces, "{change}");
    }
}

#[test]
fn c46_a_former_port_stays_open_until_machines_and_clients_have_left_it() {
    for (change, during, after) in [
        (
            json!({"serverNodePort": 31701}),
            "NodePort 7000:31701 6443:31443 31700:31700",
            "NodePort 7000:31701 6443:31443",
        ),
        (
            json!({"serviceType": "ClusterIP"}),
            "NodePort 31700:31700 31443:null",
            "ClusterIP 31700:null 31443:null",
        ),
    ] {
        let mut observed = tunnelled(&json!({}));
        set(&mut observed, &change);
        assert_eq!(exposed(&observed), during);
        settle(&mut observed);
        assert_condition(&observed, "Connected", "10.0.0.1:31700 stays open");
        replace_machines(&mut observed);
        settle(&mut observed);
        assert_eq!(exposed(&observed), during);
        assert_condition(&observed, "NotReached", "still use 10.0.0.1:31700");
        observed.tunnel.clients = former_client();
        assert!(corrects_clients(&observed));
        observed.tunnel.clients_have_moved = true;
        settle(&mut observed);
        assert_eq!(exposed(&observed), after);
    }
}

#[test]
fn c46_the_kubeconfig_of_cluster_api_keeps_the_way_that_has_answered_first() {
    let mut observed = tunnelled(&json!({}));
    let desired = |observed: &mut Observed, annotations| {
        observed.tunnel.kubeconfig =
            Some(entry(&ObjectMeta { annotations, ..ObjectMeta::default() }, SecretFact::default()));
        tunnel::for_cluster_api(
            observed,
            resources::desired_keys(observed, observed.cluster.as_ref().unwrap()),
        )
    };
    let direct = desired(&mut observed, None);
    let answer = std::mem::replace(&mut observed.workload, Reach::No(String::new()));
    assert_eq!(desired(&mut observed, Some(direct.annotations)).route, None);
    let tunnelled = desired(&mut observed, None);
    assert_eq!(tunnelled.route.as_ref().unwrap().server, "https://10.96.0.9:6443");
    observed.workload = answer;
    assert_eq!(desired(&mut observed, Some(tunnelled.annotations.clone())), tunnelled);
    set(&mut observed, &json!({"enabled": false}));
    assert_eq!(desired(&mut observed, Some(tunnelled.annotations.clone())), tunnelled);
    assert_condition(&observed, "StillNeeded", "delete Secret c-kubeconfig");
    assert!(!outdated(&observed));
    assert_eq!((desired(&mut observed, None).route, outdated(&observed)), (None, true));
}

#[test]
fn the_name_of_the_kubeconfig_of_another_cluster_is_given_up() {
    let mut observed = tunnelled(&json!({"mode": "proxy"}));
    let meta = json!({
        "name": "c-proxy-kubeconfig", "annotations": {"k0smotron.io/issued-for": ""},
        "ownerReferences": [{"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "name": "c", "uid": "c"}],
    });
    observed.tunnel.user_kubeconfigs.push(entry(&from_value(meta).unwrap(), SecretFact::default()));
    let deletes =
        |observed: &Observed| tunnel::effects(observed).iter().any(|it| matches!(it, Effect::Delete { .. }));
    assert!(!deletes(&observed));
    observed.tunnel.taken_words.push("proxy");
    let plain = resources::desired_keys(&observed, observed.cluster.as_ref().unwrap());
    assert_eq!(tunnel::for_users(&observed, plain).unwrap().kubeconfig_secrets(), ["c-proxied-kubeconfig"]);
    assert!(deletes(&observed));
}

#[test]
fn what_would_lock_clients_out_or_harm_others_is_reported_and_nothing_is_written_or_replaced() {
    let mut lost = tunnelled(&json!({}));
    (lost.tunnel.secret, lost.tunnel.record) = (None, None);
    assert_condition(&lost, "CredentialsLost", "c-frp-token");
    let mut taken = tunnelled(&json!({}));
    let meta = ObjectMeta { name: Some("cp-frps".into()), ..ObjectMeta::default() };
    taken.tunnel.server = Some(entry(&meta, true));
    assert_condition(&taken, "NameTaken", "Deployment cp-frps");
    let mut changed = tunnelled(&json!({}));
    let digests = &mut Arc::make_mut(changed.tunnel.secret.as_mut().unwrap()).fact.digests;
    *digests = digests.to_map().into_iter().chain([("value".into(), "other".into())]).collect();
    assert_condition(&changed, "CredentialsLost", "restore it");
    let mut swapped = tunnelled(&json!({}));
    set(&mut swapped, &json!({"serverNodePort": 31443, "tunnelingNodePort": 31700}));
    assert_condition(&swapped, "PortRefused", "clients still connect to 31700");
    for observed in [&lost, &taken, &changed, &swapped] {
        assert_eq!((tunnel::effects(observed), outdated(observed)), (Vec::new(), false));
    }
}

#[test]
fn a_tunnel_of_the_go_implementation_is_kept_even_when_it_is_disabled() {
    let meta = ObjectMeta { annotations: None, ..tunnelled(&json!({})).tunnel.server.unwrap().meta() };
    for (enabled, is_server_found) in [(true, true), (false, true), (false, false)] {
        let mut observed = with_controllers(3);
        set(&mut observed, &json!({"enabled": enabled}));
        observed.tunnel.server = is_server_found.then(|| entry(&meta, true));
        observed.tunnel.secret = Some(entry(&meta, SecretFact::default()));
        assert_eq!(tunnel::effects(&observed), []);
        assert_eq!(tunnel::blocker(&observed).is_some(), enabled);
        assert_condition(&observed, "NotTakenOver", "Deployment cp-frps");
    }
}

#[test]
fn the_removal_of_our_tunnel_goes_on_without_its_record() {
    let mut observed = tunnelled(&json!({}));
    set(&mut observed, &json!({"enabled": false}));
    replace_machines(&mut observed);
    (observed.tunnel.secret, observed.tunnel.record) = (None, None);
    assert_eq!(tunnel::effects(&observed).len(), 4);
}

#[test]
fn a_tunnel_without_a_client_names_what_is_missing() {
    let mut observed = with_controllers(0);
    edit(
        &mut observed,
        json!({"k0sConfigSpec": {"tunneling": {"enabled": true, "serverAddress": "a.example"}}}),
    );
    settle(&mut observed);
    assert_condition(&observed, "NeedsNode", "add --enable-worker");
    let mut observed = tunnelled(&json!({"serverAddress": "a.example"}));
    observed.tunnel.server = None;
    assert_condition(&observed, "NotReached", "a.example:31700");
}

#[test]
fn a_disabled_tunnel_is_removed_when_no_machine_has_a_client() {
    let mut observed = tunnelled(&json!({}));
    set(&mut observed, &json!({"enabled": false}));
    assert_eq!(tunnel::effects(&observed), []);
    replace_machines(&mut observed);
    let effects = tunnel::effects(&observed);
    let [Effect::Act(Action::Tunnel(stored::Action::Remove(_))), others @ ..] = &effects[..] else {
        panic!("{effects:?}")
    };
    assert!(others.len() == 4 && others.iter().all(|it| matches!(it, Effect::Delete { .. })), "{effects:?}");
}

#[test]
fn c46_no_machine_is_deleted_before_a_client_runs_on_one_that_stays() {
    let mut observed = reached_through("tunnel");
    for at in 0..3 {
        let ready = json!({"type": "NodeReady", "status": "True", "reason": "R", "message": "", "lastTransitionTime": CREATED});
        machine(&mut observed, at).status =
            from_value(json!({"nodeRef": {"name": format!("m{at}")}, "conditions": [ready]})).unwrap();
    }
    machine(&mut observed, 0)
        .annotations_mut()
        .insert("cluster.x-k8s.io/delete-machine".into(), String::new());
    edit(&mut observed, json!({"replicas": 2}));
    let client = |node: &str| TunnelClient { node: node.into(), settings: "former".into() };
    observed.tunnel.clients.ready = vec![client("m0"), client("cp-bbbbb")];
    let held = plan(&observed);
    assert!(
        held.effects.is_empty() && held.message.contains("m0 is not deleted until a tunnel client"),
        "{held:?}"
    );
    observed.tunnel.clients.settings = Some("former".into());
    observed.tunnel.clients.has_available = true;
    assert!(corrects_clients(&observed), "their image may be one that only the old hosts have");
    observed.tunnel.clients.ready.push(client("m1"));
    assert!(!corrects_clients(&observed));
    assert!(matches!(plan(&observed).effects[..], [Effect::Delete { .. }]));
    edit(&mut observed, json!({"k0sConfigSpec": {"args": ["--debug"]}}));
    assert_condition(&observed, "NeedsNode", "add --enable-worker again");
}

#[test]
fn c46_outdated_settings_of_clients_are_corrected_if_they_do_not_work() {
    let mut observed = tunnelled(&json!({}));
    observed.tunnel.clients = former_client();
    for (given, is_corrected) in [("former", false), ("blocked", true), (&record(&observed).digest(), false)]
    {
        observed.tunnel.clients.settings = Some(given.into());
        assert_eq!(corrects_clients(&observed), is_corrected, "{given}");
    }
    observed.tunnel.clients =
        TunnelClients { settings: Some("blocked".into()), has_available: false, ..former_client() };
    assert!(!corrects_clients(&observed), "Kubernetes would remove the client that has just become Ready");
    observed.tunnel.clients.has_available = true;
    observed.tunnel.clients.ready.clear();
    assert!(!corrects_clients(&observed), "the status of the Deployment is outdated");
}

#[test]
fn c46_clients_that_are_the_only_way_get_another_endpoint_only_after_a_confirmation() {
    let port_after_change = |observed: &mut Observed| {
        observed.cluster.as_mut().unwrap().spec.control_plane_endpoint.as_mut().unwrap().port = 9443;
        settle(observed);
        record(observed).endpoint.port
    };
    assert_eq!(port_after_change(&mut reached_through("endpoint")), 9443);
    assert_ne!(port_after_change(&mut tunnelled(&json!({}))), 9443, "the kubeconfig has just been deleted");
    let mut observed = reached_through("tunnel");
    let endpoint = record(&observed).endpoint.clone();
    let confirm = |observed: &mut Observed, port: i32| {
        let annotations = Arc::make_mut(&mut observed.object).annotations_mut();
        annotations.insert("k0smotron.io/tunnel-endpoint".into(), format!("{}:{port}", endpoint.host));
    };
    confirm(&mut observed, 7443);
    assert_eq!(port_after_change(&mut observed), endpoint.port);
    assert_condition(&observed, "EndpointChanged", &format!("tunnel-endpoint={}:9443", endpoint.host));
    assert!(!outdated(&observed));
    confirm(&mut observed, 9443);
    assert_eq!(port_after_change(&mut observed), 9443);
}

#[test]
fn a_server_of_another_release_stays_until_the_user_changes_it() {
    let mut observed = tunnelled(&json!({}));
    let applies = |observed: &Observed| {
        tunnel::effects(observed).iter().filter(|it| matches!(it, Effect::Apply(_))).count()
    };
    assert_eq!(applies(&observed), 4);
    let server = observed.tunnel.server.take().unwrap();
    let mut meta = server.meta();
    meta.annotations.as_mut().unwrap().insert("k0smotron.io/template-output".into(), "other".into());
    observed.tunnel.server = Some(entry(&meta, server.fact));
    assert_eq!(applies(&observed), 2);
    set(&mut observed, &json!({"serverImage": "frps"}));
    assert_eq!(applies(&observed), 4);
}
