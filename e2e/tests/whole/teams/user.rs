//! Who types the commands, and what is observed of a team.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use e2e::demo::condition;
use serde_json::{Value, json};

use super::{NAME, PAGE};
use crate::support::manual::{bash, blocks, steps};
use crate::support::{MACHINE, TestRun, answer, differences, kubectl, name, objects_of};

/// Longer than the slowest command, and shorter than the time limits in the tutorial.
const LONGEST: Duration = Duration::from_mins(6);

/// The tutorial's blocks of commands under a heading.
pub fn commands<const N: usize>(heading: &str) -> Result<[String; N]> {
    let all = steps(PAGE, heading, "sh run")?;
    all.try_into().ok().with_context(|| format!("{PAGE} must have {N} blocks under {heading:?}"))
}

/// The tutorial's manifest under a heading.
pub fn manifest(heading: &str) -> Result<Value> {
    Ok(serde_saphyr::from_str(&blocks(PAGE, heading, "yaml")?)?)
}

pub struct User {
    /// The administrator's view of the user's namespace.
    pub run: TestRun,
    /// All users work in one folder.
    pub home: PathBuf,
    kubeconfig: PathBuf,
}

impl User {
    pub fn administrator(shared: &TestRun, namespace: &str) -> Result<Self> {
        let run = shared.within(namespace, shared.bed.k0s.clone())?;
        Ok(Self { home: shared.folder(&format!("{NAME}/home"))?, kubeconfig: run.kubeconfig(), run })
    }

    /// Runs commands that must succeed, and returns all that they print.
    pub async fn types(&self, script: &str) -> Result<String> {
        self.run.log(&format!("{} types:\n{}", self.run.namespace, script.trim_end()));
        // A file has the output even of commands that never end.
        let file = tempfile::NamedTempFile::new()?;
        let mut shell = bash(&self.run, &self.home, &[], script)?;
        shell.env("KUBECONFIG", &self.kubeconfig).stdout(file.reopen()?);
        let ended = tokio::time::timeout(LONGEST, shell.spawn()?.wait()).await;
        let printed = std::fs::read_to_string(file.path())?;
        self.run.log(&format!("{} reads:\n{}", self.run.namespace, printed.trim_end()));
        let status = ended.context("the commands do not end")??;
        ensure!(status.success(), "the commands have ended with {status}");
        Ok(printed)
    }

    /// What changes if a Machine is replaced, a pod restarts or a control plane gets another spec.
    pub async fn state(&self) -> Result<BTreeMap<String, Value>> {
        const KINDS: &str = "machine,machineset,remotemachinetemplate,k0sworkerconfigtemplate,\
            k0smotroncontrolplane,k0scontrolplane,statefulset,pod";
        let mut all = objects_of(&self.run, KINDS).await?;
        all.retain(|_, it| it["metadata"]["ownerReferences"][0]["kind"] != "Job");
        for object in all.values_mut() {
            let mut spec = object["spec"].take();
            // A class may change its timeouts, which reach Machines in place.
            if let Some(Value::Object(machines)) = spec.pointer_mut("/machineTemplate/spec") {
                machines.remove("deletion");
            }
            let containers = object["status"]["containerStatuses"].as_array().into_iter().flatten();
            let detail = match object["kind"].as_str().unwrap_or_default() {
                "Machine" | "MachineSet" => Value::Null,
                "Pod" => containers.map(|it| it["restartCount"].clone()).collect(),
                _ => spec,
            };
            let metadata = &object["metadata"];
            *object =
                json!({"uid": metadata["uid"], "deleted": metadata["deletionTimestamp"], "detail": detail});
        }
        Ok(all)
    }
}

pub struct Team {
    user: User,
    pub cluster: &'static str,
}

impl Deref for Team {
    type Target = User;

    fn deref(&self) -> &User {
        &self.user
    }
}

impl Team {
    /// Its kubeconfig is the one that onboarding writes.
    pub fn new(shared: &TestRun, namespace: &str, cluster: &'static str) -> Result<Self> {
        let mut user = User::administrator(shared, namespace)?;
        user.kubeconfig = user.home.join(format!("{namespace}.kubeconfig"));
        Ok(Self { user, cluster })
    }

    pub fn name(&self) -> &str {
        &self.run.namespace
    }

    /// Runs kubectl in its cluster.
    pub async fn asks(&self, args: &[&str]) -> Result<String> {
        kubectl(&self.home.join(format!("{}.kubeconfig", self.cluster)), args).await
    }

    pub async fn scales_to(&self, workers: usize) -> Result<()> {
        let field = "/spec/topology/workers/machineDeployments/0/replicas";
        let patch = json!([{"op": "replace", "path": field, "value": workers}]);
        let script = format!("kubectl patch -f {}.yaml --type json -p '{patch}'", self.cluster);
        self.types(&script).await.map(drop)
    }

    /// Waits until it has these Machines and no others.
    pub async fn until_workers(&self, count: usize) -> Result<()> {
        answer(&format!("{} has {count} Ready workers", self.name()), || async {
            let all = self.run.list(MACHINE, "").await?;
            let is_ready =
                |it: &Value| condition(it, "Ready") && it["metadata"]["deletionTimestamp"].is_null();
            let shown: Value = all.iter().map(|it| json!([name(it), it["status"]["conditions"]])).collect();
            ensure!(all.len() == count && all.iter().all(is_ready), "its Machines are {shown}");
            Ok(())
        })
        .await
    }

    /// Its objects, pods and Nodes are the same afterwards, and no Node was NotReady meanwhile.
    pub async fn notices_nothing_of<T>(&self, steps: impl Future<Output = Result<T>>) -> Result<T> {
        const NODES: &str = r#"-o=jsonpath={range .items[*]}{.metadata.uid} {.status.conditions[?(@.type=="Ready")].lastTransitionTime} {end}"#;
        let (before, nodes) = (self.state().await?, self.asks(&["get", "nodes", NODES]).await?);
        let result = steps.await?;
        let changed = differences(&before, &self.state().await?);
        ensure!(changed.is_empty(), "objects of {} have changed: {changed:#?}", self.name());
        let now = self.asks(&["get", "nodes", NODES]).await?;
        ensure!(now == nodes, "the Nodes of {} were {nodes}, and are {now}", self.name());
        Ok(result)
    }
}
