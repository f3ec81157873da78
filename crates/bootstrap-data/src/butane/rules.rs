//! Values that have the right type, but with which Ignition would stop the boot.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{MOST_PROBLEMS, Problem, clean_path, is_set, join, select, text};

const NODES: [&str; 3] = ["storage.files[]", "storage.directories[]", "storage.links[]"];
/// Resources that are nothing without a source.
const REFERENCES: [&str; 2] = ["ignition.config.merge[]", "ignition.security.tls.certificateAuthorities[]"];
const OTHER_RESOURCES: [&str; 4] = [
    "ignition.config.replace",
    "storage.files[].contents",
    "storage.files[].append[]",
    "storage.luks[].keyFile",
];
const UNIT_TYPES: [&str; 12] = [
    "service",
    "socket",
    "device",
    "mount",
    "automount",
    "swap",
    "target",
    "path",
    "timer",
    "snapshot",
    "slice",
    "scope",
];
/// Each format with the greatest length of a label.
const FORMATS: [(&str, usize); 5] = [("ext4", 16), ("btrfs", 256), ("xfs", 12), ("vfat", 11), ("swap", 15)];
const RAID_WITHOUT_SPARES: [&str; 4] = ["linear", "raid0", "0", "stripe"];
const RAID_WITH_SPARES: [&str; 11] =
    ["raid1", "1", "mirror", "raid4", "4", "raid5", "5", "raid6", "6", "raid10", "10"];

/// The problems of a config of this minor version, with the keys of Ignition in their paths.
pub(super) fn problems(config: &Value, spec: u8) -> Vec<Problem> {
    let mut check = Check { config, spec, problems: Vec::new() };
    check.each(&NODES, node);
    check.unique(&NODES, "path");
    check.each(&["storage.files[]"], |file| {
        let is_valid = file.value["overwrite"] != true || file.value["contents"]["source"].is_string();
        file.must(is_valid, "overwrite", "requires contents; add them or remove it");
    });
    check.each(&["storage.links[]"], |link| link.requires("target"));
    check.below_links();
    check.each(&REFERENCES, |reference| reference.requires("source"));
    check.each(&REFERENCES, resource);
    check.each(&OTHER_RESOURCES, resource);
    check.each(&["ignition.proxy"], |proxy| {
        for key in ["httpProxy", "httpsProxy"] {
            let is_valid = proxy.value[key].as_str().is_none_or(is_http);
            proxy.must_secretly(is_valid, key, "must begin with http:// or https://");
        }
    });
    check.each(&["storage.disks[]", "storage.filesystems[]", "storage.luks[]"], |it| {
        it.requires_path("device");
    });
    check.each(&["storage.disks[].partitions[]"], partition);
    check.each(&["storage.filesystems[]"], filesystem);
    check.each(&["storage.raid[]"], raid);
    check.each(&["storage.luks[].clevis.tang[]"], |tang| {
        tang.must(is_http(tang.text("url")), "url", "must begin with http:// or https://");
        tang.requires("thumbprint");
    });
    check.each(&["systemd.units[]"], |unit| {
        let is_valid = unit.text("name").rsplit_once('.').is_some_and(|(_, end)| UNIT_TYPES.contains(&end));
        unit.must(is_valid, "name", "must end with the type of the unit, such as .service");
    });
    check.each(&["systemd.units[].dropins[]"], |dropin| {
        let is_valid = dropin.text("name").rsplit_once('.').is_some_and(|(_, end)| end == "conf");
        dropin.must(is_valid, "name", "must end with .conf");
    });
    for list in ["storage.raid[]", "storage.luks[]", "passwd.users[]", "passwd.groups[]"] {
        check.each(&[list], |entry| entry.requires("name"));
        check.unique(&[list], "name");
    }
    check.unique(&["systemd.units[]"], "name");
    check.unique(&["systemd.units[].dropins[]"], "name");
    check.unique(&["storage.disks[]"], "device");
    check.unique(&["storage.filesystems[]"], "device");
    check.unique(&["storage.disks[].partitions[]"], "number");
    check.unique(&["storage.disks[].partitions[]"], "label");
    check.unique(&["passwd.users[].sshAuthorizedKeys[]"], "");
    check.unique(&["passwd.users[].groups[]"], "");
    check.unique(&["ignition.proxy.noProxy[]"], "");
    check.unique(&["storage.raid[].devices[]"], "");
    check.unique(&["kernelArguments.shouldExist[]", "kernelArguments.shouldNotExist[]"], "");
    check.problems
}

