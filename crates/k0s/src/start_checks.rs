//! What keeps a newer k0s from starting on a host with a kubelet (K0S-33). Autopilot cannot take an update back, so this
//! must be known before it begins.

use serde::{Deserialize, Serialize};

use crate::args::KUBELET;
use crate::{Feature, Version, flags};

/// The directory from which the containerd of k0s imports `*.toml`.
pub const DROP_INS: &str = "/etc/k0s/containerd.d";

const WAIVER: &str = "--ignore-pre-flight-checks";

/// What matters of a host, as far as it is known.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Survey {
    /// The host has cgroup v1.
    pub cgroup_v1: bool,
    /// The paths of its drop-ins for containerd 1.
    pub old_drop_ins: Vec<String>,
    /// k0s starts although pre-flight checks fail.
    pub ignores_checks: bool,
    /// A flag lets the kubelet run on cgroup v1, whatever its profile says.
    pub kubelet_accepts_cgroup_v1: bool,
    /// The host's worker profile.
    pub profile: String,
    /// The flags of its kubelet that k0s 1.37 lacks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub cadvisor_flags: Vec<String>,
}

impl Survey {
    /// What the arguments of k0s tell.
    pub fn of_args(words: &[String]) -> Self {
        let all = flags(words);
        let last = |name: &str| all.iter().rfind(|flag| flag.name == name);
        let kubelet = last(KUBELET).and_then(|flag| flag.value).unwrap_or_default();
        Self {
            ignores_checks: last(WAIVER).is_some_and(crate::Flag::is_true),
            kubelet_accepts_cgroup_v1: kubelet.contains("--fail-cgroupv1=false"),
            profile: last("--profile").and_then(|flag| flag.value).unwrap_or("default").to_owned(),
            cadvisor_flags: crate::removed_flags::of_cadvisor(kubelet),
            ..Self::default()
        }
    }

    /// Whether anything was found that a user may have to change.
    pub fn has_findings(&self) -> bool {
        self.cgroup_v1 || !self.old_drop_ins.is_empty() || !self.cadvisor_flags.is_empty()
    }

    /// Why the host would stop working after this update, and the remedy. `profile_refuses_cgroup_v1` is false if the
    /// profile is not known.
    pub fn blocker(&self, from: &Version, to: &Version, profile_refuses_cgroup_v1: bool) -> Option<String> {
        let rejects = |check: Feature| check.arrives(from, to) && !self.ignores_checks;
        let kubelet_exits = Feature::KubeletRefusesCgroupV1.arrives(from, to)
            && profile_refuses_cgroup_v1
            && !self.kubelet_accepts_cgroup_v1;
        let waivers = [
            rejects(Feature::ChecksCgroupVersion).then(|| format!("start k0s with {WAIVER}")),
            kubelet_exits.then(|| format!("set failCgroupV1: false in the worker profile {}", self.profile)),
        ];
        let waivers: Vec<_> = waivers.into_iter().flatten().collect();
        if self.cgroup_v1 && !waivers.is_empty() {
            let waivers = waivers.join(" and ");
            return Some(format!(
                "k0s {to} does not run pods on cgroup v1; boot the host with cgroup v2, or {waivers}"
            ));
        }
        if Feature::KubeletRefusesCadvisorFlags.arrives(from, to) && !self.cadvisor_flags.is_empty() {
            return Some(format!(
                "the kubelet of k0s {to} does not start with {}, for which there is no replacement; remove that from \
                 {KUBELET}",
                self.cadvisor_flags.join(", ")
            ));
        }
        self.drop_in_advice().filter(|_| rejects(Feature::Containerd2))
    }

    /// What to do about the old drop-ins, if there are any.
    pub fn drop_in_advice(&self) -> Option<String> {
        let effect = if self.ignores_checks { "may ignore" } else { "does not start with" };
        (!self.old_drop_ins.is_empty()).then(|| {
            format!(
                "from 1.36 on, k0s {effect} drop-ins for containerd 1 ({}); remove them, or rewrite them with \
                 version = 3 and the plugin io.containerd.cri.v1.runtime",
                self.old_drop_ins.join(", ")
            )
        })
    }
}

/// Whether this update brings a new demand on hosts.
pub fn needs_survey(from: &Version, to: &Version) -> bool {
    [
        Feature::KubeletRefusesCgroupV1,
        Feature::ChecksCgroupVersion,
        Feature::Containerd2,
        Feature::KubeletRefusesCadvisorFlags,
    ]
    .into_iter()
    .any(|feature| feature.arrives(from, to))
}

