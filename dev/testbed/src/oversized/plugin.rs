//! Gives archives to the real plugin. Its API server is a mock on loopback, with one cluster and one worker in a pod.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::Role;

use super::{Answer, archives};

/// Much longer than any answer takes on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(30);
// The first byte of a frame of `exec`.
const STDOUT: u8 = 1;
const STATUS: u8 = 3;

/// Runs `load` with each archive. Fails unless it is loaded, or refused with its limit, as it should be.
pub async fn load_archives(plugin: &Path) -> Result<Vec<Answer>> {
    let (folder, listener) = (tempfile::tempdir()?, TcpListener::bind("127.0.0.1:0").await?);
    let (kubeconfig, file) = (folder.path().join("kubeconfig"), folder.path().join("app.tar"));
    let config = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c"}}],
        "clusters": [{"name": "c", "cluster": {"server": format!("http://{}", listener.local_addr()?)}}],
    });
    std::fs::write(&kubeconfig, config.to_string())?;
    let mut server = tokio::task::JoinSet::new();
    server.spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            // The plugin reports what an error means for it.
            tokio::spawn(serve(stream));
        }
    });
    let mut answers = Vec::new();
    for (input, archive, is_loaded, phrase) in [
        ("load: a file name of 1 GiB", archives::long_name()?, false, "limit of 64 MiB"),
        (
            "load: 20,000 index entries",
            archives::nameless_entries(20_000)?,
            true,
            "Loaded docker.io/library/app:1",
        ),
        ("load: 40,000 index entries", archives::nameless_entries(40_000)?, false, " 4 MiB"),
    ] {
        std::fs::write(&file, archive)?;
        let mut load = Command::new(plugin);
        load.args(["load", "kmc/c"]).arg(&file).env_clear().env("KUBECONFIG", &kubeconfig).kill_on_drop(true);
        let began = Instant::now();
        let output = tokio::time::timeout(TIMEOUT, load.output()).await.context(input)?;
        let (output, time) = (output.with_context(|| plugin.display().to_string())?, began.elapsed());
        let text = String::from_utf8(output.stderr)?;
        ensure!(
            output.status.success() == is_loaded && text.contains(phrase),
            "{input}: {}: {text}",
            output.status
        );
        answers.push(Answer { input, time, text: text.lines().last().unwrap_or_default().to_owned() });
    }
    Ok(answers)
}

async fn serve(stream: TcpStream) -> Result<()> {
    let (mut stream, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        ensure!(stream.read_line(&mut head).await? > 0, "the request has ended early");
    }
    let target = head.split(' ').nth(1).unwrap_or_default();
    if let Some(key) = head.lines().find_map(|line| line.strip_prefix("sec-websocket-key: ")) {
        let accepted = format!(
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
             Sec-WebSocket-Protocol: v4.channel.k8s.io\r\nSec-WebSocket-Accept: {}\r\n\r\n",
            derive_accept_key(key.as_bytes())
        );
        stream.write_all(accepted.as_bytes()).await?;
        return exec(WebSocketStream::from_raw_socket(stream, Role::Server, None).await, target).await;
    }
    let (status, body) = match object(target.split('?').next().unwrap_or_default()) {
        Some(object) => ("200 OK", object),
        None => ("404 Not Found", json!({"status": "Failure", "reason": "NotFound", "code": 404})),
    };
    let answer =
        format!("HTTP/1.1 {status}\r\nConnection: close\r\nContent-Type: application/json\r\n\r\n{body}");
    Ok(stream.write_all(answer.as_bytes()).await?)
}

fn object(path: &str) -> Option<Value> {
    let list = |name: &str, part: &str, value: Value| json!({"metadata": {}, "items": [{"metadata": {"name": name}, part: value}]});
    match path.split_once("/namespaces/default/")? {
        ("/apis/k0smotron.io/v1beta2", "clusters/c") => Some(json!({"metadata": {"name": "c", "uid": "c"}})),
        (_, "statefulsets") => Some(list("worker", "spec", json!({"replicas": 1}))),
        (_, "pods") => {
            let container = json!({"name": "worker", "state": {"running": {}}});
            Some(list("worker-0", "status", json!({"containerStatuses": [container]})))
        }
        _ => None,
    }
}

/// Plays `uname`, and an import that succeeds when it has read an index and the end of the archive.
async fn exec(mut socket: WebSocketStream<BufReader<TcpStream>>, target: &str) -> Result<()> {
    let frame = |channel: u8, text: &str| [&[channel], text.as_bytes()].concat().into();
    if target.contains("uname") {
        socket.send(frame(STDOUT, "x86_64\n")).await?;
    } else {
        let mut tar = Vec::new();
        while !(tar.ends_with(&[0; 1024]) && tar.windows(10).any(|it| it == b"index.json")) {
            tar.extend(socket.next().await.context("the archive has no end")??.into_data().iter().skip(1));
        }
    }
    socket.send(frame(STATUS, r#"{"status":"Success"}"#)).await?;
    while socket.next().await.transpose()?.is_some() {}
    Ok(())
}