fn node(node: &mut Entry<'_>) {
    node.requires_path("path");
    let is_valid = node.value["mode"].as_i64().is_none_or(|mode| (0..=0o7777).contains(&mode));
    node.must(is_valid, "mode", "is not a mode; write it in octal with a leading zero, such as 0644");
    for key in ["user", "group"] {
        let is_valid = !(is_set(&node.value[key]["id"]) && is_set(&node.value[key]["name"]));
        node.must(is_valid, key, "has both id and name; remove one of them");
    }
}

fn resource(resource: &mut Entry<'_>) {
    let source = resource.text("source");
    let schemes = [("http", 0), ("https", 0), ("tftp", 0), ("s3", 0), ("data", 0), ("gs", 2), ("arn", 4)];
    let schemes: Vec<_> = schemes.iter().filter(|it| it.1 <= resource.spec).map(|it| it.0).collect();
    let is_valid = source.is_empty() || schemes.contains(&scheme(source).as_str());
    resource.must_secretly(
        is_valid,
        "source",
        &format!("must be a URL with a scheme of {}", schemes.join(", ")),
    );
    resource.must(
        matches!(resource.text("compression"), "" | "gzip"),
        "compression",
        "must be gzip or empty",
    );
    let is_valid = !is_set(&resource.value["httpHeaders"]) || is_http(source);
    resource.must(is_valid, "httpHeaders", "requires a source with http:// or https://");
    if let Some(hash) = resource.value["verification"]["hash"].as_str() {
        let is_valid = match hash.split_once('-') {
            Some(("sha512", sum)) => sum.len() == 128,
            Some(("sha256", sum)) => sum.len() == 64 && resource.spec >= 1,
            _ => false,
        };
        let remedy = "must be sha512- and 128 hexadecimal digits or, from Ignition 3.1 on, sha256- and 64";
        resource.must(is_valid, "verification.hash", remedy);
        resource.must(!source.is_empty(), "verification", "requires a source");
    }
}

fn partition(partition: &mut Entry<'_>) {
    let value = partition.value;
    let is_named = value["number"].as_i64().is_some_and(|number| number != 0) || value["label"].is_string();
    partition.must(is_named, "", "requires a number or a label");
    let label = partition.text("label");
    partition.must(
        label.len() <= 36 && !label.contains(':'),
        "label",
        "must have at most 36 bytes and no colon",
    );
    for key in ["guid", "typeGuid"] {
        let guid = partition.text(key);
        let is_guid = guid.split('-').map(str::len).eq([8, 4, 4, 4, 12])
            && guid.chars().all(|digit| digit == '-' || digit.is_ascii_hexdigit());
        partition.must(
            is_guid || guid.is_empty(),
            key,
            "must look like 0FC63DAF-8483-4772-8E79-3D69D8477DE4",
        );
    }
    for key in ["label", "guid", "typeGuid", "startMiB", "sizeMiB"] {
        let is_valid = value["shouldExist"] != false || !is_set(&value[key]);
        partition.must(is_valid, key, "cannot be set for a partition that should not exist; remove it");
    }
}

fn filesystem(filesystem: &mut Entry<'_>) {
    let (value, format) = (filesystem.value, filesystem.text("format"));
    if is_set(&value["path"]) {
        filesystem.requires_path("path");
    }
    if let Some((_, longest)) = FORMATS.iter().find(|(name, _)| *name == format) {
        let remedy = format!("must have at most {longest} bytes with format {format}");
        filesystem.must(filesystem.text("label").len() <= *longest, "label", &remedy);
        return;
    }
    let needs_format = value["wipeFilesystem"] == true
        || ["path", "label", "uuid", "options", "mountOptions"].iter().any(|key| is_set(&value[key]));
    let is_valid = (format.is_empty() && !needs_format) || (format == "none" && filesystem.spec >= 3);
    filesystem.must(
        is_valid,
        "format",
        "must be ext4, btrfs, xfs, vfat, swap or, from Ignition 3.3 on, none",
    );
}

