//! Which spec is followed: the user's, the last valid one (H-3), or the user's with the recorded address.

use api::HostedControlPlaneSpec;
use cluster_api::ValidationError;
use jiff::Timestamp;

use super::{accepted, followed, validation};
use crate::endpoint::routing;
use crate::observed::Observed;
use crate::takeover::recognition;

/// What must be known before the choice goes on. Each costs requests, so it is asked for only if it matters.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Need {
    RecordedSpec,
    /// A dry run of the objects that follow from the user's spec.
    Trial,
}

/// The answer to a need.
#[derive(Default)]
pub(crate) enum Answer<T> {
    #[default]
    NotAsked,
    Nothing,
    Found(T),
}

impl<T> Answer<T> {
    fn or_ask(&self, need: Need) -> Result<Option<&T>, Need> {
        match self {
            Self::NotAsked => Err(need),
            Self::Nothing => Ok(None),
            Self::Found(it) => Ok(Some(it)),
        }
    }
}

impl<T> From<Option<T>> for Answer<T> {
    fn from(found: Option<T>) -> Self {
        found.map_or(Self::Nothing, Self::Found)
    }
}

#[derive(Default)]
pub(crate) struct Choice {
    pub recorded: Answer<HostedControlPlaneSpec>,
    /// Why the API server refuses the spec if it does, and until when that answer counts.
    pub trial: Answer<(Option<ValidationError>, Timestamp)>,
    has_read_source: bool,
    /// The errors of the user's spec, which are too costly to find again after each answer.
    errors: Option<Vec<ValidationError>>,
}

impl Choice {
    pub fn begin(observed: &mut Observed) {
        if let Some(own) = followed::without_go_additions(observed) {
            (observed.spec, observed.errors) = own;
        }
    }

    /// The name of a Secret becomes a part of a URL, so that of an invalid spec is not used.
    pub fn may_read_source(&mut self, observed: &Observed) -> bool {
        self.has_read_source = observed.errors.is_empty();
        self.has_read_source
    }

    /// Follows the last valid spec if the user's has errors. Returns whether the data source must be read for it.
    pub fn fall_back(&mut self, observed: &mut Observed) -> Result<bool, Need> {
        if accepted::record_of(observed).is_none() || recognition::is_due(observed) {
            return Ok(false);
        }
        let mut errors = self.errors.get_or_insert_with(|| validation::errors(observed)).clone();
        if observed.spec.key_generation().is_some()
            && observed.keyring().is_none()
            && self.recorded()?.is_some_and(HostedControlPlaneSpec::own_encryption_flag)
        {
            let remedy = "cannot replace your own encryption-provider-config, because the manager lacks its keys; \
                 decrypt the Secrets and remove that API server flag first";
            errors.push(ValidationError::new("spec.secretsEncryption", "", remedy));
        }
        let mut retry = None;
        if errors.is_empty()
            && !accepted::is_recorded(observed)
            && let Some((refusal, until)) = self.trial.or_ask(Need::Trial)?
        {
            retry = Some(*until);
            errors.extend(refusal.clone());
        }
        if errors.is_empty() {
            return Ok(false);
        }
        let Some(recorded) = self.recorded()? else { return Ok(false) };
        let has_its_source = self.has_read_source && recorded.storage == observed.spec.storage;
        (observed.spec, observed.followed) = followed::last_valid(observed, recorded.clone(), errors, retry);
        Ok(!has_its_source)
    }

    /// Takes the address and the ports of the API from the recorded spec, for pods that get no new template. They keep
    /// their ports and certificates, so the Service must still lead to them.
    pub fn hold_address(&self, observed: &mut Observed) -> Result<(), Need> {
        if let Some(recorded) = self.recorded()? {
            followed::hold_address(observed, recorded.clone());
        }
        Ok(())
    }

    /// The recorded spec, if the cluster is about to move from its address to other routes.
    pub fn former_routes(&self, observed: &Observed) -> Result<Option<&HostedControlPlaneSpec>, Need> {
        if observed.spec.routing().is_none() || !accepted::is_changing(observed) {
            return Ok(None);
        }
        Ok(self.recorded()?.filter(|recorded| address(recorded) != address(&observed.spec)))
    }

    /// A running cluster keeps its recorded address until the new routes work.
    pub fn keep_working_routes(&self, observed: &mut Observed) -> Result<(), Need> {
        if let Some(former) = self.former_routes(observed)? {
            observed.routes.next = Some(Box::new(observed.spec.clone()));
            match routing::why_not_move(observed) {
                Some(_) => observed.spec = followed::with_address_of(&observed.spec, former.clone()),
                None => observed.routes.next = None,
            }
        }
        Ok(())
    }

    fn recorded(&self) -> Result<Option<&HostedControlPlaneSpec>, Need> {
        self.recorded.or_ask(Need::RecordedSpec)
    }
}

/// What workers know of the routes, and the kind of these.
fn address(spec: &HostedControlPlaneSpec) -> Option<(&str, &str, &str, u16)> {
    spec.routing().map(|routing| (routing.path, routing.api_host, routing.konnectivity_host, routing.port))
}
