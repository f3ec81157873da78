//! Prints where the fixtures that CI uses differ in shape from what Go has created.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use takeover_fixtures::GoCluster;

use crate::support::{CLUSTER, HOSTED_CONTROL_PLANE, TestRun, name, objects_of};

const APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";
/// Fields that the API server fills in.
const FROM_THE_SERVER: &str = "status uid resourceVersion generation creationTimestamp clusterIPs ipFamilies ipFamilyPolicy \
    internalTrafficPolicy externalTrafficPolicy sessionAffinity protocol imagePullPolicy terminationMessagePath \
    terminationMessagePolicy terminationGracePeriodSeconds dnsPolicy restartPolicy schedulerName defaultMode revisionHistoryLimit";

pub async fn compare(run: &TestRun) -> Result<()> {
    let real =
        objects_of(run, "clusters.k0smotron.io,statefulsets,services,configmaps,secrets,ingresses,cronjobs")
            .await?;
    let mut lines = BTreeSet::new();
    for object in [
        run.list(CLUSTER, "!cluster.x-k8s.io/cluster-name").await?,
        run.list(HOSTED_CONTROL_PLANE, "").await?,
    ]
    .concat()
    {
        let cluster = name(&object);
        let applied: Value =
            serde_json::from_str(object["metadata"]["annotations"][APPLIED].as_str().context(APPLIED)?)?;
        let mut fixture = GoCluster::new(&run.namespace, cluster, applied["spec"].clone());
        if applied["kind"] == HOSTED_CONTROL_PLANE.2 {
            fixture = fixture.under_control_plane();
        }
        if applied["metadata"]["labels"].is_object() {
            fixture = fixture.labels(applied["metadata"]["labels"].clone());
        }
        let real = real.values().filter(|it| name(it).split('-').any(|word| word == cluster));
        let (real, ours) = (shape(real, cluster), shape(&fixture.objects()?, cluster));
        ensure!(!real.is_disjoint(&ours), "{cluster} has nothing in common with its fixture");
        for (side, one, other) in [("only Go", &real, &ours), ("only the fixtures", &ours, &real)] {
            let is_outermost =
                |path: &&Vec<String>| path.len() == 1 || other.contains(&path[..path.len() - 1]);
            lines.extend(
                one.difference(other).filter(is_outermost).map(|path| format!("{side}: {}", path.join("."))),
            );
        }
    }
    run.log(&format!("differences in shape:\n{}", Vec::from_iter(lines).join("\n")));
    Ok(())
}

/// The paths of all fields. List items go by name, and the cluster's name is left out so that equal lines merge.
fn shape<'a>(objects: impl IntoIterator<Item = &'a Value>, cluster: &str) -> BTreeSet<Vec<String>> {
    let mut all = BTreeSet::new();
    let mut open: Vec<_> = objects
        .into_iter()
        .map(|it| (vec![format!("{} {}", it["kind"].as_str().unwrap(), name(it))], it))
        .collect();
    while let Some((path, value)) = open.pop() {
        let fields = value.as_object().into_iter().flatten().map(|(key, it)| (key.as_str(), it));
        let items = value.as_array().into_iter().flatten().filter_map(|it| Some((it["name"].as_str()?, it)));
        for (key, child) in fields.chain(items) {
            if key != APPLIED && !FROM_THE_SERVER.split(' ').any(|it| it == key) {
                open.push(([&path[..], &[key.to_owned()]].concat(), child));
            }
        }
        all.insert(path.iter().map(|it| it.replacen(cluster, "*", 1)).collect());
    }
    all
}
