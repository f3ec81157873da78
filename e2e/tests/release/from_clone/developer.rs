//! Somebody without root who has a fresh clone, Rust, Docker and kind, and no network.

use std::fs;
use std::os::unix::fs::chown;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;
use e2e::docker::Engine;
use e2e::repo;
use sha2::{Digest, Sha256};
use tempfile::TempDir;
use testbed::image::ImageBuilder;
use testbed::process::Process;
use testbed::run::{output, run};

use crate::user::User;

/// No account has it.
const UID: u32 = 54321;
const KIND: &str = "sigs.k8s.io/kind@v0.33.0";
/// Docker pushes to localhost without TLS.
pub const REGISTRY: &str = "localhost:5000";
/// In place of the repository of the official k0s image.
const OFFICIAL: &str = "testbed.local/official-k0s";

pub struct Developer {
    engine: Engine,
    /// The builder image's name and files.
    builder: (String, PathBuf),
    /// It is mounted at `/home`, so that paths are the same in each run.
    home: PathBuf,
    /// Image layers and compiled dependencies outlive the test.
    cache: PathBuf,
    folder: TempDir,
}

impl Developer {
    pub async fn start() -> Result<Self> {
        let (folder, cache) = (tempfile::tempdir()?, tools::own_cache_dir()?.join("from-clone"));
        let home = folder.path().join("home");
        for path in [home.join("bin"), home.join("target"), cache.join("target"), cache.join("layers")] {
            fs::create_dir_all(path)?;
        }
        let engine = Engine::for_builds(&folder.path().join("engine"), &cache.join("layers")).await?;
        let origin = std::env::var_os("K0SMOTRON_CLONE_URL").unwrap_or_else(|| repo::root().into());
        output(Command::new("git").args(["clone", "--no-local"]).arg(origin).arg(home.join("clone")))?;
        let builder = builder(&engine, &cache, &home.join("clone")).await?;
        fs::copy(engine.client(), home.join("bin/docker"))?;
        fs::copy("/etc/hosts", home.join("hosts"))?;
        fs::hard_link(engine.socket(), home.join("docker.sock"))?;
        run("cp", &[Path::new("-r"), &builder.1.join(".cargo"), &home])?;
        chown(cache.join("target"), Some(UID), Some(UID))?;
        let this = Self { engine, builder, home, cache, folder };
        this.owns_the_home()?;
        Ok(this)
    }

    fn owns_the_home(&self) -> Result<()> {
        output(Command::new("chown").args(["-R", &format!("{UID}:{UID}")]).arg(&self.home))?;
        output(Command::new("chmod").arg("700").arg(&self.home)).map(drop)
    }

    /// Gives access to the user's cluster as the kind cluster `bed`, and to its registry for as long as the result lives.
    pub async fn joins(&self, user: &User) -> Result<Process> {
        output(Command::new("go").args(["install", KIND]).env("GOBIN", self.home.join("bin")))?;
        let files = ["bin", "hosts", "ca.crt"].map(|name| user.home.join(name));
        output(Command::new("cp").arg("-rL").args(files).arg(&self.home))?;
        fs::copy(user.cluster.kubeconfig(), self.home.join("kubeconfig"))?;
        fs::write(self.home.join("go-proxy"), &user.pages)?;
        self.owns_the_home()?;
        self.runs("kubectl config rename-context \"$(kubectl config current-context)\" kind-bed")?;

        // kind finds a node by its labels, and runs ctr in it. This one has the socket of the test bed's containerd.
        let node = ImageBuilder::new("testbed.local/kind-node:1")
            .text("/etc/containerd/config.toml", "version = 2", 0o644)
            .directory("/tmp", 0o1777);
        let node = node
            .program(&testbed::debian::private_binary("ctr")?, "/usr/bin/ctr")
            .program(&testbed::debian::private_binary("containerd")?, "/usr/bin/containerd")
            .program(Path::new("/usr/bin/sleep"), "/usr/bin/sleep");
        self.engine.docker(&["load", "--input", &node.build_cached()?.to_string_lossy()]).await?;
        fs::hard_link(
            user.cluster.dir().join("containerd.sock"),
            self.folder.path().join("engine/node.sock"),
        )?;
        self.runs(
            "docker container prune --force
             docker run --detach --network none --label=io.x-k8s.kind.{cluster=bed,role=control-plane} \
               --volume /shared/node.sock:/run/containerd/containerd.sock testbed.local/kind-node:1 sleep infinity",
        )?;

        user.cluster.redirect(REGISTRY, &format!("http://{}", user.registry.address()))?;
        self.engine.forward(5000, &user.registry.address()).await
    }

