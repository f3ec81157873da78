//! A user with a cluster, for whom the release is published.
//!
//! The user's commands run in a mount namespace in which `github.com` is an address on the loopback interface, where
//! `dist/` is served. The node pulls from a local registry when it is asked for the released image.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use api::defaults::K0S_VERSION;
use e2e::k0s::K0s;
use e2e::progress::Progress;
use e2e::{images, repo};
use testbed::certificates::Ca;
use testbed::manual::Page;
use testbed::process::{Lifetime, Process, Program};
use testbed::registry::Registry;
use testbed::run::output;
use testbed::{Cluster, ClusterOptions, cluster_api};
use tools::Tool;
use tools::pages::{self, Behaviour};

use crate::{dist, in_dist};

const GITHUB: &str = "127.0.14.1";
pub const CLUSTER_API: &str = "kubernetes-sigs/cluster-api";
/// clusterctl installs the bootstrap provider of kubeadm if it is given no other. It only matters that it is not ours.
const KUBEADM: &str = "{apiVersion: v1, kind: Namespace, metadata: {name: capi-kubeadm-bootstrap-system}}";
/// Waits until k0smotron may be uninstalled. `up` only begins to delete a cluster that it has named itself, and the manager
/// must finish that and withdraw its policy (P-53).
pub const UNTIL_UNUSED: &str = r#"for _ in $(seq 120); do
      left=$(kubectl get clusters.k0smotron.io --all-namespaces -o name)
      left+=$(kubectl get validatingadmissionpolicies,validatingadmissionpolicybindings -o name | sed -n /k0smotron-in-use/p)
      [ -n "$left" ] || exit 0
      sleep 1
    done
    echo "still there: $left" >&2; exit 1"#;

pub struct User {
    _github: Process,
    pub registry: Registry,
    pub cluster: Cluster,
    pub progress: Progress,
    pub home: PathBuf,
    /// The release pages without TLS, which also answer as the Go module proxy.
    pub pages: String,
}

impl User {
    pub async fn start() -> Result<Self> {
        testbed::debian::ensure(&["sudo", "buildah"])?;
        let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
        let programs = [Tool::Kubectl, Tool::Clusterctl, Tool::Helm];
        let (paths, k0s) = (tools::ensure(&programs)?, default_k0s()?);
        let state = std::env::temp_dir().join("k0smotron-release");
        let cluster = Cluster::start(ClusterOptions { state, keep: None }).await?;
        let dir = cluster.dir();
        let home = dir.join("home");
        fs::create_dir_all(home.join("bin"))?;
        for tool in programs {
            symlink(paths.get(tool)?, home.join("bin").join(tool.name()))?;
        }

        // The images of other projects cannot be pulled here.
        images::import_k0s(&cluster, &k0s)?;
        for image in [images::etcd()?, cluster_api::core_image()?] {
            cluster.import(&image)?;
        }

        let registry = Registry::start(&dir).await?;
        let pages = pages::serve(&publish(&dir)?, |_| Behaviour::Answer)?;
        let github = with_tls(&home, &pages)?;
        github.until_listening(&format!("{GITHUB}:443")).await?;
        Ok(Self { _github: github, registry, cluster, progress: Progress::start(), home, pages })
    }

    /// Publishes `dist/`. Returns the image's released name, and the digest with which it was pushed.
    pub fn gets_the_release(&self) -> Result<(String, String)> {
        let page = self.cluster.dir().join(release::ADDRESS.replace("https://github.com", "pages"));
        fs::create_dir_all(page.parent().context("no parent")?)?;
        symlink(dist(""), page)?;
        let (listed, registry) = (fs::read_to_string(dist("images.txt"))?, self.registry.address());
        ensure!(listed.contains(&images::k0s_name(K0S_VERSION)), "images.txt lacks k0s");
        let name = listed.lines().next().context("images.txt is empty")?;
        let (host, path) = name.split_once('/').context("the image has no registry")?;
        let digest = in_dist(&format!("../hack/push-image . {registry}/{path} --tls-verify=false"))?;
        self.cluster.redirect(host, &format!("http://{registry}"))?;
        Ok((name.to_owned(), digest))
    }

    /// Runs the blocks that are marked `sh run` under a heading of a document, as they stand.
    pub fn follows(&self, document: &str, heading: &str) -> Result<String> {
        self.follows_after("", document, heading)
    }

