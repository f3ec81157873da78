//! A cluster with something in it, and the census that shows whether all of it is still there. It needs real k0s.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use kube::api::{DynamicObject, ListParams};
use kube::{Api, Client, Discovery};
use serde_json::{Value, json};
use testbed::control_plane::apply;

use crate::k0s::K0s;
use crate::objects::{differences, name};
use crate::wait::answer;

/// The beginnings of `kind/namespace/name` for all that may differ. Of the rest, status and write counters may.
const MAY_DIFFER: &[&str] = &[
    // They record what processes do.
    "Event/",
    "Lease/",
    "CertificateSigningRequest/",
    // They stand for controllers, which are replaced, or have their addresses.
    "Node/",
    "CSINode/",
    "ControlNode/",
    "EtcdMember/",
    "Pod/kube-system/",
    "Endpoints/",
    "EndpointSlice/",
    // They exist only during a join.
    "Secret/kube-system/bootstrap-token-",
    // k0s gives the agents the number of controllers.
    "DaemonSet/kube-system/konnectivity-agent",
    "ControllerRevision/kube-system/konnectivity-agent",
    // k0s writes its empty default when the configuration is applied again.
    "ClusterConfig/kube-system/k0s (k0s.k0sproject.io/v1beta1).spec.konnectivity.externalAddress",
    // k0s rolls CoreDNS out again while a rollout adds a Node.
    "ReplicaSet/kube-system/coredns",
    "Deployment/kube-system/coredns (apps/v1).metadata.annotations.deployment.kubernetes.io/revision",
    // k0s 1.35 writes the arguments in random order, which makes a new revision. They are compared sorted.
    "ControllerRevision/kube-system/kube-proxy",
    "DaemonSet/kube-system/kube-proxy (apps/v1).metadata.annotations",
    // See `set_canaries`.
    "ConfigMap/default/canary-",
];
const STACKS: [&str; 5] = ["calico", "calico_init", "coredns", "kubeproxy", "shelf"];

const CHART: &str = "{apiVersion: v2, name: books, version: 1.0.0}";
const CLAIM: &str = "kind: PersistentVolumeClaim\napiVersion: v1\nmetadata: {name: books}\n\
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}\n";
const SHELF: &str =
    "kind: ConfigMap\napiVersion: v1\nmetadata: {name: shelf, namespace: default}\ndata: {rows: '3'}\n";

fn configure(config: &mut Value) {
    let chart =
        json!({"name": "books", "chartname": "/opt/chart", "version": "1.0.0", "namespace": "default"});
    let more = json!({"spec": {
        "network": {"provider": "calico"},
        // Hosts have no images of Calico, and must not ask a registry.
        "images": {"default_pull_policy": "Never"},
        "extensions": {"helm": {"charts": [chart]}},
    }});
    k0s::merge(config, more);
}

/// Gives a hosted control plane Calico, a Helm release and a stack. Returns the ConfigMap with their files.
pub fn furnish_pods(namespace: &str, spec: &mut Value) -> Value {
    configure(&mut spec["k0sConfig"]);
    let files = |all: &[[&str; 2]]| json!({"name": "furniture", "items": all.iter().map(|[key, path]| json!({"key": key, "path": path})).collect::<Value>()});
    spec["mounts"] = json!([{"path": "/opt/chart", "configMap": files(&[["chart", "Chart.yaml"], ["claim", "templates/claim.yaml"]])}]);
    spec["manifests"] = json!([{"name": "shelf", "configMap": files(&[["shelf", "shelf.yaml"]])}]);
    spec["controlPlaneFlags"] = json!(["--disable-components=metrics-server"]);
    json!({
        "apiVersion": "v1", "kind": "ConfigMap", "data": {"chart": CHART, "claim": CLAIM, "shelf": SHELF},
        "metadata": {"name": "furniture", "namespace": namespace, "labels": {"clusterctl.cluster.x-k8s.io/move": ""}},
    })
}

/// The same for a K0sControlPlane.
pub fn furnish_machines(spec: &mut Value) {
    configure(&mut spec["k0sConfigSpec"]["k0s"]);
    spec["k0sConfigSpec"]["files"] = json!([
        {"path": "/opt/chart/Chart.yaml", "content": CHART},
        {"path": "/opt/chart/templates/claim.yaml", "content": CLAIM},
        {"path": "/var/lib/k0s/manifests/shelf/shelf.yaml", "content": SHELF},
    ]);
}

