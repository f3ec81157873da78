//! A cluster from a shipped template, with its own namespace and hosts, and what its user sees of it.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use api::reasons::FALSE_WHEN_WELL;
use e2e::demo::{Demo, WORKER_ARGS};
use e2e::pool::{JOIN_PORT, Pool};
use serde_json::{Value, json};
use testbed::certificates::write_private;
use testbed::cluster::network::NODE_IP;

use super::table::{self, Group};
use crate::support::manual::bash;
use crate::support::{PlugIn, TestRun, kubectl, name, objects_of};

const KINDS: &str = "clusters.cluster.x-k8s.io,machines,machinedeployments,clusters.k0smotron.io,\
    k0smotroncontrolplanes,k0scontrolplanes,k0sworkerconfigs,k0scontrollerconfigs,remotemachines";

/// The messages of the conditions that are not green, by object, type and reason.
pub type Alarms = BTreeMap<String, String>;

pub struct Subject {
    run: TestRun,
    name: String,
    home: PathBuf,
    pool: Pool,
}

impl Subject {
    /// Starts the hosts, and writes each object to `objects/KIND-NAME.json`. It applies none.
    pub async fn prepare(shared: &TestRun, group: &Group) -> Result<Self> {
        let file = shared.folder(super::NAME)?.join("namespace.json");
        let metadata = json!({"generateName": "catalogue-"});
        fs::write(&file, json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}).to_string())?;
        let create = ["create", "-o=jsonpath={.metadata.name}", "-f", &file.to_string_lossy()];
        let run = shared.within(shared.bed.cluster.kubectl(&create)?.trim(), shared.bed.k0s.clone())?;
        let pool = Pool::start(&run.bed, &run.namespace, group.hosts, JOIN_PORT).await?;
        pool.import_images(&run.bed.k0s).await?;
        let demo = Demo { name: group.cluster.clone(), namespace: run.namespace.clone() };
        let objects = if group.on_machines {
            pool.cluster_from(
                &run.bed,
                &demo,
                "cluster-template.yaml",
                &[("WORKER_MACHINE_COUNT", "0".into())],
            )?
        } else {
            let address = pool.hosts.first().map_or_else(|| nowhere(&pool), |it| it.address().to_string());
            let variables =
                [("REMOTE_MACHINE_ADDRESS", address), ("CONTROL_PLANE_SERVICE_TYPE", "LoadBalancer".into())];
            demo.generate(&run.bed, "cluster-template-hcp.yaml", &pool.key, &variables)?
        };
        let folder = run.folder(&format!("{}/objects", run.namespace))?;
        for mut object in objects {
            without_calls_home(&mut object);
            let file = format!("{}-{}.json", object["kind"].as_str().unwrap_or_default(), name(&object));
            write_private(&folder.join(file), &object.to_string())?;
        }
        Ok(Self { name: demo.name, home: run.folder(&run.namespace)?, run, pool })
    }

    /// Runs commands. The error has the end of their output.
    pub async fn types(&self, commands: &str, limit: Duration) -> Result<()> {
        let (run, log) = (&self.run, self.home.join("output"));
        let mut shell = bash(run, &self.home, &[], &format!("source \"$FUNCTIONS\"\n{commands}"))?;
        let hosts: Vec<_> = self.pool.hosts.iter().map(|it| it.address().to_string()).collect();
        shell.env("FUNCTIONS", table::file("user.sh")?).env("KEY", &self.pool.key).envs([
            ("CLUSTER", &*self.name),
            ("NAMESPACE", &run.namespace),
            ("VERSION", run.version()),
            ("HOSTS", &hosts.join(" ")),
            ("NOWHERE", &nowhere(&self.pool)),
            ("NODE", NODE_IP),
            ("WORKER_ARGS", &json!(WORKER_ARGS).to_string().replace(['[', ']'], "")),
            ("BUSYBOX", testbed::image::BUSYBOX),
        ]);
        let ended = tokio::time::timeout(limit, shell.stdout(File::create(&log)?).status()).await;
        let how = match ended {
            Ok(Ok(status)) if status.success() => return Ok(()),
            Ok(status) => format!("has ended with {}", status?),
            Err(_) => format!("has not ended within {limit:.0?}"),
        };
        let output = fs::read_to_string(log)?;
        let lines: Vec<_> = output.lines().collect();
        bail!("`{}` {how}:\n{}", commands.trim(), lines[lines.len().saturating_sub(6)..].join("\n"))
    }

    pub async fn describe(&self) -> Result<String> {
        PlugIn::of_administrator(&self.run).output(&["describe", &self.name]).await
    }

    pub async fn alarms(&self) -> Result<Alarms> {
        let mut alarms = Alarms::new();
        for object in objects_of(&self.run, KINDS).await?.values() {
            for condition in object["status"]["conditions"].as_array().into_iter().flatten() {
                let [type_, status, reason, message] = ["type", "status", "reason", "message"]
                    .map(|it| condition[it].as_str().unwrap_or_default());
                let is_negative = FALSE_WHEN_WELL.contains(&type_) || type_ == "Updating";
                if (status == "True") == is_negative {
                    let kind = object["kind"].as_str().context("an object has no kind")?;
                    alarms.insert(format!("{kind} {}: {type_} {reason}", name(object)), message.to_owned());
                }
            }
        }
        Ok(alarms)
    }

    /// A cluster that cannot be deleted is left to the end of the test bed.
    pub async fn remove(self) {
        let delete = ["delete", "clusters.cluster.x-k8s.io", "--all", "--timeout=120s"];
        for args in [&delete[..], &["delete", "namespace", &self.run.namespace, "--wait=false"]] {
            if let Err(error) = kubectl(&self.run.kubeconfig(), args).await {
                self.run.log(&format!("{}: {error:#}", self.name));
            }
        }
    }
}

/// An address in the network of the hosts that none of them has.
fn nowhere(pool: &Pool) -> String {
    let [a, b, c, _] = pool.balancer.address().octets();
    format!("{a}.{b}.{c}.250")
}

/// The Go manager has its own defaults, so nothing is left to them.
fn without_calls_home(object: &mut Value) {
    let (config, flags) = match object["kind"].as_str() {
        Some("K0smotronControlPlane") => ("/spec/k0sConfig", "/spec/controlPlaneFlags"),
        Some("K0sControlPlane") => ("/spec/k0sConfigSpec/k0s", "/spec/k0sConfigSpec/args"),
        _ => return,
    };
    object.pointer_mut(config).unwrap()["spec"]["telemetry"] = json!({"enabled": false});
    for flag in object.pointer_mut(flags).and_then(Value::as_array_mut).into_iter().flatten() {
        *flag = json!(
            flag.as_str().unwrap().replace("--disable-components=", "--disable-components=update-prober,")
        );
    }
}
