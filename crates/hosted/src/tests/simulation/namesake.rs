//! The CAs that stay with kept PVCs, and the new cluster that follows a deleted one under its name (H-9).

use api::hosted::CertificateType;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use serde_json::json;

use super::database::Etcd;
use super::manager::Manager;
use super::story::{Budget, Event, Shape, Story};
use super::world::World;
use crate::certificates::kept_cas;
use crate::observed::Observed;
use crate::observed::facts::{Object, SecretFact};
use crate::observed::labels::CLUSTER_UID;
use crate::observed::names::ordinal;
use crate::resources::secrets::{KEEP_WITH_DATA, kept_entries};
use crate::tests::simulation;
use crate::tests::world::{exposed, named};

/// How the uid of the new cluster begins.
const NAMESAKE: &str = "namesake";
/// In place of a list of ordinals.
const ALL: &[i32] = &[];

fn secret_name(ca: CertificateType) -> String {
    format!("one-{}", ca.as_str())
}

/// A CA is known by its certificate, which also stands for the digests of its data.
pub fn ca_with(certificate: &str, other: &SecretFact) -> SecretFact {
    let digests = ["tls.crt", "tls.key"].into_iter().map(|key| (key.into(), certificate.into())).collect();
    SecretFact { certificate: Some(certificate.to_owned()), digests, ..other.clone() }
}

impl World {
    /// Gives the first CAs data that tells them apart.
    pub fn distinguish_cas(&mut self) {
        for ca in self.api.storage().cas() {
            let secret = self.api.secrets.iter_mut().find(|it| it.name == secret_name(ca)).unwrap();
            secret.fact = ca_with(secret.fact.certificate.as_ref().unwrap(), &secret.fact);
        }
    }

    fn certificate_of(&self, ca: CertificateType) -> Option<String> {
        self.api.secret(&secret_name(ca))?.fact.certificate.clone()
    }

    pub fn copy_cas(&mut self, observed: &Observed) {
        let entries = |ca| kept_entries(ca).map(|entry| (entry, self.certificate_of(ca).unwrap()));
        let digests = kept_cas::due(observed).unwrap().into_iter().flat_map(entries).collect();
        let owner = |uid: &String| OwnerReference { uid: uid.clone(), ..OwnerReference::default() };
        let owners = kept_cas::owners(observed).map(|it| owner(&it.uid)).collect();
        let name = kept_cas::name(observed).unwrap();
        let copy = named(observed, &name, SecretFact { digests, ..SecretFact::default() });
        self.api.secrets.retain(|it| it.name != name);
        self.api.secrets.push(Object { controller: None, cluster: None, owners, ..copy });
    }

    /// Takes a CA from the copy, or generates it.
    pub fn make_ca(&mut self, ca: CertificateType, observed: &Observed) {
        self.require(
            observed.metadata.uid.starts_with(NAMESAKE) && self.processes.is_empty(),
            "a CA is generated",
        );
        let certificate = if kept_cas::is_reused(observed, ca) {
            kept_cas::copy(observed).unwrap().fact.digests.get(&kept_entries(ca)[0]).unwrap().to_owned()
        } else {
            format!("generated-{}", self.number())
        };
        let validity = Some((self.api.now, self.after(3650 * 86_400)));
        let fact = ca_with(&certificate, &SecretFact { validity, ..SecretFact::default() });
        let mut secret = named(observed, &secret_name(ca), fact);
        secret.annotations.insert(KEEP_WITH_DATA.to_owned(), "true".to_owned());
        self.api.secrets.push(secret);
    }

    /// Deletes the cluster, and creates it again: on the kept PVCs, where it must serve the data with the same CAs, or
    /// empty, where it must have none of them.
    pub fn delete_and_create_again(&mut self) {
        let kept = self.choose::<&[i32]>("kept PVCs", &[ALL, ALL, ALL, &[0], &[2], &[0, 1], &[1, 2]]);
        let reuses = self.choose("reuse", &[true, true, false]);
        self.create_again(reuses.then_some(kept));
    }

