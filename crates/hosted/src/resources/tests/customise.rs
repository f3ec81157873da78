//! Pod templates and patches (H-41).

use serde_json::{Value, json};

use crate::desired::validation;
use crate::endpoint::routing;
use crate::observed::Observed;
use crate::reconcile::plan;
use crate::resources::config::config;
use crate::resources::{container, script};
use crate::situation::Situation;
use crate::tests::settled;
use crate::tests::world::{self, after, applied, effects, exposed, running, serving, with_keys, with_spec};

const SET: (&str, &str) = ("StatefulSet", "kmc-one");

fn patched(
    mut observed: Observed,
    (kind, component): (&str, &str),
    type_: &str,
    content: &Value,
) -> Observed {
    let patch = json!({
        "target": {"kind": kind, "component": component}, "patch": {"type": type_, "content": content.to_string()},
    });
    observed.spec.patches.push(serde_json::from_value(patch).unwrap());
    observed
}

fn new(spec: &str) -> Observed {
    exposed(with_keys(with_spec(&format!("version: v1.36.3\n{spec}"))))
}

fn reconciled(observed: &Observed) -> (String, String) {
    let condition = plan(observed).conditions.into_iter().find(|one| one.type_ == "Reconciled").unwrap();
    (condition.reason, condition.message)
}

#[test]
fn h41_a_patch_follows_the_pod_template_and_is_applied_once() {
    let observed =
        new("podTemplate: {spec: {priorityClassName: a, containers: [{name: sidecar, image: s}]}}");
    let operations = json!([
        {"op": "replace", "path": "/spec/template/spec/priorityClassName", "value": "b"},
        {"op": "add", "path": "/spec/template/spec/containers/0/args/-", "value": "--debug"},
    ]);
    let observed = patched(observed, ("StatefulSet", "control-plane"), "json", &operations);
    let first = applied(&observed, SET);
    let pod = &first["spec"]["template"]["spec"];
    assert_eq!((&pod["priorityClassName"], &pod["containers"][1]["name"]), (&json!("b"), &json!("sidecar")));
    assert_eq!(pod["containers"][0]["args"].to_string().matches("--debug").count(), 1);
    assert!(
        applied(&observed, ("StatefulSet", "kmc-one-etcd"))["spec"]["template"]["spec"]["priorityClassName"]
            .is_null()
    );

    // Another release would build another template, so the one that runs is sent.
    let next = plan(&observed);
    let mut observed = running(after(observed, &next));
    observed.control_plane.as_mut().unwrap().annotations.remove("k0smotron.io/template-rendered");
    assert_eq!(applied(&observed, SET)["spec"], first["spec"]);
}

#[test]
fn h41_what_the_controller_depends_on_is_restored_and_named() {
    let changes = json!({
        "metadata": {"namespace": "other", "ownerReferences": null, "labels": {"cluster": "x", "own": "y"}},
        "spec": {"replicas": 0, "minReadySeconds": 3, "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"},
            "template": {"metadata": {"labels": null, "finalizers": ["a.b/c"]}, "spec": {"containers": [{"name": "etcd", "image": "other"}]}}},
    });
    let observed = patched(new(""), ("StatefulSet", "etcd"), "strategic", &changes);
    let observed = patched(observed, ("ConfigMap", "etcd"), "merge", &json!({"data": null}));
    let mut expected = applied(&new(""), ("StatefulSet", "kmc-one-etcd"));
    expected["metadata"]["labels"]["own"] = json!("y");
    expected["spec"]["minReadySeconds"] = json!(3);
    let mut set = applied(&observed, ("StatefulSet", "kmc-one-etcd"));
    set["metadata"]["annotations"] = expected["metadata"]["annotations"].clone();
    assert_eq!(set, expected);
    assert!(applied(&observed, ("ConfigMap", "kmc-one-etcd-members"))["data"]["members.json"].is_string());
    let (reason, message) = reconciled(&observed);
    assert_eq!(reason, "Reconciled");
    for part in [
        "spec.patches[1] has no effect",
        "spec.patches[0] cannot change metadata.namespace",
        "spec.replicas",
        "0.image",
    ] {
        assert!(message.contains(part), "{part}: {message}");
    }
}

