//! One release begins a join of etcd, the growth of a volume and the creation of a Machine, and another completes them.

use anyhow::{Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};
use testbed::control_plane::apply;

use crate::bed::Bed;
use crate::hosted::{WITH_ETCD, WITH_VOLUME, data_volume};
use crate::managers::Release;
use crate::snapshot::Snapshot;

const SET: &str = "kmc-volume";
const HOLD: &str = "example.com/hold";

pub async fn are_completed_by_another_release(
    bed: &mut Bed,
    first: &Release,
    second: &Release,
) -> Result<()> {
    let before = bed.snapshot().await?;
    bed.etcds.ctl("kmc-members-etcd-0", &["put", "key", "kept"]).await?;
    begin(bed, first).await?;
    bed.manager.stop();
    let begun = bed.actors[0].objects.names("K0sControllerConfig").await?;

    // Only its record is left of the StatefulSet when the second manager starts.
    set_finalizers(bed, &[]).await?;
    ensure!(bed.world.api::<StatefulSet>().get_opt(SET).await?.is_none(), "{SET} still exists");
    bed.manager.start(&bed.world, second).await?;
    bed.holds_etcd = false;
    until_fields(
        bed,
        &[
            ("clusters", WITH_ETCD, "/status/etcd/replicas", json!(3)),
            ("clusters", WITH_ETCD, "/status/conditions/EtcdHealthy/reason", json!("AllMembersHealthy")),
            (
                "statefulsets",
                SET,
                "/spec/volumeClaimTemplates/0/spec/resources/requests/storage",
                json!("2Gi"),
            ),
            ("persistentvolumeclaims", "data-kmc-volume-0", "/status/capacity/storage", json!("2Gi")),
            ("k0scontrolplanes", "cp", "/status/upToDateReplicas", json!(3)),
        ],
    )
    .await?;
    bed.settles().await?;

    ensure!(
        bed.etcds.ctl("kmc-members-etcd-2", &["get", "key"]).await?.contains("kept"),
        "etcd has lost its data"
    );
    let machines = bed.actors[0].objects.names("Machine").await?;
    ensure!(begun.iter().all(|name| machines.contains(name)), "{begun:?} have become {machines:?}");
    ensure!(bed.actors[0].hosts.len() == 3, "too many Machines were created: {:?}", bed.actors[0].hosts);
    let after = bed.snapshot().await?;
    for (id, object) in
        before.iter().filter(|(id, _)| ["pods", "machines", "persistentvolumeclaims"].contains(&&*id.0))
    {
        let stays = after.get(id).is_some_and(|it| it["metadata"]["uid"] == object["metadata"]["uid"]);
        ensure!(stays, "{id:?} was replaced");
    }
    eprintln!("the {} manager has completed what the {} one began", second.name, first.name);
    Ok(())
}

/// Each operation is held in its middle: the learner does not start, the deleted StatefulSet stays, and the manager may
/// create the config of a Machine but not the Machine, until the next bundle is installed.
async fn begin(bed: &mut Bed, release: &Release) -> Result<()> {
    let mut roles: Vec<_> = release.bundle.iter().filter(|it| it["kind"] == "ClusterRole").cloned().collect();
    for rule in roles.iter_mut().filter_map(|it| it.get_mut("rules")?.as_array_mut()).flatten() {
        if rule["resources"].as_array().is_some_and(|all| all.contains(&json!("machines"))) {
            rule["verbs"].as_array_mut().unwrap().retain(|verb| verb != "create");
        }
    }
    apply(&bed.world.admin, &roles).await?;
    bed.holds_etcd = true;
    set_finalizers(bed, &[HOLD]).await?;
    bed.world.patch(WITH_ETCD, json!({"spec": {"storage": {"etcd": {"replicas": 3}}}})).await?;
    bed.world.patch(WITH_VOLUME, json!({"spec": {"persistence": data_volume("2Gi")}})).await?;
    until_fields(
        bed,
        &[
            ("clusters", WITH_ETCD, "/status/etcd/members/1/learner", json!(true)),
            ("statefulsets", SET, "/metadata/deletionGracePeriodSeconds", json!(0)),
            ("statefulsets", SET, "/metadata/finalizers", json!([HOLD])),
        ],
    )
    .await?;
    let position = bed.audit_position()?;
    bed.actors[0].objects.patch("K0sControlPlane", "cp", json!({"spec": {"replicas": 3}})).await?;
    bed.until(async |bed| {
        let is_held =
            bed.writes_since(&position)?.iter().any(|it| it.resource == "machines" && it.code == 403)
                && bed.actors[0].objects.names("K0sControllerConfig").await?.len() == 2;
        Ok(if is_held { Vec::new() } else { vec!["the second Machine is not being created".to_owned()] })
    })
    .await
}

async fn set_finalizers(bed: &Bed, finalizers: &[&str]) -> Result<()> {
    let patch = Patch::Merge(json!({"metadata": {"finalizers": finalizers}}));
    bed.world.api::<StatefulSet>().patch(SET, &PatchParams::default(), &patch).await?;
    Ok(())
}

/// Plural, name, JSON pointer and value.
type Field = (&'static str, &'static str, &'static str, Value);

async fn until_fields(bed: &mut Bed, fields: &[Field]) -> Result<()> {
    let has = |all: &Snapshot, (plural, name, pointer, value): &Field| {
        all.iter()
            .any(|(id, object)| id.0 == *plural && id.2 == *name && object.pointer(pointer) == Some(value))
    };
    bed.until(async |bed| {
        let all = bed.snapshot().await?;
        Ok(fields.iter().filter(|it| !has(&all, it)).map(|it| format!("{it:?}")).collect())
    })
    .await
}
