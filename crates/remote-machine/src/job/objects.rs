//! The Job for a batch, and the Secret with its scripts.

use api::remote_machine::ProvisionJob;
use api::{RemoteMachine, auxiliary_pod};
use bootstrap_data::quote_posix;
use k8s_openapi::ByteString;
use k8s_openapi::api::batch::v1::{Job, JobSpec};
use k8s_openapi::api::core::v1::{
    KeyToPath, PodSpec, PodTemplateSpec, Secret, SecretVolumeSource, Volume, VolumeMount,
};
use kube::api::ObjectMeta;
use kube::{Resource as _, ResourceExt as _};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::outcome::START_LIMIT;
use crate::host::batch::{Batch, Purpose};

/// These three constants are the same as in the Go implementation, because images and templates may rely on them.
const VOLUME: &str = "bootstrap-data";
const MOUNT: &str = "/var/lib/bootstrap-data";
const ENTRYPOINT: &str = "k0smotron-entrypoint.sh";
const TERMINATION_LOG: &str = "/dev/termination-log";
/// The name of a Job is the value of a label on its pods.
const LONGEST_NAME: usize = 63;
/// The tenant policy selects by the first one, so a template cannot change them.
const LABELS: [(&str, &str); 2] = [("app", "k0smotron"), ("app.kubernetes.io/component", "provision-job")];

/// The script of the pod, which takes `batch.sh` from its own directory to the host.
pub fn entrypoint(remote: &RemoteMachine, how: &ProvisionJob, termination_log: &str) -> String {
    let spec = &remote.spec;
    let address = spec.desired_address().unwrap_or_default().trim_matches(['[', ']']);
    // An empty user and port 0 leave the choice to the configuration of the client.
    let user =
        if spec.user.as_deref() == Some("") { String::new() } else { format!("{}@", spec.effective_user()) };
    let variables = [
        ("SSH", how.ssh()),
        ("SCP", how.scp()),
        ("SSH_PORT", if spec.port == Some(0) { String::new() } else { spec.effective_port().to_string() }),
        ("SSH_HOST", format!("{user}{address}")),
        ("SCP_HOST", if address.contains(':') { format!("{user}[{address}]") } else { user + address }),
        ("STAGE", format!("/tmp/k0smotron-{}", remote.uid().unwrap_or_default())),
        ("TERMINATION_LOG", termination_log.to_owned()),
    ];
    let lines = variables.map(|(name, value)| format!("{name}={}\n", quote_posix(&value)));
    format!("#!/bin/sh\n{}{}", lines.concat(), include_str!("entrypoint.sh"))
}

pub(super) fn objects(remote: &RemoteMachine, how: &ProvisionJob, batch: &Batch) -> (Job, Secret) {
    let template = how.job_spec_template.clone().unwrap_or_default();
    let given = template.metadata.unwrap_or_default();
    let name = name(remote, given.name.as_deref(), batch.purpose);
    let mut labels = given.labels.unwrap_or_default();
    labels.extend(LABELS.map(|(key, value)| (key.to_owned(), value.to_owned())));
    let mut owner = remote.controller_owner_ref(&()).unwrap_or_default();
    owner.block_owner_deletion = None;
    let metadata = |name| ObjectMeta {
        name: Some(name),
        namespace: remote.namespace(),
        labels: Some(labels.clone()),
        owner_references: Some(vec![owner.clone()]),
        ..ObjectMeta::default()
    };

    let entrypoint = entrypoint(remote, how, TERMINATION_LOG);
    let files = [(ENTRYPOINT, entrypoint.as_str()), ("batch.sh", batch.script.as_str())];
    // With this in the keys, a pod never mounts the scripts of another attempt.
    let version = digest(&json!([how, files]).to_string());
    let key = |path: &str| format!("{version}-{path}");
    let secret = Secret {
        metadata: metadata(secret_name(&name)),
        data: Some(files.map(|(path, text)| (key(path), ByteString(text.into()))).into()),
        ..Secret::default()
    };
    let items = files.map(|(path, _)| KeyToPath { key: key(path), path: path.to_owned(), mode: Some(0o755) });

    let spec = template.spec.unwrap_or_default();
    let mut pod = spec.template;
    mount(pod.spec.get_or_insert_default(), secret.name_any(), items.into());
    // Network policies select k0smotron's pods by it.
    let (key, value) = LABELS[0];
    pod.metadata
        .get_or_insert_default()
        .labels
        .get_or_insert_default()
        .entry(key.to_owned())
        .or_insert_with(|| value.to_owned());
    let deadline = i64::try_from((batch.limit + START_LIMIT).as_secs()).ok();
    let spec = JobSpec {
        template: pod,
        // The controller tries again too, and reports the cause in between.
        backoff_limit: spec.backoff_limit.or(Some(1)),
        active_deadline_seconds: spec.active_deadline_seconds.or(deadline),
        pod_failure_policy: spec.pod_failure_policy,
        pod_replacement_policy: spec.pod_replacement_policy,
        suspend: spec.suspend,
        // The rest is for parallel pods, or is a time to live that could delete the result before it is read.
        ..JobSpec::default()
    };
    let metadata = ObjectMeta { annotations: given.annotations, ..metadata(name) };
    (Job { metadata, spec: Some(spec), status: None }, secret)
}

