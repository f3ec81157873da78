//! More Machines than hosts. Only the long run starts an sshd for each host; otherwise there are no SSH keys, so a
//! Machine gets as far as having its host.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, DefaultHasher, Hasher as _, RandomState};
use std::time::{Duration, Instant};

use api::RemoteMachine;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, ListParams, WatchEvent, WatchParams};
use serde_json::json;
use testbed::faults::{Fault, FaultHandle, Rule};

use crate::support::Host;
use crate::world::{Process, World, join};

const HOSTS: u16 = 60;
const MACHINES: u16 = 100;
const DELETIONS_PER_RESTART: u16 = 3;

fn restarts() -> u16 {
    if testbed::is_long_run() { 10 } else { 3 }
}

#[tokio::test]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_r14_a_hundred_machines_share_sixty_hosts_under_deletions_conflicts_and_restarts() {
    let world = World::new().await;
    let mut hosts = Vec::new();
    for number in 0..HOSTS {
        let name = format!("h{number}");
        if testbed::is_long_run() {
            let host = Host::start();
            host.add_k0s();
            world.secret(&name, "value", &host.key()).await;
            hosts.push(host);
        }
        world.pooled_host(&name, hosts.last().map_or(1 + number, |host| host.port)).await;
    }
    let version = world.remotes().list(&ListParams::default()).await.unwrap().metadata.resource_version;
    tokio::join!(
        no_host_is_shared_or_exchanged(world.remotes(), version.unwrap()),
        Box::pin(compete(&world))
    );
    for host in hosts {
        assert!(!host.test("[ -e /var/lib/k0smotron ] || [ -e /var/lib/k0s ]"));
    }
}

async fn compete(world: &World) {
    let mut random = Random::new();
    let mut names: Vec<String> = (0..MACHINES).map(|number| format!("m{number}")).collect();
    let steps = join();
    stream::iter(&names)
        .for_each_concurrent(8, |name| world.machine_with(name, &steps, json!({"pool": "p"})))
        .await;
    for restart in 0..restarts() {
        let faults = FaultHandle::new();
        faults.events_do_not_count();
        faults.cut_after_write((20 + random.below(100)).into());
        faults.delay_watches(Duration::from_millis(random.below(3).into()));
        for fault in [Fault::Status(409), Fault::LostAnswer] {
            faults.fail(Rule::every(fault).resource("pooledremotemachines/status").times(2));
        }
        let process = Process::start(world.faulty_manager(&faults).await);
        for deletion in 0..DELETIONS_PER_RESTART {
            let name = format!("m{restart}-{deletion}");
            world.delete(&names.swap_remove(random.below(MACHINES).into())).await;
            world.machine_with(&name, &steps, json!({"pool": "p"})).await;
            world.annotate_host(&format!("h{}", random.below(HOSTS)), "edited", &name).await;
            names.push(name);
        }
        // The manager may have less to write than it is allowed to.
        let _ = tokio::time::timeout(Duration::from_secs(3), faults.until_cut()).await;
        process.end().await;
    }

    let process = Process::start(world.manager().await);
    let bound = all_hosts_are_taken(world).await;
    for name in &names {
        if !bound.contains(name) {
            world.wait_for(name, "HostReserved", "False", "NoFreeHost").await;
        } else if testbed::is_long_run() {
            world.ready(name).await;
        }
    }
    world.remotes().delete_collection(&DeleteParams::default(), &ListParams::default()).await.unwrap();
    for name in &names {
        world.gone(name).await;
    }
    for number in 0..HOSTS {
        let status = world.host_is(&format!("h{number}"), "Free").await.status.unwrap();
        assert_eq!((status.reserved, &*status.machine_ref.unwrap().name), (Some(false), ""));
    }
    process.end().await;
}

/// Waits until each host is reserved for the RemoteMachine that has its port, and returns the names of these.
async fn all_hosts_are_taken(world: &World) -> BTreeSet<String> {
    let end = Instant::now() + Duration::from_mins(3);
    loop {
        let remotes = world.remotes().list(&ListParams::default()).await.unwrap().items;
        let bound: BTreeSet<_> =
            remotes.iter().filter_map(|one| Some((one.name_any(), port(one)?))).collect();
        let hosts = world.hosts().list(&ListParams::default()).await.unwrap().into_iter();
        let reserved: BTreeSet<_> = hosts
            .filter_map(|host| Some((host.status?.machine_ref?.name, host.spec.machine.port?)))
            .collect();
        if (remotes.len(), bound.len()) == (MACHINES.into(), HOSTS.into()) && bound == reserved {
            return bound.into_iter().map(|(name, _)| name).collect();
        }
        assert!(Instant::now() < end, "{} machines\nbound: {bound:?}\nreserved: {reserved:?}", remotes.len());
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Checks every version of every RemoteMachine, until all are gone.
async fn no_host_is_shared_or_exchanged(remotes: Api<RemoteMachine>, mut version: String) {
    let mut ports = BTreeMap::new();
    let mut remaining = MACHINES + restarts() * DELETIONS_PER_RESTART;
    while remaining > 0 {
        let mut events = remotes.watch(&WatchParams::default(), &version).await.unwrap().boxed();
        while remaining > 0
            && let Some(event) = events.try_next().await.unwrap()
        {
            let (remote, gone) = match event {
                WatchEvent::Added(remote) | WatchEvent::Modified(remote) => (remote, false),
                WatchEvent::Deleted(remote) => (remote, true),
                WatchEvent::Bookmark(_) => continue,
                WatchEvent::Error(error) => panic!("{error:?}"),
            };
            version = remote.resource_version().unwrap();
            let name = remote.name_any();
            let before = ports.remove(&name);
            assert!(before.is_none() || before == port(&remote), "{name} has lost its host");
            if gone {
                remaining -= 1;
            } else if let Some(port) = port(&remote) {
                assert_eq!(ports.iter().find(|(_, other)| **other == port), None, "{name} has this host too");
                ports.insert(name, port);
            }
        }
    }
}

/// The hosts differ in their ports.
fn port(remote: &RemoteMachine) -> Option<i64> {
    remote.spec.desired_address().and(remote.spec.port)
}

struct Random(DefaultHasher);

impl Random {
    fn new() -> Self {
        let seed =
            std::env::var("K0SMOTRON_SEED").unwrap_or_else(|_| RandomState::new().hash_one(0).to_string());
        println!("K0SMOTRON_SEED={seed}");
        let mut hasher = DefaultHasher::new();
        hasher.write(seed.as_bytes());
        Self(hasher)
    }

    fn below(&mut self, limit: u16) -> u16 {
        self.0.write_u8(0);
        u16::try_from(self.0.finish() % u64::from(limit)).unwrap()
    }
}
