//! Pod templates and patches on a real API server (H-41, H-60).

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use api::HostedCluster;
use hosted::resources::customise::strategic;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Secret, Service};
use kube::api::{ListParams, Patch, PatchParams, PostParams};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;

use crate::stories::{a_restarted_manager_writes_nothing, available, has, sqlite};
use crate::world::World;

fn patch(kind: &str, component: &str, type_: &str, content: &str) -> Value {
    json!({"target": {"kind": kind, "component": component}, "patch": {"type": type_, "content": content}})
}

async fn follows(world: &World, spec: Value) -> Result<()> {
    world.patch("one", json!({"spec": spec})).await?;
    let is_current = |one: &HostedCluster| {
        one.status.as_ref().is_some_and(|status| status.observed_generation == one.metadata.generation)
    };
    let done =
        |one: &HostedCluster| is_current(one) && available(one) && has("Reconciled", "Reconciled", "")(one);
    world.until("one", "followed", done).await.map(drop)
}

/// Labels, annotations and spec of the StatefulSet and the Service.
async fn shape(world: &World) -> Result<Value> {
    let set = json!(world.api::<StatefulSet>().get("kmc-one").await?);
    let service = json!(world.api::<Service>().get("kmc-one").await?);
    let of = |one: &Value| json!([one["metadata"]["labels"], one["metadata"]["annotations"], one["spec"]]);
    Ok(json!([of(&set), of(&service)]))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h41_a_customised_cluster_is_at_rest_and_what_is_removed_leaves_nothing_behind() -> Result<()> {
    let (world, faults) = (World::new().await?, FaultHandle::new());
    let manager = world.manager(&faults)?;
    world.create("one", sqlite()).await?;
    world.until("one", "available", available).await?;
    let plain = shape(&world).await?;

    // The API server adds defaults to all this, drops what is empty, and writes quantities in its own way.
    let sidecar = json!({
        "name": "sidecar", "image": "s", "ports": [{"containerPort": 80}], "resources": {"limits": {"cpu": 0.5}},
        "env": [{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}], "stdin": false,
    });
    let template = json!({"metadata": {"labels": {"team": "a"}}, "spec": {"containers": [sidecar], "tolerations": [], "serviceAccountName": "default"}});
    let volume = "spec: {template: {spec: {volumes: [{name: cache, emptyDir: {sizeLimit: 1024Mi}}]}}}";
    let config = "data: {K0SMOTRON_K0S_YAML: 'spec: {api: {sans: [patched]}, storage: {type: etcd}}'}";
    let patches = [
        patch("StatefulSet", "control-plane", "strategic", volume),
        patch(
            "Service",
            "control-plane",
            "json",
            "[{op: add, path: /spec/ports/-, value: {name: web, port: 80}}]",
        ),
        patch("Service", "control-plane", "merge", "metadata: {namespace: default, annotations: {a: b}}"),
        patch("ConfigMap", "cluster-config", "merge", config),
    ];
    follows(&world, json!({"podTemplate": template, "patches": patches})).await?;
    let customised = shape(&world).await?;
    for part in [r#""cpu":"500m""#, r#""sizeLimit":"1Gi""#, r#""name":"web""#, r#""a":"b""#, r#""team":"a""#]
    {
        assert!(customised.to_string().contains(part), "{part}: {customised}");
    }
    let configs = ListParams::default().labels("app.kubernetes.io/component=cluster-config");
    let configs = world.api::<Secret>().list(&configs).await?.into_iter().filter_map(|secret| secret.data);
    let mut texts = configs.map(|data| String::from_utf8_lossy(&data["k0s.yaml"].0).into_owned());
    assert!(texts.any(|text| text.contains("patched") && text.contains("kine") && !text.contains("etcd")));
    world.quiet(&faults, Duration::from_secs(2)).await?;

    world.kubectl(&["annotate", "service", "kmc-one", "--overwrite", "a=edited"])?;
    world.eventually("the edit is undone", || async { Ok(shape(&world).await? == customised) }).await?;
    for (content, text) in
        [("spec: {sessionAffinity: Sticky}", "Unsupported value"), ("spec: {typo: 1}", "typo")]
    {
        let mut more = patches.to_vec();
        more.push(patch("Service", "control-plane", "merge", content));
        world.patch("one", json!({"spec": {"patches": more}})).await?;
        let refused = world.until("one", "refused", has("Reconciled", "InvalidPatch", text)).await?;
        assert!(has("Reconciled", "InvalidPatch", "spec.patches[4]")(&refused) && available(&refused));
        assert_eq!(shape(&world).await?, customised);
    }
    world
        .patch(
            "one",
            json!({"spec": {"patches": patches, "podTemplate": {"spec": {"priorityClassName": "none"}}}}),
        )
        .await?;
    world
        .until("one", "refused", has("Reconciled", "InvalidPatch", "no PriorityClass with name none"))
        .await?;
    assert_eq!(shape(&world).await?, customised);
    follows(&world, json!({"podTemplate": {"spec": {"priorityClassName": null}}})).await?;
    world.quiet(&faults, Duration::from_secs(2)).await?;
    drop(manager);
    a_restarted_manager_writes_nothing(&world).await?;

    let _manager = world.manager(&faults)?;
    follows(&world, json!({"podTemplate": null, "patches": null})).await?;
    assert_eq!(shape(&world).await?, plain);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_strategic_merge_has_the_result_that_the_api_server_gets() -> Result<()> {
    let world = World::new().await?;
    let variable = |name: &str| json!({"name": name, "value": name});
    let container = |name: &str| {
        json!({
            "name": name, "image": "i", "args": ["a"], "env": (["A", "B", "C"].map(variable)),
            "ports": [{"containerPort": 1}], "volumeMounts": [{"name": "v", "mountPath": "/v"}],
        })
    };
    let labels = json!({"a": "b"});
    let pod = json!({
        "containers": [container("one"), container("two")], "initContainers": [container("first")],
        "volumes": [{"name": "v", "emptyDir": {}}], "tolerations": [{"key": "a"}], "nodeSelector": {"a": "1", "b": "2"},
        "hostAliases": [{"ip": "192.0.2.1", "hostnames": ["a"]}], "imagePullSecrets": [{"name": "a"}],
        "topologySpreadConstraints": [{"topologyKey": "a", "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}],
    });
    let set = json!({"metadata": {"name": "set"}, "spec": {"replicas": 0, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod}}});
    let sets = world.api::<StatefulSet>();
    let stored = json!(sets.create(&PostParams::default(), &serde_json::from_value(set)?).await?);
    let of_two = |mut change: Value| {
        change["name"] = json!("two");
        json!({"containers": [change]})
    };
    let names = |names: [&str; 3]| names.map(|name| json!({"name": name}));
    for pod in [
        json!({"containers": [container("new")], "initContainers": [container("also")]}),
        json!({"containers": [{"name": "two", "image": "j"}, container("new"), {"name": "one", "args": null}]}),
        json!({"containers": [{"name": "one", "$patch": "delete"}]}),
        json!({"containers": [{"$patch": "replace"}, container("only")]}),
        of_two(
            json!({"args": ["b"], "env": [variable("B"), variable("N")], "ports": [{"containerPort": 2}]}),
        ),
        of_two(json!({"env": [variable("N"), variable("C"), variable("A")]})),
        of_two(json!({"$setElementOrder/env": names(["C", "B", "A"])})),
        of_two(
            json!({"volumeMounts": [{"name": "v", "mountPath": "/w"}, {"mountPath": "/v", "readOnly": true}]}),
        ),
        json!({"volumes": [{"name": "v", "$retainKeys": ["name", "secret"], "secret": {"secretName": "s"}}]}),
        json!({"tolerations": [{"key": "b"}], "nodeSelector": {"a": null, "c": "3"}}),
        json!({"nodeSelector": {"$patch": "replace", "c": "3"}}),
        json!({"nodeSelector": {"$patch": "delete"}}),
        json!({"hostAliases": [{"ip": "192.0.2.2", "hostnames": ["b"]}], "imagePullSecrets": [{"name": "b"}]}),
        json!({"topologySpreadConstraints": [{"topologyKey": "a", "maxSkew": 2}]}),
    ] {
        let patch = json!({"spec": {"template": {"spec": pod}}});
        let theirs = sets.patch("set", &PatchParams::default().dry_run(), &Patch::Strategic(&patch)).await?;
        let mut ours = stored.clone();
        strategic::merge(&mut ours, &patch).unwrap();
        // So that both have the defaults.
        ours["metadata"]["resourceVersion"] = Value::Null;
        let dry_run = PostParams { dry_run: true, ..PostParams::default() };
        let ours = sets.replace("set", &dry_run, &serde_json::from_value(ours)?).await?;
        assert_eq!(json!(ours.spec), json!(theirs.spec), "{patch}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h60_the_policy_for_tenants_refuses_what_reaches_beyond_their_namespace() -> Result<()> {
    let world = World::new().await?;
    let policy = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../install/tenant-policy.yaml"));
    testbed::control_plane::apply(&world.admin, &testbed::yaml::read(policy)?).await?;
    world.kubectl(&["label", "namespace", world.namespace(), "k0smotron.io/tenant=true"])?;
    world.kubectl(&["annotate", "namespace", world.namespace(), "k0smotron.io/host-suffix=.shop.invalid"])?;
    let probe = ["create", "service", "externalname", "k0smotron", "--external-name=a", "--dry-run=server"];
    world.eventually("the policy is in effect", || async { Ok(world.kubectl(&probe).is_err()) }).await?;
    let _manager = world.manager(&FaultHandle::new())?;
    let ingress =
        |suffix: &str| json!({"apiHost": format!("a{suffix}"), "konnectivityHost": format!("k{suffix}")});
    let mut spec = sqlite();
    spec["ingress"] = ingress(".shop.invalid");
    world.create("one", spec.clone()).await?;
    world.until("one", "available", available).await?;
    let before = shape(&world).await?;

    let change = json!({"spec": {"ingress": ingress(".other.invalid")}});
    // The API server may load the file's second policy later than the first.
    let option = format!("--patch={change}");
    let probe = ["patch", "clusters.k0smotron.io", "one", "--type=merge", &option, "--dry-run=server"];
    world.eventually("both policies are in effect", || async { Ok(world.kubectl(&probe).is_err()) }).await?;
    let foreign = world.patch("one", change).await;
    assert!(format!("{foreign:?}").contains("must end in .shop.invalid"), "{foreign:?}");

    world.kubectl(&["create", "role", "secrets", "--verb=*", "--resource=secrets"])?;
    world.kubectl(&["create", "rolebinding", "team", "--role=secrets", "--user=team"])?;
    let is_refused = |name: &str, more: &str| {
        let create =
            ["create", "secret", "generic", name, "--from-literal=value=a", more, "--dry-run=server"];
        world.kubectl(&create).err().map(|error| format!("{error:?}").contains("take for a kubeconfig"))
    };
    let as_team = || async { Ok(is_refused("x-kubeconfig", "--as=team") == Some(true)) };
    world.eventually("the third policy is in effect", as_team).await?;
    assert_eq!(is_refused("x-kubeconfig", "--from-literal=format=cloud-config"), Some(true));
    assert_eq!(is_refused("x-key", "--as=team"), None);
    assert_eq!(is_refused("x-kubeconfig", "--from-literal=other=a"), None);
    let edit = ["patch", "secret", "one-kubeconfig", "--as=team", "-p", r#"{"stringData": {"value": "a"}}"#];
    assert!(format!("{:?}", world.kubectl(&edit)).contains("take for a kubeconfig"));

    let pod = |spec: Value| json!({"podTemplate": {"spec": spec}});
    let privileged =
        json!({"initContainers": [{"name": "a", "image": "a", "securityContext": {"privileged": true}}]});
    let external = patch("Service", "control-plane", "merge", "spec: {externalIPs: [192.0.2.1]}");
    for (change, text) in [
        (pod(json!({"hostPID": true})), "the processes"),
        (json!({"mounts": [{"path": "/node", "hostPath": {"path": "/"}}]}), "only volumes of the types"),
        (json!({"serviceAccount": "admin"}), "a service account"),
        (pod(privileged), "may not be privileged"),
        (json!({"patches": [external]}), "externalIPs"),
        (
            json!({"ingress": {"annotations": {"nginx.ingress.kubernetes.io/server-alias": "a"}}}),
            "no annotations but",
        ),
    ] {
        let mut changed = spec.clone();
        k0s::merge(&mut changed, change);
        let replace = json!([{"op": "replace", "path": "/spec", "value": changed}]).to_string();
        world.kubectl(&["patch", "clusters.k0smotron.io/one", "--type=json", "-p", &replace])?;
        world.until("one", text, |one| json!(one.status).to_string().contains(text)).await?;
        assert_eq!(shape(&world).await?, before);
    }
    Ok(())
}
