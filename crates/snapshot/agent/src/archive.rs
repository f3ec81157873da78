//! The encrypted file.

use std::fs::File;
use std::io::{self, BufReader, ErrorKind, Read};
use std::path::Path;

use age::{DecryptError, Decryptor};
use snapshot_format::task::Stored;
use snapshot_format::{Cause, Failure, Report, encryptor};

use crate::Result;
use crate::disk::{self, At as _, CHUNK, Measured};

pub fn encrypt(from: &Path, recipients: &[String], to: &Path) -> Result<Report> {
    let mut output = encryptor(recipients)?.wrap_output(Measured::new(File::create(to).at(to)?)).at(to)?;
    io::copy(&mut disk::open(from)?, &mut output).at(to)?;
    Ok(output.finish().at(to)?.report())
}

/// Succeeds only if the download is exactly the file that was stored.
pub fn decrypt(download: impl Read, file: &Stored, to: &Path) -> Result<()> {
    let identity = file.key.identity()?;
    let mut input = Measured::new(download.take(file.size.saturating_add(1)));
    let mut output = File::create(to).at(to)?;
    let copied = Decryptor::new_buffered(BufReader::new(&mut input))
        .and_then(|header| header.decrypt(std::iter::once(&*identity as &dyn age::Identity)))
        .map(|plain| io::copy(&mut BufReader::with_capacity(CHUNK, plain), &mut output));
    let other_key = matches!(copied, Err(DecryptError::NoMatchingKeys));
    if other_key {
        // Only the checksum tells whether the key or the file is the wrong one. An error shows in `broken`.
        let _ = io::copy(&mut input, &mut io::sink());
    }
    if let Some(kind) = input.broken {
        return Err(Failure::new(Cause::StoreUnavailable, format!("the download broke off: {kind}")));
    }
    let found = input.report();
    let is_same = found.sha256 == file.sha256 && found.size == file.size;
    let (cause, detail) = match copied {
        Ok(Ok(_)) if is_same => return Ok(()),
        Ok(Err(error)) if !matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof) => {
            return Err(error).at(to);
        }
        _ if other_key && is_same => {
            (Cause::WrongKey, "the key in spec.stored.sealedKeys does not open the file")
        }
        _ if other_key => (Cause::Foreign, "the file in the bucket belongs to another snapshot"),
        _ => (
            Cause::Damaged,
            "the file in the bucket is damaged: it does not match spec.stored.sha256 and size",
        ),
    };
    Err(Failure::new(cause, detail))
}
