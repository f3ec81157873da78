//! The first controller of a restore fills its database before k0s first starts (I-31).

use anyhow::{Context as _, bail};
use api::records::founder::{CA, ETCD, PASSPHRASE, PROXY, SHA256, SQLITE, STORAGE, URL};
use bootstrap_data::{Command, File, Permissions, Phase, Step, quote_posix};
use k0s::names;
use reconcile::Key;

use super::observe::Observed;
use crate::host::Hosts;
use crate::host::content::{self, Data};
use crate::host::parts::Parts;
use crate::host::setup::Ours;

/// What the control plane has handed over; `None` if this controller restores nothing.
pub async fn source(hosts: &Hosts, observed: &Observed) -> anyhow::Result<Option<Data>> {
    let Some(name) = &observed.restores_from else { return Ok(None) };
    let key = Key::new(&*observed.host.config.namespace, name);
    let data = content::secret(&hosts.client, &key).await?;
    data.with_context(|| format!("Secret {key} with the data to restore is missing; delete this Machine"))
        .map(Some)
}

/// The restore follows the guard against a second cluster, which passes on a host that has data. URL and passphrase are
/// files, so that they show in no log or process list.
pub fn add(mut ours: Ours, parts: &Parts<'_>, source: Option<Data>) -> anyhow::Result<Ours> {
    let Some(source) = source else { return Ok(ours) };
    let text = |key: &str| {
        let value = source.get(key).and_then(|it| std::str::from_utf8(it.expose()).ok());
        value
            .with_context(|| format!("the Secret with the data to restore has no {key}; delete this Machine"))
    };
    let data_dir = k0s::data_dir(&parts.words).trim_end_matches('/');
    let dir = format!("{data_dir}/k0smotron-restore");
    let (target, unpack) = match text(STORAGE)? {
        ETCD => ("etcd/member", unpack_etcd(parts)),
        SQLITE => ("db/state.db", "mv work/plain \"$target.new\"".to_owned()),
        other => bail!("cannot restore the storage {other:?}; upgrade the bootstrap provider"),
    };
    let trust = if text(CA)?.is_empty() { "" } else { "cacert = ca.crt\n" };
    // As in a Job, the proxy of the store overrides the host's variables.
    let proxy = match text(PROXY).unwrap_or_default() {
        "" => String::new(),
        url => format!("proxy = {url:?}\nnoproxy = \"\"\n{}", trust.replace("cacert", "proxy-cacert")),
    };
    let options = format!("url = {:?}\n{trust}{proxy}", text(URL)?);
    let files = [("curlrc", &*options), ("passphrase", text(PASSPHRASE)?), ("ca.crt", text(CA)?)];
    for (name, content) in files.into_iter().filter(|(_, content)| !content.is_empty()) {
        ours.files.push(File::new(format!("{dir}/{name}"), Permissions::PRIVATE, content.to_owned()));
    }
    let script = script(&dir, &format!("{data_dir}/{target}"), text(SHA256)?, &unpack);
    ours.start.insert(0, Step { phase: Phase::Download, command: Command::Script(script) });
    Ok(ours)
}

/// `k0s restore` takes the peer address from the configuration in the archive, so that must be this host's own.
fn unpack_etcd(parts: &Parts<'_>) -> String {
    let flags = k0s::flags(&parts.words);
    let given = flags.iter().rfind(|flag| matches!(flag.name, "--config" | "-c")).and_then(|flag| flag.value);
    let config = given.map_or_else(|| names::rendered_config_path(parts.spec.working_dir), str::to_owned);
    let (config, k0s) = (quote_posix(&config), quote_posix(&names::binary(parts.install_dir)));
    format!(
        r#"mv work/plain work/etcd-snapshot.db
cp {config} work/k0s.yaml
tar -C work -czf work/archive.tar.gz etcd-snapshot.db k0s.yaml
rm work/etcd-snapshot.db
TMPDIR="$PWD/work" {k0s} restore --data-dir "$PWD/work/data" --config-out work/unused.yaml work/archive.tar.gz
mv work/data/etcd/member "$target.new""#
    )
}

/// The database appears by one rename, and the file `restored` tells a repeated run that it is ours.
fn script(dir: &str, target: &str, sha256: &str, unpack: &str) -> String {
    let [dir, target, sha256] = [dir, target, sha256].map(quote_posix);
    let decrypt = snapshot_format::OPENSSL_ARGUMENTS;
    format!(
        r#"(
set -e
umask 077
fail() {{ echo "cannot restore the Snapshot: $1" >&2; exit 1; }}
target={target}
cd {dir}
trap 'rm -rf work' EXIT
if [ -e "$target" ]; then
[ "$(cat restored 2>/dev/null)" = {sha256} ] || fail "$target exists; run k0s reset on this host"
else
for tool in curl openssl sha256sum tar gzip; do
  command -v $tool >/dev/null || fail "$tool is missing; install it in preK0sCommands"
done
rm -rf work "$target.new"
mkdir -p work "$(dirname "$target")"
curl -gfsS --retry 5 --connect-timeout 30 --speed-time 60 -K curlrc -o work/copy ||
  fail 'this host must reach the store within 24 hours and before a session token ends; after that, delete its Machine'
[ "$(sha256sum <work/copy | cut -c1-64)" = {sha256} ] || fail 'the download has a wrong checksum'
openssl {decrypt} -pass file:passphrase -in work/copy -out work/plain
rm work/copy
{unpack}
echo {sha256} >restored
sync
mv "$target.new" "$target"
fi
rm -f curlrc passphrase ca.crt
)
[ $? -eq 0 ] || exit 1"#
    )
}

#[cfg(test)]
mod tests;
