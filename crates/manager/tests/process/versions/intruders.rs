//! Requests that no API server would send, and an object that no user would write.

use std::time::{Duration, Instant};

use anyhow::Result;
use api::kinds::Kind;
use api::kinds::Version::V1Beta1;
use http::Request;
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::Installation;
use crate::bed::ask;

pub async fn a_deep_object_is_converted_but_not_admitted(this: &Installation) -> Result<()> {
    let deep = format!("{}1{}", r#"{"a":"#.repeat(5000), "}".repeat(5000));
    let path =
        |kind: &Kind| format!("/apis/{}/namespaces/default/{}", kind.api_version(V1Beta1), kind.plural);
    let create = async |kind: &Kind, field| {
        let (version, name) = (kind.api_version(V1Beta1), kind.kind);
        let body = format!(
            r#"{{"apiVersion":"{version}","kind":"{name}","metadata":{{"name":"deep"}},"spec":{{"{field}":{deep}}}}}"#
        );
        let request =
            Request::post(path(kind)).header("Content-Type", "application/json").body(body.into_bytes())?;
        anyhow::Ok(this.bed.admin.request_text(request).await?)
    };
    let refused = create(Kind::named("Cluster").unwrap(), "k0sConfig").await.unwrap_err().to_string();
    assert!(refused.contains("spec: is nested 5001 levels deep; use at most 98"), "{refused}");
    // This kind has no admission webhook.
    let config = Kind::named("K0sControllerConfig").unwrap();
    create(config, "k0s").await?;
    assert!(this.bed.admin.request_text(Request::get(path(config)).body(Vec::new())?).await?.contains(&deep));
    let deletion = Request::delete(path(config) + "/deep").body(Vec::new())?;
    Ok(this.bed.admin.request_text(deletion).await.map(drop)?)
}

pub async fn bad_requests_get_an_answer_and_delay_nobody(this: &Installation) -> Result<()> {
    let port = this.ports["control-plane"].number();
    let mut stopped = Vec::new();
    for _ in 0..100 {
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await?;
        // The beginning of a ClientHello.
        stream.write_all(&[0x16, 3, 1, 2, 0, 1]).await?;
        stopped.push(stream);
    }
    let (url, began) = (format!("https://127.0.0.1:{port}"), Instant::now());
    // The API server would use a connection that it has already.
    ask(&url, None, "POST", "/convert", "{}", None).await?;
    assert!(began.elapsed() < Duration::from_secs(4), "the handshakes of others are waited for");
    this.get("Cluster", V1Beta1, "client-v1beta1", "etcd").await?;

    let toy = json!({"apiVersion": "apiextensions.k8s.io/v1", "request": {"uid": "u", "desiredAPIVersion": "toys.io/v2",
        "objects": [{"apiVersion": "toys.io/v1", "kind": "Toy", "metadata": {"name": "ball"}}]}});
    for (path, body, status, text) in [
        ("/convert", "{}".to_owned(), 400, "the body is not a review: missing field"),
        ("/validate-k0smotron-io-v1beta2-cluster", "hello".to_owned(), 400, "the body is not a review"),
        ("/convert", toy.to_string(), 200, "Toy ball cannot be converted"),
        ("/convert", " ".repeat((12 << 20) + 1), 413, "the body is larger than 12 MiB"),
    ] {
        let answer = ask(&url, None, "POST", path, &body, None).await?;
        assert!(answer.status == status && answer.body.contains(text), "{}: {}", answer.status, answer.body);
    }
    let closed = tokio::time::timeout(Duration::from_secs(30), stopped[0].read(&mut [0; 16])).await?;
    assert!(matches!(closed, Ok(0) | Err(_)));
    Ok(())
}
