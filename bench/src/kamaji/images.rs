//! The images of Kamaji's pods. They have the binaries that k0s carries, and no environment.

use std::fs::File;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use e2e::k0s::K0s;
use testbed::Cluster;
use testbed::image::ImageBuilder;
use testbed::registry::Registry;

/// A part of the name of each image.
pub const MARK: &str = "/bench-kamaji";
/// The programs of a control plane by their names in k0s, and the paths at which Kamaji's pods start them.
pub const PROGRAMS: [(&str, &str); 4] = [
    ("kube-apiserver", "/usr/local/bin/kube-apiserver"),
    ("kube-controller-manager", "/usr/local/bin/kube-controller-manager"),
    ("kube-scheduler", "/usr/local/bin/kube-scheduler"),
    ("konnectivity-server", "/proxy-server"),
];

/// A registry on the loopback interface, because Kamaji's pods ask for some images at each start.
pub struct Images {
    registry: Registry,
    folder: tempfile::TempDir,
    /// The version of Kubernetes, which is the tag of all images.
    pub version: String,
}

impl Images {
    pub async fn start(k0s: &K0s) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let version = k0s.version.split('+').next().unwrap_or_default().to_owned();
        Ok(Self { registry: Registry::start(folder.path()).await?, folder, version })
    }

    /// What precedes the name of the program in the name of an image.
    pub fn prefix(&self) -> String {
        format!("{}{MARK}", self.registry.address())
    }

    /// The whole name of a program's image.
    pub fn name(&self, program: &str) -> String {
        format!("{}/{program}:{}", self.prefix(), self.version)
    }

    /// Puts all images on the node, so that no start waits for a download.
    pub fn import(&self, cluster: &Cluster, k0s: &K0s, kamaji: &Path) -> Result<()> {
        let (binary, archive) = (self.folder.path().join("binary"), self.folder.path().join("image.tar"));
        for (program, path) in PROGRAMS {
            extract(k0s, program, &binary)?;
            ImageBuilder::new(&self.name(program)).file(&binary, path, 0o755).build(&archive)?;
            self.registry.mirror(&archive)?;
            cluster.import(&archive)?;
        }
        let manager = ImageBuilder::new(&self.name("kamaji")).program(kamaji, "/kamaji");
        manager.entrypoint(["/kamaji"]).user("65532:65532").build(&archive)?;
        cluster.import(&archive)
    }
}

fn extract(k0s: &K0s, program: &str, to: &Path) -> Result<()> {
    testbed::debian::ensure(&["unzip"])?;
    let mut unzip = Command::new("unzip");
    let result = unzip.arg("-p").arg(&k0s.binary).arg(program).stdout(File::create(to)?).output();
    // 1 is the warning that k0s itself precedes the archive.
    ensure!(
        matches!(result.context("cannot run unzip")?.status.code(), Some(0 | 1)),
        "{} does not carry {program}; set K0S_BINARY to a release of k0s 1.36 or later",
        k0s.binary.display()
    );
    Ok(())
}
