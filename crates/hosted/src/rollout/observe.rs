//! Why a pod is missing, or would be after a restart. A StatefulSet tells that too late and only in events, which expire, so
//! the pod is tried in a dry run (H-78).

use serde_json::Value;

use super::missing::{self, Missing};
use crate::desired::observe::trial;
use crate::observe::Reader;
use crate::observed::{MissingPods, Observed};

impl Reader<'_> {
    pub(crate) async fn try_missing_pods(&self, observed: &Observed) -> Option<MissingPods> {
        let known = self.remember(|memory| memory.missing_pods.take());
        let (mut state, to_try) = missing::track(observed, known)?;
        for pod in to_try {
            // This only explains, so a failure must not stop the reconcile.
            if let Some(claim) = pod.claim(observed)
                && let Ok(Some(status)) = self.reconcile.refusal_of_creation(&claim).await
            {
                state.refusals.extend(pod.explain_claim(observed, Some(&status.message)));
            } else if let Some(object) = pod.object(observed)
                && let Ok(refusal) = self.reconcile.refusal_of_creation(&object).await
            {
                pod.note(observed, refusal.as_ref().map(|status| &*status.message), &mut state);
                // A webhook that does not answer says nothing about the pod template.
                if refusal.is_some_and(|status| !trial::is_refusal(&status)) {
                    state.answers.clear();
                }
            }
        }
        self.remember(|memory| memory.missing_pods = Some(state.clone()));
        Some(state)
    }

    /// Finds which variant of the pod that should try a new image is admitted, or why none is (H-142).
    pub(crate) async fn try_image_check(&self, observed: &mut Observed, variants: &[Value]) {
        let (client, check) = (self.hosted.context.client(), &mut observed.placement.image_check);
        (check.variant, check.refusal) =
            reconcile::first_admitted(client, &observed.metadata.namespace, variants).await;
    }

    pub(crate) fn recall_refused_successors(&self, observed: &mut Observed) {
        observed.refused_successors = self.remember(|memory| {
            memory.refused_successors.retain(|known| known.still_counts(observed));
            memory.refused_successors.clone()
        });
    }

    /// Tries the successor of a pod while live reads confirm its restart. A dry run without an answer holds up nothing.
    pub(crate) async fn try_successor(&self, observed: &mut Observed, set: &str, name: String) {
        let pod = observed.sets().find(|it| it.name == set).map(|set| Missing { set, name });
        if let Some(pod) = pod
            && let Some(object) = pod.object(observed)
            && let Ok(Some(status)) = self.reconcile.refusal_of_creation(&object).await
        {
            observed.refused_successors.extend(pod.lasting_refusal(observed, &status.message));
            self.remember(|memory| memory.refused_successors.clone_from(&observed.refused_successors));
        }
    }
}
