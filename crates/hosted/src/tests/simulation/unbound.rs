//! A new cluster with a mistyped storage class starts once that is corrected, whenever the manager is killed (H-176).

use serde_json::{Value, json};

use super::kubernetes::TYPO;
use super::story::{Event, Shape};
use super::world::World;

#[test]
fn h176_a_corrected_class_takes_effect_despite_faults() {
    let faults = [Event::KillManager(1), Event::KillManager(2), Event::KillManager(5), Event::StaleCaches];
    for (members, fault) in [0, 1, 3].into_iter().flat_map(|members| faults.map(|fault| (members, fault))) {
        let with_class = |class: Value| match members {
            0 => json!({"persistence": {"persistentVolumeClaim": {"spec": {"storageClassName": class}}}}),
            _ => json!({"storage": {"etcd": {"persistence": {"storageClass": class}}}}),
        };
        let mut world = World::applied(Shape { replicas: 1, members });
        world.edit(&with_class(json!(TYPO)));
        world.pass(120);
        assert!(!world.serves() && !world.api.claims.is_empty());
        world.happens(fault);
        world.edit(&with_class(Value::Null));
        world.pass(600);
        assert_eq!(
            (world.serves(), world.unfinished(), &world.violation),
            (true, Vec::new(), &None),
            "{members} {fault:?}"
        );
    }
}
