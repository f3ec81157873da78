//! What only AWS has: a limit for user data, and pools.

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use e2e::demo::condition;
use e2e::k0s::K0s;
use k8s_openapi::api::authentication::v1::{TokenReview, TokenReviewSpec};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;

use super::state::{CONTROLLERS, within};
use super::{InCloud, NAME};
use crate::recovery::way_station::WayStation;
use crate::support::{CONTROLLER_CONFIG, Kind, SECRET, name};
use crate::warnings::ANY;

const POOL: Kind = ("cluster.x-k8s.io", "v1beta2", "MachinePool", "machinepools");
const FILE: &str = "/etc/random.txt";

/// 5 KiB, which gzip can shrink only by a quarter.
fn random_base64() -> Result<String> {
    let mut bytes = [0; 5 * 1024 * 3 / 4];
    std::io::Read::read_exact(&mut std::fs::File::open("/dev/urandom")?, &mut bytes)?;
    Ok(BASE64_STANDARD.encode(bytes))
}

fn add_a_tunnel_and_a_file(object: &mut Value, content: &str) {
    if object["kind"] == "K0sControlPlane" {
        let spec = &mut object["spec"]["k0sConfigSpec"];
        spec["tunneling"] = json!({"enabled": true, "serverAddress": NODE_IP});
        spec["files"] = json!([{"path": FILE, "content": content}]);
    }
}

