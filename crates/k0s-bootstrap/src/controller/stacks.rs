//! A controller that starts on an existing database holds its stacks until k0s has written them (K0S-30).

use api::K0sConfigSpec;
use bootstrap_data::{File, Permissions, quote_posix};
use k0s::{Stacks, Storage, names};

use crate::host::parts::Parts;
use crate::host::setup::Ours;

/// Adds the script, unless the database is sure to be new: a first controller has the least room in its user data.
/// Returns its path, because it must run with each start of k0s.
pub fn add(
    ours: &mut Ours,
    parts: &Parts<'_>,
    spec: &K0sConfigSpec,
    joins_or_restores: bool,
) -> anyhow::Result<Option<String>> {
    let config = spec.cluster_config()?;
    let is_known = k0s::config_file(&parts.words).is_none();
    // Without the arguments, because `--single` hides where the data is.
    if !joins_or_restores && is_known && Storage::of::<&str>(&config, &[]) != Storage::Shared {
        return Ok(None);
    }
    let stacks = Stacks {
        version: parts.version.as_ref(),
        arguments: &parts.words,
        network_provider: is_known.then(|| config.network_provider()),
        own_etcd: Storage::of(&config, &parts.words) == Storage::OwnEtcd,
    };
    let data_dir = k0s::data_dir(&parts.words).trim_end_matches('/');
    let hold = stacks.hold(&quote_posix(data_dir), &quote_posix(&names::binary(parts.install_dir)));
    let path = format!("{data_dir}/k0smotron-hold-stacks.sh");
    // Whoever has started the script would wait for the watchers to close its output.
    ours.files.push(File::new(
        &*path,
        Permissions::PRIVATE,
        format!("exec < /dev/null > /dev/null 2>&1\n{hold}"),
    ));
    Ok(Some(path))
}
