//! The plug-in `kubectl k0smotron`: creates, explains, opens and deletes clusters.
//!
//! Promises: it acts with the rights of its user, and the role `edit` in a namespace is enough for hosted control planes.
//! Standard output has only the result, so that scripts can use it; progress goes to standard error. Nothing that it reads
//! from a cluster is run on this computer.
//!
//! Does not know how controllers decide. It reads conditions, and explains them with `api::reasons`.

mod access;
mod backup;
mod clone;
mod command;
mod connect;
mod control_plane;
mod convert;
mod describe;
mod down;
mod find;
mod forward;
mod list;
mod load;
mod management;
mod object;
mod output;
mod persist;
mod personal;
mod pool;
mod preflight;
mod recover;
mod restore;
mod signals;
mod sleep;
mod support;
mod token;
mod up;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::error::{ContextKind, ContextValue};
use clap::{Parser, Subcommand};

use management::Management;

/// Creates, explains, opens and deletes k0s clusters.
#[derive(Parser)]
#[command(name = "kubectl k0smotron", bin_name = "kubectl k0smotron", version)]
struct Arguments {
    #[command(flatten)]
    management: management::Options,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Creates a cluster and prints the path of its kubeconfig, or runs a command in it and then deletes it
    Up(up::Options),
    /// Keeps prepared clusters ready, of which `up` with the same options takes one
    Pool(pool::Options),
    /// Starts a shell or a command with a kubeconfig that works from here
    Connect(connect::Options),
    /// Loads image archives into the workers of a cluster that `up --workers` has created
    Load(load::Options),
    /// Deletes clusters, and says what is left of them
    Down(down::Options),
    /// Copies a hosted cluster, with an identity of its own
    Clone(clone::Options),
    /// Stops the pods of a hosted control plane, and keeps its data
    Sleep(sleep::Options),
    /// Starts a hosted control plane that sleeps
    Wake(sleep::Options),
    /// Shows each cluster in one row, with its main finding
    List(list::Options),
    /// Shows the parts of a cluster, what they wait for, and what you can do
    Describe(describe::Options),
    /// Prints the admin kubeconfig of a cluster, or issues a personal one
    Kubeconfig {
        /// The cluster
        name: find::Target,
        #[command(flatten)]
        personal: personal::Request,
    },
    /// Lists or revokes the personal kubeconfigs of a cluster
    Access(personal::Options),
    /// Prints a token with which a host joins a cluster as a worker
    Token(token::Options),
    /// Takes a Snapshot of a cluster, and prints its name when it is Ready
    Backup(backup::Options),
    /// Replaces the data of a cluster with that of a Snapshot
    Restore(restore::Options),
    /// Restarts a hosted etcd that has lost its quorum from its most advanced member
    Recover(recover::Options),
    /// Moves the sqlite database of a hosted control plane from an emptyDir to a PVC
    Persist(persist::Options),
    /// Writes objects, events and logs to an archive, and removes the secrets that it recognises
    SupportBundle(support::Options),
    /// Converts manifests from v1beta1 to v1beta2
    Convert(convert::Options),
    /// Reports what a switch from the Go implementation keeps, and what is in the way
    Preflight(preflight::Options),
}

/// The Go implementation released `convert` as a program whose name begins like this.
const CONVERTER: &str = "convert-v1beta1-to-v1beta2";

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let mut words: Vec<_> = std::env::args_os().collect();
    let program = words.first().and_then(|path| std::path::Path::new(path).file_name()?.to_str());
    if program.is_some_and(|name| name.starts_with(CONVERTER)) {
        words.insert(1, "convert".into());
    }
    match Box::pin(run(parse(&words).unwrap_or_else(|error| error.exit()))).await {
        Ok(code) => code,
        Err(error) => {
            output::note(&format!("Error: {}", output::cause(&error)));
            ExitCode::FAILURE
        }
    }
}

/// Where a command takes one cluster, kubectl's `KIND NAME` is read as `KIND/NAME`.
fn parse(words: &[OsString]) -> Result<Arguments, clap::Error> {
    Arguments::try_parse_from(words).or_else(|error| {
        let Some(ContextValue::String(surplus)) = error.get(ContextKind::InvalidArg) else {
            return Err(error);
        };
        let joined = |at: usize| {
            let target = format!("{}/{surplus}", words[at - 1].to_str()?);
            target
                .parse::<find::Target>()
                .ok()
                .filter(|_| words[at] == **surplus && !surplus.starts_with('-'))?;
            Arguments::try_parse_from([&words[..at - 1], &[target.into()], &words[at + 1..]].concat()).ok()
        };
        (1..words.len()).find_map(joined).ok_or(error)
    })
}

async fn run(Arguments { management, command }: Arguments) -> anyhow::Result<ExitCode> {
    let connect = || Management::connect(&management);
    match command {
        Command::Up(options) => return up::run(&connect()?, &options).await,
        Command::Connect(options) => return connect::run(&connect()?, &options).await,
        Command::Preflight(options) => return Ok(preflight::run(&management, &options).await),
        Command::Pool(options) => Box::pin(pool::run(&connect()?, &options)).await?,
        Command::Load(options) => load::run(&connect()?, &options).await?,
        Command::Down(options) => down::run(&connect()?, &options).await?,
        Command::Clone(options) => Box::pin(clone::run(&connect()?, &options)).await?,
        Command::Sleep(options) => sleep::sleep(&connect()?, &options).await?,
        Command::Wake(options) => sleep::wake(&connect()?, &options).await?,
        Command::List(options) => list::run(&connect()?, &options).await?,
        Command::Describe(options) => describe::run(&connect()?, &options).await?,
        Command::Kubeconfig { name, personal } => personal::kubeconfig(&connect()?, &name, &personal).await?,
        Command::Access(options) => personal::run(&connect()?, &options).await?,
        Command::Token(options) => token::run(&connect()?, &options).await?,
        Command::Backup(options) => backup::run(&connect()?, &options).await?,
        Command::Restore(options) => restore::run(&connect()?, &options).await?,
        Command::Recover(options) => recover::run(&connect()?, &options).await?,
        Command::Persist(options) => persist::run(&connect()?, &options).await?,
        Command::SupportBundle(options) => support::run(&connect()?, &options).await?,
        Command::Convert(options) => convert::run(&options)?,
    }
    Ok(ExitCode::SUCCESS)
}

#[test]
fn the_arguments_are_consistent() {
    <Arguments as clap::CommandFactory>::command().debug_assert();
}

#[test]
fn a_kind_may_stand_before_the_name() {
    let read =
        |line: &str| parse(&line.split(' ').map(OsString::from).collect::<Vec<_>>()).map(|it| it.command);
    let command = read("plugin --as admin kubeconfig kmc shop -n lab").unwrap();
    assert!(matches!(command, Command::Kubeconfig { name, .. } if name == find::Target::hosted("shop")));
    assert!(read("plugin kubeconfig pod shop").is_err() && read("plugin kubeconfig kmc --typo").is_err());
}
