//! The options that say what a cluster is made of. `up` and `pool` share them.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use serde_json::Value;

use super::prepare::Script;
use super::spec_file;

#[derive(clap::Args)]
#[group(id = "recipe")]
pub struct Options {
    /// The number of workers, which run in privileged pods. Without workers the cluster has an API, but runs no pods
    #[arg(long, default_value_t = 0)]
    pub workers: u16,
    /// The limit for the memory of each worker, with all pods on it
    #[arg(long, default_value = "4Gi", requires = "workers")]
    pub worker_memory: String,
    /// An image archive to load into the workers, or - for standard input; can be repeated
    #[arg(long, value_name = "ARCHIVE", conflicts_with = "dry_run")]
    pub load: Vec<PathBuf>,
    /// A YAML file with a part of the Cluster's spec, such as flags and feature gates in k0sConfig
    #[arg(long, value_name = "FILE")]
    spec: Option<PathBuf>,
    /// A script that installs add-ons. It runs once for each cluster, with KUBECONFIG set, after --load
    #[arg(long, value_name = "SCRIPT")]
    prepare: Option<PathBuf>,
    /// A text that changes with whatever else the script reads, such as the checksum of a chart. A job takes only a spare with its key
    #[arg(long)]
    pub key: Option<String>,
    /// The version of k0s, such as v1.36.3+k0s.0; without one, the manager chooses
    #[arg(long, env = "K0SMOTRON_K0S_VERSION")]
    pub version: Option<String>,
    /// The image of k0s, without a tag
    #[arg(long, env = "K0SMOTRON_K0S_IMAGE")]
    pub image: Option<String>,
    /// Run the control plane without root, for a namespace that enforces the Pod Security level restricted. This needs k0s
    /// 1.36 or later, and the image with shared binaries
    #[arg(long)]
    pub restricted: bool,
    /// The type of the Service of the API
    #[arg(long, default_value = "ClusterIP", value_parser = ["ClusterIP", "NodePort", "LoadBalancer"])]
    pub expose: String,
    /// How long to wait until the cluster is Available and its workers are Ready, and again for --load and for --prepare; after
    /// that it is deleted
    #[arg(long, default_value = "10m", value_parser = api::time_to_live::parse)]
    pub timeout: Duration,
}

/// The options, with the files that they name.
pub struct Recipe<'a> {
    pub options: &'a Options,
    /// The content of `--spec`.
    pub spec: Option<Value>,
    pub script: Option<Script>,
}

impl Options {
    pub fn read(&self) -> Result<Recipe<'_>> {
        let spec = self.spec.as_deref().map(spec_file::read).transpose()?;
        Ok(Recipe { options: self, spec, script: self.prepare.as_deref().map(Script::read).transpose()? })
    }
}
