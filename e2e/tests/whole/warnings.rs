//! Healthy clusters get no warning event of ours (H-43). A scenario or a step that provokes some declares them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::StreamExt as _;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Event;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client, ResourceExt as _};
use reconcile::clock;

use crate::support::{TIMEOUT, TestRun, scenario};

type Names = &'static [&'static str];

/// In place of a list of reasons.
pub const ANY: Names = &[];

/// Scenarios that provoke warnings throughout: the name, namespaces besides those that begin with it, and the reasons.
const PROVOKING: &[(&str, Names, Names)] = &[
    // Advice about the scenario's settings.
    ("hosted-ranges", &[], &["RangesKept"]),
    // The deletion may meet a restart.
    ("defaults-machines", &[], &["CertificatesExpiring", "CleanUpFailed"]),
    ("hcp-topology", &[], &["NotationDiffers"]),
    ("notations", &[], &["KubeletDiffers", "NotationDiffers"]),
    ("rollouts", &[], &["CreatesFirst"]),
    ("topology", &[], &["ChangeRefused", "UpdateWarning"]),
    ("template-upgrades", &[], &["ChangeRefused", "UpdateWarning"]),
    ("old-etcd", &["default"], &["UpgradeBlocked"]),
    // Mistakes.
    ("private-images", &["default"], &["RolloutStalled"]),
    (
        "one-address",
        &["default"],
        &["TLSNotPassedThrough", "HostTaken", "RouteNotAccepted", "GatewayAPIMissing"],
    ),
    ("flux", &["default"], &["InvalidSpec"]),
    ("updates", &[], &["UpdateFailed"]),
    (
        "from-go",
        &["default", "go-machines"],
        &["PendingChange", "NotTakenOver", "ConversionDue", "EndpointPortMismatch"],
    ),
    ("typos", &[], ANY),
    ("catalogue", &[], ANY),
    ("catalogue-go", &["catalogue"], ANY),
    ("mistakes", &["strict", "memory", "volumes", "flag", "api-flag", "member-flag"], ANY),
    ("adoption", &[], ANY),
    ("static-adoption", &[], ANY),
    ("backups", &[], ANY),
    ("restores", &[], ANY),
    ("jobs", &[], ANY),
    ("security-encryption", &[], ANY),
    // Lost hosts, networks, volumes and objects.
    ("faults", &["killed", "behind"], ANY),
    ("operation", &[], ANY),
    ("killed-operation", &[], ANY),
    ("domains", &[], ANY),
    ("partitions", &[], ANY),
    ("repairs", &[], ANY),
    ("site", &[], ANY),
    ("health", &[], ANY),
    ("years", &[], ANY),
    ("expiry", &[], ANY),
    ("single-restore", &[], ANY),
    ("census-machines", &[], ANY),
    ("before-machines", &[], ANY),
    ("no-kubelets", &[], ANY),
    ("k0s-backup", &[], ANY),
    ("security-on-machines", &["security-machines"], ANY),
    ("virtual-address", &[], ANY),
    ("dead-worker", &[], ANY),
    ("sticky-endpoint", &[], ANY),
    ("hosting", &["default"], ANY),
    ("docker-provider", &["default"], ANY),
    ("conformance", &[""], ANY),
    ("empty-restart", &[], ANY),
    ("restore-by-hand", &[], ANY),
    ("snapshots", &[], ANY),
    ("drill", &[], ANY),
    ("overlaps", &[], ANY),
    ("soak", &[], ANY),
    ("soak-machines", &[], ANY),
];

/// A manager may report a fault that has just ended.
const AFTERMATH: SignedDuration = SignedDuration::from_secs(30);

/// Warnings that a step provokes.
struct Provoked {
    namespace: String,
    /// How the names of the objects begin.
    objects: String,
    reasons: Names,
    from: Timestamp,
    until: Option<Timestamp>,
}

#[derive(Default)]
struct State {
    /// By namespace, object, reason and message: whether it was provoked each time.
    observed: BTreeMap<[String; 4], (Timestamp, bool)>,
    provoked: Vec<Provoked>,
}

/// The warnings since the start. They are watched, because they are deleted with their namespace.
#[derive(Clone, Default)]
pub struct Warnings(Arc<Mutex<State>>);

