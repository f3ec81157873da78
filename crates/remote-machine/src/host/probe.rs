//! Reads how k0s is installed on a host that is to be adopted (R-50). Nothing is written there, and no private key is read.

use api::records::adoption::Installation;
use k0s::{ClusterConfig, Storage, names};
use serde::{Deserialize, Serialize};

use super::access::Access;
use super::inspection::{HostFacts, Inspection};
use super::script::{INSPECT, Script};
use super::shell::{SHORT, Shell};
use crate::facts::{CleanUpFacts, Role, service_words};
use crate::failure::{Failure, Reason};
use crate::owner::{Named, Owner};
use crate::ssh::Connection;

/// What a host must be in order to be adopted.
#[derive(Clone, Debug)]
pub struct Expected {
    /// No other RemoteMachine has marked it.
    pub owner: Owner,
    /// The directory with the state of runs.
    pub working_dir: String,
    /// The role of its Machine.
    pub role: Role,
    /// The name of the Secret with the cluster's CA, and the digest of its certificate.
    pub ca: Option<(String, String)>,
}

/// What the probe has found.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Probed {
    /// For the status.
    pub host: HostFacts,
    /// For the control plane.
    pub k0s: Installation,
    /// For the clean-up.
    pub facts: CleanUpFacts,
}

/// Fails unless the host is as expected.
pub async fn probe(access: &Access, expected: &Expected) -> Result<Probed, Failure> {
    let connection = Connection::open(&access.target, &access.trust, &access.key).await?;
    let shell = Shell::open(&connection, access.privileged).await?;
    let variables = [("W", &*expected.working_dir), ("RUN", "none"), ("DATA_DIR", names::DATA_DIR)];
    let output = shell.run(&Script::new(&variables, INSPECT), &[], SHORT).await?;
    let found = Inspection::parse(&output.out)
        .ok_or_else(|| Failure::new(Reason::ConnectFailed, "the inspection of the host was cut off"))?;
    let command = found.command.as_deref().unwrap_or_default();
    let facts = CleanUpFacts::of_service(command);
    check(&found, facts.role, expected).map_err(refused)?;
    let k0s = installation(&shell, &facts, &service_words(command)).await?;
    connection.close().await;
    let path = ca_file(&facts);
    match (k0s.keys.get("ca"), &expected.ca) {
        (None, _) => Err(refused(format!(
            "{path} is missing or cannot be read; let k0s join its cluster first, and set spec.useSudo unless spec.user is root"
        ))),
        (Some(is), Some((secret, desired))) if is != desired => Err(refused(format!(
            "{path} has another CA than Secret {secret}; correct that Secret, or spec.address if the host belongs \
             to another cluster"
        ))),
        _ => Ok(Probed { host: found.host, k0s, facts }),
    }
}

/// Recent workers store the CA only in the kubeconfig of their kubelet.
fn ca_file(facts: &CleanUpFacts) -> String {
    let name = if facts.role == Some(Role::Worker) { "kubelet.conf" } else { "pki/ca.crt" };
    format!("{}/{name}", facts.data_dir())
}

fn refused(why: String) -> Failure {
    Failure::new(Reason::AdoptionRefused, why)
}

fn check(found: &Inspection, role: Option<Role>, expected: &Expected) -> Result<(), String> {
    if let Some(mark) = found.foreign_mark(&expected.owner) {
        return Err(format!(
            "the host belongs to {}; correct spec.address, or restore that object instead",
            Named(mark)
        ));
    }
    match role {
        Some(role) if role == expected.role => Ok(()),
        Some(role) => Err(format!(
            "the host is a k0s {}, but its Machine is a {}; correct spec.address, or the Machine's label \
             cluster.x-k8s.io/control-plane",
            role.name(),
            expected.role.name()
        )),
        None => Err("the host has no service from `k0s install`, so there is nothing to adopt; correct spec.address, or give \
                     the Machine a bootstrap config to install k0s"
            .to_owned()),
    }
}

