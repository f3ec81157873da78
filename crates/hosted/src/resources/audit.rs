//! The audit policy in a pod, and the sidecar that prints the log. k0s would wrap and split lines that the API server
//! printed itself.

use api::security::{AUDIT_FOLDER, AUDIT_LOG_FILE, AUDIT_POLICY_FILE};
use serde_json::{Value, json};

use super::keyring::add_config_file;
use crate::desired::Desired;

pub(crate) const CONTAINER: &str = "audit";
/// The policy's key in the config Secret.
const POLICY: &str = "audit-policy.json";

/// The API server rotates `audit.log` by renaming it to `audit-TIME.log`. Unlike `tail -F`, this finishes the open file
/// first, also prints those that came and went between two looks, and makes a last pass after SIGTERM.
const FOLLOW: &str = r#"log=$1 open=/proc/self/fd/3 printed= stop=
trap stop=1 TERM
exec 3</dev/null
while :; do
  last=$stop
  if [ "$log" -ef $open ]; then
    cat <&3
  else
    cat <&3
    former=$printed printed= next=
    for file in "${log%.log}"-*.log; do
      if [ "$file" -ef $open ] || [ "${former#*"$file"}" != "$former" ]; then
        printed="$printed $file"
      elif [ -r "$file" ]; then
        next=${next:-$file}
      fi
    done
    [ -r "${next:=$log}" ] && command exec 3<"$next" && continue
  fi
  [ -z "$last" ] || exit 0
  sleep 1 & wait $!
done
"#;

/// Adds both to the pod template of the control plane, if the log is enabled.
pub(crate) fn add_to(template: &mut Value, desired: &Desired<'_>) {
    if !desired.spec.audit.as_ref().is_some_and(|audit| audit.enabled) {
        return;
    }
    add_config_file(template, POLICY, AUDIT_POLICY_FILE);
    let (pod, log) = (&mut template["spec"], desired.names.own_volume("audit"));
    // Without a size limit, at which the kubelet would evict the pod.
    push(&mut pod["volumes"], json!({"name": log, "emptyDir": {}}));
    push(&mut pod["containers"][0]["volumeMounts"], json!({"name": log, "mountPath": AUDIT_FOLDER}));
    push(&mut pod["initContainers"], sidecar(&desired.image, &log));
}

/// As a native sidecar it is stopped only after the API server has written its last line.
fn sidecar(image: &str, volume: &str) -> Value {
    json!({
        "name": CONTAINER,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "restartPolicy": "Always",
        "command": ["/bin/sh", "-c", FOLLOW, CONTAINER, AUDIT_LOG_FILE],
        // Quotas and autoscalers need them in every container.
        "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"cpu": "100m", "memory": "64Mi"}},
        "securityContext": {
            "allowPrivilegeEscalation": false,
            "readOnlyRootFilesystem": true,
            // Only the API server's user may read the log, and its uid depends on the image.
            "capabilities": {"drop": ["ALL"], "add": ["DAC_OVERRIDE"]},
        },
        "volumeMounts": [{"name": volume, "mountPath": AUDIT_FOLDER, "readOnly": true}],
    })
}

fn push(list: &mut Value, item: Value) {
    match list {
        Value::Array(items) => items.push(item),
        none => *none = json!([item]),
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::fs::{self, File};
    use std::io::{BufRead as _, BufReader, Read as _, Write as _};
    use std::process::{Command, Stdio};

    #[test]
    fn each_line_is_printed_once_despite_rotations_and_sigterm() -> std::io::Result<()> {
        let folder = tempfile::tempdir()?;
        let log = folder.path().join("audit.log");
        let mut shell = Command::new("sh")
            .args(["-c", super::FOLLOW, "audit"])
            .arg(&log)
            .stdout(Stdio::piped())
            .spawn()?;
        let (mut output, mut printed) = (BufReader::new(shell.stdout.take().unwrap()), String::new());
        let signal =
            |name: &str| Command::new("sh").args(["-c", &format!("kill -{name} {}", shell.id())]).status();
        fs::write(&log, "first\nhalf ")?;
        output.read_line(&mut printed)?;
        signal("STOP")?;
        for number in 1..=3 {
            writeln!(File::options().append(true).create(true).open(&log)?, "{number}")?;
            fs::rename(&log, folder.path().join(format!("audit-{number}.log")))?;
        }
        fs::remove_file(folder.path().join("audit-1.log"))?;
        fs::write(&log, "last\n")?;
        signal("TERM")?;
        signal("CONT")?;
        output.read_to_string(&mut printed)?;
        assert_eq!((&*printed, shell.wait()?.code()), ("first\nhalf 1\n2\n3\nlast\n", Some(0)));
        Ok(())
    }
}
