//! Hosts whose cloud-init gets what people really write. They download k0s, fail at one step after the other, and
//! repeat their bootstrap (C-12, C-32, C-33). Without `K0S_BINARY`, a script takes the place of k0s.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Result;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use serde_json::{Value, json};
use testbed::faults::FaultHandle;
use testbed::machine::{Machine, MachineOptions, Network};
use testbed::tools::pages;

use crate::control_plane::ControlPlane;
use crate::world::{World, secret, text};

const K0S: &str = r#"#!/bin/sh
unit=/etc/systemd/system/k0s$2.service
case $1 in
  install) [ "$3" = --force ] || [ ! -e $unit ] || { echo 'Init already exists'; exit 1; }
    { printf '[Service]\nExecStart=%s run\n' "$0"; printf '# %s\n' "$@"; } >$unit && systemctl daemon-reload ;;
  start) ! systemctl is-active k0scontroller || { echo 'already running'; exit 1; }
    systemctl start k0scontroller ;;
  run) install -D /dev/null /var/lib/k0s/own/etcd/member/snap/db && exec sleep infinity ;;
esac
"#;
const BOOTSTRAP: &str = "/bin/sh /etc/k0s/k0smotron-bootstrap.sh";

struct Site {
    network: Network,
    server: String,
    requests: Arc<AtomicUsize>,
}

impl Site {
    async fn new() -> Result<Self> {
        let (network, requests) = (Network::scratch().await?, Arc::new(AtomicUsize::new(0)));
        let (folder, counted) = (network.folder().join("downloads"), requests.clone());
        std::fs::create_dir_all(&folder)?;
        let server = pages::serve_at(network.gateway(), &folder, move |_| {
            counted.fetch_add(1, Ordering::Relaxed);
            pages::Behaviour::Answer
        })?;
        Ok(Self { network, server, requests })
    }

    fn spec(&self, role: &str, args: &[&str]) -> Value {
        json!({
            "version": "v1.34.1+k0s.0", "downloadURL": format!("{}/k0s-$(uname -s)", self.server), "k0sInstallDir": "/opt/k0s/bin",
            "shellExpansion": true, "failOnCommandError": true, "args": args,
            "preK0sCommands": ["echo 127.0.0.7 > /run/address", "RELEASE=\"2.0\""],
            "postK0sCommands": [format!("systemctl is-active k0s{role}"), "echo \"tool-${RELEASE}.tgz\" > /run/out/seen"],
        })
    }

    /// Boots a host with the data of a config, and removes one cause of failure after the other.
    async fn bootstrap(&self, world: &World, [namespace, name]: [&str; 2], role: &str) -> Result<Machine> {
        let data = Api::<Secret>::namespaced(world.client.clone(), namespace).get(name).await?;
        let user_data = Some(text(&data, "value"));
        let host = Machine::start(
            &self.network,
            MachineOptions { name: "h1".to_owned(), user_data, ..MachineOptions::default() },
        )
        .await?;
        assert!(host.wait_for_cloud_init().await.is_err());
        assert_eq!(host.read_file("/var/lib/k0smotron/bootstrap.failed").await?, "download 22\n");
        let offered = self.network.folder().join("downloads/k0s-Linux");
        match std::env::var_os("K0S_BINARY").filter(|path| !path.is_empty()) {
            Some(real) => std::os::unix::fs::symlink(std::fs::canonicalize(real)?, offered)?,
            None => std::fs::write(offered, K0S)?,
        }
        let fails_in = async |place: &str| {
            let error = host.try_exec(BOOTSTRAP).await.unwrap().stderr;
            assert!(error.contains(place), "{place}: {error}");
        };
        let blocker = format!("/etc/systemd/system/k0s{role}.service.d");
        host.exec(&format!(
            "mkdir {blocker} && printf '[Service]\\nExecStartPre=false\\n' >{blocker}/a.conf"
        ))
        .await?;
        fails_in("phase start").await;
        host.exec(&format!("rm -r {blocker} && systemctl daemon-reload")).await?;
        fails_in("postK0sCommands[1]").await;
        let process = format!("systemctl show -p MainPID k0s{role}");
        let before = host.exec(&process).await?;
        host.exec(&format!(
            "mkdir /run/out && {BOOTSTRAP} && test -e /run/cluster-api/bootstrap-success.complete"
        ))
        .await?;
        assert_eq!(host.exec(&process).await?, before);
        assert_eq!(host.read_file("/run/out/seen").await?, "tool-2.0.tgz\n");
        assert_eq!(self.requests.load(Ordering::Relaxed), 4, "three attempts fail (C-91), and one succeeds");
        Ok(host)
    }
}

