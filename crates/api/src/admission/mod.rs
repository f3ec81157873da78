//! What admission says about an object (P-12). It knows the same errors as the controllers, and nothing but the request.
//!
//! Promises: only what has never worked or would lose data is refused, and only if the former object did not have the same
//! error. A change that leaves the spec as it is passes. What cannot be judged passes with a warning.

mod backup;
mod data_loss;
mod limits;
mod mounted_files;
mod rules;

use cluster_api::{Validate, ValidationError, shortened};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::conversion::with_names_of;
use crate::kinds::{Kind, Version};
use crate::security::Secured;
use crate::size::is_too_large_to_decode;
use crate::{
    HostedCluster, K0sControlPlane, K0sControlPlaneTemplate, K0sWorkerConfig, K0smotronControlPlane,
    K0smotronControlPlaneTemplate, RemoteMachineTemplate,
};
use limits::exceeded_limit;

/// Nobody reads more refusals or warnings.
const MOST_TEXTS: usize = 20;

/// The answer to a request.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// Why it is refused. It passes if there is none.
    pub refusals: Vec<ValidationError>,
    /// What the user should know in any case.
    pub warnings: Vec<String>,
}

/// A kind for which the API server asks.
#[derive(Clone, Copy, Debug)]
pub struct Entry {
    /// The name of the kind.
    pub kind: &'static str,
    /// The name of its webhook.
    pub name: &'static str,
    judge: fn(&str, Option<&str>) -> serde_json::Result<Verdict>,
}

/// The other kinds have only the rules of their schema, and those of their controllers.
pub const ENTRIES: [Entry; 10] = [
    entry::<K0sWorkerConfig>("K0sWorkerConfig", "validate-k0sworkerconfig-v1beta2.k0smotron.io"),
    entry::<K0sControlPlane>("K0sControlPlane", "validate-k0scontrolplane-v1beta2.k0smotron.io"),
    entry::<K0smotronControlPlane>(
        "K0smotronControlPlane",
        "validate-k0smotroncontrolplane-v1beta2.k0smotron.io",
    ),
    entry::<K0sControlPlaneTemplate>(
        "K0sControlPlaneTemplate",
        "validate-k0scontrolplanetemplate-v1beta2.k0smotron.io",
    ),
    entry::<K0smotronControlPlaneTemplate>(
        "K0smotronControlPlaneTemplate",
        "validate-k0smotroncontrolplanetemplate-v1beta2.k0smotron.io",
    ),
    entry::<HostedCluster>("Cluster", "validate-k0smotron-cluster-v1beta2.k0smotron.io"),
    entry::<RemoteMachineTemplate>(
        "RemoteMachineTemplate",
        "validate-remotemachinetemplate-v1beta2.k0smotron.io",
    ),
    entry::<crate::K0sWorkerConfigTemplate>(
        "K0sWorkerConfigTemplate",
        "validate-k0sworkerconfigtemplate-v1beta2.k0smotron.io",
    ),
    Entry {
        kind: "RemoteMachine",
        name: "validate-remotemachine-v1beta2.k0smotron.io",
        judge: only_warn::<crate::RemoteMachine>,
    },
    Entry {
        kind: "JoinTokenRequest",
        name: "validate-jointokenrequest-v1beta2.k0smotron.io",
        judge: only_warn::<crate::JoinTokenRequest>,
    },
];

const fn entry<K: Admitted>(kind: &'static str, name: &'static str) -> Entry {
    Entry { kind, name, judge: judge::<K> }
}

/// What only admission says about a kind.
trait Admitted: Validate + DeserializeOwned {
    /// What is allowed but unwise.
    fn advice(&self) -> Vec<String>;

    /// What is allowed but unwise in a change.
    fn advice_on_change(&self, _former: &Self) -> Option<String> {
        None
    }

    /// What the controller finds out by comparing the spec with what exists, as far as the former object tells that.
    fn refused_change(&self, _former: &Self) -> Option<ValidationError> {
        None
    }

    /// The audit log and the encryption of a control plane, with its conditions.
    fn secured(&self) -> Option<(Secured<'_>, &[Condition])> {
        None
    }
}

