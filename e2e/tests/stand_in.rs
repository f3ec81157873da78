//! Runs the Go tests of the k0s stand-in. Those of k0s alone (`e2e/k0s-stand-in/integration`) start controllers with
//! sqlite and etcd in network namespaces, and test genuine k0s if `K0S_BINARY` names it.

use std::process::Command;

use anyhow::{Context, Result, ensure};
use e2e::{k0s, stand_in};
use testbed::tools::GO_TAGS;

fn run(go: &mut Command) -> Result<()> {
    let status = go.status().context("cannot run go")?;
    ensure!(status.success(), "{go:?}: {status}");
    Ok(())
}

fn with_integration_tests() -> String {
    format!("-tags={GO_TAGS},integration")
}

#[test]
fn the_stand_in_passes_go_vet_and_its_unit_tests() -> Result<()> {
    run(stand_in::go("vet").arg(with_integration_tests()).arg("./..."))?;
    // `go test` would repeat a part of these checks, and analyse all dependencies again for that.
    run(stand_in::go("test").args(["-vet=off", "./..."]))
}

#[test]
fn the_conformance_suite_passes_go_vet() -> Result<()> {
    run(e2e::docker::conformance::go("vet").arg("."))
}

#[test]
fn the_tests_of_k0s_alone_pass() -> Result<()> {
    testbed::debian::ensure(&["iproute2"])?;
    let mut go = stand_in::go("test");
    go.arg(with_integration_tests()).args(["-vet=off", "-count=1", "-timeout=15m", "-v", "./integration"]);
    let is_set = |name| std::env::var_os(name).is_some_and(|path| !path.is_empty());
    if is_set("K0S_BINARY") {
        ensure!(is_set("K0S_BINARY_NEXT"), "set K0S_BINARY_NEXT to the k0s to which the tests update");
    } else {
        go.env("K0S_STANDIN_BUNDLE", stand_in::bundle(k0s::VERSION)?);
    }
    run(&mut go)
}
