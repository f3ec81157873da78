//! Tests of downloads, from a file server that can misbehave.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use tempfile::TempDir;
use tools::download::{Downloader, Limits, Outcome, Published};
use tools::pages::{Behaviour, serve};

const CONTENT: &[u8] = b"#!/bin/sh\necho downloaded\n";

/// A release page with one program, and a path for the download.
struct Setup {
    folder: TempDir,
    file: Published,
    target: PathBuf,
}

impl Setup {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let page = folder.path().join("pages/example.org/v1");
        fs::create_dir_all(&page).unwrap();
        fs::write(page.join("program"), CONTENT).unwrap();
        let sum = Command::new("sha256sum").arg("program").current_dir(&page).output().unwrap().stdout;
        fs::write(page.join("sums"), sum).unwrap();
        let official = |name: &str| format!("https://example.org/v1/{name}");
        let file = Published { url: official("program"), sums: Some(official("sums")) };
        let target = folder.path().join("cache/program");
        Self { folder, file, target }
    }

    fn page(&self, name: &str) -> PathBuf {
        self.folder.path().join("pages/example.org/v1").join(name)
    }

    fn pins(&self) -> PathBuf {
        self.folder.path().join("checksums.txt")
    }

    fn from(&self, behaviour: impl Fn(&str) -> Behaviour + Send + Sync + 'static) -> Downloader {
        let url = serve(&self.folder.path().join("pages"), behaviour).unwrap();
        Downloader::of_mirror(&url, &self.pins(), Limits { first_answer: 2, silence: 2, tries: 3 })
    }

    fn get(&self, behaviour: Behaviour) -> anyhow::Result<Outcome> {
        let behaviour = move |path: &str| if path.ends_with("sums") { Behaviour::Answer } else { behaviour };
        self.from(behaviour).get(&self.file, &self.target)
    }

    fn nothing_is_kept(&self) -> bool {
        fs::read_dir(self.target.parent().unwrap()).map_or(true, |mut entries| entries.next().is_none())
    }
}

#[test]
fn a_program_with_the_right_checksum_can_be_executed() {
    let setup = Setup::new();
    assert_eq!(setup.get(Behaviour::Answer).unwrap(), Outcome::Done);
    assert_eq!(Command::new(&setup.target).output().unwrap().stdout, b"downloaded\n");
}

#[test]
fn a_wrong_checksum_is_an_error_that_names_the_file_and_both_checksums() {
    let setup = Setup::new();
    let right = fs::read_to_string(setup.page("sums")).unwrap()[..64].to_owned();
    fs::write(setup.page("program"), "something else").unwrap();
    let found = Command::new("sha256sum").arg(setup.page("program")).output().unwrap().stdout;
    let found = String::from_utf8(found).unwrap()[..64].to_owned();
    let error = setup.get(Behaviour::Answer).unwrap_err().to_string();
    for part in ["example.org/v1/program", &right, &found] {
        assert!(error.contains(part), "{part} is not in: {error}");
    }
    assert!(setup.nothing_is_kept());
}

#[test]
fn a_pinned_checksum_overrides_the_published_one() {
    let setup = Setup::new();
    fs::write(setup.pins(), format!("{}  {}\n", "0".repeat(64), setup.file.url)).unwrap();
    let error = setup.get(Behaviour::Answer).unwrap_err().to_string();
    assert!(error.contains("checksums.txt") && error.contains(&"0".repeat(64)), "{error}");
}

#[test]
fn an_interrupted_download_is_resumed_where_it_ended() {
    let setup = Setup::new();
    let tries = Arc::new(AtomicU32::new(0));
    let observed = tries.clone();
    // The first request only checks whether the server can be reached.
    let downloader = setup.from(move |path| {
        let early = path.ends_with("program") && observed.fetch_add(1, Ordering::SeqCst) < 2;
        if early { Behaviour::CutOff(10) } else { Behaviour::Answer }
    });
    assert_eq!(downloader.get(&setup.file, &setup.target).unwrap(), Outcome::Done);
    assert_eq!(fs::read(&setup.target).unwrap(), CONTENT);
    assert_eq!(tries.load(Ordering::SeqCst), 3);
}

#[test]
fn a_download_that_is_never_completed_is_an_error_and_is_resumed_in_the_next_run() {
    let setup = Setup::new();
    let error = setup.get(Behaviour::CutOff(5)).unwrap_err().to_string();
    assert!(error.contains("cannot download") && error.contains("/v1/program"), "{error}");
    // Now the first five bytes on the server are wrong. They are not requested again.
    let mut rest = vec![b'x'; 5];
    rest.extend(&CONTENT[5..]);
    fs::write(setup.page("program"), rest).unwrap();
    assert_eq!(setup.get(Behaviour::Answer).unwrap(), Outcome::Done);
    assert_eq!(fs::read(&setup.target).unwrap(), CONTENT);
}

#[test]
fn a_file_without_a_checksum_is_not_downloaded() {
    let setup = Setup::new();
    fs::remove_file(setup.page("sums")).unwrap();
    let Outcome::Unavailable(why) = setup.get(Behaviour::Answer).unwrap() else {
        unreachable!("it was downloaded")
    };
    assert!(why.contains("no checksum") && why.contains("/v1/program"), "{why}");
    assert!(setup.nothing_is_kept());
}

#[test]
fn a_published_file_that_is_missing_is_an_error() {
    let setup = Setup::new();
    fs::remove_file(setup.page("program")).unwrap();
    let error = setup.get(Behaviour::Answer).unwrap_err().to_string();
    assert!(error.contains("404"), "{error}");
}

#[test]
fn a_server_that_does_not_answer_counts_as_unreachable_and_is_asked_once() {
    let setup = Setup::new();
    let asked = Arc::new(AtomicU32::new(0));
    let observed = asked.clone();
    let downloader = setup.from(move |_| {
        observed.fetch_add(1, Ordering::SeqCst);
        Behaviour::NoAnswer
    });
    for _ in 0..2 {
        let Outcome::Unavailable(why) = downloader.get(&setup.file, &setup.target).unwrap() else {
            unreachable!("the server does not answer")
        };
        assert!(why.contains("cannot be reached"), "{why}");
    }
    assert_eq!(asked.load(Ordering::SeqCst), 1);
}
