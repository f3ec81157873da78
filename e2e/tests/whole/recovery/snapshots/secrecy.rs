//! The bucket shows nothing of the cluster, and nothing that opens the bucket leaves its Secrets.

use std::fs;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use testbed::manual::Page;
use testbed::run::output;
use testbed::s3::{ACCESS_KEY, SECRET_KEY};

use super::back_up;
use super::shop::Shop;
use crate::recovery::store::{BUCKET, SNAPSHOT, Store};
use crate::recovery::{SHOP, ask};
use crate::support::{PlugIn, TestRun};

const PLANTED: &str = "the-planted-password";

impl Shop {
    pub async fn leaks_nothing(&self, run: &TestRun) -> Result<()> {
        self.witness
            .ask(&["create", "secret", "generic", "planted", &format!("--from-literal=it={PLANTED}")])
            .await?;
        let snapshot = back_up(run, SHOP).await?;
        self.witness.ask(&["delete", "secret", "planted"]).await?;
        let keys = [ACCESS_KEY, SECRET_KEY, "AGE-SECRET-KEY-1", "X-Amz-Signature="];
        for path in self.store.server.list(BUCKET)? {
            let file = self.store.server.get(BUCKET, &path)?;
            ensure_free(
                &path,
                &String::from_utf8_lossy(&file),
                &[&keys[..], &[PLANTED, "PRIVATE KEY"]].concat(),
            )?;
        }
        let (database, _) = open_with_age(&self.store, &snapshot)?;
        ensure!(database.contains(PLANTED), "age does not give the database");
        ensure_free("the workload cluster", &database, &keys)?;

        let stored = run.get(SNAPSHOT, &snapshot).await?["spec"]["stored"].take();
        let sealed = stored["sealedKeys"].as_str().and_then(|it| it.lines().max_by_key(|line| line.len()));
        let keys = [&keys[..], &[sealed.context("there are no sealed keys")?]].concat();
        for (namespace, pods) in [(e2e::bed::NAMESPACE, "control-plane"), (&run.namespace, "cluster")] {
            let logs =
                ask(run, &["logs", "-n", namespace, "-l", pods, "--all-containers", "--tail=-1"]).await?;
            ensure_free(&format!("the logs in {namespace}"), &logs, &keys)?;
        }
        let objects = ask(run, &["get", "events,kmc,k0smotroncontrolplanes,configmaps", "-o=json"]).await?;
        ensure_free("events and conditions", &objects, &keys)?;
        let user = PlugIn::of_administrator(run);
        let archive = user.home()?.join(user.output(&["support-bundle", SHOP]).await?.trim());
        let bundle = output(Command::new("tar").arg("-xzOf").arg(archive))?;
        ensure!(bundle.contains("sealedKeys"), "the support bundle has no Snapshot");
        ensure_free("the support bundle", &bundle, &keys)
    }
}

/// Runs the manual's commands, and returns the database and the keys.
pub fn open_with_age(store: &Store, snapshot: &str) -> Result<(String, String)> {
    let folder = tempfile::tempdir()?;
    let file = |name: &str| folder.path().join(name);
    fs::write(file("identity.txt"), &store.identity)?;
    fs::write(file("snapshot.age"), store.file(snapshot)?)?;
    fs::write(file("snapshot.yaml"), store.manifest(snapshot)?)?;
    let page = Page::read("docs/reference/snapshot-format.md")?;
    let commands = page.blocks.iter().find(|it| it.text.contains("age --decrypt")).context("no commands")?;
    output(Command::new("sh").args(["-ec", &commands.text]).current_dir(&folder))?;
    let keys = fs::read_to_string(file("keys.json"))?;
    ensure!(keys.contains("PRIVATE KEY"), "age does not give the CAs");
    Ok((String::from_utf8_lossy(&fs::read(file("database"))?).into_owned(), keys))
}

pub fn ensure_free(place: &str, content: &str, secrets: &[&str]) -> Result<()> {
    ensure!(!content.is_empty(), "nothing was read from {place}");
    for secret in secrets {
        ensure!(
            !content.contains(secret) && !content.contains(&STANDARD.encode(secret)),
            "{secret} is in {place}"
        );
    }
    Ok(())
}