impl Entry {
    /// The path of its webhook.
    pub fn path(&self) -> String {
        let group = Kind::named(self.kind).map_or("", |kind| kind.group);
        format!("/validate-{}-v1beta2-{}", group.replace('.', "-"), self.kind.to_lowercase())
    }

    /// Both objects are in v1beta2. The texts have the names of the version in which the user wrote.
    pub fn review(&self, object: &RawValue, former: Option<&RawValue>, written_in: Version) -> Verdict {
        let mut verdict = self.in_v1beta2(object.get(), former.map(RawValue::get));
        let Some(kind) = Kind::named(self.kind) else { return verdict };
        verdict.refusals.truncate(MOST_TEXTS);
        verdict.warnings.truncate(MOST_TEXTS);
        let errors = verdict.refusals.iter_mut().flat_map(|error| [&mut error.path, &mut error.remedy]);
        for text in errors.chain(&mut verdict.warnings) {
            *text = with_names_of(written_in, kind, &shortened(text, ValidationError::LONGEST_TEXT));
        }
        verdict
    }

    fn in_v1beta2(&self, object: &str, former: Option<&str>) -> Verdict {
        let (spec, former_spec) = (spec_of(object), former.map(spec_of));
        if former_spec == Some(spec) {
            return Verdict::default();
        }
        let unchecked = |why: &str| Verdict {
            warnings: vec![format!(
                "k0smotron has not checked this object, because {why}; see its conditions"
            )],
            ..Verdict::default()
        };
        let was_unreadable = former_spec.and_then(exceeded_limit).is_some();
        if let Some(error) = exceeded_limit(spec).filter(|_| !was_unreadable) {
            return Verdict { refusals: vec![error], ..Verdict::default() };
        }
        if [Some(object), former].into_iter().flatten().any(is_too_large_to_decode) {
            return unchecked("it is too large");
        }
        (self.judge)(object, former)
            .unwrap_or_else(|error| unchecked(&format!("it cannot be read ({error})")))
    }
}

/// The API server writes equal specs as equal texts.
fn spec_of(object: &str) -> &str {
    #[derive(Deserialize)]
    struct WithSpec<'a> {
        #[serde(borrow)]
        spec: &'a RawValue,
    }
    serde_json::from_str::<WithSpec>(object).map_or("", |object| object.spec.get())
}

fn judge<K: Admitted>(object: &str, former: Option<&str>) -> serde_json::Result<Verdict> {
    let object: K = serde_json::from_str(object)?;
    let former: Option<K> = former.map(serde_json::from_str).transpose()?;
    let errors = match &former {
        Some(former) => object.new_errors(former).into_iter().chain(object.refused_change(former)).collect(),
        None => object.errors(),
    };
    let (tolerated, refusals): (Vec<_>, _) = errors.into_iter().partition(|error| error.tolerated);
    let held_back = tolerated.iter().map(|error| format!("{error}; otherwise this spec is not followed"));
    let on_change = former.as_ref().and_then(|former| object.advice_on_change(former));
    let mut verdict =
        Verdict { refusals, warnings: held_back.chain(object.advice()).chain(on_change).collect() };
    if let Some((spec, _)) = object.secured() {
        let former = former.as_ref().and_then(K::secured);
        verdict.warnings.extend(spec.advice_on_change(former.as_ref().map(|(former, _)| former)));
        verdict.warnings.extend(spec.advice());
        verdict
            .refusals
            .extend(former.and_then(|(former, conditions)| spec.refused_change(&former, conditions)));
    }
    Ok(verdict)
}

