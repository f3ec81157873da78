//! Which SSH host keys are accepted.

use std::collections::BTreeSet;
use std::fmt;

use api::remote_machine::LONGEST_ADDRESS;
use aws_lc_rs::hmac;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use russh::keys::{HashAlg, PublicKey};

use crate::hop::Hop;

/// Which host keys are accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trust {
    /// The host keys with one of these fingerprints (`SHA256:...`).
    Only(BTreeSet<String>),
    /// All, because the user wants it so (`hostKeyPolicy: Insecure`).
    Any,
}

impl Trust {
    pub(super) fn accepts(&self, fingerprint: &str) -> bool {
        match self {
            Self::Only(known) => known.contains(fingerprint),
            Self::Any => true,
        }
    }
}

/// Why the host keys of the spec cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostKeysError(String);

impl fmt::Display for HostKeysError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The fingerprints that `hostKeys` and the known-hosts lines of `hostKeysRef` allow for this host.
pub fn pins(
    keys: &[String],
    known_hosts: Option<&str>,
    address: &str,
    port: u16,
) -> Result<BTreeSet<String>, HostKeysError> {
    pins_of(Hop::Host, keys, known_hosts, address, port)
}

/// Like `pins`, with errors that name the fields of this hop.
pub(crate) fn pins_of(
    hop: Hop,
    keys: &[String],
    known_hosts: Option<&str>,
    address: &str,
    port: u16,
) -> Result<BTreeSet<String>, HostKeysError> {
    let spec = hop.path();
    if address.len() > LONGEST_ADDRESS {
        return Err(HostKeysError(format!(
            "{spec}.address has {} characters; no host name has more than {LONGEST_ADDRESS}",
            address.len()
        )));
    }
    let mut allowed = BTreeSet::new();
    for (index, key) in keys.iter().enumerate() {
        allowed.extend(pasted(key, address, port).ok_or_else(|| {
            HostKeysError(format!(
                "{spec}.hostKeys[{index}] is neither a fingerprint (SHA256:...), a public key line (ssh-ed25519 AAAA...) nor the \
                 output of ssh-keyscan or ssh-keygen -l"
            ))
        })?);
    }
    let mut revoked = BTreeSet::new();
    let lines = known_hosts.unwrap_or_default().replace("\r\n", "\n");
    for (index, line) in lines.split(['\r', '\n']).enumerate() {
        let mut words = line.split_whitespace().peekable();
        let list = if words.next_if_eq(&"@revoked").is_some() { &mut revoked } else { &mut allowed };
        let (Some(hosts), Some(algorithm), Some(key)) = (words.next(), words.next(), words.next()) else {
            continue;
        };
        // Comments are skipped, and so are lines with another marker: host certificates are not supported.
        if hosts.starts_with('#') || hosts.starts_with('@') || !names(hosts, address, port) {
            continue;
        }
        let parsed = PublicKey::from_openssh(&format!("{algorithm} {key}")).map_err(|_| {
            HostKeysError(format!(
                "line {} of the known-hosts Secret has a key that cannot be read",
                index + 1
            ))
        })?;
        list.insert(fingerprint(&parsed));
    }
    let which = if allowed.is_empty() { "" } else { " that is not revoked" };
    allowed.retain(|key| !revoked.contains(key));
    if allowed.is_empty() {
        let place = if known_hosts.is_some() { "hostKeysRef" } else { "hostKeys" };
        return Err(HostKeysError(format!(
            "{spec}.{place} has no key for {}{which}; add the output of \"ssh-keyscan -p {port} {address}\" after comparing it with the keys on the host",
            in_known_hosts(address, port)
        )));
    }
    Ok(allowed)
}

/// The fingerprints in one entry of `hostKeys`; `None` if it has none. A scan of one host counts whatever name it used,
/// because the entry is in that host's spec.
fn pasted(entry: &str, address: &str, port: u16) -> Option<Vec<String>> {
    let lines = entry.trim_start_matches('\u{feff}').split(['\r', '\n']).map(str::trim);
    let revoked = lines.clone().filter_map(|it| host_and_fingerprint(it.strip_prefix("@revoked")?));
    let revoked: BTreeSet<_> = revoked.map(|(_, key)| key).collect();
    let lines: Vec<_> =
        lines.filter(|it| !it.starts_with(['#', '@'])).filter_map(host_and_fingerprint).collect();
    let first = lines.first()?.0;
    let is_of_one_host = lines.iter().all(|(host, _)| *host == first);
    let own = lines
        .into_iter()
        .filter(|(host, _)| is_of_one_host || host.is_none_or(|it| names(it, address, port)));
    Some(own.map(|(_, key)| key).filter(|key| !revoked.contains(key)).collect())
}

