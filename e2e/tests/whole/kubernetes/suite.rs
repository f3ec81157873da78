//! Runs the conformance tests in `e2e.test`, and keeps their results so that a later run can resume.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs::{self, File};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tools::Tool;

use crate::support::TestRun;

const MOST_AT_ONCE: usize = 8;

/// It looks for Alpine Linux in the image `kitten`, which cannot be built from Debian's packages.
const LACKS_ITS_IMAGE: &str = "ImageVolume should succeed with pod and pull policy of Always";

/// The outcome of each attempt at each conformance test.
type Results = BTreeMap<String, Vec<String>>;

fn setting(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Runs the tests whose names match `focus`. `hosts` is added to their `/etc/hosts`.
pub async fn passes(run: &TestRun, kubeconfig: &Path, focus: &str, hosts: &str) -> Result<()> {
    let folder = tools::own_cache_dir()?.join("kubernetes").join(&run.namespace);
    let resumes = setting("K0SMOTRON_RESUME").is_some();
    if !resumes && folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    let attempt = folder.join(reconcile::clock::now().strftime("%Y%m%d-%H%M%S").to_string());
    fs::create_dir_all(&attempt)?;
    fs::write(attempt.join("hosts"), format!("127.0.0.1 localhost\n{hosts}\n"))?;
    let passed = results(&folder)?.into_iter().filter(|(_, outcomes)| last(outcomes) == "passed");
    // All Nodes share these cores, and the webhook tests do not wait for a kube-proxy that has fallen behind.
    let at_once = std::thread::available_parallelism()?.get().min(MOST_AT_ONCE).to_string();
    let log = File::create(attempt.join("log"))?;
    run.log(&format!("the tests write to {}/log", attempt.display()));
    let status = tokio::process::Command::new("unshare")
        .args(["--mount", "sh", "-c", r#"mount --bind hosts /etc/hosts && exec "$@""#, "sh"])
        .arg(tools::path(Tool::Ginkgo)?)
        .args([
            "--no-color",
            "--silence-skips",
            "-v",
            "--label-filter=Conformance",
            "--json-report=report.json",
        ])
        .args(["--focus", setting("K0SMOTRON_FOCUS").as_deref().unwrap_or(focus)])
        .args(["--procs", &setting("K0SMOTRON_PROCS").unwrap_or(at_once)])
        .args(["--skip", LACKS_ITS_IMAGE])
        .args(passed.map(|(name, _)| format!(r"--skip=^Kubernetes e2e suite \Q{name}\E$")))
        .args((!resumes).then_some("--fail-on-empty"))
        .args(["--timeout=4h", "--output-dir"])
        .arg(&attempt)
        .arg(tools::path(Tool::KubernetesTests)?)
        .args(["--", "--provider=skeleton", "--kubectl-path"])
        .arg(tools::path(Tool::Kubectl)?)
        .env("KUBECONFIG", kubeconfig)
        .env("KUBECACHEDIR", run.folder(&format!("{}/kubectl", run.namespace))?)
        .env("NO_PROXY", "*")
        .current_dir(&attempt)
        .stdout(log.try_clone()?)
        .stderr(log)
        .status()
        .await
        .context("cannot run ginkgo")?;
    let results = results(&folder)?;
    let (mut table, mut counts) = (String::new(), BTreeMap::<_, usize>::new());
    for (name, outcomes) in &results {
        *counts.entry(last(outcomes)).or_default() += 1;
        writeln!(table, "{}\t{name}", outcomes.join(","))?;
    }
    fs::write(folder.join("results.tsv"), table)?;
    run.log(&format!("{}: {counts:?} of {} conformance tests", run.namespace, results.len()));
    ensure!(
        status.success(),
        "see {}/results.tsv; K0SMOTRON_RESUME=1 skips the tests that passed",
        folder.display()
    );
    Ok(())
}

fn last(outcomes: &[String]) -> &str {
    outcomes.last().map_or("not run", String::as_str)
}

fn results(folder: &Path) -> Result<Results> {
    let mut reports: Vec<_> = folder.read_dir()?.flatten().map(|it| it.path().join("report.json")).collect();
    reports.sort();
    let mut results = Results::new();
    for path in reports.iter().filter(|path| path.exists()) {
        let report: Value =
            serde_json::from_slice(&fs::read(path)?).with_context(|| path.display().to_string())?;
        for spec in report[0]["SpecReports"].as_array().into_iter().flatten() {
            let texts = spec["ContainerHierarchyTexts"]
                .as_array()
                .into_iter()
                .flatten()
                .chain([&spec["LeafNodeText"]]);
            let name = texts.filter_map(Value::as_str).collect::<Vec<_>>().join(" ");
            if name.contains("[Conformance]") {
                let outcome = spec["State"].as_str().filter(|state| *state != "skipped");
                results.entry(name).or_default().extend(outcome.map(str::to_owned));
            }
        }
    }
    Ok(results)
}
