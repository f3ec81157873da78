//! The manifests that run a keeper in the management cluster.

use anyhow::{Context as _, Result};
use k8s_openapi::api::apps::v1::Deployment;
use kube::Api;
use kube::api::ListParams;
use serde_json::{Value, json};

use super::Options;
use crate::management::Management;
use crate::object::text;
use crate::up::in_seconds;
use crate::up::recipe::Recipe;

const FOLDER: &str = "/recipe";

/// The image of the plugin that belongs to the installed manager.
pub async fn default_image(management: &Management) -> Result<String> {
    const UNKNOWN: &str =
        "cannot tell the plugin's image from that of the manager; name it with --keeper-image";
    let managers = ListParams::default().labels("app.kubernetes.io/name=k0smotron,control-plane");
    // In another namespace, anybody might have given a Deployment these labels.
    let all = Api::<Deployment>::namespaced(management.client.clone(), "k0smotron").list(&managers).await;
    let manager = json!(all.context(UNKNOWN)?.items.first());
    beside(text(&manager, "/spec/template/spec/containers/0/image")).context(UNKNOWN)
}

/// `hack/install` and the release give the plugin's image the manager's tag.
fn beside(manager: &str) -> Option<String> {
    let name = manager.split('@').next()?;
    let (repository, tag) = name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/'))?;
    Some(format!("{repository}-plugin:{tag}"))
}

/// A ConfigMap with the recipe's files, and the Deployment.
pub fn objects(options: &Options, recipe: &Recipe<'_>, namespace: &str, image: &str) -> Result<[Value; 2]> {
    let script = recipe.script.as_ref().map(|it| str::from_utf8(&it.content)).transpose();
    let script = script.context("--prepare is no text in UTF-8, which a ConfigMap needs; use a script")?;
    let mut files = json!({});
    k0s::merge(&mut files, json!({"prepare": script, "spec": recipe.spec.as_ref().map(Value::to_string)}));
    let (policy, given) = (&options.policy, recipe.options);
    let file = |name: &str| files.get(name).map(|_| format!("{FOLDER}/{name}"));
    let flags = [
        ("size", Some(policy.size.to_string())),
        ("parallel", Some(policy.parallel.to_string())),
        ("max-age", Some(in_seconds(policy.max_age))),
        ("ttl", Some(in_seconds(policy.ttl))),
        ("timeout", Some(in_seconds(given.timeout))),
        ("workers", Some(given.workers.to_string())),
        ("worker-memory", Some(given.worker_memory.clone())),
        ("expose", Some(given.expose.clone())),
        ("version", given.version.clone()),
        ("image", given.image.clone()),
        ("key", given.key.clone()),
        ("spec", file("spec")),
        ("prepare", file("prepare")),
    ];
    // The kubelet would expand `$(NAME)`.
    let flags =
        flags.into_iter().filter_map(|(name, value)| Some(format!("--{name}={}", value?.replace('$', "$$"))));
    let arguments: Vec<_> = flags.chain(given.restricted.then(|| "--restricted".to_owned())).collect();
    let container = json!({
        "name": "keeper", "image": image, "command": ["kubectl-k0smotron", "pool"], "args": arguments,
        "env": [{"name": "HOME", "value": "/tmp"}], "workingDir": "/tmp",
        "resources": {"requests": {"cpu": "10m", "memory": "64Mi"}},
        "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
        "terminationMessagePolicy": "FallbackToLogsOnError",
        "volumeMounts": [{"name": "recipe", "mountPath": FOLDER}, {"name": "tmp", "mountPath": "/tmp"}],
    });
    let pod = json!({
        "serviceAccountName": options.service_account, "enableServiceLinks": false, "containers": [container],
        "securityContext": {"runAsNonRoot": true, "runAsUser": 65532, "seccompProfile": {"type": "RuntimeDefault"}},
        "volumes": [
            {"name": "recipe", "configMap": {"name": options.name, "defaultMode": 0o555}}, {"name": "tmp", "emptyDir": {}},
        ],
    });
    let labels = json!({"app": "k0smotron-pool", "pool": options.name});
    let metadata = json!({"name": options.name, "namespace": namespace, "labels": labels});
    let annotations = json!({super::spare::RECIPE: k0s::digest(&files)});
    let template = json!({"metadata": {"labels": labels, "annotations": annotations}, "spec": pod});
    Ok([
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": files}),
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata,
            "spec": {"replicas": 1, "strategy": {"type": "Recreate"}, "selector": {"matchLabels": labels}, "template": template},
        }),
    ])
}

#[test]
fn the_image_of_the_plugin_has_the_tag_of_the_manager() {
    for (manager, plugin) in [
        ("example.com:5000/k0smotron:v3-1a", Some("example.com:5000/k0smotron-plugin:v3-1a")),
        ("example.com/k0smotron:v3@sha256:1a", Some("example.com/k0smotron-plugin:v3")),
        ("example.com:5000/k0smotron@sha256:1a", None),
    ] {
        assert_eq!(beside(manager).as_deref(), plugin);
    }
}

#[test]
fn the_keeper_in_the_pod_has_the_same_recipe() {
    use clap::Parser as _;
    let parse = |words: Vec<String>| match crate::Arguments::parse_from(words).command {
        crate::Command::Pool(options) => options,
        _ => unreachable!(),
    };
    let words = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
    let arguments = |options: &Options| {
        let [_, deployment] = objects(options, &options.recipe.read().unwrap(), "ci", "plugin").unwrap();
        let all = deployment["spec"]["template"]["spec"]["containers"][0]["args"].clone();
        serde_json::from_value::<Vec<String>>(all).unwrap()
    };
    let first = arguments(&parse(words("plugin pool --size 3 --restricted --version 1.36.3 --key $(HOME)")));
    assert!(
        ["--key=$$(HOME)", "--restricted", "--version=1.36.3"]
            .iter()
            .all(|it| first.contains(&it.to_string()))
    );
    let in_pod = first.iter().map(|it| it.replace("$$", "$"));
    assert_eq!(arguments(&parse(words("plugin pool").into_iter().chain(in_pod).collect())), first);
}
