//! The algorithms that are offered to hosts. None uses SHA-1 or CBC.

use russh::keys::ssh_key::EcdsaCurve;
use russh::keys::{Algorithm, HashAlg};
use russh::{AlgorithmKind, Preferred, cipher, kex};

/// The types of host keys. RSA is last, so that a host shows the key whose fingerprint is stored for it.
pub(super) static HOST_KEYS: [Algorithm; 6] = [
    Algorithm::Ed25519,
    Algorithm::Ecdsa { curve: EcdsaCurve::NistP256 },
    Algorithm::Ecdsa { curve: EcdsaCurve::NistP384 },
    Algorithm::Ecdsa { curve: EcdsaCurve::NistP521 },
    Algorithm::Rsa { hash: Some(HashAlg::Sha512) },
    Algorithm::Rsa { hash: Some(HashAlg::Sha256) },
];

/// Each of the other types, the common ones first: sshd penalises connections on which nobody logs in.
pub(super) fn other_host_keys() -> [&'static [Algorithm]; 4] {
    [1..2, 4..6, 2..3, 3..4].map(|range| &HOST_KEYS[range])
}

/// The algorithms of the library, and those to which FIPS profiles restrict a host.
pub(super) fn offered(host_keys: &'static [Algorithm]) -> Preferred {
    let mut all = Preferred { key: host_keys.into(), ..Preferred::DEFAULT };
    // Before the classic Diffie-Hellman groups, which cost a hundred times more.
    let at = all.kex.iter().position(|name| *name == kex::DH_GEX_SHA256).unwrap_or_default();
    all.kex
        .to_mut()
        .splice(at..at, [kex::ECDH_SHA2_NISTP256, kex::ECDH_SHA2_NISTP384, kex::ECDH_SHA2_NISTP521]);
    all.kex.to_mut().extend([kex::DH_G16_SHA512, kex::DH_G18_SHA512]);
    all.cipher.to_mut().push(cipher::AES_128_GCM);
    all
}

/// The remedy for a host that accepts none of `ours`.
pub(super) fn remedy(kind: &AlgorithmKind, ours: &[String]) -> String {
    let setting = match kind {
        AlgorithmKind::Kex => "KexAlgorithms",
        AlgorithmKind::Key => "HostKeyAlgorithms and HostKey",
        AlgorithmKind::Cipher => "Ciphers",
        AlgorithmKind::Mac => "MACs",
        AlgorithmKind::Compression => "Compression",
    };
    let is_extension = |name: &str| name.starts_with("ext-info-") || name.starts_with("kex-strict-");
    let names: Vec<_> = ours.iter().map(String::as_str).filter(|name| !is_extension(name)).collect();
    format!("{setting} in its sshd_config must allow one of {}", names.join(", "))
}
