//! Pods that work for a cluster beside its own: Jobs, trials and workers. They are modelled on one of its StatefulSets, so
//! that the namespace's policies admit them too (H-174).

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::{Selector, SelectorExt as _};
use serde_json::{Map, Value, json};

use crate::quantity::is_less;

/// The fields that decide where a pod may run, and how it gets its images. A service account may bring credentials, so it is
/// not among them.
const INHERITED: [&str; 6] = [
    "nodeSelector",
    "tolerations",
    "schedulerName",
    "priorityClassName",
    "runtimeClassName",
    "imagePullSecrets",
];
/// Parts of the keys of labels and annotations that describe the model itself: its cluster, containers, volumes, ports and address.
const OF_THE_MODEL: [&str; 9] = [
    "k0smotron.io/",
    "cluster.x-k8s.io/",
    "container.apparmor.security.beta.kubernetes.io/",
    "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes",
    "backup.velero.io/",
    "prometheus.io/",
    "cni.projectcalico.org/ipAddrs",
    // Vault's injector refuses a pod without a service account token.
    "vault.hashicorp.com/",
    "k8s.v1.cni.cncf.io/networks",
];

/// The labels of a model for an object with this component. Nothing that selects a cluster's pods matches them.
pub fn labels(model: &Value, component: &str) -> Value {
    let mut labels = of_users(&model["metadata"]["labels"]);
    labels.extend(of_users(&model["spec"]["template"]["metadata"]["labels"]));
    labels.remove("cluster");
    labels.insert("app".to_owned(), json!("k0smotron"));
    labels.extend(["component", "app.kubernetes.io/component"].map(|key| (key.to_owned(), json!(component))));
    labels.into()
}

/// The pod template `own`, with the labels, annotations and scheduling of a StatefulSet wherever it has none itself.
pub fn template(model: &Value, component: &str, own: Value) -> Value {
    let (metadata, pod) = (&model["spec"]["template"]["metadata"], &model["spec"]["template"]["spec"]);
    let mut spec: Map<_, _> =
        INHERITED.iter().filter_map(|field| Some(((*field).to_owned(), pod.get(field)?.clone()))).collect();
    if let Some(nodes) = pod["affinity"].get("nodeAffinity") {
        spec.insert("affinity".to_owned(), json!({"nodeAffinity": nodes}));
    }
    if own["spec"]["restartPolicy"] == "Never" {
        // The pod never becomes Ready, so a Service that selects the user's labels sends it no requests.
        spec.insert("readinessGates".to_owned(), json!([{"conditionType": "ServesRequests"}]));
    }
    let metadata =
        json!({"labels": labels(model, component), "annotations": of_users(&metadata["annotations"])});
    let mut template = json!({"metadata": metadata, "spec": spec});
    k0s::merge(&mut template, own);
    template
}

/// A pod template, followed by its variants for a namespace that refuses it. `needs` is the CPU and the memory for its work.
pub fn variants(template: &Value, model: &Value, needs: (&str, &str)) -> Vec<Value> {
    let pod = &model["spec"]["template"]["spec"];
    let mut all = with_other_resources(&without_repelled_labels(template.clone(), pod), pod, needs);
    if all.first() != Some(template) {
        all.extend(with_other_resources(template, pod, needs));
    }
    all
}

/// The scheduler keeps a pod away from the nodes of those whose anti-affinity selects it, and a Job may need such a node.
fn without_repelled_labels(mut template: Value, pod: &Value) -> Value {
    let terms = &pod["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"];
    for term in terms.as_array().into_iter().flatten() {
        let selector: LabelSelector =
            serde_json::from_value(term["labelSelector"].clone()).unwrap_or_default();
        let expressions = selector.match_expressions.iter().flatten().map(|it| &it.key);
        let mut keys: Vec<_> =
            selector.match_labels.iter().flat_map(|all| all.keys()).chain(expressions).collect();
        // Network policies select by this one.
        keys.sort_by_key(|key| *key == "app");
        for key in keys {
            let labels = serde_json::from_value(template["metadata"]["labels"].clone()).unwrap_or_default();
            if Selector::try_from(selector.clone()).is_ok_and(|it| it.matches(&labels)) {
                template["metadata"]["labels"].as_object_mut().and_then(|all| all.remove(key));
            }
        }
    }
    template
}

/// Equal requests and limits meet any ratio, and the model's amounts any minimum and maximum. No variant but the last
/// requests less than the template, which may reserve room on the node of a new volume.
fn with_other_resources(template: &Value, pod: &Value, (cpu, memory): (&str, &str)) -> Vec<Value> {
    fn at_least<'a>(container: &'a Value, name: &str, needed: &'a str) -> &'a str {
        let amount =
            ["requests", "limits"].iter().find_map(|kind| container["resources"][kind][name].as_str());
        amount.filter(|amount| is_less(needed, amount)).unwrap_or(needed)
    }
    let (own, main) = (&template["spec"]["containers"][0], main_container(pod));
    let mut all = vec![template.clone()];
    let (cpu, memory) = (at_least(own, "cpu", cpu), at_least(own, "memory", memory));
    for (cpu, memory) in [(cpu, memory), (at_least(main, "cpu", cpu), at_least(main, "memory", memory))] {
        let amounts = json!({"cpu": cpu, "memory": memory});
        let resources = json!({"resources": {"requests": amounts, "limits": amounts}});
        all.push(with_containers(template, |container| k0s::merge(container, resources.clone())));
    }
    let mut last = with_containers(template, |container| {
        container["resources"] = main.get("resources").cloned().unwrap_or(json!({}));
        if let Some(policy) = main.get("imagePullPolicy") {
            container["imagePullPolicy"] = policy.clone();
        }
    });
    if let Some(shared) = pod.get("resources") {
        last["spec"]["resources"] = shared.clone();
    }
    all.push(last);
    all.dedup();
    all
}