#[test]
fn h40_a_patch_gives_a_route_no_other_host_name() {
    let ingress = || new("ingress: {apiHost: a.example.com, konnectivityHost: k.example.com}");
    let rule = |path: &str| {
        let operation =
            json!([{"op": "replace", "path": format!("/spec/rules/0/{path}"), "value": "changed"}]);
        let observed = patched(ingress(), ("Ingress", "ingress"), "json", &operation);
        applied(&observed, ("Ingress", "kmc-one"))["spec"]["rules"][0].to_string()
    };
    assert!(!rule("host").contains("changed") && rule("http/paths/0/pathType").contains("changed"));
    let other_backend = json!([{"op": "add", "path": "/spec/rules/0/http/paths/-",
        "value": {"path": "/a", "pathType": "Prefix", "backend": {"service": {"name": "other"}}}}]);
    let observed = patched(ingress(), ("Ingress", "ingress"), "json", &other_backend);
    assert_eq!(
        applied(&observed, ("Ingress", "kmc-one"))["spec"],
        applied(&ingress(), ("Ingress", "kmc-one"))["spec"]
    );
}

#[test]
fn h60_a_patch_allows_no_egress() {
    let (plain, name) = (new("networkPolicy: {enabled: true}"), ("NetworkPolicy", "kmc-one"));
    let open = json!({"spec": {"policyTypes": ["Ingress", "Egress"], "egress": [{}]}});
    let observed = patched(plain.clone(), ("NetworkPolicy", "control-plane"), "merge", &open);
    assert_eq!(applied(&observed, name)["spec"], applied(&plain, name)["spec"]);
    assert!(reconciled(&observed).1.contains("spec.egress"));
}

#[test]
fn a_patch_that_cannot_be_applied_is_named_and_nothing_is_written() {
    let doubles = vec![json!({"op": "copy", "from": "/spec", "path": "/spec/a"}); 100];
    let hiding = json!({"name": "other", "mountPath": "/var/lib/k0s/db/"});
    let pod = |spec: Value| json!({"spec": {"template": {"spec": spec}}});
    for (type_, content, text) in [
        ("json", json!([{"op": "remove", "path": "/spec/nothing"}]), "operation 0 at /spec/nothing"),
        ("json", json!(doubles), "makes the object too large"),
        ("json", json!([{"op": "replace", "path": "", "value": 1}]), "must stay"),
        ("merge", json!({"metadata": {"labels": {"a": 1}}}), "expected a string"),
        ("merge", json!({"spec": "text"}), "must stay"),
        (
            "merge",
            pod(json!({"containers": [{"name": "sidecar"}]})),
            "the container \"controller\" must stay",
        ),
        ("merge", pod(json!({"volumes": []})), "the volume \"kmc-one\" and its mount must stay"),
        ("strategic", pod(json!({"volumes": vec![json!({"name": "a"}); 1000]})), "more than 300 items"),
        (
            "strategic",
            pod(json!({"containers": [{"name": "controller", "volumeMounts": [hiding]}]})),
            "would hide the data",
        ),
        (
            "strategic",
            pod(
                json!({"containers": [{"name": "controller", "volumeMounts": [{"name": "other", "mountPath": "/var/lib/k0s/"}]}]}),
            ),
            "would hide the data",
        ),
        ("strategic", pod(json!({"containers": [{"image": "i"}]})), "an item of containers has no name"),
    ] {
        let observed = patched(new(""), ("StatefulSet", "control-plane"), type_, &content);
        let (reason, message) = reconciled(&observed);
        assert!(
            reason == "InvalidPatch" && message.starts_with("spec.patches[0]") && message.contains(text),
            "{message}"
        );
        assert!(effects(&plan(&observed)).is_empty());
    }
}

#[test]
fn a_patch_may_neither_remove_a_port_nor_change_what_k0s_reads_from_the_workload_cluster() {
    let ports = json!({"spec": {"ports": [{"name": "metrics", "port": 2381}]}});
    let config = json!({"data": {"K0SMOTRON_K0S_YAML": "spec: {workerProfiles: []}"}});
    let oidc = json!({"data": {"K0SMOTRON_K0S_YAML": "spec: {api: {extraArgs: {oidc-client-id: a}}}"}});
    for (target, content, text) in [
        (
            ("ConfigMap", "cluster-config"),
            oidc,
            "cannot set oidc-client-id of the API server; use spec.k0sConfig",
        ),
        (("Service", "etcd"), ports, "the port \"client\" must stay"),
        (
            ("ConfigMap", "cluster-config"),
            config,
            "cannot change spec.workerProfiles of k0s; use spec.k0sConfig",
        ),
    ] {
        let observed = exposed(with_keys(with_spec("version: v1.36.3+k0s.2")));
        let (_, message) = reconciled(&patched(observed, target, "merge", &content));
        assert!(message.contains(text), "{message}");
    }
    let observed = patched(new(""), ("ConfigMap", "telemetry"), "merge", &json!({"immutable": true}));
    assert!(applied(&observed, ("ConfigMap", "kmc-one-telemetry-config"))["immutable"].is_null());
}

