//! What the observation of a cluster means: everything that the operations speak of, derived once.

use std::collections::BTreeMap;

use api::hosted::CertificateType;
use api::reasons::cluster::control_plane_exposed::WAITING_FOR_ADDRESS;
use cluster_api::ValidationError;
use jiff::Timestamp;
use workload::keys::KubeconfigState;

use crate::certificates::{self, Certificates, of_go};
use crate::data_loss::loss::{self, Loss};
use crate::desired::{Desired, accepted, validation};
use crate::encryption::rotation;
use crate::endpoint::exposure::{Exposure, exposure, kubeconfig_server, other_addresses};
use crate::endpoint::facts::Endpoint;
use crate::endpoint::facts::routes::Port;
use crate::endpoint::published;
use crate::etcd::membership::{MemberStep, Membership};
use crate::hibernation;
use crate::observed::data_record::DataPhase;
use crate::observed::facts::{Object, ServiceFact};
use crate::observed::members_record::MembersRecord;
use crate::observed::{Observed, count};
use crate::ownership::owners;
use crate::preflight::mode::Mode;
use crate::preflight::permits::StatefulSetRole;
use crate::resources::config::{self, Discovered};
use crate::resources::script;
use crate::resources::template::{INPUTS, TRUSTED_CAS, Template};
use crate::restore::phases::Restore;
use crate::restore::request;
use crate::rollout::image_check::{self, ImageCheck};
use crate::rollout::plan::pods::NextRestart;
use crate::rollout::{config_repair, rollback, upgrade};
use crate::snapshot_gate::{self, HeldUpgrade};
use crate::storage::growth::{self, Growth};
use crate::storage::{claims, data_volume, space};
use crate::takeover::conversion::Conversion;

/// What the observation of a cluster means that is not being deleted.
pub struct Situation<'a> {
    pub observed: &'a Observed,
    pub desired: Desired<'a>,
    /// The Service, once it has an address.
    pub service: Option<&'a Object<ServiceFact>>,
    /// Where the API is reached.
    pub exposure: Exposure,
    /// The address that stays published until a pod serves the new one.
    pub(crate) outgoing: Option<Endpoint>,
    /// Former external addresses.
    pub former_addresses: Vec<String>,
    /// CAs and certificates.
    pub certificates: Certificates,
    /// The kubeconfig, once a replica was Ready and the address of the API is known.
    pub kubeconfig: Option<KubeconfigState>,
    /// The data is gone.
    pub loss: Option<Loss>,
    /// How far a restore or a final Snapshot is.
    pub restore: Restore,
    /// The next step for the encryption keys.
    pub(crate) rotation: encryption::Next,
    /// Why the version of the spec is not followed.
    pub blocked: Option<String>,
    /// A change waits, because the database would end with the pod.
    pub(crate) keeps_pod: bool,
    /// The trial of the image that the spec asks for.
    pub(crate) image_check: Option<ImageCheck>,
    /// The upgrade that waits for its Snapshot.
    pub(crate) held_upgrade: Option<HeldUpgrade>,
    /// The pod template of the control plane, once it can be built.
    pub template: Option<Template>,
    /// The pod template of etcd.
    pub etcd_template: Option<Template>,
    /// Pods get no new templates for now, whatever the spec says.
    pub templates_held_back: bool,
    /// Whether the control plane keeps a pod template of the Go implementation.
    pub conversion: Conversion,
    /// The config Secret that the pod template of the control plane refers to.
    pub config_secret: Option<String>,
    /// How many control plane pods there should be now.
    pub replicas: i32,
    /// The members of etcd.
    pub membership: Option<Membership>,
    /// The next change of etcd's members.
    pub(crate) member_step: MemberStep,
    /// Whether the cluster runs.
    pub(crate) mode: Mode,
    /// The next restart of a control plane pod.
    pub(crate) restart: NextRestart,
    /// The next restart of an etcd pod.
    pub(crate) etcd_restart: NextRestart,
    /// Volumes that grow, without those that may not.
    pub growths: Vec<Growth<'a>>,
    /// When pods restart so that their file systems grow, by their names.
    pub(crate) remounts: BTreeMap<String, Timestamp>,
    /// When the address may change by time alone.
    pub exposure_timer: Option<Timestamp>,
}

