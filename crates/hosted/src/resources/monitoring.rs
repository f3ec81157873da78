//! Sidecars that collect the metrics of a control plane (H-71). Scheduler and controller manager listen only inside their
//! pod, so a Prometheus there reads them, and nginx serves what it has as `/metrics`.

use api::defaults::{METRICS_PORT, PROMETHEUS_PORT};
use kube::api::DynamicObject;
use serde_json::{Value, json};

use super::config::Discovered;
use super::customise;
use super::manifests::yaml;
use crate::desired::Desired;
use crate::observed::labels::{Component, clean};

/// Annotation of the control plane's pod template: the digest of the patches for the configuration of monitoring.
const PATCHES: &str = "k0smotron.io/monitoring-patches";

const CONFIG: &str = "/etc/k0smotron/monitoring";
const CERTIFICATE: &str = "/run/k0smotron/metrics";
const ETCD_CLIENT: &str = "/run/k0smotron/etcd";

/// The user `nobody`.
const USER: u32 = 65534;

/// A container that has ended makes its pod not Ready, which would take the API out of its Service. So the program
/// restarts inside the container. The image of nginx is stopped with SIGQUIT.
const RESTART: &str = r#"trap 'kill $!; exit' TERM QUIT
while :; do
  "$@" & wait $!
  sleep 5 & wait $!
done
"#;

/// The ConfigMap with the configuration of both, if metrics are collected.
pub fn config_map(desired: &Desired<'_>, discovered: &Discovered<'_>) -> Option<DynamicObject> {
    desired.spec.is_monitored().then(|| {
        let data =
            json!({"prometheus.yml": yaml(&prometheus(desired, discovered)), "nginx.conf": nginx(discovered)});
        desired.metadata.config_map(&desired.names.monitoring(), Component::Monitoring, &data)
    })
}

fn prometheus(desired: &Desired<'_>, discovered: &Discovered<'_>) -> Value {
    let (cluster, namespace) = (&desired.metadata.name, &desired.metadata.namespace);
    let components = [
        ("kube-apiserver", discovered.ports.0),
        ("kube-scheduler", 10259),
        ("kube-controller-manager", 10257),
    ];
    let target = |(component, port)| json!({"targets": [format!("localhost:{port}")], "labels": {"component": component, "k0smotron_cluster": cluster}});
    let mut jobs = vec![json!({
        "job_name": "k0smotron_cluster_metrics",
        "scheme": "https",
        // Scheduler and controller manager have self-signed certificates, and the connections do not leave the pod.
        "tls_config": {
            "cert_file": format!("{CERTIFICATE}/tls.crt"), "key_file": format!("{CERTIFICATE}/tls.key"), "insecure_skip_verify": true,
        },
        "static_configs": components.map(target),
    })];
    if desired.runs_etcd() {
        let members =
            format!("_client._tcp.{}.{namespace}.svc.{}", desired.names.etcd_peers(), desired.domain);
        let label = |name: &str, value: &str| json!({"target_label": name, "replacement": value});
        jobs.push(json!({
            "job_name": "k0smotron_etcd_metrics",
            "scheme": "https",
            "tls_config": {
                "ca_file": format!("{ETCD_CLIENT}/ca.crt"),
                "cert_file": format!("{ETCD_CLIENT}/tls.crt"),
                "key_file": format!("{ETCD_CLIENT}/tls.key"),
                "server_name": format!("{}.{namespace}.svc", desired.names.etcd_peers()),
            },
            // The members come from DNS, because a change of their number must not restart this pod.
            "dns_sd_configs": [{"names": [members]}],
            "relabel_configs": [label("component", "etcd"), label("k0smotron_cluster", cluster)],
        }));
    }
    json!({"global": {"scrape_interval": "10s"}, "scrape_configs": jobs})
}