#[test]
fn a_cluster_is_maintained_although_a_patch_of_its_last_valid_spec_has_stopped_fitting() {
    let unfit = json!([{"op": "remove", "path": "/spec/template/spec/former"}]);
    let mut observed = patched(serving("version: v1.36.3"), ("StatefulSet", "control-plane"), "json", &unfit);
    observed.followed = settled::last_valid(validation::errors(&observed));
    observed.secrets.retain(|secret| secret.name != "one-kubeconfig");
    let effects = effects(&plan(&observed));
    let has = |effect: &str| effects.iter().any(|one| one == effect);
    assert!(has("WriteKubeconfig") && has("apply StatefulSet kmc-one-etcd"), "{effects:?}");
    assert_eq!(reconciled(&observed).0, "InvalidPatch");
    observed.spec.hibernate = Some(true);
    let set = applied(&observed, SET);
    assert_eq!(set["spec"]["replicas"], 0);
    assert_eq!(set["spec"]["template"], observed.control_plane.unwrap().fact.template());
}

#[test]
fn h41_a_patched_configuration_keeps_the_generated_values() {
    let text =
        json!({"data": {"K0SMOTRON_K0S_YAML": "spec: {api: {sans: [patched], externalAddress: former}}"}});
    let observed = patched(new(""), ("ConfigMap", "cluster-config"), "merge", &text);
    let situation = Situation::of(&observed).unwrap();
    let whole = config(&situation.desired, &situation.discovered().unwrap(), None).unwrap();
    let api = &whole["spec"]["api"];
    assert_eq!((&api["port"], &api["externalAddress"]), (&json!(30443), &json!("10.96.0.10")));
    assert!(
        ["patched", "kmc-one.ns.svc"]
            .iter()
            .all(|name| api["sans"].as_array().unwrap().contains(&json!(name)))
    );
}

#[test]
fn h12_a_patched_script_still_ends_before_its_certificates_expire() {
    let script = json!({"data": {"k0smotron-entrypoint.sh": "exec k0s"}});
    let observed = patched(
        new("storage: {type: kine}\npersistence: {type: emptyDir}"),
        ("ConfigMap", "entrypoint"),
        "merge",
        &script,
    );
    assert_eq!(applied(&observed, SET)["spec"]["template"]["spec"]["containers"][0]["args"][0], "timeout");
    assert!(script::restarts_itself(&after(observed.clone(), &plan(&observed)).control_plane.unwrap()));
}

#[test]
fn h41_a_patch_does_not_move_the_api_unnoticed() {
    let on_nodes = |type_, content: Value| {
        patched(new("service: {type: NodePort}"), ("Service", "control-plane"), type_, &content)
    };
    let port = on_nodes("json", json!([{"op": "replace", "path": "/spec/ports/0/nodePort", "value": 31000}]));
    assert_eq!(reconciled(&port).0, "InvalidPatch");
    assert!(reconciled(&on_nodes("merge", json!({"spec": {"type": "ClusterIP"}}))).1.contains("spec.type"));

    let plain = new("ingress: {apiHost: a.example.com, konnectivityHost: k.example.com}");
    let observed =
        patched(plain.clone(), ("Ingress", "ingress"), "merge", &json!({"metadata": {"annotations": null}}));
    assert_ne!(routing::settings(&observed), routing::settings(&plain), "another handshake is due");
}

#[test]
fn a_json_patch_can_add_an_annotation_to_a_stateful_set() {
    let operations = json!([{"op": "add", "path": "/metadata/annotations/a", "value": "b"}]);
    let observed = patched(new(""), ("StatefulSet", "control-plane"), "json", &operations);
    assert_eq!(applied(&observed, SET)["metadata"]["annotations"]["a"], "b");
}

