//! The plug-in for each platform: archives, a manifest for krew, and the program under the name of the converter.

use std::path::Path;

use anyhow::Result;
use serde_json::json;

use crate::files::sha256;
use crate::{ADDRESS, Files, REPOSITORY, TAG, source};

const PROGRAM: &str = "kubectl-k0smotron";

/// System and architecture as Go calls them, and as `uname` does. With the latter in the name of the archive, the command
/// that installs it is the same everywhere.
const PLATFORMS: [(&str, &str, &str); 5] = [
    ("linux", "amd64", "Linux-x86_64"),
    ("linux", "arm64", "Linux-aarch64"),
    ("darwin", "amd64", "Darwin-x86_64"),
    ("darwin", "arm64", "Darwin-arm64"),
    ("windows", "amd64", "Windows-x86_64"),
];

/// For those platforms that have a folder in `dist/programs`.
pub fn files(dist: &Path) -> Result<Files> {
    let (mut all, mut platforms) = (Files::default(), Vec::new());
    for (os, arch, uname) in PLATFORMS {
        let folder = dist.join(format!("programs/{os}-{arch}"));
        if !folder.exists() {
            continue;
        }
        let ending = if os == "windows" { ".exe" } else { "" };
        let (program, mut content) = (format!("{PROGRAM}{ending}"), Files::default());
        content.copy(&program, &folder.join(&program))?;
        content.copy("LICENSE", &source("LICENSE"))?;
        for notices in [&format!("{PROGRAM}.licenses.txt"), "rust.licenses.html"] {
            content.copy(notices, &dist.join(notices))?;
        }
        let (name, archive) = (format!("{PROGRAM}-{uname}.tar.gz"), content.archive(&[&program])?);
        platforms.push(json!({
            "selector": {"matchLabels": {"os": os, "arch": arch}},
            "uri": format!("{ADDRESS}/{name}"), "sha256": sha256(&archive), "bin": program,
        }));
        all.add(&name, archive);
        all.add(&format!("convert-v1beta1-to-v1beta2-{os}-{arch}{ending}"), content.get(&program)?);
    }
    let manifest = json!({
        "apiVersion": "krew.googlecontainertools.github.com/v1alpha2", "kind": "Plugin",
        "metadata": {"name": "k0smotron"},
        "spec": {
            "version": TAG, "homepage": REPOSITORY,
            "shortDescription": "Create, explain, open and delete k0s clusters",
            "platforms": platforms,
        },
    });
    all.add("krew.yaml", serde_saphyr::to_string(&manifest)?);
    Ok(all)
}

#[test]
fn each_platform_that_was_built_gets_an_archive_and_an_entry_for_krew() -> Result<()> {
    let (dist, mut built) = (tempfile::tempdir()?, Files::default());
    for name in [
        "programs/windows-amd64/kubectl-k0smotron.exe",
        "kubectl-k0smotron.licenses.txt",
        "rust.licenses.html",
    ] {
        built.add(name, name);
    }
    built.write(dist.path())?;
    let all = files(dist.path())?;
    let krew: serde_json::Value = serde_saphyr::from_slice(all.get("krew.yaml")?)?;
    let [only] = krew["spec"]["platforms"].as_array().unwrap().as_slice() else { panic!("{krew}") };
    assert_eq!(only["sha256"], sha256(all.get("kubectl-k0smotron-Windows-x86_64.tar.gz")?));
    assert_eq!(only["bin"], "kubectl-k0smotron.exe");
    assert!(all.get("convert-v1beta1-to-v1beta2-windows-amd64.exe")?.ends_with(b".exe"));

    // A build that has failed must not lead to a release without its platform.
    std::fs::create_dir(dist.path().join("programs/darwin-arm64"))?;
    assert!(files(dist.path()).unwrap_err().to_string().contains("darwin-arm64"));
    Ok(())
}
