//! Trust on first use, for each hop: which host key is recorded next, and which ones the user withdraws.

use api::reasons::remote_machine::events::{HOST_KEY_FORGOTTEN, HOST_KEY_LEARNED};
use api::remote_machine::HostKeyPolicy;
use reconcile::{Effect, Event};

use super::act::Action;
use super::observe::Observed;
use super::{objects, pooled};
use crate::hop::Hop;
use crate::pool::inventory::Endpoint;
use crate::pool::writes;

/// The first hop whose key must still be recorded.
pub(super) fn unknown(observed: &Observed) -> Option<Hop> {
    Hop::all(&observed.remote.spec).into_iter().find_map(|(hop, spec)| {
        let trusts_first = spec.effective_host_key_policy() == HostKeyPolicy::TrustOnFirstUse;
        (trusts_first && observed.annotation(hop.known_key()).is_none()).then_some(hop)
    })
}

/// The first hop for which the user accepts another key.
pub(super) fn withdrawn(observed: &Observed) -> Option<Hop> {
    [Hop::Jump, Hop::Host].into_iter().find(|hop| observed.requested(hop.accept_new_key()))
}

pub(super) fn record(observed: &Observed, fingerprint: &str) -> (Vec<Effect<Action>>, Vec<Event>) {
    let (remote, hop) = (&observed.remote, unknown(observed).unwrap_or(Hop::Host));
    let host = pooled::host(observed).filter(|host| Endpoint::of_host(host) == Endpoint::of(&remote.spec));
    let mut effects = Vec::from_iter(host.map(|host| writes::record_host_key(host, hop, fingerprint)));
    effects.push(Effect::apply(objects::own_fields(remote, &[(hop.known_key(), fingerprint)], None)));
    let message = format!("the {hop} has host key {fingerprint}; from now on no other key is accepted");
    (effects, vec![Event::normal(HOST_KEY_LEARNED, message)])
}

pub(super) fn forget(observed: &Observed) -> (Vec<Effect<Action>>, Vec<Event>) {
    let hop = withdrawn(observed).unwrap_or(Hop::Host);
    let removal = objects::remove_annotations(&observed.remote, &[hop.accept_new_key(), hop.known_key()]);
    let message = format!("the known {hop} key is removed, because of annotation {}", hop.accept_new_key());
    (vec![Effect::Act(Action::Forget), removal], vec![Event::normal(HOST_KEY_FORGOTTEN, message)])
}
