//! Benchmarks of bootstrap data: rendered as cloud-config and parsed again, and rendered for Ignition.

#![allow(clippy::unwrap_used, clippy::expect_used)] // a benchmark may panic

use std::hint::black_box;

use bootstrap_data::{
    Command, File, IgnitionOptions, NodeSetup, Permissions, Phase, ScriptOptions, Step, cloud_config,
    ignition, parse, shell, to_json, with_bootstrap_script,
};
use criterion::{BatchSize, Criterion, Throughput, criterion_group, criterion_main};

/// A worker with this number of additional files, of 1 KiB each.
fn worker(files: usize) -> NodeSetup {
    let mut setup = NodeSetup {
        files: vec![File::new("/etc/k0s.token", Permissions::PRIVATE, "H4sIAAAAAAAC/".repeat(150))],
        commands: vec![
            Command::run(["curl", "-sSfL", "--retry", "5", "https://get.k0s.sh", "-o", "/tmp/get-k0s.sh"]),
            Command::run([
                "k0s",
                "install",
                "worker",
                "--token-file",
                "/etc/k0s.token",
                "--labels",
                "a=b c's",
            ]),
            Command::run(["k0s", "start"]),
        ],
        ..NodeSetup::default()
    };
    setup.files.extend((0..files).map(|number| {
        let content = format!("line of file {number}: \"quoted\" and {{{{ literal }}}}\n").repeat(22);
        File::new(format!("/etc/user/{number}.conf"), Permissions::PUBLIC, content)
    }));
    setup
}

fn renderers(criterion: &mut Criterion) {
    for files in [0, 10, 100] {
        let setup = worker(files);
        let text = cloud_config(&setup).unwrap();
        let mut group = criterion.benchmark_group(format!("worker with {files} files"));
        group.throughput(Throughput::Bytes(text.len().try_into().unwrap()));
        group.bench_function("cloud-config", |bencher| {
            bencher.iter(|| cloud_config(black_box(&setup)).unwrap());
        });
        group.bench_function("cloud-config parsed", |bencher| {
            bencher.iter(|| parse(black_box(text.expose())).unwrap());
        });
        group.bench_function("json", |bencher| bencher.iter(|| to_json(black_box(&setup))));
        group.bench_function("shell of its commands", |bencher| {
            bencher.iter_batched(
                || setup.commands.clone(),
                |commands| shell(&commands),
                BatchSize::SmallInput,
            );
        });
        group.finish();
    }
}

/// The first controller, which has the most files: four key pairs, the k0s configuration and the script.
fn controller() -> NodeSetup {
    let pem = |lines: usize| format!("{}\n", "A".repeat(64)).repeat(lines);
    let mut files = vec![File::new("/etc/k0s.yaml", Permissions::PRIVATE, pem(10))];
    for name in ["ca", "sa", "front-proxy-ca", "etcd/ca"] {
        files.push(File::new(format!("/var/lib/k0s/pki/{name}.crt"), Permissions::PUBLIC, pem(17)));
        files.push(File::new(format!("/var/lib/k0s/pki/{name}.key"), Permissions::PRIVATE, pem(26)));
    }
    let steps = [Step { phase: Phase::Guard, command: Command::Script(pem(50)) }];
    with_bootstrap_script(files, &steps, ScriptOptions::default()).unwrap()
}

const BUTANE: &str = "variant: flatcar
version: 1.1.0
passwd:
  users: [{name: core, ssh_authorized_keys: [ssh-ed25519 AAAA]}]
storage:
  filesystems: [{device: /dev/sdb, format: ext4, path: /var/lib/k0s/etcd, with_mount_unit: true}]
";

fn ignition_of_a_controller(criterion: &mut Criterion) {
    let setup = controller();
    let files: usize = setup.files.iter().map(|file| file.content.len()).sum();
    let mut group = criterion.benchmark_group("Ignition data of a controller (target: 1 ms)");
    for (name, additional_config) in [("alone", None), ("with additionalConfig", Some(BUTANE))] {
        let options = IgnitionOptions { variant: "flatcar", version: "1.1.0", additional_config };
        let size = ignition(&setup, options).unwrap().len();
        let percent = 100 * size / files;
        println!("Ignition data {name}: {size} bytes, {percent} % of the size of its files (target: 250 %)");
        group.bench_function(name, |bencher| bencher.iter(|| ignition(black_box(&setup), options).unwrap()));
    }
    group.finish();
}

criterion_group!(benches, renderers, ignition_of_a_controller);
criterion_main!(benches);
