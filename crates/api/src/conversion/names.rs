//! The names of fields in texts for users of v1beta1.

use crate::kinds::{Kind, Version};

/// A path, message or description about a kind, with the names that its fields have in this version. A path may begin
/// anywhere between the root of the object and the part in which the field has moved.
pub fn with_names_of(version: Version, kind: &Kind, text: &str) -> String {
    if version == Version::V1Beta2 {
        return text.to_owned();
    }
    let words = text.split_inclusive(|c: char| !c.is_ascii_alphanumeric() && c != '.');
    words.map(|word| renamed(kind, word).unwrap_or_else(|| word.to_owned())).collect()
}

fn renamed(kind: &Kind, word: &str) -> Option<String> {
    kind.former.iter().find_map(|(place, part)| {
        part.moves().iter().find_map(|(old, new)| {
            let (before, after) = word.split_once(new)?;
            let is_in_place = format!(".{place}.").ends_with(&format!(".{before}"));
            let is_whole = !after.starts_with(|c: char| c.is_ascii_alphanumeric());
            (is_in_place && is_whole).then(|| format!("{before}{old}{after}"))
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_names_of_moved_fields_are_replaced() {
        let in_v1beta1 = |kind, text| with_names_of(Version::V1Beta1, Kind::named(kind).unwrap(), text);
        assert_eq!(
            in_v1beta1(
                "Cluster",
                "spec.controlPlaneFlags[1]: set `storage.etcd.image` or storage.kine.dataSourceURL."
            ),
            "spec.controllerPlaneFlags[1]: set `etcd.image` or kineDataSourceURL."
        );
        assert_eq!(
            in_v1beta1("K0sControlPlane", "k0sConfigSpec.preK0sCommands"),
            "k0sConfigSpec.preStartCommands"
        );
        for same in
            ["spec.k0sConfig.spec.storage.etcd", "storage.etcdImage", "mystorage.etcd", "preK0sCommands"]
        {
            assert_eq!(in_v1beta1("Cluster", same), same);
        }
    }
}
