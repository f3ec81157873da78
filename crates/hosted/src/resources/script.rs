//! The script that starts k0s.

use api::defaults::Backend;
use cluster_api::ValidationError;
use k0s::{Stacks, Version};
use serde_json::{Value, json};

use super::{container, customise, nats, owner_check, quick_stop, restricted, storage, tuning};
use crate::desired::{DataVolume, Desired};
use crate::observed::facts::{NO_DATA, Object, PodFact, StatefulSetFact};
use crate::observed::labels::Component;

/// Copies the CAs to where k0s expects them. `server.*` are deleted, so that k0s issues them again for the names in the
/// current configuration. k0s issues its other certificates at each start anyway, for one year.
const COPY_CAS: &str = "mkdir -p /var/lib/k0s/pki\n\
    rm -f /var/lib/k0s/pki/server.*\n\
    cp /run/k0smotron/pki/* /var/lib/k0s/pki/\n";

/// For a volume that outlives the pod. k0s keeps a certificate whose issuer has another name than the present CA. And the
/// mount point of a former item of `spec.manifests` is an empty folder, for which k0s would delete its objects.
const REMOVE_STALE: &str = "for name in admin apiserver-kubelet-client ccm front-proxy-client k0s-api konnectivity scheduler; do\n  \
    rm -f /var/lib/k0s/pki/$name.crt /var/lib/k0s/pki/$name.key || true\ndone\n\
    rmdir /var/lib/k0s/manifests/* 2> /dev/null || true\n";

/// Ends the container with the API server's own error (H-79). k0s would restart that for two minutes, and then bury the
/// error under other lines. A database or a port may just be late. Once the API server listens, its clients can write to
/// its log, so its errors no longer count.
const REPORT: &str = r#"if hash tee grep && mkfifo /run/k0s.log /run/k0s.errors; then
  read -r self _ < /proc/self/stat
  tee /run/k0s.errors < /run/k0s.log &
  {
    while line=`grep -m1 -E '(msg="Error: |command failed|Serving securely).*component=kube-apiserver'`; do
      case $line in
        *'Serving securely'*) break ;;
        *'deadline exceeded'* | *'connection refused'* | *'in use'*) ;;
        *) printf '%s\n' "$line" > /dev/termination-log && kill "$self" || true; break ;;
      esac
    done
"#;
/// k0s would block if nobody read its log.
const END_OF_REPORT: &str = r"    exec cat > /dev/null
  } < /run/k0s.errors &
  exec > /run/k0s.log
fi
";

/// Where a pod template has the script, unless it begins with the time limit.
const SCRIPT: &str = "/spec/containers/0/args/2";

/// After 305 days k0s needs new certificates (H-12). Deleting the pod would delete its emptyDir with the data, so only
/// the container restarts.
const TIME_LIMIT: [&str; 2] = ["timeout", "26352000"];

/// The key in the ConfigMap of the telemetry that tells pods to expect a database. k0s ignores files without `.yaml`.
pub const HAS_DATA: &str = "has-data";

const GUARD_START: &str = "if [ -e /var/lib/k0s/manifests/k0s-telemetry/has-data ]";

/// Only the pod can see that its volume is empty, and it may start while no manager runs (H-73).
pub fn guard(desired: &Desired<'_>) -> Option<String> {
    let is_empty = if desired.storage.is_in_pod() && !desired.loses_data_with_its_pod() {
        if has_usual_database(desired) {
            "[ ! -e /var/lib/k0s/db/state.db ]"
        } else {
            "[ ! -e /var/lib/k0s/db ] && [ ! -e /var/lib/k0s/pki ]"
        }
    } else if desired.runs_nats() && desired.spec.effective_replicas() == 1 {
        // One of several replicas must be able to join again without data.
        &format!("! ls -A {} | grep -qv -e lost+found -e k0smotron-owner", nats::DATA)
    } else {
        return None;
    };
    Some(format!(
        "{GUARD_START} && {is_empty}; then echo 'the volume has lost its database' >&2; exit 66; fi\n"
    ))
}

/// Whether nothing can have moved the sqlite file.
fn has_usual_database(desired: &Desired<'_>) -> bool {
    let moves_it = |flag: &k0s::Flag<'_>| matches!(flag.name, "--data-dir" | "--config" | "-c");
    desired.spec.backend() == Backend::Sqlite
        && desired.metadata.go.is_none()
        && desired.spec.patches.is_empty()
        && desired.config.get("storage.kine").is_none()
        && !k0s::flags(&desired.spec.control_plane_flags).iter().any(moves_it)
}

/// Makes a stored template without the hold, whose k0s may be older than the desired one, safe for a restored database.
pub(crate) fn add_hold(desired: &Desired<'_>, template: &mut Value) {
    if template["spec"]["containers"][0]["args"][0] == "/bin/sh"
        && let Some(Value::String(script)) = template.pointer_mut(SCRIPT)
        && !Stacks::are_held_by(script)
    {
        script.insert_str(0, &hold(desired, None));
    }
}

