//! The unchanged providers for vSphere, AWS and KubeVirt against simulators. Each instance is a host of the test bed that
//! boots from the user data which the provider has sent.
//!
//! The scenarios run the commands of the guides on the shipped templates, and add only the k0s settings that test bed
//! hosts need. Each check of a cluster on machines also looks for CA keys and valid controller tokens in the user data.
//! An instance starts and ends at once, without a shutdown. On AWS, HAProxy follows the registered targets, and needs
//! 30 s to notice a dead one. Each host enforces its security groups, and pods of the management cluster cannot reach
//! it directly; the load balancer's own group is not enforced.
//!
//! Scenarios `vsphere-hosted`, `aws-hosted`. Steps: `create-previous`, `scale`, `upgrade`, `terminate-worker`,
//! `delete`.
//!
//! Scenarios `vsphere-machines`, `aws-machines`: the same steps, and `terminate-controller`.
//!
//! Scenarios `vsphere-zones`, `aws-zones`. Steps: `create-with-typo`, `zone`, `replace`, `rollout-with-typo`, `delete`.
//!
//! Scenarios `vsphere-defaults`, `aws-defaults`. Steps: `create`, `only-controller` (its deletion is refused), on AWS
//! `tokens` (a pool grows after two rotations), `delete`, `create-three`, `delete`.
//!
//! Scenario `aws-pool`. Steps: `too-large`, `create-large` (a tunnel and a file), `delete`, `create-alone`, `pool` (two
//! new versions, and a move between them), `delete`.
//!
//! Scenario `kubevirt-hosted`. Steps: `example`, `delete-example`.

mod aws;
mod failures;
mod fence;
mod guide;
mod hosts;
mod kubevirt;
mod life;
mod provider;
mod simulator;
mod state;

use std::cell::RefCell;
use std::collections::BTreeMap;

use anyhow::{Context, Result, bail, ensure};
use e2e::host_images::HostImages;
use e2e::k0s::K0s;
use e2e::writer::Writer;
use serde_json::json;
use testbed::cluster_api;

use crate::machines::downloads::Downloads;
use crate::support::TestRun;
use hosts::Hosts;
use provider::Cloud;
use simulator::{Simulator, State};

/// Each scenario with its steps, which `K0SMOTRON_ONLY` replaces. Its name begins with that of its provider.
const SCENARIOS: [(&str, &str); 10] = [
    ("vsphere-hosted", "create-previous,scale,upgrade,terminate-worker,delete"),
    ("vsphere-machines", "create-previous,scale,upgrade,terminate-controller,terminate-worker,delete"),
    ("vsphere-zones", "create-with-typo,zone,replace,rollout-with-typo,delete"),
    ("vsphere-defaults", "create,only-controller,delete,create-three,delete"),
    ("aws-defaults", "create,only-controller,tokens,delete,create-three,delete"),
    ("aws-hosted", "create-previous,scale,upgrade,terminate-worker,delete"),
    ("aws-machines", "create-previous,scale,upgrade,terminate-controller,terminate-worker,delete"),
    ("aws-zones", "create-with-typo,zone,replace,rollout-with-typo,delete"),
    ("aws-pool", "too-large,create-large,delete,create-alone,pool,delete"),
    ("kubevirt-hosted", "example,delete-example"),
];

/// The name of the Cluster, with which the names of its objects begin.
const NAME: &str = "shop";

pub fn names() -> impl Iterator<Item = &'static str> {
    SCENARIOS.iter().map(|(name, _)| *name)
}

/// A scenario, with its cloud and its cluster.
struct InCloud<'a> {
    run: &'a TestRun,
    cloud: Cloud,
    is_hosted: bool,
    /// `None` for KubeVirt.
    simulator: Option<Simulator>,
    hosts: Hosts,
    /// The minor version before that of `run`.
    previous: K0s,
    /// The environment of the guide's commands.
    variables: RefCell<BTreeMap<&'static str, String>>,
    /// It writes from the creation of the cluster until its deletion.
    writer: RefCell<Option<Writer>>,
}

