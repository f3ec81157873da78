//! The etcd that all of Kamaji's clusters share. It has the image of our etcd pods.

use anyhow::Result;
use serde_json::{Value, json};
use testbed::Cluster;
use testbed::certificates::Ca;

use super::chart::SYSTEM;

/// The name of its only pod.
pub const POD: &str = "etcd-0";
const HOST: &str = "etcd-0.etcd.kamaji-system.svc.cluster.local";

/// Its Secret, Service and StatefulSet.
pub fn objects() -> Result<Vec<Value>> {
    let ca = Ca::new("etcd")?;
    let (own, server, root) = (ca.pair(), ca.server("etcd", &[HOST, "127.0.0.1"])?, ca.client("root", &[])?);
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "etcd", "namespace": SYSTEM},
        "stringData": {
            "ca.crt": own.certificate, "ca.key": own.key, "server.crt": server.certificate, "server.key": server.key,
            "root.crt": root.certificate, "root.key": root.key,
        },
    });
    let others = testbed::yaml::objects(&include_str!("store.yaml").replace("IMAGE", e2e::images::ETCD))?;
    Ok([vec![secret], others].concat())
}

/// Kamaji gives each cluster a user that may touch only its own keys, which etcd checks from now on.
pub fn enable_authentication(cluster: &Cluster) -> Result<()> {
    let etcdctl = format!(
        "exec --namespace {SYSTEM} {POD} -- etcdctl --endpoints=https://127.0.0.1:2379 --command-timeout=30s \
         --dial-timeout=30s --cacert=/keys/ca.crt --cert=/keys/root.crt --key=/keys/root.key"
    );
    for command in
        ["user add --no-password root", "role add root", "user grant-role root root", "auth enable"]
    {
        cluster.kubectl(&etcdctl.split(' ').chain(command.split(' ')).collect::<Vec<_>>())?;
    }
    Ok(())
}

/// The object that tells Kamaji of it, under the name of the chart's default.
pub fn data_store() -> Value {
    let key =
        |name: String| json!({"secretReference": {"name": "etcd", "namespace": SYSTEM, "keyPath": name}});
    let pair =
        |name| json!({"certificate": key(format!("{name}.crt")), "privateKey": key(format!("{name}.key"))});
    json!({
        "apiVersion": "kamaji.clastix.io/v1alpha1", "kind": "DataStore", "metadata": {"name": "default"},
        "spec": {
            "driver": "etcd", "endpoints": [format!("{HOST}:2379")],
            "tlsConfig": {"certificateAuthority": pair("ca"), "clientCertificate": pair("root")},
        },
    })
}
