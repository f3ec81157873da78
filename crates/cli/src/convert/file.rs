//! Reads and replaces manifests, in the encodings that kubectl reads.

use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};
use encoding_rs::{Encoding, UTF_8, UTF_16LE};
use tempfile::NamedTempFile;

pub struct Manifest {
    pub text: String,
    /// The first line in which letters were replaced, as kubectl does with those of Latin-1.
    garbled_line: Option<usize>,
    /// What the byte order mark of the file says.
    marked: Option<&'static Encoding>,
}

impl Manifest {
    pub fn read(file: &Path) -> Result<Self> {
        let mut bytes = Vec::new();
        if file == "-" {
            std::io::stdin().read_to_end(&mut bytes)?;
        } else {
            bytes = std::fs::read(file)?;
        }
        let (text, _, is_garbled) = UTF_8.decode(&bytes);
        let garbled_line =
            text.lines().position(|line| is_garbled && line.contains(char::REPLACEMENT_CHARACTER));
        let marked = Encoding::for_bom(&bytes).map(|(encoding, _)| encoding);
        Ok(Self { text: text.into_owned(), garbled_line: garbled_line.map(|index| index + 1), marked })
    }

    fn loss(&self) -> Option<String> {
        Some(format!(
            "line {} has letters that are not UTF-8, which are lost; save the file as UTF-8",
            self.garbled_line?
        ))
    }

    pub fn warn_of_loss(&self, file: &Path) {
        if let Some(loss) = self.loss() {
            crate::output::note(&format!("Warning: {}: {loss}.", file.display()));
        }
    }

    /// Writes this text beside the file, in its encoding. So a full disk or a crash leaves the former file.
    pub fn prepare(&self, file: &Path, text: &str) -> Result<(NamedTempFile, PathBuf)> {
        let (file, former) = (file.canonicalize()?, file.metadata()?);
        ensure!(former.is_file(), "it is not a regular file; leave out --in-place");
        if let Some(loss) = self.loss() {
            bail!(loss);
        }
        let text = if self.marked.is_some() { format!("\u{feff}{text}") } else { text.to_owned() };
        // encoding_rs writes no UTF-16.
        let bytes = match self.marked.filter(|it| *it != UTF_8) {
            Some(it) if it == UTF_16LE => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            Some(_) => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            None => text.into_bytes(),
        };
        let mut new = NamedTempFile::new_in(file.parent().unwrap_or(&file))?;
        new.write_all(&bytes)?;
        #[cfg(unix)]
        {
            use std::os::unix::fs::{MetadataExt as _, fchown};
            // Under sudo, the owner would lose the file. Other users may not give it away, and need not.
            let _ = fchown(new.as_file(), Some(former.uid()), Some(former.gid()));
        }
        new.as_file().set_permissions(former.permissions())?;
        new.as_file().sync_all()?;
        Ok((new, file))
    }
}
