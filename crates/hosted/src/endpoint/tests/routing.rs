//! Clusters behind an Ingress or a Gateway.

use api::HostedCluster;
use api::hosted::RoutingStatus;
use cluster_api::ValidationError;
use jiff::SignedDuration;
use reconcile::Key;
use serde_json::{Value, json};
use workload::Handshake;

use crate::endpoint::facts::attempt::Attempt;
use crate::endpoint::facts::routes::{self, RouteBlocker};
use crate::endpoint::routing;
use crate::observed::Observed;
use crate::observed::facts::{Object, SecretFact};
use crate::reconcile::plan;
use crate::tests::world::{after, applied, effects, exposed, noon, running, serving, with_keys, with_spec};

const INGRESS: &str =
    "storage: {type: kine}\ningress: {apiHost: api.example.com, konnectivityHost: agents.example.com}";

fn config(observed: &Observed) -> Value {
    let map = applied(observed, ("ConfigMap", "kmc-one-config"));
    serde_saphyr::from_str::<Value>(map["data"]["K0SMOTRON_K0S_YAML"].as_str().unwrap()).unwrap()["spec"]
        .clone()
}

#[test]
fn h39_k0s_is_told_both_host_names_and_leaves_the_service_kubernetes_to_the_proxy() {
    let observed = exposed(with_keys(with_spec(&format!("version: v1.35.1\n{INGRESS}"))));
    let config = config(&observed);
    assert_eq!(config["api"]["externalAddress"], "api.example.com:443");
    assert_eq!(config["api"]["extraArgs"]["endpoint-reconciler-type"], "none");
    assert_eq!(config["konnectivity"]["externalAddress"], "agents.example.com:443");
    assert!(config["api"]["sans"].as_array().unwrap().contains(&json!("agents.example.com")));
    let set = applied(&observed, ("StatefulSet", "kmc-one")).to_string();
    assert!(
        set.contains("--disable-components=endpoint-reconciler") && !set.contains("manifests/konnectivity")
    );
    let order = effects(&plan(&observed));
    let place = |effect: &str| order.iter().position(|one| one == effect).unwrap();
    assert!(place("WriteWorkerProxy") < place("apply StatefulSet kmc-one"), "pods mount that Secret");
}

#[test]
fn k0s_1_34_gets_our_agents_of_konnectivity_and_an_older_one_is_refused() {
    let observed = exposed(with_keys(with_spec(&format!("version: v1.34.1\n{INGRESS}"))));
    assert!(config(&observed)["konnectivity"]["externalAddress"].is_null());
    let agents = applied(&observed, ("ConfigMap", "kmc-one-ingress-konnectivity")).to_string();
    assert!(agents.contains("--proxy-server-host=agents.example.com"), "{agents}");
    assert!(applied(&observed, ("StatefulSet", "kmc-one")).to_string().contains("manifests/konnectivity"));

    // Admission cannot know the version of a cluster whose spec has none.
    let mut old = serving("version: v1.33.5\nstorage: {type: kine}");
    old.spec = with_spec(INGRESS).spec;
    assert!(plan(&old).message.contains("needs k0s v1.34.1 or newer, not v1.33.5"), "{}", plan(&old).message);
}

#[test]
fn the_secret_of_the_proxy_stays_until_no_pod_mounts_it() {
    let mut observed =
        serving(&format!("version: v1.36.3\n{INGRESS}\npersistence: {{type: hostPath, hostPath: /d}}"));
    let controller = Some(observed.metadata.uid.clone());
    let secret: Object<SecretFact> =
        Object { name: "one-ingress-haproxy".into(), controller, ..Object::default() };
    observed.secrets.push(secret);
    observed.spec.ingress = None;
    let deletes = |observed: &Observed| {
        effects(&plan(observed)).contains(&"delete Secret one-ingress-haproxy".to_owned())
    };
    assert!(!deletes(&observed));
    let next = plan(&observed);
    let observed = after(observed, &next);
    assert!(!deletes(&observed), "the pod has the former template");
    assert!(deletes(&running(observed)));
}

