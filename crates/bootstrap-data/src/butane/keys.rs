//! The keys of a Butane document, and their names in an Ignition config.

use Shape::{Boolean, Ignored, Integer, List, Mapping, Refused, Text};

/// What the value of a key is.
#[derive(Clone, Copy)]
pub(super) enum Shape {
    Text,
    Integer,
    Boolean,
    List(&'static Shape),
    Mapping(&'static [Key]),
    /// The key says nothing about the host.
    Ignored,
    /// Butane knows it and we do not; with the remedy.
    Refused(&'static str),
}

/// The name, the shape, and the first minor version of the Ignition specification that has it.
pub(super) type Key = (&'static str, Shape, u8);

const TEXTS: Shape = List(&Text);
const LOCAL: Shape =
    Refused("there are no local files in a cluster; use inline, or spec.files with contentFrom");
const LOCAL_UNIT: Shape = Refused("there are no local files in a cluster; use contents");
const ONLY_BUTANE: Shape = Refused(
    "is not supported; translate the document with `butane --raw`, and use its output as additionalConfig",
);

const VERIFICATION: Shape = Mapping(&[("hash", Text, 0)]);
const HEADERS: Shape = List(&Mapping(&[("name", Text, 0), ("value", Text, 0)]));
const OWNER: Shape = Mapping(&[("id", Integer, 0), ("name", Text, 0)]);

const CONTENTS: Shape = Mapping(&[
    ("source", Text, 0),
    ("inline", Text, 0),
    ("local", LOCAL, 0),
    ("compression", Text, 0),
    ("http_headers", HEADERS, 1),
    ("verification", VERIFICATION, 0),
]);

/// Another config or a certificate. In the first version it had fewer keys than the contents of a file.
const REFERENCE: Shape = Mapping(&[
    ("source", Text, 0),
    ("inline", Text, 1),
    ("local", LOCAL, 0),
    ("compression", Text, 1),
    ("http_headers", HEADERS, 1),
    ("verification", VERIFICATION, 0),
]);

const IGNITION: Shape = Mapping(&[
    ("config", Mapping(&[("merge", List(&REFERENCE), 0), ("replace", REFERENCE, 0)]), 0),
    ("timeouts", Mapping(&[("http_response_headers", Integer, 0), ("http_total", Integer, 0)]), 0),
    ("security", Mapping(&[("tls", Mapping(&[("certificate_authorities", List(&REFERENCE), 0)]), 0)]), 0),
    ("proxy", Mapping(&[("http_proxy", Text, 0), ("https_proxy", Text, 0), ("no_proxy", TEXTS, 0)]), 1),
]);

const PARTITION: Shape = Mapping(&[
    ("label", Text, 0),
    ("number", Integer, 0),
    ("size_mib", Integer, 0),
    ("start_mib", Integer, 0),
    ("type_guid", Text, 0),
    ("guid", Text, 0),
    ("wipe_partition_entry", Boolean, 0),
    ("should_exist", Boolean, 0),
    ("resize", Boolean, 2),
]);

const DISK: Shape =
    Mapping(&[("device", Text, 0), ("wipe_table", Boolean, 0), ("partitions", List(&PARTITION), 0)]);

const RAID: Shape = Mapping(&[
    ("name", Text, 0),
    ("level", Text, 0),
    ("devices", TEXTS, 0),
    ("spares", Integer, 0),
    ("options", TEXTS, 0),
]);

const FILESYSTEM: Shape = Mapping(&[
    ("device", Text, 0),
    ("format", Text, 0),
    ("path", Text, 0),
    ("wipe_filesystem", Boolean, 0),
    ("label", Text, 0),
    ("uuid", Text, 0),
    ("options", TEXTS, 0),
    ("mount_options", TEXTS, 1),
    ("with_mount_unit", Boolean, 1),
]);

const FILE: Shape = Mapping(&[
    ("path", Text, 0),
    ("overwrite", Boolean, 0),
    ("contents", CONTENTS, 0),
    ("append", List(&CONTENTS), 0),
    ("mode", Integer, 0),
    ("user", OWNER, 0),
    ("group", OWNER, 0),
]);

const DIRECTORY: Shape = Mapping(&[
    ("path", Text, 0),
    ("overwrite", Boolean, 0),
    ("mode", Integer, 0),
    ("user", OWNER, 0),
    ("group", OWNER, 0),
]);

const LINK: Shape = Mapping(&[
    ("path", Text, 0),
    ("overwrite", Boolean, 0),
    ("target", Text, 0),
    ("hard", Boolean, 0),
    ("user", OWNER, 0),
    ("group", OWNER, 0),
]);

const CLEVIS: Shape = Mapping(&[
    ("tang", List(&Mapping(&[("url", Text, 0), ("thumbprint", Text, 0), ("advertisement", Text, 4)])), 0),
    ("tpm2", Boolean, 0),
    ("threshold", Integer, 0),
    ("custom", Mapping(&[("pin", Text, 0), ("config", Text, 0), ("needs_network", Boolean, 0)]), 0),
]);

const LUKS: Shape = Mapping(&[
    ("name", Text, 0),
    ("device", Text, 0),
    ("key_file", CONTENTS, 0),
    ("label", Text, 0),
    ("uuid", Text, 0),
    ("options", TEXTS, 0),
    ("discard", Boolean, 4),
    ("open_options", TEXTS, 4),
    ("wipe_volume", Boolean, 0),
    ("clevis", CLEVIS, 0),
    ("cex", Mapping(&[("enabled", Boolean, 0)]), 5),
]);

const STORAGE: Shape = Mapping(&[
    ("disks", List(&DISK), 0),
    ("raid", List(&RAID), 0),
    ("filesystems", List(&FILESYSTEM), 0),
    ("files", List(&FILE), 0),
    ("directories", List(&DIRECTORY), 0),
    ("links", List(&LINK), 0),
    ("luks", List(&LUKS), 2),
    (
        "trees",
        Refused("there are no local files in a cluster; list each file in storage.files with inline"),
        0,
    ),
]);

const DROPIN: Shape = Mapping(&[("name", Text, 0), ("contents", Text, 0), ("contents_local", LOCAL_UNIT, 0)]);

const UNIT: Shape = Mapping(&[
    ("name", Text, 0),
    ("enabled", Boolean, 0),
    ("mask", Boolean, 0),
    ("contents", Text, 0),
    ("contents_local", LOCAL_UNIT, 0),
    ("dropins", List(&DROPIN), 0),
]);

const USER: Shape = Mapping(&[
    ("name", Text, 0),
    ("password_hash", Text, 0),
    ("ssh_authorized_keys", TEXTS, 0),
    (
        "ssh_authorized_keys_local",
        Refused("there are no local files in a cluster; use ssh_authorized_keys"),
        0,
    ),
    ("uid", Integer, 0),
    ("gecos", Text, 0),
    ("home_dir", Text, 0),
    ("no_create_home", Boolean, 0),
    ("primary_group", Text, 0),
    ("groups", TEXTS, 0),
    ("no_user_group", Boolean, 0),
    ("no_log_init", Boolean, 0),
    ("shell", Text, 0),
    ("should_exist", Boolean, 2),
    ("system", Boolean, 0),
]);

const GROUP: Shape = Mapping(&[
    ("name", Text, 0),
    ("gid", Integer, 0),
    ("password_hash", Text, 0),
    ("should_exist", Boolean, 2),
    ("system", Boolean, 0),
]);

pub(super) const DOCUMENT: Shape = Mapping(&[
    ("variant", Ignored, 0),
    ("version", Ignored, 0),
    ("ignition", IGNITION, 0),
    ("storage", STORAGE, 0),
    ("systemd", Mapping(&[("units", List(&UNIT), 0)]), 0),
    ("passwd", Mapping(&[("users", List(&USER), 0), ("groups", List(&GROUP), 0)]), 0),
    ("kernel_arguments", Mapping(&[("should_exist", TEXTS, 0), ("should_not_exist", TEXTS, 0)]), 3),
    ("boot_device", ONLY_BUTANE, 0),
    ("grub", ONLY_BUTANE, 0),
    // These two describe the MachineConfig that Butane makes for variant openshift.
    ("metadata", Ignored, 0),
    ("openshift", Refused("only the Machine Config Operator of OpenShift reads it; remove it"), 0),
]);

/// `size_mib` is `sizeMiB`, and all other keys are simply in camel case.
pub(super) fn in_ignition(key: &str) -> String {
    let mut words = key.split('_');
    let mut name = words.next().unwrap_or_default().to_owned();
    for word in words {
        let mut letters = if word == "mib" { "miB" } else { word }.chars();
        name.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        name.extend(letters);
    }
    name
}

/// The reverse, for a key or a path.
pub(super) fn in_butane(path: &str) -> String {
    let mut name = String::new();
    for letter in path.replace("MiB", "Mib").chars() {
        if letter.is_ascii_uppercase() {
            name.push('_');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name
}
