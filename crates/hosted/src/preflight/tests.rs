//! The table of blockers in the manual (H-103).

use testbed::manual::{ensure_current, file};

use super::permits::{BLOCKERS, Disruption, StatefulSetRole, Urgency, blocks};

const PAGE: &str = "docs/architecture.md";
const HEADER: &str = "| Disruption | Blocked by |\n|---|---|\n";

fn disruptions() -> Vec<Disruption> {
    use Urgency::{Repair, Routine, SafeRepair, Urgent};
    let mut all = Vec::new();
    for (set, urgencies) in
        [(StatefulSetRole::ControlPlane, &[Routine][..]), (StatefulSetRole::Etcd, &[Routine, Urgent])]
    {
        all.extend(urgencies.iter().map(|urgency| Disruption::NewTemplate(set, *urgency)));
        all.extend([Routine, Urgent, Repair, SafeRepair].map(|urgency| Disruption::Restart(set, urgency)));
        all.extend(urgencies.iter().map(|urgency| Disruption::Recreate(set, *urgency)));
        all.push(Disruption::ScaleToZero(set));
    }
    all.extend([Routine, Urgent].map(Disruption::Surge));
    all.extend([Routine, Urgent].map(Disruption::Defragment));
    all.extend([Disruption::ForceDelete, Disruption::Hibernate, Disruption::RemoveMember]);
    all.extend([
        Disruption::RecoverQuorum,
        Disruption::ScaleDown,
        Disruption::CorrectVolumes,
        Disruption::DiscardData,
    ]);
    all
}

#[test]
fn h103_the_manual_has_the_table() {
    let row = |disruption| {
        let names: Vec<_> =
            BLOCKERS.iter().filter(|it| blocks(**it, disruption)).map(|it| format!("{it:?}")).collect();
        format!(
            "| {disruption:?} | {} |",
            if names.is_empty() { "nothing".to_owned() } else { names.join(", ") }
        )
    };
    let rows = disruptions().into_iter().map(row).collect::<Vec<_>>().join("\n");
    let page = std::fs::read_to_string(file(PAGE)).unwrap();
    let (before, table) = page.split_once(HEADER).unwrap();
    let (_, after) = table.split_once("\n\n").unwrap();
    ensure_current(PAGE, &format!("{before}{HEADER}{rows}\n\n{after}")).unwrap();
}
