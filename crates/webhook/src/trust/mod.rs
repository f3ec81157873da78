//! Keeps a self-signed certificate in a Secret that all replicas share, and in the CA bundles of the API server (P-15).
//! Each object has a watch, so nothing is requested while nothing changes.

mod target;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use futures::{StreamExt, stream};
use k8s_openapi::ByteString;
use k8s_openapi::api::admissionregistration::v1::ValidatingWebhookConfiguration;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{ApiResource, DynamicObject, Patch, PatchParams, PostParams};
use kube::{Api, Client};
use reconcile::{clock, watch_one};

use crate::Service;
use crate::certificate::{Certificate, Served};
use crate::renewal::{Facts, Step};
use target::Target;

const FIELD_MANAGER: &str = "k0smotron-webhook";
/// The delay after a write has failed, and between two writes of the bundles, in case somebody else keeps changing them.
const RETRY: Duration = Duration::from_secs(2);
/// Timers do not count the time in which a machine was suspended, but the expiry of a certificate does.
const LONGEST_WAIT: Duration = Duration::from_hours(1);

/// The objects that keep a self-signed certificate.
#[derive(Clone, Debug)]
pub struct OwnCertificate {
    /// The name of the Secret, in the namespace of the Service.
    pub secret: String,
    /// The names of the CRDs. Those that call another Service are left alone.
    pub crds: Vec<String>,
    /// The name of the ValidatingWebhookConfiguration. Without one, the Secret gets the key `ca.crt`, from which
    /// Cluster API fills the CA bundle of an ExtensionConfig.
    pub configuration: Option<String>,
    /// For how long a new certificate is valid.
    pub lifetime: Duration,
}

enum Change {
    Secret(Option<Box<Secret>>),
    Target(usize, Option<Target>),
}

struct Keeper {
    service: Service,
    own: OwnCertificate,
    served: Arc<Served>,
    secrets: Api<Secret>,
    apis: Vec<(Api<DynamicObject>, String)>,
    /// `None` if it does not exist.
    secret: Option<Secret>,
    /// By their index in `apis`.
    targets: BTreeMap<usize, Option<Target>>,
    /// The certificates of the Secret, and since when all bundles have had them.
    trusted: Option<(Vec<Certificate>, Instant)>,
    next_write: Instant,
}

pub async fn keep(client: Client, service: Service, own: OwnCertificate, served: Arc<Served>) {
    let api = |resource| Api::<DynamicObject>::all_with(client.clone(), &resource);
    let crds =
        own.crds.iter().map(|name| (api(ApiResource::erase::<CustomResourceDefinition>(&())), name.clone()));
    let configuration = own
        .configuration
        .clone()
        .map(|name| (api(ApiResource::erase::<ValidatingWebhookConfiguration>(&())), name));
    let apis: Vec<_> = crds.chain(configuration).collect();
    let secrets = Api::<Secret>::namespaced(client.clone(), &service.namespace);

    let mut watches = stream::select_all(apis.iter().enumerate().map(|(index, (api, name))| {
        let service = service.clone();
        watch_one(api.clone(), name)
            .map(move |it| Change::Target(index, it.map(|it| Target::of(&it, &service))))
            .boxed()
    }));
    watches.push(watch_one(secrets.clone(), &own.secret).map(|it| Change::Secret(it.map(Box::new))).boxed());
    let mut keeper = Keeper {
        service,
        own,
        served,
        secrets,
        apis,
        secret: None,
        targets: BTreeMap::new(),
        trusted: None,
        next_write: clock::instant(),
    };
    let (mut has_read_secret, mut wait) = (false, LONGEST_WAIT);
    loop {
        match tokio::time::timeout(wait, watches.next()).await {
            Ok(Some(Change::Secret(secret))) => {
                (keeper.secret, has_read_secret) = (secret.map(|it| *it), true);
            }
            Ok(Some(Change::Target(index, target))) => drop(keeper.targets.insert(index, target)),
            Ok(None) => return,
            Err(_) => {}
        }
        if has_read_secret && keeper.targets.len() == keeper.apis.len() {
            wait = keeper.step().await.unwrap_or_else(|error| failed(&error)).min(LONGEST_WAIT);
        }
    }
}

fn failed(error: &anyhow::Error) -> Duration {
    // After a conflict with another replica, the watch is about to show what that has written.
    if !matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code == 409) {
        tracing::warn!(error = format!("{error:#}"), "cannot keep the certificate of the webhooks");
    }
    RETRY
}

