//! A namespace with a random range of ids, as OpenShift assigns them.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::recovery::{ask, delete_namespace};
use crate::support::{TestRun, answer, seed};

/// How many ids a namespace gets.
pub const RANGE: u64 = 10_000;

/// What the SCC `restricted-v2` accepts of a pod that names its ids.
const HAS_ITS_IDS: &str = "object.spec.securityContext.runAsUser == ID && object.spec.securityContext.fsGroup == ID \
    && (object.spec.containers + object.spec.?initContainers.orValue([])) \
    .all(it, it.?securityContext.?runAsUser.orValue(ID) == ID)";

pub struct Tenancy<'a> {
    pub run: &'a TestRun,
    uid: AtomicU64,
}

impl<'a> Tenancy<'a> {
    pub async fn create(run: &'a TestRun) -> Result<Self> {
        let (this, seed) = (Self { run, uid: AtomicU64::default() }, seed()?);
        run.log(&format!("{}: K0SMOTRON_SEED={seed}", run.namespace));
        this.assign(1_000_000_000 + seed % 100_000 * RANGE).await.map(|()| this)
    }

    pub fn uid(&self) -> u64 {
        self.uid.load(Relaxed)
    }

    /// Gives the namespace the range that begins with `uid`.
    pub async fn assign(&self, uid: u64) -> Result<()> {
        self.uid.store(uid, Relaxed);
        let enforcing = json!({"pod-security.kubernetes.io/enforce": "restricted"});
        self.admit_only("ids", "pods", enforcing, &HAS_ITS_IDS.replace("ID", &uid.to_string())).await?;
        let range = format!("{uid}/{RANGE}");
        let annotations =
            json!({"openshift.io/sa.scc.uid-range": range, "openshift.io/sa.scc.supplemental-groups": range});
        let metadata = json!({"name": self.run.namespace, "annotations": annotations});
        self.run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})]).await
    }

    pub async fn enforce(&self, level: &str) -> Result<()> {
        let label = format!("pod-security.kubernetes.io/enforce={level}");
        ask(self.run, &["label", "--overwrite", "namespace", &self.run.namespace, &label]).await.map(drop)
    }

    /// Refuses all writes of the installed managers in this namespace while `meanwhile` runs. Other namespaces are not
    /// disturbed, as they would be by a restart with `--namespace`.
    pub async fn without_the_managers<T>(&self, meanwhile: impl Future<Output = Result<T>>) -> Result<T> {
        let accounts = format!("system:serviceaccount:{}:", e2e::bed::NAMESPACE);
        let rule = format!("!request.userInfo.username.startsWith('{accounts}')");
        self.admit_only("managers", "*/*", json!({}), &rule).await?;
        answer("the managers are refused", || async {
            let user = format!("--as={accounts}k0smotron-controller-manager-control-plane");
            let tried = ask(self.run, &["create", "configmap", "probe", "--dry-run=server", &user]).await;
            ensure!(tried.as_ref().is_err_and(|it| format!("{it:#}").contains(&rule)), "{tried:?}");
            Ok(())
        })
        .await?;
        let result = meanwhile.await;
        self.delete_policy("managers").await.and(result)
    }

    pub async fn delete(&self) -> Result<()> {
        delete_namespace(self.run).await?;
        self.delete_policy("ids").await
    }

    /// An admission policy that counts while the namespace has these labels.
    async fn admit_only(&self, name: &str, resources: &str, mut labels: Value, rule: &str) -> Result<()> {
        let name = format!("{}-{name}", self.run.namespace);
        labels["kubernetes.io/metadata.name"] = json!(self.run.namespace);
        let operations = if resources == "pods" { "CREATE" } else { "*" };
        let rules = json!([{
            "apiGroups": ["*"], "apiVersions": ["*"], "operations": [operations], "resources": [resources], "scope": "Namespaced",
        }]);
        let object = |kind: &str, spec: Value| json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec});
        let policy = json!({
            "matchConstraints": {"resourceRules": rules, "namespaceSelector": {"matchLabels": labels}},
            "validations": [{"expression": rule}],
        });
        let binding = json!({"policyName": name, "validationActions": ["Deny"]});
        self.run
            .apply(&[
                object("ValidatingAdmissionPolicy", policy),
                object("ValidatingAdmissionPolicyBinding", binding),
            ])
            .await
    }

    async fn delete_policy(&self, name: &str) -> Result<()> {
        let kinds = "validatingadmissionpolicybinding,validatingadmissionpolicy";
        ask(self.run, &["delete", kinds, &format!("{}-{name}", self.run.namespace)]).await.map(drop)
    }
}
