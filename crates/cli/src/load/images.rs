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

pub struct Images<'a> {
    contents: &'a Contents,
    is_oci: bool,
    by_name: BTreeMap<String, Vec<Build>>,
}

/// An image for one platform.
struct Build {
    platform: String,
    /// Whether every worker of the platform can run it, unlike amd64/v3.
    is_baseline: bool,
    /// The descriptor of its manifest, or its item in Docker's index.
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
        let mut images =
            Self { contents, is_oci: contents.file(OCI_INDEX).is_ok(), by_name: BTreeMap::new() };
        ensure!(images.is_oci || contents.file(DOCKER_INDEX).is_ok(), NO_INDEX);
        if images.is_oci {
            images.add_oci()?;
        }
        // Docker's OCI index may leave out images that have no name.
        if images.by_name.is_empty() && contents.file(DOCKER_INDEX).is_ok() {
            images.is_oci = false;
            images.add_docker()?;
        }
        ensure!(!images.by_name.is_empty(), "it contains no image; check the command that wrote it");
        Ok(images)
    }

    pub fn names(self) -> BTreeSet<String> {
        self.by_name.into_keys().collect()
    }

    fn add_docker(&mut self) -> Result<()> {
        for entry in items(&self.contents.json(DOCKER_INDEX)?, "") {
            let config = self.contents.json(text(entry, "/Config"))?;
            ensure!(!items(entry, "/RepoTags").is_empty(), "an image has no name, so {NAME_IT}");
            for name in items(entry, "/RepoTags") {
                let builds = self.by_name.entry(reference::in_full(text(name, ""))?).or_default();
                builds
                    .push(Build::new(&config, json!({"Config": entry["Config"], "Layers": entry["Layers"]})));
            }
        }
        Ok(())
    }

    fn add_oci(&mut self) -> Result<()> {
        let index = self.contents.json(OCI_INDEX)?;
        let all = items(&index, "/manifests");
        for entry in all.iter().filter(|it| it["annotations"][SUBJECT].is_null()) {
            let builds = self.builds(entry)?;
            if let Some(name) = name_of(entry) {
                self.by_name.entry(reference::in_full(name)?).or_default().extend(builds);
            } else {
                let has_named_twin =
                    all.iter().any(|it| it["digest"] == entry["digest"] && name_of(it).is_some());
                let tag =
                    entry["annotations"][NAME_OR_TAG].as_str().map(|it| format!(", only the tag {it:?}"));
                ensure!(
                    builds.is_empty() || has_named_twin,
                    "an image has no name{}, so {NAME_IT}",
                    tag.unwrap_or_default()
                );
            }
        }
        Ok(())
    }

    fn builds(&self, top: &Value) -> Result<Vec<Build>> {
        let (mut builds, mut seen, mut queue) = (Vec::new(), HashSet::new(), VecDeque::from([top.clone()]));
        while let Some(entry) = queue.pop_front() {
            let document = self.contents.json(&path_of(&entry))?;
            // An index also lists the platforms that were not pulled before the image was saved.
            let saved =
                items(&document, "/manifests").iter().filter(|it| self.contents.file(&path_of(it)).is_ok());
            queue.extend(saved.filter(|it| seen.insert(path_of(it))).cloned());
            let type_ = text(&document, "/config/mediaType");
            if type_.ends_with(".image.config.v1+json") || type_.ends_with(".container.image.v1+json") {
                let config = self.contents.json(&path_of(&document["config"]));
                let platform = config.or_else(|error| entry.get("platform").cloned().ok_or(error))?;
                builds.push(Build::new(&platform, entry));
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
