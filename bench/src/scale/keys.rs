//! Measures how much CPU time the private keys of a cluster cost, because that is most of its creation.

use anyhow::{Context as _, Result};
use jiff::Timestamp;

use crate::table::as_f64;
use crate::usage::Usage;

/// How often the keys are generated. The time for an RSA key varies, because it is found by trial.
const TIMES: usize = 20;

/// Number of certificates that the CA of etcd issues: server, peer, and clients for the API server and for the
/// manager.
const ETCD_CERTIFICATES: usize = 4;

/// CPU seconds for the keys of one cluster.
#[derive(Clone, Copy, Debug)]
pub struct Keys {
    /// With kine: the CAs of the cluster and of the front proxy, and the key for service account tokens.
    pub kine: f64,
    /// With etcd: the same, the CA of etcd and its certificates, whose keys have the type of the CA.
    pub etcd: f64,
}

/// Generates the keys with the code that the manager uses, and measures the time.
pub fn cost() -> Result<Keys> {
    let pid = i32::try_from(std::process::id()).context("a process id")?;
    let now = Timestamp::UNIX_EPOCH;
    let start = Usage::of(pid)?.cpu;
    for _ in 0..TIMES {
        pki::generate_ca(pki::CaKind::Cluster, pki::KeyKind::EcdsaP256, now)?;
        pki::generate_ca(pki::CaKind::FrontProxy, pki::KeyKind::EcdsaP256, now)?;
        pki::generate_service_account()?;
    }
    let middle = Usage::of(pid)?.cpu;
    for _ in 0..TIMES {
        let etcd = pki::Ca::from_pair(&pki::generate_ca(pki::CaKind::Etcd, pki::KeyKind::EcdsaP256, now)?)?;
        for _ in 0..ETCD_CERTIFICATES {
            etcd.issue(&pki::operator_etcd_client(), now)?;
        }
    }
    let kine = (middle - start) / as_f64(TIMES);
    Ok(Keys { kine, etcd: kine + (Usage::of(pid)?.cpu - middle) / as_f64(TIMES) })
}
