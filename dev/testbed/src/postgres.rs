//! A PostgreSQL server for a test, from the Debian package, with its data in a folder of the test.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

use crate::debian;
use crate::process::{Lifetime, Process, Program};
use crate::run::run;

/// The folder in which Debian installs the versions.
const VERSIONS: &str = "/usr/lib/postgresql";
/// The user who owns the server and its databases.
const USER: &str = "k0s";
/// The password is no secret: the server accepts connections from the given networks only, and runs only during the
/// test.
const PASSWORD: &str = "a-test-of-k0smotron";

/// A running server. It is stopped and its data is deleted when this value is dropped.
#[derive(Debug)]
pub struct Postgres {
    process: Process,
    programs: PathBuf,
    folder: PathBuf,
    address: String,
    port: u16,
}

impl Postgres {
    /// Starts a server at an address of this computer, for clients in these networks. Installs PostgreSQL if it is
    /// missing. Its log and pid file are in `dir`, so whoever cleans `dir` finds the process.
    pub async fn start(dir: &Path, address: &str, port: u16, networks: &[&str]) -> Result<Self> {
        let programs = install()?;
        // PostgreSQL does not run as root, so its user must own the folder.
        let folder = dir.join("postgres");
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
        fs::set_permissions(&folder, fs::Permissions::from_mode(0o700))?;
        let data = folder.join("data").display().to_string();
        let password = folder.join("password");
        fs::write(&password, PASSWORD)?;
        run("chown", &["-R", "postgres:postgres", &folder.display().to_string()])?;
        let initdb = programs.join("initdb").display().to_string();
        let password = format!("--pwfile={}", password.display());
        let user = format!("--username={USER}");
        let auth = "--auth=scram-sha-256";
        run(
            "setpriv",
            &[&AS_POSTGRES[..], &[&initdb, "--no-sync", "-D", &data, &user, &password, auth]].concat(),
        )?;
        let open: Vec<_> =
            networks.iter().map(|network| format!("host all all {network} scram-sha-256\n")).collect();
        let rules = folder.join("data/pg_hba.conf");
        let known = fs::read_to_string(&rules).with_context(|| rules.display().to_string())?;
        fs::write(&rules, known + &open.concat())?;
        let process = Program::new("postgres", Path::new("setpriv"), Lifetime::Independent)
            .args(AS_POSTGRES)
            .args([programs.join("postgres")])
            .args(["-D", &data, "-p", &port.to_string(), "-h", address])
            // It creates no socket in folders of this computer, and need not write to disk, because its data is
            // deleted anyway.
            .args(["-c", "unix_socket_directories=", "-c", "fsync=off"])
            .args(["-c", "dynamic_shared_memory_type=mmap"])
            .start(dir)?;
        let instance = Self { process, programs, folder, address: address.to_owned(), port };
        instance.answers().await?;
        Ok(instance)
    }

    /// The address of a database in the format of kine, which creates the database.
    pub fn data_source(&self, database: &str) -> String {
        format!("postgres://{USER}:{PASSWORD}@{}:{}/{database}?sslmode=disable", self.address, self.port)
    }

    async fn answers(&self) -> Result<()> {
        let began = Instant::now();
        let port = self.port.to_string();
        while run(self.programs.join("pg_isready"), &["-h", &self.address, "-p", &port]).is_err() {
            self.process.check()?;
            if began.elapsed() > Duration::from_secs(30) {
                bail!("PostgreSQL does not answer at {}:{port}", self.address);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok(())
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        // This stops the server at once, even if clients are connected. A SIGKILL would leave shared memory behind.
        let control = self.programs.join("pg_ctl").display().to_string();
        let data = self.folder.join("data").display().to_string();
        let stop = [&AS_POSTGRES[..], &[&control, "stop", "-m", "immediate", "-D", &data]].concat();
        if let Err(error) = run("setpriv", &stop) {
            eprintln!("testbed: {error:#}");
        }
        self.process.stop(Duration::from_secs(5));
        if let Err(error) = fs::remove_dir_all(&self.folder) {
            eprintln!("testbed: removing {}: {error}", self.folder.display());
        }
    }
}

/// Arguments of `setpriv` for running a program as the user `postgres`, whom the package creates.
const AS_POSTGRES: [&str; 4] = ["--reuid=postgres", "--regid=postgres", "--init-groups", "--"];

/// Installs PostgreSQL if necessary, and returns the folder with its programs. The package also starts a server for
/// this computer, which is removed.
fn install() -> Result<PathBuf> {
    let newest = || {
        let found = fs::read_dir(VERSIONS).into_iter().flatten().flatten();
        let with_server = found.filter(|entry| entry.path().join("bin/postgres").exists());
        with_server.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok()).max()
    };
    if newest().is_none() {
        // A removed package leaves the user's databases there.
        let had_data = Path::new("/var/lib/postgresql").exists();
        debian::ensure(&["postgresql"])?;
        if let Some(version) = newest().filter(|_| !had_data) {
            run("pg_dropcluster", &["--stop", &version.to_string(), "main"])?;
        }
    }
    let version = newest().context("the package postgresql contains no server")?;
    Ok(Path::new(VERSIONS).join(version.to_string()).join("bin"))
}
