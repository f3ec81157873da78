//! The time until a new cluster answers a request through its kubeconfig.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use futures::future::try_join_all;
use kube::config::Kubeconfig;
use kube::{Client, Config};

use super::plug_in;
use crate::ready::bed::Bed;
use crate::ready::by_hand::{self, Manifests};
use crate::ready::moments;
use crate::scale::Storage;

const TIMEOUT: Duration = Duration::from_mins(10);

/// Seconds until it is Available, and until it answers.
pub async fn one(bed: &Bed, name: &str) -> Result<(f64, f64)> {
    let start = Instant::now();
    let answered = async {
        up(bed, name, "ClusterIP").await?;
        Ok(start.elapsed().as_secs_f64())
    };
    tokio::try_join!(moments::available(&bed.admin, name, start), answered)
}

/// Seconds until all of them answer: with `up`, and then with their objects applied by hand.
pub async fn many(bed: &Bed, count: usize) -> Result<(f64, f64)> {
    let names: Vec<_> = (0..count).map(|index| format!("many{index}")).collect();
    let start = Instant::now();
    let kubeconfigs = try_join_all(names.iter().map(|name| up(bed, name, "NodePort"))).await?;
    let ours = start.elapsed().as_secs_f64();
    let manifests =
        names.iter().map(|name| Manifests::of(bed, name, Storage::Kine)).collect::<Result<Vec<_>>>()?;
    let remove = async || try_join_all(names.iter().map(|name| by_hand::remove(bed, name))).await;
    bed.kubectl(&["delete", "clusters.k0smotron.io", "--all"])?;
    remove().await?;

    let start = Instant::now();
    let each = names.iter().zip(&manifests).zip(kubeconfigs).map(async |((name, manifests), kubeconfig)| {
        manifests.apply(bed).await?;
        tokio::time::timeout(TIMEOUT, moments::ready(&bed.admin, name, start)).await??;
        answer(kubeconfig).await
    });
    try_join_all(each).await?;
    let hand = start.elapsed().as_secs_f64();
    remove().await?;
    Ok((ours, hand))
}

/// Returns the kubeconfig that `up` has printed, once a request has succeeded with it.
async fn up(bed: &Bed, name: &str, expose: &str) -> Result<Kubeconfig> {
    let path = plug_in(bed, &["up", name, "--ttl=1h", "--expose", expose]).await?;
    let kubeconfig = Kubeconfig::read_from(path.trim_end())?;
    answer(kubeconfig.clone()).await.with_context(|| format!("{name} does not answer"))?;
    Ok(kubeconfig)
}

async fn answer(kubeconfig: Kubeconfig) -> Result<()> {
    let mut config =
        Config::from_custom_kubeconfig(kubeconfig, &kube::config::KubeConfigOptions::default()).await?;
    config.connect_timeout = Some(Duration::from_secs(1));
    let (client, start) = (Client::try_from(config)?, Instant::now());
    loop {
        match client.list_core_api_versions().await {
            Err(_) if start.elapsed() < Duration::from_mins(1) => {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
            result => return Ok(result.map(drop)?),
        }
    }
}