/// nginx runs as a single process, so that no worker keeps the port when it has crashed.
fn nginx(discovered: &Discovered<'_>) -> String {
    let has_ipv6 = discovered.cluster_ips.iter().any(|ip| ip.contains(':'));
    let listen =
        if has_ipv6 { format!("[::]:{METRICS_PORT} ipv6only=off") } else { METRICS_PORT.to_string() };
    format!(
        r"daemon off;
master_process off;
pid /tmp/nginx.pid;
error_log stderr;
events {{}}
http {{
  access_log off;
  client_body_temp_path /tmp/body;
  proxy_temp_path /tmp/proxy;
  fastcgi_temp_path /tmp/fastcgi;
  uwsgi_temp_path /tmp/uwsgi;
  scgi_temp_path /tmp/scgi;
  server {{
    listen {listen};
    location = /metrics {{
      proxy_buffering off;
      proxy_pass http://127.0.0.1:{PROMETHEUS_PORT}/federate?match%5B%5D=%7Bjob%3D~%22.%2B%22%7D;
    }}
    location / {{
      return 404;
    }}
  }}
}}
"
    )
}

/// Adds the sidecars to the pod template of the control plane, if metrics are collected.
pub fn add_to(template: &mut Value, desired: &Desired<'_>) {
    let Some([prometheus_image, proxy_image]) = &desired.monitoring_images else { return };
    let [config, certificate, data] =
        ["monitoring", "metrics-client", "metrics"].map(|name| desired.names.own_volume(name));
    let read_only = |name: &str, path: &str| json!({"name": name, "mountPath": path, "readOnly": true});
    let mut mounts = vec![
        read_only(&config, CONFIG),
        read_only(&certificate, CERTIFICATE),
        json!({"name": data, "mountPath": "/prometheus"}),
    ];
    mounts.extend(desired.runs_etcd().then(|| read_only("etcd-client", ETCD_CLIENT)));
    let prometheus = [
        "prometheus",
        &format!("--config.file={CONFIG}/prometheus.yml"),
        "--storage.tsdb.path=/prometheus",
        // Otherwise anybody could exhaust the memory of the pod with queries.
        &format!("--web.listen-address=127.0.0.1:{PROMETHEUS_PORT}"),
        "--storage.tsdb.retention.size=200MB",
    ];
    let nginx = ["nginx", "-c", &format!("{CONFIG}/nginx.conf")];
    let containers = [
        container("monitoring-agent", prometheus_image, &prometheus, PROMETHEUS_PORT, "128Mi", &mounts),
        container("monitoring-proxy", proxy_image, &nginx, METRICS_PORT, "16Mi", &mounts[..1]),
    ];
    // Optional, because the API must start without them.
    let volumes = [
        json!({"name": config, "configMap": {"name": desired.names.monitoring(), "optional": true}}),
        json!({"name": certificate, "secret": {"secretName": desired.names.metrics_client(), "optional": true}}),
        json!({"name": data, "emptyDir": {}}),
    ];
    for (list, more) in [("containers", &containers[..]), ("volumes", &volumes)] {
        if let Some(list) = template["spec"][list].as_array_mut() {
            list.extend_from_slice(more);
        }
    }
    let annotations = clean(json!({
        "prometheus.io/scrape": "true",
        "prometheus.io/port": METRICS_PORT.to_string(),
        "prometheus.io/path": "/metrics",
        // Both read their configuration only at their start.
        PATCHES: customise::digest(desired, &[customise::MONITORING]),
    }));
    json_patch::merge(&mut template["metadata"]["annotations"], &annotations);
}

/// A sidecar has requests, because an autoscaler ignores a pod with a container that has none.
fn container(name: &str, image: &str, program: &[&str], port: u16, memory: &str, mounts: &[Value]) -> Value {
    json!({
        "name": name,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "command": ([&["/bin/sh", "-c", RESTART, name], program].concat()),
        "ports": [{"name": program.first(), "containerPort": port, "protocol": "TCP"}],
        "resources": {"requests": {"cpu": "10m", "memory": memory}},
        "securityContext": {
            "allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}, "runAsUser": USER, "runAsGroup": USER,
        },
        "volumeMounts": mounts,
    })
}