/// Label of objects that only fill a database. No census reads them.
pub const BALLAST: &str = "example.com/ballast";

/// Every object of a cluster.
pub struct Census {
    version: String,
    objects: BTreeMap<String, Value>,
}

impl Census {
    /// Adds a user's objects to a furnished cluster, and waits until it is at rest.
    pub async fn after_moving_in(client: Client, k0s: &K0s) -> Result<Self> {
        ensure!(k0s.genuine(), "the stand-in has neither Calico nor Helm; set K0S_BINARY");
        let own = serde_saphyr::from_multiple::<Value>(include_str!("lived_in.yaml"))?;
        for object in &own {
            answer("the user's objects are accepted", || apply(&client, std::slice::from_ref(object)))
                .await?;
        }
        let objects = answer("the cluster is furnished and at rest", || async {
            let first = count(&client).await?;
            for desired in [
                "PersistentVolumeClaim/default/books",
                "ConfigMap/default/shelf",
                "DaemonSet/kube-system/calico-node",
                "DaemonSet/kube-system/kube-proxy",
                "ReplicaSet/kube-system/coredns",
            ] {
                ensure!(first.keys().any(|it| it.starts_with(desired)), "there is no {desired}");
            }
            for object in &own {
                let kind = format!("{}/", object["kind"].as_str().unwrap_or_default());
                let is_counted =
                    first.iter().any(|(key, it)| key.starts_with(&kind) && name(it) == name(object));
                ensure!(is_counted, "no list has {kind}{}", name(object));
            }
            // k0s would begin an unfinished installation again.
            ensure!(
                first.values().any(|it| it["metadata"]["labels"]["status"] == "deployed"),
                "Helm is not done"
            );
            // k0s adapts CoreDNS every ten seconds.
            tokio::time::sleep(std::time::Duration::from_secs(12)).await;
            ensure_same(&first, &count(&client).await?, &[]).map(|()| first)
        });
        let this = Self { version: k0s.version.clone(), objects: objects.await? };
        this.set_canaries(&client).await.map(|()| this)
    }

    /// k0s prunes each when it next applies that stack, which it does only at a start or after a change.
    async fn set_canaries(&self, client: &Client) -> Result<()> {
        let has_files = !k0s::Feature::ChartsWithoutFiles.in_version(&self.version.parse()?);
        let canary = |stack: &str| {
            let name = format!("canary-{}", stack.replace('_', "-"));
            let metadata =
                json!({"name": name, "namespace": "default", "labels": {"k0s.k0sproject.io/stack": stack}});
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata})
        };
        apply(client, &STACKS.into_iter().chain(has_files.then_some("helm")).map(canary).collect::<Vec<_>>())
            .await
    }

    /// Compares the objects once k0s has applied all its stacks again.
    /// What begins like one of `changed` may differ. Returns how many were compared.
    pub async fn compare_after_restart<F: Future<Output = Result<Client>>>(
        &self,
        connect: impl Fn() -> F,
        changed: &[&str],
    ) -> Result<usize> {
        let client = answer("k0s has applied all stacks again", || async {
            let client = connect().await?;
            let maps = Api::<k8s_openapi::api::core::v1::ConfigMap>::namespaced(client.clone(), "default");
            let left = maps.list(&ListParams::default()).await?.into_iter().filter_map(|it| it.metadata.name);
            let left: Vec<_> = left.filter(|it| it.starts_with("canary-")).collect();
            ensure!(left.is_empty(), "{left:?} are left");
            Ok(client)
        })
        .await?;
        // Objects without a namespace are pruned after the canaries.
        tokio::time::sleep(std::time::Duration::from_secs(5)).await;
        let compared = self.compare(&client, changed).await?;
        self.set_canaries(&client).await.map(|()| compared)
    }

    /// The same at once, for when the leading k0s may not have restarted.
    pub async fn compare(&self, client: &Client, changed: &[&str]) -> Result<usize> {
        ensure_same(&self.objects, &answer("all kinds are listed", || count(client)).await?, changed)?;
        Ok(self.objects.keys().filter(|it| !may_differ(it, changed)).count())
    }
}

/// The objects that a user has created. An upgrade rewrites those of Kubernetes and k0s, and must leave these alone.
pub struct Belongings(BTreeMap<String, Value>);

