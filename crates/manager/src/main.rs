//! The program `manager`, which contains all controllers and, under a second name, the runtime extension.

use std::path::Path;
use std::process::ExitCode;

use clap::Parser;
use manager::flags::{CommandLine, Print};
use manager::{bundle, extension, operator_flags};

fn main() -> ExitCode {
    let is_extension =
        std::env::args_os().next().is_some_and(|name| Path::new(&name).ends_with(extension::PROGRAM));
    let result = if is_extension { extension::run(&extension::Flags::of_process()) } else { as_manager() };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("manager: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn as_manager() -> anyhow::Result<()> {
    let line = CommandLine::parse_from(std::env::args_os().map(operator_flags::with_fixed_name));
    match &line.print {
        Some(Print::Version) => {
            print(&format!("{}\n", env!("CARGO_PKG_VERSION")));
            Ok(())
        }
        Some(Print::Images) => {
            print(&(bundle::default_images().join("\n") + "\n"));
            Ok(())
        }
        Some(Print::Crds) => bundle::crds().map(|text| print(&text)),
        Some(Print::Bundle { name, image }) => bundle::named(name, image).map(|text| print(&text)),
        None => manager::run(&line.flags),
    }
}

#[allow(clippy::print_stdout)] // what these subcommands are for
fn print(text: &str) {
    print!("{text}");
}
