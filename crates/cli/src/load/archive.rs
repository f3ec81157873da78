//! Opens archives, and refuses early what is plainly something else.

use std::fs::File;
use std::io::{BufReader, Cursor, IsTerminal as _, Read, Seek as _};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use super::compression::Compression;
use super::contents::{BLOCK, CUT_SHORT, DAMAGED, DOCKER_INDEX, NO_INDEX, OCI_INDEX, clean};
use super::headers::Allowance;
use super::progress::Meter;

/// A pipe that is silent for longer is checked later, so that the cluster starts while the image is being built.
const FIRST_BYTES: Duration = Duration::from_millis(500);

type Reader = Box<dyn Read + Send>;

pub struct Archive {
    pub(super) meter: Meter,
    source: Source,
}

enum Source {
    Checked(Reader),
    Silent(mpsc::Receiver<Result<Reader>>),
}

pub fn open(paths: &[PathBuf]) -> Result<Vec<Archive>> {
    let is_input = |path: &Path| path == Path::new("-");
    ensure!(
        paths.iter().filter(|it| is_input(it)).count() < 2,
        "standard input can be read only once; give - once, and the other archives as files"
    );
    let one = |path: &PathBuf| {
        if is_input(path) {
            Archive::from_input().context("cannot load standard input")
        } else {
            Archive::from_path(path).with_context(|| format!("cannot load {}", path.display()))
        }
    };
    paths.iter().map(one).collect()
}

impl Archive {
    fn from_input() -> Result<Self> {
        ensure!(!std::io::stdin().is_terminal(), "it is a terminal; pipe an archive into it, or name a file");
        Self::from_pipe("standard input".to_owned(), || Ok(std::io::stdin()))
    }

    fn from_path(path: &Path) -> Result<Self> {
        let (name, metadata) = (path.display().to_string(), path.metadata());
        let metadata = metadata.map_err(|error| {
            anyhow::anyhow!(
                "{error}; give the path of an archive, such as one from `docker save -o FILE IMAGE`"
            )
        })?;
        ensure!(!metadata.is_dir(), "it is a folder; pack an OCI layout with `tar -cf FILE -C FOLDER .`");
        if !metadata.is_file() {
            let path = path.to_owned();
            return Self::from_pipe(name, || Ok(File::open(path)?));
        }
        let mut file = File::open(path)?;
        skim(&mut file, metadata.len())?;
        let meter = Meter::new(name, Some(metadata.len()));
        Ok(Self { source: Source::Checked(as_tar(meter.count(file))?), meter })
    }

    /// Even opening a pipe may block.
    fn from_pipe<R: Read + Send + 'static>(
        name: String,
        open: impl FnOnce() -> Result<R> + Send + 'static,
    ) -> Result<Self> {
        let (meter, (sender, checked)) = (Meter::new(name, None), mpsc::channel());
        let counter = meter.clone();
        std::thread::spawn(move || drop(sender.send(open().and_then(|pipe| as_tar(counter.count(pipe))))));
        let source = match checked.recv_timeout(FIRST_BYTES) {
            Ok(tar) => Source::Checked(tar?),
            Err(_) => Source::Silent(checked),
        };
        Ok(Self { meter, source })
    }

    /// The uncompressed bytes. Blocks until the first have arrived.
    pub(super) fn tar(self) -> Result<Reader> {
        match self.source {
            Source::Checked(tar) => Ok(tar),
            Source::Silent(checked) => checked.recv()?,
        }
    }
}

fn is_tar(start: &[u8]) -> bool {
    start.get(257..262) == Some(b"ustar")
}

fn first_block(reader: impl Read) -> std::io::Result<Vec<u8>> {
    let mut block = Vec::new();
    reader.take(BLOCK as u64).read_to_end(&mut block)?;
    Ok(block)
}

pub fn as_tar(raw: impl Read + Send + 'static) -> Result<Reader> {
    let mut rest: Reader = Box::new(BufReader::new(raw));
    let mut start = first_block(&mut rest)?;
    if let Some(compression) = Compression::of(&start).filter(|_| !is_tar(&start)) {
        rest = Box::new(compression.decode(Box::new(BufReader::new(Cursor::new(start).chain(rest))))?);
        start = first_block(&mut rest).context(DAMAGED)?;
    }
    ensure!(!start.is_empty(), "it is empty; check the command that wrote it");
    ensure!(
        is_tar(&start),
        "it is not an image archive; write one with `docker save`, or export an OCI archive"
    );
    Ok(Box::new(Cursor::new(start).chain(rest)))
}

/// Checks the headers of an uncompressed file, which takes no time.
fn skim(file: &mut File, length: u64) -> Result<()> {
    if is_tar(&first_block(&mut *file)?) {
        file.rewind()?;
        let (mut has_index, allowance) = (false, Allowance::for_headers());
        for entry in allowance.archive(&mut *file).entries_with_seek()? {
            let entry = allowance.check(entry)?;
            ensure!(
                entry.raw_file_position().saturating_add(entry.size()) <= length,
                "{DAMAGED}: {CUT_SHORT}"
            );
            has_index |=
                [OCI_INDEX, DOCKER_INDEX].contains(&&*clean(&String::from_utf8_lossy(&entry.path_bytes())));
        }
        ensure!(has_index, NO_INDEX);
    }
    Ok(file.rewind()?)
}
