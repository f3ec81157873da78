//! `hack/quickstart`: starts a first cluster on this machine. Programs are built as the user, and clusters are
//! started as root. It shows what it is doing and how much longer it takes.

mod activity;
mod estimate;
mod root;
mod run;
#[cfg(all(test, target_os = "linux"))]
mod script_tests;
mod shell;
mod show;
mod steps;

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use anyhow::{Context, Result, anyhow, bail};
use tools::{Files, Tool};

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    let result = match args[..] {
        [] | ["up"] => return up(),
        ["status"] => demo().and_then(|demo| {
            root::run(&demo, &["status"])
                .context("the clusters are not up; `hack/quickstart` starts or completes them")
        }),
        ["store"] => store(),
        ["down"] => down(),
        ["shell", ref command @ ..] => return shell::open(command),
        // A step of `up`, which runs as a separate process.
        ["tools", set] => tools(set),
        _ => Err(anyhow!("unknown arguments; see `hack/quickstart --help`")),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("Error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

#[allow(clippy::print_stdout)] // the result of the program
fn up() -> ExitCode {
    let result = || {
        root::ask()?;
        let target = programs()?;
        let log = target.join("quickstart.log");
        let given = std::env::var_os("K0SMOTRON_MANAGER").filter(|path| !path.is_empty());
        let programs = run::Programs {
            root: checkout(),
            demo: target.join("demo"),
            manager: given.map_or_else(|| target.join("manager"), PathBuf::from),
            log: log.clone(),
        };
        let ended = run::all(&steps::STEPS, programs)?;
        match ended {
            Ok(output) => {
                shell::prepare(&target.join("demo"))?;
                println!("{output}");
                println!("Look around:        hack/quickstart shell");
                println!("Remove everything:  hack/quickstart down");
                Ok(true)
            }
            Err(run::Failure { step, cause }) => {
                eprintln!("\nError while {}:\n{cause}\n", step.doing);
                eprintln!("Complete log: {}", log.display());
                let download = cause.contains("checksum") || cause.contains("cannot download");
                let build = "K0SMOTRON_OFFLINE=1 hack/quickstart    (builds the programs instead of downloading them)";
                eprintln!("Try: {}", if download { build } else { step.remedy });
                anyhow::Ok(false)
            }
        }
    };
    match result() {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("Error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Replaces this process, so that the prompt returns only when the store has deleted its files. It needs no root.
fn store() -> Result<()> {
    Err(Command::new(demo()?).arg("store").exec()).context("cannot run the program demo")
}

fn down() -> Result<()> {
    root::run(&demo()?, &["down"])?;
    shell::remove()
}

fn tools(set: &str) -> Result<()> {
    match set {
        "kubernetes" => tools::ensure(&Tool::CLUSTER).map(drop),
        "cluster-api" => {
            tools::files(Files::ClusterApi)?;
            tools::files(Files::CertManager)?;
            tools::ensure(&[
                Tool::ClusterApiManager,
                Tool::Clusterctl,
                Tool::HostedEtcd,
                Tool::HostedEtcdctl,
                Tool::HostedEtcdutl,
            ])
            .map(drop)
        }
        other => bail!("unknown set of tools {other:?}"),
    }
}

fn checkout() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// The folder in which Cargo has built the programs, including this one.
fn programs() -> Result<PathBuf> {
    let program = std::env::current_exe()?;
    Ok(program.parent().context("the program has no folder")?.to_owned())
}

/// The program `demo`, which manages the clusters.
fn demo() -> Result<PathBuf> {
    let demo = programs()?.join("demo");
    if !demo.exists() {
        bail!("nothing has been started yet; `hack/quickstart` starts a cluster");
    }
    Ok(demo)
}
