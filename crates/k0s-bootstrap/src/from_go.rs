//! What new hosts need in a cluster that was taken over from the Go implementation.

use anyhow::Context as _;
use api::worker_config::Platform;
use bootstrap_data::{Command, File, Permissions, Phase, Step};
use cluster_api::Cluster;
use cluster_api::names::{LABEL_CLUSTER_NAME, SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY};
use reconcile::{Entry, Key};
use takeover::args::MARK;
use takeover::hosts::{PROXY_CERTIFICATES, PROXY_USER, proxy_secret};
use workload::SecretFact;

use crate::host::observe::HostFacts;
use crate::host::secret::SETUP_KEY;
use crate::host::setup::Ours;
use crate::host::{Hosts, Spec, content};

impl Hosts {
    /// Whether arguments mean what they did under Go (T-23). Our control planes mark the Cluster. Until then, and with
    /// those of other providers, the data of other hosts shows it.
    pub fn has_shell_arguments(&self, cluster: &Entry<Cluster>) -> bool {
        if let Some(value) = cluster.annotation(MARK) {
            return value == "true";
        }
        let shows_it = |secret: &Entry<SecretFact>| {
            let kinds = ["K0sWorkerConfig", "K0sControllerConfig"];
            kinds.iter().any(|kind| secret.controller("bootstrap.cluster.x-k8s.io", kind).is_some())
                && (!secret.fact.digests.contains_key(SETUP_KEY) || secret.annotation(MARK).is_some())
        };
        self.secrets
            .list(cluster.namespace(), &[(LABEL_CLUSTER_NAME, cluster.name())])
            .iter()
            .any(|it| shows_it(it))
    }

    /// Whether the cluster has Go's tunnel. Its client exists already, and Cluster API may not reach the cluster.
    pub fn has_kept_tunnel(&self, cluster: &Key) -> bool {
        workload::kept_tunnel(&self.secrets, cluster).is_some()
    }

    /// The files without which Go's proxy would not start on a Linux worker behind an ingress (T-27).
    pub async fn proxy_files<S: Spec>(&self, facts: &HostFacts<S>) -> anyhow::Result<Vec<File>> {
        if !facts.hosted()
            || facts.config.spec.common().platform() == Platform::Windows
            || !self.workload(facts).await?.required()?.proxy_reads_from_hosts().await.required()?
        {
            return Ok(Vec::new());
        }
        let cluster = facts.cluster_key();
        let secret = Key::new(&*cluster.namespace, proxy_secret(&cluster.name));
        let data = content::secret(&self.client, &secret).await?.unwrap_or_default();
        let pair = data.get(SECRET_KEY_CERTIFICATE).zip(data.get(SECRET_KEY_PRIVATE_KEY));
        let (certificate, key) = pair.with_context(|| {
            format!(
                "the proxy on the workers needs the certificate and key in Secret {secret}; restore it, copy it from the \
                 hosting cluster, or convert the control plane with the annotation k0smotron.io/restart-at"
            )
        })?;
        let both = [certificate.expose().trim_ascii_end(), b"\n", key.expose()].concat();
        // The public file comes first, so that the directory is readable.
        Ok(vec![
            File::new(format!("{PROXY_CERTIFICATES}/ca.crt"), Permissions::PUBLIC, self.ca(&cluster).await?),
            File::new(format!("{PROXY_CERTIFICATES}/server.pem"), Permissions::PRIVATE, both),
        ])
    }
}

/// Adds [`Hosts::proxy_files`]. A command gives them away, because cloud-init takes only owners that have a name.
pub fn with_proxy_files(mut ours: Ours, files: Vec<File>) -> Ours {
    let give = |file: &File| Step {
        phase: Phase::Ingress,
        command: Command::run(["chown", PROXY_USER, &file.path]),
    };
    ours.start.splice(..0, files.last().map(give));
    ours.files.extend(files);
    ours
}
