//! The rules that a company puts on a namespace. Each applies only there, and is deleted with it.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use testbed::image::BUSYBOX;

use super::{TestRun, answer, kubectl};

/// The label that `require_label` demands.
pub const TEAM: &str = "team";
pub const PROXY: &str = "mesh-proxy";
/// The label with which a pod stays out of the mesh.
pub const INJECT: &str = "sidecar.istio.io/inject";
/// With this route every address is a local one, so connections are refused, as by a proxy that does not listen yet.
const ROUTE: &str = "local 0.0.0.0/1 dev lo table local";

pub struct Company<'a>(pub &'a TestRun);

impl Company<'_> {
    pub async fn object(&self, kind: &str, name: &str, spec: Value) -> Result<()> {
        let version = if kind == "NetworkPolicy" { "networking.k8s.io/v1" } else { "v1" };
        let metadata = json!({"name": name, "namespace": self.0.namespace});
        self.0
            .apply(&[json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})])
            .await
    }

    /// Objects of these resources need the label [`TEAM`], and pods also a controller.
    pub async fn require_label(&self, resources: &[&str]) -> Result<()> {
        let validations = json!([
            {"expression": format!("has(object.metadata.labels) && '{TEAM}' in object.metadata.labels"), "message": "the label team is required"},
            {"expression": "request.kind.kind != 'Pod' || has(object.metadata.ownerReferences)", "message": "bare pods are forbidden"},
        ]);
        self.policy("Validating", "label", resources, json!({"validations": validations})).await?;
        self.until_a_pod_gets("the label team is required").await
    }

    /// A proxy that never ends, and that refuses all connections for its first eight seconds.
    pub async fn inject_proxy(&self) -> Result<()> {
        self.0.bed.cluster.import(&testbed::image::busybox()?)?;
        let container = |list: &str, name: &str, script: &str| {
            let amounts = "{'cpu': '60m', 'memory': '96Mi'}";
            let type_ = format!("Object.spec.{list}");
            format!(
                "JSONPatch{{op: 'add', path: '/spec/{list}/-', value: {type_}{{name: '{name}', image: '{BUSYBOX}', \
                 command: ['sh', '-ec', '{script}'], resources: {type_}.resources{{requests: {amounts}, limits: {amounts}}}, \
                 securityContext: {type_}.securityContext{{runAsUser: 0, runAsNonRoot: false, \
                 capabilities: {type_}.securityContext.capabilities{{add: ['NET_ADMIN']}}}}}}}}"
            )
        };
        // Any rule makes the kernel look at that table by itself, before the more specific routes of the main one.
        let init =
            container("initContainers", "mesh-init", &format!("ip rule add table 100; ip route add {ROUTE}"));
        let serve = format!("trap exit TERM; sleep 8; ip route del {ROUTE}; sleep 99999 & wait");
        let patch = format!(
            "(has(object.spec.initContainers) ? [] : [JSONPatch{{op: 'add', path: '/spec/initContainers', value: []}}]) + [{init}, {}]",
            container("containers", PROXY, &serve)
        );
        let joins = format!("object.metadata.?labels[?'{INJECT}'].orValue('') != 'false'");
        self.mutation("mesh", &["pods"], &joins, &patch).await?;
        self.until_a_pod_gets(PROXY).await
    }

    /// Replaces the tags of the node's images by their digests, in pods and in the StatefulSets of one cluster.
    pub async fn pin_images(&self, with_stateful_sets_of: &str) -> Result<()> {
        let mut pinned = BTreeMap::new();
        for image in self.0.bed.cluster.images()?.into_iter().filter(|it| !it.contains("sha256:")) {
            pinned.insert(image.clone(), self.0.bed.cluster.pin(&image)?);
        }
        let pinned = json!(pinned);
        let patch = |spec: &str| {
            let (field, path) = (spec.replace('/', "."), format!("/{spec}/containers/0/image"));
            let image = format!("object.{field}.containers[0].image");
            format!(
                "[JSONPatch{{op: 'replace', path: '{path}', value: {pinned}[?{image}].orValue({image})}}]"
            )
        };
        let is_its_own = format!("object.metadata.?labels.?cluster.orValue('') == '{with_stateful_sets_of}'");
        self.mutation("pin-sets", &["statefulsets"], &is_its_own, &patch("spec/template/spec")).await?;
        self.mutation("pin-pods", &["pods"], "true", &patch("spec")).await?;
        self.until_a_pod_gets("busybox@sha256:").await
    }

    pub async fn mutation(&self, name: &str, resources: &[&str], condition: &str, patch: &str) -> Result<()> {
        let spec = json!({
            "reinvocationPolicy": "Never",
            "matchConditions": [{"name": "applies", "expression": condition}],
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": patch}}],
        });
        self.policy("Mutating", name, resources, spec).await
    }

    async fn policy(&self, effect: &str, name: &str, resources: &[&str], mut spec: Value) -> Result<()> {
        let namespace = &self.0.namespace;
        let name = format!("{namespace}-{name}");
        let operations =
            if resources == ["statefulsets"] { json!(["CREATE", "UPDATE"]) } else { json!(["CREATE"]) };
        spec["matchConstraints"] = json!({
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
            "resourceRules": [{"apiGroups": ["", "apps", "batch"], "apiVersions": ["v1"], "operations": operations, "resources": resources}],
        });
        let mut binding = json!({"policyName": name});
        if effect == "Validating" {
            binding["validationActions"] = json!(["Deny"]);
        }
        let uid = self.ask(&["get", "namespace", namespace, "-o=jsonpath={.metadata.uid}"]).await?;
        let metadata = json!({"name": name, "ownerReferences": [{"apiVersion": "v1", "kind": "Namespace", "name": namespace, "uid": uid}]});
        let object = |kind: String, spec| json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": metadata, "spec": spec});
        let policy = object(format!("{effect}AdmissionPolicy"), spec);
        self.0.apply(&[policy, object(format!("{effect}AdmissionPolicyBinding"), binding)]).await
    }

    /// The API server compiles changed policies once a second.
    async fn until_a_pod_gets(&self, text: &str) -> Result<()> {
        answer("the policy is in force", || async {
            let tried = self.ask(&["run", "probe", "--image", BUSYBOX, "--dry-run=server", "-o=json"]).await;
            let tried = tried.unwrap_or_else(|error| format!("{error:#}"));
            ensure!(tried.contains(text), "{tried}");
            Ok(())
        })
        .await
    }

    async fn ask(&self, args: &[&str]) -> Result<String> {
        kubectl(&self.0.kubeconfig(), args).await
    }
}
