//! The long life of a cluster behind a NAT.
//!
//! Scenario `tunnel`: growth and a rollout.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use e2e::bed::NAMESPACE;
use e2e::pool::JOIN_PORT;
use serde_json::json;

use super::edge::TUNNEL_READY;
use super::{OnSite, name};
use crate::support::{CONTROL_PLANE, MACHINE, SERVICE, TestRun, answer, condition, costs, kubectl};

pub async fn a_cluster_behind_a_nat_grows_and_moves_to_another_port_while_its_manager_is_killed(
    run: &TestRun,
) -> Result<()> {
    let this = OnSite::behind_a_nat(run).await?;
    this.serve(async {
        this.requests_are_compared_with_direct_ones().await?;
        this.a_neighbour_runs_on_other_ports_after_its_address_was_corrected().await?;
        run.patch(CONTROL_PLANE, this.name(), json!({"spec": {"replicas": 3}})).await?;
        this.until_healthy(4).await?;
        this.log("the control plane has grown from one controller to three");
        this.the_loss_of_a_client_is_bridged().await?;
        this.until_healthy(4).await?;
        this.moves_to_another_port_while_the_manager_is_killed().await
    })
    .await?;
    this.delete().await
}

impl OnSite<'_> {
    async fn a_neighbour_runs_on_other_ports_after_its_address_was_corrected(&self) -> Result<()> {
        /// No host has a route to it.
        const WRONG: &str = "10.213.255.1";
        let (run, second) = (self.run, self.a_neighbour_names_the_conflict().await?);
        second
            .edit_tunnel(json!({"serverNodePort": 0, "tunnelingNodePort": 0, "serverAddress": WRONG}))
            .await?;
        let steps = async {
            let lost = answer("the first controller runs", || async {
                let host = second.site.hosts()?.pop().ok_or_else(|| anyhow::anyhow!("there is no host"))?;
                host.exec("k0s kubectl get deployment -n kube-system frpc").await?;
                Ok(host.name().to_owned())
            })
            .await?;
            let advice = [WRONG, "tunneling.serverAddress, and then delete the Machine"];
            run.until_condition(CONTROL_PLANE, second.name(), TUNNEL_READY, "Pending", &advice).await?;
            second.edit_tunnel(json!({"serverAddress": null})).await?;
            run.delete(MACHINE, &lost).await?;
            second.until_healthy(1).await?;
            for cluster in [&second, self] {
                let kubeconfig = cluster.user_kubeconfig("tunnel").await?;
                let nodes = kubectl(&kubeconfig, &["get", "nodes", "-o", "name"]).await?;
                ensure!(nodes.starts_with(&format!("node/{}-", cluster.name())), "its nodes are {nodes}");
            }
            second.log("after the correction of its address it runs beside the first, on ports that Kubernetes chose");
            second.recovers_from_a_move_to_a_wrong_server().await
        };
        second.serve(steps).await?;
        second.delete().await
    }

    /// The load balancer of the site accepts connections, so only the login shows that it is not the server.
    async fn recovers_from_a_move_to_a_wrong_server(&self) -> Result<()> {
        let replaces_the_controller = async |tunneling| {
            let former = self.machines().await?.remove(0);
            self.edit_tunnel(tunneling).await?;
            self.run.until_deleted(MACHINE, name(&former)).await?;
            self.until_healthy(1).await
        };
        let address = *self.site.endpoint().ip();
        replaces_the_controller(
            json!({"serviceType": "ClusterIP", "serverAddress": address, "serverNodePort": JOIN_PORT}),
        )
        .await?;
        let host = self.site.hosts()?.remove(0);
        answer("a client with the wrong address runs, and only the former one is Ready", || async {
            let pods = host.exec("k0s kubectl get pods -n kube-system -l app=frpc --no-headers").await?;
            let running = |ready| pods.lines().filter(|pod| pod.contains(" Running ") && pod.contains(ready)).count();
            ensure!(running(" 0/1 ") == 1 && running(" 1/1 ") == 1, "{pods}");
            host.exec("cat /var/log/pods/kube-system_frpc*/*/*.log | grep -c 'connect to server error' | grep -vx '[012]'").await
        })
        .await?;
        replaces_the_controller(
            json!({"serviceType": "NodePort", "serverAddress": null, "serverNodePort": 0}),
        )
        .await?;
        answer("the former ports are closed", || async {
            let ports = self.node_ports().await?;
            ensure!(ports.len() == 2, "the ports are {ports:?}");
            Ok(())
        })
        .await?;
        self.log("it stayed reachable after a move to a wrong server, and has finished the correction");
        Ok(())
    }

    /// The manager is killed after the change, and whenever a Machine has come or gone.
    async fn moves_to_another_port_while_the_manager_is_killed(&self) -> Result<()> {
        let names =
            async || anyhow::Ok(self.machines().await?.iter().map(|it| name(it).to_owned()).collect());
        let first: BTreeSet<String> = names().await?;
        self.edit_tunnel(json!({"serverNodePort": 31701})).await?;
        let (mut present, mut kills) = (first.clone(), 0);
        // The worker stays.
        while present.intersection(&first).count() > 1 {
            ensure!(self.node_ports().await?.contains(&31700), "the former port was closed too early");
            self.kill_the_manager().await?;
            kills += 1;
            present = answer("a Machine comes or goes", || async {
                let now: BTreeSet<String> = names().await?;
                ensure!(now != present, "the Machines are still {now:?}");
                Ok(now)
            })
            .await?;
        }
        answer("the former port is closed", || async {
            let (ports, control_plane) =
                (self.node_ports().await?, self.run.get(CONTROL_PLANE, self.name()).await?);
            ensure!(
                ports == [31701, 31443],
                "the ports are {ports:?}: {:?}",
                condition(&control_plane, TUNNEL_READY)
            );
            Ok(())
        })
        .await?;
        self.run.until_true(CONTROL_PLANE, self.name(), "Reconciled").await?;
        self.until_healthy(4).await?;
        // A connection that exists survives its port, so only a new server shows where the clients connect.
        self.a_killed_server_comes_back().await?;
        self.log(&format!(
            "all controllers were replaced for a new port, while the manager was killed {kills} times"
        ));
        Ok(())
    }

    async fn node_ports(&self) -> Result<Vec<u64>> {
        let service = self.run.get(SERVICE, &format!("{}-frps", self.name())).await?;
        Ok(service["spec"]["ports"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|it| it["nodePort"].as_u64())
            .collect())
    }

    /// Its pod is deleted too, because the kubelet would wait longer before each restart.
    async fn kill_the_manager(&self) -> Result<()> {
        for manager in costs()?.iter().filter(|it| it.mode == "control-plane") {
            std::process::Command::new("kill").args(["-KILL", &manager.pid.to_string()]).status()?;
        }
        let kubeconfig = self.run.kubeconfig();
        let pods = kubectl(&kubeconfig, &["get", "pods", "-n", NAMESPACE, "-o", "name"]).await?;
        for pod in pods.lines().filter(|pod| pod.contains("control-plane")) {
            kubectl(&kubeconfig, &["delete", "-n", NAMESPACE, pod, "--force", "--ignore-not-found"]).await?;
        }
        Ok(())
    }
}
