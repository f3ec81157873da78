//! Kubernetes' conformance tests of API machinery, as the command of `up`.

use anyhow::{Result, ensure};
use tools::Tool;

use crate::support::{PlugIn, TestRun};

/// The tests that run a pod, such as that of a webhook, or count the pods that fit on the Nodes.
const NEED_A_NODE: [&str; 8] = [
    "AdmissionWebhook",
    "CustomResourceConversionWebhook",
    "CustomResourceFieldSelectors",
    "Aggregator",
    "Namespaces .* all pods are removed",
    "OrderedNamespaceDeletion",
    "Garbage collector should (keep the rc|orphan pods)",
    "Garbage collector should not delete dependents",
];

/// `K0SMOTRON_FOCUS` selects some of them.
pub async fn conforms_without_nodes(run: &TestRun, user: &PlugIn<'_>) -> Result<()> {
    let focus = std::env::var("K0SMOTRON_FOCUS").unwrap_or_default();
    let mut up = user.command(&["up", "--"])?;
    // Most of the tests' time is spent waiting.
    up.arg(tools::path(Tool::Ginkgo)?).args([
        "--procs=6",
        "--no-color",
        "--silence-skips",
        "--fail-on-empty",
    ]);
    up.args(["--label-filter=Conformance && sig-api-machinery", "--focus", &focus, "--timeout=30m"]);
    up.args(NEED_A_NODE.map(|it| format!("--skip={it}"))).arg(tools::path(Tool::KubernetesTests)?);
    // Otherwise the suite waits for Nodes and for the pods of kube-system before its first test.
    up.args(["--", "--num-nodes=0", "--allowed-not-ready-nodes=-1", "--minStartupPods=-1"]);
    let ended = up.arg("--kubectl-path").arg(tools::path(Tool::Kubectl)?).output().await?;
    let [printed, notes] = [&ended.stdout, &ended.stderr].map(|it| String::from_utf8_lossy(it));
    ensure!(ended.status.success(), "{printed}\n{notes}");
    run.log(printed.lines().rfind(|it| it.contains("Passed |")).unwrap_or_default());
    Ok(())
}
