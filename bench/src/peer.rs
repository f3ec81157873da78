//! The two implementations that `--peer` compares, and the table of their figures. The Go manager is a black box: this
//! knows only its binary and its manifest.

pub mod certificates;
pub mod exec;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
pub use certificates::SERVING_CERTIFICATES;
use e2e::images;
use e2e::k0s::K0s;
use serde_json::Value;
use testbed::certificates::Pair;
use testbed::control_plane::AuditEntry;
use testbed::image::ImageBuilder;

use crate::requests::Requests;
use crate::table::{Table, as_f64};

/// The Go implementation's manifest for hosted clusters without Cluster API.
const MANIFEST: &str = "install-standalone.yaml";

/// A manager, and what its users install for hosted clusters without Cluster API.
pub struct Implementation {
    /// `Rust` or `Go`.
    pub name: &'static str,
    /// The manager's binary.
    pub program: PathBuf,
    /// The objects of its manifest.
    pub objects: Vec<Value>,
    /// The certificate of its webhooks, unless it issues that itself.
    pub serving: Option<Pair>,
}

impl Implementation {
    /// This project's.
    pub fn ours(program: &Path) -> Result<Self> {
        let bundle = release::install::Manager { program, image: images::MANAGER }.bundle("standalone")?;
        Ok(Self {
            name: "Rust",
            program: program.to_owned(),
            objects: testbed::yaml::objects(&bundle)?,
            serving: None,
        })
    }

    /// The one that the environment names.
    pub fn go() -> Result<Self> {
        let path = |name| path_in("--peer", name);
        let (program, release) = (path("K0SMOTRON_GO_MANAGER")?, path("K0SMOTRON_GO_RELEASE")?);
        let mut objects = testbed::yaml::read(&release.join(MANIFEST))
            .with_context(|| format!("--peer: K0SMOTRON_GO_RELEASE needs the {MANIFEST} of that release"))?;
        let serving = certificates::issue(&mut objects).context(MANIFEST)?;
        Ok(Self { name: "Go", program, objects, serving: Some(serving) })
    }

    /// The manager's container in the Deployment.
    pub fn container(&self) -> Result<&Value> {
        let container = self.objects.iter().find_map(|it| it.pointer("/spec/template/spec/containers/0"));
        container.with_context(|| format!("the manifest of the {} manager has no Deployment", self.name))
    }
}

/// The path in an environment variable that this option needs.
pub fn path_in(option: &str, variable: &str) -> Result<PathBuf> {
    let path = std::env::var_os(variable).map(PathBuf::from).filter(|it| it.is_absolute() && it.exists());
    path.with_context(|| {
        format!("{option}: set {variable} to an absolute path that exists; see bench/README.md")
    })
}

/// The images for a test bed with our manager, and for one with Go's. Some are built in `folder`, because the cache keeps one
/// image of each name, which other runs need without these additions.
pub fn images(ours: &Path, go: &Implementation, k0s: &K0s, folder: &Path) -> Result<[Vec<PathBuf>; 2]> {
    let build = |name: &str, image: ImageBuilder| {
        let file = folder.join(name);
        image.build(&file).map(|()| file)
    };
    // Go's pods use getent and bash, which the official images have.
    let common = [
        build("k0s", images::with_k0s(k0s)?.program(Path::new("/usr/bin/getent"), "/usr/bin/getent"))?,
        build("etcd", images::with_etcd()?.program(Path::new("/bin/bash"), "/bin/bash"))?,
        testbed::image::busybox()?,
    ];
    let image = go.container()?["image"].as_str().context("the Go manager's container has no image")?;
    let image = build("go", ImageBuilder::new(image).program(&go.program, "/manager").user("65532:65532"))?;
    Ok([images::manager(ours)?, image].map(|manager| [&common[..], &[manager]].concat()))
}

/// Counts requests, except those for the leader's Lease, whose number only tells how long a run took.
pub fn requests(entries: &[AuditEntry]) -> Requests {
    Requests::of(entries.iter().filter(|entry| entry.resource != "leases"))
}

/// A table with the same figures of both implementations.
pub struct Comparison<'a, T> {
    table: Table,
    sides: [&'a T; 2],
}

impl<'a, T> Comparison<'a, T> {
    /// An empty one.
    pub fn new(title: &str, ours: &'a T, go: &'a T) -> Self {
        Self { table: Table::new([title, "Rust", "Go", "ratio", "target"]), sides: [ours, go] }
    }

    /// Adds a figure with its ratio.
    pub fn row(&mut self, what: &str, target: Option<f64>, figure: impl Fn(&T) -> f64) {
        let [ours, go] = self.sides.map(figure);
        let ratio = if go > 0.0 { format!("{:.2}", ours / go) } else { String::new() };
        let target = target.map_or_default(|it| it.to_string());
        self.table.row(what, [format!("{ours:.1}"), format!("{go:.1}"), ratio, target]);
    }

    /// Prints it, and the requests for each of so many clusters.
    #[allow(clippy::print_stdout)] // the result of the program
    pub fn print(self, clusters: usize, requests: fn(&T) -> &Requests) {
        let counts = self.sides.map(|side| &requests(side).by_kind);
        let mut by_kind = Table::new(["requests per cluster", "Rust", "Go"]);
        for kind in counts.iter().flat_map(|it| it.keys()).collect::<BTreeSet<_>>() {
            let each = counts.map(|it| as_f64(it.get(kind).copied().unwrap_or_default()) / as_f64(clusters));
            by_kind.row(kind, each.map(|it| format!("{it:.2}")));
        }
        println!("\n{}\n{by_kind}", self.table);
    }
}
