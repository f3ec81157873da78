//! Git repositories, served over HTTP on loopback.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

use anyhow::Result;
use e2e::run::output;
use testbed::Port;
use testbed::process::{Guard, Lifetime, Program};

pub struct Git {
    pub folder: PathBuf,
    _server: Guard,
    port: Port,
}

impl Git {
    pub async fn serve(folder: PathBuf) -> Result<Self> {
        let (port, script) = (Port::reserve()?, folder.join("cgi-bin/git"));
        fs::create_dir_all(folder.join("cgi-bin"))?;
        fs::write(&script, "#!/bin/sh\nexec git http-backend\n")?;
        fs::set_permissions(&script, fs::Permissions::from_mode(0o755))?;
        let address = format!("127.0.0.1:{}", port.number());
        let server = Program::new("git", &testbed::debian::private_binary("busybox")?, Lifetime::ThisProcess)
            .args(["httpd", "-f", "-p", &address, "-h", &folder.to_string_lossy()])
            .env("GIT_PROJECT_ROOT", &folder)
            .env("GIT_HTTP_EXPORT_ALL", "1")
            .start(&folder)?;
        server.until_listening(&address).await?;
        Ok(Self { folder, _server: Guard(server), port })
    }

    pub fn url(&self, repository: &str) -> String {
        format!("http://127.0.0.1:{}/cgi-bin/git/{repository}", self.port.number())
    }

    /// Commits the subfolder of this name as it is, and returns the hash.
    pub fn commit(&self, repository: &str) -> Result<String> {
        let folder = self.folder.join(repository).display().to_string();
        let settings = ["-C", &folder, "-c", "user.name=test", "-c", "user.email=test@example.invalid"];
        let git = |args: &[&str]| output("git", &[&settings, args].concat());
        git(&["init", "--initial-branch=main"])?;
        git(&["add", "--all"])?;
        git(&["commit", "--allow-empty", "--no-gpg-sign", "--message=Change"])?;
        Ok(git(&["rev-parse", "HEAD"])?.trim().to_owned())
    }
}
