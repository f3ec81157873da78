//! Effective values of the fields that the specs of workers and controllers have in common.

use bootstrap_data::IgnitionOptions;
use cluster_api::ValidationError;
use k0s::RefusedLabel;

use crate::{
    controller_config::K0sConfigSpec,
    shared::{ContentSource, File, LabelsAndAnnotations, NodeAddress},
    worker_config::{Ignition, IgnitionVariant, K0sWorkerConfigSpec, Platform, Provisioner, ProvisionerType},
};

/// Default directory of the k0s binary.
pub const INSTALL_DIR: &str = k0s::names::INSTALL_DIR;
/// The default directory of the k0s binary on Flatcar, where all of `/usr` is read-only.
const INSTALL_DIR_OF_FLATCAR: &str = "/opt/bin";
/// The script that installs k0s. As `downloadURL` it means the same as no value.
pub const GET_K0S: &str = k0s::names::INSTALL_SCRIPT;

/// The fields that workers and controllers have in common. [`K0sConfigSpec`] describes them.
#[derive(Clone, Copy, Debug, PartialEq)]
#[allow(missing_docs)]
pub struct HostSpec<'a> {
    pub provisioner: Option<&'a Provisioner>,
    pub k0s_install_dir: Option<&'a str>,
    pub use_system_hostname: bool,
    pub node_address: Option<&'a NodeAddress>,
    pub files: &'a [File],
    pub args: &'a [String],
    pub shell_expansion: Option<bool>,
    pub pre_k0s_commands: &'a [String],
    pub post_k0s_commands: &'a [String],
    pub pre_installed_k0s: bool,
    pub download_url: Option<&'a str>,
    pub checksums: &'a k0s::Checksums,
    pub secret_metadata: Option<&'a LabelsAndAnnotations>,
    pub fail_on_command_error: Option<bool>,
    pub working_dir: Option<&'a str>,
}

macro_rules! host_spec {
    ($($spec:ty),*) => {$(
        impl $spec {
            /// The arguments that k0s gets for `args`.
            pub fn words(&self) -> Vec<String> {
                self.host().words()
            }

            /// The fields that workers and controllers have in common.
            pub fn host(&self) -> HostSpec<'_> {
                HostSpec {
                    provisioner: self.provisioner.as_ref(),
                    k0s_install_dir: self.k0s_install_dir.as_deref(),
                    use_system_hostname: self.use_system_hostname == Some(true),
                    node_address: self.node_address.as_ref().filter(|it| **it != NodeAddress::default()),
                    files: &self.files,
                    args: &self.args,
                    shell_expansion: self.shell_expansion,
                    pre_k0s_commands: &self.pre_k0s_commands,
                    post_k0s_commands: &self.post_k0s_commands,
                    pre_installed_k0s: self.pre_installed_k0s == Some(true),
                    download_url: self.download_url.as_deref(),
                    checksums: &self.download_sha256,
                    secret_metadata: self.secret_metadata.as_ref(),
                    fail_on_command_error: self.fail_on_command_error,
                    working_dir: self.working_dir.as_deref(),
                }
            }
        }
    )*};
}

host_spec!(K0sWorkerConfigSpec, K0sConfigSpec);

impl<'a> HostSpec<'a> {
    /// The arguments that k0s gets for `args`.
    pub fn words(&self) -> Vec<String> {
        if self.platform() == Platform::Linux {
            return k0s::arg_words(self.args);
        }
        // A backslash escapes nothing on Windows, so it passes as a character that no argument can contain.
        let items: Vec<_> = self.args.iter().map(|item| item.replace('\\', "\0")).collect();
        k0s::arg_words(&items).iter().map(|word| word.replace('\0', "\\")).collect()
    }