fn host_and_fingerprint(line: &str) -> Option<(Option<&str>, String)> {
    let words: Vec<_> = line.split_whitespace().take(4).collect();
    let key =
        |at: usize| Some(fingerprint(&PublicKey::from_openssh(&words.get(at..at + 2)?.join(" ")).ok()?));
    let hash = |at: usize| {
        Some(words.get(at).filter(|it| it.starts_with("SHA256:"))?.trim_end_matches(['=', '.']).to_owned())
    };
    let alone = key(0).or_else(|| hash(0)).map(|it| (None, it));
    // ssh-keyscan and `ssh-keygen -lF` begin with the host. `ssh-keygen -l` has it, or a comment, after the fingerprint.
    let after_host = || Some((words.first().copied(), key(1).or_else(|| hash(2))?));
    alone.or_else(after_host).or_else(|| Some((words.get(2).copied(), hash(1)?)))
}

pub(super) fn fingerprint(key: &PublicKey) -> String {
    key.fingerprint(HashAlg::Sha256).to_string()
}

/// A host as known-hosts files name it.
fn in_known_hosts(address: &str, port: u16) -> String {
    if port == 22 { address.to_owned() } else { format!("[{address}]:{port}") }
}

/// Whether the first word of a known-hosts line means this host.
fn names(hosts: &str, address: &str, port: u16) -> bool {
    let desired = in_known_hosts(address, port);
    if let Some(hashed) = hosts.strip_prefix("|1|") {
        let Some((salt, hash)) = hashed.split_once('|') else { return false };
        let (Ok(salt), Ok(hash)) = (STANDARD.decode(salt), STANDARD.decode(hash)) else { return false };
        // The format prescribes SHA-1. It only hides the names of hosts.
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, &salt);
        return hmac::sign(&key, desired.as_bytes()).as_ref() == hash;
    }
    let mut found = false;
    for pattern in hosts.split(',') {
        match pattern.strip_prefix('!') {
            Some(not) if glob(not, &desired) => return false,
            Some(_) => {}
            None => found |= glob(pattern, &desired),
        }
    }
    found
}

