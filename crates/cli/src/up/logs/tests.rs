//! What is saved of a workload cluster.

use std::convert::Infallible;
use std::path::{Component, Path};

use kube::client::Body;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::{Saver, file_name, new_folder, prepare};

fn pod(name: &str) -> Value {
    json!({
        "metadata": {"name": name, "namespace": "n", "annotations": {"applied": "Hunter"}},
        "spec": {"containers": [{"name": "app", "image": "app:1", "args": ["Hunter"], "env": [{"value": "Hunter"}]}]},
        "status": {
            "initContainerStatuses": [{"name": "init", "state": {"terminated": {}}}],
            "containerStatuses": [{"name": "app", "state": {"waiting": {}}, "lastState": {"terminated": {"exitCode": 3}}}],
        },
    })
}

fn answer(path: &str, query: &str) -> Option<Vec<u8>> {
    let list = |item: Value, next: &str| {
        Some(json!({"metadata": {"continue": next}, "items": [item]}).to_string().into())
    };
    match path.strip_prefix("/api/v1/")? {
        "pods" if query.contains("continue=2") => list(pod("b"), ""),
        "pods" => list(pod("a"), "2"),
        "events" => list(json!({"metadata": {}, "reason": "BackOff"}), ""),
        "namespaces/n/pods/a/log" if query.contains("previous=true") => Some(vec![0; 33 << 20]),
        "namespaces/n/pods/b/log" if query.contains("previous=true") => Some(b"crashed \xff".into()),
        "namespaces/n/pods/b/log" => Some(b"prepared".into()),
        _ => None,
    }
}

#[tokio::test]
async fn all_that_answers_is_saved_without_passwords_and_the_rest_is_listed() {
    let server = tower::service_fn(|request: http::Request<Body>| {
        let body = answer(request.uri().path(), request.uri().query().unwrap_or_default());
        let response = http::Response::builder().status(if body.is_some() { 200 } else { 500 });
        std::future::ready(Ok::<_, Infallible>(response.body(Body::from(body.unwrap_or_default())).unwrap()))
    });
    let folder = tempfile::tempdir().unwrap();
    let saver = Saver::new(folder.path());
    saver.save(&kube::Client::new(server, "default")).await;
    let read = |path: &str| std::fs::read(folder.path().join(path)).unwrap();
    assert_eq!(read("logs/n/b/app.previous.log"), b"crashed \xff");
    assert_eq!(read("logs/n/b/init.log"), b"prepared");
    assert_eq!(read("events.yaml"), b"---\nreason: BackOff\n");
    let pods = String::from_utf8(read("pods.yaml")).unwrap();
    assert!(pods.contains("app:1") && pods.contains("exitCode: 3") && !pods.contains("Hunter"), "{pods}");
    let missing = saver.missing();
    assert_eq!(missing.len(), 3, "{missing:?}");
    for what in ["nodes.yaml", "a/init.log", "a/app.previous.log: a file may have 32 MiB"] {
        assert!(missing.iter().any(|it| it.contains(what)), "{missing:?}");
    }
}

#[test]
fn a_file_is_refused_as_the_folder_and_earlier_logs_stay() {
    assert!(prepare(tempfile::NamedTempFile::new().unwrap().path()).is_err());
    let parent = tempfile::tempdir().unwrap();
    let folder = parent.path().join("new/logs");
    prepare(&folder).unwrap();
    assert_eq!(folder.read_dir().unwrap().count(), 0);
    for name in ["a", "a.2", "a.3"] {
        assert_eq!(new_folder(&folder, "a").unwrap(), folder.join(name));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn any_name_stays_in_its_folder_and_suits_artifacts(name in r#"\.{0,2}[a./\\":<>|*?\r\nä]{0,4}"#) {
        let file = file_name(&name);
        prop_assert!(Path::new(&file).components().eq([Component::Normal(file.as_ref())]));
        prop_assert!(!file.starts_with('.') && !file.contains(|it| "\\\":<>|*?\r\n".contains(it)));
    }
}
