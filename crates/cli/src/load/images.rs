//! The images in an archive, and the index that makes containerd import those for one platform.

use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::contents::{Contents, DAMAGED, DOCKER_INDEX, NO_INDEX, OCI_INDEX, header};
use super::reference;
use crate::object::{items, text};

const OCI_LAYOUT: &str = "oci-layout";
const NAME: &str = "io.containerd.image.name";
/// A full name for podman, but only the tag for Docker.
const NAME_OR_TAG: &str = "org.opencontainers.image.ref.name";
/// Marks a signature or an attestation of another image.
const SUBJECT: &str = "io.containerd.manifest.subject";
const OF_ATTESTATIONS: &str = "unknown/unknown";
/// `crane append` states no architecture if there is no base image, and containerd runs the result anywhere.
const UNSTATED: &str = "linux/";
const NAME_IT: &str = "pods cannot use it; write the archive with a name and a tag, as in `docker save app:1`, \
                       `--output type=oci,name=app:1` or `oci-archive:FILE:app:1`";
/// Entries may share large manifests. This leaves room for thousands of names, and takes about a second.
const EXAMINED_MIB: usize = 128;

pub struct Images<'a> {
    contents: &'a Contents,
    is_oci: bool,
    /// The builds of later entries come first.
    by_name: BTreeMap<String, Vec<Build>>,
    pub has_nameless: bool,
    examined: usize,
}

/// An image for one platform.
struct Build {
    platform: String,
    /// Whether every worker of the platform can run it, unlike amd64/v3.
    is_baseline: bool,
    /// The digest and size of its manifest, or its item in Docker's index.
    entry: Value,
}

impl Build {
    fn new(platform: &Value, entry: Value) -> Self {
        let field = |name: &str| platform[name].as_str().filter(|it| !it.is_empty());
        let architecture = field("architecture").unwrap_or_default();
        Self {
            platform: self::platform(field("os").unwrap_or("linux"), architecture),
            is_baseline: matches!(field("variant"), None | Some("v1" | "v7" | "v8")),
            entry,
        }
    }

    fn replaces(&self, earlier: &Self) -> bool {
        self.platform == UNSTATED
            || (self.platform == earlier.platform && self.is_baseline == earlier.is_baseline)
    }
}

/// Also takes the architecture as `uname` spells it.
pub fn platform(os: &str, architecture: &str) -> String {
    let architecture = match architecture {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        "armv7l" | "armv8l" => "arm",
        other => other,
    };
    format!("{os}/{architecture}")
}

impl<'a> Images<'a> {
    pub fn of(contents: &'a Contents) -> Result<Self> {
        let has = |path| contents.file(path).is_ok();
        ensure!(has(OCI_INDEX) || has(DOCKER_INDEX), NO_INDEX);
        let mut images =
            Self { contents, is_oci: true, by_name: BTreeMap::new(), has_nameless: false, examined: 0 };
        let mut tag = None;
        // apko writes both indexes, but its files have no OCI layout.
        if has(OCI_INDEX) && (has(OCI_LAYOUT) || !has(DOCKER_INDEX)) {
            tag = images.add_oci()?;
        }
        // The OCI index may lack images or their names.
        if images.by_name.is_empty() && has(DOCKER_INDEX) {
            (images.is_oci, images.has_nameless) = (false, false);
            images.add_docker()?;
        }
        let tag = tag.map_or_default(|it| format!(", only the tag {it:?}"));
        ensure!(
            !images.by_name.is_empty() || !images.has_nameless,
            "an image has no name{tag}, so {NAME_IT}"
        );
        ensure!(!images.by_name.is_empty(), "it contains no image; check the command that wrote it");
        Ok(images)
    }

    pub fn names(self) -> BTreeSet<String> {
        self.by_name.into_keys().collect()
    }

    /// As in containerd, the last entry of a name counts. Earlier ones stay only if they are for other platforms.
    fn add_earlier(&mut self, name: &str, builds: Vec<Build>) -> Result<()> {
        let later = self.by_name.entry(reference::in_full(name)?).or_default();
        if !later.iter().any(|it| builds.iter().any(|earlier| it.replaces(earlier))) {
            later.extend(builds);
        }
        Ok(())
    }

    fn add_docker(&mut self) -> Result<()> {
        for entry in items(&self.contents.json(DOCKER_INDEX)?, "").iter().rev() {
            self.has_nameless |= items(entry, "/RepoTags").is_empty();
            for name in items(entry, "/RepoTags") {
                let parts = json!({"Config": entry["Config"], "Layers": entry["Layers"]});
                self.count(parts.to_string().len())?;
                let build = Build::new(&self.examine(text(entry, "/Config"))??, parts);
                self.add_earlier(text(name, ""), vec![build])?;
            }
        }
        Ok(())
    }

    /// Returns the tag of an image that has no name.
    fn add_oci(&mut self) -> Result<Option<String>> {
        let (index, mut tag) = (self.contents.json(OCI_INDEX)?, None);
        let all = items(&index, "/manifests");
        let mut known: HashSet<_> = all.iter().filter(|it| name_of(it).is_some()).map(path_of).collect();
        for entry in all.iter().rev().filter(|it| it["annotations"][SUBJECT].is_null()) {
            if let Some(name) = name_of(entry) {
                let builds = self.builds(entry)?;
                self.add_earlier(name, builds)?;
            } else if known.insert(path_of(entry)) && !self.builds(entry)?.is_empty() {
                self.has_nameless = true;
                tag = tag.or(entry["annotations"][NAME_OR_TAG].as_str().map(str::to_owned));
            }
        }
        Ok(tag)
    }

