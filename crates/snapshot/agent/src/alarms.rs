//! Clears the alarms in a restored etcd database. With one, the new member would refuse writes and never get Ready.
//!
//! etcdutl keeps them, and only a server can disarm them, which would also upgrade the data beyond what k0s's etcd reads.
//! So the bucket `alarm` is emptied in the bbolt file. It is stored inside the root page, which has no checksum.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use crate::Result;
use crate::disk::At as _;

/// The size of a page header, of an element of a leaf, and of a bucket header.
const HEADER: u64 = 16;
const MAGIC_AND_VERSION: u64 = 0x2_ED0C_DAED;
const BRANCH: u64 = 1;
const LEAF: u64 = 2;
/// Offsets in a page header.
const FLAGS: u64 = 8;
const COUNT: u64 = 10;
/// Offsets in a meta page.
const PAGE_SIZE: u64 = 24;
const ROOT: u64 = 32;
const TRANSACTION: u64 = 64;

/// A file with another layout stays as it is.
pub fn clear(database: &Path) -> Result<()> {
    let file = File::options().read(true).write(true).open(database).at(database)?;
    if let Some(page) = alarm_page(&file) {
        return file.write_all_at(&[0, 0], page + COUNT).at(database);
    }
    eprintln!("cannot find the alarms in the database; if etcd refuses writes, run: etcdctl alarm disarm");
    Ok(())
}

fn alarm_page(file: &File) -> Option<u64> {
    let number = |at: u64, size: usize| {
        let mut bytes = [0; 8];
        file.read_exact_at(&mut bytes[..size], at).ok().map(|()| u64::from_le_bytes(bytes))
    };
    let page_size = number(PAGE_SIZE, 4)?;
    let metas = [0, page_size].into_iter().filter(|meta| number(meta + HEADER, 8) == Some(MAGIC_AND_VERSION));
    let meta = metas.max_by_key(|meta| number(meta + TRANSACTION, 8))?;
    let page_at = |at: u64| number(at, 8)?.checked_mul(page_size).filter(|page| number(*page, 8).is_some());
    // The bucket comes first in the alphabet.
    let mut page = page_at(meta + ROOT)?;
    if number(page + FLAGS, 2)? == BRANCH {
        page = page_at(page + HEADER + 8)?;
    }
    let element = page + HEADER;
    let (key, key_size) = (element + number(element + 4, 4)?, number(element + 8, 4)?);
    let is_alarm = key_size == 5 && number(key, 5)?.to_le_bytes().starts_with(b"alarm");
    let (is_inline, inner) = (number(key + key_size, 8)? == 0, key + key_size + HEADER);
    let are_leaves = [page, inner].iter().all(|it| number(it + FLAGS, 2) == Some(LEAF));
    (is_alarm && is_inline && are_leaves).then_some(inner)
}
