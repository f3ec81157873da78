//! Backups without stored keys, by MinIO's STS (S-14 to S-16). It restarts the manager, so it runs alone.
//!
//! Scenario `web-identity`: the STS trusts the management cluster's issuer, and the test waits for a session of 15
//! minutes to end. Steps: `set-up`, `schedule`, which the later ones need; `restore`, with a census; `interruption`;
//! `machines`, a sqlite restore on one host; `write`, `read`, from another namespace; `outage`, after `write`;
//! `expiry`, `deletion`.

use std::sync::OnceLock;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use api::snapshot::{BEFORE_DELETION, SCHEDULED, TRIGGER};
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine as _};
use e2e::bed::NAMESPACE;
use jiff::Timestamp;
use reconcile::clock;
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::s3::open_id::{AUDIENCE, Issuer};

use super::census::create_with_replicas;
use super::secrecy::ensure_free;
use super::{back_up, shown, steps};
use crate::recovery::store::{BUCKET, SNAPSHOT, Store};
use crate::recovery::{SHOP, apply_standalone, ask, create_namespace, delete_namespace};
use crate::support::lived_in::Census;
use crate::support::{
    CAPI_CLUSTER, CLUSTER, HOSTED_CONTROL_PLANE, PlugIn, SECRET, TestRun, answer, eventually, hosted_ready,
    manual, name, signal,
};
use crate::warnings::ANY;

const MANAGER: &str = "k0smotron-controller-manager-control-plane";
const ACCOUNT: &str = "k0smotron-backup";
const JOB: &str = "k0smotron.io/snapshot-job";
const UNAVAILABLE: &str = "RoleUnavailable";
/// The cluster in the other namespace.
const STALL: &str = "stall";

struct Tenants<'a> {
    run: &'a TestRun,
    other: TestRun,
    store: Store,
    issuer: String,
    first: OnceLock<FirstSession>,
}

/// What the Job of the first scheduled Snapshot got.
struct FirstSession {
    snapshot: String,
    /// A URL for a file that does not exist.
    url: String,
    token: String,
    ends: Timestamp,
}

pub async fn backups_need_no_stored_key(run: &TestRun) -> Result<()> {
    let public = async |path| ask(run, &["get", "--raw", path]).await;
    let configuration: Value = serde_json::from_str(&public("/.well-known/openid-configuration").await?)?;
    let issuer = configuration["issuer"].as_str().context("there is no issuer")?.to_owned();
    let published = Issuer::publish(configuration, &public("/openid/v1/jwks").await?).await?;
    let server = published.minio(NODE_IP.parse()?)?;
    server.set_role_policy(
        &manual::blocks("docs/operate/backups.md", "MinIO", "json")?.replace("retail", &run.namespace),
    )?;
    let store = Store::with_role(run, server).await?;
    let other = run.within(&format!("{}-other", run.namespace), run.bed.k0s.clone())?;
    create_namespace(&other).await?;
    let tenants = Tenants { run, other, store, issuer, first: OnceLock::new() };
    let spec = json!({"storage": {"etcd": {"autoDeletePVCs": true}}, "service": {"apiPort": 30176, "konnectivityPort": 30177}});
    create_with_replicas(run, &spec, 1, 1).await?;
    let census = Census::after_moving_in(run, SHOP).await?;
    let step = async |name: &str| match name {
        "set-up" => tenants.each_missing_part_is_named().await,
        "schedule" => tenants.a_schedule_begins().await,
        "restore" => {
            tenants.a_restore_needs_a_session().await?;
            hosted_ready(run, SHOP, 1, 1).await?;
            census.is_the_same("a restore with a role").await
        }
        "interruption" => tenants.an_uploaded_file_waits_for_a_session().await,
        "write" => tenants.the_other_namespace_cannot_write().await,
        "read" => tenants.the_other_namespace_cannot_read().await,
        "outage" => tenants.a_silent_sts_delays_no_other_tenant().await,
        "expiry" => tenants.the_schedule_outlives_its_first_session().await,
        "deletion" => tenants.a_deletion_gets_its_snapshot().await,
        "machines" => {
            let _lost_controller = run.provokes("", ANY);
            crate::machines::a_store_keeps_every_object(run, false, &tenants.store).await
        }
        _ => bail!("there is no such step"),
    };
    let result =
        steps(run, "set-up,schedule,restore,interruption,write,read,outage,machines,expiry,deletion", step)
            .await;
    set_sts(run, ["", AUDIENCE, ""]).await?;
    result?;
    delete_namespace(run).await
}