async fn installation(
    shell: &Shell<'_>,
    facts: &CleanUpFacts,
    words: &[String],
) -> Result<Installation, Failure> {
    const READ: &str = r#"cat "$FILE""#;
    const READ_CA: &str = r#"sed -n 's/^ *certificate-authority-data: //p' "$FILE" | base64 -d"#;
    let version = ask(shell, r#""$FILE" version"#, facts.k0s.as_deref().unwrap_or("k0s")).await?;
    let version = version.and_then(|text| text.trim().parse::<k0s::Version>().ok());
    let flags = k0s::flags(words).into_iter().filter(|it| it.value != Some("false"));
    let mut found = Installation {
        version: version.map_or_default(|it| it.to_string()),
        flags: flags.map(|it| it.name.to_owned()).collect(),
        ..Installation::default()
    };
    let digest = |text: Option<String>| pki::certificates_digest(text?.as_bytes()).ok();
    if facts.role == Some(Role::Worker) {
        let text = ask(shell, READ_CA, &ca_file(facts)).await?;
        found.keys.extend(digest(text).map(|it| ("ca".to_owned(), it)));
    } else {
        for (suffix, public, _) in names::KEY_PAIRS {
            let text = ask(shell, READ, &format!("{}/pki/{public}", facts.data_dir())).await?;
            found.keys.extend(digest(text).map(|it| (suffix.to_owned(), it)));
        }
        // The server's certificate may be one of the user, which lasts longer than those of k0s.
        for name in ["server.crt", "front-proxy-client.crt", "etcd/server.crt"] {
            let text = ask(shell, READ, &format!("{}/pki/{name}", facts.data_dir())).await?;
            let expiry = text.and_then(|it| pki::expiry(it.as_bytes()));
            found.certificates_expiry = found.certificates_expiry.into_iter().chain(expiry).min();
        }
        let path = k0s::config_file(words).unwrap_or(names::CONFIG_PATH);
        let text = ask(shell, READ, path).await?;
        let has_file = text.is_some() || k0s::config_file(words).is_some();
        let config =
            if has_file { text.as_deref().and_then(config) } else { ClusterConfig::from_user(None).ok() };
        found.config_file = has_file.then(|| path.to_owned());
        found.fixed = config.map(|config| k0s::fixed(Storage::of(&config, words), &config));
        let folders = ask(shell, r#"ls "$FILE""#, &format!("{}/manifests", facts.data_dir())).await?;
        found.stacks = own_stacks(&folders.unwrap_or_default());
    }
    Ok(found)
}

/// The folders that no version of k0s writes, as many as a message has room for.
fn own_stacks(listing: &str) -> Vec<String> {
    const OF_K0S: &str = "api-config autopilot bootstraprbac calico calico_init coredns etcd etcd-member helm konnectivity \
        kubelet kubeproxy kuberouter metrics metricserver windows";
    listing
        .lines()
        .filter(|name| !OF_K0S.split(' ').any(|it| it == *name))
        .take(20)
        .map(str::to_owned)
        .collect()
}

/// The output of a command, if it succeeds.
async fn ask(shell: &Shell<'_>, command: &str, file: &str) -> Result<Option<String>, Failure> {
    let script = Script::new(&[("FILE", file)], command);
    let output = shell.run(&script, &[], SHORT).await?;
    Ok((output.code == Some(0)).then_some(output.out))
}

/// k0s reads only the first document.
fn config(text: &str) -> Option<ClusterConfig> {
    let documents: Vec<serde_json::Value> = serde_saphyr::from_multiple(text).ok()?;
    ClusterConfig::from_user(documents.first()).ok()
}

#[test]
fn a_configuration_is_read_however_it_was_saved() {
    let plain = "spec:\n  network:\n    provider: calico\n";
    let json = r#"{"spec": {"network": {"provider": "calico"}}}"#.to_owned();
    for text in
        [format!("\u{feff}{}", plain.replace('\n', "\r\n")), format!("# ours\n---\n{plain}---\n"), json]
    {
        assert_eq!(config(&text).unwrap().network_provider(), "calico", "{text:?}");
    }
    assert!(config("").is_some() && config("spec: [").is_none());
}

#[test]
fn only_the_users_folders_are_listed() {
    assert_eq!(own_stacks("calico_init\nkubelet\nmy apps\nwindows\n"), ["my apps"]);
}