fn cluster(name: &str, second: u32, wants: &str, holds: &[&str]) -> HostedCluster {
    serde_json::from_value(json!({
        "metadata": {"name": name, "namespace": "ns", "uid": name, "creationTimestamp": format!("2026-01-01T00:00:0{second}Z")},
        "spec": {"ingress": {"apiHost": wants, "konnectivityHost": format!("agents.{name}")}},
        "status": {"routing": {"hostNames": holds}},
    }))
    .unwrap()
}

#[test]
fn a_host_name_belongs_to_the_cluster_that_has_it_and_otherwise_to_the_older_one() {
    let refused = |all: [HostedCluster; 2]| {
        let has_rival = |one: &HostedCluster| {
            let hosts = one.spec.routing().unwrap().hosts();
            hosts.iter().any(|(_, host)| routing::other_owner(one, host, &all.each_ref(), &[]).is_some())
        };
        all.each_ref().map(has_rival)
    };
    assert_eq!(refused([cluster("z", 1, "h", &[]), cluster("a", 2, "h", &[])]), [false, true]);
    assert_eq!(refused([cluster("z", 1, "h", &[]), cluster("a", 1, "h", &[])]), [true, false]);
    assert_eq!(refused([cluster("old", 1, "h", &["g"]), cluster("new", 2, "h", &["h"])]), [true, false]);
    assert_eq!(refused([cluster("old", 1, "h", &["h"]), cluster("new", 2, "h", &["h"])]), [false, true]);
    assert_eq!(refused([cluster("old", 1, "h", &[]), cluster("moving", 2, "i", &["h", "i"])]), [true, false]);
    assert_eq!(refused([cluster("old", 1, "h", &[]), cluster("new", 2, "agents.old", &[])]), [false, true]);
}

#[test]
fn a_route_keeps_its_host_name_for_a_cluster_that_is_restored() {
    let (waiting, restored) = (cluster("waiting", 1, "h", &[]), cluster("restored", 2, "h", &[]));
    let routed = [Key::new("ns", "restored")];
    assert_eq!(routing::other_owner(&waiting, "h", &[&waiting], &routed).as_ref(), routed.first());
    assert_eq!(routing::other_owner(&waiting, "h", &[&waiting, &restored], &routed).as_ref(), routed.first());
    assert_eq!(routing::other_owner(&restored, "h", &[&waiting, &restored], &routed), None);

    let (owner, forged) = (cluster("owner", 2, "h", &["h"]), [Key::new("ns", "waiting")]);
    assert_eq!(
        routing::other_owner(&owner, "h", &[&waiting, &owner], &forged),
        None,
        "the status counts more"
    );
}

#[test]
fn clusters_that_neither_claim_nor_route_a_host_name_do_not_decide_its_owner() {
    // Each cluster wants the name or not, holds it or not, and has a route or not.
    for case in 0..1 << 9 {
        let (mut all, mut routed) = (Vec::new(), Vec::new());
        for (at, (name, created)) in [("a", 2), ("b", 1), ("c", 2)].into_iter().enumerate() {
            let [desired, held, route] = [0, 1, 2].map(|bit| ["g", "h"][(case >> (3 * at + bit)) & 1]);
            all.push(cluster(name, created, desired, &[held]));
            routed.extend((route == "h").then(|| Key::new("ns", name)));
        }
        let all: Vec<_> = all.iter().collect();
        let mut claimants = all.clone();
        claimants.retain(|it| routing::claimed(it).any(|host| host == "h") || routed.contains(&Key::of(*it)));
        for one in &all {
            assert_eq!(
                routing::other_owner(one, "h", &claimants, &routed),
                routing::other_owner(one, "h", &all, &routed)
            );
        }
    }
}

/// The observation has the Ingress that its plan applies.
fn with_its_ingress(mut observed: Observed) -> Observed {
    let fact =
        routes::route(serde_json::from_value(applied(&observed, ("Ingress", "kmc-one"))).unwrap()).unwrap();
    observed.routes.objects = vec![Object { name: "kmc-one".into(), fact, ..Object::default() }];
    observed
}

