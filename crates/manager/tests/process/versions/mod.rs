//! Both versions of the API, with managers that serve their webhooks to a real API server.

mod admission;
mod bad;
mod certificates;
mod intruders;
mod manifests;
mod migration;
mod owners;
mod round_trips;
mod topology;

use std::collections::BTreeMap;

use anyhow::Result;
use api::kinds::{Kind, Version};
use kube::Api;
use kube::api::DynamicObject;
use manager::bundle::{self, Bundle, IMAGE};
use serde_json::{Value, json};
use testbed::Port;
use testbed::control_plane::{ControlPlaneOptions, install_with_local_webhooks, run_kubectl};

use crate::bed::{Bed, Manager};

/// Controllers handle only objects with this value of the label, so that others change only when a test changes them.
const HANDLED: &str = "handled";

/// An API server with bundles.
struct Installation {
    bed: Bed,
    /// The port of the webhooks of each bundle.
    ports: BTreeMap<&'static str, Port>,
}

impl Installation {
    async fn on(bed: Bed, bundles: &[Bundle]) -> Result<Self> {
        let mut ports = BTreeMap::new();
        for bundle in bundles {
            let port = Port::reserve()?;
            install_with_local_webhooks(&bed.admin, &bundle::objects(*bundle, IMAGE)?, port.number()).await?;
            ports.insert(bundle.mode(), port);
        }
        Ok(Self { bed, ports })
    }

    /// Starts a manager, and waits until it is ready.
    async fn manager(&self, bundle: Bundle, more: &[&str]) -> Result<Manager> {
        let port = format!("--webhook-port={}", self.ports[bundle.mode()].number());
        let args = [&["--insecure-diagnostics", &port, "--watch-filter", HANDLED], more].concat();
        let manager = self.bed.manager(bundle.mode(), bundle, &args)?;
        manager.until_ready().await?;
        // A kubelet and a Service need this long to notice that.
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        Ok(manager)
    }

    fn api(&self, kind: &str, version: Version, namespace: &str) -> Api<DynamicObject> {
        let kind = Kind::named(kind).unwrap();
        self.bed.api(&kind.api_version(version), kind.kind, kind.plural, namespace)
    }

    async fn get(&self, kind: &str, version: Version, namespace: &str, name: &str) -> Result<Value> {
        Ok(serde_json::to_value(self.api(kind, version, namespace).get(name).await?)?)
    }

    fn kubectl(&self, args: &[&str]) -> Result<String> {
        let cache = format!("--cache-dir={}", self.bed.server.dir().join("kubectl").display());
        run_kubectl(&self.bed.server.kubeconfig_file("testbed-admin")?, &[&[cache.as_str()], args].concat())
    }
}

fn object(kind: &str, version: Version, name: &str, spec: &Value) -> Value {
    let api_version = Kind::named(kind).unwrap().api_version(version);
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec})
}

/// One test, because all CRDs in two versions cost the API server more than any of its parts does.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn manifests_in_both_versions_work_with_the_three_providers() -> Result<()> {
    let bundles = [Bundle::Bootstrap, Bundle::Infrastructure, Bundle::ControlPlane];
    let options = ControlPlaneOptions { controller_manager: true, ..ControlPlaneOptions::default() };
    let this = Installation::on(Bed::bare(options).await?, &bundles).await?;
    let mut managers = futures::future::try_join_all(bundles.map(|bundle| this.manager(bundle, &[]))).await?;

    manifests::are_accepted_and_a_second_apply_changes_nothing(&this).await?;
    manifests::a_topology_moves_its_control_plane_on_to_v1beta2(&this).await?;
    topology::k_36_a_second_apply_by_cluster_api_finds_no_difference(&this).await?;
    round_trips::p_5_random_objects_come_back_unchanged(&this).await?;
    admission::p_12_bad_objects_get_their_messages(&this).await?;
    admission::kubectl_names_the_path_of_a_mistake_in_a_butane_document(&this)?;
    admission::changes_are_judged_by_what_they_change(&this).await?;
    intruders::a_deep_object_is_converted_but_not_admitted(&this).await?;
    intruders::bad_requests_get_an_answer_and_delay_nobody(&this).await?;
    manifests::edits_in_v1beta1_keep_what_only_v1beta2_has(&this).await?;
    let control_plane = managers.pop().unwrap();
    let control_plane = owners::keep_their_fields_when_the_manager_is_killed(&this, control_plane).await?;
    admission::p_13_what_is_stored_can_be_labelled_edited_and_deleted(&this, control_plane).await?;
    for bundle in bundles {
        assert_eq!(this.bed.forbidden(&crate::bed::account(bundle))?, Vec::<String>::new());
    }
    Ok(())
}
