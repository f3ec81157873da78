//! Volumes say whose data they hold (H-166, H-167).

use std::process::Command;

use api::records::{ALLOW_DOWNGRADE, DATA_MARK};

use crate::observed::Observed;
use crate::observed::facts::{ConfigMapFact, Object};
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, condition, settled};
use crate::tests::world::{
    applied, changed, effects, exposed, named, reconciled, running, with_keys, with_spec,
};

const REUSE: &str = "k0smotron.io/reuse-volumes";
const MAP: (&str, &str) = ("ConfigMap", "kmc-one-telemetry-config");
const SQLITE: &str = "storage: {type: kine}\npersistence: {type: pvc, persistentVolumeClaim: {spec: {accessModes: \
    [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}";

/// A new cluster with this spec, on the PVCs of that one.
fn namesake(former: &Observed, spec: &str) -> Observed {
    let mut observed = Observed { claims: former.claims.clone(), ..with_spec(spec) };
    observed.metadata.uid = "uid-2".into();
    observed.metadata.annotations.insert(REUSE.into(), "true".into());
    observed
}

fn refusal(observed: &Observed) -> Option<String> {
    let plan = plan(observed);
    let found = condition(&plan, "Reconciled");
    let is_refused = found.reason == "VolumesOfFormerCluster";
    assert_eq!(effects(&plan).is_empty(), is_refused, "{}", found.message);
    is_refused.then(|| found.message.clone())
}

#[test]
fn h166_reused_pvcs_are_refused_with_versions_or_a_network_that_their_data_does_not_fit() {
    let mut former = settled(ETCD);
    let cases = [
        ("version: v1.35.7", "set spec.version to v1.36.3"),
        ("version: v1.38.0", "set spec.version to v1.36.3"),
        ("storage: {etcd: {image: 'etcd:v3.6.14'}}", "to an image of 3.7"),
        ("k0sConfig: {spec: {network: {podCIDR: 10.1.0.0/16}}}", "set podCIDR: 10.244.0.0/16 in"),
        ("k0sConfig: {spec: {network: {provider: calico}}}", "set provider: kuberouter in"),
    ];
    for (spec, remedy) in cases {
        let message = refusal(&namesake(&former, spec)).unwrap();
        assert!(message.contains(remedy), "{message}");
    }
    for spec in ["version: v1.36.1", "version: v1.37.1", "storage: {etcd: {image: 'etcd:v3.8.0'}}"] {
        assert_eq!(refusal(&namesake(&former, spec)), None);
    }
    let mut allowed = namesake(&former, "version: v1.35.7");
    allowed.metadata.annotations.insert(ALLOW_DOWNGRADE.into(), "v1.35.7".into());
    assert_eq!(refusal(&allowed), None);

    former.claims.iter_mut().for_each(|claim| claim.annotations.clear());
    assert!(cases.iter().all(|(spec, _)| refusal(&namesake(&former, spec)).is_none()));
}

#[test]
fn h166_the_mark_follows_an_upgrade_when_the_new_version_has_served() {
    let mut observed = settled("version: v1.35.7");
    assert!(!effects(&plan(&observed)).iter().any(|it| it.contains(DATA_MARK)));
    observed = changed(observed, "version: v1.36.3");
    assert_eq!(refusal(&namesake(&observed, "version: v1.35.7")), None);
    observed = reconciled(running(observed));
    assert!(refusal(&namesake(&observed, "version: v1.35.7")).is_some());
}

/// What the pods of a cluster expect.
fn expected(observed: &Observed) -> String {
    applied(observed, MAP)["data"]["k0smotron-owner"].as_str().unwrap().to_owned()
}

#[test]
fn h167_the_id_stays_with_the_pvcs_and_with_the_config_map() {
    let mut observed = settled(ETCD);
    assert_eq!(expected(&observed), "uid-1 ns/one\n");
    assert_eq!(expected(&exposed(with_keys(namesake(&observed, ETCD)))), "uid-1 ns/one any\n");

    let mark = applied(&observed, MAP)["metadata"]["annotations"][DATA_MARK]
        .as_str()
        .unwrap()
        .replace("uid-1", "first");
    let map = named(&observed, MAP.1, ConfigMapFact::default());
    observed.config_maps.push(Object { annotations: [(DATA_MARK.into(), mark)].into(), ..map });
    assert_eq!(expected(&observed), "first ns/one\n");
}

