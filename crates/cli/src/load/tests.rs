//! What workers receive for an archive, and what is refused.

use std::collections::BTreeMap;
use std::io::{Cursor, Read as _, Write as _};

use anyhow::Result;
use aws_lc_rs::digest::{SHA256, digest};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::reference::in_full;
use super::{archive, compression, contents, exec, open, send, workers};

const AMD: &str = "linux/amd64";
const LAYER: &[u8] = b"the files of a layer";
const APP: &str = "docker.io/library/app:1";

fn sha(bytes: &[u8]) -> String {
    hex::encode(digest(&SHA256, bytes))
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn config(architecture: &str, layer: &[u8]) -> Vec<u8> {
    let (architecture, variant) = architecture.split_once('/').unwrap_or((architecture, ""));
    let rootfs = json!({"diff_ids": [format!("sha256:{}", sha(layer))]});
    json!({"os": "linux", "architecture": architecture, "variant": variant, "rootfs": rootfs})
        .to_string()
        .into()
}

#[derive(Clone, Debug, Default)]
struct Files(BTreeMap<String, Vec<u8>>);

impl Files {
    fn with(mut self, path: &str, bytes: impl Into<Vec<u8>>) -> Self {
        self.0.insert(path.to_owned(), bytes.into());
        self
    }

    fn blob(&mut self, type_: &str, bytes: &[u8]) -> Value {
        self.0.insert(format!("blobs/sha256/{}", sha(bytes)), bytes.to_vec());
        let type_ = format!("application/vnd.oci.image.{type_}");
        json!({"mediaType": type_, "digest": format!("sha256:{}", sha(bytes)), "size": bytes.len()})
    }

    fn image(&mut self, architecture: &str, layer: &[u8]) -> Value {
        let config = self.blob("config.v1+json", &config(architecture, layer));
        let manifest =
            json!({"schemaVersion": 2, "config": config, "layers": [self.blob("layer.v1.tar", layer)]});
        self.blob("manifest.v1+json", manifest.to_string().as_bytes())
    }

    fn named(self, mut top: Value, name: &str) -> Self {
        top["annotations"] = json!({"org.opencontainers.image.ref.name": name});
        self.with("index.json", json!({"manifests": [top]}).to_string())
    }

    fn builder(&self) -> tar::Builder<Vec<u8>> {
        let mut tar = tar::Builder::new(Vec::new());
        for (path, bytes) in &self.0 {
            tar.append(&contents::header(path, bytes.len() as u64).unwrap(), &bytes[..]).unwrap();
        }
        tar
    }

    fn tar(&self) -> Vec<u8> {
        self.builder().into_inner().unwrap()
    }

    fn read(tar: &[u8]) -> Self {
        tar::Archive::new(tar).entries().unwrap().map_while(Result::ok).fold(
            Self::default(),
            |all, mut entry| {
                let mut bytes = Vec::new();
                entry.read_to_end(&mut bytes).unwrap();
                all.with(entry.path().unwrap().to_str().unwrap(), bytes)
            },
        )
    }

    fn json(&self, path: &str) -> Value {
        serde_json::from_slice(&self.0[path]).unwrap()
    }

    fn has(&self, bytes: &[u8]) -> bool {
        self.0.values().any(|it| it == bytes)
    }
}

fn oci(architecture: &str, name: &str, layer: &[u8]) -> Files {
    let mut files = Files::default();
    let top = files.image(architecture, layer);
    files.named(top, name)
}

/// Lacks the layer at `path`.
fn docker(architecture: &str, names: &[&str], path: &str) -> Files {
    let config = config(architecture, LAYER);
    let file = format!("{}.json", sha(&config));
    let index = json!([{"Config": file, "RepoTags": names, "Layers": [path]}]);
    Files::default().with(&file, config).with("manifest.json", index.to_string())
}

/// Also checks that no worker gets an index after an error.
fn received(archive: &[u8], platforms: &[&str]) -> Result<Vec<Files>> {
    let mut outputs: Vec<_> = platforms.iter().map(|it| ((*it).to_owned(), Vec::new())).collect();
    let sent = send(archive::as_tar(Cursor::new(archive.to_vec()))?, &mut outputs);
    let all: Vec<_> = outputs.iter().map(|(_, it)| Files::read(it)).collect();
    for files in &all {
        assert_eq!(["index.json", "manifest.json"].iter().any(|it| files.0.contains_key(*it)), sent.is_ok());
    }
    sent.map(|_| all)
}

#[track_caller]
fn assert_refused<T>(result: Result<T>, phrase: &str) {
    let error = format!("{:#}", result.err().expect(phrase));
    assert!(error.contains(phrase), "{error}");
}

#[test]
fn each_worker_gets_its_own_build_from_an_index_that_lacks_others() {
    let mut files = Files::default();
    let [fast, amd, arm] = ["amd64/v3", "amd64", "arm64/v8"].map(|it| files.image(it, LAYER));
    let index =
        json!({"schemaVersion": 2, "manifests": [Files::default().image("s390x", LAYER), fast, amd, arm]});
    let top = files.blob("index.v1+json", index.to_string().as_bytes());
    let tar = files.named(top, "app:1").tar();
    for (files, mut expected) in received(&tar, &[AMD, "linux/arm64"]).unwrap().iter().zip([amd, arm]) {
        expected["annotations"] = json!({"io.containerd.image.name": APP});
        assert_eq!(files.json("index.json")["manifests"], json!([expected]));
    }
    assert_refused(received(&tar, &[AMD, "linux/s390x"]), "a worker needs linux/s390x");
}

#[test]
fn the_name_from_buildx_counts_and_signatures_need_none() {
    let mut files = Files::default();
    let (mut image, mut signature) = (files.image("amd64", LAYER), files.image("", b"signed"));
    image["annotations"] = json!({"io.containerd.image.name": APP, "org.opencontainers.image.ref.name": "1"});
    signature["annotations"] = json!({"io.containerd.manifest.subject": image["digest"]});
    let tar = files.with("index.json", json!({"manifests": [image, signature]}).to_string()).tar();
    assert_eq!(send(&tar[..], &mut [(AMD.to_owned(), Vec::new())]).unwrap(), [APP.to_owned()].into());
}

#[test]
fn layers_of_docker_may_be_linked_or_compressed() {
    let mut linked = docker("amd64", &["app:1"], "b/layer.tar").with("a/layer.tar", LAYER).builder();
    let mut link = contents::header("link", 0).unwrap();
    link.set_entry_type(tar::EntryType::Symlink);
    linked.append_link(&mut link, "b/layer.tar", "../a/layer.tar").unwrap();
    let path = format!("{}.tar.gz", sha(&gzip(LAYER)));
    let of_crane = docker("amd64", &["app:1"], &path).with(&path, gzip(LAYER));
    for (tar, layer) in [(linked.into_inner().unwrap(), LAYER.to_vec()), (of_crane.tar(), gzip(LAYER))] {
        let files = &received(&tar, &[AMD]).unwrap()[0];
        let entry = &files.json("manifest.json")[0];
        assert_eq!(
            (&entry["RepoTags"], &files.0[entry["Layers"][0].as_str().unwrap()]),
            (&json!([APP]), &layer)
        );
    }
    assert_refused(
        received(&of_crane.with(&path, gzip(b"other")).tar(), &[AMD]),
        "does not match its digest",
    );
}

#[test]
fn an_image_that_states_no_architecture_suits_any_worker() {
    received(&docker("", &["app:1"], "l").with("l", LAYER).tar(), &[AMD, "linux/arm64"]).unwrap();
}

#[test]
fn what_no_pod_could_use_is_refused() {
    let (sound, layer) = (oci("amd64", "app:1", LAYER), format!("blobs/sha256/{}", sha(LAYER)));
    let mut incomplete = sound.clone();
    incomplete.0.remove(&layer);
    for (files, phrase) in [
        (oci("arm64", "app:1", LAYER), "is for linux/arm64, but a worker needs linux/amd64"),
        (docker("arm64", &["app:1"], "l").with("l", LAYER), "is for linux/arm64"),
        (oci("amd64", "v1", LAYER), "has no name, only the tag \"v1\""),
        (docker("amd64", &[], "l").with("l", LAYER), "has no name"),
        (oci("amd64", "App:1", LAYER), "not a valid image name"),
        (incomplete, "it lacks blobs/"),
        (sound.clone().with(&layer, "other"), "does not match its digest"),
        (docker("amd64", &["app:1"], "l").with("l", "other"), "does not match its digest"),
        (sound.clone().with("index.json", "{}"), "contains no image"),
        (sound.clone().with("index.json", vec![b' '; 5 << 20]), "limit of 4 MiB"),
        (Files::default().with("bin/sh", LAYER), "not an image archive"),
    ] {
        assert_refused(received(&files.tar(), &[AMD]), phrase);
    }
    assert_refused(received(&sound.tar().repeat(2), &[AMD]), "concatenated");
}

/// An OCI archive with these entries, each with a name or none.
fn indexed(files: Files, entries: &[(&Value, &str)]) -> Vec<u8> {
    let named = |(entry, name): &(&Value, &str)| {
        let mut entry = (*entry).clone();
        if !name.is_empty() {
            entry["annotations"] = json!({"org.opencontainers.image.ref.name": name});
        }
        entry
    };
    files
        .with("index.json", json!({"manifests": entries.iter().map(named).collect::<Vec<_>>()}).to_string())
        .tar()
}

fn loaded(archive: &[u8], platform: &str) -> Result<Vec<Value>> {
    let index = received(archive, &[platform])?[0].json("index.json");
    Ok(index["manifests"].as_array().unwrap().iter().map(|it| it["digest"].clone()).collect())
}

#[test]
fn the_last_image_of_a_name_is_loaded() {
    let mut files = Files::default();
    let [old, new, arm, any] = [("amd64", "old"), ("amd64", "new"), ("arm64", "old"), ("", "new")]
        .map(|(architecture, layer)| files.image(architecture, layer.as_bytes()));
    let both = json!({"schemaVersion": 2, "manifests": [old, arm]});
    let both = files.blob("index.v1+json", both.to_string().as_bytes());
    for (entries, expected) in [
        ([(&old, "app:1"), (&new, APP)], &new),
        ([(&old, ""), (&new, "app:1")], &new),
        ([(&old, "app:1"), (&any, "app:1")], &any),
        ([(&new, "app:1"), (&arm, "app:1")], &new),
    ] {
        assert_eq!(loaded(&indexed(files.clone(), &entries), AMD).unwrap(), [expected["digest"].clone()]);
    }
    let rebuilt = indexed(files, &[(&both, "app:1"), (&new, "app:1")]);
    assert_refused(loaded(&rebuilt, "linux/arm64"), "a worker needs linux/arm64");
}

#[test]
fn the_last_image_of_a_name_is_loaded_from_the_index_of_docker() {
    let (mut files, mut index) = (Files::default(), Vec::new());
    for (layer, names) in [("old", json!(["app:1"])), ("new", json!(["app:1"])), ("dangling", Value::Null)] {
        files = files.with(layer, layer).with(&format!("{layer}.json"), config("amd64", layer.as_bytes()));
        index.push(json!({"Config": format!("{layer}.json"), "RepoTags": names, "Layers": [layer]}));
    }
    let files = &received(&files.with("manifest.json", json!(index).to_string()).tar(), &[AMD]).unwrap()[0];
    let index = files.json("manifest.json");
    assert_eq!(
        (&index[1], &files.0[index[0]["Layers"][0].as_str().unwrap()][..]),
        (&Value::Null, &b"new"[..])
    );
}

#[test]
fn the_index_of_docker_counts_if_the_other_has_no_layout_or_no_names() {
    let of_docker = docker("amd64", &["app:1"], "l").with("l", LAYER);
    let of_apko = of_docker.clone().named(Files::default().image("amd64", LAYER), "app:1");
    let mut only_tagged = of_docker.with("oci-layout", "{}");
    let image = only_tagged.image("amd64", LAYER);
    for files in [of_apko, only_tagged.named(image, "1")] {
        assert_eq!(
            received(&files.tar(), &[AMD]).unwrap()[0].json("manifest.json")[0]["RepoTags"],
            json!([APP])
        );
    }
}

/// We have no encoder for xz. This is "k0s" from `xz -0 --check=crc32`.
const XZ: &str = "fd377a585a0000016922de36020021010c0000008f98419c0100026b30730000a6eb89ad0001170307600cbc9042990d010000000001595a";

#[test]
fn compressed_data_may_have_several_streams_and_padding() {
    let zstd =
        |bytes: &[u8]| [&b"\x50\x2a\x4d\x18\x01\0\0\0!"[..], &zstd::encode_all(bytes, 1).unwrap()].concat();
    let bzip2 = |bytes: &[u8]| {
        let mut packed = Vec::new();
        bzip2::read::BzEncoder::new(bytes, bzip2::Compression::fast()).read_to_end(&mut packed).unwrap();
        packed
    };
    let tar = oci("amd64", "app:1", LAYER).tar();
    for pack in [gzip, zstd, bzip2] as [fn(&[u8]) -> Vec<u8>; 3] {
        let packed = [pack(&tar[..700]), pack(&tar[700..])].concat();
        for padding in [0, 10_001] {
            assert!(received(&[packed.clone(), vec![0; padding]].concat(), &[AMD]).unwrap()[0].has(LAYER));
        }
        assert_refused(received(&packed[..packed.len() - 2], &[AMD]), "is damaged");
    }
    let (xz, mut text) = (hex::decode(XZ).unwrap(), String::new());
    let twice = Box::new(Cursor::new([&xz[..], &xz, &[0; 7]].concat()));
    compression::Compression::of(&xz).unwrap().decode(twice).unwrap().read_to_string(&mut text).unwrap();
    assert_eq!(text, "k0sk0s");
}

#[test]
fn a_huge_file_name_is_refused_but_not_a_huge_file() {
    let mut name = contents::header("././@LongLink", 1 << 40).unwrap();
    name.set_entry_type(tar::EntryType::GNULongName);
    name.set_cksum();
    let endless = name.as_bytes().chain(std::io::repeat(b'a'));
    assert_refused(send(endless, &mut [(AMD.to_owned(), Vec::new())]), "limit of 64 MiB");
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, name.as_bytes()).unwrap();
    file.as_file().set_len(1 << 30).unwrap();
    assert_refused(open(&[file.path().into()]), "limit of 64 MiB");

    let (large, sound) = (contents::header("large", 65 << 20).unwrap(), oci("amd64", "app:1", LAYER).tar());
    let tar = large.as_bytes().chain(std::io::repeat(0).take(65 << 20)).chain(&sound[..]);
    send(tar, &mut [(AMD.to_owned(), std::io::sink())]).unwrap();
}