pub async fn scenario(shared: &TestRun, name: &str) -> Result<()> {
    let k0s = shared.bed.k0s.clone();
    ensure!(k0s.genuine(), "{name} needs real k0s; set K0S_BINARY");
    let pulls = HostImages::of(&k0s)? == HostImages::Registry;
    ensure!(!pulls, "the hosts of {name} have no route to a registry; set K0SMOTRON_OFFLINE=1");
    let run = &shared.within(name, k0s.clone())?;
    let cloud = Cloud::ALL.into_iter().find(|it| name.starts_with(it.name())).context("no such cloud")?;
    let (is_hosted, previous) = (name.ends_with("-hosted"), e2e::machines::previous_minor_version()?);
    fence::around_the_test_bed()?;
    cloud.publish(&run.bed.cluster)?;
    if is_hosted {
        e2e::images::import_k0s(&run.bed.cluster, &previous)?;
    }
    let hosts =
        Hosts::new(run, vec![previous.clone(), k0s.clone()], cloud == Cloud::Aws && !is_hosted).await?;
    let gateway = hosts.network.gateway();
    let simulator = match cloud {
        Cloud::KubeVirt => None,
        Cloud::Aws | Cloud::VSphere => Some(Simulator::start(cloud, &run.folder(name)?, gateway).await?),
    };
    let (variables, writer) = Default::default();
    let this = InCloud { run, cloud, is_hosted, simulator, hosts, previous, variables, writer };
    this.set_variables(&Downloads::at(run, gateway, &[&this.previous, &k0s, &run.next_version()?]).await?)
        .await?;
    this.install().await?;
    let steps = std::env::var("K0SMOTRON_ONLY").ok().filter(|it| !it.is_empty());
    let steps =
        steps.as_deref().or(SCENARIOS.iter().find(|it| it.0 == name).map(|it| it.1)).unwrap_or_default();
    let result = tokio::select! {
        result = Box::pin(this.steps(steps)) => result,
        failure = Box::pin(this.hosts.follow(async || this.state().await)) => failure,
    };
    if result.is_err() {
        this.explain_failure().await;
    }
    result.and_then(|()| fence::nothing_was_rejected(cloud))
}

impl InCloud<'_> {
    async fn install(&self) -> Result<()> {
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.run.namespace}});
        self.run.apply(&[namespace]).await?;
        cluster_api::test_namespace_is_gone(&self.run.bed.cluster).await?;
        match self.cloud {
            Cloud::KubeVirt => self.install_kubevirt().await?,
            Cloud::Aws | Cloud::VSphere => self.follow_guide("Install the providers").await?,
        }
        cluster_api::available(&self.run.bed.cluster, self.cloud.namespace()).await?;
        fence::around_the_provider(self.run, self.cloud).await?;
        if self.cloud == Cloud::Aws {
            fence::hide_from_pods(&self.hosts.subnet())?;
        }
        self.log("the provider runs inside its fence");
        Ok(())
    }

    /// With `-`, the steps are typed one by one, and a failure keeps the cluster.
    async fn steps(&self, steps: &str) -> Result<()> {
        if steps != "-" {
            for step in steps.split(',') {
                Box::pin(self.step(step)).await.with_context(|| format!("step {step}"))?;
            }
            return Ok(());
        }
        while let Some(line) = tokio::task::spawn_blocking(|| std::io::stdin().lines().next()).await? {
            let step = line?;
            match Box::pin(self.step(step.trim())).await {
                Ok(()) => self.log(&format!("step {step} has passed")),
                Err(error) => self.log(&format!("step {step} has failed: {error:#}")),
            }
        }
        Ok(())
    }

    async fn step(&self, step: &str) -> Result<()> {
        match step {
            "create-previous" => self.create(&self.previous, 1, 1).await,
            "create" => self.create(&self.run.bed.k0s, 1, 0).await,
            "create-three" => self.create(&self.run.bed.k0s, 3, 0).await,
            "only-controller" => self.the_only_controller_cannot_be_deleted().await,
            "tokens" => self.a_pool_grows_after_its_token_has_rotated_twice().await,
            "create-with-typo" => self.a_cluster_with_a_mistyped_image_comes_up_when_it_is_corrected().await,
            "create-alone" => self.create(&self.previous, 1, 0).await,
            "scale" => self.scale().await,
            "upgrade" => self.upgrade().await,
            "replace" => self.a_deleted_controller_interrupts_no_client().await,
            "terminate-controller" => self.a_terminated_instance_is_replaced(true).await,
            "terminate-worker" => self.a_terminated_instance_is_replaced(false).await,
            "rollout-with-typo" => self.a_rollout_with_a_typo_goes_on_when_it_is_corrected().await,
            "zone" => self.a_lost_zone_costs_no_member_for_long().await,
            "too-large" => self.data_that_is_too_large_names_the_setting().await,
            "create-large" => self.a_tunnel_and_a_file_fit_into_the_user_data().await,
            "pool" => self.a_pool_follows_its_version_also_after_a_move().await,
            "example" => self.the_example_passes_the_default_check().await,
            "delete-example" => self.delete_the_example().await,
            "delete" => self.delete().await,
            "by-hand" => self.by_hand().await,
            "explain" => {
                self.explain_failure().await;
                Ok(())
            }
            other => bail!("K0SMOTRON_ONLY: there is no step {other:?}"),
        }
    }

    fn simulator(&self) -> Result<&Simulator> {
        self.simulator.as_ref().context("this cloud has no simulator")
    }

    async fn state(&self) -> Result<State> {
        match &self.simulator {
            Some(simulator) => simulator.state().await,
            None => self.virtual_machines().await,
        }
    }

    fn log(&self, text: &str) {
        self.run.log(&format!("{}: {text}", self.run.namespace));
    }
}
