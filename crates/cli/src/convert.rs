//! The command `convert`. It uses the conversion that the manager serves, and needs no cluster.

mod documents;
mod file;
mod objects;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};

use crate::output;
pub use file::Manifest;
pub use objects::unknown_fields;

#[derive(clap::Args)]
pub struct Options {
    /// YAML or JSON files; without one, or with -, standard input is read
    files: Vec<PathBuf>,
    /// Replace the files instead of printing them. Comments in converted documents are lost
    #[arg(long, short, requires = "files")]
    in_place: bool,
    /// Keep fields that v1beta1 does not have, instead of failing
    #[arg(long)]
    lenient: bool,
}

pub fn run(options: &Options) -> Result<()> {
    let input = [PathBuf::from("-")];
    let files = if options.files.is_empty() { &input[..] } else { &options.files };
    ensure!(!options.in_place || !files.contains(&input[0]), "--in-place cannot replace standard input");
    // An error in one file changes none.
    let (mut printed, mut replacements) = (Vec::new(), Vec::new());
    for file in files {
        let name = || file.display().to_string();
        let former = Manifest::read(file).with_context(name)?;
        let text = documents::convert(&former.text, options).with_context(name)?;
        if !options.in_place {
            former.warn_of_loss(file);
            printed.push(format!("{}\n", text.strip_suffix('\n').unwrap_or(&text)));
        } else if text != former.text {
            let (new, path) =
                former.prepare(file, &text).with_context(|| format!("cannot replace {}", name()))?;
            replacements.push((new.into_temp_path(), path));
        }
    }
    for (new, path) in replacements {
        new.persist(&path).with_context(|| format!("cannot replace {}", path.display()))?;
    }
    output::result(&printed.join("---\n"))
}