    /// The same while the release pages cannot be reached.
    pub fn follows_offline(&self, document: &str, heading: &str) -> Result<String> {
        self.follows_after(
            "export HTTPS_PROXY=http://127.0.0.1:1 NO_PROXY=10.0.0.0/8 GOPROXY=off\n",
            document,
            heading,
        )
    }

    fn follows_after(&self, settings: &str, document: &str, heading: &str) -> Result<String> {
        let printed = self.runs(&format!("{settings}{}", commands(document, heading)?))?;
        self.progress.log(&format!("the commands of {document} under {heading:?} have run"));
        Ok(printed)
    }

    /// Runs a script in the user's home folder, and returns its standard output.
    pub fn runs(&self, script: &str) -> Result<String> {
        const ENTER: &str = "mount --bind hosts /etc/hosts && mount --bind bin /usr/local/bin && \
            exec timeout 5m bash -euo pipefail -c \"$0\"";
        let mut command = Command::new("unshare");
        command.args(["--mount", "sh", "-c", ENTER, script]).current_dir(&self.home).env_clear();
        command
            .env("HOME", &self.home)
            .env("PATH", "/usr/local/bin:/usr/bin:/bin")
            .env("KUBECONFIG", self.cluster.kubeconfig());
        command.envs(["SSL_CERT_FILE", "CURL_CA_BUNDLE"].map(|name| (name, self.home.join("ca.crt"))));
        output(command.env("GOPROXY", &self.pages).env("CLUSTERCTL_DISABLE_VERSIONCHECK", "true"))
    }
}

/// The blocks that are marked `sh run` under a heading of a document.
pub fn commands(document: &str, heading: &str) -> Result<String> {
    let blocks = Page::read(document)?.blocks.into_iter();
    let script: String =
        blocks.filter(|it| it.kind == "sh run" && it.heading == heading).map(|it| it.text).collect();
    ensure!(!script.is_empty(), "{document} has no commands under {heading:?}");
    Ok(script)
}

/// The stage `released` runs with the same variables, and needs a `K0S_BINARY` from which it can update.
fn default_k0s() -> Result<K0s> {
    let mut k0s = K0s::find(K0S_VERSION)?;
    if k0s.version != K0S_VERSION {
        k0s = e2e::machines::given_or_found("K0S_BINARY_NEXT", K0S_VERSION)?;
    }
    ensure!(
        k0s.version == K0S_VERSION,
        "the commands name no version, so K0S_BINARY or K0S_BINARY_NEXT must be the default, {K0S_VERSION}"
    );
    Ok(k0s)
}

/// A folder with the release of Cluster API, and the lists in which clusterctl looks up versions.
fn publish(dir: &Path) -> Result<PathBuf> {
    let folder = dir.join("pages");
    let core = cluster_api::core_provider(&dir.join("core"))?;
    let mut files = release::Files::read(&core.dir)?;
    files.add("bootstrap-components.yaml", KUBEADM);
    let mut files = files.below(&format!("{CLUSTER_API}/releases/download/{}", core.version));
    files.add(&format!("github.com/{CLUSTER_API}/@v/list"), core.version);
    let go_mod = fs::read_to_string(repo::root().join("go.mod"))?;
    let module =
        go_mod.lines().find_map(|line| line.strip_prefix("module ")).context("go.mod names no module")?;
    files.add(&format!("{module}/@v/list"), release::TAG);
    files.write(&folder)?;
    Ok(folder)
}

/// Serves the pages as `https://github.com` for those who use the files `hosts` and `ca.crt` in this folder.
fn with_tls(home: &Path, pages: &str) -> Result<Process> {
    let ca = Ca::new("release pages")?;
    ca.server("github.com", &["github.com", "api.github.com"])?.write(home, "pages")?;
    fs::write(home.join("ca.crt"), ca.certificate())?;
    fs::write(
        home.join("hosts"),
        format!("{GITHUB} github.com api.github.com\n{}", fs::read_to_string("/etc/hosts")?),
    )?;
    let pair = home.join("pages").display().to_string();
    let listen =
        format!("OPENSSL-LISTEN:443,bind={GITHUB},reuseaddr,fork,verify=0,cert={pair}.crt,key={pair}.key");
    let socat = Program::new("release-pages", Path::new("socat"), Lifetime::ThisProcess);
    socat.args([listen, pages.replace("http://", "TCP:")]).start(home)
}
