//! `bench scale --peer`: each implementation creates the same clusters in an environment of its own.

use std::collections::HashSet;
use std::fmt::Debug;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::StreamExt as _;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::core::{NamespaceResourceScope, PartialObjectMeta};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client, Resource, ResourceExt as _};
use serde_json::Value;
use testbed::control_plane::install_with_local_webhooks;
use testbed::process::{Guard, Lifetime, Program};

use super::Storage;
use super::population::{self, Created, Population};
use super::scenario::Plan;
use crate::environment::{Environment, NAMESPACE, Needs};
use crate::http_get;
use crate::peer::{self, Comparison, Implementation, exec};
use crate::requests::Requests;
use crate::simulated::Simulated;
use crate::table::as_f64;
use crate::usage::Usage;

/// The default of both managers.
const WEBHOOK_PORT: u16 = 9443;
/// How long a manager may take to start.
const TIMEOUT: Duration = Duration::from_mins(2);
/// The Go manager reports ready before its controllers have started.
const WARM_UP: Duration = Duration::from_secs(3);
/// How long requests and CPU are still counted after the last cluster is Available.
const COUNTED_AFTER: Duration = Duration::from_secs(10);

struct Measured {
    created: Created,
    /// Seconds until every pod was Ready and every kubeconfig existed, whatever the status said.
    usable: f64,
    requests: Requests,
    workload_requests: usize,
    before: Usage,
    after: Usage,
}

/// Runs both and prints the tables.
pub async fn compare(plan: &Plan) -> Result<()> {
    let ours = measure(plan, &Implementation::ours(&plan.program)?).await?;
    let go = measure(plan, &Implementation::go()?).await?;
    let count = usize::from(plan.count);
    let target = |ratio| (count == 100 && plan.storage == Storage::Etcd).then_some(ratio);
    let each = |number| as_f64(number) / as_f64(count);
    let mut table = Comparison::new(&format!("{count} clusters with {}", plan.storage.name()), &ours, &go);
    table.row("all Available, s", target(0.25), |it| it.created.all);
    table.row("half Available, s", None, |it| it.created.half);
    table.row("all pods Ready and all kubeconfigs written, s", None, |it| it.usable);
    table.row("requests per cluster, besides watches", target(0.25), |it| each(it.requests.all()));
    table.row("of them writes", None, |it| each(it.requests.writes));
    table.row("requests to the workload cluster and its etcd", None, |it| each(it.workload_requests));
    table.row("CPU per cluster, ms", None, |it| 1e3 * (it.after.cpu - it.before.cpu) / as_f64(count));
    table.row("memory: empty, MiB RSS", None, |it| it.before.rss);
    table.row("memory: at the end, MiB RSS", target(0.45), |it| it.after.rss);
    table.row("memory: of it anonymous", None, |it| it.after.own);
    table.row("memory: peak, MiB RSS", None, |it| it.after.peak);
    table.print(count, |it| &it.requests);
    Ok(())
}

async fn measure(plan: &Plan, side: &Implementation) -> Result<Measured> {
    let (count, storage) = (usize::from(plan.count), plan.storage);
    let mut k0s = exec::K0s::prepare(&population::measured(plan.count)).await?;
    let (pods, pvcs) = (count * storage.pods(), count * storage.pvcs());
    let environment =
        Environment::without_crds(Needs { pods, pvcs, endpoints: false, exec: Some(k0s.exec()) }).await?;
    let admin = &environment.admin;
    k0s.serve(admin);
    let population = Population::new(admin, plan);
    let simulated = Simulated::serve(admin, population.places.clone()).await?;
    let Guard(manager) = &start(&environment, side).await?;

    let (position, before, began) =
        (environment.audit_position()?, Usage::of(manager.pid())?, Instant::now());
    let usable = async {
        // kwok sets a pod to Running and Ready at once.
        let running = observed::<Pod>(admin, "status.phase=Running", "", pods);
        tokio::try_join!(running, observed::<Secret>(admin, "", "-kubeconfig", count))?;
        anyhow::Ok(began.elapsed().as_secs_f64())
    };
    let result = tokio::try_join!(population.create(), population.in_time("usable", usable));
    if result.is_ok() {
        tokio::time::sleep(COUNTED_AFTER).await;
    }
    if let Some(folder) = &plan.audit {
        let name = format!("{count}-{}-{}", storage.name(), side.name.to_lowercase());
        environment.keep_audit(&folder.join(format!("{name}.audit.log")))?;
        std::fs::copy(environment.dir().join("logs/manager.log"), folder.join(format!("{name}.log")))?;
    }
    manager.check()?;
    let (created, usable) =
        result.with_context(|| format!("the {} manager; --audit saves its log", side.name))?;
    eprintln!("scale: {}: all Available after {:.1} s", side.name, created.all);
    let after = Usage::of(manager.pid())?;
    let requests = peer::requests(&environment.requests_since(position)?);
    let workload_requests = simulated.request_count();
    Ok(Measured { created, usable, requests, workload_requests, before, after })
}

/// Installs its manifest, and runs the manager with the flags of its Deployment. The ports are free in this network
/// namespace.
async fn start(environment: &Environment, side: &Implementation) -> Result<Guard> {
    install_with_local_webhooks(&environment.admin, &side.objects, WEBHOOK_PORT).await?;
    let (container, temporary) = (side.container()?, environment.dir().join("tmp"));
    std::fs::create_dir_all(&temporary)?;
    if let Some(pair) = &side.serving {
        pair.write(&temporary.join(peer::SERVING_CERTIFICATES), "tls")?;
    }
    // Outside a pod, the Go manager does not know the namespace of its Lease.
    let flags = container["args"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let manager = Program::new("manager", &side.program, Lifetime::ThisProcess)
        .args(flags.filter(|flag| *flag != "--leader-elect"))
        .args([Path::new("--kubeconfig"), &environment.manager_kubeconfig()?])
        .env("POD_NAMESPACE", api::crd::NAMESPACE)
        .env("TMPDIR", &temporary)
        // Go's defaults, in place of the settings for the environment's programs.
        .env("GOGC", "100")
        .env("GOMEMLIMIT", "off");
    let (manager, began) = (Guard(manager.start(environment.dir())?), Instant::now());
    let port = container["readinessProbe"]["httpGet"]["port"].as_u64().context("no readiness probe")?;
    while http_get::get(port.try_into()?, "/readyz").await.is_err() {
        manager.0.check()?;
        ensure!(began.elapsed() < TIMEOUT, "the {} manager is not ready after {TIMEOUT:?}", side.name);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    manager.0.until_listening(&format!("127.0.0.1:{WEBHOOK_PORT}")).await?;
    tokio::time::sleep(WARM_UP).await;
    Ok(manager)
}

/// Waits until so many objects with these fields and this end of their name have existed.
pub async fn observed<K>(client: &Client, fields: &str, suffix: &str, count: usize) -> Result<()>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + Send + 'static,
{
    let api = Api::<PartialObjectMeta<K>>::namespaced(client.clone(), NAMESPACE);
    let mut objects =
        watcher(api, watcher::Config::default().fields(fields)).default_backoff().applied_objects().boxed();
    let mut names = HashSet::new();
    while names.len() < count {
        // A watch that has failed starts again by itself.
        let name = objects.next().await.context("the watch ended")?.map(|it| it.name_any());
        names.extend(name.ok().filter(|it| it.ends_with(suffix)));
    }
    Ok(())
}
