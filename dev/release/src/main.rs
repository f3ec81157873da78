//! Writes the files of a release. `hack/release` calls it.

use std::path::PathBuf;

use anyhow::Result;
use clap::Parser;
use release::install::{self, Manager};
use release::{charts, clusterctl, operator, plug_in};

/// Adds the files for kubectl, kustomize, Helm, clusterctl and the operator, and the archives of the plug-in, to a folder
#[derive(Parser)]
struct Arguments {
    /// The folder, which has the programs and their notices
    dist: PathBuf,
    /// A manager that runs on this computer
    #[arg(long)]
    manager: PathBuf,
    /// The image of the manager, with its tag
    #[arg(long)]
    image: String,
}

fn main() -> Result<()> {
    let Arguments { dist, manager, image } = Arguments::parse();
    let manager = Manager { program: &manager, image: &image };
    let all = [
        install::files(manager)?,
        clusterctl::files(manager)?,
        charts::files(manager)?,
        operator::files(manager)?,
        plug_in::files(&dist)?,
    ];
    all.iter().try_for_each(|files| files.write(&dist))
}
