//! The pod of a Job.

use api::auxiliary_pod::{self, main_container};
use serde_json::{Value, json};

use crate::placement::without_nulls;
use crate::{CONTAINER, Request, Source, Volume, Work};

pub const TASK_KEY: &str = "task.json";
pub const SCRATCH: &str = "/job/scratch";
pub const DATA: &str = "/job/data";
pub const CERTIFICATES: &str = "/job/certificates";
pub const TASK: &str = "/job/task";
const TOOLS: &str = "/job/tools";

/// The init container that provides etcd's tools.
pub const TOOLS_CONTAINER: &str = "etcd-tools";
/// The tools must match the cluster's etcd. Copying them lets one process do all steps and explain each failure.
const COPY_TOOLS: &str = r#"for tool in etcdctl etcdutl; do
  path=$(command -v "$tool") || { echo "$tool is missing"; exit 1; }
  cp "$path" "$0"
done"#;

/// The value of the labels `component` and `app.kubernetes.io/component`.
pub const COMPONENT: &str = "snapshot-job";
/// The CPU and the memory that are enough for any Job. The files of a large database count only as cache.
const NEEDS: (&str, &str) = ("250m", "512Mi");

/// The user and group of the etcd image.
const USER: i64 = 1001;

struct Pod {
    spec: Value,
    container: Value,
}

/// The pod template with these labels, followed by its variants for a namespace that refuses it.
pub fn templates(request: &Request<'_>, work: &Work<'_>, labels: &Value) -> Vec<Value> {
    let (own, model) =
        (json!({"metadata": {"labels": labels}, "spec": spec(request, work)}), &request.placement.model);
    auxiliary_pod::variants(&auxiliary_pod::template(model, COMPONENT, own), model, NEEDS)
}

fn spec(request: &Request<'_>, work: &Work<'_>) -> Value {
    let mut pod = Pod::new(request);
    if work.needs_etcd_tools() {
        pod.mount("tools", TOOLS, json!({"emptyDir": {}}));
        let mut init = container(request, TOOLS_CONTAINER, request.etcd_image);
        init["command"] = json!(["/bin/sh", "-ec", COPY_TOOLS, TOOLS]);
        init["volumeMounts"] = json!([{"name": "tools", "mountPath": TOOLS}]);
        pod.spec["initContainers"] = json!([init]);
    }
    match work {
        Work::Take { source, .. } => pod.attach(source, request.placement.database()),
        Work::FillEtcd { claim, .. } => pod.bind(claim, request.placement.database()),
        Work::FillSqlite { claim, .. } => {
            pod.bind(claim, request.placement.database());
            pod.run_like_k0s();
        }
        _ => {}
    }
    // A small request would change no placement, and a LimitRange may refuse it.
    if let Some(file) = work.file().filter(|it| it.size >= 256 << 20) {
        let two_copies = format!("{}Mi", file.size.div_ceil(1 << 19));
        pod.container["resources"]["requests"]["ephemeral-storage"] = json!(two_copies);
    }
    pod.finish()
}

fn container(request: &Request<'_>, name: &str, image: &str) -> Value {
    // A quota may demand limits, and those of the database are enough for its tools.
    let limits = main_container(request.placement.database())["resources"].get("limits");
    let limits = limits.map(|it| json!({"cpu": it["cpu"], "memory": it["memory"]}));
    json!({
        "name": name,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "terminationMessagePolicy": "FallbackToLogsOnError",
        "resources": {"requests": {"cpu": "50m", "memory": "64Mi"}, "limits": limits},
        "securityContext": {"allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": {"drop": ["ALL"]}},
    })
}

impl Pod {
    fn new(request: &Request<'_>) -> Self {
        let mut pod = Self {
            spec: request.placement.spec.clone(),
            container: container(request, CONTAINER, request.image),
        };
        pod.spec["restartPolicy"] = json!("Never");
        pod.spec["automountServiceAccountToken"] = json!(false);
        pod.spec["enableServiceLinks"] = json!(false);
        // The program may be killed at any point, and has nothing to clean up.
        pod.spec["terminationGracePeriodSeconds"] = json!(1);
        pod.container["command"] = json!(["/snapshot", format!("{TASK}/{TASK_KEY}"), "/dev/termination-log"]);
        pod.container["env"] =
            json!([{"name": "PATH", "value": TOOLS}, {"name": "TMPDIR", "value": SCRATCH}]);
        pod.mount("task", TASK, json!({"secret": {"secretName": request.name}}));
        pod.mount("scratch", SCRATCH, json!({"emptyDir": {}}));
        pod
    }

    /// A local volume stays on this pod's node, so the pod asks for all that the database will.
    fn bind(&mut self, claim: &str, database: &Value) {
        self.mount("data", DATA, of_claim(claim));
        self.spec["topologySpreadConstraints"] = database["topologySpreadConstraints"].clone();
        if let Some(apart) = database["affinity"].get("podAntiAffinity") {
            self.spec["affinity"]["podAntiAffinity"] = apart.clone();
        }
        let resources = &mut self.container["resources"];
        for name in ["cpu", "memory"] {
            // A limit without a request is the request.
            let amounts =
                [&main_container(database)["resources"]["requests"][name], &resources["limits"][name]];
            let amount = amounts.into_iter().find(|it| !it.is_null()).cloned();
            if let Some(amount) = amount {
                resources["requests"][name] = amount;
            }
        }
    }

