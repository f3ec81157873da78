//! Writing a setup as an Ignition config: its files, and a systemd unit that runs its commands.

use std::collections::BTreeMap;

use pki::SecretBytes;
use serde_json::{Value, json};

use crate::butane::{self, Dialect, Problem, data_url};
use crate::script::DONE;
use crate::{Command, File, NodeSetup, RenderError, posix, quote_systemd};

/// The systemd unit that runs the commands.
pub const BOOTSTRAP_UNIT: &str = "k0s-bootstrap.service";

/// The fields of `provisioner.ignition`.
#[derive(Clone, Copy)]
pub struct IgnitionOptions<'a> {
    /// The Butane variant, such as `flatcar`.
    pub variant: &'a str,
    /// The Butane version, which determines the version of the Ignition specification.
    pub version: &'a str,
    /// A Butane document, or an Ignition config in JSON.
    pub additional_config: Option<&'a str>,
}

impl IgnitionOptions<'_> {
    /// Why no data can be made with these options. The paths begin with the name of the field.
    pub fn problems(&self) -> Vec<Problem> {
        let mut problems = Vec::from_iter(Dialect::find(self.variant, self.version).err());
        problems.extend(self.additional().err().into_iter().flatten());
        problems
    }

    fn additional(&self) -> Result<Option<Value>, Vec<Problem>> {
        let text = self.additional_config.filter(|text| !text.trim().is_empty());
        text.map(butane::translate).transpose().map_err(|problems| {
            problems.into_iter().map(|problem| problem.below("additionalConfig")).collect()
        })
    }
}

/// Writes a setup that was made by [`crate::with_bootstrap_script`] as an Ignition config. Ignition merges the user's
/// config into ours, and converts each of them to its newest version first, so their versions need not be equal.
pub fn ignition(setup: &NodeSetup, options: IgnitionOptions<'_>) -> Result<SecretBytes, RenderError> {
    // `custom` is for cloud-init, and `install` is only needed to remove k0s from a host.
    let NodeSetup { files, commands, custom: _, install: _ } = setup;
    let dialect = Dialect::find(options.variant, options.version);
    let dialect = dialect.map_err(|problem| RenderError::Ignition(vec![problem]))?;
    // Ignition refuses two entries with the same path. As with cloud-init, the later one wins unless it appends.
    let mut entries = BTreeMap::new();
    for (index, file) in files.iter().enumerate() {
        let path = butane::clean_path(&file.path);
        let path = path.ok_or_else(|| RenderError::Path { index, path: file.path.clone() })?;
        let mut entry = entry(&path, file);
        if let Some(mut earlier) = entries.remove(&path).filter(|_| file.append) {
            let parts = [&earlier, &entry]
                .map(|it: &Value| it["append"].as_array().cloned().unwrap_or_default())
                .concat();
            k0s::merge(&mut earlier, entry);
            earlier["append"] = parts.into();
            entry = earlier;
        }
        entries.insert(path, entry);
    }
    let ours = json!({
        "ignition": {"version": dialect.ignition_version()},
        "storage": {"files": entries.into_values().collect::<Vec<_>>()},
        "systemd": {"units": [{"name": BOOTSTRAP_UNIT, "enabled": true, "contents": unit(commands, dialect)}]},
    });
    let configs = [ours].into_iter().chain(options.additional().map_err(RenderError::Ignition)?);
    let merge: Vec<_> =
        configs.map(|config| json!({"source": data_url("application/json", config.to_string())})).collect();
    let outer = json!({"ignition": {"version": dialect.ignition_version(), "config": {"merge": merge}}});
    Ok(outer.to_string().into())
}

fn entry(path: &str, file: &File) -> Value {
    let File { path: _, content, permissions, owner, append, rendering: _ } = file;
    let mut entry = json!({"path": path, "mode": permissions.bits()});
    let resource = json!({"source": data_url("", content.expose()), "compression": ""});
    if *append {
        entry["append"] = json!([resource]);
    } else {
        entry["contents"] = resource;
        // Otherwise a file that exists, such as /etc/hosts, stops the boot.
        entry["overwrite"] = json!(true);
    }
    for (key, name) in ["user", "group"].into_iter().zip(owner.iter().flat_map(|owner| owner.split(':'))) {
        entry[key] = name.parse::<u32>().map_or_else(|_| json!({"name": name}), |id| json!({"id": id}));
    }
    entry
}

/// Unlike cloud-init, systemd starts the unit at every boot. So a bootstrap that was interrupted continues, and one that
/// has succeeded is not repeated (C-12).
fn unit(commands: &[Command], dialect: Dialect) -> String {
    let start = |command: &Command| {
        let words = match command {
            Command::Run(argv) if argv.env.is_empty() => argv.words.clone(),
            other => vec!["/bin/sh".to_owned(), "-c".to_owned(), posix::text(other)],
        };
        format!("ExecStart={}\n", words.iter().map(|word| quote_systemd(word)).collect::<Vec<_>>().join(" "))
    };
    let start: String = commands.iter().map(start).collect();
    // Programs that are added to Flatcar, such as k0s, are in a directory that systemd does not search.
    let path = if dialect.variant == "flatcar" {
        "Environment=PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin\n"
    } else {
        ""
    };
    format!(
        "[Unit]
Description=Install and start k0s
Wants=network-online.target
After=network-online.target
ConditionPathExists=!{DONE}

[Service]
Type=oneshot
RemainAfterExit=yes
{path}{start}
[Install]
WantedBy=multi-user.target
"
    )
}
