//! The script in `images/k0s`, on tiny executables with the layout of k0s.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, reason = "a test")]

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::time::{Duration, SystemTime};

use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../images/k0s/unpack.sh");
const CONTROL_PLANE: [&str; 5] =
    ["kine", "konnectivity-server", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
/// In place of k0s without its binaries.
const BARE: &[u8] = b"#!/bin/sh\nprintf '[%s]' \"$@\"\nexit 7\n";

fn binary(name: &str) -> Vec<u8> {
    format!("\x7fELF of {name}").into_bytes()
}

/// An archive whose offsets count from its own start, because k0s appends it with `cat`.
fn zip(names: &[&str], content: fn(&str) -> Vec<u8>) -> Vec<u8> {
    let long = |number: usize| u32::try_from(number).unwrap().to_le_bytes();
    let (mut files, mut directory) = (Vec::new(), Vec::new());
    for name in names {
        let (plain, mut crc) = (content(name), Crc::new());
        crc.update(&plain);
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::best());
        encoder.write_all(&plain).unwrap();
        let packed = encoder.finish().unwrap();
        // Version, flags, method and time; the checksum; the lengths.
        let fields = [crc.sum().to_le_bytes(), long(packed.len()), long(plain.len()), long(name.len())];
        let header = [&[0, 0, 0, 0, 8, 0, 0, 0, 0, 0], fields.as_flattened()].concat();
        let entry: [&[u8]; 5] = [b"PK\x01\x02\0\0", &header, &[0; 10], &long(files.len()), name.as_bytes()];
        directory.extend(entry.concat());
        files.extend([b"PK\x03\x04", &header[..], name.as_bytes(), &packed].concat());
    }
    let count = &long(names.len())[..2];
    let end: [&[u8]; 6] =
        [b"PK\x05\x06\0\0\0\0", count, count, &long(directory.len()), &long(files.len()), b"\0\0"];
    [files, directory, end.concat()].concat()
}

fn k0s() -> Vec<u8> {
    [BARE, &zip(&[&CONTROL_PLANE[..], &["kubelet"]].concat(), binary)].concat()
}

/// The root file system of an image.
struct Image(tempfile::TempDir);