/// Whether k0s imports this file and rejects it as written for containerd 1. Text that is not TOML may be a template, so
/// it does not count.
pub fn is_old_drop_in(path: &str, text: &str) -> bool {
    let is_imported = path
        .rsplit_once('/')
        .is_some_and(|(dir, name)| dir == DROP_INS && name.strip_suffix(".toml").is_some());
    is_imported
        && text.parse::<toml::Table>().is_ok_and(|table| {
            table.get("version").is_some_and(|version| version.as_integer() != Some(3))
                || table.get("plugins").is_some_and(|all| all.get("io.containerd.grpc.v1.cri").is_some())
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATH: &str = "/etc/k0s/containerd.d/gpu.toml";

    fn blocker(host: &Survey, from: &str, to: &str, profile_refuses: bool) -> String {
        host.blocker(&from.parse().unwrap(), &to.parse().unwrap(), profile_refuses).unwrap_or_default()
    }

    fn with_args(args: &[&str]) -> Survey {
        Survey::of_args(&args.iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    #[test]
    fn k0s_33_a_drop_in_is_old_by_its_version_or_its_plugin() {
        for (text, is_old) in [
            ("version = 2\n", true),
            ("\u{feff}version = 2\r\n", true),
            ("[plugins.'io.containerd.grpc.v1.cri'.registry]\nconfig_path = '/a'", true),
            ("version = 3\n[plugins]\n  [plugins.\"io.containerd.grpc.v1.cri\"]\n", true),
            ("version = 3\n# was io.containerd.grpc.v1.cri\n", false),
            ("[plugins.'io.containerd.cri.v1.runtime']\nversion = 2", false),
            ("version = {{ version }}", false),
            ("", false),
        ] {
            assert_eq!(is_old_drop_in(PATH, text), is_old, "{text}");
        }
        for path in
            ["/etc/k0s/containerd.toml", "/etc/k0s/containerd.d/a.bak", "/etc/k0s/containerd.d/a/b.toml"]
        {
            assert!(!is_old_drop_in(path, "version = 2"), "{path}");
        }
    }

    #[test]
    fn k0s_33_old_drop_ins_stop_only_the_step_to_containerd_2_without_the_waiver() {
        let host = |args| Survey { old_drop_ins: vec![PATH.into()], ..with_args(args) };
        assert!(blocker(&host(&[]), "1.35.7", "1.36.3", true).contains(PATH));
        assert!(
            blocker(&host(&["--ignore-pre-flight-checks=false"]), "1.35.7", "1.36.3", true).contains(PATH)
        );
        assert_eq!(blocker(&host(&[WAIVER]), "1.35.7", "1.36.3", true), "");
        assert_eq!(blocker(&host(&[]), "1.34.10", "1.35.7", true), "");
        assert_eq!(blocker(&host(&[]), "1.36.1", "1.36.3", true), "");
    }

    #[test]
    fn i46_a_flag_of_cadvisor_stops_only_the_step_to_1_37_also_with_the_waiver() {
        let host = with_args(&[WAIVER, "--kubelet-extra-args=--v=2 --boot-id-file=/a"]);
        assert!(blocker(&host, "1.36.3", "1.37.1", true).contains("--boot-id-file,"));
        assert!(needs_survey(&"1.36.3".parse().unwrap(), &"1.37.1".parse().unwrap()));
        assert_eq!(blocker(&host, "1.35.7", "1.36.3", true), "");
    }

    #[test]
    fn k0s_33_cgroup_v1_needs_each_waiver_from_the_version_that_asks_for_it() {
        let flag = "--kubelet-extra-args=--v=2 --fail-cgroupv1=false";
        for (args, from, to, profile_refuses, missing) in [
            (&[][..], "1.34.10", "1.35.7", true, [true, true]),
            (&[], "1.34.10", "1.35.3", true, [false, true]),
            (&[], "1.35.3", "1.35.4", true, [true, false]),
            (&[WAIVER], "1.34.10", "1.35.7", true, [false, true]),
            (&[WAIVER], "1.34.10", "1.35.7", false, [false, false]),
            (&[WAIVER, flag], "1.34.10", "1.35.7", true, [false, false]),
        ] {
            let why = blocker(&Survey { cgroup_v1: true, ..with_args(args) }, from, to, profile_refuses);
            assert_eq!(
                [WAIVER, "profile default"].map(|it| why.contains(it)),
                missing,
                "{args:?} {to}: {why}"
            );
            assert_eq!(blocker(&with_args(args), from, to, profile_refuses), "");
        }
    }
}
