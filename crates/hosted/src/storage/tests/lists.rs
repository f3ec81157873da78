//! Complete lists on kine (H-150, H-151).

use hosted_storage::{Credentials, Source};

use crate::observed::Observed;
use crate::observed::facts::{Object, config_secret};
use crate::reconcile::plan;
use crate::resources::template::RENDERED;
use crate::resources::{config, control_plane};
use crate::situation::Situation;
use crate::tests::settled::{condition, settled};
use crate::tests::world::{changed, effects, exposed, reconciled, running, with_keys, with_spec};

const SQL: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine, kine: {dataSourceSecretName: db}}";
const NATS: &str = "version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {type: nats}";

/// The flag in the configuration of the chosen template.
fn flag(observed: &Observed) -> Option<String> {
    let situation = Situation::of(observed).unwrap();
    let discovered = situation.discovered().unwrap();
    assert_eq!(situation.config_name(&discovered).ok(), situation.config_secret);
    let config = config::config(&situation.desired, &discovered, None).unwrap();
    config["spec"]["api"]["extraArgs"]["watch-cache"].as_str().map(str::to_owned)
}

#[test]
fn h150_the_watch_cache_is_off_wherever_a_second_api_server_can_run_on_kine() {
    let own = |api: &str| format!("{SQL}\nk0sConfig: {{spec: {{api: {api}}}}}");
    for (spec, expected) in [
        (SQL, Some("false")),
        (NATS, Some("false")),
        ("storage: {type: nats}", None),
        ("storage: {type: kine}", None),
        ("replicas: 3", None),
        (&own("{extraArgs: {watch-cache: 'true'}}"), Some("true")),
        (&own("{rawArgs: [--watch_cache]}"), None),
    ] {
        assert_eq!(flag(&exposed(with_keys(with_spec(spec)))).as_deref(), expected, "{spec}");
    }
}

/// As a release has left it that did not set the flag.
fn with_the_cache(spec: &str) -> Observed {
    let mut observed = settled(spec);
    let mut situation = Situation::of(&observed).unwrap();
    situation.desired.without_watch_cache = false;
    let discovered = situation.discovered().unwrap();
    let name = situation.config_name(&discovered).unwrap();
    let template = control_plane::template(&situation.desired, &discovered, &name);
    let set = observed.control_plane.as_mut().unwrap();
    let present = config_secret(&set.fact.template()["spec"]).unwrap();
    assert_ne!(name, present);
    (set.fact.template, set.fact.update_revision) = (template.to_string(), k0s::digest(&template));
    set.annotations.insert(RENDERED.into(), k0s::digest(&template));
    observed.secrets.iter_mut().find(|it| it.name == present).unwrap().name = name;
    running(observed)
}

#[test]
fn h150_a_running_cluster_gets_the_flag_with_its_next_rollout() {
    for spec in [SQL, NATS] {
        let observed = with_the_cache(spec);
        assert_eq!((plan(&observed).step, flag(&observed)), ("Settled", None));
        assert_eq!(
            reconciled(observed.clone()).control_plane.unwrap().fact,
            observed.control_plane.clone().unwrap().fact
        );
        let next = changed(observed, &format!("{spec}\ncontrolPlaneFlags: [--debug]"));
        assert_eq!(flag(&next).as_deref(), Some("false"));
    }
}

#[test]
fn h151_only_a_new_cluster_is_refused_several_replicas_on_nats() {
    let on = |source: &str, replicas: i32| Observed {
        source: Source::of(Some(&Credentials::DataSource(source.into()))),
        ..with_spec(&format!("{SQL}\nreplicas: {replicas}"))
    };
    let kept = vec![Object { name: "nats-data-kmc-one-0".into(), ..Object::default() }];
    let cases = vec![
        (with_spec(NATS), true),
        (on("nats://a?noEmbed", 2), true),
        (on("nats://a?noEmbed", 1), false),
        (on("postgres://a", 2), false),
        (with_spec("storage: {type: nats}"), false),
        (settled(NATS), false),
        (Observed { claims: kept, ..with_spec(NATS) }, false),
    ];
    for (case, (observed, is_refused)) in cases.into_iter().enumerate() {
        let plan = plan(&observed);
        let message = &condition(&plan, "Reconciled").message;
        assert_eq!(message.contains("must be 1 for a new cluster on NATS"), is_refused, "{case}: {message}");
        assert!(!is_refused || effects(&plan).is_empty());
    }
}
