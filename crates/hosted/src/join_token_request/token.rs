//! How the token of a request is found again: by its id, its description and the annotations of its Secret.

use api::JoinTokenRequest;
use reconcile::{Cache, Key};
use sha2::{Digest, Sha256};
use workload::TokenSecret;

use super::facts::{RequestFacts, cluster_key};

pub use api::records::JOIN_TOKEN_ID as ID_ANNOTATION;

/// Label of the Secret with a join token: the name of its cluster.
pub const CLUSTER: &str = "k0smotron.io/cluster";

/// `status.expiresAt` of a token that never expires.
pub const NEVER: &str = "never";
/// Annotation of the Secret with a join token: the digest of the token, and of the server and the CA in it.
pub const INPUTS_ANNOTATION: &str = "k0smotron.io/join-token-inputs";

/// The description of the token in the workload cluster. It tells people, and this controller, whose token it is.
pub fn description(request: &RequestFacts) -> String {
    let start = if request.role() == k0s::Role::Controller { OF_CONTROLLER } else { OF_WORKER };
    format!("{start}{}/{}", request.namespace, request.name)
}

const OF_WORKER: &str = "Worker bootstrap token of JoinTokenRequest ";
const OF_CONTROLLER: &str = "Controller bootstrap token of JoinTokenRequest ";

/// A request for a worker never gets the token of a controller, whatever id its status names (H-81).
pub fn exceeds_role(request: &RequestFacts, token: &TokenSecret) -> bool {
    request.role() == k0s::Role::Worker && token.usages.iter().any(|usage| usage.ends_with("controller-join"))
}

/// Whether a token in this cluster was issued for a request that no longer stands for it.
pub fn is_revoked(requests: &Cache<JoinTokenRequest>, cluster: &Key, token: &TokenSecret) -> bool {
    let issued_for = [OF_WORKER, OF_CONTROLLER]
        .into_iter()
        .find_map(|start| token.description.strip_prefix(start)?.split_once('/'));
    issued_for.is_some_and(|(namespace, name)| {
        requests.get(&Key::new(namespace, name)).is_none_or(|request| {
            let id = request.fact.status.as_ref().and_then(|status| status.token_id.as_ref());
            cluster_key(&request.fact) != *cluster || id.is_some_and(|id| *id != token.id)
        })
    })
}

/// A new id: six characters of `[a-z0-9]`. Ids are public, so they need not be hard to guess.
pub fn fresh_id(uid: &str, seed: u64) -> String {
    let digest = Sha256::digest(format!("{uid}\n{seed}"));
    let letter = |pair: &[u8; 2]| {
        let number = u16::from_be_bytes([pair[0], pair[1]]) % 36;
        char::from_digit(u32::from(number), 36).unwrap_or('0')
    };
    digest.as_chunks::<2>().0.iter().take(6).map(letter).collect()
}

/// The label of all Secrets with the token of a request.
pub const COMPONENT: (&str, &str) = ("app.kubernetes.io/component", "jointoken");
/// Label of the Secret with a join token: the name of the request, unless that is too long for a label.
pub const REQUEST_LABEL: &str = "k0smotron.io/token-request";
