//! What the management cluster shows of a hosted cluster at one moment.

use anyhow::{Context, Result, ensure};
use e2e::demo::condition as is_true;
use serde_json::Value;

use crate::support::{condition, name};

pub struct State {
    pub cluster: Value,
    /// Those of both StatefulSets.
    pub pods: Vec<Value>,
}

pub fn is_deleted(object: &Value) -> bool {
    object.is_null() || !object["metadata"]["deletionTimestamp"].is_null()
}

fn is_ready(pod: &Value) -> bool {
    !is_deleted(pod) && is_true(pod, "Ready")
}

impl State {
    pub fn pods_of(&self, component: &str) -> Vec<&Value> {
        self.pods.iter().filter(|pod| pod["metadata"]["labels"]["component"] == component).collect()
    }

    /// The UID of a pod, which must be Ready.
    pub fn ready_pod(&self, pod: &str) -> Result<Value> {
        let found = self.pods.iter().find(|it| name(it) == pod && is_ready(it));
        Ok(found.with_context(|| format!("{pod} is not Ready"))?["metadata"]["uid"].clone())
    }

    /// The IDs of etcd's voting members, by ordinal.
    pub fn voters(&self) -> Vec<String> {
        let members = self.cluster["status"]["etcd"]["members"].as_array().into_iter().flatten();
        members
            .filter(|it| it["learner"] != true)
            .filter_map(|it| it["id"].as_str())
            .map(str::to_owned)
            .collect()
    }

    pub fn is_observed(&self) -> Result<()> {
        let observed = &self.cluster["status"]["observedGeneration"];
        ensure!(*observed == self.cluster["metadata"]["generation"], "the status is of a former spec");
        Ok(())
    }

    /// Checks the reason of a condition, and a part of its message.
    pub fn says(&self, type_: &str, reason: &str, part: &str) -> Result<()> {
        self.is_observed()?;
        let found = condition(&self.cluster, type_);
        ensure!(found.is_some_and(|it| it.1 == reason && it.2.contains(part)), "{type_} is {found:?}");
        Ok(())
    }

    pub fn is_hibernated(&self) -> Result<()> {
        ensure!(self.pods.is_empty(), "{} pods are left", self.pods.len());
        self.says("Available", "Hibernated", "")
    }

    /// Checks that both the conditions and the pods match the spec.
    pub fn is_settled(&self) -> Result<()> {
        self.is_observed()?;
        let spec = &self.cluster["spec"];
        let members = spec["storage"]["etcd"]["replicas"].as_u64().unwrap_or(0);
        let of_etcd = (members > 0).then_some("EtcdHealthy");
        for type_ in
            ["Available", "Reconciled", "ControlPlaneUpToDate", "ConfigApplied"].into_iter().chain(of_etcd)
        {
            ensure!(is_true(&self.cluster, type_), "{type_} is {:?}", condition(&self.cluster, type_));
        }
        ensure!(!is_true(&self.cluster, "Restoring"), "a restore is running");
        if let Some(generation) = spec["secretsEncryption"]["keyGeneration"].as_u64() {
            self.says("SecretsEncrypted", "Encrypted", &format!("generation {generation}"))?;
        }
        ensure!(self.voters().len() as u64 == members, "the voting members are {:?}", self.voters());
        for (component, desired) in [("cluster", spec["replicas"].as_u64().unwrap_or(1)), ("etcd", members)] {
            let present = self.pods_of(component).len() as u64;
            ensure!(present == desired, "there are {present} {component} pods instead of {desired}");
        }
        for pod in &self.pods {
            ensure!(is_ready(pod), "{} is not Ready", name(pod));
        }
        let image = e2e::images::k0s_name(spec["version"].as_str().context("no version")?);
        for pod in self.pods_of("cluster") {
            let container = &pod["spec"]["containers"][0];
            ensure!(container["image"] == image, "{} runs {}", name(pod), container["image"]);
            let requests = &container["resources"]["requests"];
            ensure!(*requests == spec["resources"]["requests"], "{} requests {requests}", name(pod));
        }
        Ok(())
    }
}
