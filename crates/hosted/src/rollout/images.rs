//! Which image a pod was given. Admission may replace it by a digest or by a copy of another name, so versions are read from
//! our own record in the pod template (H-175).

use api::records::IMAGE;
use serde_json::Value;

use crate::observed::Observed;
use crate::observed::facts::main_container;

/// A pod template with that record.
pub fn recorded(mut template: Value) -> Value {
    template["metadata"]["annotations"][IMAGE] = main_container(&template["spec"])["image"].clone();
    template
}

/// Gives pods without that record the image of the pod template from which they were created.
pub fn fill_in(observed: &mut Observed) {
    for (set, pods) in
        [(&observed.control_plane, &mut observed.pods), (&observed.etcd, &mut observed.etcd_pods)]
    {
        let Some(set) = set.as_ref().filter(|set| set.fact.current) else { continue };
        for pod in pods.iter_mut().filter(|pod| pod.fact.revision == set.fact.update_revision) {
            if pod.annotation(IMAGE).is_none()
                && let Some(image) = set.fact.image()
            {
                pod.fact.image = image;
            }
        }
    }
}