    fn attach(&mut self, source: &Source, database: &Value) {
        match source {
            Source::HostedEtcd { ca_secret, client_secret, .. } => {
                let pair = ["tls.crt", "tls.key"].map(|key| json!({"key": key, "path": key}));
                let sources = json!([
                    {"secret": {"name": ca_secret, "items": [{"key": "tls.crt", "path": "ca.crt"}]}},
                    {"secret": {"name": client_secret, "items": pair}},
                ]);
                self.mount("certificates", CERTIFICATES, json!({"projected": {"sources": sources}}));
            }
            Source::HostedSqlite { volume, node, .. } => {
                let volume = match volume {
                    Volume::Claim(name) => of_claim(name),
                    Volume::HostPath(path) => of_host(path, "Directory"),
                };
                self.mount("data", DATA, volume);
                self.run_like_k0s();
                if let Some(node) = node {
                    self.run_beside_database(node, database);
                }
            }
            Source::NodeEtcd { node, data_dir } => {
                // Single files, because their directory also has the keys of the CAs.
                for (name, file) in [
                    ("ca.crt", "etcd/ca.crt"),
                    ("tls.crt", "apiserver-etcd-client.crt"),
                    ("tls.key", "apiserver-etcd-client.key"),
                ] {
                    let volume = of_host(&format!("{}/pki/{file}", data_dir.trim_end_matches('/')), "File");
                    self.mount(&name.replace('.', "-"), &format!("{CERTIFICATES}/{name}"), volume);
                }
                self.run_on_controller(node);
            }
            // Its certificates are beside the task.
            Source::RemoteEtcd { .. } => {}
            Source::NodeSqlite { node, path } => {
                self.mount("data", DATA, of_host(directory_and_file(path).0, "Directory"));
                self.run_on_controller(node);
            }
        }
    }

    /// Even a reader of sqlite writes beside the database, into the index of its log.
    fn mount(&mut self, name: &str, path: &str, mut volume: Value) {
        let read_only = (![DATA, SCRATCH].contains(&path)).then_some(true);
        volume["name"] = json!(name);
        push(&mut self.spec["volumes"], volume);
        push(
            &mut self.container["volumeMounts"],
            json!({"name": name, "mountPath": path, "readOnly": read_only}),
        );
    }

    /// k0s gives its files to users whose IDs differ between hosts. As root, SQLite creates its log for that owner.
    fn run_like_k0s(&mut self) {
        if or_default(&mut self.spec["securityContext"]["runAsUser"], 0) == 0 {
            self.container["securityContext"]["capabilities"]["add"] =
                json!(["CHOWN", "DAC_OVERRIDE", "FOWNER"]);
        }
    }

    /// By affinity, because the tenant policy forbids `nodeName`. The database stays on a node that is cordoned.
    fn run_beside_database(&mut self, node: &str, database: &Value) {
        let term = json!({"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]});
        self.spec["affinity"] = json!({"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}});
        self.spec["tolerations"] = database["tolerations"].clone();
        push(
            &mut self.spec["tolerations"],
            json!({"key": "node.kubernetes.io/unschedulable", "operator": "Exists"}),
        );
    }

    /// etcd listens on loopback only, and a backup should not depend on the pod network.
    fn run_on_controller(&mut self, node: &str) {
        self.spec["nodeName"] = json!(node);
        self.spec["hostNetwork"] = json!(true);
        self.spec["dnsPolicy"] = json!("Default");
        self.spec["tolerations"] = json!([{"operator": "Exists"}]);
        // With SELinux, containers of other types cannot read the host's files.
        self.spec["securityContext"] = json!({"seLinuxOptions": {"type": "spc_t"}});
        self.run_like_k0s();
    }

    fn finish(mut self) -> Value {
        let security = &mut self.spec["securityContext"];
        let user = or_default(&mut security["runAsUser"], USER);
        let group = security["fsGroup"].as_i64().unwrap_or(user);
        or_default(&mut security["runAsGroup"], group);
        security["runAsNonRoot"] = json!(user != 0);
        security["seccompProfile"] = json!({"type": "RuntimeDefault"});
        self.spec["containers"] = json!([self.container]);
        without_nulls(self.spec)
    }
}

pub fn directory_and_file(path: &str) -> (&str, &str) {
    match path.rsplit_once('/').unwrap_or(("", path)) {
        ("", file) => ("/", file),
        parts => parts,
    }
}

fn of_claim(name: &str) -> Value {
    json!({"persistentVolumeClaim": {"claimName": name}})
}

fn of_host(path: &str, kind: &str) -> Value {
    json!({"hostPath": {"path": path, "type": kind}})
}

/// Sets an ID unless it is set, and returns it.
fn or_default(field: &mut Value, default: i64) -> i64 {
    let id = field.as_i64().unwrap_or(default);
    *field = json!(id);
    id
}

pub fn push(list: &mut Value, item: Value) {
    match list {
        Value::Array(items) => items.push(item),
        _ => *list = Value::Array(vec![item]),
    }
}
