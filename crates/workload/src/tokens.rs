//! Bootstrap tokens of a workload cluster: Secrets `kube-system/bootstrap-token-<id>`.

use std::fmt;

use jiff::Timestamp;
use k0s::BootstrapToken;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::api::{DeleteParams, Patch, PatchParams, PostParams};
use reconcile::FieldManager;
use serde_json::{Value, json};

use crate::cluster::WorkloadCluster;
use crate::reach::Reach;

/// The namespace of bootstrap tokens.
pub const KUBE_SYSTEM: &str = "kube-system";

/// The name of the Secret of a token.
pub fn token_secret_name(id: &str) -> String {
    format!("bootstrap-token-{id}")
}

/// A bootstrap token as the workload cluster has it. `Debug` does not print the secret half.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct TokenSecret {
    /// The public half.
    pub id: String,
    /// The secret half.
    pub secret: String,
    /// What it is for, to be read by people.
    pub description: String,
    /// When it expires; `None`: never. If the text is not a valid time, the token counts as expired.
    pub expiration: Option<Timestamp>,
    /// The keys `usage-...` that are `true`.
    pub usages: Vec<String>,
    /// The error with which its controller has given up the join, without passwords.
    pub join_error: Option<String>,
    /// The token's controller has no member in etcd.
    pub is_withdrawn: bool,
}

impl fmt::Debug for TokenSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, secret, description, expiration, usages, join_error, is_withdrawn } = self;
        f.debug_struct("TokenSecret")
            .field("id", id)
            .field("secret", &format_args!("<{} bytes>", secret.len()))
            .field("description", description)
            .field("expiration", expiration)
            .field("usages", usages)
            .field("join_error", join_error)
            .field("is_withdrawn", is_withdrawn)
            .finish()
    }
}

/// A token with this id and a new random secret half.
pub fn new_token(id: &str) -> anyhow::Result<BootstrapToken> {
    let mut failed = false;
    let token = BootstrapToken::generate_for(id, |buffer| failed |= aws_lc_rs::rand::fill(buffer).is_err())?;
    anyhow::ensure!(!failed, "cannot get random bytes from the operating system");
    Ok(token)
}

/// The result of a creation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Made {
    /// The token was created.
    New,
    /// One of that name existed already, and was not changed.
    Present,
}

impl TokenSecret {
    fn read(secret: &Secret) -> Self {
        let data = secret.data.as_ref();
        let text = |key: &str| {
            let bytes =
                data.and_then(|data| data.get(key)).map_or_default(|ByteString(bytes)| bytes.as_slice());
            String::from_utf8_lossy(bytes).into_owned()
        };
        let expiration = text("expiration");
        Self {
            id: text("token-id"),
            secret: text("token-secret"),
            description: text("description"),
            expiration: (!expiration.is_empty()).then(|| expiration.parse().unwrap_or(Timestamp::UNIX_EPOCH)),
            usages: data
                .into_iter()
                .flatten()
                .filter(|(key, ByteString(value))| key.starts_with("usage-") && value == b"true")
                .map(|(key, _)| key.clone())
                .collect(),
            join_error: reconcile::last_error(&text(k0s::JOIN_LOG)).map(|error| crate::one_line(&error)),
            is_withdrawn: text(k0s::JOIN_WITHDRAWN) == "true",
        }
    }
}

/// In the format RFC 3339 in UTC, with whole seconds, because k0s reads no other.
fn whole_seconds(time: Timestamp) -> String {
    Timestamp::from_second(time.as_second()).unwrap_or(time).to_string()
}

impl WorkloadCluster {
    /// All tokens of the cluster.
    pub async fn tokens(&self) -> Reach<Vec<TokenSecret>> {
        let found = self.ask("list the join tokens", |client| async move {
            let of_type = kube::api::ListParams::default().fields("type=bootstrap.kubernetes.io/token");
            Api::<Secret>::namespaced(client, KUBE_SYSTEM).list(&of_type).await
        });
        found.await.map(|all| all.iter().map(TokenSecret::read).collect())
    }

    /// The token with this id, if the workload cluster has it.
    pub async fn token(&self, id: &str) -> Reach<Option<TokenSecret>> {
        let name = token_secret_name(id);
        let found = self.ask("read a join token", |client| async move {
            Api::<Secret>::namespaced(client, KUBE_SYSTEM).get_opt(&name).await
        });
        found.await.map(|secret| secret.as_ref().map(TokenSecret::read))
    }

