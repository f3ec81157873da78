//! The data of a first controller on a host with systemd (K0S-12). A script takes the place of k0s.

use anyhow::Result;
use bootstrap_data::{quote_posix, shell};
use serde_json::json;
use testbed::faults::FaultHandle;
use testbed::machine::{Machine, MachineOptions, Network};

use crate::control_plane::{ControlPlane, port};
use crate::world::World;

/// Neither a shell nor systemd may interpret it.
const DATA_DIR: &str = "/data/it's $HOME 100%n";

/// Like k0s, it creates the data of etcd whenever it starts.
const K0S: &str = r#"#!/bin/sh
data=$(cat /data-dir)
case $1 in
  install) printf '[Service]\nExecStart=%s controller\n[Install]\nWantedBy=multi-user.target\n' "$0" \
    >/etc/systemd/system/k0scontroller.service && systemctl daemon-reload ;;
  start) systemctl start k0scontroller ;;
  controller) mkdir -p "$data/etcd/member/snap" && touch "$data/etcd/member/snap/db" && exec sleep infinity ;;
  kubectl) ! rm /fail-once 2>/dev/null && touch /annotation && cat /annotation ;;
  etcd) systemctl is-active k0scontroller >/left ;;
esac
"#;

pub async fn no_second_cluster(world: &World) -> Result<()> {
    let plane = ControlPlane::new(world, "host").await?;
    let ca = pki::generate_ca(pki::CaKind::Cluster, pki::KeyKind::EcdsaP256, reconcile::clock::now())?;
    plane.keys().await?;
    plane.key("c1-ca", &ca.certificate, ca.key.expose_str().unwrap()).await?;
    let spec = json!({
        "version": "v1.31.2", "preInstalledK0s": true, "k0sInstallDir": "/opt", "args": ["--data-dir", DATA_DIR],
        "postK0sCommands": ["grep ExecStartPre /etc/systemd/system/k0scontroller.service", "/opt/k0s install"],
        "files": [{"path": "/opt/k0s", "content": K0S, "permissions": "0755"}, {"path": "/data-dir", "content": DATA_DIR}],
    });
    plane.add("a", spec).await?;
    let process = plane.start(&FaultHandle::new()).await?;
    let setup = plane.data("a").await?;
    process.stop().await;

    let network = Network::scratch().await?;
    let host =
        Machine::start(&network, MachineOptions { name: "first".to_owned(), ..MachineOptions::default() })
            .await?;
    host.wait_for_ssh().await?;
    for file in &setup.files {
        let install =
            format!("cat >/file && install -D -m {} /file {}", file.permissions, quote_posix(&file.path));
        assert_eq!(host.exec_with_input(&install, file.content.expose_str().unwrap()).await?.code, 0);
    }
    let (bootstrap, data) = (shell(&setup.commands), quote_posix(DATA_DIR));
    let port = port(&world.workload.url());
    let of_cluster = format!("-CA {data}/pki/ca.crt -CAkey {data}/pki/ca.key");

    serve(&host, port, &of_cluster).await?;
    // The first request fails.
    host.write_file("/usr/local/bin/curl", "#!/bin/sh\nln -sf /usr/bin/curl $0\nexit 7\n").await?;
    host.exec("chmod +x /usr/local/bin/curl").await?;
    let refused = host.try_exec(&bootstrap).await?;
    assert!(refused.code != 0 && refused.stderr.contains("the cluster already runs"), "{}", refused.stderr);
    host.exec("test -L /usr/local/bin/curl && test ! -e /etc/systemd/system/k0scontroller.service").await?;
    serve(&host, port, "").await?;
    host.exec(&bootstrap).await?;
    // An interrupted bootstrap is repeated, and finds the host's own API server.
    serve(&host, port, &of_cluster).await?;
    host.exec(&format!("rm /var/lib/k0smotron/bootstrap.done && {bootstrap}")).await?;

    // The controller leaves only when it is asked to, and while k0s still runs.
    host.exec("systemctl is-active k0sleave").await?;
    host.exec("systemctl stop k0scontroller && systemctl start k0scontroller k0sleave && test ! -e /left")
        .await?;
    host.exec("touch /fail-once && echo true >/annotation && systemctl stop k0scontroller").await?;
    assert_eq!(host.read_file("/left").await?, "active\n");

    host.exec(&format!("rm -r {data}/etcd && ! systemctl start k0scontroller && test ! -e {data}/etcd"))
        .await?;
    host.exec("journalctl --sync && journalctl | grep 'db is missing, so k0s would initialize a second'")
        .await?;
    host.remove().await
}

/// Runs a TLS server at the endpoint, with a certificate of this issuer or a self-signed one.
async fn serve(host: &Machine, port: u16, issuer: &str) -> Result<String> {
    host.exec(&format!(
        "systemctl stop endpoint || true
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=api {issuer} \
          -addext subjectAltName=IP:127.0.0.1 -keyout /api.key -out /api.crt &&
        systemd-run --collect --unit endpoint openssl s_server -www -accept 127.0.0.1:{port} -cert /api.crt -key /api.key &&
        curl -ks --retry 20 --retry-delay 1 --retry-connrefused https://127.0.0.1:{port}"
    ))
    .await
}