#[test]
fn many_entries_are_loaded_unless_they_share_a_large_manifest() {
    let mut files = Files::default();
    let (old, new) = (files.image("amd64", b"old"), files.image("amd64", LAYER));
    let entries = [vec![(&old, ""); 10_000], vec![(&new, ""); 10_000], vec![(&new, "app:1")]].concat();
    assert_eq!(loaded(&indexed(files.clone(), &entries), AMD).unwrap(), [new["digest"].clone()]);
    let large = json!({"schemaVersion": 2, "annotations": {"a": "b".repeat(3 << 20)}});
    let large = files.blob("manifest.v1+json", large.to_string().as_bytes());
    assert_refused(loaded(&indexed(files, &vec![(&large, "app:1"); 10_000]), AMD), "more than 128 MiB");
}

#[test]
fn plain_mistakes_are_found_when_archives_are_opened() {
    let folder = tempfile::tempdir().unwrap();
    let (paths, sound) = ([folder.path().join("a")], oci("amd64", "app:1", LAYER).tar());
    assert_refused(open(&paths), "give the path of an archive");
    assert_refused(open(&[folder.path().into()]), "is a folder");
    assert_refused(open(&["-".into(), "-".into()]), "only once");
    for (bytes, phrase) in [
        (Vec::new(), "is empty"),
        (gzip(b"FROM scratch"), "not an image archive"),
        (Files::default().with("bin/sh", LAYER).tar(), "not an image archive"),
        (vec![0x28, 0xb5, 0x2f, 0xfd], "is damaged"),
        (sound[..520].to_vec(), "is damaged"),
    ] {
        std::fs::write(&paths[0], bytes).unwrap();
        assert_refused(open(&paths), phrase);
    }
}