    /// A warning for each value that a shell would split, or expand while the spec leaves that open. Values may contain
    /// passwords, so they are not shown. `spec` is the path of the spec.
    pub fn unexpanded(&self, spec: &str) -> Vec<String> {
        let args =
            self.args.iter().enumerate().map(|(index, item)| (format!("args[{index}]"), item.as_str()));
        let values = args.chain(self.download_url.map(|url| ("downloadURL".to_owned(), url)));
        let warning = |(field, _)| {
            format!(
                "{spec}.{field}: $(...) and variables stay text unless the manager runs with --bootstrap-shell-expansion; \
                 set {spec}.shellExpansion to true to expand them on the host, or to false if you mean the text"
            )
        };
        let is_value = |index: usize| self.args[..index].last().is_some_and(|it| it.ends_with("-extra-args"));
        let unsplit = (0..self.args.len())
            .filter(|&index| k0s::hides_flags(&self.args[index]) && !is_value(index))
            .map(|index| {
                format!("{spec}.args[{index}]: is passed as one argument; give each flag its own item")
            });
        values
            .filter(|(_, value)| self.shell_expansion.is_none() && k0s::has_expansion(value))
            .map(warning)
            .chain(unsplit)
            .collect()
    }

    /// The advice of admission about `args`, `downloadURL` and `files`. `spec` is the path of the spec.
    pub(crate) fn advice(&self, spec: &str, role: k0s::Role) -> Vec<String> {
        let labels = Self::label_advice(spec, role, &self.words());
        let arguments = Self::argument_advice(spec, role, &self.words());
        self.unexpanded(spec)
            .into_iter()
            .chain(self.drop_in_advice(spec))
            .chain(labels)
            .chain(arguments)
            .collect()
    }

    /// A warning for each other argument on which k0s or the kubelet exits. `spec` is the path of the spec.
    pub fn argument_advice(spec: &str, role: k0s::Role, words: &[String]) -> Vec<String> {
        let refused = k0s::refused_arguments(role, words).into_iter().take(ValidationError::MOST);
        refused.map(|why| format!("{spec}.args: {why}")).collect()
    }

    /// A warning for each label among these arguments on which the kubelet exits. `spec` is the path of the spec.
    pub fn label_advice(spec: &str, role: k0s::Role, words: &[String]) -> Vec<String> {
        let is_worker = role == k0s::Role::Worker;
        let labels = if is_worker {
            "spec.template.metadata.labels of the MachineDeployment"
        } else {
            "spec.machineTemplate.metadata.labels of the K0sControlPlane"
        };
        let advice = |label| {
            let (name, why) = match label {
                RefusedLabel::OfMachine(name) => (
                    name,
                    format!(
                        "which it may not set itself; move it to the Machine's labels ({labels}), from which Cluster API \
                         copies it to the Node"
                    ),
                ),
                RefusedLabel::Reserved(name) => (
                    name,
                    "whose domain Kubernetes reserves; use a domain of your own, or node.kubernetes.io".to_owned(),
                ),
                RefusedLabel::Malformed(name) => (
                    name,
                    "whose name or value is invalid; use up to 63 letters, digits, '-', '_' and '.', with a letter or \
                     digit at both ends"
                        .to_owned(),
                ),
            };
            format!(
                "{spec}.args: the kubelet exits on the label {:?}, {why}",
                cluster_api::shortened(&name, 320)
            )
        };
        let refused =
            if is_worker || k0s::is_workerish(words) { k0s::refused_labels(words) } else { Vec::new() };
        refused.into_iter().take(ValidationError::MOST).map(advice).collect()
    }

    /// What the arguments and the inline files tell about a host.
    pub fn survey(&self) -> k0s::Survey {
        let inline = self.files.iter().filter_map(|file| file.path.as_ref().zip(file.content.as_ref()));
        let old = inline.filter(|(path, text)| k0s::is_old_drop_in(path, text)).map(|(path, _)| path.clone());
        k0s::Survey { old_drop_ins: old.collect(), ..k0s::Survey::of_args(&self.words()) }
    }

    /// A warning about files that stand in the way of k0s 1.36. `spec` is the path of the spec.
    pub fn drop_in_advice(&self, spec: &str) -> Option<String> {
        self.survey().drop_in_advice().map(|advice| format!("{spec}.files: {advice}"))
    }

    /// Format of the bootstrap data.
    pub fn provisioner_type(&self) -> ProvisionerType {
        self.provisioner.and_then(|provisioner| provisioner.type_).unwrap_or_default()
    }

