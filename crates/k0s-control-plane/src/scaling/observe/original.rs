//! The reads that only the copy of a controller needs.

use anyhow::Context as _;
use api::{K0sControlPlane, K0sControllerConfig};
use kube::Api;
use reconcile::Reconcile;

use crate::ControlPlanes;
use crate::observed::{Observed, Original};
use crate::scaling::repair::Repair;
use crate::scaling::{copy, observe};

/// Fills in `original` if a copy is due.
pub async fn observe(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    observed: &mut Observed,
    facts: &membership::Facts,
) -> anyhow::Result<()> {
    let due =
        Repair::of(observed, facts).and_then(|it| it.step()).filter(membership::Step::needs_new_machine);
    let Some(machine) = due.and_then(|_| copy::original(observed)) else { return Ok(()) };
    let name = machine.config.as_ref().map_or("", |it| it.name());
    // Caches keep only a part of it.
    let config = Api::<K0sControllerConfig>::namespaced(controller.client.clone(), observed.namespace())
        .get(name)
        .await;
    let config = config.with_context(|| format!("cannot read K0sControllerConfig {name}"))?;
    let asking = copy::asking_for(observed, machine, config.spec.config);
    let machine = machine.name().to_owned();
    let mut asking = asking.with_context(|| format!("cannot read the records of Machine {machine}"))?;

    let mut like_original = reconcile.clone();
    like_original.object = asking.object.clone();
    // A ClusterClass deletes a template as soon as it has made the next one.
    for source in [&like_original, reconcile] {
        asking.template = observe::template(controller, source).await;
        if asking.template.is_ok() {
            observed.parts = observe::parts(controller, source).await?;
            break;
        }
    }
    let missing = observe::missing_reference(controller, &asking).await?.map(|(_, why)| why);
    observed.original = Some(match missing.or_else(|| asking.template.as_ref().err().cloned()) {
        Some(why) => Err(format!("Machine {machine} cannot be copied for a repair either ({why})")),
        None => Ok(Original { machine, observed: Box::new(asking) }),
    });
    Ok(())
}
