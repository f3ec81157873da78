//! What the status says about CAs, certificates and the kubeconfig.

use api::hosted::CertificateStatus;
use api::reasons::cluster::{
    certificates_available as certificates, kubeconfig_secret_available as kubeconfig,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use reconcile::Condition;
use workload::keys::KubeconfigState;

use crate::resources::inventory::{self, Kind, Part};
use crate::situation::Situation;

pub(crate) fn kubeconfig(situation: &Situation<'_>) -> Condition {
    let name = situation.desired.names.secret("kubeconfig");
    if situation.kubeconfig == Some(KubeconfigState::NotOurs) {
        let message =
            format!("somebody else has created Secret {name}, so it is left alone; delete or rename it");
        return Condition::new(kubeconfig::TYPE, false, kubeconfig::NOT_OURS, message);
    }
    if situation.observed.secret(&name).is_some() {
        return Condition::new(kubeconfig::TYPE, true, kubeconfig::CREATED, "");
    }
    let message = "the kubeconfig Secret is created when the first replica is Ready";
    Condition::new(kubeconfig::TYPE, false, kubeconfig::NO_READY_REPLICAS, message)
}

pub(crate) fn certificates(situation: &Situation<'_>) -> Condition {
    let certificates = &situation.certificates;
    if let Some(problem) = &certificates.problem {
        return Condition::new(certificates::TYPE, false, problem.reason, problem.message.clone());
    }
    if certificates.digest.is_some() && certificates.missing.is_empty() {
        let message = certificates.expiring.clone().unwrap_or_default();
        return Condition::new(certificates::TYPE, true, certificates::CREATED, message);
    }
    Condition::new(certificates::TYPE, false, certificates::CREATING, "CAs are being generated")
}

pub(crate) fn expiries(situation: &Situation<'_>) -> Vec<CertificateStatus> {
    let observed = situation.observed;
    let secrets = inventory::needed(&situation.desired).filter(|item| item.kind == Kind::Secret);
    let mut names: Vec<_> = secrets.map(|item| (item.name, item.part == Part::Ca)).collect();
    names.sort();
    let status = |(secret, is_ca): (String, bool)| {
        let (_, not_after) = observed.secret(&secret)?.fact.validity?;
        Some(CertificateStatus { secret, not_after: Time(not_after), is_ca: is_ca.then_some(true) })
    };
    names.into_iter().filter_map(status).collect()
}
