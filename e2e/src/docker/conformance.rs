//! Builds and runs the Go module with Cluster API's e2e specs, which also pins the Docker provider.

use std::env;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use serde_json::json;
use testbed::run::output;
use testbed::tools::{self, Tool};

use super::{Engine, NODE_IMAGE};
use crate::bed::Bed;
use crate::{demo, repo, stand_in, topology};

const SOURCE: &str = "e2e/conformance";
/// Specs mostly wait, so two cores carry this many at a time.
const AT_ONCE: &str = "4";

/// A Go command in that module.
pub fn go(verb: &str) -> Command {
    let mut go = stand_in::go(verb);
    go.current_dir(repo::root().join(SOURCE)).arg(format!("-tags={},e2e", tools::GO_TAGS));
    go
}

fn product(name: &str) -> Result<PathBuf> {
    Ok(tools::own_cache_dir()?.join("conformance").join(name))
}

pub(super) fn build(package: &str, name: &str) -> Result<PathBuf> {
    let binary = product(name)?;
    output(go("build").args(["-ldflags=-s -w", "-o"]).arg(&binary).arg(package))?;
    Ok(binary)
}

/// Runs the specs that a Ginkgo label filter selects; all of them if it is empty.
pub async fn run(bed: &Bed, engine: &Engine, filter: &str) -> Result<()> {
    let artifacts = product("artifacts")?;
    if artifacts.exists() {
        std::fs::remove_dir_all(&artifacts)?;
    }
    // Ginkgo runs a suite in the folder of its binary, and the flavors are read from there.
    let suite = repo::root().join(SOURCE).join("conformance.test");
    output(go("test").args(["-c", "-vet=off", "-ldflags=-s -w", "-o"]).arg(&suite))?;
    let mut path = Vec::new();
    for tool in [Tool::Kubectl, Tool::Clusterctl] {
        path.push(tools::path(tool)?.with_file_name(""));
    }
    path.extend(env::split_paths(&env::var_os("PATH").unwrap_or_default()));
    let status = tokio::process::Command::new(build("github.com/onsi/ginkgo/v2/ginkgo", "ginkgo")?)
        .args(["-v", "--no-color", "--timeout=4h", "--procs", AT_ONCE, "--label-filter", filter])
        .arg("--fail-on-empty")
        .arg(suite)
        .env("PATH", env::join_paths(path)?)
        .env("KUBECONFIG", bed.cluster.kubeconfig())
        .env("DOCKER_HOST", engine.url())
        .env("NODE_IMAGE", NODE_IMAGE)
        .env("KUBERNETES_VERSION", topology::kubernetes(&bed.k0s))
        .env("K0S_CONFIG", demo::config(&bed.k0s)?.to_string())
        .env("K0S_WORKER_ARGS", json!(demo::WORKER_ARGS).to_string())
        .env("K0S_CONTROLLER_ARGS", json!(demo::disabled_components(&bed.k0s)?.as_slice()).to_string())
        .env("ARTIFACTS", &artifacts)
        .status()
        .await
        .context("cannot run ginkgo")?;
    ensure!(status.success(), "specs have failed; their objects and logs are in {}", artifacts.display());
    Ok(())
}
