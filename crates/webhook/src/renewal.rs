//! What is done next for a self-signed certificate (P-17). All replicas decide alike, and each write is guarded by the
//! version that was read.

use std::time::Duration;

use jiff::Timestamp;

use crate::certificate::Certificate;

/// The time that all API servers get to notice a new CA bundle.
const SPREAD: Duration = Duration::from_mins(1);
/// For so long other certificates stay in the bundles: a replica may still serve the former one, and during a rollout the
/// pods of an installation with cert-manager serve theirs.
const OVERLAP: Duration = Duration::from_mins(10);

/// The certificates of a CA bundle, in DER.
pub type Bundle = Vec<Vec<u8>>;

pub struct Facts<'a> {
    /// The certificates in the Secret, as far as they are valid.
    pub current: Option<&'a Certificate>,
    pub next: Option<&'a Certificate>,
    /// The one that this process serves.
    pub served: Option<&'a Certificate>,
    pub bundles: Vec<&'a Bundle>,
    /// For how long all bundles have been seen to contain the certificates of the Secret.
    pub trusted_for: Duration,
    pub lifetime: Duration,
    pub now: Timestamp,
}

#[derive(Debug, PartialEq)]
pub enum Step<'a> {
    /// Write a Secret with a new certificate.
    Begin,
    /// Write a Secret with this certificate and a new one as the next.
    Prepare(&'a Certificate),
    /// Write a Secret with only this certificate.
    Promote(&'a Certificate),
    /// Add the certificates of the Secret to the bundles.
    Publish,
    /// Remove all others from the bundles.
    Tidy,
    /// Decide again after this time, or when something changes.
    Wait(Duration),
}

impl<'a> Facts<'a> {
    pub fn ours(&self) -> impl Iterator<Item = &'a Certificate> + use<'a> {
        self.current.into_iter().chain(self.next)
    }

    pub fn is_trusted(&self, certificate: &Certificate) -> bool {
        self.bundles.iter().all(|bundle| bundle.iter().any(|der| der == certificate.der()))
    }

    /// The next step:
    ///
    /// 1. The Secret has no valid certificate: make one. If somebody has deleted it, the former one is replaced in the
    ///    usual way, so that no request fails.
    /// 2. A bundle lacks a certificate of the Secret: add that.
    /// 3. The next certificate has been trusted for a while: serve it.
    /// 4. Two thirds of the lifetime are over: make the next one.
    /// 5. The bundles have other certificates that nobody serves any more: remove those.
    pub fn decide(&self) -> Step<'a> {
        let Some(current) = self.current else {
            return match (self.next, self.served.filter(|served| self.now < served.not_after)) {
                (Some(next), _) => Step::Promote(next),
                (None, Some(served)) => Step::Prepare(served),
                (None, None) => Step::Begin,
            };
        };
        if !self.ours().all(|certificate| self.is_trusted(certificate)) {
            return Step::Publish;
        }
        let left_of =
            |time: Duration, share| time.min(self.lifetime / share).saturating_sub(self.trusted_for);
        if let Some(next) = self.next {
            return wait_or(left_of(SPREAD, 10), Step::Promote(next));
        }
        let valid_for = Duration::try_from(current.not_after.duration_since(self.now)).unwrap_or_default();
        let until_renewal = valid_for.saturating_sub(self.lifetime / 3);
        if until_renewal.is_zero() || self.bundles.iter().all(|bundle| bundle.len() == 1) {
            return wait_or(until_renewal, Step::Prepare(current));
        }
        wait_or(left_of(OVERLAP, 5).min(until_renewal), Step::Tidy)
    }
}

fn wait_or(time: Duration, step: Step) -> Step {
    if time.is_zero() { step } else { Step::Wait(time) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Service;

    const YEAR: Duration = Duration::from_hours(8760);
    const NOW: Timestamp = Timestamp::constant(1_800_000_000, 0);

    fn generate() -> Certificate {
        Certificate::generate(&Service { namespace: "n".into(), name: "s".into() }, NOW, YEAR).unwrap()
    }

    fn facts<'a>(current: &'a Certificate, bundles: &[&'a Bundle]) -> Facts<'a> {
        let (current, bundles) = (Some(current), bundles.to_vec());
        Facts {
            current,
            next: None,
            served: current,
            bundles,
            trusted_for: Duration::ZERO,
            lifetime: YEAR,
            now: NOW,
        }
    }

    #[test]
    fn p_17_the_next_certificate_is_served_only_when_all_have_trusted_it_for_a_minute() {
        let (old, new) = (generate(), generate());
        let (one, both) = (vec![old.der().to_vec()], vec![old.der().to_vec(), new.der().to_vec()]);
        assert_eq!(facts(&old, &[&one]).decide(), Step::Wait(YEAR * 2 / 3));
        assert_eq!(Facts { now: NOW + YEAR * 2 / 3, ..facts(&old, &[&one]) }.decide(), Step::Prepare(&old));
        let with_next =
            |bundles, trusted_for| Facts { next: Some(&new), trusted_for, ..facts(&old, bundles) }.decide();
        let (some, all) = ([&both, &one], [&both, &both]);
        assert_eq!(with_next(&some, YEAR), Step::Publish);
        assert_eq!(with_next(&all, SPREAD / 2), Step::Wait(SPREAD / 2));
        assert_eq!(with_next(&all, SPREAD), Step::Promote(&new));
        assert_eq!(facts(&new, &all).decide(), Step::Wait(OVERLAP));
        assert_eq!(Facts { trusted_for: OVERLAP, ..facts(&new, &all) }.decide(), Step::Tidy);
    }

    #[test]
    fn a_certificate_whose_secret_is_deleted_stays_until_the_next_one_is_trusted() {
        let served = generate();
        let without_secret = || Facts { current: None, ..facts(&served, &[]) };
        assert_eq!(without_secret().decide(), Step::Prepare(&served));
        assert_eq!(Facts { now: NOW + YEAR, ..without_secret() }.decide(), Step::Begin);
        assert_eq!(Facts { served: None, ..without_secret() }.decide(), Step::Begin);
    }

    #[test]
    fn a_certificate_for_another_service_or_with_another_key_is_not_used() {
        let (one, other) = (generate(), generate());
        let parse = |key: &Certificate, name: &str| {
            Certificate::parse(
                &one.pem,
                &key.key_pem,
                &Service { namespace: "n".into(), name: name.into() },
                NOW,
            )
            .is_ok()
        };
        assert_eq!([parse(&one, "s"), parse(&one, "t"), parse(&other, "s")], [true, false, false]);
    }
}
