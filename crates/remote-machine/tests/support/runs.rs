//! Bootstraps and clean-ups of a host, as the controller starts them.

use std::time::Duration;

use bootstrap_data::{Command, File, NodeSetup, to_json};
use k8s_openapi::ByteString;
use remote_machine::data::Payload;
use remote_machine::facts::Role;
use remote_machine::failure::Failure;
use remote_machine::host::{Access, CleanUp, Done, Job, Leave, provision};
use remote_machine::owner::Owner;
use remote_machine::ssh::{Target, Trust, UserKey, pins};

use super::Host;

/// The last command of every bootstrap. It reports the success to Cluster API.
pub const SENTINEL: &str = "mkdir -p /run/cluster-api && touch /run/cluster-api/bootstrap-success.complete";

pub fn target(port: u16) -> Target {
    Target {
        address: "127.0.0.1".into(),
        port,
        user: "root".into(),
        connect: Duration::from_secs(5),
        via: None,
    }
}

pub fn access(host: &Host, port: u16) -> Access {
    let pins = pins(&[host.host_key_line()], None, "127.0.0.1", port).unwrap();
    let key = UserKey::parse(&host.key(), None, None).unwrap();
    Access { target: target(port), trust: Trust::Only(pins), key, privileged: false }
}

pub fn payload(files: Vec<File>, steps: &[&str]) -> Payload {
    let commands = steps.iter().map(|step| Command::Script((*step).to_owned())).collect();
    payload_of(&NodeSetup { files, commands, ..NodeSetup::default() })
}

pub fn payload_of(setup: &NodeSetup) -> Payload {
    let data = [("setup".to_owned(), ByteString(to_json(setup).expose().to_vec()))].into();
    Payload::read(&data, Some(Role::Worker)).unwrap()
}

pub fn job(payload: Payload) -> Job {
    job_of("uid-1", payload)
}

/// The bootstrap of the machine with this uid.
pub fn job_of(uid: &str, payload: Payload) -> Job {
    Job {
        owner: Owner::new("ns", &format!("machine-{uid}"), uid, None),
        run: payload.run_id(uid),
        working_dir: "/etc/k0smotron".into(),
        payload,
        as_script: false,
        command_limit: Duration::from_secs(30),
        total_limit: Duration::from_mins(1),
        force: None,
        held: false,
    }
}

pub fn undo(job: &Job) -> CleanUp {
    CleanUp {
        owner: job.owner.clone(),
        provisioned: false,
        marked: true,
        working_dir: job.working_dir.clone(),
        facts: job.payload.facts.clone(),
        commands: None,
        pooled: false,
        begun: true,
        must_remove_k0s: false,
        leave: Leave::IfRequested,
        limit: Duration::from_secs(30),
    }
}

pub async fn run(access: &Access, job: &Job) -> Result<Done, Failure> {
    provision(access, job, &|_| {}).await
}
