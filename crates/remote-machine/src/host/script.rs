//! The scripts that are run on hosts, with their variables.

/// A script: assignments, the common part, the body.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Script(String);

macro_rules! bodies {
    ($($(#[$doc:meta])* $name:ident = $($file:literal)+;)*) => {
        $($(#[$doc])* pub(super) const $name: &str = concat!($(include_str!(concat!("scripts/", $file))),+);)*
    };
}

bodies! {
    BEGIN = "keep.sh" "disks.sh" "begin.sh";
    /// Resets k0s, then removes everything else that the bootstrap has written.
    CLEAN = "hold.sh" "disks.sh" "volumes.sh" "remains.sh" "clean.sh" "sweep.sh";
    FINISH = "finish.sh";
    FOLLOW = "follow.sh";
    INSPECT = "services.sh" "inspect.sh";
    LOCK = "lock.sh";
    /// This one calls the function `service_failure`.
    RESTART = "hold.sh" "restart.sh";
    /// This one becomes a file on the host, and is used without the common part.
    RUNNER = "runner.sh";
    SERVICE = "service.sh";
    START = "start.sh";
    STOP = "stop.sh";
    SURVEY = "services.sh" "survey.sh";
    SWEEP = "hold.sh" "sweep.sh";
    TAIL = "tail.sh";
    UPLOAD = "keep.sh" "upload.sh";
    USER = "hold.sh" "user.sh";
    WHOSE = "services.sh" "whose.sh";
    WRITABLE = "writable.sh";
}

pub(super) const COMMON: &str = include_str!("scripts/common.sh");

impl Script {
    /// A body with its variables.
    pub(super) fn new(variables: &[(&str, &str)], body: &str) -> Self {
        Self(assignments(variables) + COMMON + body)
    }

    /// A script without variables and common part.
    pub(super) fn verbatim(text: &str) -> Self {
        Self(text.to_owned())
    }

    pub(super) fn text(&self) -> &str {
        &self.0
    }
}

/// Variables as shell text.
pub(super) fn assignments(variables: &[(&str, &str)]) -> String {
    let lines: Vec<String> =
        variables.iter().map(|(name, value)| format!("{name}={}\n", quote(value))).collect();
    lines.concat()
}

/// The clean-up as a file on the host, for a person who has to clean the host without a RemoteMachine. Its variables
/// are in the file `facts` beside it.
pub(super) fn clean_up_file() -> String {
    format!(
        "#!/bin/sh\n# Takes k0s off this host, with all its data, and puts back the files that the bootstrap replaced.\n. \"${{0%/*}}/facts\"\n{COMMON}{STOP}{CLEAN}"
    )
}

/// A text as one word of a POSIX shell, always in single quotes.
pub(super) fn quote(word: &str) -> String {
    format!("'{}'", word.replace('\'', r"'\''"))
}

#[test]
fn r61_only_the_chains_of_the_cluster_and_the_rules_that_lead_to_them_are_deleted() {
    let saved = r#"*nat
:PREROUTING ACCEPT [0:0]
:DOCKER - [0:0]
:KUBE-SERVICES - [0:0]
:CNI-HOSTPORT-DNAT - [0:0]
:CNI-DN-1 - [0:0]
:CNI-DN-2 - [0:0]
-A PREROUTING -m comment --comment "kubernetes service portals" -j KUBE-SERVICES
-A PREROUTING -m comment --comment "mine, before -j KUBE-SERVICES" -j DOCKER
-A PREROUTING -j CNI-HOSTPORT-DNAT
-A POSTROUTING -m set --match-set kube-router-pod-subnets src -j MASQUERADE
-A KUBE-SERVICES -d 10.96.0.1/32 -j DNAT --to-destination 10.0.0.1:6443
-A CNI-HOSTPORT-DNAT -m comment --comment "dnat name: \"mynet\" id: \"1\"" -j CNI-DN-1
-A CNI-HOSTPORT-DNAT -m comment --comment "dnat name: \"podman\" id: \"2\"" -j CNI-DN-2
COMMIT
*filter
:INPUT DROP [0:0]
-A INPUT -p tcp --dport 22 -j ACCEPT
-A INPUT -i kube-bridge -j ACCEPT
COMMIT"#;
    let expected = r#"*nat
:KUBE-SERVICES - [0:0]
:CNI-DN-1 - [0:0]
-D PREROUTING -m comment --comment "kubernetes service portals" -j KUBE-SERVICES
-D POSTROUTING -m set --match-set kube-router-pod-subnets src -j MASQUERADE
-D CNI-HOSTPORT-DNAT -m comment --comment "dnat name: \"mynet\" id: \"1\"" -j CNI-DN-1
-X KUBE-SERVICES
-X CNI-DN-1
COMMIT
"#;
    let script = concat!(include_str!("scripts/remains.sh"), r#"printf '%s\n' "$1" | deletions"#);
    let output = std::process::Command::new("sh").args(["-c", script, "sh", saved]).output().unwrap();
    assert_eq!(String::from_utf8(output.stdout).unwrap(), expected);
}