/// The container of k0s or etcd in a pod spec. A service mesh may have put its own first (H-78).
pub fn main_container(pod: &Value) -> &Value {
    let all = pod["containers"].as_array().into_iter().flatten();
    all.min_by_key(|one| one["name"] != "controller" && one["name"] != "etcd").unwrap_or(&Value::Null)
}

fn with_containers(template: &Value, change: impl Fn(&mut Value)) -> Value {
    let mut changed = template.clone();
    for list in ["/spec/initContainers", "/spec/containers"] {
        changed.pointer_mut(list).and_then(Value::as_array_mut).into_iter().flatten().for_each(&change);
    }
    changed
}

fn of_users(map: &Value) -> Map<String, Value> {
    let mut map = map.as_object().cloned().unwrap_or_default();
    map.retain(|key, _| {
        !cluster_api::tracking::is_tracking(key) && !OF_THE_MODEL.iter().any(|part| key.contains(part))
    });
    map
}

#[cfg(test)]
mod tests {
    use super::*;

    fn model(resources: &Value) -> Value {
        json!({
            "metadata": {"labels": {"cost-centre": "7", "team": "all", "k0smotron.io/cluster-uid": "u"}},
            "spec": {"template": {
                "metadata": {
                    "labels": {"app": "k0smotron", "cluster": "a", "component": "etcd", "team": "shop",
                        "cluster.x-k8s.io/control-plane": "true"},
                    "annotations": {"linkerd.io/inject": "disabled", "prometheus.io/scrape": "true",
                        "container.apparmor.security.beta.kubernetes.io/etcd": "runtime/default"},
                },
                "spec": {
                    "nodeSelector": {"pool": "a"}, "schedulerName": "packer", "hostNetwork": true,
                    "affinity": {"nodeAffinity": {}, "podAntiAffinity": {}},
                    "containers": [{"name": "proxy"}, {"name": "etcd", "resources": resources}],
                },
            }},
        })
    }

    #[test]
    fn h174_a_pod_takes_what_users_have_set_and_is_not_taken_for_one_of_the_cluster() {
        let own = json!({"spec": {"restartPolicy": "Never", "nodeSelector": {"os": "linux"}}});
        let labels = json!({"cost-centre": "7", "team": "shop", "app": "k0smotron", "component": "job",
            "app.kubernetes.io/component": "job"});
        assert_eq!(
            template(&model(&json!({})), "job", own),
            json!({
                "metadata": {"labels": labels, "annotations": {"linkerd.io/inject": "disabled"}},
                "spec": {
                    "nodeSelector": {"pool": "a", "os": "linux"}, "schedulerName": "packer", "restartPolicy": "Never",
                    "affinity": {"nodeAffinity": {}}, "readinessGates": [{"conditionType": "ServesRequests"}],
                },
            })
        );
    }

    #[test]
    fn h174_resources_go_from_the_pods_own_to_those_of_the_model() {
        let small = json!({"requests": {"cpu": "50m"}});
        let tried = |of_model: &Value| -> Vec<Value> {
            let container = json!([{"resources": small}]);
            let own = json!({"spec": {"initContainers": container, "containers": container}});
            let all = variants(&own, &model(of_model), ("250m", "512Mi"));
            assert!(all.iter().all(|it| it["spec"]["initContainers"] == it["spec"]["containers"]));
            all.iter().map(|it| it["spec"]["containers"][0]["resources"].clone()).collect()
        };
        let equal = |cpu, memory| json!({"requests": {"cpu": cpu, "memory": memory}, "limits": {"cpu": cpu, "memory": memory}});
        let large = json!({"requests": {"cpu": "100m", "memory": "1Gi"}, "limits": {"memory": "2Gi"}});
        assert_eq!(tried(&large), [small.clone(), equal("250m", "512Mi"), equal("250m", "1Gi"), large]);
        assert_eq!(tried(&json!({})), [small.clone(), equal("250m", "512Mi"), json!({})]);
    }

    #[test]
    fn h174_labels_that_would_keep_a_job_off_the_databases_node_are_a_last_resort() {
        for (selector, kept) in [
            (json!({"app": "k0smotron", "team": "shop"}), [true, false]),
            (json!({"app": "k0smotron"}), [false, true]),
            (json!({"app": "k0smotron", "cluster": "a"}), [true, true]),
        ] {
            let mut model = model(&json!({}));
            model["spec"]["template"]["spec"]["affinity"]["podAntiAffinity"] = json!({"requiredDuringSchedulingIgnoredDuringExecution": [{"labelSelector": {"matchLabels": selector}}]});
            let all = variants(&template(&model, "job", json!({})), &model, ("1", "1Gi"));
            let has = |pod: &Value| ["app", "team"].map(|key| pod["metadata"]["labels"][key].is_string());
            assert_eq!((has(&all[0]), has(&all[all.len() - 1])), (kept, [true, true]), "{selector}");
        }
    }
}
