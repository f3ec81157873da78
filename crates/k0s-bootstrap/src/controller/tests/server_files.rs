//! The keyring and the audit log.

use super::*;
use crate::controller::server_files::fingerprint;
use crate::host::setup::{CUSTOM, Circumstances, user_data};

const PATH: &str = "/my data/pki/k0smotron-keyring.json";

/// All commands of a controller, and its fingerprint.
fn rendered(format: &str, keyring: SecretBytes) -> (String, anyhow::Result<Option<String>>) {
    let flags = json!({"encryption-provider-config": PATH, "audit-policy-file": "/my data/k0smotron-audit-policy.json"});
    let observed = first(spec(json!({
        "k0s": {"spec": {"api": {"extraArgs": flags}}},
        "provisioner": if format == "ignition" { flatcar() } else { json!({}) },
        "files": [{"path": PATH, "permissions": "0600", "contentFrom": {"secretRef": {"name": "s", "key": "k"}}}],
    })));
    let spec = &observed.host.config.spec;
    let parts = Parts::new(spec, observed.host.owner.as_ref().unwrap(), None).unwrap();
    let ours =
        ours(&parts, &spec.config, "lb:6443", Secrets { keys: Data::new(), token: None, tunnel: None })
            .unwrap();
    let given =
        Circumstances { script: format != "commands", variables: format == "variables", remote: false };
    let mut contents = Data::from([("spec.files[0].contentFrom".into(), keyring)]);
    contents.extend(
        given.variables.then(|| (CUSTOM.into(), SecretBytes::new("write_files: {{ k0smotron_files }}"))),
    );
    let (setup, ..) = user_data(&parts, &contents, ours, given).unwrap();
    let script = setup.files.iter().find(|it| it.path.ends_with(bootstrap_data::SCRIPT_NAME));
    let commands =
        script.map_or_else(|| shell(&setup.commands), |it| it.content.expose_str().unwrap().into());
    (commands, fingerprint(&spec.config.cluster_config().unwrap(), &setup))
}

#[test]
fn in_each_format_the_api_server_gets_its_files_between_install_and_start() {
    let mut ring = pki::Keyring::plain();
    ring.add([1; 32], 1);
    for format in ["script", "commands", "ignition", "variables"] {
        let (commands, fingerprint) = rendered(format, ring.data()[0].1.clone());
        let order = ["install controller", &format!("chmod 600 '{PATH}' && chown "), "chown -R", "k0s start"];
        assert!(order.map(|it| commands.find(it).expect(it)).is_sorted(), "{commands}");
        assert_eq!(fingerprint.unwrap(), Some(ring.fact().fingerprint()));
    }
}

#[test]
fn a_damaged_keyring_is_refused_and_not_quoted() {
    let error = format!("{:#}", rendered("script", SecretBytes::new("hunter2")).1.unwrap_err());
    assert!(error.contains(PATH) && !error.contains("hunter2"), "{error}");
}

#[test]
fn the_files_of_a_users_own_flags_are_left_alone() {
    let flags = json!({"encryption-provider-config": "/var/lib/k0s/pki/keyring.json", "audit-policy-file": "/etc/k0s/audit-policy.json"});
    let commands = |api: Value| data(first(spec(json!({"k0s": {"spec": {"api": api}}})))).commands;
    assert_eq!(commands(json!({"extraArgs": flags})), commands(json!({})));
}