    /// Operating system of the host.
    pub fn platform(&self) -> Platform {
        self.provisioner.and_then(|provisioner| provisioner.platform).unwrap_or_default()
    }

    /// The settings of Ignition, if that is the format.
    pub fn ignition(&self) -> Option<&'a Ignition> {
        self.provisioner?.ignition.as_ref().filter(|_| self.provisioner_type() == ProvisionerType::Ignition)
    }

    /// Directory of the k0s binary. The API server fills in the default, so on Flatcar that value itself stands for
    /// another directory, unless the binary is part of the image.
    pub fn install_dir(&self) -> &'a str {
        let dir = self.k0s_install_dir.filter(|dir| !dir.is_empty()).unwrap_or(INSTALL_DIR);
        let is_flatcar = self.ignition().is_some_and(|it| it.variant == IgnitionVariant::Flatcar);
        if is_flatcar && dir == INSTALL_DIR && !self.pre_installed_k0s { INSTALL_DIR_OF_FLATCAR } else { dir }
    }

    /// The field that is set but belongs to another format, if there is one. `spec` is the path of the spec.
    pub fn ignored_field(&self, spec: &str) -> Option<ValidationError> {
        let provisioner = self.provisioner?;
        let (is_set, field, remedy) = if self.ignition().is_some() {
            let remedy = "is ignored with Ignition; use additionalConfig, or files with contentFrom";
            (provisioner.custom_user_data_ref.is_some(), "customUserDataRef", remedy)
        } else {
            (provisioner.ignition.is_some(), "ignition", "is ignored; set provisioner.type to ignition")
        };
        is_set.then(|| ValidationError::new(format!("{spec}.provisioner.{field}"), "", remedy))
    }

    /// The URL from which the binary is downloaded, if it is not the script at `https://get.k0s.sh`.
    pub fn own_download_url(&self) -> Option<&'a str> {
        self.download_url.filter(|url| !url.is_empty() && *url != GET_K0S)
    }

    /// Path of the join token on the host.
    pub fn token_path(&self) -> String {
        k0s::names::token_path(self.working_dir)
    }

    /// The references to Secrets and ConfigMaps, each with the path of its field. `spec` is the path of the spec.
    pub fn sources(&self, spec: &str) -> Vec<(String, &'a ContentSource)> {
        let files = self.files.iter().enumerate().filter_map(|(index, file)| {
            Some((format!("{spec}.files[{index}].contentFrom"), file.content_from.as_ref()?))
        });
        let custom = self.provisioner.and_then(|provisioner| provisioner.custom_user_data_ref.as_ref());
        let custom = custom.filter(|_| self.ignition().is_none());
        files.chain(custom.map(|source| (format!("{spec}.provisioner.customUserDataRef"), source))).collect()
    }
}

impl ContentSource {
    /// Name and key of the Secret, and of the ConfigMap.
    pub fn keys(&self) -> [Option<(&str, &str)>; 2] {
        [&self.secret_ref, &self.config_map_ref].map(|named| named.as_ref().map(|it| (&*it.name, &*it.key)))
    }
}

impl Ignition {
    /// The Ignition settings in the form that the renderer takes.
    pub fn options(&self) -> IgnitionOptions<'_> {
        IgnitionOptions {
            variant: self.variant.name(),
            version: &self.version,
            additional_config: self.additional_config.as_deref(),
        }
    }
}

impl IgnitionVariant {
    /// The variant's name in a spec and in a Butane document.
    pub fn name(self) -> &'static str {
        match self {
            Self::Fcos => "fcos",
            Self::Flatcar => "flatcar",
            Self::Openshift => "openshift",
            Self::R4e => "r4e",
            Self::Fiot => "fiot",
        }
    }
}

impl K0sConfigSpec {
    /// The field `k0s` with `apiVersion` and `kind`; an empty configuration if it is not set.
    pub fn cluster_config(&self) -> Result<k0s::ClusterConfig, k0s::ConfigError> {
        k0s::ClusterConfig::from_user(self.k0s.as_ref().map(|config| config.0.clone().into()).as_ref())
    }
}
