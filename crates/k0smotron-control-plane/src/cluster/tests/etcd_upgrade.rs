//! The way back from a new minor version of etcd (H-27).

use super::settled::{ETCD, condition, settled};
use super::world::{changed, effects, reconciled, running};
use crate::cluster::model::facts::Seen;
use crate::cluster::plan::plan;

#[test]
fn it_is_open_until_the_new_image_has_started() {
    let spec = |version| format!("{ETCD}\nstorage: {{etcd: {{image: 'etcd:v{version}'}}}}");
    for has_started in [false, true] {
        let mut seen = running(changed(settled(&spec("3.5.13")), &spec("3.6.1")));
        if has_started {
            seen = reconciled(seen);
        }
        for Seen { fact, .. } in &mut seen.etcd_pods {
            (fact.ready_since, fact.running_since, fact.problem) = (None, None, Some("ErrImagePull".into()));
        }
        let seen = changed(reconciled(seen), &spec("3.5.13"));
        assert_eq!(condition(&plan(&seen), "ControlPlaneUpToDate").reason == "UpgradeBlocked", has_started);
        assert_eq!(effects(&plan(&seen))[0].starts_with("delete Pod kmc-one-etcd"), !has_started);
    }
}
