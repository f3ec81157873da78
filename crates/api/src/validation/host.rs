//! Validation of the specs of K0sWorkerConfigs and K0sControllerConfigs (H-3).
//!
//! No change is an error. The bootstrap data is created only once: a change before that is like a new object, and a
//! later one has no effect.

use std::collections::BTreeMap;

use cluster_api::{Validate, ValidationError};

use crate::{
    ConfigStage,
    controller_config::{K0sConfigSpec, K0sControllerConfigSpec},
    defaults::HostSpec,
    shared::{ContentSource, File},
    worker_config::{K0sWorkerConfigSpec, Platform, ProvisionerType},
};

use super::{ignition, text, windows};

impl Validate for K0sWorkerConfigSpec {
    fn errors(&self) -> Vec<ValidationError> {
        version(self.version.as_deref())
            .into_iter()
            .chain(host("spec", self.host()))
            .chain(repeated_paths("spec", &self.files))
            .chain(checksums("spec", self.host()))
            .chain(windows::worker(self.host(), self.version.as_deref()))
            .collect()
    }

    fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}

impl Validate for K0sControllerConfigSpec {
    fn errors(&self) -> Vec<ValidationError> {
        let desired = self.version.as_deref();
        version(desired).into_iter().chain(self.config.errors("spec", desired)).collect()
    }

    fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}

impl K0sConfigSpec {
    /// The errors of this spec, which is at the path `spec` of its object. Which fields k0s knows depends on its
    /// version, so they are checked only if that can be read.
    pub fn errors(&self, spec: &str, version: Option<&str>) -> Vec<ValidationError> {
        let stage = if spec == "spec" { ConfigStage::Complete } else { ConfigStage::ControlPlane };
        let of_k0s = self.check_config(spec, version, stage).errors;
        let version =
            version.and_then(|text| text.parse::<k0s::Version>().ok()).map(|version| version.completed());
        let common = self.host();
        let mut errors = host(spec, common);
        errors.extend(windows::controller(spec, common));
        // The Go implementation refuses these only for workers.
        errors.extend(repeated_paths(spec, common.files).map(ValidationError::tolerated));
        errors.extend(self.tunnel().into_iter().flat_map(|tunnel| super::tunnel::errors(spec, tunnel)));
        errors.extend(checksums(spec, common));
        let config = self.cluster_config();
        errors.extend(config.as_ref().ok().and_then(|config| ignition::error_of_k0s(spec, common, config)));
        errors.extend(of_k0s);
        if let Err(error) = config {
            errors
                .push(ValidationError::new(format!("{spec}.k0s.{}", error.path), "", error.why).tolerated());
        }
        let download = k0s::Download::choose(
            common.pre_installed_k0s,
            common.download_url,
            common.checksums,
            version.as_ref(),
            common.install_dir(),
        );
        let unusable = download.err().filter(|_| version.is_some());
        let unusable =
            unusable.map(|why| ValidationError::new(format!("{spec}.downloadURL"), "", why.to_string()));
        ValidationError::merge(errors, unusable.into_iter().collect())
    }

    /// What is an error only on a RemoteMachine, whose host is used again.
    pub fn error_on_remote_machine(&self, spec: &str) -> Option<ValidationError> {
        let words = self.words();
        let data_dir = k0s::data_dir(&words);
        let k0s::Misplaced { field, place, usual } =
            k0s::misplaced_database(&self.cluster_config().ok()?, data_dir)?;
        let remedy = format!(
            "this database could survive the clean-up of the host, and the next cluster would start with it; use {}, \
             and mount your disk at {data_dir}",
            usual.display()
        );
        Some(ValidationError::new(format!("{spec}.k0s.spec.{field}"), place, remedy))
    }
}

fn checksums(spec: &str, host: HostSpec<'_>) -> Vec<ValidationError> {
    let error = |(architecture, sum): (&String, &String)| {
        let remedy = if !k0s::ARCHITECTURES.contains(&architecture.as_str()) {
            "the key must be amd64, arm64 or arm"
        } else if sum.len() != 64 || !sum.chars().all(|digit| digit.is_ascii_hexdigit()) {
            "must be the 64 hexadecimal digits that sha256sum prints"
        } else if host.own_download_url().is_some_and(|url| url.starts_with("oci://")) {
            "an oci:// URL has its own digest; remove this checksum"
        } else {
            return None;
        };
        Some(ValidationError::new(format!("{spec}.downloadSHA256.{architecture}"), sum, remedy))
    };
    host.checksums.iter().filter_map(error).collect()
}

fn version(version: Option<&str>) -> Option<ValidationError> {
    let malformed = version.filter(|version| !version.is_empty() && !text::is_version(version))?;
    Some(ValidationError::new("spec.version", malformed, "must look like v1.34.1+k0s.0"))
}

