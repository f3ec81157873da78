//! The table of permits (H-103).

use reconcile::Effect;
use testbed::manual::{ensure_current, file};

use super::disrupt;
use super::permits::{BLOCKERS, Disruption, Permit, StatefulSetRole, Urgency, blocks, request};
use crate::action::Action;
use crate::tests::settled;

const PAGE: &str = "dev/permits.md";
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

#[test]
fn h103_a_permit_carries_out_no_other_disruption() {
    let observed = &settled::settled(settled::ETCD);
    let (pod, member, set) = (&observed.pods[0], &observed.etcd_pods[0], observed.etcd.as_ref().unwrap());
    let permitted_by = |effect: &dyn Fn(Permit) -> Option<Effect<Action>>| {
        let all = disruptions().into_iter().filter(|it| effect(request(*it, |_| false).unwrap()).is_some());
        let mut names: Vec<_> =
            all.map(|it| format!("{it:?}").split(',').next().unwrap().to_owned()).collect();
        names.dedup();
        names.join(" ")
    };
    assert_eq!(
        permitted_by(&|it| disrupt::delete_pod(it, observed, pod)),
        "Restart(ControlPlane DiscardData"
    );
    assert_eq!(permitted_by(&|it| disrupt::delete_pod(it, observed, member)), "Restart(Etcd DiscardData");
    assert_eq!(permitted_by(&|it| disrupt::force(it, pod)), "ForceDelete");
    assert_eq!(permitted_by(&|it| disrupt::remove_member(it, "a1")), "RemoveMember DiscardData");
    assert_eq!(
        permitted_by(&|it| disrupt::delete_claim(it, observed, &observed.claims[0])),
        "CorrectVolumes DiscardData"
    );
    assert_eq!(permitted_by(&|it| disrupt::delete_set(it, observed, set)), "CorrectVolumes DiscardData");
    assert_eq!(
        permitted_by(&|it| disrupt::stop(it, observed, set)),
        "ScaleToZero(ControlPlane) ScaleToZero(Etcd) DiscardData"
    );
}
