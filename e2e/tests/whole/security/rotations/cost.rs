//! Two clusters on one PostgreSQL server, with and without the watch cache, take turns under the same load.

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::api::{ListParams, WatchParams};
use serde_json::json;
use testbed::postgres::Postgres;

use super::database;
use super::servers::{create, secrets};
use crate::recovery::{apply_standalone, ask};
use crate::support::{CLUSTER, TestRun, hosted_ready, workload_client};

const CLUSTERS: [&str; 2] = ["cached", "uncached"];
const SECRETS: usize = 1000;
const WATCHES: usize = 100;
const ROUNDS: usize = 5;
const FIGURES: [&str; 5] = [
    "a list of all Secrets, ms",
    "a list that a label narrows to none, ms",
    "a write until all watches have it, ms",
    "the pod's CPU for all of that, ticks",
    "the pod's anonymous memory, MiB",
];

pub async fn of_lists_from_the_database(run: &TestRun, postgres: &Postgres) -> Result<()> {
    let mut clusters = Vec::new();
    for (name, flags) in CLUSTERS.into_iter().zip([json!({"watch-cache": "true"}), json!({})]) {
        let (storage, config) =
            (database(run, postgres, name).await?, json!({"spec": {"api": {"extraArgs": flags}}}));
        apply_standalone(run, name, json!({"storage": storage, "k0sConfig": config})).await?;
        hosted_ready(run, name, 1, 0).await?;
        let api = secrets(workload_client(run, name).await?);
        for number in 0..SECRETS {
            create(&api, &format!("stored-{number}")).await?;
        }
        clusters.push((name, api, Vec::new()));
    }
    for round in 0..ROUNDS {
        for (name, api, rounds) in &mut clusters {
            rounds.push(measure(run, name, api, round).await?);
        }
    }
    for (at, figure) in FIGURES.iter().enumerate() {
        let [with, without] = [0, 1].map(|cluster| {
            let mut all: Vec<f64> = clusters[cluster].2.iter().map(|round| round[at]).collect();
            all.sort_by(f64::total_cmp);
            all[ROUNDS / 2]
        });
        run.log(&format!(
            "{figure}: {with:.1} with the cache, {without:.1} without; ratio {:.2}",
            without / with
        ));
    }
    for name in CLUSTERS {
        run.delete(CLUSTER, name).await?;
    }
    Ok(())
}

async fn measure(run: &TestRun, name: &str, api: &Api<Secret>, round: usize) -> Result<[f64; 5]> {
    const TIMES: u32 = 20;
    let each = |began: Instant| began.elapsed().as_secs_f64() * 1000.0 / f64::from(TIMES);
    let (ticks, _) = usage(run, name).await?;
    let (mut lists, mut version) = ([0.0; 2], String::new());
    for (time, selector) in lists.iter_mut().zip(["", "nobody=true"]) {
        let began = Instant::now();
        for _ in 0..TIMES {
            let list = api.list_metadata(&ListParams::default().labels(selector)).await?;
            ensure!(
                (list.items.len() >= SECRETS) == selector.is_empty(),
                "{name} lists {}",
                list.items.len()
            );
            version = list.metadata.resource_version.context("the list has no version")?;
        }
        *time = each(began);
    }
    let mut watches = Vec::new();
    for _ in 0..WATCHES {
        watches.push(api.watch_metadata(&WatchParams::default(), &version).await?.boxed());
    }
    let began = Instant::now();
    for number in 0..TIMES {
        create(api, &format!("watched-{round}-{number}")).await?;
        for watch in &mut watches {
            watch.try_next().await?.context("a watch has ended")?;
        }
    }
    let write = each(began);
    let (after, memory) = usage(run, name).await?;
    Ok([lists[0], lists[1], write, after - ticks, memory])
}

/// The CPU time and the memory of all processes in the pod.
async fn usage(run: &TestRun, name: &str) -> Result<(f64, f64)> {
    let script = "cat /proc/[0-9]*/stat 2>/dev/null | awk '{sum += $14 + $15} END {print sum}'; \
                  cat /proc/[0-9]*/status 2>/dev/null | awk '/^RssAnon/ {sum += $2} END {print sum / 1024}'";
    let printed = ask(run, &["exec", &format!("kmc-{name}-0"), "--", "sh", "-c", script]).await?;
    let (ticks, memory) = printed.trim().split_once('\n').context("the pod has printed too little")?;
    Ok((ticks.parse()?, memory.parse()?))
}