/// `*` is any text, `?` any character. If the rest of the pattern does not fit, only the last `*` is tried with a
/// longer text, because a longer text for an earlier one would only leave less for the rest. So a hostile pattern
/// cannot take exponential time.
fn glob(pattern: &str, text: &str) -> bool {
    let (pattern, text): (Vec<char>, Vec<char>) = (pattern.chars().collect(), text.chars().collect());
    let (mut at, mut observed) = (0, 0);
    // The place after the last `*` in the pattern, and the place in the text where the rest has to fit.
    let mut star: Option<(usize, usize)> = None;
    while observed < text.len() {
        match pattern.get(at) {
            Some('*') => {
                at += 1;
                star = Some((at, observed));
            }
            Some(letter) if *letter == '?' || letter.eq_ignore_ascii_case(&text[observed]) => {
                at += 1;
                observed += 1;
            }
            _ => {
                let Some((behind, from)) = star else { return false };
                star = Some((behind, from + 1));
                (at, observed) = (behind, from + 1);
            }
        }
    }
    pattern[at..].iter().all(|letter| *letter == '*')
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJdD7y3aLq454yWBdwLWbieU1ebz9/cu7/QEXn9OIeZJ";

    #[test]
    fn a_public_key_and_its_fingerprint_mean_the_same_key() {
        let by_line = pins(&[KEY.into()], None, "h", 22).unwrap();
        let fingerprint = by_line.first().unwrap().clone();
        assert!(fingerprint.starts_with("SHA256:"));
        assert_eq!(pins(&[fingerprint], None, "h", 22).unwrap(), by_line);
    }

    #[test]
    fn the_output_of_openssh_can_be_pasted() {
        let (plain, other) = (pins(&[KEY.into()], None, "h", 22).unwrap(), KEY.replace("IeZJ", "IeZK"));
        let hash = plain.first().unwrap();
        for entry in [
            format!("[alias]:2222 {KEY}"),
            format!("# h:22 SSH-2.0-OpenSSH_9.2\r\nh\t{KEY} \r\n"),
            format!("neighbour {other}\nh {KEY}"),
            format!("h {other}\nh {KEY}\n@revoked * {other}"),
            format!("256 {hash} root@h (ED25519)"),
            format!("256 SHA256:other neighbour (RSA)\n256 {hash} h (ED25519)"),
            format!("# Host h found: line 1\nh ED25519 {hash}"),
            format!(" {hash}. "),
            format!("{KEY} SHA256:comment"),
        ] {
            assert_eq!(pins(std::slice::from_ref(&entry), None, "h", 22).unwrap(), plain, "{entry}");
        }
        assert_eq!(pins(&[], Some(&format!("# h\rh {KEY}\r")), "h", 22).unwrap(), plain);
        for marker in ["#", "@revoked", "@cert-authority h"] {
            assert!(pins(&[format!("{marker} {KEY}")], None, "h", 22).is_err(), "{marker}");
        }
    }

    #[test]
    fn known_hosts_lines_count_for_their_host_and_port_only() {
        let lines = format!("# a comment\nother {KEY}\n[10.0.0.1]:2222,10.0.0.2 {KEY}\n");
        assert!(pins(&[], Some(&lines), "10.0.0.1", 2222).is_ok());
        assert!(pins(&[], Some(&lines), "10.0.0.2", 22).is_ok());
        let error = pins(&[], Some(&lines), "10.0.0.1", 22).unwrap_err().to_string();
        assert!(error.contains("10.0.0.1"), "{error}");
        assert!(pins(&[], Some(&format!("*.lab,!b.lab {KEY}")), "a.lab", 22).is_ok());
        assert!(pins(&[], Some(&format!("*.lab,!b.lab {KEY}")), "b.lab", 22).is_err());
    }

    #[test]
    fn a_revoked_key_is_refused_wherever_else_it_is_listed() {
        let lines = format!("@revoked *.lab {KEY}\n* {KEY}\n");
        let error = pins(&[KEY.into()], Some(&lines), "a.lab", 22).unwrap_err().to_string();
        assert!(error.contains("no key for a.lab that is not revoked"), "{error}");
        assert!(pins(&[], Some(&lines), "elsewhere", 22).is_ok());
        assert!(pins(&[], Some(&format!("@cert-authority * {KEY}")), "a.lab", 22).is_err());
    }

    #[test]
    fn patterns_mean_the_same_as_for_ssh() {
        for (pattern, text, matches) in [
            ("*", "", true),
            ("", "a", false),
            ("a*", "a", true),
            ("?", "", false),
            ("*.LAB", "a.b.lab", true),
            ("*.lab", "a.lab.x", false),
            ("a?c*e", "abcde", true),
            ("*ab*ab", "abab", true),
            ("*ab*ab", "ab", false),
            ("**a", "ba", true),
        ] {
            assert_eq!(glob(pattern, text), matches, "{pattern} {text}");
        }
    }

    /// This takes far less than a second. Trying all combinations would not end in our lifetime.
    #[test]
    fn a_hostile_pattern_costs_no_time() {
        let address = "a".repeat(LONGEST_ADDRESS);
        let started = std::time::Instant::now();
        for pattern in [format!("{}b", "*a".repeat(100)), format!("*{}b", "a".repeat(120)), "?*".repeat(250)]
        {
            let lines = format!("{pattern} {KEY}\n").repeat(100);
            assert_eq!(pins(&[], Some(&lines), &address, 22).is_ok(), pattern.ends_with('*'));
        }
        assert!(started.elapsed() < std::time::Duration::from_secs(30));
        let error = pins(&[], Some(KEY), &"a".repeat(1 << 20), 22).unwrap_err().to_string();
        assert!(error.starts_with("spec.address has 1048576 characters"), "{error}");
    }

    #[test]
    fn a_hashed_host_name_is_recognised() {
        // What "ssh-keygen -H" makes of a line for "localhost".
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, b"01234567890123456789");
        let hash = STANDARD.encode(hmac::sign(&key, b"localhost").as_ref());
        let line = format!("|1|{}|{hash} {KEY}", STANDARD.encode(b"01234567890123456789"));
        assert!(pins(&[], Some(&line), "localhost", 22).is_ok());
        assert!(pins(&[], Some(&line), "elsewhere", 22).is_err());
    }

    #[test]
    fn an_unreadable_key_is_named_by_its_place() {
        let error = pins(&[KEY.into(), "nonsense".into()], None, "h", 22).unwrap_err().to_string();
        assert!(error.contains("spec.hostKeys[1]"), "{error}");
    }
}