fn routed_hosts(observed: &Observed) -> Vec<String> {
    let ingress = applied(observed, ("Ingress", "kmc-one"));
    let rules = ingress["spec"]["rules"].as_array().into_iter().flatten();
    rules.map(|rule| rule["host"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn h38_a_former_host_name_is_served_until_ten_minutes_after_the_pods_have_moved() {
    let mut observed = with_its_ingress(serving(&format!("version: v1.36.3\n{INGRESS}")));
    observed.secrets.push(Object {
        name: "one-ingress-haproxy".into(),
        controller: Some("uid-1".into()),
        ..Object::default()
    });
    observed.spec.ingress.as_mut().unwrap().api_host = "new.example.com".into();
    let writes_proxy =
        |observed: &Observed| effects(&plan(observed)).contains(&"WriteWorkerProxy".to_owned());
    assert_eq!(routed_hosts(&observed), ["new.example.com", "agents.example.com", "api.example.com"]);
    assert!(!writes_proxy(&observed), "the pod has no certificate for the new name");

    let next = plan(&observed);
    let mut observed = running(after(with_its_ingress(observed), &next));
    assert!(writes_proxy(&observed));
    observed.status = plan(&observed).status.unwrap();
    assert_eq!(observed.status.routing.as_ref().unwrap().host_names.len(), 3);
    observed.now += SignedDuration::from_mins(9);
    assert_eq!(routed_hosts(&observed).len(), 3);
    observed.now += SignedDuration::from_mins(1);
    assert_eq!(routed_hosts(&observed), ["new.example.com", "agents.example.com"]);
}

#[test]
fn h40_a_cluster_that_has_lost_a_host_name_removes_it_from_its_routes() {
    let mut observed = with_its_ingress(serving(&format!("version: v1.36.3\n{INGRESS}")));
    observed.routes.forbidden = vec!["api.example.com".into()];
    assert_eq!(routed_hosts(&observed), ["agents.example.com"]);
    assert_eq!(plan(&observed).status.unwrap().routing.unwrap().host_names, ["agents.example.com"]);
    observed.routes.blocker =
        Some(RouteBlocker::HostTaken(ValidationError::new("spec.ingress.apiHost", "", "taken")));
    assert_eq!(effects(&plan(&observed)), ["delete Ingress kmc-one"], "without a last valid spec");
}

#[test]
fn h40_a_running_cluster_moves_only_after_a_handshake_has_passed_or_if_the_user_says_so() {
    let mut observed = serving("version: v1.36.3\nstorage: {type: kine}");
    observed.routes.next = Some(Box::new(with_spec(INGRESS).spec));
    assert!(routing::why_not_move(&observed).is_some(), "before any handshake");
    let former = RoutingStatus { checked: Some("of other routes".into()), ..RoutingStatus::default() };
    let early = Attempt::after(None, Some(&former), String::new(), Handshake::Passed, noon());
    let later = |result| {
        Attempt::after(Some(&early), None, String::new(), result, noon() + SignedDuration::from_mins(1))
    };
    for (attempt, waits) in [
        (early.clone(), true),
        (later(Handshake::Passed), false),
        (later(Handshake::Broken), true),
        (later(Handshake::Unreachable), true),
    ] {
        observed.routes.attempt = Some(attempt);
        assert_eq!(routing::why_not_move(&observed).is_some(), waits, "{:?}", observed.routes.attempt);
    }
    observed.metadata.annotations.insert("k0smotron.io/skip-route-check".into(), "true".into());
    assert_eq!(routing::why_not_move(&observed), None);
}

#[test]
fn a_handshake_is_repeated_only_until_one_has_passed_with_the_settings_in_effect() {
    let at = |seconds| noon() + SignedDuration::from_secs(seconds);
    let status = |checked: &str| RoutingStatus { checked: Some(checked.into()), ..RoutingStatus::default() };
    let first = |status: Option<RoutingStatus>, result| {
        Attempt::after(None, status.as_ref(), "new".into(), result, at(0))
    };
    let then =
        |last: &Attempt, result, seconds| Attempt::after(Some(last), None, "new".into(), result, at(seconds));
    let foreign = || Handshake::Foreign("CN=x".into());
    assert_eq!(first(None, Handshake::Passed).again, None);

    let stale = first(Some(status("old")), Handshake::Passed);
    assert_eq!(stale.again, Some(at(10)), "the ingress controller may still follow the former settings");
    assert_eq!(then(&stale, Handshake::Passed, 10).again, None);
    assert_eq!(then(&stale, foreign(), 3600).again, Some(at(3660)));
    assert_eq!(then(&stale, Handshake::Unreachable, 7200).again, Some(at(10800)));

    assert!(first(None, foreign()).early);
    assert!(!first(Some(status("new")), foreign()).early, "a restart of the manager changes no condition");
}

#[test]
fn h40_a_route_counts_if_one_of_its_gateways_accepts_it() {
    let parent = |name: &str, status: &str, generation: i64| {
        let accepted =
            json!({"type": "Accepted", "status": status, "reason": "Why", "observedGeneration": generation});
        json!({"parentRef": {"name": name}, "conditions": [accepted]})
    };
    let read = |parents: Value| {
        let route = json!({
            "metadata": {"name": "r", "generation": 2}, "spec": {"parentRefs": [{"name": "a"}, {"name": "b"}]},
            "status": {"parents": parents},
        });
        let fact = routes::route(serde_json::from_value(route).unwrap()).unwrap();
        (fact.accepted, fact.current, fact.refusal)
    };
    let refusal = Some("Gateway a: Why".to_owned());
    assert_eq!(read(json!([parent("a", "False", 2), parent("b", "True", 2)])), (true, true, refusal));
    assert_eq!(read(json!([parent("b", "True", 1)])), (true, false, None));
    assert_eq!(read(json!([parent("former", "True", 1)])), (false, false, None));
}

#[test]
fn all_addresses_of_a_load_balancer_are_in_the_certificate_and_only_a_second_family_restarts_pods() {
    let mut observed = exposed(with_keys(with_spec("version: v1.36.3\nservice: {type: LoadBalancer}")));
    observed.services[0].fact.cluster_ips.push("fd96::a".into());
    let mut revision_with = |balancers: &[&str]| {
        observed.services[0].fact.balancers = balancers.iter().map(ToString::to_string).collect();
        let sans = config(&observed)["api"]["sans"].clone();
        assert!(balancers.iter().all(|address| sans.as_array().unwrap().contains(&json!(address))), "{sans}");
        let next = plan(&observed);
        observed = after(observed.clone(), &next);
        observed.control_plane.as_ref().unwrap().fact.template()
    };
    let first = revision_with(&["192.0.2.7"]);
    assert_eq!(revision_with(&["192.0.2.7", "192.0.2.8"]), first);
    assert_eq!(revision_with(&["192.0.2.7"]), first);
    let both = revision_with(&["192.0.2.7", "2001:db8::7"]);
    assert_ne!(both, first);
    assert_eq!(revision_with(&["192.0.2.7"]), both);
    assert_eq!(revision_with(&["192.0.2.7", "2001:db8::8"]), both);
}

#[test]
fn a_second_family_does_not_restart_a_pod_that_has_the_only_copy_of_the_data() {
    let mut observed = exposed(with_keys(with_spec(
        "version: v1.36.3\nstorage: {type: kine}\npersistence: {type: emptyDir}\nservice: {type: LoadBalancer}",
    )));
    observed.services[0].fact.cluster_ips.push("fd96::a".into());
    observed.services[0].fact.balancers.push("192.0.2.7".into());
    let first = plan(&observed);
    let mut observed = after(observed, &first);
    observed.services[0].fact.balancers.push("2001:db8::7".into());
    let template = &applied(&observed, ("StatefulSet", "kmc-one"))["spec"]["template"];
    assert_eq!(*template, observed.control_plane.unwrap().fact.template());
}

#[test]
fn h60_a_host_name_that_is_only_in_the_recorded_spec_has_not_been_admitted() {
    let mut observed = with_spec(INGRESS);
    let (asking, other) =
        (HostedCluster::new("one", observed.spec.clone()), HostedCluster::new("one", with_spec("{}").spec));
    assert!(routing::was_admitted(&observed, &asking, "api.example.com"));
    assert!(!routing::was_admitted(&observed, &other, "api.example.com"));
    observed.status.routing = routing::status(&observed, None);
    assert!(routing::was_admitted(&observed, &other, "api.example.com"));
}
