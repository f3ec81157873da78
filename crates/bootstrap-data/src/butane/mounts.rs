//! `with_mount_unit`: Ignition mounts a file system only while it writes files, so later boots need a systemd unit.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use serde_json::{Value, json};

use super::{Dialect, Problem, is_set, select, text};

const KEY: &str = "withMountUnit";

/// Replaces each `with_mount_unit` by a unit. What the document itself says about a unit of that name takes precedence.
pub(super) fn add_units(config: &mut Value, dialect: Dialect) -> Vec<Problem> {
    let remote = devices_unlocked_over_the_network(config);
    let (mut generated, mut problems) = (BTreeMap::new(), Vec::new());
    for (path, filesystem) in select(config, "storage.filesystems[]") {
        if filesystem[KEY] == true {
            match unit(filesystem, remote.contains(text(&filesystem["device"])), dialect) {
                Ok((name, contents)) => drop(generated.insert(name, contents)),
                Err(problem) => problems.push(problem.below(&path)),
            }
        }
    }
    let filesystems = config.pointer_mut("/storage/filesystems").and_then(Value::as_array_mut);
    for filesystem in filesystems.into_iter().flatten().filter_map(Value::as_object_mut) {
        filesystem.remove(KEY);
    }
    if generated.is_empty() {
        return problems;
    }
    let mut units = config["systemd"]["units"].as_array().cloned().unwrap_or_default();
    for unit in &mut units {
        if let Some((contents, fields)) = generated.remove(text(&unit["name"])).zip(unit.as_object_mut()) {
            fields.entry("enabled").or_insert(json!(true));
            fields.entry("contents").or_insert(json!(contents));
        }
    }
    let new = |(name, contents)| json!({"name": name, "enabled": true, "contents": contents});
    units.extend(generated.into_iter().map(new));
    config["systemd"]["units"] = units.into();
    problems
}

fn devices_unlocked_over_the_network(config: &Value) -> BTreeSet<String> {
    let volumes =
        select(config, "storage.luks[]").into_iter().filter(|(_, it)| is_set(&it["clevis"]["tang"]));
    let names = volumes.map(|(_, volume)| text(&volume["name"]));
    names
        .flat_map(|name| [format!("/dev/mapper/{name}"), format!("/dev/disk/by-id/dm-name-{name}")])
        .collect()
}

/// The name and the text of the unit.
fn unit(filesystem: &Value, remote: bool, dialect: Dialect) -> Result<(String, String), Problem> {
    let [device, format, path] = ["device", "format", "path"].map(|key| text(&filesystem[key]));
    let options = filesystem["mountOptions"].as_array().into_iter().flatten().map(text);
    let options = options.chain(remote.then_some("_netdev")).collect::<Vec<_>>().join(",");
    let options = if options.is_empty() { options } else { format!("Options={options}\n") };
    let escaped = escape(device);
    if format == "swap" {
        let contents = format!("[Swap]\nWhat={device}\n{options}\n[Install]\nRequiredBy=swap.target\n");
        return Ok((format!("{escaped}.swap"), contents));
    }
    if let Some((key, _)) = [("format", format), ("path", path)].iter().find(|(_, value)| value.is_empty()) {
        return Err(Problem::new(*key, "", "is required with with_mount_unit"));
    }
    // The systems that read this version have a read-only root directory.
    if dialect.spec >= 5 && !matches!(path.split('/').nth(1), Some("etc" | "var")) {
        return Err(Problem::new("path", path, "must be below /etc or /var with with_mount_unit"));
    }
    let target = if remote { "remote-fs" } else { "local-fs" };
    let contents = format!(
        "[Unit]
Requires=systemd-fsck@{escaped}.service
After=systemd-fsck@{escaped}.service

[Mount]
Where={path}
What={device}
Type={format}
{options}
[Install]
RequiredBy={target}.target
"
    );
    Ok((format!("{}.mount", escape(path)), contents))
}

/// A path as a part of the name of a unit, as `systemd-escape --path` writes it.
fn escape(path: &str) -> String {
    let mut name = String::new();
    for (index, byte) in path.trim_matches('/').bytes().enumerate() {
        match byte {
            b'/' => name.push('-'),
            b'.' if index > 0 => name.push('.'),
            b':' | b'_' | b'0'..=b'9' | b'a'..=b'z' | b'A'..=b'Z' => name.push(byte.into()),
            other => drop(write!(name, "\\x{other:02x}")),
        }
    }
    if name.is_empty() { "-".to_owned() } else { name }
}
