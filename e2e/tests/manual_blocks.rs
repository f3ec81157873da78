//! The slow tests find blocks of the manual by page and heading. This notices a lost one without a cluster.

use anyhow::Result;
use testbed::manual::Page;

const RUN: &str = "sh run";
const OTHER_YAML: &str = "yaml not-kubernetes";
const TEAMS: &str = "docs/start/teams.md";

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
    ("docs/machines/adoption.md", RUN, &["Import the keys", "Read the report", "Confirm"]),
    ("docs/machines/adoption.md", "yaml", &["Describe the cluster", "Describe each host"]),
    ("docs/operate/access.md", "yaml", &["Rules"]),
    ("docs/providers/aws.md", RUN, IN_EVERY_CLOUD),
    ("docs/providers/aws.md", RUN, &["Add a machine pool", "Upgrade a machine pool"]),
    ("docs/operate/move.md", RUN, &["Moving a hosted cluster with its data", "In the target"]),
    ("docs/operate/move.md", RUN, &["Saving with Velero", "Restoring with Velero"]),
    ("docs/operate/backups.md", RUN, &["Setup"]),
    ("docs/operate/keys.md", RUN, &["New CAs"]),
    ("docs/operate/keys.md", "text", &["New CAs"]),
    ("docs/machines/cluster-classes.md", "yaml", &["Safeguards"]),
    ("docs/recover/controllers.md", RUN, &["Lost quorum"]),
    ("docs/operate/gitops.md", RUN, &["After a refused prune"]),
    ("docs/operate/keys.md", RUN, &["Removing old keys"]),
    ("docs/operate/gitops.md", OTHER_YAML, &["Installing with Flux", "Clusters with Flux"]),
    ("docs/install/from-go.md", RUN, &["Check", "Switch", "Verify", "Go back"]),
    ("docs/start/production.md", RUN, &["Create it", "Lose the data", "Get it back"]),
    ("docs/start/production.md", "text", &["Lose the data", "Get it back"]),
    ("docs/start/production.md", "yaml", &["Create it"]),
    (
        "docs/install/release-files.md",
        RUN,
        &["The plugin archive", "With kubectl", "With kustomize", "With Helm"],
    ),
    ("docs/install/release-files.md", RUN, &["With clusterctl", "Only the control plane provider"]),
    ("docs/install/release-files.md", RUN, &["With the Cluster API operator", "Without a network"]),
    ("docs/install/release-files.md", RUN, &["The provider chart"]),
    ("docs/operate/gitops.md", OTHER_YAML, &["Clusters as HelmReleases"]),
    ("docs/recover/restore.md", RUN, &["Take a backup", "Bring back the keys", "Replace the data"]),
    ("docs/recover/restore.md", RUN, &["From the bucket alone"]),
    ("docs/recover/restore.md", "text", &["From the bucket alone"]),
    ("docs/operate/access.md", "yaml", &["OIDC", "Hosted control planes"]),
    ("docs/operate/access.md", OTHER_YAML, &["Control planes on machines"]),
    ("docs/start/ci-jobs.md", RUN, &["An account for the jobs", "The job", "Workers and your own image"]),
    ("docs/start/ci-jobs.md", RUN, &["The class and the Role", "The pipeline"]),
    ("docs/start/ci-jobs.md", OTHER_YAML, &["GitHub Actions", "GitLab CI"]),
    ("docs/start/quickstart.md", RUN, &["Create a cluster", "Use it", "Look at it", "Delete it"]),
    (TEAMS, RUN, &["Set up the platform", "Onboard a team", "Create a cluster", "Change all clusters"]),
    (TEAMS, RUN, &["Sleep at night", "Bring back one namespace", "Maintain a host"]),
    (TEAMS, RUN, &["Pass a host to another team", "Offboard a team"]),
    (TEAMS, "json", &["Set up the platform", "Change all clusters"]),
    (TEAMS, "text", &["Create a cluster", "Bring back one namespace"]),
    (TEAMS, "yaml", &["Set up the platform", "Create a cluster"]),
    ("docs/providers/vsphere.md", RUN, IN_EVERY_CLOUD),
    ("docs/providers/vsphere.md", RUN, &["Define the zones"]),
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