fn raid(raid: &mut Entry<'_>) {
    raid.requires("devices");
    let level = raid.text("level");
    if RAID_WITHOUT_SPARES.contains(&level) {
        let has_none = raid.value["spares"].as_i64().unwrap_or_default() == 0;
        raid.must(has_none, "spares", "are not possible with this level; remove them");
    } else {
        let remedy = "must be linear, raid0, raid1, raid4, raid5, raid6 or raid10";
        raid.must(RAID_WITH_SPARES.contains(&level), "level", remedy);
    }
}

fn scheme(url: &str) -> String {
    url.split_once(':').map_or("", |(scheme, _)| scheme).to_ascii_lowercase()
}

fn is_http(url: &str) -> bool {
    matches!(scheme(url).as_str(), "http" | "https")
}

/// A scalar as a message shows it.
fn shown(value: &Value) -> String {
    if value.is_number() || value.is_boolean() { value.to_string() } else { text(value).to_owned() }
}

struct Check<'a> {
    config: &'a Value,
    spec: u8,
    problems: Vec<Problem>,
}

const LONGEST_PATH: usize = 4095;

impl Check<'_> {
    fn each(&mut self, patterns: &[&str], mut rule: impl FnMut(&mut Entry<'_>)) {
        for (path, value) in patterns.iter().flat_map(|pattern| select(self.config, pattern)) {
            if self.problems.len() < MOST_PROBLEMS {
                rule(&mut Entry { path, value, spec: self.spec, problems: &mut self.problems });
            }
        }
    }

    /// The entries of these lists of one parent differ in this key, or in themselves if the key is empty.
    fn unique(&mut self, lists: &[&str], key: &str) {
        let mut observed = BTreeSet::new();
        self.each(lists, |entry| {
            let value = entry.at(key);
            // Partitions with the number 0 get the next free one.
            if !is_set(value) || *value == 0 {
                return;
            }
            let parent = entry.path.rsplit_once('.').map_or("", |(parent, _)| parent).to_owned();
            entry.must(
                observed.insert((parent, shown(value))),
                key,
                "is used twice; remove one of the entries",
            );
        });
    }

    fn below_links(&mut self) {
        let links = select(self.config, "storage.links[].path");
        let links: BTreeSet<_> = links.into_iter().map(|(_, path)| text(path)).collect();
        self.each(&NODES, |node| {
            let path = node.text("path");
            // Each beginning of a path is compared, which would take minutes for a very long one.
            if path.len() > LONGEST_PATH {
                return node.must(
                    false,
                    "path",
                    "is longer than the 4095 bytes that Linux allows; shorten it",
                );
            }
            let is_valid = !path.match_indices('/').any(|(end, _)| end > 0 && links.contains(&path[..end]));
            node.must(is_valid, "path", "leads through a link of this config; use the target of the link");
        });
    }
}

/// A mapping or an item of a list that is being checked.
struct Entry<'a> {
    path: String,
    value: &'a Value,
    spec: u8,
    problems: &'a mut Vec<Problem>,
}

impl<'a> Entry<'a> {
    fn at(&self, path: &str) -> &'a Value {
        path.split_terminator('.').fold(self.value, |value, key| &value[key])
    }

    fn text(&self, key: &str) -> &'a str {
        text(self.at(key))
    }

    fn must(&mut self, holds: bool, key: &str, remedy: &str) {
        if !holds {
            self.problems.push(Problem::new(join(&self.path, key), shown(self.at(key)), remedy));
        }
    }

    /// For URLs, which may contain a password.
    fn must_secretly(&mut self, holds: bool, key: &str, remedy: &str) {
        if !holds {
            self.problems.push(Problem::new(join(&self.path, key), "", remedy));
        }
    }

    fn requires(&mut self, key: &str) {
        self.must(is_set(self.at(key)), key, "is required");
    }

    fn requires_path(&mut self, key: &str) {
        let path = self.text(key);
        match clean_path(path) {
            None => self.must(false, key, "must be an absolute path"),
            Some(clean) => self.must(clean == path, key, &format!("must be written as {clean}")),
        }
    }
}
