//! One controller on two SSH hosts is born with an audit log and encrypted Secrets, gets a new key, and is restored.

use anyhow::{Context, Result, ensure};
use api::records::JOINED_AT;
use api::security::{AUDIT_FOLDER, AUDIT_LOG_FILE};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use e2e::pool::{JOIN_PORT, Pool};
use serde_json::{Value, json};
use testbed::machine::Machine;

use crate::recovery::snapshots::{shown, steps};
use crate::recovery::store::{SNAPSHOT, Store};
use crate::recovery::{ask, delete_namespace, demo};
use crate::support::{
    CAPI_CLUSTER, CONTROL_PLANE, MACHINE, PlugIn, REMOTE_MACHINE, SECRET, TestRun, WITHOUT_NODES, answer,
    name,
};

const NAME: &str = "vault";
const KEYS: &str = "vault-encryption";
const SAVED: &str = "saved";
const KEYRING: &str = "/srv/k0s/pki/k0smotron-keyring.json";
const KUBECTL: &str = "KUBECONFIG=/srv/k0s/pki/admin.conf k0s kubectl";

pub async fn run(shared: &TestRun) -> Result<()> {
    ensure!(shared.bed.k0s.genuine(), "this scenario needs real k0s");
    let run = &shared.within("security-machines", shared.bed.k0s.clone())?;
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": run.namespace}})])
        .await?;
    let pool = Pool::start(&run.bed, &run.namespace, 2, JOIN_PORT).await?;
    let this = Vault { run, pool, store: Store::start(run).await? };
    steps(run, "create,born,snapshot,rotate,restore,delete,anew,delete", async |step| match step {
        "create" => this.create(None),
        "born" => this.is_born_secure().await,
        "snapshot" => this.take_snapshot().await,
        "rotate" => this.rotate().await,
        "restore" => this.restore().await,
        "delete" => this.delete().await,
        "anew" => {
            this.create(Some(SAVED))?;
            this.is_restored(1).await
        }
        _ => anyhow::bail!("there is no step {step}"),
    })
    .await?;
    delete_namespace(run).await
}

struct Vault<'a> {
    run: &'a TestRun,
    pool: Pool,
    store: Store,
}

fn decoded(value: &Value) -> Result<Vec<u8>> {
    Ok(BASE64_STANDARD.decode(value.as_str().context("no value")?)?)
}

