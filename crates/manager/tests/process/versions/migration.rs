//! Objects that an earlier release has stored as v1beta1 (P-21).

use anyhow::Result;
use api::kinds::Kind;
use api::kinds::Version::{V1Beta1, V1Beta2};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::ResourceExt as _;
use kube::api::{DeleteParams, ListParams, PostParams};
use manager::bundle::Bundle;
use serde_json::json;
use testbed::control_plane::{ControlPlaneOptions, with_one_version};

use super::{Installation, object};
use crate::bed::{Bed, eventually};

const CRD: &str = "jointokenrequests.k0smotron.io";
const PENDING: &str = r#"k0smotron_crd_migration_pending{crd="jointokenrequests.k0smotron.io"}"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "rewrites at least 1,000 objects; run sudo hack/test long"]
async fn long_run_p_21_stored_objects_are_rewritten_although_the_manager_is_killed_and_then_need_no_webhook()
-> Result<()> {
    let count: u16 = if testbed::is_long_run() { 10_000 } else { 1000 };
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    let kinds = ["JoinTokenRequest", "Cluster"].map(|kind| Kind::named(kind).unwrap());
    for kind in kinds {
        let crd = serde_json::to_value(api::crd::crd(kind)?)?;
        bed.server.apply_crds(&[with_one_version(&crd, |version| version["name"] == "v1beta1")]).await?;
    }
    let create = async |kind: &Kind, name: String, spec| {
        let object = serde_json::from_value(object(kind.kind, V1Beta1, &name, &spec))?;
        let api = bed.api(&kind.api_version(V1Beta1), kind.kind, kind.plural, "default");
        anyhow::Ok(api.create(&PostParams::default(), &object).await.map(drop)?)
    };
    let reference = json!({"clusterRef": {"name": "c", "namespace": "default"}});
    let requests = (0..count).map(|number| create(kinds[0], format!("request-{number}"), reference.clone()));
    stream::iter(requests).buffer_unordered(8).try_collect::<()>().await?;
    create(kinds[1], "c".into(), json!({"kineDataSourceSecretName": "s", "controllerPlaneFlags": []}))
        .await?;

    let this = Installation::on(bed, &[Bundle::Standalone]).await?;
    let stored = |crd| this.kubectl(&["get", "crd", crd, "-o", "jsonpath={.status.storedVersions}"]);
    let first = this.manager(Bundle::Standalone, &[]).await?;
    // The time limit of each wait is for a few hundred objects.
    let until_pending = async |manager: &crate::bed::Manager, most: u16, least: f64| {
        let is_below = || async {
            Ok(manager.metric(PENDING).await?.is_some_and(|it| (least..=most.into()).contains(&it)))
        };
        eventually("objects are rewritten", is_below).await
    };
    until_pending(&first, count - 300, 1.0).await?;
    drop(first);
    assert_eq!(stored(CRD)?, r#"["v1beta1","v1beta2"]"#);
    let second = this.manager(Bundle::Standalone, &[]).await?;
    // The gauge is 0 until the objects are listed.
    until_pending(&second, count, 1.0).await?;
    for left in (0..count).step_by(250).rev() {
        until_pending(&second, left, 0.0).await?;
    }
    eventually("the CRD says so", || async { Ok(stored(CRD)? == r#"["v1beta2"]"#) }).await?;
    assert_eq!(stored("clusters.k0smotron.io")?, r#"["v1beta2"]"#);
    drop(second);

    for (kind, count) in kinds.into_iter().zip([count, 1]) {
        let api = this.api(kind.kind, V1Beta2, "default");
        let all = api.list(&ListParams::default()).await?;
        assert_eq!(
            all.iter().filter(|object| object.metadata.generation == Some(1)).count(),
            usize::from(count)
        );
        // A single request for all of them could exceed the time limit of the API server.
        let delete = async |name: String| api.delete(&name, &DeleteParams::default()).await.map(drop);
        let deletions = all.iter().map(|object| delete(object.name_any()));
        stream::iter(deletions).buffer_unordered(8).try_collect::<()>().await?;
        assert!(api.list(&ListParams::default()).await?.items.is_empty());
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p_44_an_object_with_an_unknown_feature_is_not_rewritten() -> Result<()> {
    let (bed, kind) =
        (Bed::bare(ControlPlaneOptions::default()).await?, Kind::named("JoinTokenRequest").unwrap());
    let crd = serde_json::to_value(api::crd::crd(kind)?)?;
    bed.server.apply_crds(&[with_one_version(&crd, |version| version["name"] == "v1beta1")]).await?;
    let mut request =
        object(kind.kind, V1Beta1, "r", &json!({"clusterRef": {"name": "c", "namespace": "default"}}));
    request["metadata"]["annotations"] = json!({"k0smotron.io/features": "spec.future"});
    let former = bed.api(&kind.api_version(V1Beta1), kind.kind, kind.plural, "default");
    let created = former.create(&PostParams::default(), &serde_json::from_value(request.clone())?).await?;
    request["metadata"] = json!({"name": "plain"});
    let plain = former.create(&PostParams::default(), &serde_json::from_value(request)?).await?;

    let this = Installation::on(bed, &[Bundle::Standalone]).await?;
    let manager = this.manager(Bundle::Standalone, &[]).await?;
    let says_why = || async { Ok(manager.log().contains("default/r uses the unknown features spec.future")) };
    eventually("the log says why", says_why).await?;
    assert_eq!(former.get("r").await?.resource_version(), created.resource_version());
    assert_ne!(former.get("plain").await?.resource_version(), plain.resource_version());
    this.kubectl(&["annotate", CRD, "r", "k0smotron.io/give-up-features=spec.future"])?;
    let stored = || this.kubectl(&["get", "crd", CRD, "-o", "jsonpath={.status.storedVersions}"]);
    eventually("the migration ends", || async { Ok(stored()? == r#"["v1beta2"]"#) }).await
}
