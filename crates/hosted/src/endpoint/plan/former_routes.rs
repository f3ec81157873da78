//! Routes and host names that the spec no longer has. Like the Service of a former type they stay for ten minutes after
//! the pods have moved, because workers and DNS need time to follow (H-38).

use jiff::Timestamp;

use crate::endpoint::exposure::FORMER_SERVICE;
use crate::endpoint::routing;
use crate::resources::routes::{Route, desired_routes};
use crate::situation::Situation;

/// Whether there are former routes or host names.
pub fn exist(situation: &Situation<'_>) -> bool {
    let observed = &situation.observed.routes;
    if observed.objects.is_empty() {
        return false;
    }
    let desired = desired_routes(&situation.desired, observed, false);
    observed.objects.iter().any(|live| {
        let covers = |route: &Route<'_>| live.fact.hosts.iter().all(|host| route.hosts.contains(host));
        !desired.iter().any(|route| route.name == live.name && covers(route))
    })
}

/// Since when they have not been needed. The time starts again if the new address stops working.
pub fn unused_since(situation: &Situation<'_>) -> Option<Timestamp> {
    let observed = situation.observed;
    let unused = exist(situation) && situation.is_rolled_out() && routing::problem(observed).is_none();
    let since = observed.status.routing.as_ref().and_then(|status| status.former_unused_since.as_ref());
    unused.then(|| since.map_or(observed.now, |since| since.0))
}

/// When the former routes are removed.
pub fn until(situation: &Situation<'_>) -> Option<Timestamp> {
    unused_since(situation)?.checked_add(FORMER_SERVICE).ok()
}

/// Whether the time to remove the former routes has come.
pub fn are_due(situation: &Situation<'_>) -> bool {
    until(situation).is_some_and(|until| until <= situation.observed.now)
}
