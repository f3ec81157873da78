//! A corrected configuration reaches pods that are down (H-16).

use crate::observed::Observed;
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, SQLITE, settled};
use crate::tests::world::{changed, effects, reconciled, running};

#[test]
fn only_pods_that_fail_and_lose_no_data_get_the_dynamic_part_in_their_file() {
    for (spec, fails, expected) in [(ETCD, true, true), (ETCD, false, false), (SQLITE, true, false)] {
        let mut observed = settled(spec);
        for pod in &mut observed.pods {
            (pod.fact.ready_since, pod.fact.problem) = (None, fails.then(|| "Error (exit code 1)".into()));
        }
        let template = |observed: &Observed| observed.control_plane.as_ref().unwrap().fact.template.clone();
        let before = template(&observed);
        assert_eq!(template(&reconciled(observed.clone())), before);
        let observed = changed(
            observed,
            &format!("{spec}\nk0sConfig: {{spec: {{scheduler: {{extraArgs: {{v: '2'}}}}}}}}"),
        );
        assert_eq!(template(&observed) != before, expected, "{spec}");
        assert_eq!(effects(&plan(&observed))[0].starts_with("delete Pod"), expected);
        assert_eq!(template(&reconciled(running(observed.clone()))), template(&observed));
    }
}