impl Image {
    fn with(k0s: &[u8]) -> Self {
        let image = Self(tempfile::tempdir().unwrap());
        fs::create_dir_all(image.path("usr/local/bin")).unwrap();
        let mut file = File::create(image.path("usr/local/bin/k0s")).unwrap();
        file.write_all(k0s).unwrap();
        file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(1_234_567_891)).unwrap();
        image
    }

    fn path(&self, path: &str) -> PathBuf {
        self.0.path().join(path)
    }

    fn unpack(&self) -> Output {
        Command::new("sh")
            .args(["-c", r#"umask 077; sh "$0" "$1""#, SCRIPT])
            .arg(self.0.path())
            .output()
            .unwrap()
    }

    fn unpacked() -> Self {
        let image = Self::with(&k0s());
        let output = image.unpack();
        assert!(output.status.success(), "{output:?}");
        image
    }

    /// Runs the wrapper with its paths below this root. Another thread may fork while k0s is open, so `sh` reads it.
    fn run(&self, args: &[&str]) -> Output {
        let wrapper = fs::read_to_string(self.path("usr/local/sbin/k0s")).unwrap();
        let wrapper = wrapper.replace(" /", r#" "$PWD"/"#).replace("exec ", "exec sh ");
        Command::new("sh")
            .current_dir(self.0.path())
            .args(["-c", &wrapper, "k0s"])
            .args(args)
            .output()
            .unwrap()
    }

    fn refusal(&self) -> String {
        let output = self.unpack();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    }
}

#[test]
fn the_binaries_have_the_time_of_k0s_and_any_user_can_run_them() {
    let image = Image::unpacked();
    let metadata = |path: &str| fs::metadata(image.path(path)).unwrap();
    for (folder, name) in
        CONTROL_PLANE.map(|name| ("k0s", name)).into_iter().chain([("k0s-worker", "kubelet")])
    {
        let path = format!("usr/local/lib/{folder}/{name}");
        assert_eq!(fs::read(image.path(&path)).unwrap(), binary(name));
        assert_eq!(metadata(&path).modified().unwrap(), metadata("usr/local/bin/k0s").modified().unwrap());
        assert_eq!(metadata(&path).permissions().mode() & 0o7777, 0o755);
    }
    for path in ["usr/local/lib", "usr/local/lib/k0s", "usr/local/sbin", "usr/local/sbin/k0s"] {
        assert_eq!(metadata(path).permissions().mode() & 0o777, 0o755, "{path}");
    }
    assert_eq!(fs::read_dir(image.path("usr/local/lib/k0s")).unwrap().count(), CONTROL_PLANE.len());
    assert_eq!(fs::read(image.path("usr/local/bin/k0s")).unwrap(), k0s());
}

#[test]
fn a_controller_gets_links_in_place_of_the_binaries_that_a_volume_has() {
    let image = Image::unpacked();
    fs::create_dir_all(image.path("var/lib/k0s/bin")).unwrap();
    fs::write(image.path("var/lib/k0s/bin/kube-apiserver"), "of the former version").unwrap();
    for _start in 0..2 {
        let output = image.run(&["controller", "two words", "$HOME"]);
        assert_eq!(output.stdout, b"[controller][two words][$HOME]");
        assert_eq!((output.status.code(), &output.stderr[..]), (Some(7), &b""[..]));
        for name in CONTROL_PLANE {
            let link = image.path(&format!("var/lib/k0s/bin/{name}"));
            assert!(link.is_symlink(), "{name}");
            assert_eq!(fs::read(link).unwrap(), binary(name));
        }
    }
}

#[test]
fn workers_and_other_commands_are_passed_on_untouched() {
    let image = Image::unpacked();
    for (args, printed) in
        [(&["worker"][..], "[worker]"), (&["logs", "controller"], "[logs][controller]"), (&[], "[]")]
    {
        assert_eq!(image.run(args).stdout, printed.as_bytes());
    }
    assert!(!image.path("var").exists());
}

#[test]
fn k0s_starts_with_a_warning_if_the_links_cannot_be_made() {
    let image = Image::unpacked();
    fs::write(image.path("var"), "no directory").unwrap();
    let output = image.run(&["controller"]);
    assert_eq!(output.stdout, b"[controller]");
    assert!(String::from_utf8_lossy(&output.stderr).contains("k0s unpacks a copy of its own"), "{output:?}");
}

#[test]
fn a_layout_that_is_not_understood_fails_the_build_with_its_cause() {
    let flipped = |at: usize| {
        let mut bytes = k0s();
        bytes[at] ^= 0x55;
        bytes
    };
    let (first_content, directory_offset) = (BARE.len() + 30 + CONTROL_PLANE[0].len(), k0s().len() - 6);
    for (k0s, cause) in [
        (Vec::new(), "does not end with a ZIP archive"),
        (BARE.to_vec(), "does not end with a ZIP archive"),
        // Up to 1.35, k0s has one gzip stream after another.
        (
            [BARE, b"\x1f\x8b\x08\0\0\0\0\0\0\xff\x03\0\0\0\0\0\0\0\0\0"].concat(),
            "does not end with a ZIP archive",
        ),
        ([&k0s()[..], b"a signature"].concat(), "does not end with a ZIP archive"),
        (flipped(directory_offset), "does not begin where"),
        (flipped(directory_offset + 3), "does not begin where"),
        (flipped(first_content + 3), "kine is missing or damaged"),
        ([BARE, &zip(&CONTROL_PLANE[..4], binary)].concat(), "kube-scheduler is missing or damaged"),
        ([BARE, &zip(&CONTROL_PLANE, |_| b"text".to_vec())].concat(), "has no executable kube-apiserver"),
    ] {
        let refusal = Image::with(&k0s).refusal();
        assert!(refusal.contains(cause) && refusal.contains("k0s 1.36 or later"), "{cause}: {refusal}");
    }
    assert!(Image(tempfile::tempdir().unwrap()).refusal().contains("no such file"));
    assert!(Image::unpacked().refusal().contains("unpacked already"));
}
