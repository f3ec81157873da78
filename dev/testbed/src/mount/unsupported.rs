//! Other systems lack the mounts of Linux, but unit tests need the rest of this crate there.

use std::path::Path;

use anyhow::{Result, bail};

const REMEDY: &str = "the hosts and the cluster of the test bed need Linux; use a virtual machine";

pub fn overlay(_lower: &Path, _upper: &Path, _work: &Path, _target: &Path) -> Result<()> {
    bail!(REMEDY)
}

pub fn isolate(_folder: &Path) -> Result<()> {
    bail!(REMEDY)
}

pub fn detach(_point: &Path) -> Result<()> {
    bail!(REMEDY)
}
