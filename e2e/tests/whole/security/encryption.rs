//! A lived-in hosted cluster gets encrypted, and keeps every object through rotations, restores and a move. It kills the
//! manager, so it runs alone.

mod keys;
mod mistakes;
mod rotation;

use anyhow::{Context, Result, bail, ensure};
use e2e::lived_in::Census;
use serde_json::{Value, json};
use testbed::control_plane::apply;
use tokio::sync::OnceCell;

use self::keys::KnownKeys;
use crate::recovery::snapshots::census::{create_with_replicas, hibernate_and_wake};
use crate::recovery::snapshots::{shown, steps};
use crate::recovery::store::{SNAPSHOT, Store};
use crate::recovery::{SHOP, apply_standalone, ask, delete_namespace};
use crate::support::{CLUSTER, HOSTED_CONTROL_PLANE, PlugIn, TestRun, answer, hosted_ready, workload_client};

const STEPS: &str = "sqlite,up,enable,snapshot,rotate,rotate,mistakes,lost-keys,restore,move,bucket";
const API_PORT: u16 = 30066;
const CONDITION: &str = "SecretsEncrypted";
const KEY_SECRET: &str = "shop-encryption";
const FIRST_SNAPSHOT: &str = "before-the-rotations";
const SECRETS: usize = 200;
const PLANTED: &str = "the-planted-password";

struct Shop {
    store: Store,
    census: OnceCell<Census>,
    keys: KnownKeys,
}

pub async fn run(shared: &TestRun) -> Result<()> {
    let run = &in_namespace(shared, "security-encryption").await?;
    let shop = Shop { store: Store::start(run).await?, census: OnceCell::new(), keys: KnownKeys::default() };
    let user = PlugIn::of_administrator(run);
    let step = async |name: &str| {
        match name {
            "sqlite" => return only_a_plain_cluster_has_secrets_on_its_disk(run).await,
            "up" => return shop.comes_up(run).await,
            "snapshot" => {
                return shown(run, &user, &["backup", SHOP, "--to", FIRST_SNAPSHOT]).await.map(drop);
            }
            "mistakes" => return mistakes::bad_specs_restart_nothing(run).await,
            "lost-keys" => return mistakes::lost_keys_restart_nothing(run).await,
            "bucket" => return Box::pin(shop.returns_from_the_bucket(run)).await,
            "enable" => Box::pin(rotation::to_the_next_key(run, &shop.keys, false)).await?,
            "rotate" => Box::pin(rotation::to_the_next_key(run, &shop.keys, true)).await?,
            "restore" => {
                // Only rotations need two API servers.
                change(run, json!({"replicas": 1})).await?;
                shown(run, &user, &["restore", SHOP, "--from", FIRST_SNAPSHOT, "--yes"]).await?;
            }
            "move" => Box::pin(hibernate_and_wake(run, true)).await?,
            _ => bail!("there is no such step; use {STEPS}"),
        }
        shop.is_whole_and_secret(run, name).await
    };
    steps(run, STEPS, step).await
}

impl Shop {
    fn spec(&self) -> Value {
        json!({
            "storage": {"etcd": {"replicas": 1, "autoDeletePVCs": true}}, "backup": self.store.backup(),
            "service": {"apiPort": API_PORT, "konnectivityPort": API_PORT + 1},
        })
    }

    async fn comes_up(&self, run: &TestRun) -> Result<()> {
        create_with_replicas(run, &self.spec(), 2, 1).await?;
        let (client, secrets) =
            (workload_client(run, SHOP).await?, (0..SECRETS).map(secret).collect::<Vec<_>>());
        answer("the Secrets are written", || apply(&client, &secrets)).await?;
        self.census.get_or_try_init(|| Census::after_moving_in(client, &run.bed.k0s)).await.map(drop)
    }

    async fn is_whole_and_secret(&self, run: &TestRun, after: &str) -> Result<()> {
        let replicas = run.get(HOSTED_CONTROL_PLANE, SHOP).await?["spec"]["replicas"].as_i64();
        hosted_ready(run, SHOP, replicas.context("no replicas")?, 1).await?;
        for kind in [CLUSTER, HOSTED_CONTROL_PLANE] {
            run.until_true(kind, SHOP, CONDITION).await?;
        }
        let (newest, all) = keys::count_in_etcd(run).await?;
        ensure!(newest == all, "only {newest} of {all} Secrets have the newest key");
        let census = self.census.get().context("the step up takes the census")?;
        let compared = census.compare_after_restart(|| workload_client(run, SHOP), &[]).await?;
        run.log(&format!(
            "after {after}, all {all} Secrets have the newest key, and {compared} objects are the same"
        ));
        self.keys.are_nowhere(run, &self.store).await
    }

    /// Nothing is left of the cluster, not even its namespace.
    async fn returns_from_the_bucket(&self, old: &TestRun) -> Result<()> {
        ask(old, &["delete", "namespace", &old.namespace, "--ignore-not-found", "--timeout=5m"]).await?;
        let run = &in_namespace(old, "security-encryption-new").await?;
        self.store.apply_secrets(run).await?;
        self.store.apply_manifest(run, FIRST_SNAPSHOT).await?;
        ensure!(
            run.get(SNAPSHOT, FIRST_SNAPSHOT).await?["spec"]["stored"]["format"] == 2,
            "the format is not 2"
        );
        let mut spec = self.spec();
        spec["restore"] = json!({"snapshot": FIRST_SNAPSHOT});
        spec["secretsEncryption"] = json!({"keyGeneration": 1});
        create_with_replicas(run, &spec, 1, 1).await?;
        self.is_whole_and_secret(run, "bucket").await?;
        keys::are_opened_by_hand(run, &self.store).await?;
        delete_namespace(run).await
    }
}

async fn only_a_plain_cluster_has_secrets_on_its_disk(run: &TestRun) -> Result<()> {
    let shows_it = async |name: &str, mut spec: Value| {
        spec["storage"] = json!({"type": "kine"});
        apply_standalone(run, name, spec).await?;
        hosted_ready(run, name, 1, 0).await?;
        let (client, secrets) = (workload_client(run, name).await?, [secret(0)]);
        answer("the Secret is written", || apply(&client, &secrets)).await?;
        let script = format!("cd /var/lib/k0s/db; grep -q default/secret-000 *; grep -l {PLANTED} * || true");
        let files = ask(run, &["exec", &format!("kmc-{name}-0"), "--", "sh", "-ec", &script]).await?;
        run.delete(CLUSTER, name).await.map(|()| files.contains("state.db"))
    };
    let born = json!({"secretsEncryption": {"keyGeneration": 1}});
    let (plain, born) = tokio::try_join!(shows_it("plain", json!({})), shows_it("born", born))?;
    ensure!(plain, "grep does not find a plain Secret");
    ensure!(!born, "a cluster that was born encrypted has a plain Secret on its disk");
    Ok(())
}

/// The first one is immutable.
fn secret(number: usize) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": format!("secret-{number:03}"), "namespace": "default"},
        "immutable": number == 0, "stringData": {"it": format!("{PLANTED}-{number}")},
    })
}

async fn in_namespace(run: &TestRun, name: &str) -> Result<TestRun> {
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})]).await?;
    run.within(name, run.bed.k0s.clone())
}

async fn change(run: &TestRun, spec: Value) -> Result<()> {
    run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": spec})).await
}

async fn until_reason(run: &TestRun, reason: &str, parts: &[&str]) -> Result<()> {
    let message = run.until_condition(HOSTED_CONTROL_PLANE, SHOP, CONDITION, reason, parts).await?;
    run.log(&format!("{reason}: {message}"));
    Ok(())
}
