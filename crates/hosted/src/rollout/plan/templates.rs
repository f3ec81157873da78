//! The pod templates of both StatefulSets.

use cluster_api::ValidationError;

use crate::hibernation;
use crate::observed::facts::config_secret;
use crate::preflight::permits::{Disruption, StatefulSetRole, Urgency};
use crate::resources::etcd::{self, minor};
use crate::resources::template::{Candidate, ENDPOINT, INPUTS, Template};
use crate::resources::{control_plane, customise, etcd_quota, inputs};
use crate::rollout::image_check::State;
use crate::rollout::{config_repair, images, rollback, surge, upgrade};
use crate::situation::Situation;
use crate::storage::{lists, space};
use crate::takeover::conversion::{self, Conversion};

impl Situation<'_> {
    pub(crate) fn choose_templates(&mut self) -> Result<(), ValidationError> {
        self.desired.without_watch_cache =
            lists::need_the_database(self.observed) && !self.keeps_watch_cache();
        let held_back =
            self.permit(Disruption::NewTemplate(StatefulSetRole::ControlPlane, Urgency::Routine)).is_err();
        if let Some(endpoint) = self
            .discovered()
            .filter(|_| !held_back && self.observed.metadata.go.is_some())
            .map(|it| it.digest())
        {
            self.conversion = conversion::of_control_plane(self.observed, &self.desired, &endpoint);
        }
        self.templates_held_back = held_back || matches!(self.conversion, Conversion::NeedsConsent(_));
        let trusted_cas = self.certificates.digest.clone().unwrap_or_default();
        let live = self.observed.control_plane.as_ref();
        let chosen = match self.discovered().filter(|_| self.conversion == Conversion::Done) {
            Some(discovered) => {
                let name = self.config_name(&discovered)?;
                let body = control_plane::template(&self.desired, &discovered, &name);
                let candidate = Candidate {
                    inputs: inputs::control_plane(&self.desired, self.source()),
                    endpoint: discovered.digest(),
                    has_both_families: self.has_both_families(),
                    trusted_cas: trusted_cas.clone(),
                    network: Some(self.desired.config.network().to_string()),
                    data_source: hibernation::data_source(self.observed),
                    body: images::recorded(customise::template(
                        &self.desired,
                        customise::CONTROL_PLANE,
                        body,
                    )?),
                    held_back,
                };
                config_repair::choose(self.observed, &self.desired, StatefulSetRole::ControlPlane, candidate)
                    .map(|template| template.still_moving(live, &self.observed.pods))
                    .map(|template| {
                        rollback::guard(self.observed, StatefulSetRole::ControlPlane, template, held_back)
                    })
                    .map(|template| surge::with_check(self.observed, template))
            }
            None => live.map(Template::of),
        };
        self.config_secret = chosen.as_ref().and_then(|template| config_secret(&template.body["spec"]));
        self.templates_held_back |= chosen.as_ref().is_some_and(rollback::is_rolled_back);
        self.template = chosen;
        self.choose_etcd_template(trusted_cas)
    }

    /// Whether the pods keep a stored template whose config Secret has the watch cache on. That Secret must keep its name, so
    /// that it can be written again (H-28).
    fn keeps_watch_cache(&self) -> bool {
        let Some((set, discovered)) = self.observed.control_plane.as_ref().zip(self.discovered()) else {
            return false;
        };
        set.fact.replicas > 0
            && set.annotation(INPUTS) == Some(&inputs::control_plane(&self.desired, self.source()))
            && set.annotation(ENDPOINT) == Some(&discovered.digest())
            && self.config_name(&discovered).ok() == config_secret(&set.fact.template()["spec"])
    }

    fn choose_etcd_template(&mut self, trusted_cas: String) -> Result<(), ValidationError> {
        let held_back =
            self.permit(Disruption::NewTemplate(StatefulSetRole::Etcd, self.etcd_urgency())).is_err();
        if conversion::etcd_stays(self.observed, &self.desired) {
            self.etcd_template = self.observed.etcd.as_ref().map(Template::of);
        } else if self.desired.runs_etcd() {
            let (inputs, mut body) = (inputs::etcd(&self.desired), etcd::template(&self.desired));
            let former =
                self.observed.etcd.as_ref().and_then(|set| rollback::proven_image(self.observed, set));
            if (former.as_deref().and_then(minor), minor(&self.desired.etcd_image))
                == (Some((3, 5)), Some((3, 6)))
            {
                etcd::snapshot_early(&mut body);
            }
            if space::fits_quota(self.observed) {
                etcd_quota::fit(&mut body);
            }
            let candidate = Candidate {
                inputs,
                endpoint: String::new(),
                has_both_families: None,
                trusted_cas,
                network: None,
                data_source: None,
                body: images::recorded(customise::template(&self.desired, customise::ETCD, body)?),
                held_back,
            };
            self.etcd_template =
                config_repair::choose(self.observed, &self.desired, StatefulSetRole::Etcd, candidate)
                    .map(|template| upgrade::with_way_back(self.observed, template))
                    .map(|template| {
                        rollback::guard(self.observed, StatefulSetRole::Etcd, template, held_back)
                    });
        }
        Ok(())
    }

    /// For a patch in the last valid spec that has stopped fitting, for example with a new release. Certificates and the
    /// members of etcd are maintained all the same.
    pub(crate) fn keep_templates(&mut self) {
        self.templates_held_back = true;
        self.template = self.observed.control_plane.as_ref().map(Template::of);
        self.etcd_template = self.observed.etcd.as_ref().map(Template::of);
        self.config_secret =
            self.template.as_ref().and_then(|template| config_secret(&template.body["spec"]));
    }

    /// Whether the load balancer has addresses in both IP families, if that is worth a restart.
    fn has_both_families(&self) -> Option<bool> {
        let spec = self.desired.spec;
        let is_used = spec.pinned_address().is_none() && spec.routing().is_none();
        self.service.filter(|_| is_used && !self.desired.loses_data_with_its_pod())?.fact.has_both_families()
    }
}

impl Situation<'_> {
    pub(crate) fn image_is_unproven(&self) -> bool {
        self.image_check.as_ref().is_some_and(|check| check.state != State::Over)
    }
}
