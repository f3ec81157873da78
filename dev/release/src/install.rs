//! The files with which k0smotron is installed by kubectl and kustomize.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use crate::{Files, REPOSITORY, TAG, source};

/// A manager program, and the image in which it is published.
#[derive(Clone, Copy, Debug)]
pub struct Manager<'a> {
    /// The program must run on this computer.
    pub program: &'a Path,
    /// The name with its tag.
    pub image: &'a str,
}

impl Manager<'_> {
    /// The objects of an installation, as YAML.
    pub fn bundle(self, name: &str) -> Result<String> {
        let bundle = self.prints(&["bundle", name, "--image", self.image])?;
        let Some(repository) = self.k0s_images() else { return Ok(bundle) };
        with_k0s_images(name, &bundle, &repository)
    }

    /// The repository that the workflow `k0s-image` fills. No other image of the manager has one beside it.
    fn k0s_images(self) -> Option<String> {
        let published = REPOSITORY.replace("https://github.com", "ghcr.io").to_lowercase();
        (self.image == format!("{published}:{TAG}")).then(|| format!("{published}/k0s-unpacked"))
    }

    fn prints(self, args: &[&str]) -> Result<String> {
        let program = self.program.display();
        let out = Command::new(self.program)
            .args(args)
            .output()
            .with_context(|| format!("cannot run {program}"))?;
        ensure!(
            out.status.success(),
            "{program} {}: {}",
            args.join(" "),
            String::from_utf8_lossy(&out.stderr)
        );
        Ok(String::from_utf8(out.stdout)?)
    }
}

/// Makes this repository the default of the manager for control planes.
fn with_k0s_images(name: &str, bundle: &str, repository: &str) -> Result<String> {
    const SETTING: &str = "K0SMOTRON_UNPACKED_K0S_IMAGE";
    const NEXT_VARIABLE: &str = "        - name: POD_NAMESPACE\n";
    let (old, new) = match name {
        "control-plane" => (format!("{SETTING}:=\"\"}}"), format!("{SETTING}:={repository}}}")),
        "all" | "standalone" => (
            NEXT_VARIABLE.to_owned(),
            format!("        - name: {SETTING}\n          value: {repository}\n{NEXT_VARIABLE}"),
        ),
        _ => return Ok(bundle.to_owned()),
    };
    ensure!(bundle.matches(&old).count() == 1, "the bundle {name} must have {old:?} once");
    Ok(bundle.replace(&old, &new))
}

/// All of them, and the list of images.
pub fn files(manager: Manager) -> Result<Files> {
    let mut all = Files::default();
    all.add("install.yaml", manager.bundle("all")?);
    all.add("install-standalone.yaml", manager.bundle("standalone")?);
    // The name under which the Go implementation has published it.
    all.add("install-extension-webhook.yaml", manager.bundle("runtime-extension")?);
    all.add("crds.yaml", manager.prints(&["crds"])?);
    all.copy("kustomization.yaml", &source("install/all/kustomization.yaml"))?;
    all.add("images.txt", format!("{}\n{}", manager.image, manager.prints(&["images"])?));
    Ok(all)
}

#[test]
fn h143_only_the_published_bundles_name_the_recommended_image() -> Result<()> {
    let repository = |image| Manager { program: Path::new("manager"), image }.k0s_images();
    assert_eq!(repository("example.com/k0smotron:v3"), None);
    let standalone = std::fs::read_to_string(source("install/standalone/install-standalone.yaml"))?;
    let published =
        standalone.lines().find_map(|it| it.trim().strip_prefix("image: ghcr.io")).context("no image")?;
    let published = format!("ghcr.io{published}");
    let repository = repository(&published).context("the published image has no k0s images")?;
    for (name, file) in [
        ("standalone", "install/standalone/install-standalone.yaml"),
        ("all", "install/all/install.yaml"),
        ("control-plane", "clusterctl/control-plane-components.yaml"),
    ] {
        let bundle = with_k0s_images(name, &std::fs::read_to_string(source(file))?, &repository)?;
        let deployment = bundle.split("\n---\n").find(|it| it.lines().any(|line| line == "kind: Deployment"));
        let deployment: serde_json::Value = serde_saphyr::from_str(deployment.context("no Deployment")?)?;
        let variables = &deployment["spec"]["template"]["spec"]["containers"][0]["env"];
        assert!(variables.to_string().contains("/k0s-unpacked"), "{name}: {variables}");
    }
    Ok(())
}
