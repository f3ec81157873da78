//! The API server does not answer for a while, or a connection dies while another API server answers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use reconcile::{Fence, Metrics};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use super::{World, start};

/// The limit for noticing a dead connection. kube's default is five minutes. What is tested takes less than a minute,
/// even on a busy machine.
const TIMEOUT: Duration = Duration::from_mins(2);
/// The limit after the API server is back. The longest back-off is 5 s, and a busy machine needs some time, too.
const SOON: Duration = Duration::from_secs(20);

/// The faults of a proxy for the API server.
#[derive(Default)]
struct Proxy {
    /// After each message, nothing more arrives on the connections that are open, as if a node had died. New ones work.
    dies: watch::Sender<()>,
    /// If this is set, the next connection on which a request arrives is closed, and this is cleared.
    closes: AtomicBool,
}

impl Proxy {
    /// A manager's client that reaches the API server through a new proxy.
    async fn client(world: &World) -> Result<(kube::Client, Arc<Self>)> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let mut config = world.server.access("manager", &["system:masters"])?.config().await?;
        config.cluster_url = format!("https://{}", listener.local_addr()?).parse()?;
        let server = world.server.url().trim_start_matches("https://").to_owned();
        let proxy = Arc::new(Self::default());
        let shared = proxy.clone();
        tokio::spawn(async move {
            while let Ok((here, _)) = listener.accept().await {
                tokio::spawn(shared.clone().relay(here, server.clone()));
            }
        });
        Ok((reconcile::client(config, &Metrics::new(), &Fence::default())?, proxy))
    }

    async fn relay(self: Arc<Self>, mut here: TcpStream, server: String) -> Result<()> {
        let mut death = self.dies.subscribe();
        let mut there = TcpStream::connect(server).await?;
        let ((mut requests, mut client), (mut answers, mut server)) = (here.split(), there.split());
        let forward = async {
            let mut buffer = vec![0; 16_384];
            loop {
                let length = requests.read(&mut buffer).await?;
                if length == 0 || self.closes.swap(false, Ordering::SeqCst) {
                    return Ok(());
                }
                server.write_all(&buffer[..length]).await?;
            }
        };
        tokio::select! {
            ended = forward => ended,
            ended = tokio::io::copy(&mut answers, &mut client) => Ok(ended.map(drop)?),
            Ok(()) = death.changed() => std::future::pending().await,
        }
    }
}

/// Waits until there are more copies than this, and returns the time that it took.
async fn until_more_than(world: &World, copies: usize, timeout: Duration) -> Result<Duration> {
    let start = Instant::now();
    while world.names("outage").await?.len() <= copies {
        ensure!(start.elapsed() < timeout, "no more than {copies} copies after {timeout:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok(start.elapsed())
}

/// Begins so much work that the API server can be stopped in the middle of it. Returns the number of copies.
async fn begin(world: &World, more: usize) -> Result<usize> {
    let before = world.names("outage").await?.len();
    world.scale("outage", before + more).await?;
    until_more_than(world, before, TIMEOUT).await?;
    let done = world.names("outage").await?.len();
    ensure!(done < before + more, "the work was done before the API server was stopped");
    Ok(done)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn work_goes_on_soon_after_the_api_server_returns_and_when_another_one_answers() -> Result<()> {
    let away = Duration::from_secs(if testbed::is_long_run() { 60 } else { 10 });
    let mut world = World::new().await?;
    world.namespace("outage").await?;
    let (client, proxy) = Proxy::client(&world).await?;
    let _process = start(client);
    world.make("outage", 1).await?;
    until_more_than(&world, 0, TIMEOUT).await?;

    begin(&world, 200).await?;
    // The first one is etcd.
    let server = Pid::from_raw(world.server.pids()[1]);
    kill(server, Signal::SIGSTOP)?;
    tokio::time::sleep(away).await;
    kill(server, Signal::SIGCONT)?;
    let done = world.names("outage").await?.len();
    let frozen = until_more_than(&world, done, SOON).await?;
    world.until_status("outage", 201).await?;

    let done = begin(&world, 200).await?;
    world.server.stop_apiserver();
    tokio::time::sleep(away).await;
    world.server.start_apiserver().await?;
    let killed = until_more_than(&world, done, SOON).await?;
    world.until_status("outage", 401).await?;
    println!("work goes on {frozen:?} after a freeze of {away:?}, and {killed:?} after a stop");

    // A dead connection looks like one on which nothing happens, until a time limit is over.
    if testbed::is_long_run() {
        proxy.dies.send_replace(());
        world.scale("outage", 402).await?;
        let silent = until_more_than(&world, 401, TIMEOUT).await?;
        println!("work goes on {silent:?} after the connections died");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_connection_that_closes_during_one_request_causes_no_warning() -> Result<()> {
    let world = World::new().await?;
    world.namespace("closed").await?;
    let (client, proxy) = Proxy::client(&world).await?;
    let _process = start(client);
    world.make("closed", 1).await?;
    for copies in 1..=3 {
        world.until_status("closed", copies).await?;
        proxy.closes.store(true, Ordering::SeqCst);
        world.scale("closed", copies + 1).await?;
    }
    world.until_status("closed", 4).await?;
    ensure!(!proxy.closes.load(Ordering::SeqCst), "no connection was closed");
    for reason in ["ReconcileFailed", "ApplyFailed"] {
        assert_eq!(world.events("closed", reason).await?, []);
    }
    Ok(())
}