#[tokio::test]
#[ignore = "needs root; run sudo hack/test"]
async fn c12_a_worker_that_downloads_k0s_repeats_its_bootstrap() -> Result<()> {
    let (world, site) = (World::new().await?, Site::new().await?);
    world.complete("default").await?;
    let mut spec = site.spec(
        "worker",
        &[
            "--kubelet-extra-args=\"--node-ip=$(cat /run/address)\"",
            "--labels=\"rack=r1,row=b\"",
            "--taints team=blue:NoSchedule --ignore-pre-flight-checks",
            "--labels=host={{ ds.meta_data['local-hostname'] }}",
        ],
    );
    let script = "\u{feff}#!/bin/sh\r\necho hello >/etc/example-d\r\n";
    let source = json!({"secretRef": {"name": "extra", "key": "text"}});
    spec["provisioner"] = json!({"customUserDataRef": source});
    spec["files"] = json!([
        {"path": "/etc/example-a", "content": "{% raw %}{{ .Name }}{% endraw %}"},
        {"path": "/etc/example-b", "content": "{{ distro }}"},
        {"path": "/etc/example-c", "content": " name={{ ds.meta_data.local_hostname }}\r\n"},
        {"path": "/etc/example-e", "contentFrom": source},
    ]);
    world.apply(&[secret("default", "extra", "text", script)]).await?;
    world.worker("default", spec).await?;
    let process = World::start(world.client.clone(), "default");
    world.reason("default", "DataSecretAvailable", "Available").await?;
    process.stop().await;

    let host = site.bootstrap(&world, ["default", "w1"], "worker").await?;
    assert_eq!(
        host.exec("cat /etc/example-?").await?,
        ["{{ .Name }}debian name=h1\nhello\n", script].concat()
    );
    let unit = host.read_file("/etc/systemd/system/k0sworker.service").await?;
    for value in ["--node-ip=127.0.0.7", "rack=r1", "row=b", "team=blue:NoSchedule", "host=h1"] {
        assert!(
            unit.contains(value) && !unit.contains("\"rack") && !unit.contains("--taints "),
            "{value}: {unit}"
        );
    }
    host.remove().await
}

#[tokio::test]
#[ignore = "needs root; run sudo hack/test long"]
async fn long_run_c12_a_controller_that_downloads_k0s_repeats_its_bootstrap() -> Result<()> {
    let (world, site) = (World::new().await?, Site::new().await?);
    let plane = ControlPlane::new(&world, "repeated").await?;
    let ca = || pki::generate_ca(pki::CaKind::Cluster, pki::KeyKind::EcdsaP256, reconcile::clock::now());
    for (name, pair) in [
        ("c1-ca", ca()?),
        ("c1-etcd", ca()?),
        ("c1-proxy", ca()?),
        ("c1-sa", pki::generate_service_account()?),
    ] {
        let saved = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n"));
        plane.key(name, &saved(&pair.certificate), &saved(pair.key.expose_str().unwrap())).await?;
    }
    let mut spec =
        site.spec("controller", &["--data-dir \"/var/lib/k0s/own\"", "--ignore-pre-flight-checks"]);
    spec["k0s"] =
        json!({"spec": {"telemetry": {"enabled": false}, "api": {"sans": ["{{ v1[\"distro\"] }}.test"]}}});
    plane.add("a", spec).await?;
    let process = plane.start(&FaultHandle::new()).await?;
    plane.data("a").await?;
    process.stop().await;

    let host = site.bootstrap(&world, ["repeated", "a"], "controller").await?;
    host.exec(
        "grep debian.test /etc/k0s.yaml && grep -x -e '-*BEGIN CERTIFICATE-*' /var/lib/k0s/own/pki/ca.crt",
    )
    .await?;
    host.exec("grep 'ExecStartPre.*/own/etcd' /etc/systemd/system/k0scontroller.service").await?;
    host.remove().await
}
