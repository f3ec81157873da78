//! A management cluster without findings: the hosted cluster `c`, and the cluster `m` on machines.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use takeover::hosted::{KEPT, LAYOUT};
use takeover::preflight::{CAPI_CLUSTER, Inventory, Key};
use takeover_fixtures::GoCluster;

pub const NOW: &str = "2027-01-01T00:00:00Z";

#[derive(Clone, Default)]
pub struct World {
    pub observed: Inventory,
    /// By kind and name.
    objects: BTreeMap<String, Value>,
}

pub fn owned_by(kind: &str, name: &str) -> Value {
    json!([{"apiVersion": "v1beta2", "kind": kind, "name": name, "uid": name}])
}

impl World {
    pub fn under_go() -> Self {
        let mut world = Self::default();
        world.observed.now = NOW.parse().unwrap();
        world.manager("v2.1.0", &["--leader-elect"]);
        world.host(json!({}));
        let template = json!({"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "RemoteMachineTemplate", "name": "t"});
        let spec = json!({"replicas": 1, "version": "v1.36.3+k0s.2", "k0sConfigSpec": {}, "machineTemplate": {"infrastructureRef": template}});
        world.merge(
            "K0sControlPlane/m",
            json!({"apiVersion": "controlplane.cluster.x-k8s.io/v1beta2", "spec": spec}),
        );
        world.set("K0sControlPlane/m", "metadata.ownerReferences", owned_by("Cluster", "m"));
        for (object, config, owner) in [
            ("Machine/m-0", "K0sControllerConfig", "K0sControlPlane"),
            ("Machine/w", "K0sWorkerConfig", "MachineSet"),
        ] {
            let reference = |kind| json!({"apiGroup": "g", "kind": kind, "name": "x"});
            world.merge(
                object,
                json!({
                    "apiVersion": "cluster.x-k8s.io/v1beta2",
                    "metadata": {"ownerReferences": owned_by(owner, "m"), "creationTimestamp": NOW},
                    "spec": {
                        "clusterName": "m", "providerID": "p", "version": "v1.36.3+k0s.2",
                        "bootstrap": {"configRef": reference(config), "dataSecretName": "x"},
                        "infrastructureRef": reference("RemoteMachine"),
                    },
                    "status": {"nodeRef": {"name": "x"}},
                }),
            );
        }
        world.annotate("Machine/m-0", "k0s.controlplane.cluster.x-k8s.io/k0s-config", "{}");
        world.merge(
            "RemoteMachine/w",
            json!({
                "metadata": {"ownerReferences": owned_by("Machine", "w")},
                "spec": {"address": "host.test", "sshKeyRef": {"name": "key"}},
                "status": {"initialization": {"provisioned": true}},
            }),
        );
        for ca in ["ca", "proxy", "sa", "etcd"] {
            world.pair(&format!("Secret/m-{ca}"));
        }
        world
    }

    /// With our manager, which is stopped.
    pub fn taken_over() -> Self {
        let mut world = Self::under_go();
        world.manager("v3.0.0", &[]);
        world.annotate("Cluster/c", "kubectl.kubernetes.io/last-applied-configuration", "{}");
        world.set("Deployment/manager", "spec.replicas", 0);
        world.annotate("StatefulSet/kmc-c", LAYOUT, KEPT);
        world.annotate("StatefulSet/kmc-c-etcd", LAYOUT, KEPT);
        world
    }

    pub fn inventory(&self) -> Inventory {
        let mut observed = self.observed.clone();
        for object in self.objects.values() {
            if let Some(data) = object["data"].as_object() {
                let data: Vec<_> =
                    data.iter().map(|(key, it)| (&**key, it.as_str().unwrap().as_bytes())).collect();
                observed.add_data(object, &data, object["expires"].as_str().map(|it| it.parse().unwrap()));
            } else {
                observed.add(object.clone());
            }
        }
        observed
    }

    /// Creates the object if necessary.
    pub fn merge(&mut self, object: &str, patch: Value) {
        let (kind, name) = object.split_once('/').unwrap();
        let new = json!({"kind": kind, "metadata": {"name": name, "namespace": "n"}});
        json_patch::merge(self.objects.entry(object.to_owned()).or_insert(new), &patch);
    }

    /// `()` removes the field.
    pub fn set(&mut self, object: &str, path: &str, value: impl serde::Serialize) {
        self.merge(object, path.rsplit('.').fold(json!(value), |inner, field| json!({field: inner})));
    }

    pub fn annotate(&mut self, object: &str, key: &str, value: impl serde::Serialize) {
        self.set(object, "metadata.annotations", json!({key: value}));
    }

    pub fn pair(&mut self, secret: &str) {
        self.set(secret, "data", json!({"tls.crt": "", "tls.key": ""}));
    }

    pub fn delete(&mut self, object: &str) {
        self.objects.remove(object);
    }

    pub fn copy(&mut self, object: &str, name: &str) {
        let mut copy = self.objects[object].clone();
        copy["metadata"]["name"] = name.into();
        self.insert(copy);
    }

    fn insert(&mut self, object: Value) {
        let key = Key::of(&object);
        self.objects.insert(format!("{}/{}", key.kind, key.name), object);
    }

    pub fn put(&mut self, cluster: &GoCluster) {
        cluster.objects().unwrap().into_iter().for_each(|it| self.insert(it));
    }

    /// Go creates `c` anew.
    pub fn host(&mut self, spec: Value) {
        self.delete("StatefulSet/kmc-c-etcd");
        self.put(&GoCluster::new("n", "c", spec));
    }

    /// Hosts `c` in another cluster, whose kubeconfig is in this namespace.
    pub fn host_elsewhere(&mut self, namespace: &str) {
        self.host(
            json!({"remoteHostCluster": {"kubeconfigRef": {"name": "hosting", "namespace": namespace}}}),
        );
        self.merge("Secret/hosting", json!({"metadata": {"namespace": namespace}, "data": {"value": ""}}));
    }

    /// What `k0smotron.io/restart-at` leads to.
    pub fn convert(&mut self) {
        self.annotate("StatefulSet/kmc-c", LAYOUT, "1");
        self.set("StatefulSet/kmc-c", "spec.template.spec.volumes", json!([{"name": "k0s-config"}]));
        self.set("StatefulSet/kmc-c", "spec.updateStrategy.type", "OnDelete");
    }

    pub fn patch_pods(&mut self, type_: &str, content: &str) {
        let target = json!({"kind": "StatefulSet", "component": "control-plane"});
        self.set(
            "Cluster/c",
            "spec.patches",
            json!([{"target": target, "patch": {"type": type_, "content": content}}]),
        );
    }

    pub fn manager(&mut self, tag: &str, args: &[&str]) {
        let container =
            json!({"name": "manager", "image": format!("mirror.test:5000/k0smotron:{tag}"), "args": args});
        self.set("Deployment/manager", "spec.template.spec.containers", [container]);
        self.set("Deployment/manager", "metadata.namespace", "k0smotron");
    }

    pub fn serve(&mut self, group: &str, version: &str) {
        self.observed.groups.insert(group.to_owned(), vec![version.to_owned()]);
    }

    pub fn worker(&mut self, spec: Value) {
        let patch =
            json!({"apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "spec": {"template": {"spec": spec}}});
        self.merge("K0sWorkerConfigTemplate/t", patch);
    }

    /// A class template whose commands Go serves only in v1beta1.
    pub fn hide_commands(&mut self) {
        self.worker(json!({}));
        let mut former = self.objects["K0sWorkerConfigTemplate/t"].clone();
        former["apiVersion"] = "bootstrap.cluster.x-k8s.io/v1beta1".into();
        former["spec"]["template"]["spec"]["preStartCommands"] = json!(["true"]);
        let mut converted = takeover::preflight::to_v1beta2(former).unwrap();
        self.observed.former_specs.insert(Key::of(&converted), converted["spec"].take());
        self.class("v1beta2");
    }

    /// Makes `m` use a class that reads the worker template in this version.
    pub fn class(&mut self, version: &str) {
        self.worker(json!({}));
        let reference =
            json!({"apiVersion": format!("g/{version}"), "kind": "K0sWorkerConfigTemplate", "name": "t"});
        let workers = json!([{"bootstrap": {"templateRef": reference}}]);
        self.set("ClusterClass/class", "spec.workers.machineDeployments", workers);
        self.set(&format!("{CAPI_CLUSTER}/m"), "spec.topology.classRef.name", "class");
    }

    /// The key in its Secret tells who has created the tunnel.
    pub fn tunnel(&mut self, key: Option<&str>) {
        let spec = json!({"tunneling": {"enabled": key.is_some()}});
        self.annotate("Machine/m-0", "k0s.controlplane.cluster.x-k8s.io/k0s-config", spec.to_string());
        self.set("K0sControlPlane/m", "spec.k0sConfigSpec", spec);
        self.set("Secret/m-frp-token", "data", json!({key.unwrap_or("value"): ""}));
    }
}
