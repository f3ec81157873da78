//! The manual agrees with the manager of `install.yaml`: its manifests are accepted, and it lists the metrics.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use anyhow::{Context as _, Result, ensure};
use manager::bundle::{self, Bundle, IMAGE};
use testbed::Port;
use testbed::control_plane::{ControlPlaneOptions, install_with_local_webhooks};
use testbed::manual::{GENERATED, Page, ensure_current};

use crate::bed::{Bed, Manager, account, eventually};
use crate::example_files::in_repository;

/// Features that always cause a warning: the text in a manifest, and a part of the warning.
const ALWAYS_WARNED: [(&str, &str); 2] = [
    ("platform: windows", "is experimental"),
    ("\n  role: controller", "a controller token gives access to the private key"),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p_38_its_manifests_pass_a_strict_dry_run_and_its_page_of_metrics_is_current() -> Result<()> {
    let (bed, port) = (Bed::bare(ControlPlaneOptions::default()).await?, Port::reserve()?);
    bed.install_cluster_api().await?;
    bed.server.apply_crds(&testbed::cluster_api::crds_of(&["machinedeployments", "clusterclasses"])?).await?;
    install_with_local_webhooks(&bed.admin, &bundle::objects(Bundle::Everything, IMAGE)?, port.number())
        .await?;
    let port = format!("--webhook-port={}", port.number());
    let manager =
        bed.manager("all", Bundle::Everything, &["--insecure-diagnostics", "--leader-elect", &port])?;
    manager.until_ready().await?;
    for controller in
        ["cluster", "k0scontrolplane", "k0sworkerconfig", "remotemachine", "hosted-backup-schedule"]
    {
        let runs = format!("controller_runtime_max_concurrent_reconciles{{controller=\"{controller}\"}}");
        eventually(&format!("{controller} runs"), || async { Ok(manager.metric(&runs).await?.is_some()) })
            .await?;
    }

    let blocks = |page: Page| {
        let manifests = page.blocks.into_iter().filter(|block| ["yaml", "yml"].contains(&&*block.kind));
        manifests.map(move |block| (format!("{}, under \"{}\"", page.path, block.heading), block.text))
    };
    let manifests: Vec<_> = Page::all()?.into_iter().flat_map(blocks).collect();
    for (place, text) in &manifests {
        let result = dry_run(&bed, text);
        if let Some((_, warning)) = ALWAYS_WARNED.into_iter().find(|&(feature, _)| text.contains(feature)) {
            let answer = format!("{:#}", result.err().with_context(|| format!("{place}: no warning"))?);
            // kubectl counts the warnings only if nothing was refused.
            ensure!(answer.contains(warning) && answer.contains(" 1 warning received"), "{place}: {answer}");
        } else {
            result.with_context(|| place.clone())?;
        }
    }
    let (_, one) = manifests.iter().find(|(_, text)| text.contains("\nspec:\n  ")).context("no manifests")?;
    let refusal =
        dry_run(&bed, &one.replace("\nspec:\n", "\nspec:\n  misspelt: 1\n")).unwrap_err().to_string();
    ensure!(refusal.contains("misspelt"), "{refusal}");

    let released = in_repository("crates/manager/tests/released").display().to_string();
    bed.server.kubectl(&["create", "--dry-run=server", "--validate=strict", "-f", &released])?;
    an_overlay_sets_image_and_user(&bed)?;

    ensure_current("docs/reference/metrics.md", &page_of_metrics(&manager).await?)?;
    assert_eq!(bed.forbidden(&account(Bundle::Everything))?, Vec::<String>::new());
    Ok(())
}

fn an_overlay_sets_image_and_user(bed: &Bed) -> Result<()> {
    let overlay = tempfile::tempdir()?;
    std::os::unix::fs::symlink(in_repository("install"), overlay.path().join("install"))?;
    let (name, _) = IMAGE.rsplit_once(':').context("no tag")?;
    let text = format!(
        "resources: [install/standalone]\ncomponents: [install/fixed-user]\nimages: [{{name: {name}, newName: mirror/k}}]"
    );
    std::fs::write(overlay.path().join("kustomization.yaml"), text)?;
    let built = bed.server.kubectl(&["kustomize", &overlay.path().display().to_string()])?;
    for line in [" image: mirror/k:v", " runAsUser: 65532", " readOnlyRootFilesystem: true"] {
        ensure!(built.contains(line), "the manager lacks {line}");
    }
    Ok(())
}

/// A warning counts as a refusal, because admission only warns about errors that earlier releases have admitted.
fn dry_run(bed: &Bed, text: &str) -> Result<String> {
    let file = bed.server.dir().join("block.yaml").display().to_string();
    std::fs::write(&file, text)?;
    bed.server.kubectl(&[
        "create",
        "--dry-run=server",
        "--validate=strict",
        "--warnings-as-errors",
        "-f",
        &file,
    ])
}

async fn page_of_metrics(manager: &Manager) -> Result<String> {
    let text = manager.ask(None, "GET", "/metrics", "").await?.body;
    let of = |comment| text.lines().filter_map(|line| line.strip_prefix(comment)?.split_once(' ')).collect();
    let (help, types): (BTreeMap<_, _>, BTreeMap<_, _>) = (of("# HELP "), of("# TYPE "));
    let mut page = format!(
        "{GENERATED}\n\n# Metrics\n\nA manager serves them at `/metrics` on port 8080 of the Service `k0smotron-metrics-service`, \
         over TLS, to those\nwho have the ClusterRole `k0smotron-metrics-reader`. With clusterctl, both names end in that of the \
         provider.\n\n| name | type | meaning |\n|---|---|---|\n"
    );
    for (name, meaning) in help {
        writeln!(page, "| `{name}` | {} | {meaning} |", types[name])?;
    }
    Ok(page)
}
