//! The variants and versions of Butane, and the version of the Ignition specification that each of them stands for.

use serde_json::Value;

use super::{Problem, is_set, select};

/// A variant of Butane in one of its versions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Dialect {
    pub variant: &'static str,
    pub version: &'static str,
    /// The minor version of the Ignition specification 3.
    pub spec: u8,
}

const NEWEST_SPEC: u8 = 5;

/// The stable versions of Butane v0.24.
#[rustfmt::skip]
const VARIANTS: [(&str, &[(&str, u8)]); 5] = [
    ("fcos", &[("1.0.0", 0), ("1.1.0", 1), ("1.2.0", 2), ("1.3.0", 2), ("1.4.0", 3), ("1.5.0", 4), ("1.6.0", 5)]),
    ("flatcar", &[("1.0.0", 3), ("1.1.0", 4)]),
    ("r4e", &[("1.0.0", 3), ("1.1.0", 4)]),
    ("fiot", &[("1.0.0", 4)]),
    ("openshift", &[
        ("4.8.0", 2), ("4.9.0", 2), ("4.10.0", 2), ("4.11.0", 2), ("4.12.0", 2), ("4.13.0", 2),
        ("4.14.0", 4), ("4.15.0", 4), ("4.16.0", 4), ("4.17.0", 4), ("4.18.0", 4), ("4.19.0", 5),
    ]),
];

const EXPERIMENTAL: &str =
    "is experimental, and hosts refuse such a version as soon as their Ignition is updated";

impl Dialect {
    pub fn find(variant: &str, version: &str) -> Result<Self, Problem> {
        let Some((variant, versions)) = VARIANTS.into_iter().find(|(name, _)| *name == variant) else {
            let names = VARIANTS.map(|(name, _)| name).join(", ");
            return Err(Problem::new("variant", variant, format!("must be one of {names}")));
        };
        if let Some(&(version, spec)) = versions.iter().find(|(name, _)| *name == version) {
            return Ok(Self { variant, version, spec });
        }
        let why = if version.ends_with("-experimental") {
            EXPERIMENTAL.to_owned()
        } else {
            format!("is not a known version of Butane variant {variant}")
        };
        let names = versions.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
        Err(Problem::new("version", version, format!("{why}; use one of {names}")))
    }

    pub fn ignition_version(self) -> String {
        format!("3.{}.0", self.spec)
    }

    /// The first version of this variant that has the keys of this specification.
    pub fn first_with(self, spec: u8) -> Option<&'static str> {
        let (_, versions) = VARIANTS.into_iter().find(|(name, _)| *name == self.variant)?;
        versions.iter().find(|(_, own)| *own >= spec).map(|(name, _)| *name)
    }

    /// What Ignition knows, but this operating system cannot do.
    pub fn unsupported(self, config: &Value) -> Vec<Problem> {
        let patterns: &[&str] = match self.variant {
            "flatcar" => &["storage.luks[].clevis"],
            "r4e" | "fiot" => {
                &["kernelArguments", "storage.disks", "storage.filesystems", "storage.luks", "storage.raid"]
            }
            _ => &[],
        };
        let used = patterns.iter().flat_map(|pattern| select(config, pattern)).filter(|(_, it)| is_set(it));
        let remedy = format!("is not supported by variant {}; remove it", self.variant);
        used.map(|(path, _)| Problem::new(path, "", &remedy)).collect()
    }
}

/// The minor version of the `ignition.version` of a config.
pub(super) fn spec_of(version: &str) -> Result<u8, Problem> {
    (0..=NEWEST_SPEC).find(|spec| version == format!("3.{spec}.0")).ok_or_else(|| {
        let why = if version.ends_with("-experimental") { EXPERIMENTAL } else { "is not supported" };
        Problem::new("ignition.version", version, format!("{why}; use 3.0.0 to 3.{NEWEST_SPEC}.0"))
    })
}
