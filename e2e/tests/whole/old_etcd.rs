//! The etcd of Go 2.0.4 grows, and goes up two minor versions (K0S-34, K0S-35).
//!
//! Scenario `old-etcd`: etcd 3.5.13 is held back, and reaches 3.7 through a later 3.5 and 3.6.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::writer::Writer;
use serde_json::json;
use testbed::tools::{self, Tool};

use crate::support::{CLUSTER, TestRun, WITHOUT_NODES, answer, hosted, hosted_ready, pods, workload_client};

pub const NAME: &str = "old-etcd";

pub async fn is_held_back_until_a_later_patch_has_repaired_its_members(run: &TestRun) -> Result<()> {
    let folder = |variable: &str| {
        let folder = std::env::var_os(variable).map(PathBuf::from);
        let folder = folder.with_context(|| format!("set {variable} to the folder of that etcd release"))?;
        import(run, &["etcd", "etcdctl", "etcdutl"].map(|name| folder.join(name)))
    };
    let (old, repairing) = (folder("ETCD_3_5_13")?, folder("ETCD_3_5_LATEST")?);
    let built = |etcd, etcdctl, etcdutl| {
        import(run, &[tools::path(etcd)?, tools::path(etcdctl)?, tools::path(etcdutl)?])
    };
    let next = built(Tool::Etcd, Tool::Etcdctl, Tool::Etcdutl)?;
    let newest = built(Tool::HostedEtcd, Tool::HostedEtcdctl, Tool::HostedEtcdutl)?;
    let apply = async |image: &str, members: usize| {
        let etcd = json!({"image": image, "replicas": members, "autoDeletePVCs": true});
        let spec = json!({"version": run.version(), "controlPlaneFlags": [WITHOUT_NODES], "storage": {"etcd": etcd}});
        run.apply(&[hosted(NAME, &spec)]).await
    };
    apply(&old, 1).await?;
    all_run(run, &old, 1).await?;
    let writer = Writer::with_pause(workload_client(run, NAME).await?, Duration::from_millis(500));
    apply(&old, 3).await?;
    all_run(run, &old, 3).await?;

    apply(&next, 3).await?;
    let parts = ["3.5.26", api::records::ALLOW_UNSAFE_UPDATE];
    run.log(&run.until_condition(CLUSTER, NAME, "ControlPlaneUpToDate", "UpgradeBlocked", &parts).await?);
    all_run(run, &old, 3).await?;
    for image in [&repairing, &next, &newest] {
        apply(image, 3).await?;
        all_run(run, image, 3).await?;
    }
    let (written, gap) = writer.stop(workload_client(run, NAME).await?).await?;
    run.log(&format!("{NAME}: {written} acknowledged writes, none lost; longest gap {gap:.1} s"));
    run.delete(CLUSTER, NAME).await
}

/// Imports an image with etcd, etcdctl and etcdutl, and returns its name.
fn import(run: &TestRun, programs: &[PathBuf; 3]) -> Result<String> {
    let printed = testbed::run::run(&programs[0], &["--version"])?;
    let version = printed.split_whitespace().nth(2).context("etcd prints no version")?;
    // The name of the default image would count as unset (H-1).
    let name = format!("testbed.local/etcd:v{version}");
    let mut image = e2e::images::with_busybox(&name)?.user("1001:1001");
    for program in programs {
        let target = Path::new("/usr/local/bin").join(program.file_name().context("no program")?);
        image = image.file(program, &target.to_string_lossy(), 0o755);
    }
    run.bed.cluster.import(&image.build_cached()?).map(|()| name)
}

async fn all_run(run: &TestRun, image: &str, members: usize) -> Result<()> {
    answer(&format!("{members} members run {image}"), || async {
        let specs = pods(run, NAME).await?.into_iter().filter_map(|pod| pod.spec);
        let found = specs.filter(|spec| spec.containers[0].image.as_deref() == Some(image)).count();
        ensure!(found == members, "{found} do");
        Ok(())
    })
    .await?;
    hosted_ready(run, NAME, 1, members).await?;
    run.log(&format!("{NAME}: {members} members run {image}"));
    Ok(())
}
