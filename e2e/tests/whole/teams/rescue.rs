//! A copy of a cluster from a class gives a namespace back, and is purged.

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

use super::user::{Team, commands};
use super::{BUCKETS, Company, PAGE};
use crate::support::manual::ensure_printed;
use crate::support::{answer, kubectl};

const HEADING: &str = "Bring back one namespace";
const ORDERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/whole/teams/orders.yaml");
const LOST: [&str; 3] =
    ["configmaps,serviceaccounts,secrets,pvc,services,ingresses,deployments,coupons", "-n=orders", "-l=lost"];

impl Company {
    /// The copy has the name of the other team's cluster, and Snapshots of its own.
    pub(super) async fn a_namespace_comes_back_from_a_copy(&self) -> Result<()> {
        let (team, copy) = (&self.crimson, self.indigo.cluster);
        let [read, create, purge] = commands(HEADING)?.map(|it| it.replace("shop-then", copy));
        // The Coupon is refused until its CRD is served.
        answer("the namespace is filled", || team.asks(&["apply", "-f", ORDERS])).await?;
        let (objects, token) = (team.lost_objects().await?, team.token().await?);
        team.types("kubectl k0smotron backup shop --to before-the-loss").await?;
        team.asks(&[&["delete"], &LOST[..]].concat()).await?;
        team.asks(&["patch", "configmap/settings", "-n=orders", "-p", "data: {edition: new}"]).await?;

        let copied = async {
            team.types(&format!("SNAPSHOT=before-the-loss\n{}", read.replace("--ttl", "--backups --ttl")))
                .await?;
            let restored = team.creates_what_is_missing(&create, &objects).await;
            let strangers = team.is_a_stranger_to(copy, &token).await;
            team.types(&format!("kubectl k0smotron backup {copy}")).await?;
            let others = || -> Result<_> {
                Ok([self.files(&BUCKETS, team, team.cluster)?, self.files(&BUCKETS, &self.indigo, copy)?]
                    .concat())
            };
            let (files, snapshots) =
                (others()?, [team.snapshots(team.cluster).await?, self.indigo.snapshots(copy).await?]);
            self.indigo.notices_nothing_of(self.is_purged(team, copy, &purge)).await?;
            let left = others()?;
            ensure!(
                files.iter().all(|it| left.contains(it)),
                "of the files {files:?}, only {left:?} are left"
            );
            let left = [team.snapshots(team.cluster).await?, self.indigo.snapshots(copy).await?];
            ensure!(left == snapshots, "of the Snapshots {snapshots:?}, only {left:?} are left");
            restored.and(strangers)
        };
        team.notices_nothing_of(Box::pin(copied)).await
    }
}

impl Team {
    /// Kind, name and content of the objects that get lost, without what the cluster assigns.
    async fn lost_objects(&self) -> Result<Vec<Value>> {
        let all: Value = serde_json::from_str(&self.asks(&[&["get", "-o=json"], &LOST[..]].concat()).await?)?;
        let each = all["items"].as_array().into_iter().flatten().map(|it| {
            let mut content = json!([it["kind"], it["metadata"]["name"], it["spec"], it["data"]["tea"]]);
            if let Value::Object(spec) = &mut content[2] {
                spec.retain(|key, _| !key.starts_with("clusterIP"));
            }
            content
        });
        Ok(each.collect())
    }

    async fn token(&self) -> Result<String> {
        answer("the Secret has a token", || async {
            let token = self.asks(&["get", "secret/robot", "-n=orders", "-o=jsonpath={.data.token}"]).await?;
            ensure!(!token.trim().is_empty(), "it has none");
            Ok(String::from_utf8(BASE64_STANDARD.decode(token.trim())?)?)
        })
        .await
    }

    async fn creates_what_is_missing(&self, script: &str, objects: &[Value]) -> Result<()> {
        let printed = self.types(&format!("{} || true", script.trim_end())).await?;
        let mut errors = printed.lines().filter(|it| it.to_lowercase().starts_with("error"));
        ensure!(errors.all(|it| it.contains("(AlreadyExists)")), "an object was refused");
        let now = self.lost_objects().await?;
        ensure!(now == objects && now.len() == 8, "the objects were {objects:?}, and are {now:?}");
        let edition =
            self.asks(&["get", "configmap/settings", "-n=orders", "-o=jsonpath={.data.edition}"]).await?;
        ensure!(edition.trim() == "new", "a ConfigMap was overwritten");
        let own = json!({"token": self.token().await?});
        ensure!(self.opens(self.cluster, own).await?, "the restored Secret has a token of the copy");
        ensure_printed(PAGE, HEADING, &printed)
    }

    /// `token` was valid in the original when the Snapshot was taken.
    async fn is_a_stranger_to(&self, copy: &str, token: &str) -> Result<()> {
        let nodes = format!(
            "kubectl k0smotron kubeconfig {copy} > {copy}-copy.kubeconfig
            kubectl --kubeconfig {copy}-copy.kubeconfig get nodes -o name"
        );
        ensure!(!self.types(&nodes).await?.contains("node/"), "the copy has the original's Nodes");
        let copy = &format!("{copy}-copy");
        for (user, server) in [(self.cluster, &**copy), (copy, self.cluster), (copy, copy)] {
            let opens = self.opens(server, self.kubeconfig_of(user)?["users"][0]["user"].take()).await?;
            ensure!(opens == (user == server), "the kubeconfig of {user} at {server}: {opens}");
        }
        ensure!(
            !self.opens(copy, json!({"token": token})).await?,
            "the copy accepts a token of the original"
        );
        Ok(())
    }

    fn kubeconfig_of(&self, cluster: &str) -> Result<Value> {
        Ok(serde_saphyr::from_str(&std::fs::read_to_string(
            self.home.join(format!("{cluster}.kubeconfig")),
        )?)?)
    }

    /// Whether an API server knows these credentials.
    async fn opens(&self, server: &str, credentials: Value) -> Result<bool> {
        let (mut file, path) = (self.kubeconfig_of(server)?, tempfile::NamedTempFile::new()?);
        file["users"][0]["user"] = credentials;
        std::fs::write(&path, file.to_string())?;
        match kubectl(path.path(), &["get", "--raw=/api"]).await {
            Err(error) if !format!("{error:#}").contains("must be logged in") => Err(error),
            answer => Ok(answer.is_ok()),
        }
    }
}
