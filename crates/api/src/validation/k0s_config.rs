//! What the flaws of a k0s configuration mean in each kind, and which of its settings the manager replaces (K0S-7).

use cluster_api::ValidationError;
use k0s::{ClusterConfig, Flaw, Storage, Version};
use serde_json::{Value, json};

use crate::defaults::{Backend, K0S_VERSION};
use crate::security::Secured;
use crate::{HostedControlPlaneSpec, Image, K0sConfigSpec, K0sControlPlaneSpec};

/// The result of checking a k0s configuration.
#[derive(Debug, Default)]
pub struct ConfigFindings {
    /// The errors that hold the spec back. Admission only warns, so that stored objects can be applied and moved.
    pub errors: Vec<ValidationError>,
    /// Settings that have no effect, or could not be checked.
    pub warnings: Vec<ValidationError>,
}

/// How much is still added to a configuration before k0s reads it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigStage {
    /// The patches of a ClusterClass may set any value.
    Template,
    /// The Cluster may add its network.
    ControlPlane,
    /// Only what the manager generates.
    Complete,
}

impl ConfigFindings {
    fn add(&mut self, stage: ConfigStage, flaw: Flaw, path: String, why: &str) {
        let error = ValidationError::new(path, "", why).tolerated();
        match (flaw, stage) {
            (Flaw::Doubt, _) => self.warnings.push(error),
            (Flaw::Name | Flaw::Type, _)
            | (_, ConfigStage::Complete)
            | (Flaw::Value, ConfigStage::ControlPlane) => {
                self.errors.push(error);
            }
            _ => {}
        }
    }

    /// `field` is the path of the configuration. What the manager sets right is not reported.
    fn add_ranges(
        &mut self,
        stage: ConfigStage,
        field: &str,
        config: &ClusterConfig,
        version: &Version,
        arguments: &[String],
    ) {
        let mut fitted = config.clone();
        fitted.fit_node_ranges(version, arguments);
        let is_complete = stage == ConfigStage::Complete;
        let problem = fitted.node_range_problem(version, arguments, is_complete);
        for error in problem.into_iter().chain(config.unused_second_family().filter(|_| is_complete)) {
            self.add(stage, Flaw::Doubt, format!("{field}.{}", error.path), &error.why);
        }
    }

    /// All of them as warnings of admission.
    pub(crate) fn advice(&self) -> Vec<String> {
        let errors = self.errors.iter().map(|error| format!("{error}; otherwise this spec is not followed"));
        errors.chain(self.warnings.iter().map(ToString::to_string)).collect()
    }
}

/// The value at the path of a flaw.
fn value_at<'a>(document: &'a Value, path: &str) -> &'a Value {
    let pointer = format!("/{}", path.replace(['.', '['], "/").replace(']', ""));
    document.pointer(&pointer).unwrap_or(&Value::Null)
}

impl HostedControlPlaneSpec {
    /// Checks `k0sConfig`, or what patches have made of it.
    pub fn check_config(
        &self,
        config: &ClusterConfig,
        version: &Version,
        stage: ConfigStage,
    ) -> ConfigFindings {
        let (mut found, replaced) = (ConfigFindings::default(), self.replaced_settings(config));
        let document = config.to_value();
        let flags = k0s::controller_flags(&self.control_plane_flags, &[]).unwrap_or_default();
        let reads_another = k0s::config_file(&flags).is_some_and(|file| file != k0s::names::CONFIG_PATH);
        for (flaw, error) in config.flaws(version) {
            let flaw = if reads_another { Flaw::Doubt } else { flaw };
            let below_spec = error.path.trim_start_matches("spec.");
            let never_arrives = error.path.starts_with("metadata.")
                || (below_spec.starts_with("api.sans[") && value_at(&document, &error.path) == "")
                || replaced.iter().any(|(path, _)| format!("{below_spec}.").starts_with(&format!("{path}.")));
            if !never_arrives {
                found.add(stage, flaw, format!("spec.k0sConfig.{}", error.path), &error.why);
            }
        }
        found.add_ranges(stage, "spec.k0sConfig", config, version, &flags);
        found.errors.extend(Secured::from(self).errors_in_patched(config));
        for (path, remedy) in replaced {
            found.add(
                stage,
                Flaw::Doubt,
                format!("spec.k0sConfig.spec.{path}"),
                &format!("has no effect; {remedy}"),
            );
        }
        let mut warn = |why| found.add(stage, Flaw::Doubt, "spec.k0sConfig".to_owned(), why);
        if reads_another {
            warn("k0s starts with the file that --config names in spec.controlPlaneFlags instead");
        } else if !flags.is_empty()
            && !k0s::dynamic_config_enabled(&flags)
            && config.dynamic_part() != json!({})
        {
            warn(
                "without dynamic configuration, some changes take effect only with the annotation k0smotron.io/restart-at",
            );
        }
        found
    }