/// While it exists, a step may cause its warnings.
#[must_use = "the warnings are expected only until this is dropped"]
pub struct Provocation(Warnings, usize);

impl Drop for Provocation {
    fn drop(&mut self) {
        self.0.0.lock().unwrap().provoked[self.1].until = Some(clock::now() + AFTERMATH);
    }
}

impl TestRun {
    /// Declares that the current step causes warnings about the objects in this namespace whose names begin with `objects`.
    pub fn provokes(&self, objects: &str, reasons: Names) -> Provocation {
        let (namespace, objects) = (self.namespace.clone(), objects.to_owned());
        let provoked = &mut self.warnings.0.lock().unwrap().provoked;
        provoked.push(Provoked { namespace, objects, reasons, from: clock::now(), until: None });
        Provocation(self.warnings.clone(), provoked.len() - 1)
    }
}

impl Warnings {
    pub async fn watch(client: &Client) -> Result<Self> {
        let which = watcher::Config::default().fields("type=Warning,reportingComponent=k0smotron");
        let mut events = watcher(Api::<Event>::all(client.clone()), which).default_backoff().boxed();
        // A kept test bed has those of former runs.
        let listed = async { while !matches!(events.next().await, Some(Ok(watcher::Event::InitDone))) {} };
        tokio::time::timeout(TIMEOUT, listed).await.context("cannot list events")?;
        let (this, began) = (Self::default(), clock::now());
        let state = Arc::downgrade(&this.0);
        tokio::spawn(async move {
            while let Some(next) = events.next().await
                && let Some(state) = state.upgrade()
            {
                if let Ok(watcher::Event::Apply(event) | watcher::Event::InitApply(event)) = next {
                    state.lock().unwrap().note(event, began);
                }
            }
        });
        Ok(this)
    }
}

impl State {
    fn note(&mut self, event: Event, began: Timestamp) {
        let repeated = event.series.as_ref().and_then(|it| it.last_observed_time.as_ref());
        let at = repeated.or(event.event_time.as_ref()).map_or_else(clock::now, |it| it.0);
        if at < began {
            return;
        }
        let namespace = event.namespace().unwrap_or_default();
        let [kind, name, reason, message] =
            [event.involved_object.kind, event.involved_object.name, event.reason, event.message]
                .map(Option::unwrap_or_default);
        let has_reason = |reasons: Names| reasons.is_empty() || reasons.contains(&&*reason);
        let by_scenario = PROVOKING.iter().any(|(own, others, reasons)| {
            scenario().split(',').any(|it| it == *own)
                && others.iter().chain([own]).any(|it| namespace.starts_with(it))
                && has_reason(reasons)
        });
        let by_step = self.provoked.iter().any(|it| {
            it.namespace == namespace
                && name.starts_with(&it.objects)
                && has_reason(it.reasons)
                && (it.from..it.until.unwrap_or(Timestamp::MAX)).contains(&at)
        });
        let known =
            self.observed.entry([namespace, format!("{kind} {name}"), reason, message]).or_insert((at, true));
        if known.1 {
            *known = (at, by_scenario || by_step);
        }
    }
}

pub async fn none_is_unprovoked(run: &TestRun) -> Result<()> {
    // The last ones may still be on their way.
    tokio::time::sleep(Duration::from_secs(2)).await;
    let observed = run.warnings.0.lock().unwrap().observed.clone();
    let (provoked, others): (Vec<_>, Vec<_>) =
        observed.iter().partition(|(_, (_, is_provoked))| *is_provoked);
    let line = |([namespace, object, reason, message], (at, _)): (&[String; 4], &(Timestamp, bool))| {
        format!("{at:.0} {namespace}: {object}: {reason}: {message}")
    };
    let mut lines: Vec<_> = others.into_iter().map(line).collect();
    lines.sort();
    ensure!(lines.is_empty(), "warnings that no scenario has declared:\n{}", lines.join("\n"));
    let must_see_some = ["", "hosted"].contains(&&*scenario());
    ensure!(!must_see_some || !provoked.is_empty(), "the watch has missed the warnings that were provoked");
    run.log(&format!("no warning besides the {} that were provoked", provoked.len()));
    Ok(())
}
