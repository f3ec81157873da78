//! One server on loopback plays the API server and the STS.

use axum::Router;
use axum::extract::State;
use http::{StatusCode, Uri};
use reconcile::connection::{self, Proxies};
use serde_json::{Value, json};
use snapshot_format::Bucket;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

use super::*;

#[derive(Default)]
struct World {
    /// Of the ServiceAccount in every namespace.
    uid: Option<&'static str>,
    accepts_tokens: bool,
    is_silent: bool,
    /// What the STS answers before it gives sessions again.
    errors: Vec<(u16, String)>,
    minutes: i64,
    forms: Vec<String>,
}

type Shared = Arc<Mutex<World>>;

async fn serve(State(world): State<Shared>, uri: Uri, body: String) -> (StatusCode, String) {
    let Some((status, body)) = respond(&mut world.lock().unwrap(), uri.path(), body) else {
        return std::future::pending().await;
    };
    (StatusCode::from_u16(status).unwrap(), body)
}

fn respond(world: &mut World, path: &str, body: String) -> Option<(u16, String)> {
    let mut object: Value = serde_json::from_str(&body).unwrap_or_default();
    match path.split('/').collect::<Vec<_>>()[..] {
        [.., "serviceaccounts", SERVICE_ACCOUNT] if world.uid.is_none() => {
            return Some((404, json!({"status": "Failure", "reason": "NotFound", "code": 404}).to_string()));
        }
        [.., "serviceaccounts", SERVICE_ACCOUNT] => object = json!({"metadata": {"uid": world.uid}}),
        [.., namespace, "serviceaccounts", SERVICE_ACCOUNT, "token"] => {
            assert_eq!(object["spec"]["audiences"], json!(["sts"]));
            object["status"] = json!({"token": namespace, "expirationTimestamp": "2030-01-01T00:00:00Z"});
        }
        [.., "tokenreviews"] => object["status"] = json!({"authenticated": world.accepts_tokens}),
        _ => {
            world.forms.push(body);
            let (id, ends) = (world.forms.len(), clock::now() + SignedDuration::from_mins(world.minutes));
            let session = format!(
                "<Credentials><AccessKeyId>{id}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>\
                 <SessionToken>t</SessionToken><Expiration>{ends}</Expiration></Credentials>"
            );
            return (!world.is_silent).then(|| world.errors.pop().unwrap_or((200, session)));
        }
    }
    Some((200, object.to_string()))
}

struct Manager {
    world: Shared,
    client: Client,
    sessions: Sessions,
}

impl Manager {
    async fn start() -> Self {
        let world = Arc::new(Mutex::new(World { uid: Some("first"), minutes: 60, ..World::default() }));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url: Uri = format!("http://{}", listener.local_addr().unwrap()).parse().unwrap();
        tokio::spawn(
            axum::serve(listener, Router::new().fallback(serve).with_state(world.clone())).into_future(),
        );
        let client = connection::builder(kube::Config::new(url.clone())).unwrap().build();
        let sts = Sts::new(url, "sts", None, &Proxies::from_variables(|_| None)).unwrap();
        Self { world, client, sessions: Sessions { sts, known: Mutex::default() } }
    }

    fn world(&self) -> std::sync::MutexGuard<'_, World> {
        self.world.lock().unwrap()
    }

    async fn session(&self, namespace: &str, arn: &str) -> Result<Session, String> {
        let bucket = Bucket { name: "b", endpoint: None, region: None };
        let store = Store::new(bucket, |key| (key == "AWS_ROLE_ARN").then_some(arn.as_bytes())).unwrap();
        self.sessions.of(&self.client, namespace, store.role().unwrap()).await
    }

    /// Lets time pass for the answers that are known.
    fn pass(&self, minutes: i64) {
        for answer in self.sessions.known.lock().unwrap().values() {
            answer.try_lock().unwrap().as_mut().unwrap().1 -= SignedDuration::from_mins(minutes);
        }
    }
}