impl InCloud<'_> {
    pub(super) async fn data_that_is_too_large_names_the_setting(&self) -> Result<()> {
        let (_fault, content) = (self.run.provokes(NAME, ANY), random_base64()?);
        self.apply(&self.run.bed.k0s, 1, 0, |object| {
            add_a_tunnel_and_a_file(object, &content);
            if let Some(Value::Object(spec)) = object.pointer_mut("/spec/template/spec") {
                spec.remove("uncompressedUserData");
            }
        })
        .await?;
        let first = within(10, "the first controller exists", async || {
            self.machines(CONTROLLERS).await?.pop().context("there is none")
        })
        .await?;
        self.run
            .until_event(CONTROLLER_CONFIG, name(&first), "UserDataTooLarge", &["uncompressedUserData"])
            .await?;
        ensure!(self.state().await?.instances.is_empty(), "the cloud has accepted the data");
        self.log("without compression, a warning names uncompressedUserData");
        self.delete_without_writer().await
    }

    pub(super) async fn a_tunnel_and_a_file_fit_into_the_user_data(&self) -> Result<()> {
        let content = random_base64()?;
        self.run.bed.cluster.import(&e2e::images::tunnel_server()?)?;
        self.hosts.images.borrow_mut().push(e2e::images::tunnel_client()?);
        self.apply(&self.previous, 1, 0, |object| add_a_tunnel_and_a_file(object, &content)).await?;
        self.until_it_is_created(&self.previous, 1, 0).await?;
        let first = self.hosts.instances().pop().context("no instance runs")?;
        ensure!(self.hosts.of(&first)?.read_file(FILE).await? == content, "the host has another file");
        let (plain, sent) = (first.user_data.len(), first.user_data_bytes.context("the size is not known")?);
        self.log(&format!("the first controller's {plain} bytes of user data were sent as {sent}"));
        Ok(())
    }

    /// The first new version is the next minor version, and the second is its next build. A tunnel would block the move.
    pub(super) async fn a_pool_follows_its_version_also_after_a_move(&self) -> Result<()> {
        self.set("WORKER_MACHINE_COUNT", "1");
        self.follow_guide("Add a machine pool").await?;
        self.until_the_pool_runs(&self.previous).await?;
        self.shell(&self.for_controllers("Upgrade a cluster on machines")?).await?;
        self.follow_guide("Upgrade a machine pool").await?;
        let before = self.until_the_pool_runs(&self.run.bed.k0s).await?;

        let station = WayStation::start(self.run).await?;
        station.take(self.run).await?;
        within(2, "the pool has left", async || {
            ensure!(self.run.list(POOL, "").await?.is_empty(), "it is still there");
            Ok(())
        })
        .await?;
        station.give_back(self.run).await?;
        drop(station);
        self.until_the_pool_runs(&self.run.bed.k0s).await?;
        // The provider would have begun a refresh by then.
        tokio::time::sleep(std::time::Duration::from_mins(1)).await;
        ensure!(
            self.until_the_pool_runs(&self.run.bed.k0s).await? == before,
            "the move has replaced the instance"
        );
        self.log("the move has replaced no instance");

        let next = self.run.next_version()?;
        self.run
            .patch(
                POOL,
                &format!("{NAME}-pool"),
                json!({"spec": {"template": {"spec": {"version": next.version}}}}),
            )
            .await?;
        self.until_the_pool_runs(&next).await.map(drop)
    }

    /// The half hours between the rotations are skipped, but not the one in which the first token stays valid.
    pub(super) async fn a_pool_grows_after_its_token_has_rotated_twice(&self) -> Result<()> {
        const ID: &str = "k0smotron.io/join-token-id";
        self.set("WORKER_MACHINE_COUNT", "1");
        self.follow_guide("Add a machine pool").await?;
        let (instance, pool) = (self.until_the_pool_runs(&self.run.bed.k0s).await?, format!("{NAME}-pool"));
        let data =
            self.run.get(POOL, &pool).await?["spec"]["template"]["spec"]["bootstrap"]["dataSecretName"]
                .take();
        let data = data.as_str().context("the pool has no data")?;
        let id =
            |secret: &Value| secret["metadata"]["annotations"][ID].as_str().unwrap_or_default().to_owned();
        let first = id(&self.run.get(SECRET, data).await?);
        let secret = [
            "get",
            "secret",
            &format!("bootstrap-token-{first}"),
            "-n=kube-system",
            "-o=jsonpath={.data.token-secret}",
        ];
        let token =
            format!("{first}.{}", String::from_utf8(BASE64_STANDARD.decode(self.ask(&secret).await?)?)?);
        for _ in 0..2 {
            let before = id(&self.run.get(SECRET, data).await?);
            let soon = reconcile::clock::now() + jiff::SignedDuration::from_mins(29);
            self.run.annotate(SECRET, data, "k0smotron.io/join-token-expires", &format!("{soon:.0}")).await?;
            self.run.until(SECRET, data, "it has another token", |it| id(it) != before).await?;
        }
        let client = crate::support::workload_client(self.run, NAME).await?;
        let is_accepted = async || {
            let review = TokenReview {
                spec: TokenReviewSpec { token: Some(token.clone()), audiences: None },
                ..TokenReview::default()
            };
            let answer =
                kube::Api::all(client.clone()).create(&kube::api::PostParams::default(), &review).await?;
            anyhow::Ok(answer.status.is_some_and(|it| it.authenticated == Some(true)))
        };
        ensure!(is_accepted().await?, "the first token ends before the provider has read the next one");
        within(32, "the first token is refused", async || {
            ensure!(!is_accepted().await?, "it is accepted");
            Ok(())
        })
        .await?;
        self.run.patch(POOL, &pool, json!({"spec": {"replicas": 2}})).await?;
        within(10, "the pool has two Nodes", async || {
            let ready = self.items("nodes").await?.iter().filter(|it| condition(it, "Ready")).count();
            ensure!(ready == 3, "{ready} Nodes are Ready");
            Ok(())
        })
        .await?;
        ensure!(self.hosts.instances().iter().any(|it| it.id == instance), "the first instance was replaced");
        self.log("the pool has grown with its third token, and keeps its first instance");
        Ok(())
    }

    /// Returns the ID of its only instance.
    async fn until_the_pool_runs(&self, k0s: &K0s) -> Result<String> {
        let what = format!("the pool runs {}", k0s.version);
        let id = within(10, &what, async || {
            let controller =
                self.instance_of(self.machines(CONTROLLERS).await?.first().context("no controller")?)?;
            let mut instances = self.hosts.instances();
            instances.retain(|it| it.id != controller.id);
            let [instance] = &instances[..] else { anyhow::bail!("it has {} instances", instances.len()) };
            let running = self.hosts.of(instance)?.exec("k0s version").await?;
            ensure!(running.trim() == k0s.version, "its instance has {running}");
            let pool = self.run.get(POOL, &format!("{NAME}-pool")).await?;
            let linked = &pool["status"]["nodeRefs"];
            ensure!(linked[0]["name"] == instance.name && linked[1].is_null(), "its Nodes are {linked}");
            let nodes = self.items("nodes").await?;
            let is_ready = nodes.iter().any(|it| name(it) == instance.name && condition(it, "Ready"));
            ensure!(is_ready && nodes.len() == 2, "there are {} Nodes, or its own is not Ready", nodes.len());
            Ok(instance.id.clone())
        })
        .await?;
        self.log(&what);
        Ok(id)
    }
}
