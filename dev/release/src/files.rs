//! Files in memory, which become a folder or an archive.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use flate2::Compression;
use flate2::write::GzEncoder;
use sha2::{Digest as _, Sha256};

/// Contents by relative path.
#[derive(Clone, Debug, Default)]
pub struct Files(BTreeMap<String, Vec<u8>>);

impl Files {
    /// All files in a folder and below it.
    pub fn read(folder: &Path) -> Result<Self> {
        let mut all = Self::default();
        for entry in fs::read_dir(folder).with_context(|| folder.display().to_string())? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if entry.path().is_dir() {
                all.extend(Self::read(&entry.path())?.below(&name));
            } else {
                all.copy(&name, &entry.path())?;
            }
        }
        Ok(all)
    }

    pub fn add(&mut self, name: &str, content: impl Into<Vec<u8>>) {
        self.0.insert(name.to_owned(), content.into());
    }

    /// Adds a file of this computer.
    pub fn copy(&mut self, name: &str, from: &Path) -> Result<()> {
        self.add(name, fs::read(from).with_context(|| from.display().to_string())?);
        Ok(())
    }

    /// Adds all of them.
    pub fn extend(&mut self, others: Self) {
        self.0.extend(others.0);
    }

    /// The content of one.
    pub fn get(&self, name: &str) -> Result<&[u8]> {
        self.0.get(name).map(Vec::as_slice).with_context(|| format!("there is no file {name}"))
    }

    /// These files, moved into a folder.
    #[must_use]
    pub fn below(self, folder: &str) -> Self {
        Self(self.0.into_iter().map(|(name, content)| (format!("{folder}/{name}"), content)).collect())
    }

    /// The files that are not in a folder.
    #[must_use]
    pub fn top_level(mut self) -> Self {
        self.0.retain(|name, _| !name.contains('/'));
        self
    }

    /// Writes them into a folder.
    pub fn write(&self, folder: &Path) -> Result<()> {
        for (name, content) in &self.0 {
            let path = folder.join(name);
            fs::create_dir_all(path.parent().unwrap_or(folder))?;
            fs::write(&path, content).with_context(|| path.display().to_string())?;
        }
        Ok(())
    }

    /// A compressed tar archive without times and owners, in which these files are executable.
    pub fn archive(&self, programs: &[&str]) -> Result<Vec<u8>> {
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
        for (name, content) in &self.0 {
            let mut header = tar::Header::new_ustar();
            header.set_size(content.len().try_into()?);
            header.set_mode(if programs.contains(&name.as_str()) { 0o755 } else { 0o644 });
            header.set_uid(0);
            header.set_gid(0);
            archive.append_data(&mut header, name, content.as_slice())?;
        }
        Ok(archive.into_inner()?.finish()?)
    }
}

pub fn sha256(content: &[u8]) -> String {
    hex::encode(Sha256::digest(content))
}
