//! A file server that takes the place of the release pages of other projects. Tests make it misbehave, and with
//! `testbed release-pages` downloads can be tried without a network.

use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::releases::release;
use crate::{Tool, ensure, version};

/// How the server behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Behaviour {
    /// The server answers correctly.
    Answer,
    /// The server closes the connection after this many bytes of a file.
    CutOff(u64),
    /// The server accepts the request and does not answer.
    NoAnswer,
}

/// Serves a folder on a free port of the loopback interface until this process ends, and returns the URL. `behaviour`
/// is called with the path of each request.
pub fn serve(folder: &Path, behaviour: impl Fn(&str) -> Behaviour + Send + Sync + 'static) -> Result<String> {
    serve_at(Ipv4Addr::LOCALHOST, folder, behaviour)
}

/// Like `serve`, at another address of this computer, such as the gateway of hosts.
pub fn serve_at(
    address: Ipv4Addr,
    folder: &Path,
    behaviour: impl Fn(&str) -> Behaviour + Send + Sync + 'static,
) -> Result<String> {
    let listener = TcpListener::bind((address, 0)).context("cannot listen")?;
    let url = format!("http://{}", listener.local_addr()?);
    let folder = folder.to_owned();
    let behaviour = std::sync::Arc::new(behaviour);
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let (folder, behaviour) = (folder.clone(), behaviour.clone());
            std::thread::spawn(move || {
                // An error means that the client has closed the connection.
                let _ = answer(stream, &folder, &*behaviour);
            });
        }
    });
    Ok(url)
}

fn answer(mut stream: TcpStream, folder: &Path, behaviour: &dyn Fn(&str) -> Behaviour) -> Result<()> {
    let mut lines = BufReader::new(stream.try_clone()?).lines();
    let request = lines.next().context("no request")??;
    let mut from = 0;
    for line in lines {
        let line = line?.to_lowercase();
        if line.is_empty() {
            break;
        }
        if let Some(range) = line.strip_prefix("range: bytes=") {
            from = range.trim_end_matches('-').parse()?;
        }
    }
    let mut words = request.split(' ');
    let (method, path) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
    let content = method != "HEAD";
    let behaviour = behaviour(path);
    if behaviour == Behaviour::NoAnswer {
        // Returns when the client closes the connection.
        stream.read_exact(&mut [0])?;
    }
    let path = folder.join(path.trim_start_matches('/').replace("%2B", "+"));
    let Ok(mut file) = File::open(&path) else {
        return Ok(
            stream.write_all(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")?
        );
    };
    let size = file.metadata()?.len();
    let status = match from {
        0 => "200 OK".to_owned(),
        from if from >= size => "416 Range Not Satisfiable".to_owned(),
        from => format!("206 Partial Content\r\nContent-Range: bytes {from}-{}/{size}", size - 1),
    };
    let length = size.saturating_sub(from);
    write!(stream, "HTTP/1.1 {status}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n")?;
    if content {
        file.seek(SeekFrom::Start(from))?;
        let sent = if let Behaviour::CutOff(bytes) = behaviour { bytes } else { length };
        std::io::copy(&mut file.take(sent), &mut stream)?;
    }
    Ok(())
}

/// Copies these tools into a folder with the layout in which their projects publish them.
pub fn publish(tools: &[Tool], folder: &Path) -> Result<()> {
    let paths = ensure(tools)?;
    for &tool in tools {
        let Some(release) = release(tool, &version(tool)?) else { continue };
        let file = folder.join(release.file.url.trim_start_matches("https://"));
        let parent = file.parent().context("the file has no folder")?;
        fs::create_dir_all(parent)?;
        match &release.archive {
            None => drop(fs::copy(paths.get(tool)?, &file)?),
            Some(inner) => {
                let staged = parent.join("unpacked");
                fs::create_dir_all(staged.join(inner))?;
                fs::copy(paths.get(tool)?, staged.join(inner).join(tool.name()))?;
                let members = fs::read_dir(&staged)?.map(|entry| Ok(entry?.file_name()));
                let members: Vec<_> = members.collect::<Result<_>>()?;
                run(Command::new("tar").arg("-czf").arg(&file).arg("-C").arg(&staged).args(members))?;
            }
        }
        if let Some(sums) = &release.file.sums {
            let sum = run(Command::new("sha256sum").arg(&file))?;
            fs::write(folder.join(sums.trim_start_matches("https://")), sum)?;
        }
    }
    Ok(())
}

fn run(command: &mut Command) -> Result<String> {
    let out = command.output().with_context(|| format!("cannot run {}", command.get_program().display()))?;
    ensure!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr).trim());
    Ok(String::from_utf8_lossy(&out.stdout).into_owned())
}
