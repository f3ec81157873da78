//! The format of `openssl enc`, for hosts, which have neither this program nor `age`.
//!
//! It is not authenticated, so a host compares the checksum before it decrypts.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::num::NonZeroU32;
use std::path::Path;

use aws_lc_rs::cipher::{AES_256, EncryptionContext, StreamingEncryptingKey, UnboundCipherKey};
use aws_lc_rs::error::Unspecified;
use aws_lc_rs::{pbkdf2, rand};
use snapshot_format::{Cause, Failure, Hidden, Report};

use crate::Result;
use crate::disk::{At as _, CHUNK, Measured};

/// The default of `-pbkdf2`.
const ITERATIONS: u32 = 10_000;

pub fn encrypt(from: &Path, passphrase: &Hidden, to: &Path) -> Result<Report> {
    let failed = |Unspecified| Failure::new(Cause::Unexpected, "cannot encrypt the copy");
    let mut salt = [0; 8];
    rand::fill(&mut salt).map_err(failed)?;
    let mut cipher = cipher(passphrase, &salt).map_err(failed)?;
    let (mut input, mut output) = (File::open(from).at(from)?, Measured::new(File::create(to).at(to)?));
    output.write_all([*b"Salted__", salt].as_flattened()).at(to)?;
    let (mut plain, mut encrypted) = (vec![0; CHUNK], vec![0; CHUNK + AES_256.block_len()]);
    while let count @ 1.. = input.read(&mut plain).at(from)? {
        output.write_all(cipher.update(&plain[..count], &mut encrypted).map_err(failed)?.written()).at(to)?;
    }
    output.write_all(cipher.finish(&mut encrypted).map_err(failed)?.1.written()).at(to)?;
    Ok(output.report())
}

fn cipher(passphrase: &Hidden, salt: &[u8]) -> std::result::Result<StreamingEncryptingKey, Unspecified> {
    let iterations = NonZeroU32::new(ITERATIONS).ok_or(Unspecified)?;
    let mut derived = [0; 48];
    pbkdf2::derive(
        pbkdf2::PBKDF2_HMAC_SHA256,
        iterations,
        salt,
        passphrase.expose().as_bytes(),
        &mut derived,
    );
    let (key, counter) = derived.split_at(32);
    StreamingEncryptingKey::less_safe_ctr(
        UnboundCipherKey::new(&AES_256, key)?,
        EncryptionContext::Iv128(counter.try_into()?),
    )
}
