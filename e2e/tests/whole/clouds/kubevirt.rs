//! KubeVirt's part: for each VirtualMachine, a host and a VirtualMachineInstance with its address.

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

use super::guide::adapt_to_hosts;
use super::simulator::{Instance, State};
use super::state::WORKERS;
use super::{InCloud, NAME};
use crate::support::{CAPI_CLUSTER, Kind, SECRET, manual, name};

const VM: Kind = ("kubevirt.io", "v1", "VirtualMachine", "virtualmachines");
const INSTANCE: Kind = ("kubevirt.io", "v1", "VirtualMachineInstance", "virtualmachineinstances");
const DATA_VOLUME: Kind = ("cdi.kubevirt.io", "v1beta1", "DataVolume", "datavolumes");
const KUBEVIRT_MACHINE: Kind =
    ("infrastructure.cluster.x-k8s.io", "v1alpha1", "KubevirtMachine", "kubevirtmachines");

fn crd((group, version, kind, plural): Kind) -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{plural}.{group}")},
        "spec": {
            "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
            "versions": [{"name": version, "served": true, "storage": true, "schema": schema}],
        },
    })
}

impl InCloud<'_> {
    pub(super) async fn install_kubevirt(&self) -> Result<()> {
        testbed::control_plane::apply_crds(&self.run.client, &[VM, INSTANCE, DATA_VOLUME].map(crd)).await?;
        let commands = manual::blocks("docs/providers/README.md", "Infrastructure providers", "sh")?;
        self.shell(
            commands
                .lines()
                .find(|it| it.starts_with("clusterctl init"))
                .context("no command installs it")?,
        )
        .await
    }

    pub(super) async fn virtual_machines(&self) -> Result<State> {
        let mut state = State::default();
        let mut started = self.run.list(INSTANCE, "").await?;
        state.leftovers.extend(started.iter().map(|it| name(it).to_owned()));
        for vm in self.run.list(VM, "").await? {
            state.leftovers.push(name(&vm).to_owned());
            if started.iter().all(|it| name(it) != name(&vm)) {
                started.push(self.start(&vm, &started).await?);
            }
            let status = &started.iter().find(|it| name(it) == name(&vm)).context("no instance")?["status"];
            let mut volumes = vm["spec"]["template"]["spec"]["volumes"].as_array().into_iter().flatten();
            let secret = volumes.find_map(|it| it["cloudInitConfigDrive"]["secretRef"]["name"].as_str());
            let secret = self.run.get(SECRET, secret.context("the VirtualMachine has no user data")?).await?;
            // The provider deletes the Secret first.
            let Some(user_data) = secret["data"]["userdata"].as_str() else { continue };
            state.instances.push(Instance {
                id: vm["metadata"]["uid"].to_string(),
                name: name(&vm).to_owned(),
                address: serde_json::from_value(status["interfaces"][0]["ipAddress"].clone())?,
                zone: String::new(),
                user_data: String::from_utf8(BASE64_STANDARD.decode(user_data)?)?,
                user_data_bytes: None,
                ingress: None,
            });
        }
        Ok(state)
    }

    async fn start(&self, vm: &Value, others: &[Value]) -> Result<Value> {
        let is_free =
            |address: &String| others.iter().all(|it| it["status"]["interfaces"][0]["ipAddress"] != *address);
        let address =
            (10..250).map(|it| self.hosts.address(it).to_string()).find(is_free).context("no address")?;
        let owner = json!({"apiVersion": vm["apiVersion"], "kind": VM.2, "name": name(vm), "uid": vm["metadata"]["uid"]});
        let instance = json!({
            "apiVersion": vm["apiVersion"], "kind": INSTANCE.2,
            "metadata": {"name": name(vm), "namespace": self.run.namespace, "ownerReferences": [owner]},
            "spec": vm["spec"]["template"]["spec"],
            "status": {
                "phase": "Running", "conditions": [{"type": "Ready", "status": "True"}],
                "interfaces": [{"name": "default", "ipAddress": address, "ipAddresses": [address]}],
            },
        });
        self.run.apply(std::slice::from_ref(&instance)).await?;
        let conditions =
            json!([{"type": "Ready", "status": "True"}, {"type": "LiveMigratable", "status": "True"}]);
        self.run.patch(VM, name(vm), json!({"status": {"ready": true, "conditions": conditions}})).await?;
        Ok(instance)
    }

    pub(super) async fn the_example_passes_the_default_check(&self) -> Result<()> {
        let text = std::fs::read_to_string(e2e::repo::root().join("docs/examples/kubevirt.yaml"))?;
        let mut objects = testbed::yaml::objects(&text.replace("my-cluster", NAME))?;
        for object in &mut objects {
            adapt_to_hosts(object, &self.run.bed.k0s)?;
            object["metadata"]["namespace"] = json!(self.run.namespace);
            if object["kind"] == "K0sWorkerConfigTemplate" {
                object["spec"]["template"]["spec"]["downloadURL"] =
                    json!(self.variables.borrow()["K0S_DOWNLOAD_URL"]);
            }
        }
        let replicas =
            objects.iter().find(|it| it["kind"] == "K0smotronControlPlane").map(|it| &it["spec"]["replicas"]);
        let replicas = usize::try_from(replicas.and_then(Value::as_u64).unwrap_or(1))?;
        self.run.apply(&objects).await?;
        self.until_it_works(&self.run.bed.k0s, replicas, 2).await?;
        for machine in self.machines(WORKERS).await? {
            let own = self.run.get(KUBEVIRT_MACHINE, name(&machine)).await?;
            // The provider skips its check if it could not add its user, and then sets no such condition.
            ensure!(
                e2e::demo::condition(&own, "BootstrapExecSucceeded"),
                "no check has passed: {:#}",
                own["status"]
            );
            ensure!(
                own["spec"]["virtualMachineBootstrapCheck"]["checkStrategy"] != "none",
                "the check is off"
            );
        }
        self.log("the Machines have passed the provider's check over SSH");
        Ok(())
    }

    pub(super) async fn delete_the_example(&self) -> Result<()> {
        self.run.delete(CAPI_CLUSTER, NAME).await?;
        self.until_the_cloud_is_empty().await
    }
}