#[cfg(unix)]
#[test]
fn a_silent_pipe_is_read_later() {
    let folder = tempfile::tempdir().unwrap();
    let paths = [folder.path().join("pipe")];
    nix::unistd::mkfifo(&paths[0], nix::sys::stat::Mode::S_IRWXU).unwrap();
    let archive = open(&paths).unwrap().remove(0);
    let meter = archive.meter.clone();
    assert_eq!(meter.text(), "Waiting for the archive");
    std::thread::spawn(move || {
        std::fs::write(&paths[0], oci("amd64", "app:1", &vec![1; 1 << 20]).tar()).unwrap();
    });
    send(archive.tar().unwrap(), &mut [(AMD.to_owned(), Vec::new())]).unwrap();
    assert_eq!(meter.text(), "Sent 1 MiB");
    meter.finish();
    assert_eq!(meter.text(), "Sent 1 MiB; unpacking");
}

#[test]
fn names_are_completed_as_for_pods() {
    for (name, full) in [
        ("team/app", "docker.io/team/app:latest"),
        ("index.docker.io/app:1", APP),
        ("localhost/app:V_1", "localhost/app:V_1"),
        ("host:5000/a__b--c", "host:5000/a__b--c:latest"),
        (&format!("ko.local/a:1@sha256:{}", sha(LAYER)), &format!("ko.local/a@sha256:{}", sha(LAYER))),
    ] {
        assert_eq!(in_full(name).unwrap(), full);
    }
    for name in ["", "a:", "a//b", "a..b", "a b", "a:1+2", "a@sha256:1", "-a"] {
        assert_refused(in_full(name), "not a valid image name");
    }
}