    /// Like `check_config`, for admission, which cannot know the version that runs if the spec names none.
    pub(crate) fn config_advice(&self, stage: ConfigStage) -> Vec<String> {
        let version =
            self.desired_version().or_else(|| Image::of(self.own_image()?).tag).unwrap_or(K0S_VERSION);
        let given = self.k0s_config.as_ref().map(|config| Value::Object(config.0.clone()));
        match (ClusterConfig::from_user(given.as_ref()), version.parse()) {
            (Ok(config), Ok(version)) if given.is_some() => {
                self.check_config(&config, &version, stage).advice()
            }
            _ => Vec::new(),
        }
    }

    fn runs_kine(&self) -> bool {
        !matches!(self.backend(), Backend::Members | Backend::ExternalEtcd(_))
    }

    /// Whether the user's arguments reach kine. With another endpoint it would serve an empty cluster (H-15).
    pub fn passes_kine_arguments(&self, config: &ClusterConfig) -> bool {
        self.runs_kine() && config.flags_of("storage.kine").all(|flag| flag.name != "endpoint")
    }

    /// The settings that differ from what the manager puts in their place, each with its remedy.
    fn replaced_settings(&self, config: &ClusterConfig) -> Vec<(&'static str, &'static str)> {
        let kine =
            if self.passes_kine_arguments(config) { "storage.kine.dataSource" } else { "storage.kine" };
        let mut all = vec![
            ("storage.type", json!(if self.runs_kine() { "kine" } else { "etcd" }), "use spec.storage.type"),
            ("storage.etcd", json!({}), "use spec.storage.etcd"),
            (kine, Value::Null, "choose the database in spec.storage only"),
            ("api.port", json!(self.api_port()), "use spec.service.apiPort"),
            ("konnectivity.agentPort", json!(self.konnectivity_port()), "use spec.service.konnectivityPort"),
        ];
        if self.routing().is_some() {
            let why = "it follows from spec.ingress or spec.gateway";
            all.extend(
                ["api.externalAddress", "konnectivity.externalAddress"].map(|path| (path, Value::Null, why)),
            );
            all.push(("api.extraArgs.endpoint-reconciler-type", json!("none"), why));
        } else if config.node_local_load_balancing() {
            all.push(("api.externalAddress", Value::Null, "with nodeLocalLoadBalancing, use api.sans"));
        } else if let Some(address) = self.pinned_address() {
            all.push(("api.externalAddress", json!(address), "use spec.externalAddress"));
        }
        all.retain(|(path, ours, _)| config.get(path).is_some_and(|theirs| theirs != ours));
        all.into_iter().map(|(path, _, remedy)| (path, remedy)).collect()
    }
}

impl K0sConfigSpec {
    /// Whether anything of the user's runs before k0s reads its configuration.
    pub fn may_edit_config(&self) -> bool {
        !self.pre_k0s_commands.is_empty()
            || self.provisioner.as_ref().is_some_and(|it| it.custom_user_data_ref.is_some())
            || self.edits_config()
    }

    fn edits_config(&self) -> bool {
        json!([self.pre_k0s_commands, self.files]).to_string().contains("k0s.yaml")
    }

    /// Checks `k0s`, in a spec that is at the path `spec` of its object.
    pub(crate) fn check_config(
        &self,
        spec: &str,
        version: Option<&str>,
        stage: ConfigStage,
    ) -> ConfigFindings {
        let mut found = ConfigFindings::default();
        let (Ok(config), Some(Ok(version))) = (self.cluster_config(), version.map(str::parse::<Version>))
        else {
            return found;
        };
        let flaws = config.flaws(&version.completed());
        let ours = k0s::names::rendered_config_path(self.host().working_dir);
        let reads_another = k0s::config_file(&self.words()).is_some_and(|file| file != ours);
        let may_be_edited = !flaws.is_empty() && self.may_edit_config();
        let is_edited = may_be_edited && self.edits_config();
        let document = config.to_value();
        for (flaw, error) in flaws {
            let path = format!("{spec}.k0s.{}", error.path);
            let value = value_at(&document, &error.path);
            // Values that differ between hosts are often placeholders, which a command or cloud-init fills in.
            let may_be_placeholder = flaw != Flaw::Name && (flaw != Flaw::Type || value.is_string());
            match flaw {
                Flaw::Value if ["{{", "{%"].iter().any(|tag| value.to_string().contains(tag)) => {}
                Flaw::MissingRange if stage != ConfigStage::Complete => {}
                _ if flaw == Flaw::Doubt || reads_another => found.add(stage, Flaw::Doubt, path, &error.why),
                _ if is_edited || (may_be_edited && may_be_placeholder) => {
                    found.add(
                        stage,
                        Flaw::Doubt,
                        path,
                        &format!("{}, unless a command changes it", error.why),
                    );
                }
                _ => found.add(stage, flaw, path, &error.why),
            }
        }
        found.add_ranges(stage, &format!("{spec}.k0s"), &config, &version.completed(), &self.words());
        if self.k0s.is_some() && reads_another {
            let why =
                format!("is written to {ours}, but k0s starts with the file that --config names in args");
            found.add(stage, Flaw::Doubt, format!("{spec}.k0s"), &why);
        }
        found
    }
}

