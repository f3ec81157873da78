//! A pod with sqlite on an emptyDir gets no empty successor while no manager runs (H-153), with the real StatefulSet controller.

use anyhow::Result;
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::json;
use testbed::control_plane::ControlPlaneOptions;

use crate::bed::{Bed, account, eventually};

const HERE: &str = "shop";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h153_a_lost_pod_has_no_successor_until_the_user_gives_up_its_data() -> Result<()> {
    let bed = &Bed::bare(ControlPlaneOptions { controller_manager: true, ..ControlPlaneOptions::default() })
        .await?;
    let kubectl = |args: &[&str]| bed.server.kubectl(&[&["-n", HERE], args].concat());
    let shows = async |args: &[&str], text: &str| {
        eventually(text, || async { Ok(kubectl(args).is_ok_and(|it| it.contains(text))) }).await
    };
    bed.install(&bundle::objects(Bundle::Standalone, IMAGE)?).await?;
    bed.namespace(HERE).await?;
    let manager = bed.manager("first", Bundle::Standalone, &[])?;
    let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let status = json!({"status": {"phase": "Running", "conditions": [ready]}}).to_string();
    for (name, annotations) in [("kept", json!({})), ("trial", json!({"k0smotron.io/delete-after": "1h"}))] {
        bed.apply(json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster",
            "metadata": {"namespace": HERE, "name": name, "annotations": annotations},
            "spec": {"version": "v1.36.3+k0s.2", "storage": {"type": "kine"}, "persistence": {"type": "emptyDir"}},
        }))
        .await?;
        let pod = format!("kmc-{name}-0");
        shows(&["get", "pods"], &pod).await?;
        kubectl(&["patch", "pod", &pod, "--subresource=status", "-p", &status])?;
        shows(&["get", "kmc", name, "-o=yaml"], "k0smotron.io/served-as").await?;
    }
    shows(&["get", "kmc", "kept", "--show-labels"], "k0smotron.io/keeps-pod").await?;
    drop(manager);

    kubectl(&["delete", "pods", "--all"])?;
    shows(&["get", "pods"], "kmc-trial-0").await?;
    shows(&["get", "events", "--field-selector=involvedObject.name=kmc-kept"], "would start empty").await?;
    assert!(!kubectl(&["get", "pods"])?.contains("kmc-kept-0"));

    let _manager = bed.manager("second", Bundle::Standalone, &[])?;
    let available =
        ["get", "kmc", "kept", r#"-o=jsonpath={.status.conditions[?(@.type=="Available")].message}"#];
    shows(&available, "k0smotron.io/start-empty=").await?;
    kubectl(&["annotate", "kmc", "kept", kubectl(&available)?.split_whitespace().last().unwrap()])?;
    shows(&["get", "pods"], "kmc-kept-0").await?;
    assert_eq!(bed.forbidden(&account(Bundle::Standalone))?, [""; 0]);
    Ok(())
}