/// For kinds whose stored objects may have any error, and must stay editable.
fn only_warn<K: Admitted>(object: &str, former: Option<&str>) -> serde_json::Result<Verdict> {
    let Verdict { refusals, warnings } = judge::<K>(object, former)?;
    Ok(Verdict {
        refusals: Vec::new(),
        warnings: refusals.iter().map(ToString::to_string).chain(warnings).collect(),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use serde_json::value::to_raw_value;

    use super::*;

    fn review_of_cluster(object: &serde_json::Value) -> Verdict {
        let entry = ENTRIES.iter().find(|entry| entry.kind == "Cluster").unwrap();
        entry.review(&to_raw_value(object).unwrap(), None, Version::V1Beta2)
    }

    #[test]
    fn a_job_without_an_image_and_a_controller_token_pass_with_a_warning() {
        for (kind, spec, expected) in [
            ("RemoteMachine", json!({"provisionJob": {"sshCommand": "ssh"}}), "image: is required"),
            ("RemoteMachine", json!({"provisionJob": {"scpCommand": "scp -o 'A"}}), "scpCommand: quote"),
            ("RemoteMachine", json!({"provisionJob": {}, "hostKeys": ["a b"]}), "spec.hostKeys"),
            ("JoinTokenRequest", json!({"clusterName": "c", "role": "controller"}), "private key"),
        ] {
            let object = to_raw_value(&json!({"metadata": {"name": "c"}, "spec": spec})).unwrap();
            let entry = ENTRIES.iter().find(|entry| entry.kind == kind).unwrap();
            let verdict = entry.review(&object, None, Version::V1Beta2);
            assert!(
                verdict.refusals.is_empty() && verdict.warnings.concat().contains(expected),
                "{verdict:?}"
            );
        }
    }

    #[test]
    fn c32_what_only_a_shell_would_expand_gets_a_warning() {
        let host = json!({"args": ["--labels a=b", "--labels=a=$(hostname -i)"], "downloadURL": "https://h/$(uname -m)"});
        let plane = json!({"k0sConfigSpec": host, "machineTemplate": {}});
        for (kind, spec) in [
            ("K0sWorkerConfigTemplate", json!({"template": {"spec": host}})),
            ("K0sControlPlaneTemplate", json!({"template": {"spec": plane}})),
            ("K0sWorkerConfig", host),
            ("K0sControlPlane", plane),
        ] {
            let object = to_raw_value(&json!({"metadata": {"name": "c"}, "spec": spec})).unwrap();
            let entry = ENTRIES.iter().find(|entry| entry.kind == kind).unwrap();
            let warnings = entry.review(&object, None, Version::V1Beta2).warnings.concat();
            let named =
                ["args[0]", "args[1]", "downloadURL: $", "shellExpansion"].map(|it| warnings.contains(it));
            assert_eq!(named, [false, true, true, true], "{kind}: {warnings}");
        }
    }

    /// What the object itself and its template are told.
    fn warnings(kind: &str, spec: &serde_json::Value) -> [String; 2] {
        [(kind.to_owned(), spec.clone()), (format!("{kind}Template"), json!({"template": {"spec": spec}}))]
            .map(|(kind, spec)| {
                let object = to_raw_value(&json!({"metadata": {"name": "c"}, "spec": spec})).unwrap();
                let entry = ENTRIES.iter().find(|entry| entry.kind == kind).unwrap();
                let verdict = entry.review(&object, None, Version::V1Beta2);
                assert_eq!(verdict.refusals, []);
                verdict.warnings.concat()
            })
    }

    fn on_machines(config: &serde_json::Value) -> serde_json::Value {
        let reference = json!({"apiGroup": "a", "kind": "ATemplate", "name": "a"});
        json!({"k0sConfigSpec": config, "machineTemplate": {"infrastructureRef": reference}})
    }

    #[test]
    fn c92_a_role_label_gets_a_warning_wherever_a_kubelet_runs() {
        let label = "--labels=topology.kubernetes.io/zone=a,node-role.kubernetes.io/oven=true";
        for (kind, spec, expected) in [
            ("K0sWorkerConfig", json!({"args": [label]}), "spec.template.metadata.labels"),
            (
                "K0sControlPlane",
                on_machines(&json!({"args": [label, "--enable-worker"]})),
                "spec.machineTemplate.metadata",
            ),
        ] {
            for text in warnings(kind, &spec) {
                let named =
                    ["\"node-role.kubernetes.io/oven\"", expected, "zone"].map(|it| text.contains(it));
                assert_eq!(named, [true, true, false], "{text}");
            }
        }
        assert_eq!(warnings("K0sControlPlane", &on_machines(&json!({"args": [label]}))), ["", ""]);
    }

    #[test]
    fn c92_a_flag_on_which_a_hosted_k0s_exits_gets_a_warning() {
        for (flag, is_refused) in
            [("--disable-components=metrics", true), ("--debugg", true), ("--debug", false)]
        {
            for text in warnings("K0smotronControlPlane", &json!({"controlPlaneFlags": [flag]})) {
                assert_eq!(text.contains("controlPlaneFlags: k0s "), is_refused, "{flag}: {text}");
            }
        }
    }

    #[test]
    fn h110_a_mounted_file_that_is_read_once_gets_a_warning() {
        let mounts =
            json!([{"path": "/etc/a/", "configMap": {"name": "a"}}, {"path": "/etc/a/b", "emptyDir": {}}]);
        for (api, is_stale) in [
            (json!({"extraArgs": {"audit-policy-file": "/etc/a/rules.yaml"}}), true),
            (json!({"rawArgs": ["--token-auth-file", "/etc/a/tokens"]}), true),
            (json!({"extraArgs": {"audit-policy-file": "/etc/a/b/rules.yaml"}}), false),
            (json!({"extraArgs": {"audit-policy-file": "/etc/ab/rules.yaml"}}), false),
            (json!({"extraArgs": {"authorization-config": "/etc/a/rules.yaml"}}), false),
        ] {
            let spec = json!({"mounts": mounts, "k0sConfig": {"spec": {"api": api}}});
            let alone =
                review_of_cluster(&json!({"metadata": {"name": "c"}, "spec": spec})).warnings.concat();
            for text in warnings("K0smotronControlPlane", &spec).into_iter().chain([alone]) {
                assert_eq!(
                    text.contains("mounts[0]") && text.contains("restart-at"),
                    is_stale,
                    "{api}: {text}"
                );
            }
        }
    }

    #[test]
    fn k0s40_admission_names_the_node_mask_only_where_it_is_sure_and_not_set_right() {
        let dual = |range| json!({"dualStack": {"enabled": true, "IPv6podCIDR": range, "IPv6serviceCIDR": "fd01::/108"}});
        for (spec, is_named) in [
            (json!({"network": {"podCIDR": "10.1.0.0/25"}}), true),
            (json!({"network": dual("fd00::/120")}), true),
            (json!({"network": dual("fd00::/56")}), false),
            (json!({"controllerManager": {"extraArgs": {"node-cidr-mask-size-ipv6": "64"}}}), false),
        ] {
            let hosted = warnings("K0smotronControlPlane", &json!({"k0sConfig": {"spec": spec}}));
            for text in hosted
                .into_iter()
                .chain(warnings("K0sControlPlane", &on_machines(&json!({"k0s": {"spec": spec}}))))
            {
                assert_eq!(text.contains("extraArgs.node-cidr-mask-size"), is_named, "{spec}: {text}");
            }
        }
    }

    #[test]
    fn a_refusal_is_short_however_long_the_values_are() {
        let long = "\u{7f}".repeat(100_000);
        let mounts = ["/", "-"].map(|it| json!({"path": format!("/{long}{it}a"), "emptyDir": {}}));
        let object = json!({"metadata": {"name": "c"}, "spec": {"mounts": mounts, "externalAddress": format!("/{long}")}});
        let length = ValidationError::join(&review_of_cluster(&object).refusals).len();
        assert!((1..64 * 1024).contains(&length), "{length}");
    }

    #[test]
    fn fields_with_too_many_items_or_values_are_refused_and_not_decoded() {
        let many = vec![json!({"name": "a", "path": "/a"}); 1001];
        let nested =
            vec![json!({"name": "a", "path": "/a", "projected": {"sources": vec![json!({}); 2997]}})];
        for (field, list, remedy) in [
            ("k0sConfig", json!({"spec": vec![0; 5000]}), "has 5001 values; use at most 5000"),
            ("manifests", json!(many), "has 1001 items; use at most 1000"),
            ("mounts", json!(nested), "has 5999 values; use at most 5000"),
        ] {
            let object = json!({"metadata": {"name": "c"}, "spec": {field: list}});
            let refusals = review_of_cluster(&object).refusals;
            assert_eq!(ValidationError::join(&refusals), format!("spec.{field}: {remedy}"));
            assert_eq!(serde_json::from_value::<HostedCluster>(object).unwrap_err().to_string(), remedy);
        }
    }
}
