//! The probe of a host that is to be adopted.

use remote_machine::facts::Role;
use remote_machine::failure::Reason;
use remote_machine::host::{Expected, probe};
use remote_machine::owner::Owner;

use crate::support::Host;
use crate::support::runs::access;

#[tokio::test]
async fn r51_only_a_host_with_the_right_role_and_ca_and_no_other_owner_is_adopted() {
    let host = Host::start();
    let access = access(&host, host.port);
    let ca = pki::generate_ca(pki::CaKind::Cluster, pki::KeyKind::EcdsaP256, jiff::Timestamp::UNIX_EPOCH)
        .unwrap()
        .certificate;
    let right = Expected {
        owner: Owner::new("ns", "m", "u", None),
        working_dir: "/etc/k0smotron".into(),
        role: Role::Worker,
        ca: Some(("c-ca".into(), pki::certificates_digest(ca.as_bytes()).unwrap())),
    };
    let refused = async |expected: &Expected, text: &str| {
        let failure = probe(&access, expected).await.unwrap_err();
        assert!(failure.reason == Reason::AdoptionRefused && failure.message.contains(text), "{failure}");
    };
    refused(&right, "nothing to adopt").await;
    host.program("/usr/local/bin/k0s", "#!/bin/sh\necho v1.36.3+k0s.1\n");
    host.sh(r"mkdir -p /etc/systemd/system; printf '%s\n' 'ExecStart=/usr/local/bin/k0s worker --data-dir=/var/lib/my\x20k0s' > /etc/systemd/system/k0sworker.service");
    refused(&right, "/var/lib/my k0s/kubelet.conf is missing").await;
    host.sh(&format!("mkdir -p '/var/lib/my k0s'; echo '    certificate-authority-data:' $(echo '{ca}' | base64 -w0) > '/var/lib/my k0s/kubelet.conf'"));
    refused(&Expected { role: Role::Controller, ..right.clone() }, "the host is a k0s worker").await;
    refused(&Expected { ca: Some(("c-ca".into(), "other".into())), ..right.clone() }, "Secret c-ca").await;

    let found = probe(&access, &right).await.unwrap();
    assert_eq!((&*found.k0s.version, found.facts.data_dir()), ("v1.36.3+k0s.1", "/var/lib/my k0s"));
    assert!(!host.test("test -e /var/lib/k0smotron -o -e /etc/k0smotron -o -e /run/k0smotron"));
    host.sh("mkdir /var/lib/k0smotron; echo ns/other/x > /var/lib/k0smotron/owner");
    refused(&right, "belongs to RemoteMachine ns/other").await;
}
