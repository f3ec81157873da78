//! Where a hosted control plane keeps its data, for its own controller and for that of K0smotronControlPlane.
//!
//! Callers ask questions instead of comparing variants, so that the compiler finds each answer that a new back end needs.
//! This crate does not know pods or volumes.

mod credentials;

use api::HostedControlPlaneSpec;
use api::defaults::{Backend, PersistenceType};
use api::hosted::{CertificateType, ExternalEtcd};

pub use credentials::{Credentials, ETCD_FILES, Source, read_credentials, read_source, secret_of};

/// The back end, resolved from the spec and its data source.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Storage<'a> {
    /// etcd in pods that the manager runs.
    ManagedEtcd,
    /// An etcd of somebody else.
    ExternalEtcd(&'a ExternalEtcd),
    /// kine with a database that it reaches over the network.
    Server,
    /// kine with NATS in the control plane pods.
    EmbeddedNats,
    /// kine with a database on the data volume.
    InPod {
        /// Where the data volume is.
        volume: Location,
        /// A data source of the user puts the database on the data volume.
        by_source: bool,
    },
    /// The data source cannot be read, so each answer is the cautious one.
    Unknown,
}

/// What the data lives and dies with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Location {
    /// An emptyDir.
    Pod,
    /// A hostPath.
    Node,
    /// PVCs.
    Claims,
    /// A database of the user.
    External,
    /// The data may be in any of the other locations.
    Unknown,
}

impl<'a> Storage<'a> {
    pub fn of(spec: &'a HostedControlPlaneSpec, source: &Source) -> Self {
        let volume = match spec.persistence_type() {
            PersistenceType::EmptyDir | PersistenceType::Unknown(_) => Location::Pod,
            PersistenceType::HostPath(_) => Location::Node,
            PersistenceType::Claim => Location::Claims,
        };
        match (spec.backend(), source) {
            (Backend::Members, _) => Self::ManagedEtcd,
            (Backend::ExternalEtcd(external), _) => Self::ExternalEtcd(external),
            (Backend::Nats, _) => Self::EmbeddedNats,
            (Backend::Sqlite, _) => Self::InPod { volume, by_source: false },
            (Backend::DataSource, Source::InPod(_)) => Self::InPod { volume, by_source: true },
            (Backend::DataSource, Source::Missing(_)) => Self::Unknown,
            (Backend::DataSource, Source::Known(_) | Source::Nats(_) | Source::None) => Self::Server,
        }
    }

    pub fn location(self) -> Location {
        match self {
            Self::ManagedEtcd | Self::EmbeddedNats => Location::Claims,
            Self::ExternalEtcd(_) | Self::Server => Location::External,
            Self::InPod { volume, .. } => volume,
            Self::Unknown => Location::Unknown,
        }
    }

    /// Whether another pod would serve the same data.
    pub fn allows_second_pod(self) -> bool {
        match self {
            Self::ManagedEtcd | Self::EmbeddedNats | Self::ExternalEtcd(_) | Self::Server => true,
            Self::InPod { .. } | Self::Unknown => false,
        }
    }

    /// Whether pods in another cluster might not find the data (K-28).
    pub fn blocks_move(self) -> bool {
        self.location() != Location::External
    }

    /// Whether the user gives kine its data source.
    pub fn has_data_source(self) -> bool {
        match self {
            Self::Server | Self::Unknown => true,
            Self::InPod { by_source, .. } => by_source,
            Self::ManagedEtcd | Self::EmbeddedNats | Self::ExternalEtcd(_) => false,
        }
    }

    /// Whether the database is on the data volume.
    pub fn is_in_pod(self) -> bool {
        matches!(self, Self::InPod { .. })
    }

    /// Whether etcd runs in pods of its own.
    pub fn runs_etcd(self) -> bool {
        self == Self::ManagedEtcd
    }

    /// Whether NATS runs in the control plane pods.
    pub fn runs_nats(self) -> bool {
        self == Self::EmbeddedNats
    }

    /// The settings of an etcd of somebody else.
    pub fn external_etcd(self) -> Option<&'a ExternalEtcd> {
        if let Self::ExternalEtcd(external) = self { Some(external) } else { None }
    }

    /// The CAs, and the key pair for service accounts.
    pub fn cas(self) -> Vec<CertificateType> {
        let mut all = vec![CertificateType::Ca, CertificateType::Proxy, CertificateType::Sa];
        all.extend(self.runs_etcd().then_some(CertificateType::Etcd));
        all
    }

    /// The part of it that cannot change. Other releases compare these texts.
    pub fn identity(self, namespace: &str, name: &str, replicas: i32) -> String {
        match self {
            Self::ManagedEtcd => "etcd".to_owned(),
            Self::ExternalEtcd(it) => {
                format!("an external etcd with prefix {}", it.prefix_of(namespace, name))
            }
            Self::InPod { by_source: false, .. } => "kine with sqlite".to_owned(),
            Self::InPod { .. } | Self::Server | Self::Unknown => "kine with a data source".to_owned(),
            Self::EmbeddedNats => format!("NATS with {replicas} replicas"),
        }
    }
}