/// The user's pod with the labels, annotations and scheduling of `model`, and then with other resources unless it has its own.
pub(super) fn variants(own: &PodTemplateSpec, model: &Value) -> Vec<Value> {
    let template = auxiliary_pod::template(model, LABELS[1].1, json!(own));
    let has_resources = own.spec.iter().flat_map(|it| &it.containers).any(|it| it.resources.is_some());
    if has_resources { vec![template] } else { auxiliary_pod::variants(&template, model, ("100m", "256Mi")) }
}

fn mount(pod: &mut PodSpec, secret: String, items: Vec<KeyToPath>) {
    // With OnFailure, a Job that fails deletes the pod that has the cause.
    pod.restart_policy = Some("Never".to_owned());
    if pod.service_account_name.is_none() && pod.service_account.is_none() {
        pod.automount_service_account_token.get_or_insert(false);
    }
    let source =
        SecretVolumeSource { secret_name: Some(secret), items: Some(items), ..SecretVolumeSource::default() };
    pod.volumes.get_or_insert_default().push(Volume {
        name: VOLUME.to_owned(),
        secret: Some(source),
        ..Volume::default()
    });
    if let Some(container) = pod.containers.first_mut() {
        container.args = Some(vec![format!("{MOUNT}/{ENTRYPOINT}")]);
        container.termination_message_path = Some(TERMINATION_LOG.to_owned());
        container.termination_message_policy = Some("FallbackToLogsOnError".to_owned());
        let mount =
            VolumeMount { name: VOLUME.to_owned(), mount_path: MOUNT.to_owned(), ..VolumeMount::default() };
        container.volume_mounts.get_or_insert_default().push(mount);
    }
}

/// All machines of a template share the name in it, so that is only a prefix.
fn name(remote: &RemoteMachine, given: Option<&str>, purpose: Purpose) -> String {
    let prefix =
        given.filter(|name| !name.is_empty()).or_else(|| cluster_api::cluster_name_label(&remote.metadata));
    let whole = format!("{}-{}", prefix.unwrap_or("k0smotron"), remote.name_any());
    let suffix = match purpose {
        Purpose::Check => "-check",
        Purpose::Provision => "",
        Purpose::CleanUp => "-clean-up",
    };
    if whole.len() + suffix.len() <= LONGEST_NAME {
        return whole + suffix;
    }
    let end = format!("-{}{suffix}", digest(&whole));
    let start: String = whole.chars().take(LONGEST_NAME - end.len()).collect();
    format!("{}{end}", start.trim_end_matches(['.', '-']))
}

fn digest(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..5])
}

pub(super) fn secret_name(job: &str) -> String {
    format!("{job}-job-bootstrap-data")
}

/// What tells one attempt from another.
pub(super) fn version(job: &Job) -> Option<&Vec<KeyToPath>> {
    let volumes = job.spec.as_ref()?.template.spec.as_ref()?.volumes.as_ref()?;
    volumes.iter().find(|volume| volume.name == VOLUME)?.secret.as_ref()?.items.as_ref()
}
