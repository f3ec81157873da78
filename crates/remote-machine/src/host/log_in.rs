//! Whether the user may log in and do what a bootstrap needs. Nothing is written to the host.

use bootstrap_data::File;

use super::access::Access;
use super::script::{Script, WRITABLE};
use super::shell::{SHORT, Shell};
use crate::failure::{Failure, Reason};
use crate::ssh::Connection;

/// Logs in, gets the privileges that are needed, and checks that all files could be written.
pub async fn log_in(access: &Access, working_dir: &str, files: &[File]) -> Result<(), Failure> {
    if bootstrap_data::windows::is_windows(files) {
        return Box::pin(crate::windows::log_in(access)).await;
    }
    let connection = Connection::open(&access.target, &access.trust, &access.key).await?;
    let shell = Shell::open(&connection, access.privileged).await?;
    let paths: String = files.iter().flat_map(|file| [file.path.as_str(), "\n"]).collect();
    let output = shell.run(&Script::new(&[("W", working_dir)], WRITABLE), paths.as_bytes(), SHORT).await?;
    if let Some(path) = output.out.lines().find_map(|line| line.strip_prefix("failed ")) {
        let whose = if path == working_dir { "spec.workingDir" } else { "a file of the bootstrap data" };
        return Err(shell.cannot_write(&format!("{path} ({whose})")));
    }
    if !output.out.lines().any(|line| line == "ok") {
        let why = output.err.lines().last().unwrap_or("no output");
        return Err(Failure::new(
            Reason::UploadFailed,
            format!("cannot find out whether the host's files can be written: {}", super::redact(why, &[])),
        ));
    }
    connection.close().await;
    Ok(())
}
