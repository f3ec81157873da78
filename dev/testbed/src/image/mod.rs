//! Builds container images with one layer, as an OCI layout in a tar file that `ctr` and `docker` import.

mod layout;

use std::collections::{BTreeMap, HashMap};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::json;

use crate::run::run;
use crate::tools::{self, Tool};
use layout::{blob, blob_file, create, described, shared_libraries, tar};

/// The pause image, which holds the namespaces of a pod.
pub const PAUSE: &str = "testbed.local/pause:1";
/// An image with busybox. In version 1.35 of Debian `wget -T` crashes, and `nslookup` ignores the search list.
pub const BUSYBOX: &str = "testbed.local/busybox:1";

/// The file of the [`PAUSE`] image.
pub fn pause() -> Result<PathBuf> {
    let program = tools::path(Tool::Pause)?;
    ImageBuilder::new(PAUSE)
        .file(&program, "/pause", 0o755)
        .entrypoint(["/pause"])
        .user("65535:65535")
        .build_cached()
}

/// The file of the [`BUSYBOX`] image.
pub fn busybox() -> Result<PathBuf> {
    let program = &crate::debian::private_binary("busybox")?;
    let mut image = ImageBuilder::new(BUSYBOX).file(program, "/bin/busybox", 0o755).entrypoint(["/bin/sh"]);
    for applet in run(program, &["--list"])?.lines().filter(|&applet| applet != "busybox") {
        image = image.symlink("/bin/busybox", &format!("/bin/{applet}"));
    }
    image.directory("/tmp", 0o1777).build_cached()
}

#[derive(Clone, Debug)]
enum Entry {
    File { host: PathBuf, mode: u32 },
    Tree { host: PathBuf },
    Text { text: String, mode: u32 },
    Symlink { target: String },
    Directory { mode: u32 },
}

/// Describes an image that is to be built.
#[derive(Clone, Debug)]
pub struct ImageBuilder {
    name: String,
    entries: BTreeMap<String, Entry>,
    libraries_of: Vec<PathBuf>,
    entrypoint: Vec<String>,
    command: Vec<String>,
    environment: Vec<String>,
    user: String,
    directory: String,
}

impl ImageBuilder {
    /// An empty image with this name and tag.
    pub fn new(name: &str) -> Self {
        Self {
            name: full_name(name),
            entries: BTreeMap::new(),
            libraries_of: Vec::new(),
            entrypoint: Vec::new(),
            command: Vec::new(),
            environment: vec!["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin".to_owned()],
            user: String::new(),
            directory: String::new(),
        }
    }

    fn entry(mut self, path: &str, entry: Entry) -> Self {
        self.entries.insert(path.trim_start_matches('/').to_owned(), entry);
        self
    }

    /// Adds a file of this computer.
    #[must_use]
    pub fn file(self, host: &Path, path: &str, mode: u32) -> Self {
        self.entry(path, Entry::File { host: host.to_owned(), mode })
    }

    /// Begins with a root file system of this computer, which must never change.
    #[must_use]
    pub fn based_on(self, host: &Path) -> Self {
        self.entry("/", Entry::Tree { host: host.to_owned() })
    }

    /// Adds a file with this content.
    #[must_use]
    pub fn text(self, path: &str, text: &str, mode: u32) -> Self {
        self.entry(path, Entry::Text { text: text.to_owned(), mode })
    }

    /// Adds a symbolic link.
    #[must_use]
    pub fn symlink(self, target: &str, path: &str) -> Self {
        self.entry(path, Entry::Symlink { target: target.to_owned() })
    }

    /// Adds a directory. This is needed only if it is empty or has a special mode.
    #[must_use]
    pub fn directory(self, path: &str, mode: u32) -> Self {
        self.entry(path, Entry::Directory { mode })
    }

    /// Adds the shared libraries and the loader that a program of this computer needs, at the same paths. A static
    /// program needs none.
    #[must_use]
    pub fn with_shared_libs(mut self, program: &Path) -> Self {
        self.libraries_of.push(program.to_owned());
        self
    }

