//! Sessions for the roles that the Secrets of stores name (S-14 to S-16).
//!
//! A session is requested when a URL is about to be signed, so nothing is renewed between two Snapshots (S-5).

#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, anyhow, ensure};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::authentication::v1::{TokenRequest, TokenRequestSpec, TokenReview, TokenReviewSpec};
use k8s_openapi::api::core::v1::ServiceAccount;
use kube::api::PostParams;
use kube::{Api, Client, ResourceExt as _};
use reconcile::{clock, for_users, without_slot};
use snapshot_format::{Hidden, NoSession, Role, Session, Store};

use crate::{Snapshots, Sts};

/// The only ServiceAccount for which the manager may request tokens. Users create it in their namespace.
pub const SERVICE_ACCOUNT: &str = "k0smotron-backup";
/// The least that the API server grants. A token is used at once.
const TOKEN_SECONDS: i64 = 600;
/// A session signs URLs only in the first of so many parts of its life, which leaves 55 minutes of an hour to a Job.
const PARTS: i32 = 12;
/// With less than this left, hardly a Job would finish.
const SHORTEST: SignedDuration = SignedDuration::from_mins(5);
/// A failure is remembered for this time, and for so many times as long as it took. So a cluster waits for a silent STS
/// during at most a sixth of the time.
const AFTER_FAILURE: (Duration, u32) = (Duration::from_secs(5), 5);

static SESSIONS: OnceLock<Sessions> = OnceLock::new();

/// Lets the Secrets of stores name roles of this STS. Only the first call counts.
pub fn use_sts(sts: Sts) {
    SESSIONS.get_or_init(|| Sessions { sts, known: Mutex::default() });
}

impl Snapshots {
    /// The store of this namespace, ready to sign URLs. With a role that needs a session, and the error is for users.
    pub async fn with_session(&self, namespace: &str, store: Store) -> Result<Store, String> {
        let Some(role) = store.role() else { return Ok(store) };
        let sessions = SESSIONS.get().ok_or(
            "The store's Secret has AWS_ROLE_ARN, but the manager has no Security Token Service (STS) \
             endpoint; start the manager with --sts-url",
        )?;
        let session = sessions.of(self.context.client(), namespace, role).await;
        let session = session.map_err(|why| format!("Cannot assume the role {}: {why}", role.arn()))?;
        Ok(store.with_session(session))
    }
}

/// A ServiceAccount that is created again, alone or with its namespace, has another uid and inherits nothing.
#[derive(PartialEq, Eq, Hash)]
struct Owner {
    namespace: String,
    account_uid: String,
    role: Role,
}

/// The last answer, and until when it is used. Its lock is held during a request, so that others share that.
type Answer = tokio::sync::Mutex<Option<(Result<Session, String>, Timestamp)>>;

struct Sessions {
    sts: Sts,
    known: Mutex<HashMap<Owner, Arc<Answer>>>,
}

impl Sessions {
    async fn of(&self, client: &Client, namespace: &str, role: &Role) -> Result<Session, String> {
        without_slot(Box::pin(self.known_or_new(client, namespace, role))).await
    }

    async fn known_or_new(&self, client: &Client, namespace: &str, role: &Role) -> Result<Session, String> {
        let accounts = Api::<ServiceAccount>::namespaced(client.clone(), namespace);
        let account = accounts.get_opt(SERVICE_ACCOUNT).await.context("cannot read the ServiceAccount");
        let account = account.map_err(|error| for_users(&error))?;
        let account_uid = account.and_then(|it| it.uid()).ok_or_else(|| {
            format!(
                "ServiceAccount {namespace}/{SERVICE_ACCOUNT} does not exist; run: kubectl -n {namespace} create \
                 serviceaccount {SERVICE_ACCOUNT}"
            )
        })?;
        let place = self.place(Owner { namespace: namespace.to_owned(), account_uid, role: role.clone() });
        let mut known = place.lock().await;
        if let Some((answer, _)) = known.as_ref().filter(|(_, until)| clock::now() < *until) {
            return answer.clone();
        }
        let began = clock::instant();
        let answer = self.assume(client, namespace, role).await.map_err(|error| for_users(&error));
        let (now, (pause, factor)) = (clock::now(), AFTER_FAILURE);
        let until = match &answer {
            Ok(session) => now + session.ends().duration_since(now) / PARTS,
            Err(_) => now + pause + began.elapsed() * factor,
        };
        *known = Some((answer.clone(), until));
        answer
    }

    /// Also drops the outdated answers of others.
    fn place(&self, owner: Owner) -> Arc<Answer> {
        let (now, mut known) = (clock::now(), self.known.lock().unwrap_or_else(PoisonError::into_inner));
        known.retain(|_, answer| {
            Arc::strong_count(answer) > 1
                || answer.try_lock().is_ok_and(|it| it.as_ref().is_some_and(|(_, until)| now < *until))
        });
        known.entry(owner).or_default().clone()
    }

    async fn assume(&self, client: &Client, namespace: &str, role: &Role) -> anyhow::Result<Session> {
        let form = role.request(namespace, &self.token(client, namespace).await?);
        let session = self.sts.exchange(&form).await.map_err(|NoSession { detail, may_pass }| {
            if may_pass {
                return anyhow!("the STS is unavailable ({detail}); check the manager's --sts-url and --sts-ca");
            }
            anyhow!(
                "the STS refuses ({detail}); check that the role allows sessionMinutes, and trusts this cluster's issuer \
                 with the subject system:serviceaccount:{namespace}:{SERVICE_ACCOUNT} and the audience {}",
                self.sts.audience
            )
        })?;
        ensure!(
            session.ends().duration_since(clock::now()) >= SHORTEST,
            "the new session ends within five minutes; check the clocks of the manager's node and of the STS"
        );
        Ok(session)
    }

    /// Only the API server knows its audiences, so it is asked whether it would accept the token.
    async fn token(&self, client: &Client, namespace: &str) -> anyhow::Result<Hidden> {
        let (audience, how) = (&self.sts.audience, PostParams::default());
        let spec = TokenRequestSpec {
            audiences: vec![audience.clone()],
            expiration_seconds: Some(TOKEN_SECONDS),
            bound_object_ref: None,
        };
        let request = TokenRequest { spec, ..TokenRequest::default() };
        let accounts = Api::<ServiceAccount>::namespaced(client.clone(), namespace);
        let issued = accounts.create_token_request(SERVICE_ACCOUNT, &how, &request).await;
        let token = issued.context("cannot request a token")?.status.context("no token was issued")?.token;
        let spec = TokenReviewSpec { token: Some(token.clone()), audiences: None };
        let review = TokenReview { spec, ..TokenReview::default() };
        let review =
            Api::all(client.clone()).create(&how, &review).await.context("cannot review the token")?;
        ensure!(
            review.status.is_none_or(|it| it.authenticated != Some(true)),
            "the API server accepts the audience {audience}, so the STS could use the token there; start the manager \
             with another --sts-audience"
        );
        Ok(Hidden::new(token))
    }
}