#[test]
fn all_workers_must_run() {
    let hosted = json!({"metadata": {"name": "a", "uid": "1"}});
    let pod = |name: &str, state: &str| json!({"metadata": {"name": name}, "status": {"containerStatuses": [{"name": "worker", "state": {state: {}}}]}});
    let mut sets = [json!({"metadata": {"name": "w"}, "spec": {"replicas": 2}})];
    let pods = [pod("w-0", "running"), pod("w-1", "running")];
    assert_eq!(workers::running(&hosted, &sets, &pods, "").unwrap(), ["w-0", "w-1"]);
    assert_refused(workers::running(&hosted, &sets, &pods[..1], ""), "w-1 is not running");
    assert_refused(workers::running(&hosted, &sets, &[pod("w-0", "waiting")], ""), "w-0 is not running");
    sets[0]["spec"]["template"]["metadata"]["labels"][api::records::CLUSTER_UID] = json!("another");
    assert_refused(workers::running(&hosted, &sets, &pods, ""), "no workers in pods");
}

#[tokio::test]
async fn only_its_status_makes_a_command_a_success() {
    let outcome =
        |frames: [&str; 3]| exec::outcome(futures::stream::iter(frames.map(|it| Ok(Vec::from(it)))));
    assert_eq!(outcome(["\x03", "\x01done\n", "\x03{\"status\":\"Success\"}"]).await.unwrap(), "done");
    assert_refused(outcome(["\x02no ", "\x02space", "\x03{\"status\":\"Failure\"}"]).await, "no space");
    assert_refused(outcome(["", "\x02DEPRECATION: v1", "\x03{\"message\":\"killed\"}"]).await, "killed");
    assert_refused(outcome(["", "\x01done", ""]).await, "the connection broke");
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn a_layer_of_any_size_arrives_unchanged(blocks in 0..300_usize, more in 0..3_usize, is_packed: bool) {
        let layer = &LAYER.repeat(8000)[..(blocks * 512 + more).saturating_sub(1)];
        let tar = oci("amd64", "app:1", layer).tar();
        let all = received(&if is_packed { gzip(&tar) } else { tar }, &[AMD, AMD]).unwrap();
        prop_assert!(all.iter().all(|it| it.has(layer)));
    }

    #[test]
    fn damage_is_refused_unless_the_image_is_whole(at: prop::sample::Index, flip: Option<u8>, is_oci: bool, is_packed: bool) {
        let files = if is_oci { oci("amd64", "app:1", LAYER) } else { docker("amd64", &["app:1"], "z").with("z", LAYER) };
        let mut bytes = if is_packed { gzip(&files.tar()) } else { files.tar() };
        let at = at.index(bytes.len());
        match flip {
            Some(bits) => bytes[at] ^= bits,
            None => bytes.truncate(at),
        }
        if let Ok(all) = received(&bytes, &[AMD]) {
            prop_assert!(all[0].has(LAYER) && all[0].has(&config("amd64", LAYER)));
        }
    }

    #[test]
    fn a_full_name_is_printable_and_stays_as_it_is(name in "([a-c1]{1,2}[-./:_@Aä\n]?){0,4}") {
        if let Ok(full) = in_full(&name) {
            prop_assert!(full.chars().all(|it| it.is_ascii_graphic()));
            prop_assert_eq!(in_full(&full).unwrap(), full);
        }
    }
}