/// Sets the variables of clusterctl for URL, audience and CA, and leaves the others as they are.
async fn set_sts(run: &TestRun, [url, audience, ca]: [&str; 3]) -> Result<()> {
    let (deployment, ca) = (format!("deployment/{MANAGER}"), BASE64_STANDARD.encode(ca));
    let [url, audience, ca] = [("URL", url), ("AUDIENCE", audience), ("CA", &ca)]
        .map(|(name, value)| format!("K0SMOTRON_STS_{name}={value}"));
    ask(run, &["set", "env", "-n", NAMESPACE, &deployment, &url, &audience, &ca]).await?;
    ask(run, &["rollout", "status", "-n", NAMESPACE, &deployment, "--timeout=5m"]).await.map(drop)
}

impl Tenants<'_> {
    async fn set_backup(&self, backup: Value) -> Result<()> {
        self.run.patch(HOSTED_CONTROL_PLANE, SHOP, json!({"spec": {"backup": backup}})).await
    }

    async fn says(&self, reason: &str, parts: &[&str]) -> Result<()> {
        self.run
            .log(&self.run.until_condition(HOSTED_CONTROL_PLANE, SHOP, "BackupReady", reason, parts).await?);
        Ok(())
    }

    async fn each_missing_part_is_named(&self) -> Result<()> {
        let (run, server) = (self.run, &self.store.server);
        let _missing = run.provokes(SHOP, &[UNAVAILABLE]);
        self.set_backup(self.store.backup()).await?;
        self.says(UNAVAILABLE, &["start the manager with --sts-url"]).await?;
        set_sts(run, [&server.tls_endpoint(), &self.issuer, server.ca()]).await?;
        self.says(UNAVAILABLE, &["create serviceaccount"]).await?;
        ask(run, &["create", "serviceaccount", ACCOUNT]).await?;
        self.says(UNAVAILABLE, &["the API server accepts the audience"]).await?;
        set_sts(run, [&server.tls_endpoint(), AUDIENCE, server.ca()]).await?;
        self.says("NoSnapshotYet", &[]).await?;
        run.patch(SECRET, "store", json!({"stringData": {"AWS_ROLE_ARN": "arn:minio:iam:::role/mistyped"}}))
            .await?;
        self.says(UNAVAILABLE, &["the STS refuses", "is not defined"]).await?;
        self.store.apply_secrets(run).await?;
        self.says("NoSnapshotYet", &[]).await?;

        let manager = format!("--as=system:serviceaccount:{NAMESPACE}:{MANAGER}");
        let may = async |account: &str| {
            let account = format!("serviceaccounts/{account}");
            ask(run, &["auth", "can-i", "create", &account, "--subresource=token", &manager]).await.is_ok()
        };
        ensure!(
            may(ACCOUNT).await && !may("default").await,
            "the right for tokens is not limited to one name"
        );
        Ok(())
    }

    /// The name of a Snapshot that is being uploaded, and the URL with which its Job would probe the bucket.
    async fn next_upload(&self) -> Result<(String, String)> {
        answer("a Job uploads", || async {
            for secret in self.run.list(SECRET, JOB).await? {
                let task =
                    BASE64_STANDARD.decode(secret["data"]["task.json"].as_str().unwrap_or_default())?;
                if let Some(url) = serde_json::from_slice::<Value>(&task)?["action"]["Take"]["probe"].as_str()
                {
                    let owner = secret["metadata"]["ownerReferences"][0]["name"].as_str();
                    return Ok((owner.context("it has no owner")?.to_owned(), url.to_owned()));
                }
            }
            bail!("there is none")
        })
        .await
    }

    async fn a_schedule_begins(&self) -> Result<()> {
        let run = self.run;
        let keys = run.get(SECRET, "store").await?["data"].take();
        ensure!(
            keys["AWS_ACCESS_KEY_ID"].is_null() && keys["AWS_SECRET_ACCESS_KEY"].is_null(),
            "a key is stored"
        );
        self.set_backup(json!({"schedule": "@every 2m", "keep": 2})).await?;
        let (snapshot, url) = self.next_upload().await?;
        let token = parameter(&url, "X-Amz-Security-Token")?.to_owned();
        // MinIO copies the claims of the manager's token into its own.
        let claims =
            BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1).context("the session token is no JWT")?)?;
        let claims: Value = serde_json::from_slice(&claims)?;
        ensure!(claims["aud"] == json!([AUDIENCE]), "the token has the audiences {}", claims["aud"]);
        ensure!(claims["sub"] == format!("system:serviceaccount:{}:{ACCOUNT}", run.namespace));
        let ends = Timestamp::from_second(claims["exp"].as_i64().context("the session has no end")?)?;
        let seconds: u64 = parameter(&url, "X-Amz-Expires")?.parse()?;
        ensure!((800..=915).contains(&seconds), "the URL lasts {seconds} s, and its session 900");
        run.log(&format!(
            "{} has the audiences {}; a URL lasts {seconds} s, until {ends}",
            claims["sub"], claims["aud"]
        ));
        let accepted = self.store.server.follow(&url)?;
        ensure!(accepted.contains("<Code>NoSuchKey<"), "the session is refused: {accepted}");
        run.until_true(SNAPSHOT, &snapshot, "Ready").await?;
        self.first.get_or_init(|| FirstSession { snapshot, url, token, ends });
        Ok(())
    }

    async fn a_restore_needs_a_session(&self) -> Result<()> {
        let (run, user) = (self.run, PlugIn::of_administrator(self.run));
        let _refused = run.provokes(SHOP, &["Refused", UNAVAILABLE]);
        let restore = ["restore", SHOP, "--from", &back_up(run, SHOP).await?, "--yes"];
        ask(run, &["delete", "serviceaccount", ACCOUNT]).await?;
        let (_, notes) = user.ends_with(1, &restore).await?;
        ask(run, &["create", "serviceaccount", ACCOUNT]).await?;
        ensure!(notes.contains("create serviceaccount") && notes.contains("data is unchanged"), "{notes}");
        shown(run, &user, &restore).await.map(drop)
    }

    async fn an_uploaded_file_waits_for_a_session(&self) -> Result<()> {
        let run = self.run;
        let _waiting = run.provokes(SHOP, ANY);
        eventually("no Job is left", || async { Ok(run.list(SECRET, JOB).await?.is_empty()) }).await?;
        let (snapshot, _) = self.next_upload().await?;
        ask(run, &["delete", "serviceaccount", ACCOUNT]).await?;
        let is_named = |it: &Value| it["status"].to_string().contains("create serviceaccount");
        let waiting = run.until(SNAPSHOT, &snapshot, "it names the cause", is_named).await;
        ask(run, &["create", "serviceaccount", ACCOUNT]).await?;
        run.log(&waiting?["status"]["conditions"].to_string());
        run.until_true(SNAPSHOT, &snapshot, "Ready").await.map(drop)
    }

    /// It has the same role, the same identity and its own ServiceAccount.
    async fn give_the_other_all_it_can_copy(&self) -> Result<()> {
        let metadata = json!({"name": ACCOUNT, "namespace": self.other.namespace});
        self.other
            .apply(&[json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})])
            .await?;
        self.store.apply_secrets(&self.other).await
    }

    async fn the_other_namespace_cannot_write(&self) -> Result<()> {
        let (other, mut backup) = (&self.other, self.store.backup());
        let _denied = other.provokes(STALL, &["JobFailed"]);
        self.give_the_other_all_it_can_copy().await?;
        backup["s3"]["prefix"] = json!(format!("{}/{SHOP}", self.run.namespace));
        let storage = json!({"etcd": {"autoDeletePVCs": true}});
        apply_standalone(
            other,
            STALL,
            json!({"backup": backup, "storage": storage, "service": {"type": "ClusterIP"}}),
        )
        .await?;
        hosted_ready(other, STALL, 1, 1).await?;
        let (_, notes) = PlugIn::of_administrator(other).ends_with(1, &["backup", STALL]).await?;
        other.log(&notes);
        ensure!(notes.contains("the upload failed: access is denied"), "it has failed for another reason");
        let files = self.store.server.list(BUCKET)?;
        ensure!(!files.iter().any(|it| it.contains(STALL)), "it has written: {files:?}");
        Ok(())
    }

    async fn the_other_namespace_cannot_read(&self) -> Result<()> {
        const COPY: &str = "copy";
        let (other, snapshot) = (&self.other, back_up(self.run, SHOP).await?);
        let _denied = other.provokes(COPY, ANY);
        self.give_the_other_all_it_can_copy().await?;
        self.store.apply_manifest(other, &snapshot).await?;
        let spec = json!({"restore": {"snapshot": snapshot}, "service": {"type": "ClusterIP"}});
        apply_standalone(other, COPY, spec).await?;
        other.until_condition(CLUSTER, COPY, "Restoring", "ConfirmationNeeded", &[]).await?;
        let restore = ["restore", COPY, "--from", &snapshot, "--yes", "--timeout=290s"];
        let (_, notes) = PlugIn::of_administrator(other).ends_with(1, &restore).await?;
        other.log(&notes);
        ensure!(notes.contains("the download failed: access is denied"), "it has failed for another reason");
        other.delete(CLUSTER, COPY).await
    }

    /// It needs the cluster of the step `write`, which gets a store with keys.
    async fn a_silent_sts_delays_no_other_tenant(&self) -> Result<()> {
        let Self { run, other, store, .. } = self;
        let (_silent, own) = (run.provokes(SHOP, &[UNAVAILABLE]), Store::start(other).await?);
        other.patch(CLUSTER, STALL, json!({"spec": {"backup": own.backup()}})).await?;
        back_up(other, STALL).await?;
        self.set_backup(json!({"schedule": ""})).await?;
        eventually("no Job runs", || async {
            Ok(ask(run, &["get", "jobs", "-o=name"]).await?.trim().is_empty())
        })
        .await?;
        signal("STOP", store.server.pid())?;
        let during = async {
            // A new ServiceAccount does not get the session of the former one.
            ask(run, &["delete", "serviceaccount", ACCOUNT]).await?;
            ask(run, &["create", "serviceaccount", ACCOUNT]).await?;
            let (user, began) = (PlugIn::of_administrator(run), Instant::now());
            let ((_, notes), _) =
                tokio::try_join!(user.ends_with(1, &["backup", SHOP]), back_up(other, STALL))?;
            ensure!(notes.contains("no answer within"), "the plugin does not name the cause: {notes}");
            run.log(&format!(
                "one Snapshot has failed and the other is stored, after {:.0?}",
                began.elapsed()
            ));
            self.says(UNAVAILABLE, &["the STS is unavailable"]).await
        };
        let during = during.await;
        signal("CONT", store.server.pid())?;
        during?;
        self.set_backup(json!({"schedule": "@every 2m"})).await?;
        self.says("BackedUp", &[]).await?;
        self.a_namespace_ends_without_a_session().await
    }

    async fn a_namespace_ends_without_a_session(&self) -> Result<()> {
        let (other, mut backup) = (&self.other, self.store.backup());
        let _ending = other.provokes(STALL, ANY);
        other.delete(SECRET, "store").await?;
        self.give_the_other_all_it_can_copy().await?;
        backup["before"] = json!(["Deletion"]);
        other.patch(CLUSTER, STALL, json!({"spec": {"backup": backup}})).await?;
        delete_namespace(other).await
    }

    async fn the_schedule_outlives_its_first_session(&self) -> Result<()> {
        let (run, first) = (self.run, self.first.get().context("the step schedule must come first")?);
        let left = Duration::try_from(first.ends.duration_since(clock::now())).unwrap_or_default();
        tokio::time::sleep(left + Duration::from_secs(5)).await;
        // A URL that has merely expired would get AccessDenied.
        let refusal = self.store.server.follow(&first.url)?;
        ensure!(refusal.contains("<Code>InvalidAccessKeyId<"), "the first session is not refused: {refusal}");
        let later = answer("a later scheduled Snapshot is stored", || async {
            let all = run.list(SNAPSHOT, &format!("{TRIGGER}={SCHEDULED}")).await?;
            let taken = |it: &Value| it["spec"]["stored"]["takenAt"].as_str()?.parse::<Timestamp>().ok();
            all.iter()
                .find(|it| taken(it) > Some(first.ends))
                .map(|it| name(it).to_owned())
                .context("there is none")
        });
        let later = later.await?;
        self.store.file(&later)?;
        run.log(&format!(
            "the credentials of {} are refused since {}, and {later} is stored",
            first.snapshot, first.ends
        ));
        run.until_deleted(SNAPSHOT, &first.snapshot).await?;
        ensure!(self.store.file(&first.snapshot).is_err(), "retention has left the first file");

        // Every JWT begins like this.
        let secrets = [&first.token, "eyJhbGci", "X-Amz-Signature="];
        let logs = ask(run, &["logs", "-n", NAMESPACE, &format!("deployment/{MANAGER}")]).await?;
        ensure_free("the manager's log", &logs, &secrets)?;
        let objects = ask(run, &["get", "events,kmc,k0smotroncontrolplanes,snapshots", "-o=json"]).await?;
        ensure_free("events and conditions", &objects, &secrets)
    }

    async fn a_deletion_gets_its_snapshot(&self) -> Result<()> {
        let run = self.run;
        self.set_backup(json!({"schedule": "", "before": ["Deletion"]})).await?;
        run.until(CLUSTER, SHOP, "it has the setting", |it| it["spec"]["backup"]["before"][0] == "Deletion")
            .await?;
        run.delete(CAPI_CLUSTER, SHOP).await?;
        let last = run.list(SNAPSHOT, &format!("{TRIGGER}={BEFORE_DELETION}")).await?;
        self.store.file(name(last.first().context("the deletion has not waited")?)).map(drop)
    }
}

fn parameter<'a>(url: &'a str, name: &str) -> Result<&'a str> {
    let mut pairs = url.split(['?', '&']).filter_map(|it| it.split_once('='));
    Ok(pairs.find(|(key, _)| *key == name).with_context(|| format!("the URL has no {name}"))?.1)
}