/// Runs the check in the pod template of a cluster with this spec. Returns its error, and the file on the volume afterwards.
fn start(spec: &str, expected: &str, found: &str, has_data: bool) -> (String, String) {
    let observed = reconciled(exposed(with_keys(with_spec(spec))));
    let template = observed.sets().next().unwrap().fact.template();
    let container = &template["spec"]["containers"][0];
    let script = container["command"][2].as_str().or(container["args"][2].as_str()).unwrap();
    let (paths, rest) = script[script.find("expected=").unwrap()..].split_once('\n').unwrap();
    let check = rest.split_inclusive("\nfi\n").next().unwrap();
    let mounts = container["volumeMounts"].as_array().unwrap();
    let mut files = paths.split(' ').map(|it| it.rsplit_once('/').unwrap().0.split_once('=').unwrap().1);
    assert!(files.all(|folder| mounts.iter().any(|it| it["mountPath"] == folder)), "{paths}");
    let script = format!(
        r#"d=$(mktemp -d); cd $d; {}
        trap 'cat $found || true; rm -r $d' EXIT
        mkdir -p $(dirname $expected $found); [ -z "$1" ] || echo "$1" > $expected; [ -z "$2" ] || echo "$2" > $found
        ! {has_data} || mkdir $database
        exec 2>&1; {check}"#,
        paths.replace("=/", "=./")
    );
    let output = Command::new("sh").args(["-ec", &script, "sh", expected, found]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let line = |is_desired: fn(&&str) -> bool| text.lines().find(is_desired).unwrap_or_default().to_owned();
    let error = line(|it| it.starts_with("Error: "));
    assert_eq!(output.status.code(), Some(if error.is_empty() { 0 } else { 65 }), "{text}");
    (error, line(|it| !it.starts_with("Error: ") && !it.starts_with("cat: ")))
}

#[test]
fn h167_a_pod_does_not_start_on_the_data_of_another_cluster() {
    for spec in [ETCD, SQLITE, "storage: {type: nats}"] {
        for (expected, found, has_data, afterwards) in [
            ("a ns/one", "", true, "a ns/one"),
            ("a ns/one", "a ns/one", true, "a ns/one"),
            ("a ns/one", "a former/one", true, "a ns/one"),
            ("a ns/one", "b ns/two", false, "a ns/one"),
            ("a ns/one any", "b ns/one", true, "a ns/one"),
            ("", "b ns/two", true, "b ns/two"),
        ] {
            assert_eq!(start(spec, expected, found, has_data), (String::new(), afterwards.to_owned()));
        }
        for (expected, found) in
            [("a ns/one", "b ns/two"), ("a ns/one", "b ns/one"), ("a ns/one any", "b other/one")]
        {
            let (error, afterwards) = start(spec, expected, found, true);
            assert!(error.contains(&found[2..]) && error.contains("bind the volume of ns/one"), "{error}");
            assert_eq!(afterwards, found);
        }
    }
}

#[test]
fn h167_the_refusal_is_reported_and_no_template_is_rolled_back_for_it() {
    let mut observed =
        running(changed(settled(ETCD), &format!("{ETCD}\nstorage: {{etcd: {{args: [--log-level=warn]}}}}")));
    for Object { fact, .. } in &mut observed.etcd_pods {
        (fact.ready_since, fact.running_since) = (None, None);
        fact.problem = Some("Error (exit code 65): Error: the volume has the data of another cluster".into());
    }
    observed.status.version = Some("v1.36.3+k0s.2".into());
    assert!(condition(&plan(&observed), "EtcdHealthy").message.contains("the data of another cluster"));
    assert!(reconciled(observed).etcd.unwrap().fact.template.contains("--log-level=warn"));
}

/// As a release has stored it. The sample is never edited.
#[test]
fn a_stored_mark_is_read() {
    let mut former = settled(ETCD);
    let sample = r#"{"id":"a","network":{"podCIDR":"10.244.0.0/16","serviceCIDR":"10.96.0.0/12","provider":"calico"},"k0s":"v1.36.3+k0s.2","etcd":[3,7]}"#;
    former.claims.iter_mut().for_each(|it| it.annotations = [(DATA_MARK.into(), sample.into())].into());
    for (spec, part) in
        [(ETCD, "calico"), ("version: v1.35.7", "k0s.2"), ("storage: {etcd: {image: 'e:3.5.1'}}", "3.7")]
    {
        assert!(refusal(&namesake(&former, spec)).unwrap().contains(part));
    }
}