impl K0sControlPlaneSpec {
    /// Settings of k0s's load balancers with which no new controller would start. They do not make the spec invalid, because
    /// they never reach a controller that runs.
    pub fn balancer_conflicts(&self) -> Vec<ValidationError> {
        const SINGLE: &str =
            "k0s does not start with both this and --single in spec.k0sConfigSpec.args; remove one of them";
        let (spec, words) = (&self.k0s_config_spec, self.k0s_config_spec.words());
        let Ok(config) = spec.cluster_config() else { return Vec::new() };
        let is_single = Storage::of(&config, &words) == Storage::Single;
        let (shared, local) = (config.control_plane_load_balancing(), config.node_local_load_balancing());
        let has_wrong_address = !local
            && config.text("api.externalAddress").is_some_and(|it| !it.is_empty())
            && self.k0s_version().is_some_and(|it| !config.allows_external_address(&it));
        let all = [
            (is_single && shared, "network.controlPlaneLoadBalancing.enabled", SINGLE),
            (is_single && local, "network.nodeLocalLoadBalancing.enabled", SINGLE),
            (
                has_wrong_address,
                "api.externalAddress",
                "must be empty with virtualServers before v1.32; move it to sans",
            ),
        ];
        all.into_iter()
            .filter(|(conflicts, ..)| {
                *conflicts && k0s::config_file(&words).is_none() && !spec.edits_config()
            })
            .map(|(_, path, why)| {
                ValidationError::new(format!("spec.k0sConfigSpec.k0s.spec.{path}"), "", why)
            })
            .collect()
    }

    /// Settings of k0s that have no effect, or could not be checked.
    pub fn config_warnings(&self) -> Vec<ValidationError> {
        const NAME: &str = "storage.etcd.extraArgs.name";
        let (spec, version) = (&self.k0s_config_spec, self.desired_version().or(Some(K0S_VERSION)));
        let mut all = spec.check_config("spec.k0sConfigSpec", version, ConfigStage::ControlPlane).warnings;
        all.extend(self.balancer_conflicts());
        if self.storage() == Storage::OwnEtcd && spec.cluster_config().is_ok_and(|it| it.get(NAME).is_some())
        {
            let why = "has no effect, because each member is named after its Machine; remove it";
            all.push(ValidationError::new(format!("spec.k0sConfigSpec.k0s.spec.{NAME}"), "", why));
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use cluster_api::Validate as _;
    use serde_json::value::to_raw_value;

    use super::*;

    #[test]
    fn admission_warns_in_every_kind_and_locks_no_object() {
        let config = json!({"spec": {"api": {"extraArgs": {"v": 2}}}});
        let hosted = json!({"k0sConfig": config});
        let reference = json!({"apiGroup": "a", "kind": "ATemplate", "name": "a"});
        let machines =
            json!({"k0sConfigSpec": {"k0s": config}, "machineTemplate": {"infrastructureRef": reference}});
        for (kind, spec) in [
            ("Cluster", &hosted),
            ("K0smotronControlPlane", &hosted),
            ("K0sControlPlane", &machines),
            ("K0smotronControlPlaneTemplate", &json!({"template": {"spec": hosted}})),
            ("K0sControlPlaneTemplate", &json!({"template": {"spec": machines}})),
        ] {
            let entry = crate::admission::ENTRIES.into_iter().find(|entry| entry.kind == kind).unwrap();
            let object = to_raw_value(&json!({"metadata": {"name": "a"}, "spec": spec})).unwrap();
            let verdict = entry.review(&object, None, crate::kinds::Version::V1Beta2);
            let warns = verdict.warnings.concat().contains("api.extraArgs.v: must be a string");
            assert!(warns && verdict.refusals.is_empty(), "{kind}: {verdict:?}");
        }
    }

    #[test]
    fn a_value_that_the_host_fills_in_is_no_error() {
        let errors = |api: Value, mut spec: Value| {
            (spec["version"], spec["k0s"]) = (json!("v1.36.3+k0s.0"), json!({"spec": {"api": api}}));
            serde_json::from_value::<crate::K0sControllerConfigSpec>(spec).unwrap().errors().len()
        };
        for (api, expected) in [
            (json!({"address": "{{ ds.meta_data.local_ipv4 }}"}), [0, 0, 0, 0]),
            (json!({"address": "OWN_IP"}), [1, 0, 0, 0]),
            (json!({"port": "PORT"}), [1, 0, 0, 0]),
            (json!({"extraArgs": {"v": 2}}), [1, 1, 0, 0]),
        ] {
            let beside = [
                json!({}),
                json!({"preK0sCommands": ["/opt/set-ip.sh"]}),
                json!({"preK0sCommands": ["sed -i s/OWN_IP/$ip/ /etc/k0s.yaml"]}),
                json!({"args": ["--config=/etc/own.yaml"]}),
            ];
            assert_eq!(beside.map(|spec| errors(api.clone(), spec)), expected, "{api}");
        }
    }
}
