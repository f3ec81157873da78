//! The flag for the labels that both deployment tools and users select by (P-46).

use clap::Args;

/// Whether they are copied.
#[derive(Clone, Debug, Args)]
pub struct LabelFlags {
    /// copy: generated objects get the labels `app.kubernetes.io/instance` and `managed-by` like any other. A deployment
    /// tool that tracks by them may then delete those objects, also the CAs. omit: they lose them.
    // It is no boolean, because clusterctl would put that into the manifest without quotes.
    #[arg(long, env = "K0SMOTRON_INSTANCE_LABELS", default_value = "omit", value_parser = ["omit", "copy"])]
    instance_labels: String,
}

impl LabelFlags {
    pub(crate) fn apply(&self) {
        if self.instance_labels == "copy" {
            cluster_api::tracking::copy_instance_labels();
        }
    }
}
