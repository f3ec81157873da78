//! A control plane on machines behind a NAT, which the management cluster reaches only through its tunnel.
//!
//! Scenario `edge`.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use serde_json::{Value, json};

use super::OnSite;
use crate::support::{CONTROL_PLANE, SECRET, SERVICE, TestRun, answer, condition, kubectl};

pub const TUNNEL_READY: &str = "TunnelReady";

impl<'a> OnSite<'a> {
    /// Ends with a controller that has read cloud-config and a worker that has read Ignition.
    pub async fn behind_a_nat(run: &'a TestRun) -> Result<Self> {
        run.bed.cluster.import(&e2e::images::tunnel_server()?)?;
        let this = Self::start(run, "edge").await?;
        this.apply_tunnelled(1)?;
        this.serve(async {
            let worker = this.add_ignition_worker("fcos", "1.4.0").await?;
            this.the_tunnel_answers_soon_after_the_api().await?;
            run.until_event(CONTROL_PLANE, this.name(), "TunnelChosen", &["edge-kubeconfig"]).await?;
            this.until_healthy(2).await?;
            this.log("each Machine has its Node, and clusterctl describe shows all Ready or Available");
            this.has_run_ignition(&worker).await?;
            this.kubectl_works_in_both_modes().await?;
            this.the_server_refuses_intruders().await?;
            let _outage = run.provokes(this.name(), &["ConnectionDown", "NotReached"]);
            this.survives_a_reboot(&worker, &this.user_kubeconfig("tunnel").await?).await?;
            this.a_killed_server_comes_back().await
        })
        .await?;
        Ok(this)
    }

    /// To choose the address, the manager lists the nodes, and that request names no namespace.
    pub async fn until_the_tunnel_has_its_address(run: &TestRun) -> Result<()> {
        let secrets = Api::<Secret>::namespaced(run.client.clone(), &run.namespace);
        let name = "edge-tunnel-kubeconfig";
        answer(name, || async { Ok(secrets.get(name).await?) }).await.map(drop)
    }

    pub async fn ends_after_a_neighbour(self) -> Result<()> {
        self.a_neighbour_gets_other_ports_and_gives_them_back().await?;
        self.delete().await
    }

    /// Applies the shipped template with a tunnel.
    pub(super) fn apply_tunnelled(&self, controllers: usize) -> Result<()> {
        self.site.put_behind_nat()?;
        self.apply_template(controllers, |spec| spec["k0sConfigSpec"]["tunneling"] = json!({"enabled": true}))
    }

    pub(super) async fn edit_tunnel(&self, tunneling: Value) -> Result<()> {
        self.run
            .patch(CONTROL_PLANE, self.name(), json!({"spec": {"k0sConfigSpec": {"tunneling": tunneling}}}))
            .await
    }

    pub(super) async fn secret(&self, name: &str, key: &str) -> Result<String> {
        let secret =
            Api::<Secret>::namespaced(self.run.client.clone(), &self.run.namespace).get(name).await?;
        let value =
            secret.data.unwrap_or_default().remove(key).with_context(|| format!("{name} has no {key}"))?;
        Ok(String::from_utf8(value.0)?)
    }

    /// Writes the Secret `<cluster>-<word>-kubeconfig` to a file.
    pub(super) async fn user_kubeconfig(&self, word: &str) -> Result<PathBuf> {
        let name = format!("{}-{word}-kubeconfig", self.name());
        let text = answer(&name, || self.secret(&name, "value")).await?;
        let file = self.run.folder(&self.run.namespace)?.join(name);
        testbed::certificates::write_private(&file, &text)?;
        Ok(file)
    }

    async fn kubectl_works_in_both_modes(&self) -> Result<()> {
        let uids = async || {
            anyhow::Ok(
                self.machines().await?.iter().map(|it| it["metadata"]["uid"].clone()).collect::<Vec<_>>(),
            )
        };
        let before = uids().await?;
        for (mode, released, other) in [("proxy", "proxied", "tunnel"), ("tunnel", "tunneled", "proxy")] {
            self.edit_tunnel(json!({ "mode": mode })).await?;
            let (file, same) = (self.user_kubeconfig(mode).await?, self.user_kubeconfig(released).await?);
            let text = std::fs::read_to_string(&file)?;
            ensure!(text == std::fs::read_to_string(same)?, "the two Secrets of mode {mode} differ");
            ensure!(
                text.contains(":31443") && text.contains("proxy-url") == (mode == "proxy"),
                "wrong server"
            );
            let get = ["get", "nodes", "-o", "name", "--request-timeout=5s"];
            let nodes = answer(&format!("kubectl works in mode {mode}"), || kubectl(&file, &get)).await?;
            ensure!(nodes.lines().count() == before.len(), "kubectl lists {nodes}");
            self.run.until_deleted(SECRET, &format!("{}-{other}-kubeconfig", self.name())).await?;
        }
        let control_plane = self.run.until_true(CONTROL_PLANE, self.name(), "MachinesUpToDate").await?;
        let rollout = condition(&control_plane, "RollingOut");
        ensure!(
            uids().await? == before && rollout.is_some_and(|it| it.0 == "False"),
            "Machines are replaced"
        );
        self.log("kubectl works in both modes, and their change has replaced no Machine");
        Ok(())
    }

    /// Starts a second cluster with the default ports, which this one has.
    pub(super) async fn a_neighbour_names_the_conflict(&self) -> Result<Self> {
        let _conflict = self.run.provokes("second", &["PortConflict"]);
        let second = Self::start(self.run, "second").await?;
        second.apply_tunnelled(1)?;
        let conflict = async {
            let parts = ["serverNodePort: 31700 is held by Service edge-frps", "or 0"];
            let message = self
                .run
                .until_condition(CONTROL_PLANE, second.name(), TUNNEL_READY, "PortConflict", &parts)
                .await?;
            ensure!(second.machines().await?.is_empty(), "a Machine was created without a tunnel");
            second.log(&format!("the conflict is named: {message}"));
            Ok(())
        };
        second.serve(conflict).await?;
        Ok(second)
    }

    /// The second cluster gets no hosts, so this takes only seconds.
    async fn a_neighbour_gets_other_ports_and_gives_them_back(&self) -> Result<()> {
        let (run, second) = (self.run, self.a_neighbour_names_the_conflict().await?);
        let _no_hosts = run.provokes("second", &["ReferenceMissing"]);
        let missing = json!({"machineTemplate": {"spec": {"infrastructureRef": {"name": "missing"}}}});
        run.patch(CONTROL_PLANE, second.name(), json!({ "spec": missing })).await?;
        second
            .edit_tunnel(json!({"serverNodePort": 0, "tunnelingNodePort": 0, "serviceType": "NodePort"}))
            .await?;
        run.until_condition(CONTROL_PLANE, second.name(), TUNNEL_READY, "Pending", &["no client"]).await?;
        second.user_kubeconfig("tunnel").await?;
        second.edit_tunnel(json!({"serviceType": "LoadBalancer"})).await?;
        let balanced = ["connected to 10.212.0.", ":7000"];
        run.until_condition(CONTROL_PLANE, second.name(), TUNNEL_READY, "Pending", &balanced).await?;
        second.edit_tunnel(json!({"enabled": false})).await?;
        for (kind, name) in [(SERVICE, "frps"), (SECRET, "frp-token"), (SECRET, "tunnel-kubeconfig")] {
            run.until_deleted(kind, &format!("{}-{name}", second.name())).await?;
        }
        second
            .log("it got other ports, then a load balancer, and without the tunnel its objects are deleted");
        second.delete().await
    }
}
