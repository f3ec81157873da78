//! Which clusters get the tuned start script (H-144).

use crate::desired::tuned::TUNED;
use crate::observed::Observed;
use crate::tests::settled::{ETCD, SQLITE, disposable, settled};
use crate::tests::world::{changed, exposed, reconciled, running, with_keys, with_spec};

const COLLECTOR: &str = "export GOGC=";
const WAIT: &str = "until nc -w 1 kmc-one-etcd-client.";

fn with_shared_binaries(mut observed: Observed) -> Observed {
    observed.operator.unpacked_k0s_image = Some("example.com/unpacked".into());
    observed
}

fn new(spec: &str) -> Observed {
    with_shared_binaries(Observed { is_disposable: true, ..exposed(with_keys(with_spec(spec))) })
}

fn started(observed: Observed) -> Observed {
    (0..4).fold(observed, |observed, _| running(reconciled(observed)))
}

fn template(observed: &Observed) -> &str {
    &observed.control_plane.as_ref().unwrap().fact.template
}

fn with_other_flags(observed: Observed) -> Observed {
    let observed = changed(observed, &format!("{SQLITE}\ncontrolPlaneFlags: [--debug]"));
    assert!(template(&observed).contains("--debug"));
    observed
}

#[test]
fn a_new_cluster_with_shared_binaries_is_tuned_from_its_first_pod_and_waits_only_for_managed_etcd() {
    for (spec, waits) in [(SQLITE, false), (ETCD, true)] {
        let first = reconciled(new(spec));
        assert!(first.metadata.is_tuned());
        assert_eq!([COLLECTOR, WAIT].map(|it| template(&first).contains(it)), [true, waits], "{spec}");
        assert_eq!(template(&started(first.clone())), template(&first));
    }
}

#[test]
fn the_choice_outlasts_the_flag_a_change_of_the_spec_and_the_stateful_set() {
    let mut observed = started(new(SQLITE));
    observed.operator.unpacked_k0s_image = None;
    let mut observed = with_other_flags(observed);
    assert!(template(&observed).contains(COLLECTOR));
    (observed.control_plane, observed.pods) = (None, Vec::new());
    assert!(template(&reconciled(observed)).contains(COLLECTOR));
}

#[test]
fn a_new_cluster_can_opt_out() {
    let mut observed = new(SQLITE);
    observed.metadata.annotations.insert(TUNED.into(), "false".into());
    let observed = started(observed);
    assert!(!template(&observed).contains(COLLECTOR));
    assert_eq!(observed.metadata.annotations[TUNED], "false");
}

#[test]
fn an_existing_cluster_is_not_tuned_even_when_it_gets_shared_binaries() {
    let observed = with_other_flags(with_shared_binaries(disposable(SQLITE)));
    assert!(!template(&observed).contains(COLLECTOR));
    let restricted = format!("{ETCD}\npodSecurity: Restricted");
    let observed = changed(with_shared_binaries(settled(ETCD)), &restricted);
    assert!(observed.metadata.unpacked_image().is_some() && !observed.metadata.is_tuned());
}

#[test]
fn an_existing_cluster_that_opts_in_is_tuned_when_its_pods_restart_anyway() {
    let mut observed = disposable(SQLITE);
    let before = template(&observed).to_owned();
    observed.metadata.annotations.insert(TUNED.into(), "true".into());
    let observed = reconciled(observed);
    assert_eq!(template(&observed), before);
    assert!(template(&with_other_flags(observed)).contains(COLLECTOR));
}
