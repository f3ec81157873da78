//! Files, their checksums, and what their errors mean.

use std::fs::File;
use std::io::{self, BufReader, ErrorKind, Read, Write};
use std::path::Path;

use aws_lc_rs::digest::{self, Digest};
use snapshot_format::{Cause, Failure, MAX_SIZE, Report};

use crate::Result;

/// The size of buffers.
pub const CHUNK: usize = 256 << 10;

pub trait At<T> {
    /// Names the file of an error.
    fn at(self, path: &Path) -> Result<T>;
}

impl<T, E: Into<io::Error>> At<T> for std::result::Result<T, E> {
    fn at(self, path: &Path) -> Result<T> {
        self.map_err(Into::into).map_err(|error: io::Error| {
            let cause = match error.kind() {
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Cause::ScratchFull,
                ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => Cause::VolumeNotWritable,
                _ => Cause::Unexpected,
            };
            Failure::new(cause, format!("{}: {error}", path.display()))
        })
    }
}

pub fn open(path: &Path) -> Result<BufReader<File>> {
    Ok(BufReader::with_capacity(CHUNK, File::open(path).at(path)?))
}

pub fn size(path: &Path) -> Result<u64> {
    Ok(path.metadata().at(path)?.len())
}

pub fn check_limit(size: u64) -> Result<()> {
    if size <= MAX_SIZE {
        return Ok(());
    }
    let detail =
        format!("the database has {} MiB, and the limit is {} MiB", size.div_ceil(1 << 20), MAX_SIZE >> 20);
    Err(Failure::new(Cause::TooLarge, detail))
}

/// The free bytes on the file system of a directory.
pub fn free(directory: &Path) -> Result<u64> {
    let space = nix::sys::statvfs::statvfs(directory).at(directory)?;
    Ok((u128::from(space.blocks_available()) * u128::from(space.fragment_size()))
        .try_into()
        .unwrap_or(u64::MAX))
}

/// Refuses a database whose two copies would fill the disk of this scratch file. On a controller that is etcd's own,
/// which needs room for its log.
pub fn check_room(size: u64, copy: &Path) -> Result<()> {
    check_limit(size)?;
    let (needed, free) = (2 * size + (128 << 20), free(copy.parent().unwrap_or(copy))?);
    let detail = format!("the Job needs {} MiB, and {} MiB are free", needed.div_ceil(1 << 20), free >> 20);
    if needed <= free { Ok(()) } else { Err(Failure::new(Cause::ScratchFull, detail)) }
}

/// Counts and hashes what passes through it.
pub struct Measured<T> {
    inner: T,
    hash: digest::Context,
    size: u64,
    /// How reading failed, which the decrypting reader would pass on as damage.
    pub broken: Option<ErrorKind>,
}

impl<T> Measured<T> {
    pub fn new(inner: T) -> Self {
        Self { inner, hash: digest::Context::new(&digest::SHA256), size: 0, broken: None }
    }

    pub fn sha256(self) -> Digest {
        self.hash.finish()
    }

    pub fn report(self) -> Report {
        Report { size: self.size, sha256: hex::encode(self.sha256()), etcd_version: None }
    }

    fn add(&mut self, bytes: &[u8]) -> usize {
        self.hash.update(bytes);
        self.size += bytes.len() as u64;
        bytes.len()
    }
}

impl<T: Read> Read for Measured<T> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer).inspect_err(|error| self.broken = Some(error.kind()))?;
        Ok(self.add(&buffer[..count]))
    }
}

impl<T: Write> Write for Measured<T> {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        let count = self.inner.write(buffer)?;
        Ok(self.add(&buffer[..count]))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}
