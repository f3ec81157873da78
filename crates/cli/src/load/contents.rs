//! Reads a tar archive once: passes its blobs on, checks their digests, and keeps the documents that describe images.

use std::collections::HashMap;
use std::io::{self, BufReader, Read};

use anyhow::{Context as _, Result, ensure};
use aws_lc_rs::digest;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::compression::Compression;
use super::headers::Allowance;

pub const OCI_INDEX: &str = "index.json";
pub const DOCKER_INDEX: &str = "manifest.json";
pub const BLOCK: usize = 512;

pub const DAMAGED: &str = "the archive is damaged and must be written again";
pub const CUT_SHORT: &str = "it ends in the middle of a file";
pub const NO_INDEX: &str = "it is not an image archive, or its end is missing: it has neither index.json nor manifest.json; \
                            write one with `docker save` (not `docker export`), or export an OCI archive";

/// Registries have the same limit for manifests.
const DOCUMENT_MIB: usize = 4;
/// These two constants limit the memory, and leave room for hundreds of images.
const ALL_DOCUMENTS_MIB: usize = 16;
const MOST_FILES: usize = 10_000;
/// Stays in the processor's cache between reading, hashing and sending.
const CHUNK: usize = 64 << 10;

#[derive(Default)]
pub struct Contents {
    files: HashMap<String, Blob>,
    links: HashMap<String, String>,
}

pub struct Blob {
    /// The blob's path in the archive that workers get.
    pub sent_as: String,
    pub digest: String,
    pub size: u64,
    pub is_compressed: bool,
    /// Empty unless it is an index, a manifest or the configuration of an image.
    pub document: Vec<u8>,
}

impl Contents {
    /// Writes a tar archive that has neither an index nor an end.
    pub fn pass_on(tar: impl Read, mut write: impl FnMut(&[u8]) -> io::Result<()>) -> Result<Self> {
        let allowance = Allowance::for_headers();
        let (mut archive, mut contents, mut kept) = (allowance.archive(tar), Self::default(), 0);
        // containerd would resume an interrupted file of the same name, whatever that contained.
        let prefix = reconcile::clock::seed();
        for (number, entry) in archive.entries()?.enumerate() {
            ensure!(
                number < MOST_FILES,
                "it has more than {MOST_FILES} files; save fewer images in each archive"
            );
            let entry = allowance.check(entry)?;
            let (path, type_) =
                (clean(&String::from_utf8_lossy(&entry.path_bytes())), entry.header().entry_type());
            if type_.is_file() {
                allowance.add(entry.size());
                let mut blob = Blob::pass_on(entry, format!("{prefix:x}-{number}"), &mut write)?;
                ensure!(
                    digest_in(&path).is_none_or(|it| blob.digest.ends_with(it)),
                    "{DAMAGED}: {path} does not match its digest"
                );
                if path != OCI_INDEX && path != DOCKER_INDEX && !describes_image(&blob.document) {
                    blob.document = Vec::new();
                }
                kept += blob.document.len();
                ensure!(
                    kept <= ALL_DOCUMENTS_MIB << 20,
                    "it has more than {ALL_DOCUMENTS_MIB} MiB of manifests; save fewer images in each archive"
                );
                contents.files.insert(path, blob);
            } else if let Some(target) = entry.link_name_bytes() {
                let folder = if type_.is_symlink() { format!("{path}/..") } else { String::new() };
                contents.links.insert(path, clean(&format!("{folder}/{}", String::from_utf8_lossy(&target))));
            }
        }
        // Reading to the end also verifies the checksum of the compression, and spares the writer of a pipe an error.
        for byte in BufReader::new(archive.into_inner().reader).bytes() {
            ensure!(
                byte.context(DAMAGED)? == 0,
                "{DAMAGED}: data follows its end, as if archives were concatenated"
            );
        }
        Ok(contents)
    }

    pub fn file(&self, path: &str) -> Result<&Blob> {
        let path = clean(path);
        self.files
            .get(self.links.get(&path).unwrap_or(&path))
            .with_context(|| format!("{DAMAGED}: it lacks {path}"))
    }

    pub fn json(&self, path: &str) -> Result<Value> {
        let blob = self.file(path)?;
        ensure!(
            blob.size <= (DOCUMENT_MIB << 20) as u64,
            "{path} is larger than the limit of {DOCUMENT_MIB} MiB"
        );
        serde_json::from_slice(&blob.document)
            .ok()
            .with_context(|| format!("{DAMAGED}: {path} describes no image"))
    }
}

impl Blob {
    fn pass_on(
        mut entry: tar::Entry<impl Read>,
        sent_as: String,
        write: &mut impl FnMut(&[u8]) -> io::Result<()>,
    ) -> Result<Self> {
        let size = entry.size();
        write(header(&sent_as, size)?.as_bytes())?;
        let (mut hash, mut buffer) = (digest::Context::new(&digest::SHA256), vec![0; CHUNK]);
        let (mut left, mut document, mut is_compressed) = (size, Vec::new(), false);
        while left > 0 {
            let length = usize::try_from(left).unwrap_or(CHUNK).min(CHUNK);
            let chunk = &mut buffer[..length];
            let read = entry.read_exact(chunk);
            ensure!(
                !matches!(&read, Err(it) if it.kind() == io::ErrorKind::UnexpectedEof),
                "{DAMAGED}: {CUT_SHORT}"
            );
            read.context(DAMAGED)?;
            is_compressed |= left == size && Compression::of(chunk).is_some();
            hash.update(chunk);
            if size <= (DOCUMENT_MIB << 20) as u64 {
                document.extend_from_slice(chunk);
            }
            left -= length as u64;
            let padded = length.next_multiple_of(BLOCK);
            buffer[length..padded].fill(0);
            write(&buffer[..padded])?;
        }
        Ok(Self {
            sent_as,
            digest: format!("sha256:{}", hex::encode(hash.finish())),
            size,
            is_compressed,
            document,
        })
    }
}

pub fn header(path: &str, size: u64) -> io::Result<tar::Header> {
    let mut header = tar::Header::new_gnu();
    header.set_path(path)?;
    header.set_entry_type(tar::EntryType::Regular);
    header.set_size(size);
    header.set_cksum();
    Ok(header)
}

/// Attestations are JSON too, and can be large.
#[allow(clippy::zero_sized_map_values)] // a set cannot be read from a JSON object
fn describes_image(bytes: &[u8]) -> bool {
    serde_json::from_slice::<HashMap<String, IgnoredAny>>(bytes)
        .is_ok_and(|fields| fields.contains_key("schemaVersion") || fields.contains_key("rootfs"))
}

/// OCI layouts, Docker and crane each have a way to name a file after its SHA-256.
fn digest_in(path: &str) -> Option<&str> {
    let name = path.trim_start_matches("blobs/sha256/").trim_start_matches("sha256:");
    Some(name.trim_end_matches(".json").trim_end_matches(".tar.gz")).filter(|it| is_sha256(it))
}

pub fn is_sha256(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f'))
}

/// A path without `.` and `..`. It is only a key, as nothing is written to disk.
pub fn clean(path: &str) -> String {
    let mut parts = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => parts.truncate(parts.len().saturating_sub(1)),
            name => parts.push(name),
        }
    }
    parts.join("/")
}
