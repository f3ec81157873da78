//! Benchmarks of decisions: a reconcile of a settled hosted control plane, from observation to plan, without I/O.

#![allow(clippy::unwrap_used, clippy::expect_used)] // a benchmark may panic

use std::hint::black_box;

use criterion::{Criterion, criterion_group, criterion_main};
use hosted::situation::Situation;
// The observations import these modules from the crate root.
use hosted::{action, certificates, desired, endpoint, observed, plan, reconcile, resources};

// The observations of the tests of this controller.
#[allow(dead_code, clippy::pedantic)]
#[path = "../../crates/hosted/src/tests/world.rs"]
mod world;

const SPECS: [(&str, &str); 3] = [
    ("kine", "version: v1.36.3+k0s.2\nstorage: {type: kine}\nservice: {type: ClusterIP}"),
    ("etcd 1", "version: v1.36.3+k0s.2\nstorage: {type: etcd}\nservice: {type: ClusterIP}"),
    ("etcd 3", "version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {type: etcd}\nservice: {type: ClusterIP}"),
];

fn settled(criterion: &mut Criterion) {
    for (name, spec) in SPECS {
        let observed = world::serving(spec);
        criterion.bench_function(
            &format!("hosted cluster, settled, {name}: observation to step"),
            |bencher| {
                bencher.iter(|| drop(reconcile::decide(&Situation::of(black_box(&observed)).unwrap())));
            },
        );
        criterion.bench_function(
            &format!("hosted cluster, settled, {name}: observation to plan"),
            |bencher| {
                bencher.iter(|| reconcile::plan(black_box(&observed)));
            },
        );
    }
}

criterion_group!(benches, settled);
criterion_main!(benches);