    /// `kept` has the ordinals of the PVCs that the user keeps for the new cluster, if it reuses any.
    fn create_again(&mut self, kept: Option<&[i32]>) {
        let cas = self.api.storage().cas();
        let before: Vec<_> = cas.iter().map(|ca| self.certificate_of(*ca)).collect();
        // Halfway through a replacement, either set of CAs is right.
        let are_settled = self.user.former_ca.is_none();
        // A move takes the CAs along, and the cluster never adopts the outdated PVCs that it has left behind.
        let is_of_former = |uid: &String| *uid != self.api.metadata.uid;
        let are_left_by_move =
            self.api.claims.iter().all(|it| it.labels.get(CLUSTER_UID).is_some_and(is_of_former));
        self.delete_cluster();
        if self.violation.is_some() {
            return;
        }
        self.collect_garbage();
        let kept = kept.filter(|_| self.safety().has_durable_data);
        let reuses = kept.is_some();
        if let Some(kept) = kept {
            self.keep_only(kept);
            self.pass(150);
            self.require(self.processes.is_empty(), "the namesake takes the PVCs unasked");
            self.warnings.retain(|it| !it.starts_with("VolumesOfFormerCluster"));
            self.annotate("k0smotron.io/reuse-volumes", "true");
        } else {
            // The copy is still there, as if the garbage collector were slow.
            self.api.claims.clear();
            (self.etcd, self.acknowledged) = (Etcd::default(), 0);
        }
        let serves = self.eventually(|it| it.serves() && it.unfinished().is_empty());
        self.require(serves, "the namesake does not serve");
        for (ca, before) in cas.into_iter().zip(before).filter(|(_, before)| before.is_some()) {
            let is_same = self.certificate_of(ca) == before;
            self.require(is_same || !reuses || !are_settled || are_left_by_move, "kept data has lost a CA");
            self.require(!is_same || reuses, "an empty cluster has an old CA");
        }
    }

    /// Deletes the other PVCs, unless one of these has no voter's data. The user then accepts a recovery.
    fn keep_only(&mut self, ordinals: &[i32]) {
        let has_data = |kept: &i32| {
            self.voters()
                .any(|it| ordinal(&it.name) == Some(*kept) && it.started && self.volume_of(it).is_some())
        };
        if self.has_etcd() && ordinals.iter().all(has_data) && ordinals != ALL {
            self.api.claims.retain(|claim| ordinals.iter().any(|kept| claim.ordinal() == Some(*kept)));
            self.survival.is_desired = true;
        }
    }

    /// All that the cluster has owned goes. The new one has the last spec, without its mistakes and requests.
    fn collect_garbage(&mut self) {
        (self.budget, self.lowered_quota) = (Budget::Unlimited, None);
        self.happens(Event::NodesUp);
        let have_ended = self.eventually(|it| it.processes.is_empty());
        self.require(have_ended, "pods outlive their cluster");
        self.happens(Event::TakeBack);
        self.edit(&json!({"hibernate": null, "restore": null, "rollout": {"window": null}}));
        let Observed { now, mut metadata, spec, mut secrets, claims, mut restore, generation, .. } =
            self.api.clone();
        secrets.retain(|it| it.controller.is_none() || it.name == "one-encryption");
        (metadata.uid, metadata.annotations) = (format!("{NAMESAKE}-{}", self.number()), [].into());
        restore.jobs.clear();
        self.bucket.jobs.clear();
        self.applied.clear();
        let created = Some(now);
        self.api = exposed(Observed {
            now,
            metadata,
            generation,
            created,
            spec,
            secrets,
            claims,
            restore,
            ..Observed::default()
        });
        (self.manager, self.accepted_spec) = (Manager::default(), None);
        (self.user.restore, self.user.replaced_member) = (None, None);
        self.changed();
    }
}

#[test]
fn stories_that_end_with_a_deletion_keep_the_cas_with_the_data() {
    let first = simulation::setting("K0SMOTRON_SEED").unwrap_or_default() / 16;
    for story in (first..first + 12).map(|number| Story::of(number * 16 + 15)) {
        assert!(simulation::violation(&story, None).is_none(), "{}", simulation::explain(story, true));
    }
}

#[test]
fn h124_a_namesake_gets_its_data_from_any_of_the_pvcs_and_needs_a_recovery_only_without_a_quorum() {
    let cases: [(i32, &[i32], u32); 9] = [
        (3, ALL, 0),
        (3, &[2], 1),
        (3, &[0], 1),
        (3, &[1, 2], 0),
        (3, &[0, 1], 0),
        (5, &[3], 1),
        (5, &[0], 1),
        (5, &[1, 4], 1),
        (5, &[0, 2, 3], 0),
    ];
    let mut failures = Vec::new();
    // With the second seed, an API server is Ready before the manager has recorded the members.
    for (seed, (members, kept, recoveries)) in cases.into_iter().map(|it| (1, it)).chain([(1247, cases[3])]) {
        let shape = Shape { replicas: 1, members };
        let mut world = World::before(&Story { seed, shape, budget: Budget::Unlimited, events: Vec::new() });
        world.create_again(Some(kept));
        if world.violation.is_some() || world.survival.recoveries != recoveries {
            let found = world.violation.unwrap_or_default();
            failures
                .push(format!("{kept:?} of {members}: {} recoveries; {found}", world.survival.recoveries));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
