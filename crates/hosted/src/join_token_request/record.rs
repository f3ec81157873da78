//! What is known about the token of a request.

use std::time::Duration;

use jiff::Timestamp;
use reconcile::{Key, Requeue};
use sha2::{Digest, Sha256};

use super::facts::issued_for;
use super::observe::Observed;
use super::token::NEVER;

impl Observed {
    /// The Cluster that this reconcile is about.
    pub(crate) fn cluster_key(&self) -> Key {
        match &self.cluster {
            Some(cluster) => Key::new(&*cluster.namespace, &*cluster.name),
            None => self.request.cluster_key(),
        }
    }

    /// The id of the token in the status. It counts only for the Cluster for which it was recorded.
    pub fn recorded(&self) -> Option<&str> {
        let id = self.status.token_id.as_deref().filter(|id| !id.is_empty())?;
        let cluster = self.cluster.as_ref()?;
        // The Go implementation may have recorded no Cluster.
        let counts = issued_for(&self.status).map_or(self.granted, |uid| uid == cluster.uid);
        counts.then_some(id)
    }

    /// The Go implementation issued the token. It did not record when a token expires, which we always do.
    pub fn adopted(&self) -> bool {
        self.recorded().is_some() && self.status.expires_at.is_none()
    }

    /// The id of the token: the recorded one, or the one in the Secret, because `clusterctl move` loses the status.
    pub fn token_id(&self) -> Option<&str> {
        self.recorded().or_else(|| self.claimed())
    }

    /// The id that our Secret names. The workload cluster must confirm it, because users can write the Secret.
    pub(crate) fn claimed(&self) -> Option<&str> {
        self.secret.as_ref().filter(|secret| secret.ours && self.granted)?.id.as_deref()
    }

    /// The Secret has the recorded token.
    pub(crate) fn holds_token(&self) -> bool {
        let with_text = self.secret.as_ref().filter(|secret| secret.ours && secret.text.is_some());
        with_text.is_some_and(|secret| secret.id.is_some() && secret.id.as_deref() == self.recorded())
    }

    /// When the recorded token expires; `None` is never. A time that cannot be read counts as passed, because a token
    /// that ends too early does less harm than one that nobody ends.
    pub fn expires(&self) -> Option<Timestamp> {
        let text = self.status.expires_at.as_deref().filter(|text| !text.is_empty() && *text != NEVER)?;
        Some(text.parse().unwrap_or(Timestamp::UNIX_EPOCH))
    }

    /// The next look at a valid token is when it expires.
    pub(crate) fn until_end(&self) -> Requeue {
        let left = self.expires().and_then(|end| Duration::try_from(end.duration_since(self.now)).ok());
        left.map_or(Requeue::OnChange, Requeue::In)
    }

    /// The URL of the API through which hosts join.
    pub fn server(&self) -> Option<String> {
        let cluster = self.cluster.as_ref()?;
        let port =
            if self.request.role() == k0s::Role::Controller { cluster.join_port } else { cluster.port };
        let (host, port) = (cluster.host.as_ref()?, port?);
        let host =
            if host.contains(':') && !host.starts_with('[') { format!("[{host}]") } else { host.clone() };
        Some(format!("https://{host}:{port}"))
    }

    /// The digest of a token's text together with the server and the CA that must be in it; `None` while one of these
    /// is unknown, for example because the type of the Service is being changed.
    pub fn inputs(&self, text: &str) -> Option<String> {
        let (server, ca) = (self.server()?, self.ca.as_ref()?);
        let restores = self.cluster.as_ref()?.restores.as_deref().unwrap_or_default();
        Some(hex::encode(&Sha256::digest(format!("{server}\n{ca}\n{text}{restores}"))[..16]))
    }
}
