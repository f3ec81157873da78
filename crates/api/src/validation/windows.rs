//! What cannot work on Windows (C-86). Stored configs may have any of it, so it is tolerated.

use bootstrap_data::is_template;
use cluster_api::ValidationError;
use k0s::{Feature, Version};

use crate::defaults::HostSpec;
use crate::shared::Rendering;
use crate::worker_config::{Platform, ProvisionerType};

impl HostSpec<'_> {
    /// The warning for Windows. `spec` is the path of the spec.
    pub(crate) fn experimental(&self, spec: &str) -> Option<ValidationError> {
        let advice = "is experimental; it needs k0s v1.34.2 or newer, Calico and a Linux worker";
        (self.platform() == Platform::Windows)
            .then(|| ValidationError::new(format!("{spec}.provisioner.platform"), "windows", advice))
    }

    /// The error if this version, which is that of `field`, cannot run on the host's platform.
    pub fn error_of_version(&self, field: &str, version: &Version) -> Option<ValidationError> {
        let is_too_old = self.platform() == Platform::Windows && !Feature::WindowsWorkers.in_version(version);
        let remedy = "is too old for Windows workers; use v1.34.2+k0s.0 or newer";
        is_too_old.then(|| ValidationError::new(field, version.to_string(), remedy).tolerated())
    }
}

pub(super) fn controller(spec: &str, host: HostSpec<'_>) -> Option<ValidationError> {
    let (field, remedy) =
        (format!("{spec}.provisioner.platform"), "k0s runs only as a worker there; use linux");
    (host.platform() == Platform::Windows).then(|| ValidationError::new(field, "windows", remedy).tolerated())
}

pub(super) fn worker(host: HostSpec<'_>, version: Option<&str>) -> Vec<ValidationError> {
    if host.platform() != Platform::Windows {
        return Vec::new();
    }
    let version = version.and_then(|text| text.parse::<Version>().ok());
    let mut errors = Vec::from_iter(version.and_then(|it| host.error_of_version("spec.version", &it)));
    let mut refuse = |field: &str, remedy: &str| {
        errors.push(ValidationError::new(format!("spec.{field}"), "", remedy).tolerated());
    };
    if host.provisioner_type() == ProvisionerType::Ignition {
        refuse(
            "provisioner.platform",
            "Windows has no Ignition; use type cloud-config, powershell or powershell-xml",
        );
    }
    if !host.pre_installed_k0s && host.own_download_url().is_some_and(|url| url.starts_with("oci://")) {
        refuse(
            "downloadURL",
            "Windows cannot download from a registry; use an http(s) URL, or preInstalledK0s",
        );
    }
    if !host.checksums.is_empty() && !host.checksums.contains_key("amd64") {
        refuse("downloadSHA256", "k0s.exe exists only for amd64; add its checksum");
    }
    let lists = [
        ("args", host.args),
        ("preK0sCommands", host.pre_k0s_commands),
        ("postK0sCommands", host.post_k0s_commands),
    ];
    for (name, items) in lists {
        for (index, item) in items.iter().enumerate() {
            if item.contains('\0') {
                refuse(&format!("{name}[{index}]"), "contains a NUL character; remove it");
            } else if is_template(item) {
                let remedy =
                    "Jinja is not rendered here on Windows; use PowerShell, in args with shellExpansion";
                refuse(&format!("{name}[{index}]"), remedy);
            }
        }
    }
    for (index, file) in host.files.iter().enumerate() {
        if file.rendering == Some(Rendering::Jinja) && host.provisioner_type() != ProvisionerType::CloudConfig
        {
            refuse(&format!("files[{index}].rendering"), "only cloud-config is rendered; use Literal");
        }
    }
    errors
}
