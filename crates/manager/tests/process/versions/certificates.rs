//! The serving certificate of the standalone installation, on a cluster without cert-manager.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use api::kinds::Version::{V1Beta1, V1Beta2};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kube::api::{Patch, PatchParams};
use manager::bundle::Bundle;
use nix::sys::signal::Signal;
use serde_json::json;
use testbed::certificates::Ca;
use testbed::control_plane::ControlPlaneOptions;

use super::{Installation, object};
use crate::bed::{Bed, Manager, account, ask, eventually};

const KIND: &str = "JoinTokenRequest";
const CRD: &str = "jointokenrequests.k0smotron.io";
const EXPIRY: &str = "k0smotron_webhook_certificate_expiry_timestamp_seconds";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_the_certificate_is_renewed_repaired_and_replaced_by_a_mounted_one() -> Result<()> {
    let this =
        Installation::on(Bed::bare(ControlPlaneOptions::default()).await?, &[Bundle::Standalone]).await?;
    this.bed.apply(object(KIND, V1Beta2, "one", &json!({"clusterName": "c"}))).await?;
    let (lifetime, renewals) = if testbed::is_long_run() { ("90s", 30) } else { ("60s", 1) };
    let began = Instant::now();
    let mut manager = this.manager(Bundle::Standalone, &["--webhook-cert-lifetime", lifetime]).await?;
    println!("Ready after {:?} (target: 15 s)", began.elapsed());
    this.read_and_write().await.context("the first request after Ready")?;

    p_17_no_request_fails_during_renewals(&this, &manager, renewals).await?;
    let signalled = Instant::now();
    manager.signal(Signal::SIGTERM)?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    let url = format!("https://127.0.0.1:{}", this.ports[Bundle::Standalone.mode()].number());
    ask(&url, None, "POST", "/convert", "{}", None).await.context("a connection after the signal")?;
    let answer = this.read_and_write().await;
    // On a busy machine the requests may last beyond the five seconds that are promised.
    assert!(answer.is_ok() || signalled.elapsed() > Duration::from_secs(5), "after the signal: {answer:?}");
    assert!(manager.ended().await?.success());

    let manager = this.manager(Bundle::Standalone, &[]).await?;
    let foreign = Ca::new("foreign")?.certificate();
    this.set_bundle(&foreign)?;
    let began = Instant::now();
    eventually("the CA bundle is repaired", || async { Ok(this.bundle()? != foreign) }).await?;
    eventually("requests work again", || async { Ok(this.read_and_write().await.is_ok()) }).await?;
    println!("the CA bundle was repaired after {:?} (target: 10 s)", began.elapsed());
    drop(manager);

    p_16_a_mounted_certificate_is_used_and_read_again(&this).await?;
    assert_eq!(this.bed.forbidden(&account(Bundle::Standalone))?, Vec::<String>::new());
    Ok(())
}

async fn p_17_no_request_fails_during_renewals(
    this: &Installation,
    manager: &Manager,
    renewals: usize,
) -> Result<()> {
    let mut observed = BTreeSet::new();
    for count in 1..=renewals + 1 {
        let end = Instant::now() + Duration::from_mins(3);
        while observed.len() < count {
            assert!(Instant::now() < end, "the certificate is not renewed:\n{}", manager.log());
            this.read_and_write().await?;
            observed.extend(manager.metric(EXPIRY).await?.map(f64::to_bits));
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
    eventually("the former certificate is no longer trusted", || async {
        this.read_and_write().await?;
        tokio::time::sleep(Duration::from_millis(500)).await;
        Ok(this.bundle()?.matches("BEGIN").count() == 1)
    })
    .await?;
    this.read_and_write().await
}

async fn p_16_a_mounted_certificate_is_used_and_read_again(this: &Installation) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let issue = |name| {
        let ca = Ca::new(name)?;
        ca.server("webhook", &["k0smotron-webhook-service.k0smotron.svc"])?.write(folder.path(), "tls")?;
        this.set_bundle(&ca.certificate()).map(|()| ca.certificate())
    };
    issue("first")?;
    let args = ["--webhook-certs=files", "--webhook-cert-dir", folder.path().to_str().unwrap()];
    let _manager = this.manager(Bundle::Standalone, &args).await?;
    let works = || async { Ok(this.read_and_write().await.is_ok()) };
    eventually("the mounted certificate is served", works).await?;
    let second = issue("second")?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    eventually("its successor is served", works).await?;
    assert_eq!(this.bundle()?, second);
    Ok(())
}

impl Installation {
    async fn read_and_write(&self) -> Result<()> {
        let api = self.api(KIND, V1Beta1, "default");
        let version = api.get("one").await?.metadata.resource_version;
        let patch = Patch::Merge(json!({"metadata": {"labels": {"read": version}}}));
        api.patch("one", &PatchParams::default(), &patch).await?;
        Ok(())
    }

    fn bundle(&self) -> Result<String> {
        let text = self.kubectl(&[
            "get",
            "crd",
            CRD,
            "-o",
            "jsonpath={.spec.conversion.webhook.clientConfig.caBundle}",
        ])?;
        Ok(String::from_utf8(STANDARD.decode(text)?)?)
    }

    fn set_bundle(&self, text: &str) -> Result<()> {
        let patch = json!({"spec": {"conversion": {"webhook": {"clientConfig": {"caBundle": STANDARD.encode(text)}}}}});
        self.kubectl(&["patch", "crd", CRD, "--type=merge", "-p", &patch.to_string()]).map(drop)
    }
}