impl Vault<'_> {
    fn create(&self, snapshot: Option<&str>) -> Result<()> {
        let demo = demo(self.run, NAME);
        let mut objects = self.pool.cluster(&self.run.bed, &demo)?;
        objects.retain(|it| !name(it).ends_with("-workers"));
        let control_plane =
            objects.iter_mut().find(|it| it["kind"] == "K0sControlPlane").context("no control plane")?;
        // Without a kubelet, the Job of a Snapshot must reach etcd from outside.
        let storage = json!({"etcd": {"extraArgs": {"listen-client-urls": "https://0.0.0.0:2379"}}});
        let spec = json!({
            "replicas": 1, "audit": {"enabled": true}, "secretsEncryption": {}, "backup": self.store.backup(),
            "restore": snapshot.map(|it| json!({"snapshot": it})),
            "k0sConfigSpec": {"args": [WITHOUT_NODES, "--data-dir=/srv/k0s"], "k0s": {"spec": {"storage": storage}}},
        });
        k0s::merge(&mut control_plane["spec"], spec);
        demo.apply_objects(&self.run.bed, &objects)
    }

    /// The host of the only controller.
    async fn host(&self) -> Result<&Machine> {
        let all = self.run.list(REMOTE_MACHINE, "").await?;
        ensure!(all.len() == 1, "there are {} RemoteMachines", all.len());
        self.pool
            .hosts
            .iter()
            .find(|it| all[0]["spec"]["address"] == it.address().to_string())
            .context("no host")
    }

    async fn kubectl(&self, arguments: &str) -> Result<String> {
        self.host().await?.exec(&format!("{KUBECTL} {arguments}")).await
    }

    async fn is_born_secure(&self) -> Result<()> {
        self.run.until_true(CONTROL_PLANE, NAME, "Available").await?;
        for name in ["a", "b"] {
            self.kubectl(&format!("create secret generic {name} --from-literal=value=marker-of-{name}"))
                .await?;
        }
        self.kubectl(r#"patch secret b -p '{"immutable":true}'"#).await?;
        let host = self.host().await?;
        let created = host
            .exec(&format!(r#"grep '"verb":"create"' {AUDIT_LOG_FILE} | grep -m1 default/secrets"#))
            .await?;
        ensure!(serde_json::from_str::<Value>(&created)?["objectRef"]["name"] == "a", "{created}");
        host.exec(&format!("grep -rl marker-of- /srv/k0s/etcd {AUDIT_FOLDER}; [ $? = 1 ]")).await?;
        self.is_encrypted(1).await.map(drop)
    }

    async fn take_snapshot(&self) -> Result<()> {
        let snapshot = json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "Snapshot",
            "metadata": {"name": SAVED, "namespace": self.run.namespace}, "spec": {"clusterName": NAME},
        });
        self.run.apply(&[snapshot]).await?;
        self.run.until_true(SNAPSHOT, SAVED, "Ready").await.map(drop)
    }

    async fn rotate(&self) -> Result<()> {
        let (run, former) = (self.run, self.is_encrypted(1).await?);
        let mut last = name(run.list(MACHINE, "").await?.first().context("no Machine")?).to_owned();
        run.patch(CONTROL_PLANE, NAME, json!({"spec": {"secretsEncryption": {"keyGeneration": 2}}})).await?;
        for reason in ["AddingKey", "SwitchingKey"] {
            run.log(&run.until_condition(CONTROL_PLANE, NAME, "SecretsEncrypted", reason, &[&last]).await?);
            let next = answer("the next controller has joined", || async {
                let is_next =
                    |it: &Value| name(it) != last && it["metadata"]["annotations"][JOINED_AT].is_string();
                run.list(MACHINE, "").await?.into_iter().find(is_next).context("there is none")
            })
            .await?;
            // This skips the minute after a join in which no Machine is deleted.
            run.annotate(MACHINE, name(&next), JOINED_AT, "2020-01-01T00:00:00Z").await?;
            run.until_deleted(MACHINE, &last).await?;
            name(&next).clone_into(&mut last);
        }
        ensure!(self.is_encrypted(2).await? != former, "the key is the same");
        Ok(())
    }

    async fn restore(&self) -> Result<()> {
        self.kubectl("delete secret a --ignore-not-found").await?;
        let command = ["restore", NAME, "--from", SAVED, "--yes", "--discard-unsaved"];
        shown(self.run, &PlugIn::of_administrator(self.run), &command).await?;
        self.is_restored(2).await
    }

    async fn is_restored(&self, generation: i32) -> Result<()> {
        self.run.until_condition(CONTROL_PLANE, NAME, "Restoring", "Restored", &[]).await?;
        self.is_encrypted(generation).await.map(drop)
    }

    async fn delete(&self) -> Result<()> {
        ask(self.run, &["delete", "clusters.cluster.x-k8s.io", NAME, "--wait=false"]).await?;
        self.run.until_deleted(CAPI_CLUSTER, NAME).await?;
        ensure!(self.run.get(SECRET, KEYS).await?.is_null(), "the keys have outlived the data");
        for host in &self.pool.hosts {
            host.exec(&format!("test ! -e {KEYRING}")).await?;
        }
        Ok(())
    }

    /// Checks all that holds at rest, and returns the name of the newest key.
    async fn is_encrypted(&self, generation: i32) -> Result<String> {
        let (run, generation) = (self.run, format!("generation {generation}"));
        run.until_condition(CONTROL_PLANE, NAME, "SecretsEncrypted", "Encrypted", &[&generation]).await?;
        let values = self
            .kubectl("get secrets -o go-template='{{range .items}}{{.data.value | base64decode}} {{end}}'")
            .await?;
        ensure!(values.trim() == "marker-of-a marker-of-b", "the Secrets are {values}");

        let host = self.host().await?;
        let modes = host.exec(&format!("stat -c %U:%a {KEYRING} {AUDIT_LOG_FILE}")).await?;
        ensure!(modes.lines().eq(["kube-apiserver:600"; 2]), "{modes}");
        let ring: Value =
            serde_json::from_slice(&decoded(&run.get(SECRET, KEYS).await?["data"]["keyring.json"])?)?;
        let keys = ring["resources"][0]["providers"][0]["secretbox"]["keys"].as_array().context("no keys")?;
        let fingerprint: Vec<_> = keys.iter().filter_map(|it| it["name"].as_str()).collect();
        let machine = run.list(MACHINE, "").await?.pop().context("no Machine")?;
        for it in [run.get(SECRET, name(&machine)).await?, machine] {
            ensure!(
                it["metadata"]["annotations"]["k0smotron.io/encryption-keys"] == fingerprint.join(","),
                "{}",
                it["metadata"]
            );
        }
        let public = ask(run, &["get", "cluster-api,snapshots.k0smotron.io,events", "-o=json"]).await?
            + &host.exec("cat /var/log/k0smotron-bootstrap.log; journalctl -u k0scontroller").await?;
        ensure!(
            keys.iter().all(|it| it["secret"].as_str().is_some_and(|key| !public.contains(key))),
            "a key has leaked"
        );

        let (stored, prefix) =
            (self.stored(host).await?, format!("k8s:enc:secretbox:v1:{}:", fingerprint[0]));
        ensure!(
            stored.len() >= 2 && stored.iter().all(|it| it.starts_with(prefix.as_bytes())),
            "a value lacks {prefix}"
        );
        run.log(&format!("all {} Secrets in etcd begin with {prefix}", stored.len()));
        Ok(fingerprint[0].to_owned())
    }

    /// All Secrets as etcd has them.
    async fn stored(&self, host: &Machine) -> Result<Vec<Vec<u8>>> {
        let folder = self.run.folder("vault-etcd")?;
        let mut etcdctl = tokio::process::Command::new(tools::path(tools::Tool::HostedEtcdctl)?);
        for (flag, suffix) in [("--cert", "crt"), ("--key", "key")] {
            let file = folder.join(suffix);
            std::fs::write(
                &file,
                host.read_file(&format!("/srv/k0s/pki/apiserver-etcd-client.{suffix}")).await?,
            )?;
            etcdctl.arg(flag).arg(file);
        }
        // k0s issues the certificate of etcd only for localhost.
        etcdctl.args(["--insecure-skip-tls-verify", &format!("--endpoints=https://{}:2379", host.address())]);
        let output =
            etcdctl.env_clear().args(["get", "--prefix", "/registry/secrets/", "-w=json"]).output().await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let found: Value = serde_json::from_slice(&output.stdout)?;
        found["kvs"].as_array().into_iter().flatten().map(|it| decoded(&it["value"])).collect()
    }
}
