//! Reads and replaces manifests, in the encodings that kubectl reads.

use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use encoding_rs::{Encoding, UTF_8, UTF_16LE};
use tempfile::NamedTempFile;

pub struct Manifest {
    /// UTF-8 without a byte order mark. kubectl tolerates other bytes, such as a comment in Latin-1, so they stay.
    pub text: Vec<u8>,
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
        let Some((encoding, mark)) = Encoding::for_bom(&bytes) else {
            return Ok(Self { text: bytes, marked: None });
        };
        let mut text = bytes.split_off(mark);
        if encoding != UTF_8 {
            let decoded = encoding.decode_without_bom_handling_and_without_replacement(&text);
            text = decoded.context("it is not valid UTF-16; save it as UTF-8")?.into_owned().into();
        }
        Ok(Self { text, marked: Some(encoding) })
    }

    /// Writes this text beside the file, in its encoding. So a full disk or a crash leaves the former file.
    pub fn prepare(&self, file: &Path, text: &[u8]) -> Result<(NamedTempFile, PathBuf)> {
        let (file, former) = (file.canonicalize()?, file.metadata()?);
        ensure!(former.is_file(), "it is not a regular file; leave out --in-place");
        let mut bytes = [if self.marked.is_some() { "\u{feff}".as_bytes() } else { &[] }, text].concat();
        if let Some(encoding) = self.marked.filter(|it| *it != UTF_8) {
            let unit = if encoding == UTF_16LE { u16::to_le_bytes } else { u16::to_be_bytes };
            bytes = str::from_utf8(&bytes)?.encode_utf16().flat_map(unit).collect();
        }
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
