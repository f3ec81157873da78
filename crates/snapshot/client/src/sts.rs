//! The one STS that the manager's flags name. No tenant chooses where a token goes (S-14).

use std::time::Duration;

use anyhow::{Context as _, ensure};
use http::{Request, Uri, header};
use http_body_util::{BodyExt as _, Limited};
use kube::{Client, Config};
use reconcile::connection::{self, Proxies};
use reconcile::{clock, for_users};
use snapshot_format::{Hidden, NoSession, Session};

/// The time for all attempts. An STS may have to fetch the keys of the issuer first.
const TIMEOUT: Duration = Duration::from_secs(10);
/// AWS asks its clients to repeat a request that has failed on its side.
const PAUSES: [Duration; 2] = [Duration::from_millis(500), Duration::from_secs(2)];
/// A session has a few KiB.
const LONGEST_ANSWER: usize = 32 << 10;

/// A security token service, which exchanges a token for a session.
#[derive(Clone)]
pub struct Sts {
    client: Client,
    pub(crate) audience: String,
}

impl Sts {
    /// `ca` is PEM, and replaces the public CAs. Nothing is contacted yet.
    pub fn new(url: Uri, audience: &str, ca: Option<&[u8]>, proxies: &Proxies) -> anyhow::Result<Self> {
        let mut config = Config::new(url);
        config.root_cert = ca.map(connection::certificates).transpose()?;
        ensure!(
            config.root_cert.as_ref().is_none_or(|it| !it.is_empty()),
            "its CA has no certificate in PEM format"
        );
        config.proxy_url = proxies.to(&config.cluster_url)?;
        config.default_retry = false;
        config.disable_compression = true;
        Ok(Self { client: connection::builder(config)?.build(), audience: audience.to_owned() })
    }

    /// Sends the form of a role. Redirects are not followed.
    pub(crate) async fn exchange(&self, form: &Hidden) -> Result<Session, NoSession> {
        let attempts = async {
            for pause in PAUSES {
                match self.attempt(form).await {
                    Err(failure) if failure.is_repeated() => clock::sleep(pause).await,
                    answer => return answer,
                }
            }
            self.attempt(form).await
        };
        let late = |_| Err(NoSession { detail: format!("no answer within {TIMEOUT:?}"), may_pass: true });
        tokio::time::timeout(TIMEOUT, attempts).await.unwrap_or_else(late)
    }

    async fn attempt(&self, form: &Hidden) -> Result<Session, NoSession> {
        let answer = async {
            let request =
                Request::post("/").header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
            let request = request.body(form.expose().as_bytes().to_vec().into())?;
            let (head, body) = self.client.send(request).await?.into_parts();
            let body = Limited::new(body, LONGEST_ANSWER).collect().await.map_err(anyhow::Error::from_boxed);
            anyhow::Ok(Session::parse(
                head.status.as_u16(),
                &body.context("its answer cannot be read")?.to_bytes(),
            ))
        };
        answer.await.unwrap_or_else(|error| Err(NoSession { detail: for_users(&error), may_pass: true }))
    }
}

impl std::fmt::Debug for Sts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Sts").field("audience", &self.audience).finish_non_exhaustive()
    }
}