impl Belongings {
    /// Adds a user's objects to any cluster, and counts them with all else in the namespace `default`.
    pub async fn after_moving_in(client: &Client) -> Result<Self> {
        let mut own = serde_saphyr::from_multiple::<Value>(include_str!("lived_in.yaml"))?;
        own.retain(|object| object["apiVersion"] != "crd.projectcalico.org/v1");
        for object in &own {
            answer("the user's objects are accepted", || apply(client, std::slice::from_ref(object))).await?;
        }
        let counted = answer("the user's objects are at rest", || async {
            let first = Self::count(client).await?;
            tokio::time::sleep(std::time::Duration::from_secs(2)).await;
            ensure!(
                own.iter().all(|own| first.values().any(|it| name(it) == name(own))),
                "some are not listed"
            );
            // kube-controller-manager may not lead yet, and binds the volume of a furnished cluster when it does.
            let (claim, volume) =
                ("PersistentVolumeClaim/default/books (v1)", "PersistentVolume//books (v1)");
            let is_bound = first.get(volume).is_some_and(|it| it["spec"]["claimRef"].is_object());
            ensure!(is_bound || !first.contains_key(claim), "the volume is not bound");
            ensure_same(&first, &Self::count(client).await?, &[]).map(|()| first)
        });
        Ok(Self(counted.await?))
    }

    /// Fails if one has changed, and returns how many were compared.
    pub async fn compare(&self, client: &Client) -> Result<usize> {
        let mut now = answer("all kinds are listed", || Self::count(client)).await?;
        // A newer Kubernetes serves more kinds.
        now.retain(|key, _| self.0.contains_key(key));
        ensure_same(&self.0, &now, &[]).map(|()| self.0.len())
    }

    async fn count(client: &Client) -> Result<BTreeMap<String, Value>> {
        let mut all = count(client).await?;
        all.retain(|key, object| {
            let is_users = object["metadata"]["namespace"] == "default" || name(object).starts_with("books");
            // Pods move when their Nodes are drained, and the writer checks its own objects.
            is_users && !may_differ(key, &["Pod/", "ConfigMap/default/write-"])
        });
        Ok(all)
    }
}

fn may_differ(what: &str, changed: &[&str]) -> bool {
    MAY_DIFFER.iter().chain(changed).any(|it| what.starts_with(it))
}

fn ensure_same(
    before: &BTreeMap<String, Value>,
    after: &BTreeMap<String, Value>,
    changed: &[&str],
) -> Result<()> {
    let found = differences(before, after).into_iter().filter(|it| !may_differ(it, changed));
    let found: Vec<_> = found.map(|it| format!("{it:.300}")).collect();
    ensure!(found.is_empty(), "the census differs:\n{}", found.join("\n"));
    Ok(())
}

async fn count(client: &Client) -> Result<BTreeMap<String, Value>> {
    let (discovery, mut all) = (Discovery::new(client.clone()).run().await?, BTreeMap::new());
    for (kind, can) in discovery.groups().flat_map(kube::discovery::ApiGroup::resources_by_stability) {
        // What cannot be watched is not stored.
        if !can.supports_operation("watch") {
            continue;
        }
        let without_ballast = ListParams::default().labels(&format!("!{BALLAST}"));
        for mut object in Api::<DynamicObject>::all_with(client.clone(), &kind).list(&without_ballast).await?
        {
            let meta = &mut object.metadata;
            (meta.resource_version, meta.managed_fields, meta.generation) = (None, None, None);
            let (namespace, mut object) = (meta.namespace.clone().unwrap_or_default(), json!(object));
            object["status"] = Value::Null;
            if name(&object) == "kube-proxy"
                && let Some(Value::Array(args)) = object.pointer_mut("/spec/template/spec/containers/0/args")
            {
                args.sort_by_key(Value::to_string);
            }
            all.insert(format!("{}/{namespace}/{} ({})", kind.kind, name(&object), kind.api_version), object);
        }
    }
    for (_, crd) in all.iter().filter(|(key, _)| key.starts_with("CustomResourceDefinition/")) {
        let mut kinds = discovery.groups().flat_map(kube::discovery::ApiGroup::resources_by_stability);
        let is_listed = kinds.any(|(kind, _)| format!("{}.{}", kind.plural, kind.group) == name(crd));
        ensure!(is_listed, "discovery lacks {}", name(crd));
    }
    Ok(all)
}