impl Keeper {
    /// Returns when the next step is due, unless something changes before.
    async fn step(&mut self) -> anyhow::Result<Duration> {
        let (now, served) = (clock::now(), self.served.get());
        let stored = |name: &str| {
            let data = self.secret.as_ref()?.data.as_ref()?;
            let (pem, key) = (data.get(&format!("{name}.crt"))?, data.get(&format!("{name}.key"))?);
            Certificate::parse(&pem.0, &key.0, &self.service, now).ok()
        };
        let (current, next) = (stored("tls"), stored("next"));
        // The API server goes on without admission, so a configuration that cannot be written holds nothing up.
        let crds = self.targets.values().take(self.own.crds.len()).flatten();
        let bundles: Vec<_> = crds.flat_map(|crd| &crd.bundles).map(|(_, bundle)| bundle.clone()).collect();
        let mut facts = Facts {
            current: current.as_ref(),
            next: next.as_ref(),
            served: served.as_ref(),
            bundles: bundles.iter().collect(),
            trusted_for: Duration::ZERO,
            lifetime: self.own.lifetime,
            now,
        };
        let ours: Vec<_> = facts.ours().cloned().collect();
        let since =
            self.trusted.take().filter(|(then, _)| *then == ours).map_or_else(clock::instant, |(_, at)| at);
        facts.trusted_for = clock::instant() - since;
        self.trusted = ours.iter().all(|it| facts.is_trusted(it)).then(|| (ours.clone(), since));
        if let Some(current) = facts.current.filter(|it| facts.is_trusted(it)) {
            self.served.set(current);
        }
        let new = || Certificate::generate(&self.service, now, self.own.lifetime);
        let ders: Vec<_> = ours.iter().map(Certificate::der).collect();
        let step = match facts.decide() {
            Step::Wait(_) if self.targets.values().flatten().any(|it| it.patch(&ders, true).is_some()) => {
                Step::Publish
            }
            step => step,
        };
        match step {
            Step::Begin => self.store(&[("tls", &new()?)]).await?,
            Step::Prepare(current) => self.store(&[("tls", current), ("next", &new()?)]).await?,
            Step::Promote(next) => self.store(&[("tls", next)]).await?,
            Step::Publish | Step::Tidy if clock::instant() < self.next_write => {}
            Step::Publish => self.write_bundles(&ders, true).await?,
            Step::Tidy => self.write_bundles(&ders, false).await?,
            Step::Wait(time) => return Ok(time),
        }
        // A watch shows the write long before.
        Ok(RETRY)
    }

    /// The Secret has no labels, so that `clusterctl upgrade` does not delete it.
    async fn store(&mut self, certificates: &[(&str, &Certificate)]) -> anyhow::Result<()> {
        let mut secret = self.secret.clone().unwrap_or_default();
        secret.metadata.name = Some(self.own.secret.clone());
        let files = certificates.iter().flat_map(|(name, it)| {
            [
                (format!("{name}.crt"), ByteString(it.pem.clone())),
                (format!("{name}.key"), ByteString(it.key_pem.clone())),
            ]
        });
        let bundle = self.own.configuration.is_none().then(|| {
            (
                "ca.crt".to_owned(),
                ByteString(certificates.iter().flat_map(|(_, it)| it.pem.clone()).collect()),
            )
        });
        secret.data = Some(files.chain(bundle).collect());
        let params = PostParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PostParams::default() };
        let written = match self.secret {
            Some(_) => self.secrets.replace(&self.own.secret, &params, &secret).await,
            None => self.secrets.create(&params, &secret).await,
        };
        self.secret = Some(written.with_context(|| format!("cannot write Secret {}", self.own.secret))?);
        Ok(())
    }

    /// Only what differs is written, because each change of a CRD ends all watches of its kind.
    async fn write_bundles(&mut self, ours: &[&[u8]], others_stay: bool) -> anyhow::Result<()> {
        let params = PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() };
        let mut result = Ok(());
        self.next_write = clock::instant() + RETRY;
        for ((api, name), target) in self.apis.iter().zip(self.targets.values_mut()) {
            let Some(patch) = target.as_ref().and_then(|it| it.patch(ours, others_stay)) else { continue };
            match api.patch(name, &params, &Patch::<()>::Json(serde_json::from_value(patch)?)).await {
                Ok(written) => *target = Some(Target::of(&written, &self.service)),
                Err(error) => {
                    result = Err(error).with_context(|| format!("cannot write the CA bundle of {name}"));
                }
            }
        }
        result
    }
}
