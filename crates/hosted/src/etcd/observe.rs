//! The member list of etcd.

mod defragmentation;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use api::hosted::CertificateType;
use futures::future::select_ok;
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Key, without_slot};
use workload::Reach;

use super::client::{Connection, Identity, Keys};
use super::facts::MemberList;
use super::questions;
use crate::certificates::facts::EtcdCertificate;
use crate::clients::hosted::Hosted;
use crate::desired::Desired;
use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};
use crate::resources::etcd::domain;

/// A member in the same cluster answers in milliseconds, and within two seconds while a leader is elected.
const TIMEOUT: Duration = Duration::from_secs(2);
/// One in a hosting cluster needs a dozen round trips first, perhaps to another continent.
const REMOTE_TIMEOUT: Duration = Duration::from_secs(10);

impl Reader<'_> {
    pub(crate) async fn read_members(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let Some(desired) = questions::for_member_list(observed) else { return Ok(()) };
        let members = self.ask_members(observed, &desired).await?;
        let answered = members.yes().is_some();
        observed.etcd_tries = self.remember(|memory| {
            memory.etcd_tries = if answered { 0 } else { memory.etcd_tries.saturating_add(1) };
            memory.etcd_tries
        });
        observed.members = Some(members);
        Ok(())
    }

    /// Asks all Ready pods at the same time and takes the first answer. None is outdated, because a member answers
    /// only with a quorum.
    async fn ask_members(
        &self,
        observed: &Observed,
        desired: &Desired<'_>,
    ) -> anyhow::Result<Reach<MemberList>> {
        let Some(identity) = self.hosted.etcd_identity(observed, desired).await? else {
            return Ok(Reach::No("the client certificate for etcd does not exist yet".to_owned()));
        };
        let ask = async |pod: &Object<PodFact>| {
            let answer = async { Connection::to(pod, &identity).await?.members().await };
            answer.await.with_context(|| pod.name.clone())
        };
        let mut ready = questions::reachable(observed);
        ready.retain(|pod| pod.fact.ready_since.is_some());
        let first = select_ok(ready.iter().map(|pod| Box::pin(ask(pod))));
        let limit = if self.hosted.remote.is_some() { REMOTE_TIMEOUT } else { TIMEOUT };
        Ok(match without_slot(tokio::time::timeout(limit, first)).await {
            Ok(Ok((members, _))) => Reach::Yes(members),
            Ok(Err(error)) => Reach::No(reconcile::for_users(&error)),
            Err(_) => Reach::No(format!("no member of etcd answered within {} s", limit.as_secs())),
        })
    }
}

impl Hosted {
    /// The manager's client certificate for etcd, once it exists.
    pub(crate) async fn etcd_identity(
        &self,
        observed: &Observed,
        desired: &Desired<'_>,
    ) -> anyhow::Result<Option<Identity>> {
        let namespace = &desired.metadata.namespace;
        let key = Key::new(namespace, &desired.metadata.name);
        let (own, ca) =
            (EtcdCertificate::Operator.secret(desired), desired.certificate_secret(CertificateType::Etcd));
        let versions = [&own, &ca].map(|name| Some(observed.secret(name)?.version.clone()));
        let mut keys =
            self.remember(&key, |memory| memory.etcd_keys.clone()).filter(|it| it.versions == versions);
        if keys.is_none() {
            let (own, ca) =
                (self.read_secret(namespace, &own).await?, self.read_secret(namespace, &ca).await?);
            let part = |secret: &Secret, key: &str| Some(secret.data.as_ref()?.get(key)?.0.clone());
            keys = own.zip(ca).and_then(|(own, ca)| {
                let (certificate, key) = (part(&own, "tls.crt")?, part(&own, "tls.key")?.into());
                Some(Arc::new(Keys { versions, ca: part(&ca, "tls.crt")?, certificate, key }))
            });
            self.remember(&key, |memory| memory.etcd_keys.clone_from(&keys));
        }
        let remote = self.remote.as_ref().map(|access| access.pods(namespace));
        Ok(keys.map(|keys| Identity {
            keys,
            domain: domain(desired),
            fence: self.context.fence().clone(),
            remote,
        }))
    }
}
