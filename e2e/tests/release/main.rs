//! Tests of the files in `dist/`, which `hack/release` has made. `hack/test release` runs both.
#![allow(clippy::unwrap_used, clippy::print_stderr, reason = "a test")]

mod charts;
mod files;
mod from_clone;
mod installs;
mod user;

use std::path::PathBuf;

fn dist(file: &str) -> PathBuf {
    let path = e2e::repo::root().join("dist").join(file);
    assert!(path.exists(), "{} is missing; run hack/release {}", path.display(), release::TAG);
    path
}

/// Runs a script in `dist/`, and returns its standard output.
fn in_dist(script: &str) -> anyhow::Result<String> {
    let mut bash = std::process::Command::new("bash");
    testbed::run::output(
        bash.args(["-euo", "pipefail", "-c", script])
            .current_dir(dist(""))
            .env("ARCH", tools::architecture()),
    )
}
