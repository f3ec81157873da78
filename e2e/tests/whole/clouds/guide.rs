//! Runs the commands of a provider's guide.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use e2e::demo::{self, WORKER_ARGS};
use e2e::k0s::K0s;
use e2e::topology;
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use tools::Tool;

use super::simulator::{VSPHERE_PASSWORD, VSPHERE_USERNAME};
use super::{Cloud, InCloud, NAME};
use crate::machines::downloads::Downloads;
use crate::support::{INTERVAL, manual};

/// clusterctl uses the test bed's repository, and the test adapts what it generates to its hosts.
const CLUSTERCTL: &str = r#"
clusterctl() {
  if [ "$1" != generate ]; then command clusterctl "$@" --config "$CLUSTERCTL_CONFIG"; return; fi
  command clusterctl "$@" --config "$CLUSTERCTL_CONFIG" >generating || return
  mv generating generated
  until [ -e adapted ]; do sleep 0.1; done
  cat adapted && rm adapted
}
"#;

const AWS_CREDENTIALS: &str =
    "[default]\naws_access_key_id = testing\naws_secret_access_key = testing\nregion = us-east-1\n";

impl InCloud<'_> {
    pub(super) fn set(&self, variable: &'static str, value: impl Into<String>) {
        self.variables.borrow_mut().insert(variable, value.into());
    }

    /// What a reader exports.
    pub(super) async fn set_variables(&self, downloads: &Downloads) -> Result<()> {
        let path = |path: &Path| path.display().to_string();
        self.set("CLUSTERCTL_CONFIG", path(&self.run.bed.cluster.dir().join("clusterctl/clusterctl.yaml")));
        self.set("TEMPLATES", path(&e2e::repo::root().join("templates/clouds")));
        self.set("CLUSTER_NAME", NAME);
        self.set("NEW_VERSION", topology::kubernetes(&self.run.bed.k0s));
        self.set("K0S_DOWNLOAD_URL", downloads.variable()["downloadURL"].as_str().context("no URL")?);
        self.set("LOST_NODE_TIMEOUT_SECONDS", "30");
        self.set("UNHEALTHY_NODE_TIMEOUT_SECONDS", "60");
        let Some(simulator) = &self.simulator else { return Ok(()) };
        let state = simulator.state().await?;
        let server = format!("{NODE_IP}:{}", self.cloud.simulator_port().unwrap_or_default());
        let (credentials, subnet) = (BASE64_STANDARD.encode(AWS_CREDENTIALS), self.hosts.subnet());
        let endpoint = self.hosts.address(2).to_string();
        let of_cloud: &[_] = if self.cloud == Cloud::Aws {
            &[
                ("AWS_B64ENCODED_CREDENTIALS", &*credentials),
                ("CAPA_EKS", "false"),
                ("AWS_REGION", "us-east-1"),
                ("AWS_AMI_ID", &state.image),
                ("AWS_VPC_CIDR", &subnet),
            ]
        } else {
            &[
                ("VSPHERE_SERVER", &*server),
                ("VSPHERE_TLS_THUMBPRINT", &state.thumbprint),
                ("VSPHERE_USERNAME", VSPHERE_USERNAME),
                ("VSPHERE_PASSWORD", VSPHERE_PASSWORD),
                ("VSPHERE_DATACENTER", "DC0"),
                ("VSPHERE_DATASTORE", "LocalDS_0"),
                ("VSPHERE_RESOURCE_POOL", "DC0_C0/Resources"),
                ("VSPHERE_FOLDER", "/DC0/vm"),
                ("VSPHERE_NETWORK", "VM Network"),
                ("VSPHERE_TEMPLATE", &state.image),
                ("VSPHERE_ZONE_A_CLUSTER", "DC0_C0"),
                ("VSPHERE_ZONE_B_CLUSTER", "DC0_C1"),
                ("VSPHERE_ZONE_C_CLUSTER", "DC0_C2"),
                ("CONTROL_PLANE_ENDPOINT_HOST", &endpoint),
                ("VRRP_PASSWORD", "1234"),
            ]
        };
        for (variable, value) in of_cloud {
            self.set(variable, *value);
        }
        Ok(())
    }

    fn guide(&self) -> String {
        format!("docs/providers/{}.md", self.cloud.name())
    }

    /// The commands under a heading, without those at their end that change the workers.
    pub(super) fn for_controllers(&self, heading: &str) -> Result<String> {
        let commands = manual::blocks(&self.guide(), heading, "sh run")?;
        Ok(commands
            .split_once("kubectl patch machinedeployment")
            .context("they change no workers")?
            .0
            .to_owned())
    }

    /// Runs the commands under a heading.
    pub(super) async fn follow_guide(&self, heading: &str) -> Result<()> {
        self.follow_guide_with(heading, |_| ()).await
    }

    /// The same, with a change to each object that they generate.
    pub(super) async fn follow_guide_with(&self, heading: &str, edit: impl Fn(&mut Value)) -> Result<()> {
        let script = manual::blocks(&self.guide(), heading, "sh run")?;
        self.shell_with(&script, edit).await.with_context(|| format!("the commands under {heading:?}"))
    }

    pub(super) async fn shell(&self, script: &str) -> Result<()> {
        self.shell_with(script, |_| ()).await
    }

    async fn shell_with(&self, script: &str, edit: impl Fn(&mut Value)) -> Result<()> {
        let home = self.run.folder(&format!("{}/home", self.run.namespace))?;
        let mut command =
            manual::bash(self.run, &home, &[Tool::Clusterctl], &format!("{CLUSTERCTL}{script}"))?;
        command.envs(self.variables.borrow().clone());
        self.log(script.trim_end());
        let adapt = self.adapt_what_is_generated(&home, edit);
        let ended = tokio::select! { ended = command.output() => ended?, failure = adapt => return failure };
        self.log(String::from_utf8_lossy(&ended.stdout).trim_end());
        ensure!(ended.status.success(), "they have ended with {}", ended.status);
        Ok(())
    }

    /// Lets a person follow the guide, until the file with the environment is deleted.
    pub(super) async fn by_hand(&self) -> Result<()> {
        let home = self.run.folder(&format!("{}/home", self.run.namespace))?;
        let (file, variables) = (home.join("environment"), self.variables.borrow().clone());
        let quoted = |value: &str| format!("'{}'", value.replace('\'', r"'\''"));
        let exports: Vec<_> =
            variables.iter().map(|(name, value)| format!("{name}={}", quoted(value))).collect();
        let (tools, kubeconfig) = (tools::path(Tool::Clusterctl)?.with_file_name(""), self.run.kubeconfig());
        let own = format!(
            "PATH={}:$PATH KUBECONFIG={} CLUSTERCTL_DISABLE_VERSIONCHECK=true",
            tools.display(),
            kubeconfig.display()
        );
        fs::write(&file, format!("cd {}\nexport {own} {}\n{CLUSTERCTL}", home.display(), exports.join(" ")))?;
        self.log(&format!("in bash, run `source {}`; delete that file to go on", file.display()));
        let deleted = async {
            while file.exists() {
                tokio::time::sleep(INTERVAL).await;
            }
        };
        tokio::select! { () = deleted => Ok(()), failure = self.adapt_what_is_generated(&home, |_| ()) => failure }
    }

    /// Returns only if it fails.
    async fn adapt_what_is_generated(&self, home: &Path, edit: impl Fn(&mut Value)) -> Result<()> {
        loop {
            if let Ok(text) = fs::read_to_string(home.join("generated")) {
                let mut objects = testbed::yaml::objects(&text)?;
                for object in &mut objects {
                    adapt_to_hosts(object, &self.run.bed.k0s)?;
                    edit(object);
                }
                let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
                fs::write(home.join("generated"), list.to_string())?;
                fs::rename(home.join("generated"), home.join("adapted"))?;
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }
}

/// Hosts of the test bed have their own containerd and pod network, and may have cgroup v1. All else stays as shipped.
pub fn adapt_to_hosts(object: &mut Value, k0s: &K0s) -> Result<()> {
    let append = |list: &mut Value, more: &[&str]| {
        let given = list.as_array().into_iter().flatten().cloned();
        *list = given.chain(more.iter().map(|it| json!(it))).collect();
    };
    let (config, without_metrics) = (demo::config(k0s)?, ["--disable-components=metrics-server"]);
    match object["kind"].as_str() {
        Some("K0sControlPlane") => {
            let spec = &mut object["spec"]["k0sConfigSpec"];
            k0s::merge(&mut spec["k0s"], config);
            append(&mut spec["args"], &[&WORKER_ARGS[..], &without_metrics].concat());
        }
        Some("K0smotronControlPlane") => {
            k0s::merge(&mut object["spec"]["k0sConfig"], config);
            append(&mut object["spec"]["controlPlaneFlags"], &without_metrics);
        }
        Some("K0sWorkerConfig") => append(&mut object["spec"]["args"], &WORKER_ARGS),
        Some("K0sWorkerConfigTemplate") => {
            append(&mut object["spec"]["template"]["spec"]["args"], &WORKER_ARGS);
        }
        Some("Cluster") if object["spec"]["topology"].is_object() => {
            k0s::merge(topology::variable(object, "k0sConfig"), config);
            append(topology::variable(object, "controllerArgs"), &without_metrics);
            append(topology::variable(object, "workerArgs"), &WORKER_ARGS);
        }
        _ => {}
    }
    Ok(())
}