    /// Gives the engine a substitute for the official k0s image, and returns its name. It lacks the builder's C library
    /// too, and its k0s is a script with binaries that only begin like ones.
    pub async fn has_an_official_image(&self) -> Result<String> {
        const K0S: &str = r#"cd "$0"; printf '#!/bin/sh\necho "k0s $* as $(id -u)"; exit\n' >k0s
            set -- kube-apiserver kube-controller-manager kube-scheduler konnectivity-server kine
            for name; do printf '\177ELF' >$name; done
            python3 -m zipfile --create binaries.zip "$@"; cat binaries.zip >>k0s"#;
        let folder = tempfile::tempdir()?;
        output(Command::new("sh").args(["-ec", K0S]).arg(folder.path()))?;
        let name = format!("{OFFICIAL}:{}", api::defaults::K0S_VERSION.replace('+', "-"));
        let archive = folder.path().join("image.tar");
        e2e::images::with_busybox(&name)?
            .file(&folder.path().join("k0s"), "/usr/local/bin/k0s", 0o755)
            .directory("/var/lib/k0s", 0o777)
            .build(&archive)?;
        self.engine.docker(&["load", "--input", &archive.to_string_lossy()]).await?;
        Ok(name)
    }

    /// Gives the engine substitutes for the images that `images/plugin/Dockerfile` names. They have no C library, and
    /// name a module for names that does not exist.
    pub async fn has_the_bases_of_the_plugin(&self) -> Result<()> {
        const AUTHORITIES: &str = "/etc/ssl/certs/ca-certificates.crt";
        let file = fs::read_to_string(repo::root().join("images/plugin/Dockerfile"))?;
        for name in file.lines().filter_map(|line| line.strip_prefix("FROM ")?.split(' ').next()) {
            let image = e2e::images::with_busybox(name)?
                .text("/bin/kubectl", "#!/bin/sh\necho kubectl", 0o755)
                .file(Path::new(AUTHORITIES), AUTHORITIES, 0o644)
                .text("/etc/nsswitch.conf", "hosts: absent\n", 0o644);
            self.engine.docker(&["load", "--input", &image.build_cached()?.to_string_lossy()]).await?;
        }
        Ok(())
    }

    /// Runs a script in the clone, and returns all that it prints. An error contains that too.
    pub fn runs(&self, script: &str) -> Result<String> {
        let enter = format!(
            "mount --bind \"$1/opt\" /opt && mount --bind \"$2/target\" target && mount --rbind . /home && \
             mount --bind /home/hosts /etc/hosts && cd /home/clone && \
             setpriv --reuid={UID} --regid={UID} --clear-groups --no-new-privs \
               timeout 90m bash -euo pipefail -c \"$0\" >/home/log 2>&1 && cat /home/log || {{ cat /home/log >&2; exit 1; }}"
        );
        let mut command = Command::new("unshare");
        command.args(["--mount", "sh", "-c", &enter, script]).args([&self.builder.1, &self.cache]);
        command.current_dir(&self.home).env_clear().envs([
            ("HOME", "/home"),
            ("PATH", "/home/.cargo/bin:/home/bin:/opt/rust/bin:/usr/bin:/bin"),
            ("KUBECONFIG", "/home/kubeconfig"),
            ("DOCKER_HOST", "unix:///home/docker.sock"),
            ("K0SMOTRON_BUILDER_IMAGE", &self.builder.0),
            ("K0SMOTRON_OFFICIAL_K0S_IMAGE", OFFICIAL),
            // No cluster could run with an image that is built from the substitute.
            ("K0SMOTRON_UNPACKED_K0S_IMAGE", ""),
            ("SSL_CERT_FILE", "/home/ca.crt"),
            ("GOPROXY", &fs::read_to_string(self.home.join("go-proxy")).unwrap_or_default()),
            ("CLUSTERCTL_DISABLE_VERSIONCHECK", "true"),
            ("CARGO_TARGET_DIR", "/home/target"),
            // Optimising each `cargo install` would take most of an hour. Image builds do not see this.
            ("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0"),
        ]);
        output(&mut command)
    }
}

async fn builder(engine: &Engine, cache: &Path, clone: &Path) -> Result<(String, PathBuf)> {
    let script = repo::root().join("e2e/tests/release/from_clone/builder.sh");
    let lock = fs::read_to_string(clone.join("Cargo.lock"))?;
    let crates: String = lock.lines().filter(|line| line.starts_with("checksum")).collect();
    let recipe = [crates.into_bytes(), fs::read(clone.join("rust-toolchain.toml"))?, fs::read(&script)?];
    let key = hex::encode(&Sha256::digest(recipe.concat())[..6]);
    let (name, root) = (format!("testbed.local/builder:{key}"), cache.join(format!("builder-{key}")));
    output(Command::new(script).arg(&root).current_dir(clone))?;
    if engine.docker(&["image", "inspect", &name]).await.is_err() {
        let archive = tempfile::NamedTempFile::new_in(cache)?;
        let archive = archive.path().to_string_lossy();
        run("tar", &["-cf", &archive, "-C", &root.to_string_lossy(), "."])?;
        engine
            .docker(&["import", "--change", "ENV PATH=/opt/rust/bin:/usr/bin:/bin", &archive, &name])
            .await?;
    }
    Ok((name, root))
}
