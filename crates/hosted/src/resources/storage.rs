//! What each back end adds to the k0s configuration and to the control plane pods.

use api::defaults::NATS_PORT;
use api::hosted::CertificateType;
use hosted_storage::{ETCD_FILES, Storage};
use serde_json::{Value, json};

use super::control_plane::MODE_PUBLIC;
use super::nats;
use crate::desired::Desired;

/// `spec.storage` of k0s.
pub fn config(desired: &Desired<'_>, source: Option<&str>) -> Value {
    let etcd = |endpoints: Value, prefix: &str, tls: bool| {
        let mut cluster = json!({"endpoints": endpoints, "etcdPrefix": prefix});
        for (field, file) in
            ["caFile", "clientCertFile", "clientKeyFile"].iter().zip(ETCD_FILES).filter(|_| tls)
        {
            cluster[field] = format!("/run/k0smotron/etcd/{file}").into();
        }
        json!({"type": "etcd", "etcd": {"externalCluster": cluster}})
    };
    let kine = |source: &str| json!({"type": "kine", "kine": {"dataSource": source}});
    let (namespace, name) = (&desired.metadata.namespace, &desired.metadata.name);
    match desired.storage {
        Storage::ManagedEtcd => etcd(
            json!([format!("https://{}:2379", etcd_host(desired))]),
            desired.metadata.etcd_prefix(),
            true,
        ),
        Storage::ExternalEtcd(external) => {
            etcd(json!(external.endpoints), &external.prefix_of(namespace, name), external.secret().is_some())
        }
        Storage::EmbeddedNats => kine(&nats::data_source(desired)),
        Storage::Server | Storage::InPod { .. } | Storage::Unknown => {
            source.map_or_else(|| json!({"type": "kine"}), kine)
        }
    }
}

/// The name under which API servers reach the managed etcd.
pub fn etcd_host(desired: &Desired<'_>) -> String {
    format!("{}.{}.svc", desired.names.etcd_clients(), desired.metadata.namespace)
}

/// Items for the lists of a pod.
#[derive(Default)]
pub struct Attachment {
    pub mounts: Vec<Value>,
    pub volume: Option<Value>,
    pub port: Option<Value>,
}

/// What a pod needs to reach its database.
pub fn attachment(desired: &Desired<'_>, config_secret: &str) -> Attachment {
    let files = |name: &str, path: &str, secrets: &[Value]| {
        let sources: Value = secrets.iter().map(|secret| json!({"secret": secret})).collect();
        let volume = json!({"name": name, "projected": {"defaultMode": MODE_PUBLIC, "sources": sources}});
        let mounts = vec![json!({"name": name, "mountPath": path, "readOnly": true})];
        Attachment { mounts, volume: Some(volume), port: None }
    };
    let item = |key: &str, path: &str| json!({"key": key, "path": path});
    let secret = |name: &str, items: &[Value]| json!({"name": name, "items": items});
    let etcd_client = |secrets: &[Value]| files("etcd-client", "/run/k0smotron/etcd", secrets);
    match desired.storage {
        Storage::ManagedEtcd => {
            let pair = ["tls.crt", "tls.key"].map(|file| item(file, file));
            etcd_client(&[
                secret(&desired.certificate_secret(CertificateType::Etcd), &[item("tls.crt", "ca.crt")]),
                secret(&desired.certificate_secret(CertificateType::ApiserverEtcdClient), &pair),
            ])
        }
        Storage::ExternalEtcd(external) if external.secret().is_some() => {
            etcd_client(&[secret(config_secret, &ETCD_FILES.map(|file| item(&format!("etcd-{file}"), file)))])
        }
        Storage::EmbeddedNats => {
            let mut secrets = vec![secret(config_secret, &[item("nats.conf", "nats.conf")])];
            secrets.extend(
                nats::secret_name(desired.spec, &desired.metadata.name).map(|it| json!({"name": it})),
            );
            let mut all = files(&desired.names.own_volume("nats"), nats::FILES, &secrets);
            all.mounts.insert(0, json!({"name": nats::CLAIM, "mountPath": nats::DATA}));
            all.port = Some(json!({"name": "nats-cluster", "containerPort": NATS_PORT, "protocol": "TCP"}));
            all
        }
        Storage::ExternalEtcd(_) | Storage::Server | Storage::InPod { .. } | Storage::Unknown => {
            Attachment::default()
        }
    }
}
