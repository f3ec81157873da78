//! The slow tests find blocks of the manual by page and heading. This notices a lost one without a cluster.

use anyhow::Result;
use testbed::manual::Page;

const RUN: &str = "sh run";
const OTHER_YAML: &str = "yaml not-kubernetes";

/// The headings that the guides to infrastructure providers share.
const IN_EVERY_CLOUD: &[&str] = &[
    "Install the providers",
    "Create a hosted cluster",
    "Create a cluster on machines",
    "Get the kubeconfig",
    "Scale a hosted cluster",
    "Scale a cluster on machines",
    "Upgrade a hosted cluster",
    "Upgrade a cluster on machines",
    "Correct an image",
    "Replace a machine",
    "Delete the cluster",
];

/// Page, kind of block, and headings.
const USED: &[(&str, &str, &[&str])] = &[
    ("README.md", RUN, &["Install it in your cluster", "Create a cluster from a class"]),
    ("README.md", RUN, &["Give each CI job a cluster"]),
    ("docs/adoption.md", RUN, &["Import the keys", "Read the report", "Confirm"]),
    ("docs/adoption.md", "yaml", &["Describe the cluster", "Describe each host"]),
    ("docs/audit.md", "yaml", &["Rules"]),
    ("docs/aws.md", RUN, IN_EVERY_CLOUD),
    ("docs/aws.md", RUN, &["Add a machine pool", "Upgrade a machine pool"]),
    ("docs/backup-and-move.md", RUN, &["Moving a hosted cluster with its data", "In the target"]),
    ("docs/backup-and-move.md", RUN, &["Saving with Velero", "Restoring with Velero"]),
    ("docs/backup.md", RUN, &["Setup"]),
    ("docs/certificates.md", RUN, &["New CAs"]),
    ("docs/certificates.md", "text", &["New CAs"]),
    ("docs/cluster-classes.md", "yaml", &["Safeguards"]),
    ("docs/controller-failures.md", RUN, &["Lost quorum"]),
    ("docs/deletion-protection.md", RUN, &["After a refused prune"]),
    ("docs/encryption.md", RUN, &["Removing old keys"]),
    ("docs/gitops.md", OTHER_YAML, &["Installing with Flux", "Clusters with Flux"]),
    ("docs/migrate-from-go.md", RUN, &["Check", "Switch", "Verify", "Go back"]),
    ("docs/production.md", RUN, &["Create it", "Lose the data", "Get it back"]),
    ("docs/production.md", "text", &["Lose the data", "Get it back"]),
    ("docs/production.md", "yaml", &["Create it"]),
    ("docs/release-files.md", RUN, &["The plugin archive", "With kubectl", "With kustomize", "With Helm"]),
    ("docs/release-files.md", RUN, &["With clusterctl", "Only the control plane provider"]),
    ("docs/release-files.md", RUN, &["With the Cluster API operator", "Without a network"]),
    ("docs/release-files.md", RUN, &["The provider chart"]),
    ("docs/gitops.md", OTHER_YAML, &["Clusters as HelmReleases"]),
    ("docs/restore-machines.md", RUN, &["Take a backup", "Bring back the keys", "Replace the data"]),
    ("docs/restore.md", RUN, &["From the bucket alone"]),
    ("docs/restore.md", "text", &["From the bucket alone"]),
    ("docs/security.md", "yaml", &["OIDC", "Hosted control planes"]),
    ("docs/security.md", OTHER_YAML, &["Control planes on machines"]),
    ("docs/tutorials/ci-jobs.md", RUN, &["An account for the jobs", "The job", "Workers and your own image"]),
    ("docs/tutorials/ci-jobs.md", RUN, &["The class and the Role", "The pipeline"]),
    ("docs/tutorials/ci-jobs.md", OTHER_YAML, &["GitHub Actions", "GitLab CI"]),
    ("docs/tutorials/first-cluster.md", RUN, &["Create a cluster", "Use it", "Look at it", "Delete it"]),
    ("docs/vsphere.md", RUN, IN_EVERY_CLOUD),
    ("docs/vsphere.md", RUN, &["Define the zones"]),
];

#[test]
fn the_manual_has_each_block_that_a_slow_test_uses() -> Result<()> {
    for (path, kind, headings) in USED {
        let blocks = Page::read(path)?.blocks;
        for heading in *headings {
            assert!(
                blocks.iter().any(|it| it.kind == *kind && it.heading == *heading),
                "{path} has no {kind:?} under {heading:?}; restore it, or change this list and its test in e2e/tests"
            );
        }
    }
    Ok(())
}

/// A new heading between two blocks would otherwise take the second one out of its test.
#[test]
fn each_block_that_is_marked_to_run_is_listed() -> Result<()> {
    for Page { path, blocks, .. } in Page::all()? {
        for heading in blocks.iter().filter(|it| it.kind == RUN).map(|it| it.heading.as_str()) {
            assert!(
                USED.iter().any(|(page, kind, all)| *page == path && *kind == RUN && all.contains(&heading)),
                "{path} has {RUN:?} under {heading:?}; run it in a test and list it here, or mark it \"sh\""
            );
        }
    }
    Ok(())
}
