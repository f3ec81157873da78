//! A running cluster keeps its ranges (K0S-31). An endpoint inside them gets a warning (K0S-32), and so does a range
//! that is not used (K0S-41).

use api::reasons::cluster::reconciled;
use api::reasons::control_plane::events;
use api::records::KEPT_RANGES;
use api::{FreeForm, HostedCluster};
use cluster_api::conditions::find;
use k0s::Ranges;
use kube::ResourceExt;
use reconcile::{Event, PublishWhen};

use super::observe::Observed;

/// The ranges with which a `k0smotron.io` Cluster runs. A refused spec does not tell them, and must stay correctable.
pub fn running(hosted: &HostedCluster) -> Option<Ranges> {
    let recorded = hosted.annotations().get(KEPT_RANGES).and_then(|text| serde_json::from_str(text).ok());
    recorded.or_else(|| {
        let status = hosted.status.as_ref().filter(|it| it.version.is_some())?;
        let is_refused = find(&status.conditions, reconciled::TYPE)
            .is_some_and(|it| it.reason == reconciled::INVALID_SPEC);
        (!is_refused).then(|| Ranges::of(&hosted.spec.k0s_config.clone().unwrap_or_default()))
    })
}

/// The k0s configuration with the network of the Cluster, and the running ranges if they take the place of its own.
pub fn config(observed: &Observed) -> (Option<FreeForm>, Option<&Ranges>) {
    let own = observed.spec.k0s_config.clone().unwrap_or_default();
    let network = observed.cluster.as_ref().and_then(|it| it.network.as_ref());
    let Some((network, mut merged)) = network.and_then(|it| Some((it, k0s::with_network(&own, it)?))) else {
        return (observed.spec.k0s_config.clone(), None);
    };
    let running = observed.hosted.as_ref().and_then(|it| it.ranges.as_ref());
    let kept = running.filter(|it| it.keep_in(&mut merged, &Ranges::of(&own), network));
    (Some(FreeForm(merged)), kept)
}

pub fn kept(observed: &Observed) -> Option<&Ranges> {
    config(observed).1
}

pub fn warnings(observed: &Observed) -> impl Iterator<Item = Event> {
    let (config, kept) = config(observed);
    let ranges = Ranges::of(&config.unwrap_or_default());
    let overlap = observed.endpoint().and_then(|it| ranges.overlap("the endpoint", &it.host));
    let network = observed.cluster.as_ref().and_then(|it| it.network.as_ref());
    let unused = network.filter(|_| kept.is_none()).and_then(|it| ranges.unused(it));
    [
        (events::RANGES_KEPT, kept.map(Ranges::notice)),
        (events::RANGE_NOT_USED, unused),
        (events::ADDRESS_IN_RANGE, overlap),
    ]
    .into_iter()
    .filter_map(|(reason, why)| Some(Event { publish: PublishWhen::New, ..Event::warning(reason, why?) }))
}