fn host(spec: &str, host: HostSpec<'_>) -> Vec<ValidationError> {
    let mut errors = super::node_address::errors(spec, host);
    let is_absolute = match host.platform() {
        Platform::Linux => text::is_absolute,
        Platform::Windows => text::is_absolute_on_windows,
    };
    for (field, dir) in [("workingDir", host.working_dir), ("k0sInstallDir", host.k0s_install_dir)] {
        let dir = dir.unwrap_or_default();
        if !dir.is_empty() && !is_absolute(dir) {
            errors.push(ValidationError::new(
                format!("{spec}.{field}"),
                dir,
                "must be an absolute path without a line break",
            ));
        }
    }
    for flag in k0s::flags(&host.words()) {
        let is_directory = flag.name == "--data-dir" || flag.name == "--kubelet-root-dir";
        if let Some(dir) = flag.value.filter(|dir| is_directory && !dir.is_empty() && !is_absolute(dir)) {
            let remedy = format!("the value of {} must be an absolute path without a line break", flag.name);
            errors.push(ValidationError::new(format!("{spec}.args"), dir, remedy).tolerated());
        }
    }
    if let Some(url) = host.own_download_url() {
        let known = ["https://", "http://", "oci://"].iter().any(|scheme| url.starts_with(scheme));
        if !known || k0s::has_blanks(url) {
            errors.push(ValidationError::new(
                format!("{spec}.downloadURL"),
                url,
                "must begin with https://, http:// or oci://",
            ));
        }
    }
    files(spec, host.files, is_absolute, &mut errors);
    if let Some(provisioner) = host.provisioner {
        if host.provisioner_type() == ProvisionerType::Ignition && provisioner.ignition.is_none() {
            errors.push(ValidationError::new(
                format!("{spec}.provisioner.ignition"),
                "",
                "is required with type ignition",
            ));
        }
        if let Some(source) = &provisioner.custom_user_data_ref {
            // With both, the Secret is used.
            let config_map_ref = source.config_map_ref.clone().filter(|_| source.secret_ref.is_none());
            let source = ContentSource { config_map_ref, ..source.clone() };
            content_source(&format!("{spec}.provisioner.customUserDataRef"), &source, &mut errors);
        }
        let powershell =
            matches!(host.provisioner_type(), ProvisionerType::Powershell | ProvisionerType::PowershellXml);
        if powershell && host.platform() != Platform::Windows {
            errors.push(ValidationError::new(
                format!("{spec}.provisioner.platform"),
                "",
                "must be windows with type powershell",
            ));
        }
    }
    errors.extend(ignition::errors(spec, host));
    errors
}

fn files(spec: &str, files: &[File], is_absolute: fn(&str) -> bool, errors: &mut Vec<ValidationError>) {
    for (index, file) in files.iter().enumerate() {
        let field = |name: &str| format!("{spec}.files[{index}].{name}");
        let path = file.path.as_deref().unwrap_or_default();
        if !is_absolute(path) {
            let error =
                ValidationError::new(field("path"), path, "must be an absolute path without a line break");
            // cloud-init takes a relative path to begin at the root directory.
            errors.push(if path.is_empty() { error } else { error.tolerated() });
        }
        match (&file.content, &file.content_from) {
            (None, None) => {
                errors.push(ValidationError::new(
                    format!("{spec}.files[{index}]"),
                    "",
                    "requires content or contentFrom",
                ));
            }
            (Some(content), Some(_)) if !content.is_empty() => {
                errors.push(ValidationError::new(
                    format!("{spec}.files[{index}]"),
                    "",
                    "content and contentFrom cannot both be set; remove one of them",
                ));
            }
            (_, Some(source)) => content_source(&field("contentFrom"), source, errors),
            (Some(_), None) => {}
        }
        if let Some(permissions) = &file.permissions
            && !permissions.is_empty()
            && !text::is_octal(permissions)
        {
            errors.push(ValidationError::new(
                field("permissions"),
                permissions,
                "must be an octal number such as \"0644\"",
            ));
        }
    }
}

fn repeated_paths<'a>(spec: &'a str, files: &'a [File]) -> impl Iterator<Item = ValidationError> + 'a {
    let mut paths = BTreeMap::new();
    files.iter().enumerate().filter_map(move |(index, file)| {
        let path = file.path.as_deref().filter(|path| !path.is_empty())?;
        let remedy = format!("is already used by {spec}.files[{}]", paths.insert(path, index)?);
        Some(ValidationError::new(format!("{spec}.files[{index}].path"), path, remedy))
    })
}

fn content_source(path: &str, source: &ContentSource, errors: &mut Vec<ValidationError>) {
    let named = [("secretRef", &source.secret_ref), ("configMapRef", &source.config_map_ref)];
    let given: Vec<_> =
        named.iter().filter_map(|(field, key)| key.as_ref().map(|key| (field, key))).collect();
    if given.len() != 1 {
        errors.push(ValidationError::new(path, "", "requires exactly one of secretRef and configMapRef"));
    }
    for (field, key) in given {
        if key.name.is_empty() || key.key.is_empty() {
            errors.push(ValidationError::new(format!("{path}.{field}"), "", "requires name and key"));
        } else if key.name.len() > 253 || !text::is_name(&key.name) {
            // The name becomes a part of a URL, where `..` could lead to another namespace.
            let remedy = "must be the name of an object in the same namespace: lower-case letters, digits, '-' and '.'";
            errors.push(ValidationError::new(format!("{path}.{field}.name"), &key.name, remedy));
        }
    }
}
