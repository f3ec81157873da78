//! Layer 3: the answer to each question about a cluster.

pub mod certificates;
pub(crate) mod extent;
pub(crate) mod mode;
pub(crate) mod permits;
pub(crate) mod rotation;

/// Where the API is reached.
pub mod address {
    pub mod exposure;
    pub(crate) mod published;
    pub(crate) mod routing;
}

/// Which objects belong to this cluster.
pub(crate) mod adoption {
    pub mod former;
    pub mod handover;
    pub mod owners;
    pub mod root_owner;
    pub mod traces;
}

/// The members of etcd.
pub(crate) mod etcd {
    pub mod defragment;
    pub mod membership;
    pub mod questions;
    pub mod regain;
    pub mod survivor;
}

/// Clusters that the Go implementation has created.
pub(crate) mod from_go {
    pub mod conversion;
    pub mod go_template;
    pub mod keys;
    pub mod recognition;
}

/// The nodes on which pods run.
pub(crate) mod nodes {
    pub mod dead;
    pub mod local_volumes;
    pub mod only_copy;
    pub mod risks;
}

/// When pods start, stop and restart.
pub(crate) mod pods {
    pub mod budgets;
    pub mod correction;
    pub mod failure;
    pub mod hibernation;
    pub mod image_check;
    pub mod images;
    pub mod missing;
    pub mod rollback;
    pub mod rollout;
    pub mod surge;
    pub mod surplus;
    pub mod switch;
    pub mod upgrade;
    pub mod window;
}

/// Restores from Snapshots, moves, and new CAs.
pub(crate) mod recovery {
    pub mod before;
    pub mod copies;
    pub mod moving;
    pub mod new_cas;
    pub mod new_volume;
    pub mod phases;
    pub mod request;
    mod restore;
}

/// Whether a spec is valid, and which one is followed.
pub mod spec {
    pub mod accepted;
    pub(crate) mod dynamic_config;
    pub mod followed;
    pub(crate) mod preview;
    pub(crate) mod validation;
}

/// Volumes and the data on them.
pub(crate) mod storage {
    pub mod claims;
    pub mod data_volume;
    pub mod database_in_pod;
    pub mod deleted;
    pub mod growth;
    pub mod kept_cas;
    pub mod lists;
    pub mod loss;
    pub mod marks;
    pub mod prefixes;
    pub mod replacement;
    pub mod retention;
    pub mod self_growth;
    pub mod space;
    pub mod unbound;
    pub mod volumes;
}