impl<'a> Situation<'a> {
    /// Derives the situation, or returns the errors of the spec.
    pub fn of(observed: &'a Observed) -> Result<Self, Vec<ValidationError>> {
        let desired = validation::desired(observed)?;
        let service = observed
            .service(&desired.service_name())
            .filter(|service| !service.deleting && !service.fact.cluster_ips.is_empty());
        let (exposure, exposure_timer) = match service {
            Some(service) => {
                exposure(&desired, service, &observed.nodes, observed.status.endpoint.as_ref(), observed.now)
            }
            None => (
                Exposure::Waiting(
                    WAITING_FOR_ADDRESS,
                    api::reasons::Phrase::ServiceIsBeingCreated.to_string(),
                ),
                None,
            ),
        };
        let former_addresses = former_addresses(observed, &exposure);
        let trusted = observed.control_plane.as_ref().and_then(|set| set.annotation(TRUSTED_CAS));
        let secret = |name: &str| observed.secret(name).cloned();
        let needs_former_cas =
            observed.has_run() && (!observed.metadata.starts_empty() || observed.sets().next().is_some());
        let mut certificates =
            certificates::check(&desired, &secret, needs_former_cas, trusted, observed.now);
        certificates.check_nats(observed);
        if request::keeps_down(observed) && !certificates.missing.is_empty() {
            // They come from the Snapshot.
            (certificates.missing, certificates.due) = (Vec::new(), Vec::new());
        }
        let blocked = upgrade::blocked(observed, &desired);
        let mut growths = growth::of(observed, &desired);
        // A quota may have been enough for some of the volumes.
        let remounts = space::restarts(observed).chain(growths.iter().flat_map(Growth::restarts)).collect();
        growths.retain(|growth| {
            !observed.refused_expansions.iter().any(|refused| growth.is_held_up_by(refused))
        });
        let mut situation = Self {
            observed,
            loss: loss::of(observed, &desired),
            restore: Restore::of(observed, &desired),
            rotation: rotation::next(observed, &desired),
            desired,
            service,
            exposure,
            outgoing: None,
            former_addresses,
            certificates,
            kubeconfig: None,
            blocked,
            keeps_pod: false,
            image_check: None,
            held_upgrade: None,
            template: None,
            etcd_template: None,
            templates_held_back: false,
            conversion: Conversion::Done,
            config_secret: None,
            replicas: observed.spec.effective_replicas(),
            membership: None,
            member_step: MemberStep::Nothing,
            mode: Mode::Running,
            restart: NextRestart::NONE,
            etcd_restart: NextRestart::NONE,
            growths,
            remounts,
            exposure_timer,
        };
        if let Err(error) = situation.choose_templates().and_then(|()| situation.hold_until_prepared()) {
            if observed.followed.is_current() {
                return Err(vec![error]);
            }
            situation.keep_templates();
        }
        if observed.data_phase() == DataPhase::Starting
            && let Some(template) = &mut situation.template
            && (hibernation::is_stopped(observed) || (template.is_new && rollback::is_rolled_back(template)))
        {
            script::add_hold(&situation.desired, &mut template.body);
        }
        situation.outgoing = situation.discovered().and_then(|next| published::former(observed, &next));
        situation.check_kubeconfig();
        situation.derive_membership();
        situation.mode = situation.derive_mode();
        situation.derive_replicas();
        situation.restart = situation.next_restart(StatefulSetRole::ControlPlane);
        situation.etcd_restart = situation.next_restart(StatefulSetRole::Etcd);
        Ok(situation)
    }

    /// Whether the spec has changed while pods get no new template.
    pub(crate) fn holds_address(observed: &'a Observed) -> bool {
        accepted::is_changing(observed)
            && Self::of(observed).is_ok_and(|situation| situation.templates_held_back)
    }

    /// Where the API is reached, if that is known.
    pub fn endpoint(&self) -> Option<&Endpoint> {
        match &self.exposure {
            Exposure::Known(endpoint) => Some(endpoint),
            Exposure::Waiting(..) => None,
        }
    }

    /// The address for kubeconfigs, tokens and Cluster API.
    pub(crate) fn published(&self) -> Option<&Endpoint> {
        self.outgoing.as_ref().or(self.endpoint())
    }

