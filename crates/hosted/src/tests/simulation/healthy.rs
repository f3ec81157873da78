//! Operations without a fault or a mistake cause no warning (H-43).

use super::story::{Budget, Event, Shape, Story};
use crate::tests::simulation;

#[test]
fn healthy_operations_cause_no_warning() {
    use Event::*;
    let operations: [&[Event]; 9] = [
        &[Restart, PatchUpgrade, Reconfigure],
        &[Surge(true), MinorUpgrade],
        &[Replicas(3), Replicas(1)],
        &[Members(3), Members(5), Members(1)],
        &[EtcdMemory(96), GrowVolumes],
        &[ReplaceMember(0), Defragment],
        &[Hibernate, Reconfigure, Wake],
        &[RotateKeys, Snapshot],
        &[RestoreNewest],
    ];
    let mut found = Vec::new();
    for (replicas, members) in [(1, 0), (1, 1), (3, 3)] {
        // The last seed ends with a deletion.
        for (events, seed) in operations.into_iter().zip(7..) {
            let events = events.iter().map(|event| (*event, 300)).collect();
            let story = Story { seed, shape: Shape { replicas, members }, budget: Budget::Unlimited, events };
            let world = simulation::run(&story, None, false);
            assert_eq!(world.violation, None, "{story:?}");
            found.extend(world.warnings.iter().map(|it| format!("{story:?}\n  {it}")));
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}