#[tokio::test]
async fn s_15_a_session_serves_one_role_of_one_service_account() {
    let manager = Manager::start().await;
    let (first, second) = tokio::join!(manager.session("a", "arn:1"), manager.session("a", "arn:1"));
    let first = first.unwrap();
    assert_eq!(second.unwrap(), first);
    assert_eq!(manager.world().forms.len(), 1);
    assert_ne!(manager.session("a", "arn:2").await.unwrap(), first);
    assert_ne!(manager.session("b", "arn:1").await.unwrap(), first);
    assert!(manager.world().forms[2].ends_with("&WebIdentityToken=b"));
    manager.world().uid = None;
    assert!(manager.session("a", "arn:1").await.unwrap_err().contains("kubectl -n a create serviceaccount"));
    manager.world().uid = Some("second");
    assert_ne!(manager.session("a", "arn:1").await.unwrap(), first);
}

#[tokio::test]
async fn s_16_a_session_is_renewed_while_most_of_it_is_left_and_then_forgotten() {
    let manager = Manager::start().await;
    let first = manager.session("a", "arn:1").await.unwrap();
    manager.session("b", "arn:1").await.unwrap();
    manager.pass(4);
    assert_eq!(manager.session("a", "arn:1").await.unwrap(), first);
    manager.pass(1);
    assert_ne!(manager.session("a", "arn:1").await.unwrap(), first);
    assert_eq!(manager.sessions.known.lock().unwrap().len(), 1);
    manager.world().minutes = 4;
    assert!(manager.session("c", "arn:1").await.unwrap_err().contains("clocks"));
}

#[tokio::test]
async fn s_14_a_token_that_the_api_server_accepts_is_not_sent() {
    let manager = Manager::start().await;
    manager.world().accepts_tokens = true;
    assert!(manager.session("a", "arn:1").await.unwrap_err().contains("--sts-audience"));
    assert!(manager.world().forms.is_empty());
}

#[tokio::test]
async fn a_busy_sts_is_asked_again_and_a_refusal_is_remembered_briefly() {
    let manager = Manager::start().await;
    manager.world().errors = vec![(403, "<Code>AccessDenied</Code>".into()), (503, String::new())];
    let refusal = manager.session("a", "arn:1").await.unwrap_err();
    assert!(refusal.contains("AccessDenied") && refusal.contains("system:serviceaccount:a:k0smotron-backup"));
    assert_eq!(manager.session("a", "arn:1").await, Err(refusal));
    assert_eq!(manager.world().forms.len(), 2);
    manager.pass(5);
    manager.session("a", "arn:1").await.unwrap();
}

#[tokio::test]
async fn a_token_counts_as_invalid_only_if_the_sts_keeps_saying_so() {
    let manager = Manager::start().await;
    manager.world().errors = vec![(400, "<Code>InvalidIdentityToken</Code>".into()); 4];
    assert!(manager.session("a", "arn:1").await.unwrap_err().contains("trusts this cluster's issuer"));
    manager.session("b", "arn:1").await.unwrap();
}

#[tokio::test]
async fn an_answer_has_a_limited_size() {
    let manager = Manager::start().await;
    manager.world().errors = vec![(200, " ".repeat(1 << 20)); 3];
    assert!(manager.session("a", "arn:1").await.unwrap_err().contains("length limit exceeded"));
}

#[tokio::test]
async fn a_silent_sts_holds_up_no_other_reconcile_and_is_given_up() {
    let (manager, permits) = (Manager::start().await, Arc::new(Semaphore::new(1)));
    manager.world().is_silent = true;
    let permit = permits.clone().acquire_owned().await.unwrap();
    let other = async {
        while manager.world().forms.is_empty() {
            clock::sleep(Duration::from_millis(10)).await;
        }
        assert_eq!(permits.available_permits(), 1);
        manager.world().is_silent = false;
        manager.session("b", "arn:1").await.unwrap();
    };
    let (answer, ()) = tokio::join!(reconcile::with_slot(permit, manager.session("a", "arn:1")), other);
    assert!(answer.unwrap_err().contains("no answer within 10s"));
}
