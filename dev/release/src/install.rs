//! The files with which k0smotron is installed by kubectl and kustomize.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use crate::{Files, source};

/// A manager program, and the image in which it is published.
#[derive(Clone, Copy, Debug)]
pub struct Manager<'a> {
    /// It must run on this computer.
    pub program: &'a Path,
    /// The name with its tag.
    pub image: &'a str,
}

impl Manager<'_> {
    /// The objects of an installation, as YAML.
    pub fn bundle(self, name: &str) -> Result<String> {
        self.prints(&["bundle", name, "--image", self.image])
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