#[test]
fn patches_of_the_configuration_and_the_script_restart_the_pods_and_others_do_not() {
    let template = |target, content: Value| {
        let observed = patched(serving("version: v1.36.3"), target, "merge", &content);
        applied(&observed, SET)["spec"]["template"].clone()
    };
    let plain = applied(&serving("version: v1.36.3"), SET)["spec"]["template"].clone();
    let labelled = json!({"metadata": {"labels": {"a": "b"}}});
    for target in
        [("Service", "control-plane"), ("StatefulSet", "control-plane"), ("ConfigMap", "cluster-config")]
    {
        assert_eq!(template(target, labelled.clone()), plain, "{target:?}");
    }
    let config = json!({"data": {"K0SMOTRON_K0S_YAML": "spec: {api: {sans: [patched]}}"}});
    assert_ne!(template(("ConfigMap", "cluster-config"), config), plain);
    let script =
        template(("ConfigMap", "entrypoint"), json!({"data": {"k0smotron-entrypoint.sh": "echo $$"}}));
    let script = script["spec"]["containers"][0]["args"][2].as_str().unwrap();
    assert!(script.starts_with(&container::without_proxy("kmc-one-etcd-client.ns.svc")));
    assert!(k0s::Stacks::are_held_by(script));
    assert!(script.ends_with(") &\necho $$$$"), "the kubelet halves these");
}

#[test]
fn a_copied_configuration_may_not_name_the_authentication_file_if_the_pod_lacks_it() {
    let text = "spec: {api: {extraArgs: {authentication-config: /etc/k0s/authentication.yaml}}}";
    let oidc = "k0sConfig: {spec: {api: {extraArgs: {oidc-client-id: a}}}}";
    for (spec, reason) in [("", "Reconciled"), (oidc, "InvalidPatch")] {
        let observed = exposed(with_keys(with_spec(&format!("version: v1.36.3+k0s.2\n{spec}"))));
        let content = json!({"data": {"K0SMOTRON_K0S_YAML": text}});
        assert_eq!(
            reconciled(&patched(observed, ("ConfigMap", "cluster-config"), "merge", &content)).0,
            reason
        );
    }
}

#[test]
fn a_patch_may_not_make_an_object_too_large_for_the_caches() {
    let sidecar = json!({"name": "sidecar", "image": "s", "args": vec![""; 26_000]});
    let operations = json!([{"op": "add", "path": "/spec/template/spec/containers/-", "value": sidecar}]);
    let (reason, message) =
        reconciled(&patched(new(""), ("StatefulSet", "control-plane"), "json", &operations));
    assert!(reason == "InvalidPatch" && message.contains("values; use at most 5000"), "{message}");
}

#[test]
fn h41_the_audit_sidecar_can_be_resized_but_the_log_cannot_be_bypassed() {
    let with = |pod: &str| new(&format!("audit: {{enabled: true}}\npodTemplate: {{spec: {{{pod}}}}}"));
    let set = applied(&with("initContainers: [{name: audit, resources: {limits: {cpu: '1'}}}]"), SET);
    let template = &set["spec"]["template"];
    assert_eq!(
        template["spec"]["initContainers"][0]["resources"]["limits"],
        json!({"cpu": "1", "memory": "64Mi"})
    );
    assert!(
        template["metadata"]["annotations"].to_string().contains("kmc-one-audit"),
        "autoscalers may evict the pod"
    );

    let (_, message) = reconciled(&with("containers: [{name: audit, image: a}]"));
    assert!(message.contains("rename yours"), "{message}");
    let flag =
        json!([{"op": "add", "path": "/spec/template/spec/containers/0/args/-", "value": "--config=/own"}]);
    for (observed, is_refused) in [(with(""), true), (new(""), false)] {
        let (_, message) = reconciled(&patched(observed, ("StatefulSet", "control-plane"), "json", &flag));
        assert_eq!(message.contains("--config must stay"), is_refused, "{message}");
    }
}

#[test]
fn k0s40_the_node_mask_restarts_no_pod_and_survives_a_patch_that_lacks_it() {
    use crate::resources::config::dynamic_part;
    let dual = json!({"enabled": true, "IPv6podCIDR": "fd00::/56", "IPv6serviceCIDR": "fd01::/108"});
    let spec =
        |flags: Value| json!({"network": {"dualStack": dual}, "controllerManager": {"extraArgs": flags}});
    let with = |flags| new(&format!("k0sConfig: {}", json!({"spec": spec(flags)})));
    let observed = with(json!({"v": "2"}));
    let (pushed, _) = dynamic_part(&world::desired(&observed));
    assert_eq!(pushed["controllerManager"]["extraArgs"], json!({"v": "2", "node-cidr-mask-size-ipv6": "64"}));
    let unfitted = with(json!({"v": "2", "allocate-node-cidrs": "false"}));
    assert_eq!(applied(&observed, SET), applied(&unfitted, SET));

    let text = json!({"spec": spec(json!({"v": "2"}))}).to_string();
    let content = json!({"data": {"K0SMOTRON_K0S_YAML": text}});
    let observed = patched(observed, ("ConfigMap", "cluster-config"), "merge", &content);
    assert_eq!(validation::errors(&observed), []);
}
