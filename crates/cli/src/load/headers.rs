//! A limit on what the tar library reads between files. It keeps a file name in memory, however long that is.

use std::cell::Cell;
use std::io::{self, Read, Seek, SeekFrom};

use anyhow::{Context as _, Result, ensure};

use super::contents::DAMAGED;

/// Three times what the most files need, each with an extended header.
const HEADERS_MIB: u64 = 64;

/// The bytes that may still be read.
pub struct Allowance(Cell<u64>);

pub struct Limited<'a, R> {
    pub reader: R,
    left: &'a Cell<u64>,
}

impl Allowance {
    pub fn for_headers() -> Self {
        Self(Cell::new(HEADERS_MIB << 20))
    }

    pub fn archive<R: Read>(&self, reader: R) -> tar::Archive<Limited<'_, R>> {
        tar::Archive::new(Limited { reader, left: &self.0 })
    }

    /// The next entry, unless its header is damaged or exceeds the limit.
    pub fn check<T>(&self, entry: io::Result<T>) -> Result<T> {
        ensure!(
            entry.is_ok() || self.0.get() > 0,
            "its file names and headers exceed the limit of {HEADERS_MIB} MiB; write it again with `docker save`"
        );
        entry.context(DAMAGED)
    }

    /// Allows for the contents of a file.
    pub fn add(&self, size: u64) {
        self.0.set(self.0.get().saturating_add(size));
    }
}

impl<R: Read> Read for Limited<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.left.get() == 0 {
            return Err(io::ErrorKind::QuotaExceeded.into());
        }
        let length = (&mut self.reader).take(self.left.get()).read(buffer)?;
        self.left.set(self.left.get() - length as u64);
        Ok(length)
    }
}

impl<R: Seek> Seek for Limited<'_, R> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.reader.seek(position)
    }
}
