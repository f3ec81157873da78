//! A control plane that restarts on an empty volume keeps its Helm releases. It belongs to the long run, because it needs a
//! genuine k0s, and only versions before 1.36 are at risk.
//!
//! Scenario `charts`.

use std::time::Duration;

use anyhow::{Result, ensure};
use e2e::{images, machines};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Api, ResourceExt as _};
use serde_json::{Value, json};

use crate::support::{CLUSTER, POD, TestRun, answer, eventually, hosted, hosted_ready, workload_client};

pub const NAME: &str = "charts";

pub async fn survive_a_restart(run: &TestRun) -> Result<()> {
    let k0s = machines::previous_minor_version()?;
    ensure!(k0s.genuine(), "the stand-in installs no charts; set K0S_BINARY_PREVIOUS to a real k0s 1.35");
    images::import_k0s(&run.bed.cluster, &k0s)?;
    run.apply(&[chart(), cluster(&k0s.version, &["first"])]).await?;
    hosted_ready(run, NAME, 1, 1).await?;
    let maps = Api::<ConfigMap>::namespaced(workload_client(run, NAME).await?, "default");
    let installed = async |release: &str| {
        answer(&format!("release {release} is installed"), || async { Ok(maps.get(release).await?.uid()) })
            .await
    };
    let before = installed("first").await?;
    run.log(&format!("k0s {} has installed a chart", k0s.version));

    run.start_deletion(POD, &format!("kmc-{NAME}-0")).await?;
    hosted_ready(run, NAME, 1, 1).await?;
    // A second release shows that the new pod leads and applies its charts.
    run.apply(&[cluster(&k0s.version, &["first", "second"])]).await?;
    installed("second").await?;
    // k0s works on releases in any order.
    tokio::time::sleep(Duration::from_secs(10)).await;
    let after = maps.get_opt("first").await?.and_then(|map| map.uid());
    ensure!(after == before, "the restart has uninstalled the chart");

    run.apply(&[cluster(&k0s.version, &["second"])]).await?;
    eventually("a chart that is removed is uninstalled", || async {
        Ok(maps.get_opt("first").await?.is_none())
    })
    .await?;
    run.log("the release has survived a restart on an empty volume, and could be removed afterwards");
    run.delete(CLUSTER, NAME).await?;
    run.bed.cluster.kubectl(&["delete", "configmap", NAME]).map(drop)
}

/// The files of a chart that creates a ConfigMap with the name of its release.
fn chart() -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": NAME, "namespace": "default"}, "data": {
        "chart": "apiVersion: v2\nname: map\nversion: 1.0.0\n",
        "map": "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Release.Name }}\n",
    }})
}

fn cluster(version: &str, releases: &[&str]) -> Value {
    let chart =
        |name| json!({"name": name, "chartname": "/chart", "version": "1.0.0", "namespace": "default"});
    let helm = json!({"charts": releases.iter().map(chart).collect::<Value>()});
    let files = json!([{"key": "chart", "path": "Chart.yaml"}, {"key": "map", "path": "templates/map.yaml"}]);
    let spec = json!({
        "version": version, "storage": {"etcd": {"autoDeletePVCs": true}},
        "controlPlaneFlags": ["--disable-components=metrics-server"],
        "mounts": [{"path": "/chart", "configMap": {"name": NAME, "items": files}}],
        "k0sConfig": {"apiVersion": "k0s.k0sproject.io/v1beta1", "kind": "ClusterConfig", "spec": {"extensions": {"helm": helm}}},
    });
    hosted(NAME, &spec)
}