    /// Creates the Secret of a token. If one of that name exists, it is not changed.
    pub async fn create_token(&self, secret: &Secret) -> Reach<Made> {
        let done = self.ask("create a join token", |client| async move {
            let parameters = PostParams {
                field_manager: Some(FieldManager::OPERATOR.name().to_owned()),
                ..PostParams::default()
            };
            match Api::<Secret>::namespaced(client, KUBE_SYSTEM).create(&parameters, secret).await {
                Ok(_) => Ok(Made::New),
                Err(kube::Error::Api(status)) if status.code == 409 => Ok(Made::Present),
                Err(error) => Err(error),
            }
        });
        done.await
    }

    /// Changes the time when a token expires; `false` if the workload cluster has no such token.
    pub async fn extend_token(&self, id: &str, until: Timestamp) -> Reach<bool> {
        self.edit_token("extend a join token", id, json!({ "expiration": whole_seconds(until) })).await
    }

    /// Lets no controller join with a token any more. The Secret stays, because the bootstrap provider would create a
    /// missing one again.
    pub async fn revoke_token(&self, id: &str) -> Reach<bool> {
        let usages = k0s::CONTROLLER_USAGES.into_iter().map(|key| (key, "false")).collect();
        self.edit_token("revoke a join token", id, usages).await
    }

    async fn edit_token(&self, what: &str, id: &str, data: Value) -> Reach<bool> {
        let name = token_secret_name(id);
        let patch = json!({ "stringData": data });
        let done = self.ask(what, |client| async move {
            let parameters = PatchParams {
                field_manager: Some(FieldManager::OPERATOR.name().to_owned()),
                ..PatchParams::default()
            };
            match Api::<Secret>::namespaced(client, KUBE_SYSTEM)
                .patch(&name, &parameters, &Patch::Merge(patch))
                .await
            {
                Ok(_) => Ok(true),
                Err(kube::Error::Api(status)) if status.code == 404 => Ok(false),
                Err(error) => Err(error),
            }
        });
        done.await
    }

    /// Deletes a token; `false` if the workload cluster had no such token.
    pub async fn delete_token(&self, id: &str) -> Reach<bool> {
        let name = token_secret_name(id);
        let done = self.ask("delete a join token", |client| async move {
            match Api::<Secret>::namespaced(client, KUBE_SYSTEM).delete(&name, &DeleteParams::default()).await
            {
                Ok(_) => Ok(true),
                Err(kube::Error::Api(status)) if status.code == 404 => Ok(false),
                Err(error) => Err(error),
            }
        });
        done.await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token() -> TokenSecret {
        TokenSecret {
            id: "abcdef".to_owned(),
            secret: "0123456789abcdef".to_owned(),
            description: "of a test".to_owned(),
            expiration: Some("2026-01-02T03:04:05Z".parse().unwrap()),
            usages: vec!["usage-bootstrap-authentication".to_owned()],
            join_error: None,
            is_withdrawn: false,
        }
    }

    #[test]
    fn a_token_is_read_from_its_secret() {
        let texts = [
            ("token-id", "abcdef"),
            ("token-secret", "0123456789abcdef"),
            ("description", "of a test"),
            ("expiration", "2026-01-02T03:04:05Z"),
            ("usage-bootstrap-authentication", "true"),
            ("usage-bootstrap-signing", "false"),
        ];
        let data = texts.map(|(key, text)| (key.to_owned(), ByteString(text.into())));
        assert_eq!(TokenSecret::read(&Secret { data: Some(data.into()), ..Secret::default() }), token());
    }

    #[test]
    fn an_expiration_that_is_not_a_valid_time_counts_as_passed() {
        let data = [("expiration".to_owned(), ByteString(b"soon".to_vec()))];
        let read = TokenSecret::read(&Secret { data: Some(data.into()), ..Secret::default() });
        assert_eq!(read.expiration, Some(Timestamp::UNIX_EPOCH));
    }

    #[test]
    fn k0s11_debug_does_not_print_the_secret_half() {
        assert!(!format!("{:?}", token()).contains("0123456789abcdef"));
    }
}
