//! One controller with static configuration, whose host is the endpoint (C-82, I-23, I-24).
//!
//! Scenario `static-adoption`: it is adopted, grows, and moves from its host's address to a load balancer.

use anyhow::{Result, ensure};
use serde_json::json;

use super::super::state::JOINED_AT;
use super::{NAME, OnMachines, guide, machine, remove_objects};
use crate::support::{CAPI_CLUSTER, CONTROL_PLANE, Kind, MACHINE, REMOTE_MACHINE, TestRun, WITHOUT_NODES};

const REMOTE_CLUSTER: Kind =
    ("infrastructure.cluster.x-k8s.io", "v1beta2", "RemoteCluster", "remoteclusters");
const STATIC: &str = "--enable-dynamic-config=false";

pub async fn a_default_installation_grows_and_moves_behind_a_balancer(run: &TestRun) -> Result<()> {
    let pool = OnMachines::pool(run, 3, e2e::pool::JOIN_PORT).await?;
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": run.namespace}});
    let this = OnMachines::with_objects(run, pool, vec![namespace])?;
    let steps = async {
        this.adopt_default_installation().await?;
        this.keeps_its_data(Box::pin(this.grows_and_moves())).await?;
        // The running ranges stay, so these only cause the warning.
        let host = this.host_of(&this.controllers().await?[0]).await?.address();
        let network = json!({"pods": {"cidrBlocks": [format!("{host}/32")]}});
        run.patch(CAPI_CLUSTER, NAME, json!({"spec": {"clusterNetwork": network}})).await?;
        run.until_event(REMOTE_CLUSTER, NAME, "AddressInRange", &[&format!("{host} of RemoteMachine")])
            .await?;
        this.log("the adopted cluster has grown and moved");
        remove_objects(run).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    async fn adopt_default_installation(&self) -> Result<()> {
        let host = &self.pool.hosts[0];
        host.exec(&format!("k0s install controller {WITHOUT_NODES} && k0s start")).await?;
        self.ask_first(&format!("wait etcdmember/{} --for=condition=Joined", host.name())).await?;
        self.import_keys().await?;
        let mut objects = self.of_guide(guide::CLUSTER, 0)?;
        objects[1]["spec"]["controlPlaneEndpoint"]["host"] = json!(host.address());
        objects[2]["spec"]["replicas"] = json!(1);
        self.demo.apply_objects(&self.run.bed, &objects)?;
        self.apply_guide(guide::HOST, 0)?;
        self.reconciled_says("ReadyToAdopt", &[STATIC]).await?;
        self.run_guide("Confirm").await?;
        self.reconciled_says("Reconciled", &[]).await
    }

    async fn grows_and_moves(&self) -> Result<()> {
        let (run, mut known) = (self.run, vec![machine(0)]);
        let mut next_joins = async || self.backdate(&self.next_machine(&mut known).await?, JOINED_AT).await;
        self.add_spare(1).await?;
        self.edit(json!({"replicas": 2})).await?;
        self.reconciled_says("ChangeRefused", &[STATIC]).await?;
        self.edit(json!({"replicas": 1})).await?;
        self.reconciled_says("Reconciled", &[]).await?;
        // The same if the host was not inspected.
        run.annotate(REMOTE_MACHINE, &machine(0), "k0smotron.io/found-installation", "null").await?;
        self.edit(json!({"replicas": 2})).await?;
        self.reconciled_says("ChangeRefused", &[STATIC]).await?;
        ensure!(self.controllers().await?.len() == 1, "a controller was created");
        self.edit(json!({"k0sConfigSpec": {"preInstalledK0s": true, "args": [STATIC, WITHOUT_NODES]}}))
            .await?;
        next_joins().await?;
        self.reconciled_says("Reconciled", &[]).await?;

        let at = |host| json!({"spec": {"controlPlaneEndpoint": {"host": host}}});
        let (balancer, wrong) = (self.pool.balancer.address(), self.pool.hosts[2].address());
        run.patch(REMOTE_CLUSTER, NAME, at(balancer)).await?;
        self.log(&run.until_condition(REMOTE_CLUSTER, NAME, "EndpointSet", "EndpointIgnored", &[]).await?);
        run.patch(CAPI_CLUSTER, NAME, at(wrong)).await?;
        self.reconciled_says("NewEndpointUnreachable", &[]).await?;
        self.until_kubeconfig_leads_to(self.pool.hosts[0].address()).await?;
        run.patch(CAPI_CLUSTER, NAME, at(balancer)).await?;
        self.until_kubeconfig_leads_to(balancer).await?;
        self.log(
            &run.until_condition(CONTROL_PLANE, NAME, "K0sConfigSynced", "EndpointMoved", &["rollout.after"])
                .await?,
        );

        self.add_spare(2).await?;
        self.edit(json!({"rollout": {"after": format!("{:.0}", reconcile::clock::now())}})).await?;
        next_joins().await?;
        self.reconciled_says("HostIsEndpoint", &[&machine(0), "was the endpoint"]).await?;
        run.annotate(MACHINE, &machine(0), "cluster.x-k8s.io/delete-machine", "true").await?;
        next_joins().await?;
        run.until_deleted(MACHINE, &machine(0)).await?;
        self.until_controllers(2).await?;
        run.until_true(CONTROL_PLANE, NAME, "K0sConfigSynced").await.map(drop)
    }
}