fn hold(desired: &Desired<'_>, version: Option<&Version>) -> String {
    // Such a database never outlives its manifests.
    if desired.spec.backend() == Backend::Sqlite
        && desired.loses_data_with_its_pod()
        && desired.spec.mounts.is_empty()
    {
        return String::new();
    }
    let network_provider = Some(desired.config.network_provider());
    Stacks { version, arguments: &desired.flags, network_provider, own_etcd: false }
        .hold("/var/lib/k0s", "k0s")
}

/// Whether the pods of a StatefulSet look for [`HAS_DATA`].
pub fn is_guarded(set: &Object<StatefulSetFact>) -> bool {
    set.fact.template.contains(GUARD_START)
}

/// Whether a pod has refused to start for that reason.
pub fn found_no_data(pod: &Object<PodFact>) -> bool {
    pod.fact
        .problem
        .as_ref()
        .is_some_and(|problem| problem.exit_code == Some(NO_DATA) && !problem.is_of_another_container)
}

fn generated(desired: &Desired<'_>) -> String {
    let (guard, hold) = (guard(desired).unwrap_or_default(), hold(desired, Some(&desired.version)));
    let remove_stale = if matches!(desired.data, DataVolume::EmptyDir) { "" } else { REMOVE_STALE };
    // k0s runs kine as this user, or as root if the image lacks it.
    let chown = if desired.runs_nats() && !desired.spec.is_restricted() {
        &format!("chown -R kube-apiserver {} || true\n", nats::DATA)
    } else {
        ""
    };
    let way_back = restricted::after_way_back(desired);
    let report = [REPORT, quick_stop::lines(&desired.version), END_OF_REPORT].concat();
    let exec = if desired.loses_data_with_its_pod() { limited_exec() } else { "exec ".to_owned() };
    let tuning = tuning::lines(desired);
    let owner = owner_check::in_control_plane(desired);
    format!("{guard}{owner}{COPY_CAS}{remove_stale}{hold}{way_back}{chown}{tuning}{report}{exec}k0s \"$@\"\n")
}

fn limited_exec() -> String {
    format!("exec {} ", TIME_LIMIT.join(" "))
}

/// The command that runs the script. One that a patch has replaced needs the hold and the time limit too.
pub fn command(desired: &Desired<'_>) -> Vec<String> {
    let mut script = desired.script.clone().unwrap_or_else(|| generated(desired));
    if !Stacks::are_held_by(&script) {
        script.insert_str(0, &hold(desired, Some(&desired.version)));
    }
    if desired.metadata.go.is_some() {
        let lines = takeover::hosted::prologue(
            &desired.metadata.name,
            &desired.spec.control_plane_flags,
            &desired.flags,
        );
        // The kubelet would expand variables in them.
        script.insert_str(0, &lines.replace('$', "$$"));
    }
    if desired.spec.is_restricted() {
        script = restricted::script(desired, &script);
    }
    if desired.runs_etcd() {
        script.insert_str(0, &container::without_proxy(&storage::etcd_host(desired)));
    }
    let lacks_limit = desired.loses_data_with_its_pod() && !script.contains(&limited_exec());
    let limit = TIME_LIMIT.into_iter().filter(|_| lacks_limit);
    let launcher = desired.spec.is_restricted().then_some(restricted::LAUNCHER);
    limit.chain(launcher).chain(["/bin/sh", "-ec", &script]).map(str::to_owned).collect()
}

/// Whether the pods of a StatefulSet restart k0s by themselves, which is known also while their data source is not.
pub fn restarts_itself(set: &Object<StatefulSetFact>) -> bool {
    let [program, seconds] = TIME_LIMIT;
    let template = &set.fact.template;
    template.contains(&limited_exec()) || template.contains(&format!("[{program:?},{seconds:?},"))
}

/// The script after its patches, if they change it. In the pod template it has a revision, and rolls out like any other
/// change, which the content of a ConfigMap would not.
pub fn patched(desired: &Desired<'_>) -> Result<Option<String>, ValidationError> {
    const KEY: &str = "k0smotron-entrypoint.sh";
    if customise::patches(desired, customise::ENTRYPOINT).next().is_none() {
        return Ok(None);
    }
    let (name, script) = (format!("kmc-entrypoint-{}-config", desired.metadata.name), generated(desired));
    let map = desired.metadata.config_map(&name, Component::Entrypoint, &json!({KEY: script}));
    let patched = customise::text(desired, map, KEY)?;
    // The kubelet would expand variables in it.
    Ok((patched != script).then(|| patched.replace('$', "$$")))
}
