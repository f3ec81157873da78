//! The manifests that `clusterctl init` and `kubectl apply` install.
//!
//! Names, selectors, labels and arguments are those of the Go implementation (P-8): applying a bundle over one of its
//! bundles changes the existing Deployment and does not create a second one.

mod deployment;
mod empty_dir;
pub mod extension;
mod foreground;
pub(crate) mod in_use;
mod mistakes;
mod objects;
mod protection;
mod roles;
mod webhooks;

use anyhow::{Context, bail};
use serde_json::Value;

use api::crd;

use crate::mode::Mode;

pub use api::crd::NAMESPACE;
pub(crate) use webhooks::{CERTIFICATE_DIR, WebhookNames};

/// The image of this version. The committed files name it, so that a tag of the repository installs its own release.
/// `hack/set-repository` keeps it in line with `repository` in Cargo.toml.
#[rustfmt::skip]
pub const IMAGE: &str = concat!("ghcr.io/example.invalid/k0smotron:v", env!("CARGO_PKG_VERSION"));
const PROVIDER_LABEL: (&str, &str) = ("cluster.x-k8s.io/provider", "k0sproject-k0smotron");

/// A set of objects that are installed together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bundle {
    /// `bootstrap-components.yaml`
    Bootstrap,
    /// `control-plane-components.yaml`
    ControlPlane,
    /// `infrastructure-components.yaml`
    Infrastructure,
    /// `install-standalone.yaml`
    Standalone,
    /// `install.yaml`
    Everything,
}

impl Bundle {
    pub const ALL: [Self; 5] =
        [Self::Bootstrap, Self::ControlPlane, Self::Infrastructure, Self::Standalone, Self::Everything];

    /// The bundle's name on the command line.
    pub fn name(self) -> &'static str {
        if self == Self::Everything { "all" } else { self.mode() }
    }

    /// The value of `--enable-controller`.
    pub fn mode(self) -> &'static str {
        self.runs().as_str()
    }

    fn runs(self) -> Mode {
        match self {
            Self::Bootstrap => Mode::Bootstrap,
            Self::ControlPlane => Mode::ControlPlane,
            Self::Infrastructure => Mode::Infrastructure,
            Self::Standalone => Mode::Standalone,
            Self::Everything => Mode::Everything,
        }
    }

    /// The path of its file in the repository.
    pub fn file(self) -> &'static str {
        match self {
            Self::Bootstrap => "clusterctl/bootstrap-components.yaml",
            Self::ControlPlane => "clusterctl/control-plane-components.yaml",
            Self::Infrastructure => "clusterctl/infrastructure-components.yaml",
            Self::Standalone => "install/standalone/install-standalone.yaml",
            Self::Everything => "install/all/install.yaml",
        }
    }

    /// The suffix of the names of its objects.
    fn suffix(self) -> &'static str {
        self.runs().suffix()
    }

    /// Whether the bundle is a provider, which clusterctl installs.
    fn is_provider(self) -> bool {
        !matches!(self, Self::Standalone | Self::Everything)
    }

    /// Whether the bundle has kinds for Cluster API. Its objects have the label of a provider then.
    fn serves_cluster_api(self) -> bool {
        self != Self::Standalone
    }
}

/// The YAML documents of all CRDs. They are those of `install.yaml`, so that applying one after the other removes no label.
pub fn crds() -> anyhow::Result<String> {
    let mut all = objects(Bundle::Everything, IMAGE)?;
    all.retain(|it| it["kind"] == "CustomResourceDefinition");
    documents(&all)
}

/// The images of all pods that a manager creates if their specs name no others.
pub fn default_images() -> [String; 7] {
    use api::defaults::{
        ETCD_IMAGE, FRPC_IMAGE, FRPS_IMAGE, K0S_IMAGE, K0S_VERSION, METRICS_PROXY_IMAGE, PROMETHEUS_IMAGE,
        PROXY_IMAGE,
    };
    [
        &format!("{K0S_IMAGE}:{}", k0s::image_tag(K0S_VERSION)),
        ETCD_IMAGE,
        PROXY_IMAGE,
        PROMETHEUS_IMAGE,
        &format!("docker.io/library/{METRICS_PROXY_IMAGE}"),
        FRPS_IMAGE,
        FRPC_IMAGE,
    ]
    .map(str::to_owned)
}

/// The YAML documents of the bundle with this name on the command line.
pub fn named(name: &str, image: &str) -> anyhow::Result<String> {
    match Bundle::ALL.into_iter().find(|bundle| bundle.name() == name) {
        Some(bundle) => yaml(bundle, image),
        None if name == extension::NAME => documents(&extension::objects(image)),
        None => {
            let others = Bundle::ALL.map(Bundle::name).join(", ");
            bail!("unknown bundle {name:?}; use one of {others}, {}", extension::NAME)
        }
    }
}

/// The YAML documents of a bundle.
pub fn yaml(bundle: Bundle, image: &str) -> anyhow::Result<String> {
    documents(&objects(bundle, image)?)
}

fn documents(objects: &[Value]) -> anyhow::Result<String> {
    let mut documents = Vec::new();
    for object in objects {
        documents.push(serde_saphyr::to_string(object).context("cannot write a component as YAML")?);
    }
    Ok(documents.join("---\n"))
}

/// The objects of a bundle, in the order in which they are applied.
pub fn objects(bundle: Bundle, image: &str) -> anyhow::Result<Vec<Value>> {
    let mut all = vec![objects::namespace()];
    for kind in bundle.runs().kinds() {
        let mut crd = serde_json::to_value(crd::crd(kind)?).context("cannot serialise a CRD")?;
        webhooks::convert_by_own_service(&mut crd, bundle);
        if bundle == Bundle::Everything {
            // `clusterctl init` would add this label. Without it, `clusterctl move` would take a Cluster and leave our objects
            // behind, where the garbage collector would delete them, and the cluster with them (K-28).
            crd["metadata"]["labels"]["clusterctl.cluster.x-k8s.io"] = "".into();
        }
        all.push(crd);
    }
    all.extend(roles::objects(bundle));
    all.extend(objects::rest(bundle));
    all.push(deployment::of_manager(bundle, image));
    all.extend(webhooks::objects(bundle));
    all.extend(protection::objects(bundle));
    all.extend(foreground::objects(bundle));
    all.extend(empty_dir::objects(bundle));
    for object in &mut all {
        objects::label(object, "manager", bundle.serves_cluster_api());
        objects::protect_from_pruning(object);
        if !bundle.is_provider() {
            objects::protect_from_helm(object);
        }
    }
    Ok(all)
}