    /// What the k0s configuration needs to know of the Service, once it is known.
    pub(crate) fn discovered(&self) -> Option<Discovered<'_>> {
        let (endpoint, service) = (self.endpoint()?, self.service?);
        let spec = self.desired.spec;
        let ports = if self.desired.node_ports_are_chosen() {
            (service.fact.node_port(Port::Api)?, service.fact.node_port(Port::Konnectivity)?)
        } else {
            (spec.api_port(), spec.konnectivity_port())
        };
        let former_addresses = &self.former_addresses;
        let other_addresses =
            other_addresses(spec.service_type(), &service.fact, &self.observed.nodes, endpoint);
        let cluster_ips = &service.fact.cluster_ips;
        Some(Discovered { endpoint, cluster_ips, ports, former_addresses, other_addresses })
    }

    /// Digest of the credentials for a database of the user.
    pub fn source(&self) -> Option<&str> {
        self.observed.source.digest()
    }

    /// The record of etcd's members.
    pub fn record(&self) -> Option<&MembersRecord> {
        self.membership.as_ref()?.record.as_ref()
    }

    /// The record of etcd's members for restored PVCs, if it differs from the stored one.
    pub(crate) fn rebound_record(&self) -> Option<MembersRecord> {
        owners::rebound(self.observed, self.record()?)
    }

    /// The name of the config Secret that follows from the spec.
    pub(crate) fn config_name(&self, discovered: &Discovered<'_>) -> Result<String, ValidationError> {
        let more = self.source().unwrap_or_default().to_owned()
            + &config_repair::of(self.observed, &self.desired).unwrap_or_default();
        let hash = config::revision(&self.desired, discovered, Some(&*more).filter(|it| !it.is_empty()))?;
        Ok(self.desired.names.config_revision(&hash))
    }

    fn check_kubeconfig(&mut self) {
        let name = self.desired.names.secret("kubeconfig");
        let found = self.observed.secret(&name);
        let ca = self.desired.certificate_secret(CertificateType::Ca);
        let ca = self.observed.secret(&ca).and_then(|ca| ca.fact.certificate.clone());
        let (Some(endpoint), Some(ca)) = (self.published(), ca) else { return };
        if self.certificates.distrusted || (found.is_none() && self.observed.ready() == 0) {
            return;
        }
        let server = kubeconfig_server(&self.desired, endpoint);
        let state = of_go::kubeconfig(self.observed, self.certificates.digest.as_deref(), &server)
            .unwrap_or_else(|| {
                certificates::check_kubeconfig(&self.desired, found, &server, &ca, self.observed.now)
            });
        self.kubeconfig = Some(state);
    }

    fn derive_membership(&mut self) {
        if !self.desired.runs_etcd() {
            return;
        }
        let membership = Membership::of(self.observed, &self.desired);
        self.member_step = match membership.next() {
            MemberStep::AddLearner(pod) => claims::stranger_in_the_way(self.observed, &pod)
                .map_or(MemberStep::AddLearner(pod), MemberStep::Wait),
            ref step @ (MemberStep::Remove(ref member, _) | MemberStep::MoveLeader(ref member))
                if membership.disruption(step).is_some_and(|it| self.permit(it).is_err()) =>
            {
                MemberStep::Wait(format!(
                    "{} is not removed from etcd while another member runs on a deleted PVC, and that \
                     member can be replaced only while all others are Ready; if the data of {0} is corrupt, \
                     delete its PVC",
                    member.name
                ))
            }
            step => step,
        };
        // Until the API is back, the other volumes may be all that is left of the data (H-125).
        if self.observed.ready() == 0 && self.observed.restarts_from_survivor() {
            self.member_step = MemberStep::Wait(
                "the other members' volumes are kept until the API is available again".to_owned(),
            );
        }
        self.membership = Some(membership);
    }

    /// Whether the live StatefulSet of the control plane follows the current spec.
    pub(crate) fn control_plane_applied(&self) -> bool {
        let (Some(live), Some(template)) = (&self.observed.control_plane, &self.template) else {
            return false;
        };
        !template.is_new && live.annotation(INPUTS) == template.annotations.get(INPUTS).map(String::as_str)
    }

    /// Whether all control plane pods are Ready and have the template that follows from the spec.
    pub(crate) fn is_rolled_out(&self) -> bool {
        let pods = count(self.observed.pods.len());
        !self.templates_held_back
            && pods > 0
            && self.updated_replicas() == pods
            && self.observed.ready() == pods
    }

    /// How many control plane pods run the current revision.
    pub(crate) fn updated_replicas(&self) -> i32 {
        let Some(set) = &self.observed.control_plane else { return 0 };
        if !self.control_plane_applied() || !set.fact.current {
            return 0;
        }
        count(self.observed.pods.iter().filter(|pod| pod.fact.revision == set.fact.update_revision).count())
    }
}

/// Former external addresses, the newest first. Certificates stay valid for three of them (H-38).
fn former_addresses(observed: &Observed, exposure: &Exposure) -> Vec<String> {
    let mut former = observed.status.former_external_addresses.clone();
    if let (Exposure::Known(endpoint), Some(known)) = (exposure, &observed.status.external_address)
        && *known != endpoint.host
    {
        former.insert(0, known.clone());
        former.retain(|address| *address != endpoint.host);
    }
    former.truncate(3);
    former
}

impl Situation<'_> {
    /// If the chosen templates would begin such a change, chooses them again with its blocker. The image comes first, or
    /// the Snapshot would grow old while the image is missing.
    pub(crate) fn hold_until_prepared(&mut self) -> Result<(), ValidationError> {
        self.keeps_pod = data_volume::needs_new_pod(self.observed, self.template.as_ref());
        if self.keeps_pod {
            return self.choose_templates();
        }
        self.image_check =
            self.template.as_ref().and_then(|it| image_check::of(self.observed, &self.desired, it));
        if !self.image_is_unproven() {
            let chosen = [
                (StatefulSetRole::ControlPlane, self.template.as_ref()),
                (StatefulSetRole::Etcd, self.etcd_template.as_ref()),
            ];
            self.held_upgrade = snapshot_gate::upgrade(self.observed, chosen);
            if self.held_upgrade.is_none() {
                return Ok(());
            }
        }
        self.conversion = Conversion::Done;
        self.choose_templates()
    }
}