    /// Adds a program of this computer with its shared libraries.
    #[must_use]
    pub fn program(self, host: &Path, path: &str) -> Self {
        self.file(host, path, 0o755).with_shared_libs(host)
    }

    #[must_use]
    pub fn entrypoint<S: Into<String>>(mut self, words: impl IntoIterator<Item = S>) -> Self {
        self.entrypoint = words.into_iter().map(Into::into).collect();
        self
    }

    /// Sets the arguments of the entrypoint, which a pod can override.
    #[must_use]
    pub fn command<S: Into<String>>(mut self, words: impl IntoIterator<Item = S>) -> Self {
        self.command = words.into_iter().map(Into::into).collect();
        self
    }

    /// Adds an environment variable.
    #[must_use]
    pub fn env(mut self, name: &str, value: &str) -> Self {
        self.environment.push(format!("{name}={value}"));
        self
    }

    /// Sets the user, e.g. `65532:65532`.
    #[must_use]
    pub fn user(mut self, user: &str) -> Self {
        user.clone_into(&mut self.user);
        self
    }

    /// Sets the working directory.
    #[must_use]
    pub fn working_directory(mut self, directory: &str) -> Self {
        directory.clone_into(&mut self.directory);
        self
    }

    /// Builds the image in the cache folder, unless it has been built from the same files before.
    pub fn build_cached(self) -> Result<PathBuf> {
        let dir = tools::own_cache_dir()?.join("images");
        fs::create_dir_all(&dir)?;
        let path = dir.join(format!("{}.tar", self.name.replace(['/', ':'], "_")));
        let sources = self.sources()?;
        let record = path.with_extension("from");
        if path.exists() && fs::read_to_string(&record).is_ok_and(|recorded| recorded == sources) {
            return Ok(path);
        }
        let unfinished = tempfile::NamedTempFile::new_in(&dir)?;
        self.build(unfinished.path())?;
        let _ = fs::remove_file(&record);
        unfinished.persist(&path)?;
        fs::write(record, sources)?;
        Ok(path)
    }

    /// A text that changes when the content of the image changes: this description, with size and time of the files
    /// in it.
    fn sources(&self) -> Result<String> {
        let mut text = format!("{self:#?}\n");
        for entry in self.entries.values() {
            if let Entry::File { host, .. } = entry {
                let metadata = fs::metadata(host).with_context(|| host.display().to_string())?;
                writeln!(text, "{} {} {:?}", host.display(), metadata.len(), metadata.modified()?)?;
            }
        }
        Ok(text)
    }

