//! The Deployments of the managers and the runtime extension. Their pods run as non-root, with a read-only root file
//! system and without capabilities, as the Pod Security level `restricted` demands (P-24).

use serde_json::{Value, json};

use super::objects::selector;
use super::{Bundle, CERTIFICATE_DIR, NAMESPACE};

/// The settings in which the Deployments differ.
pub(super) struct Program {
    /// The name of the Deployment and its ServiceAccount.
    pub name: String,
    pub selector: Value,
    /// The name of the container, and of the program in the image.
    pub command: &'static str,
    pub args: Vec<String>,
    pub ports: &'static [(&'static str, u16)],
    /// The Secret that is mounted for `--webhook-certs=files`.
    pub of_cert_manager: String,
}

pub(super) fn of_manager(bundle: Bundle, image: &str) -> Value {
    let program = Program {
        name: format!("k0smotron-controller-manager{}", bundle.suffix()),
        selector: selector(bundle),
        command: "manager",
        args: args(bundle),
        ports: &[("webhook-server", 9443), ("metrics", 8080), ("health", 8081)],
        of_cert_manager: format!("k0smotron-webhook-server-cert{}", bundle.suffix()),
    };
    let mut object = deployment(&program, image);
    // Variables of clusterctl. As flags, they would keep a rollback from setting only the image.
    let variables = match bundle {
        Bundle::ControlPlane => vec![
            ("K0SMOTRON_UNPACKED_K0S_IMAGE", r#""""#),
            ("K0SMOTRON_STS_URL", r#""""#),
            ("K0SMOTRON_STS_AUDIENCE", "sts.amazonaws.com"),
            ("K0SMOTRON_STS_CA", r#""""#),
        ],
        _ => Vec::new(),
    };
    if let Some(env) = object["spec"]["template"]["spec"]["containers"][0]["env"].as_array_mut() {
        for (name, default) in variables {
            env.push(json!({ "name": name, "value": format!("${{{name}:={default}}}") }));
        }
    }
    object
}

pub(super) fn deployment(program: &Program, image: &str) -> Value {
    let Program { name, selector, command, of_cert_manager, .. } = program;
    json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": { "name": name, "namespace": NAMESPACE, "labels": selector },
        "spec": {
            "replicas": 1,
            "minReadySeconds": 5,
            "selector": { "matchLabels": selector },
            "strategy": { "type": "RollingUpdate", "rollingUpdate": { "maxUnavailable": 0, "maxSurge": 1 } },
            "template": {
                "metadata": {
                    "labels": selector,
                    "annotations": {
                        "kubectl.kubernetes.io/default-container": command,
                        "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes": "tmp",
                    },
                },
                "spec": {
                    "serviceAccountName": name,
                    "terminationGracePeriodSeconds": 10,
                    "nodeSelector": { "kubernetes.io/os": "linux" },
                    "tolerations": [
                        { "key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule" },
                        // The pods on a dead node wait for the manager, so it must not stay there for five minutes.
                        { "key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 10 },
                    ],
                    "securityContext": { "runAsNonRoot": true, "seccompProfile": { "type": "RuntimeDefault" } },
                    "containers": [container(program, image)],
                    "volumes": [
                        { "name": "tmp", "emptyDir": { "sizeLimit": "64Mi" } },
                        { "name": "cert", "secret": { "secretName": of_cert_manager, "optional": true } },
                    ],
                },
            },
        },
    })
}

fn container(program: &Program, image: &str) -> Value {
    let port =
        |(name, number): &(&str, u16)| json!({ "name": name, "containerPort": number, "protocol": "TCP" });
    json!({
        "name": program.command,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "command": [format!("/{}", program.command)],
        "args": program.args,
        "env": [
            { "name": "POD_NAMESPACE", "valueFrom": { "fieldRef": { "fieldPath": "metadata.namespace" } } },
            { "name": "POD_NAME", "valueFrom": { "fieldRef": { "fieldPath": "metadata.name" } } },
        ],
        "ports": program.ports.iter().map(port).collect::<Vec<_>>(),
        "livenessProbe": {
            "httpGet": { "path": "/healthz", "port": 8081 }, "initialDelaySeconds": 15, "periodSeconds": 20,
        },
        "readinessProbe": {
            "httpGet": { "path": "/readyz", "port": 8081 }, "periodSeconds": 2,
        },
        // No CPU limit: throttling would only make all clusters wait. Most memory is needed at startup, when all
        // kinds are listed at once: about 40 MiB, and half a MiB for each hosted control plane with etcd. For 1,000
        // of them that is 540 MiB, and a manager that is killed at its limit would be killed again at each start. So
        // the limit is twice as high; it reserves nothing.
        "resources": {
            "requests": { "cpu": "10m", "memory": "64Mi" },
            "limits": { "memory": "1Gi" },
        },
        // The image names the user. OpenShift replaces that one, but would refuse a pod that names it.
        "securityContext": {
            "allowPrivilegeEscalation": false,
            "readOnlyRootFilesystem": true,
            "capabilities": { "drop": ["ALL"] },
        },
        "volumeMounts": [
            { "name": "tmp", "mountPath": "/tmp" },
            { "name": "cert", "mountPath": CERTIFICATE_DIR, "readOnly": true },
        ],
    })
}

fn args(bundle: Bundle) -> Vec<String> {
    let mut args = vec![
        "--health-probe-bind-address=:8081".to_owned(),
        "--diagnostics-address=:8080".to_owned(),
        "--leader-elect".to_owned(),
    ];
    if bundle != Bundle::Everything {
        args.push(format!("--enable-controller={}", bundle.mode()));
    }
    if bundle.is_provider() {
        // These are variables of clusterctl, which treats an empty default as none. So the default is a pair of
        // quotes, as in the bundles of the Go implementation, and the manager removes it. With `kubectl apply`
        // variables are not replaced, so the other bundles have none.
        args.push(r#"--feature-gates=${K0SMOTRON_FEATURE_GATES:=""}"#.to_owned());
        args.push(r#"--watch-filter=${K0SMOTRON_WATCH_FILTER:=""}"#.to_owned());
        args.push("--log-level=${K0SMOTRON_LOG_LEVEL:=info}".to_owned());
        args.push("--webhook-certs=${K0SMOTRON_WEBHOOK_CERTS:=self}".to_owned());
    }
    args
}
