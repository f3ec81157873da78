//! What users see: the output of `clusterctl describe cluster`, and the columns of `kubectl get`.

use anyhow::{Context, Result, ensure};
use e2e::demo::Demo;
use testbed::cluster_api::clusterctl;

use crate::support::{TestRun, eventually, kubectl};

const KINDS: [&str; 5] =
    ["k0smotroncontrolplane", "clusters.k0smotron.io", "k0sworkerconfig", "remotemachine", "remotecluster"];
/// The columns that must be empty for the first cluster: it uses no pool of hosts, has no backups, and nothing is wrong.
const EMPTY: [&str; 4] = ["POOL", "BACKUP", "STALLED", "MESSAGE"];

/// For a cluster that is ready. Cluster API reads our objects after we have written them, so its lines may change a
/// moment later.
pub async fn clusterctl_shows_all_objects_available(run: &TestRun, demo: &Demo) -> Result<()> {
    eventually("clusterctl describe shows every object Ready or Available", || async {
        let tree = clusterctl(&run.bed.cluster, &["describe", "cluster", &demo.name, "-n", &demo.namespace])?;
        let objects: Vec<&str> = tree.lines().filter(|line| line.contains('/')).collect();
        ensure!(
            objects.len() >= 4,
            "cluster, control plane, infrastructure and worker are not all in\n{tree}"
        );
        ensure!(
            objects.iter().all(|line| line.contains(" True ")),
            "not all objects are Ready or Available:\n{tree}"
        );
        Ok(true)
    })
    .await
}

pub async fn clusterctl_and_kubectl_show_a_healthy_cluster(run: &TestRun, demo: &Demo) -> Result<()> {
    clusterctl_shows_all_objects_available(run, demo).await?;
    for kind in KINDS {
        let table = kubectl(&run.kubeconfig(), &["get", kind, "-n", &demo.namespace, "-o", "wide"]).await?;
        let (header, rows) = table.split_once('\n').context("the table is empty")?;
        let columns = starts(header);
        ensure!(columns.len() > 2, "{kind} has no columns of its own: {header}");
        // Other scenarios create their objects meanwhile.
        let rows: Vec<_> = rows.lines().filter(|row| row.starts_with(&demo.name)).collect();
        ensure!(!rows.is_empty(), "{} has no {kind}:\n{table}", demo.name);
        for row in rows {
            for (index, start) in columns.iter().enumerate() {
                let end = columns.get(index + 1).copied();
                let (title, cell) = (cut(header, *start, end), cut(row, *start, end));
                let filled = !cell.is_empty() && !cell.starts_with('<');
                ensure!(filled != EMPTY.contains(&title), "column {title} of {kind} has {cell:?}:\n{table}");
            }
        }
    }
    run.log("clusterctl describe shows all Ready or Available, and the columns of kubectl get agree");
    Ok(())
}

/// The positions at which the columns of a table begin. Titles may contain single spaces.
fn starts(header: &str) -> Vec<usize> {
    let bytes = header.as_bytes();
    let begins = |at: &usize| bytes[*at] != b' ' && (*at == 0 || bytes[..*at].ends_with(b"   "));
    (0..bytes.len()).filter(begins).collect()
}

fn cut(line: &str, start: usize, end: Option<usize>) -> &str {
    let end = end.unwrap_or(line.len()).min(line.len());
    line.get(start..end).unwrap_or_default().trim()
}