    /// Writes the tar file.
    pub fn build(mut self, path: &Path) -> Result<()> {
        for program in std::mem::take(&mut self.libraries_of) {
            for library in shared_libraries(&program)? {
                // An image has no cache of the loader, so that searches only the standard folders.
                let is_standard = ["/lib", "/lib64", "/usr/lib"].iter().any(|it| library.starts_with(it));
                let moved = Path::new("/lib").join(library.file_name().unwrap_or_default());
                let at = if is_standard { &library } else { &moved }.to_string_lossy().into_owned();
                self = self.file(&library, &at, 0o755);
            }
        }
        let work = tempfile::tempdir()?;
        let root = work.path().join("root");
        fs::create_dir(&root)?;
        let mut created = HashMap::new();
        for (name, entry) in &self.entries {
            create(&root.join(name), entry, &mut created)
                .with_context(|| format!("/{name} of image {}", self.name))?;
        }
        let layer = work.path().join("layer.tar");
        tar(&root, &layer)?;
        let layout = work.path().join("layout");
        let layer = blob_file(&layout, &layer)?;
        let config = json!({
            "architecture": tools::architecture(), "os": "linux",
            "config": {
                "Entrypoint": self.entrypoint, "Cmd": self.command, "Env": self.environment,
                "User": self.user, "WorkingDir": self.directory,
            },
            "rootfs": {"type": "layers", "diff_ids": [layer["digest"]]},
            "history": [{"created_by": "testbed"}],
        });
        let config = blob(&layout, &serde_json::to_vec(&config)?)?;
        // Before version 25, `docker load` reads only this file.
        let file = |blob: &serde_json::Value| {
            format!("blobs/{}", blob["digest"].as_str().unwrap_or_default().replace(':', "/"))
        };
        let for_docker =
            json!([{"Config": file(&config), "RepoTags": [self.name], "Layers": [file(&layer)]}]);
        fs::write(layout.join("manifest.json"), for_docker.to_string())?;
        let manifest = json!({
            "schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
            "config": described(&config, "application/vnd.oci.image.config.v1+json"),
            "layers": [described(&layer, "application/vnd.oci.image.layer.v1.tar")],
        });
        let manifest = blob(&layout, &serde_json::to_vec(&manifest)?)?;
        let mut manifest = described(&manifest, "application/vnd.oci.image.manifest.v1+json");
        manifest["annotations"] = json!({
            "io.containerd.image.name": self.name,
            "org.opencontainers.image.ref.name": self.name.rsplit(':').next(),
        });
        let index = json!({"schemaVersion": 2, "manifests": [manifest]});
        fs::write(layout.join("index.json"), serde_json::to_vec(&index)?)?;
        fs::write(layout.join("oci-layout"), r#"{"imageLayoutVersion":"1.0.0"}"#)?;
        tar(&layout, path)
    }
}

/// The full name, which containerd uses: for the kubelet, `busybox:1` is `docker.io/library/busybox:1`.
pub fn full_name(name: &str) -> String {
    let name = if name.rsplit('/').next().is_some_and(|last| last.contains(':')) {
        name.to_owned()
    } else {
        format!("{name}:latest")
    };
    match name.split_once('/') {
        None => format!("docker.io/library/{name}"),
        Some((host, _)) if host == "localhost" || host.contains(['.', ':']) => name,
        Some(_) => format!("docker.io/{name}"),
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use serde_json::Value;

    use super::*;
    use crate::run::output;

    #[test]
    fn a_name_is_completed_as_the_kubelet_does_it() {
        assert_eq!(full_name("busybox"), "docker.io/library/busybox:latest");
        assert_eq!(full_name("k0sproject/k0s:v1"), "docker.io/k0sproject/k0s:v1");
        assert_eq!(full_name("testbed.local/pause:1"), "testbed.local/pause:1");
        assert_eq!(full_name("localhost:5000/a"), "localhost:5000/a:latest");
    }

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs a Linux binary and ldd")]
    fn an_image_contains_a_program_with_its_libraries_and_has_the_same_bytes_each_time() -> Result<()> {
        let dir = tempfile::tempdir()?;
        let build = |name: &str| {
            let path = dir.path().join(name);
            let image = ImageBuilder::new("a/b:1").program(Path::new("/bin/ls"), "/ls").entrypoint(["/ls"]);
            image.build(&path).map(|()| path)
        };
        let (one, two) = (build("one")?, build("two")?);
        assert_eq!(fs::read(&one)?, fs::read(two)?);
        let unpacked = dir.path().join("unpacked");
        fs::create_dir(&unpacked)?;
        output(Command::new("tar").arg("-C").arg(&unpacked).arg("-xf").arg(one))?;
        let index: Value = serde_json::from_slice(&fs::read(unpacked.join("index.json"))?)?;
        let read = |described: &Value| -> Result<Vec<u8>> {
            let digest = described["digest"].as_str().unwrap().trim_start_matches("sha256:").to_owned();
            Ok(fs::read(unpacked.join("blobs/sha256").join(digest))?)
        };
        let manifest: Value = serde_json::from_slice(&read(&index["manifests"][0])?)?;
        let layer = dir.path().join("layer.tar");
        fs::write(&layer, read(&manifest["layers"][0])?)?;
        let listed = output(Command::new("tar").arg("-tf").arg(layer))?;
        assert!(listed.contains("./ls\n") && listed.contains("libc.so.6"), "{listed}");
        Ok(())
    }
}
