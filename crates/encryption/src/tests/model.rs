//! Rotations on a database whose lists can lack objects, and whose old copies can return.

use std::collections::BTreeMap;

use jiff::Timestamp;
use pki::Keyring;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::{Change, Facts, Found, Next, Progress, Server, Start, next};

const SECRETS: u8 = 8;
const SERVERS: usize = 3;

/// The key of each Secret.
type Data = BTreeMap<u8, String>;

#[derive(Clone, Copy, Debug)]
enum Event {
    Raise,
    /// The manager takes a step. If it lists the Secrets, those in this bit mask are missing.
    Step(u8),
    /// An API server gets the present keyring.
    Restart(usize),
    Write(usize, u8),
    /// A member of etcd is cut off, or a volume is put aside.
    Copy,
    /// All API servers start again on the oldest copy.
    Return,
}

struct World {
    ring: Keyring,
    desired: i32,
    servers: Vec<Server>,
    data: Data,
    copies: Vec<Data>,
    progress: Progress,
    /// The last list has lacked a Secret.
    has_missed: bool,
    numbers: u32,
}

impl World {
    fn new(start: Start) -> Self {
        let ring = Change::Create(start, 1).apply(None, [0; 32]);
        let first = if start == Start::Empty { ring.fact().writer() } else { Keyring::PLAIN };
        let data = (0..SECRETS).map(|secret| (secret, first.to_owned())).collect();
        let server = |at: usize| Server {
            name: at.to_string(),
            uid: format!("first-{at}"),
            fingerprint: if start == Start::Running {
                Keyring::PLAIN.to_owned()
            } else {
                ring.fact().fingerprint()
            },
            is_ready: true,
        };
        let servers = (0..SERVERS).map(server).collect();
        let (copies, progress) = (Vec::new(), Progress::default());
        Self { ring, desired: 1, servers, data, copies, progress, has_missed: false, numbers: 0 }
    }

    fn writer(&self, server: usize) -> String {
        self.servers[server].fingerprint.split(',').next().unwrap().to_owned()
    }

    fn step(&mut self, omitted: u8, data_may_be_old: bool) -> Next {
        let step = next(&Facts {
            cluster: "c",
            desired: Some(self.desired),
            found: Found::Keys(self.ring.fact()),
            had_keys: true,
            start: Some(Start::Running),
            servers: self.servers.clone(),
            busy: None,
            data_may_be_old,
            snapshot: None,
            progress: &self.progress,
            now: Timestamp::UNIX_EPOCH,
        });
        match &step {
            Next::Write(change) => {
                self.numbers += 1;
                let key = self.numbers.to_be_bytes().repeat(8).try_into().unwrap();
                self.ring = change.apply(Some(self.ring.clone()), key);
            }
            Next::Rewrite(pass, _) => {
                let (listed, writer) = ((0..SECRETS).filter(|it| omitted >> it & 1 == 0), self.writer(0));
                self.data.extend(listed.map(|secret| (secret, writer.clone())));
                (self.progress, self.has_missed) = (Progress::complete(pass), omitted != 0);
            }
            Next::Wait(..) | Next::Done(_) => {}
            other => panic!("{other:?}"),
        }
        step
    }

    fn happens(&mut self, event: Event) {
        match event {
            Event::Raise => self.desired += 1,
            Event::Step(omitted) => drop(self.step(omitted, false)),
            Event::Restart(server) if self.servers[server].fingerprint == self.ring.fact().fingerprint() => {}
            Event::Restart(server) => self.start(server),
            Event::Write(server, secret) => drop(self.data.insert(secret, self.writer(server))),
            Event::Copy => self.copies.push(self.data.clone()),
            Event::Return => {
                let Some(copy) = self.copies.first().cloned() else { return };
                self.step(0, true);
                self.data = copy;
                (0..SERVERS).for_each(|server| self.start(server));
            }
        }
        for key in self.data.values() {
            let reads = |server: &Server| server.fingerprint.split(',').any(|it| it == key);
            assert!(self.servers.iter().all(reads), "an API server cannot read a Secret");
        }
        let mut needed = self.copies.iter().flat_map(Data::values);
        assert!(needed.all(|key| self.ring.fact().names.contains(key)), "a copy needs a dropped key");
    }

    fn start(&mut self, server: usize) {
        self.numbers += 1;
        self.servers[server].uid = self.numbers.to_string();
        self.servers[server].fingerprint = self.ring.fact().fingerprint();
    }

    /// Lets the rotation end, with lists that lack these Secrets.
    fn settle(&mut self, omitted: u8) {
        for _ in 0..10 {
            self.happens(Event::Step(omitted));
            (0..SERVERS).for_each(|server| self.happens(Event::Restart(server)));
        }
        assert_eq!(self.step(omitted, false), Next::Done(self.desired));
        let is_true = self.data.values().all(|key| key == self.ring.fact().writer());
        assert!(is_true || self.has_missed, "a Secret keeps a former key");
    }

    fn rotate(&mut self, omitted: u8) {
        self.happens(Event::Raise);
        self.settle(omitted);
    }
}

#[test]
fn h102_a_secret_that_no_list_shows_stays_readable() {
    let mut world = World::new(Start::Empty);
    for _ in 0..10 {
        world.rotate(1);
    }
    world.rotate(0);
}

#[test]
fn h102_an_old_copy_is_readable_and_gets_the_newest_key() {
    for start in [Start::Empty, Start::WithData, Start::Running] {
        let mut world = World::new(start);
        world.happens(Event::Copy);
        for _ in 0..3 {
            world.rotate(0);
        }
        world.happens(Event::Return);
        world.settle(0);
    }
}

fn event() -> impl Strategy<Value = Event> {
    prop_oneof![
        1 => Just(Event::Raise),
        4 => Just(Event::Step(0)),
        2 => any::<u8>().prop_map(Event::Step),
        12 => (0..SERVERS).prop_map(Event::Restart),
        3 => (0..SERVERS, 0..SECRETS).prop_map(|(server, secret)| Event::Write(server, secret)),
        1 => prop_oneof![Just(Event::Copy), Just(Event::Return)],
    ]
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(102),
        failure_persistence: None,
        ..ProptestConfig::with_cases(500)
    })]

    #[test]
    fn h102_every_secret_and_every_copy_stays_readable(
        start in prop::sample::select(&[Start::Empty, Start::WithData, Start::Running]),
        events in prop::collection::vec(event(), 0..200),
    ) {
        let mut world = World::new(start);
        for event in events {
            world.happens(event);
        }
        world.settle(0);
    }
}
