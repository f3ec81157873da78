//! Manifests for other infrastructure providers fit the CRDs that those publish.

use std::fs;
use std::path::Path;

use anyhow::Result;
use testbed::control_plane::ControlPlaneOptions;
use testbed::tools::{self, Files};

use crate::bed::Bed;

/// It belongs to the long run, because it downloads the providers' modules, and their CRDs are large.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_aws_example_and_the_docker_class_pass_a_strict_dry_run() -> Result<()> {
    if !testbed::is_long_run() {
        return Ok(());
    }
    let bed = Bed::bare(ControlPlaneOptions::default()).await?;
    bed.server.apply_our_crds(&["k0smotroncontrolplanetemplates", "k0sworkerconfigtemplates"]).await?;
    let infrastructure = "config/crd/bases/infrastructure.cluster.x-k8s.io";
    for (module, prefix, plurals) in [
        (Files::ClusterApi, "core/config/crd/bases/cluster.x-k8s.io", ["clusters", "clusterclasses"]),
        (Files::AwsProvider, infrastructure, ["awsclustertemplates", "awsmachinetemplates"]),
        (
            Files::DockerProvider,
            &format!("infrastructure/docker/{infrastructure}"),
            ["devclustertemplates", "devmachinetemplates"],
        ),
    ] {
        for plural in plurals {
            let file = tools::files(module)?.join(format!("{prefix}_{plural}.yaml"));
            bed.server.apply_crds(&testbed::yaml::read(&file)?).await?;
        }
    }
    let dry_run = |text: &str| {
        let file = bed.server.dir().join("example.yaml");
        fs::write(&file, text)?;
        bed.server.kubectl(&[
            "apply",
            "--dry-run=server",
            "--validate=strict",
            "-f",
            &file.display().to_string(),
        ])
    };
    for (file, field) in [
        ("docs/examples/aws.yaml", "iamInstanceProfile"),
        ("templates/clusterclass-k0smotron-docker.yaml", "customImage"),
    ] {
        let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file))?;
        dry_run(&text)?;
        let refusal = dry_run(&text.replace(&format!("{field}:"), "misspelt:")).unwrap_err().to_string();
        assert!(refusal.contains("unknown field") && refusal.contains("misspelt"), "{refusal}");
    }
    Ok(())
}