    /// The outer error is that of the limit.
    fn examine(&mut self, path: &str) -> Result<Result<Value>> {
        self.count(self.contents.file(path).map_or(0, |it| it.document.len()))?;
        Ok(self.contents.json(path))
    }

    fn count(&mut self, bytes: usize) -> Result<()> {
        self.examined += bytes;
        ensure!(
            self.examined <= EXAMINED_MIB << 20,
            "the entries of its index refer to more than {EXAMINED_MIB} MiB of manifests; save fewer names in each archive"
        );
        Ok(())
    }

    fn builds(&mut self, top: &Value) -> Result<Vec<Build>> {
        let (mut builds, mut observed, mut queue) =
            (Vec::new(), HashSet::new(), VecDeque::from([top.clone()]));
        while let Some(entry) = queue.pop_front() {
            let document = self.examine(&path_of(&entry))??;
            // An index also lists the platforms that were not pulled before the image was saved.
            let saved =
                items(&document, "/manifests").iter().filter(|it| self.contents.file(&path_of(it)).is_ok());
            queue.extend(saved.filter(|it| observed.insert(path_of(it))).cloned());
            let type_ = text(&document, "/config/mediaType");
            if type_.ends_with(".image.config.v1+json") || type_.ends_with(".container.image.v1+json") {
                let config = self.examine(&path_of(&document["config"]))?;
                let platform = config.or_else(|error| entry.get("platform").cloned().ok_or(error))?;
                builds.push(Build::new(&platform, json!({"digest": entry["digest"], "size": entry["size"]})));
            }
        }
        builds.retain(|it| it.platform != OF_ATTESTATIONS);
        Ok(builds)
    }

    /// The end of the archive for a worker of this platform.
    pub fn index(&self, platform: &str) -> Result<Vec<u8>> {
        let mut entries = Vec::new();
        for (name, builds) in &self.by_name {
            ensure!(!builds.is_empty(), "{name} is not a container image, or was saved without its contents");
            let best = builds.iter().filter(|it| it.platform == platform).min_by_key(|it| !it.is_baseline);
            let best = best.or_else(|| builds.iter().all(|it| it.platform == UNSTATED).then(|| &builds[0]));
            let Build { entry, .. } = best.with_context(|| {
                let others = builds.iter().map(|it| &*it.platform).collect::<Vec<_>>().join(", ");
                format!("image {name} is for {others}, but a worker needs {platform}; build it with --platform={platform}")
            })?;
            entries.push(if self.is_oci {
                self.oci_entry(name, entry)
            } else {
                self.docker_entry(name, entry)
            }?);
        }
        let files = if self.is_oci {
            let index = json!({"schemaVersion": 2, "manifests": entries});
            vec![(OCI_INDEX, index), (OCI_LAYOUT, json!({"imageLayoutVersion": "1.0.0"}))]
        } else {
            vec![(DOCKER_INDEX, json!(entries))]
        };
        let mut tar = tar::Builder::new(Vec::new());
        for (path, document) in files {
            let text = document.to_string();
            tar.append(&header(path, text.len() as u64)?, text.as_bytes())?;
        }
        Ok(tar.into_inner()?)
    }

    fn oci_entry(&self, name: &str, entry: &Value) -> Result<Value> {
        let manifest = self.contents.json(&path_of(entry))?;
        for part in items(&manifest, "/layers").iter().chain([&manifest["config"], entry]) {
            let path = path_of(part);
            let blob = self.contents.file(&path)?;
            ensure!(
                part["digest"] == blob.digest && part["size"] == blob.size,
                "{DAMAGED}: {path} does not match its digest or size"
            );
        }
        let type_ = manifest["mediaType"].as_str().unwrap_or("application/vnd.oci.image.manifest.v1+json");
        Ok(
            json!({"mediaType": type_, "digest": entry["digest"], "size": entry["size"], "annotations": {NAME: name}}),
        )
    }

    fn docker_entry(&self, name: &str, entry: &Value) -> Result<Value> {
        let config = self.contents.json(text(entry, "/Config"))?;
        let (paths, digests) = (items(entry, "/Layers"), items(&config, "/rootfs/diff_ids"));
        ensure!(paths.len() == digests.len(), "{DAMAGED}: image {name} has the wrong number of layers");
        let mut layers = Vec::new();
        for (path, digest) in paths.iter().map(|it| text(it, "")).zip(digests) {
            let blob = self.contents.file(path)?;
            // This digest is of the uncompressed layer. containerd compares it when it unpacks a compressed one.
            ensure!(
                blob.is_compressed || *digest == blob.digest,
                "{DAMAGED}: {path} does not match its digest"
            );
            layers.push(&blob.sent_as);
        }
        let config = &self.contents.file(text(entry, "/Config"))?.sent_as;
        Ok(json!({"Config": config, "RepoTags": [name], "Layers": layers}))
    }
}

fn name_of(descriptor: &Value) -> Option<&str> {
    let annotation = |key: &str| descriptor["annotations"][key].as_str().filter(|it| !it.is_empty());
    annotation(NAME).or(annotation(NAME_OR_TAG).filter(|it| it.contains(['/', ':'])))
}

fn path_of(descriptor: &Value) -> String {
    format!("blobs/{}", text(descriptor, "/digest").replace(':', "/"))
}
