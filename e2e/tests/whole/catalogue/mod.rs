//! Ordinary faults on real k0s, from `faults.yaml`. Each must turn a condition red, be the first cause that `describe`
//! names, look as the manual shows it, and end by the remedy that was printed.
//!
//! Scenario `catalogue`. It runs alone. `K0SMOTRON_ONLY` selects faults, or the clusters `shop`, `trio`, `demo`, `yard`
//! and `metal`. The condition must change within two minutes. Where a change should be taken back, a new pod must be
//! scheduled within three, without a repair. After the remedy, `describe` must have no finding, and every Machine must
//! run a new pod whose log can be read; without Machines, the scheduler must judge a new pod. A failure does not end
//! the run, and a cluster that does not recover is replaced.
//!
//! Scenario `catalogue-go`: the faults of hosted clusters under the Go manager. It prints for how many a condition is
//! not green after two minutes, and for how many a condition names the cause. It fails only if a fault cannot be
//! caused.

mod subject;
mod table;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures::future::join_all;

use crate::from_go::Go;
use crate::support::manual::ensure_printed;
use crate::support::{TIMEOUT, TestRun};
use subject::{Alarms, Subject};
use table::{Fault, Group};

pub const NAME: &str = "catalogue";
pub const WITH_GO: &str = "catalogue-go";

const MANUAL: &str = "../docs/recover/troubleshooting.md";
/// The time from a fault until it is reported.
const TO_REPORT: Duration = Duration::from_mins(2);
/// The time from a fault until the cluster works without a repair, where it should.
const TO_HEAL: Duration = Duration::from_mins(3);
/// The time for a report to take its lasting form, as when a change is taken back.
const TO_SETTLE: Duration = Duration::from_mins(1);
/// Each look starts kubectl, which competes with the clusters for CPU.
const PAUSE: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, PartialEq)]
enum Manager {
    Ours,
    Go,
}

/// What became of one fault. The times count from its cause; that of `works` from its remedy.
#[derive(Default)]
struct Outcome {
    fault: String,
    not_green: Option<Duration>,
    named: Option<Duration>,
    unrepaired: Option<Duration>,
    works: Option<Duration>,
    failures: Vec<String>,
}

impl Outcome {
    fn note<T>(&mut self, run: &TestRun, result: Result<T>) -> Option<T> {
        let failure = match result {
            Ok(value) => return Some(value),
            Err(error) => format!("{}: {error:#}", self.fault),
        };
        run.log(&format!("failed: {failure}"));
        self.failures.push(failure);
        None
    }
}

pub async fn faults_are_named_and_their_remedies_work(run: &TestRun) -> Result<()> {
    ensure!(run.bed.k0s.genuine(), "the catalogue needs real k0s; set K0S_BINARY");
    let outcomes = suffer_all(run, &table::selected()?, Manager::Ours).await;
    let failures: Vec<_> = outcomes.into_iter().flat_map(|it| it.failures).collect();
    ensure!(failures.is_empty(), "{}", failures.join("\n\n"));
    Ok(())
}

/// It fails only if a fault could not be caused. What Go's conditions say is measured, and not judged.
pub async fn counts_what_go_reports(run: &TestRun) -> Result<()> {
    let mut groups = table::selected()?;
    groups.retain(|it| !it.on_machines);
    let go = Go::given()?;
    if !go.is_installed(run).await? {
        go.install(run).await?;
    }
    let outcomes = suffer_all(run, &groups, Manager::Go).await;
    let count = |has: fn(&Outcome) -> bool| outcomes.iter().filter(|it| has(it)).count();
    run.log(&format!(
        "of {} faults of hosted clusters, the Go manager has a condition that is not green for {}, and names the cause of {}",
        count(|it| it.failures.is_empty()),
        count(|it| it.not_green.is_some()),
        count(|it| it.named.is_some()),
    ));
    let failures: Vec<_> = outcomes.into_iter().flat_map(|it| it.failures).collect();
    ensure!(failures.is_empty(), "{}", failures.join("\n\n"));
    Ok(())
}

async fn suffer_all(run: &TestRun, groups: &[Group], manager: Manager) -> Vec<Outcome> {
    let tracks: BTreeSet<_> = groups.iter().map(|it| it.track).collect();
    let each = tracks.into_iter().map(async |track| {
        let mut outcomes = Vec::new();
        for group in groups.iter().filter(|it| it.track == track) {
            outcomes.extend(Box::pin(suffer_in_turn(run, group, manager)).await);
        }
        outcomes
    });
    let outcomes: Vec<_> = join_all(each).await.into_iter().flatten().collect();
    let row = |fault: &str, [a, b, c, d]: [String; 4], result: &str| {
        format!("\n{fault:28}{a:>10}{b:>8}{c:>12}{d:>8}  {result}")
    };
    let rows = outcomes.iter().map(|it| {
        let seconds = |time: Option<Duration>| time.map_or("-".into(), |it| it.as_secs().to_string());
        let times = [it.not_green, it.named, it.unrepaired, it.works].map(seconds);
        row(&it.fault, times, if it.failures.is_empty() { "" } else { "FAILED" })
    });
    let header = row("fault", ["not green", "named", "unrepaired", "works"].map(Into::into), "");
    run.log(&format!(
        "seconds from the cause, and for `works` from the remedy:{header}{}",
        rows.collect::<String>()
    ));
    outcomes
}

/// A cluster that does not recover is replaced for the next fault.
async fn suffer_in_turn(run: &TestRun, group: &Group, manager: Manager) -> Vec<Outcome> {
    let (mut outcomes, mut kept) = (Vec::new(), None);
    for fault in &group.faults {
        let mut outcome = Outcome { fault: fault.name.clone(), ..Outcome::default() };
        let subject = match kept.take() {
            Some(subject) => Ok(subject),
            None => Box::pin(created(run, group, manager)).await,
        };
        if let Some(subject) = outcome.note(run, subject) {
            let is_shared = group.create.is_some();
            let is_fit = match manager {
                Manager::Ours => Box::pin(suffer(run, &subject, fault, &mut outcome)).await.map(|()| true),
                Manager::Go => Box::pin(suffer_under_go(run, &subject, fault, is_shared, &mut outcome)).await,
            };
            if outcome.note(run, is_fit) == Some(true) && is_shared {
                kept = Some(subject);
            } else {
                subject.remove().await;
            }
        }
        outcomes.push(outcome);
    }
    if let Some(subject) = kept {
        subject.remove().await;
    }
    outcomes
}

async fn created(run: &TestRun, group: &Group, manager: Manager) -> Result<Subject> {
    let subject = Subject::prepare(run, group).await?;
    let Some(create) = &group.create else { return Ok(subject) };
    let healthy = async {
        subject.types(&format!("{create}\nworks"), 2 * TIMEOUT).await?;
        until_quiet(&subject, manager).await
    };
    if let Err(error) = healthy.await {
        run.log(&subject.describe().await.unwrap_or_default());
        subject.remove().await;
        return Err(error.context("the healthy cluster does not come up"));
    }
    run.log(&format!("{} works", group.cluster));
    Ok(subject)
}

/// Returns what was not green before, and the time.
async fn cause(run: &TestRun, subject: &Subject, fault: &Fault) -> Result<(Alarms, Instant)> {
    let before = subject.alarms().await?;
    subject.types(&fault.cause, TIMEOUT).await?;
    run.log(&format!("{} is caused", fault.name));
    Ok((before, Instant::now()))
}

/// An error means that the cluster is not fit for the next fault. Other failures are in `outcome`.
async fn suffer(run: &TestRun, subject: &Subject, fault: &Fault, outcome: &mut Outcome) -> Result<()> {
    let (before, began) = cause(run, subject, fault).await?;
    let named = until_named(subject, fault, &before, began, outcome).await;
    // A cause may be named early, and get its remedy only when it has lasted.
    let rest = TO_REPORT.saturating_sub(began.elapsed());
    let limit = outcome.note(run, named).map_or(Duration::ZERO, |()| rest.max(TO_SETTLE));
    if let Some(commands) = &fault.unrepaired {
        let ended = subject.types(commands, TO_HEAL.saturating_sub(began.elapsed())).await;
        outcome.unrepaired = outcome.note(run, ended).map(|()| began.elapsed());
    }
    let shown = within(limit, async || as_in_the_manual(fault, subject.describe().await?)).await;
    if let Some(shown) = outcome.note(run, shown) {
        run.log(&format!("{}: describe shows:\n{}", fault.name, shown.trim_end()));
    }
    if let Err(error) = Box::pin(repair(subject, fault, Manager::Ours, outcome)).await {
        return Err(error.context(format!("after the remedy:\n{}", subject.describe().await?)));
    }
    run.log(&format!("{} is repaired", fault.name));
    Ok(())
}

/// Returns whether the cluster is fit for the next fault. The remedies are ours, and need not suit Go.
async fn suffer_under_go(
    run: &TestRun,
    subject: &Subject,
    fault: &Fault,
    is_shared: bool,
    outcome: &mut Outcome,
) -> Result<bool> {
    let (before, began) = cause(run, subject, fault).await?;
    let alarms = watch_go(subject, fault, &before, began, outcome).await?;
    run.log(&format!("{}: these conditions are not green: {alarms:#?}", fault.name));
    if !is_shared {
        return Ok(false);
    }
    let repaired = Box::pin(repair(subject, fault, Manager::Go, outcome)).await;
    Ok(repaired.inspect_err(|error| run.log(&format!("{}: {error:#}", fault.name))).is_ok())
}

async fn repair(subject: &Subject, fault: &Fault, manager: Manager, outcome: &mut Outcome) -> Result<()> {
    // Under Go only the next fault matters, and a new cluster takes no longer than this.
    let (began, limit) = (Instant::now(), if manager == Manager::Go { 3 * TO_SETTLE / 2 } else { TIMEOUT });
    subject.types(&format!("{}\nworks", fault.remedy), limit).await?;
    outcome.works = Some(began.elapsed());
    until_quiet(subject, manager).await?;
    let Some(commands) = &fault.afterwards else { return Ok(()) };
    subject.types(commands, TIMEOUT).await?;
    until_quiet(subject, manager).await
}

async fn new_alarms(subject: &Subject, before: &Alarms) -> Result<Alarms> {
    let mut alarms = subject.alarms().await?;
    alarms.retain(|key, _| !before.contains_key(key));
    Ok(alarms)
}

async fn until_named(
    subject: &Subject,
    fault: &Fault,
    before: &Alarms,
    began: Instant,
    outcome: &mut Outcome,
) -> Result<()> {
    within(TO_REPORT, async || {
        let shown = subject.describe().await?;
        let why = first_finding(&shown).and_then(|it| Some(it.split_once("next: ")?.0.to_owned()));
        ensure!(
            why.is_some_and(|it| it.contains(&fault.names)),
            "describe does not name {:?} first:\n{shown}",
            fault.names
        );
        Ok(())
    })
    .await?;
    outcome.named = Some(began.elapsed());
    let is_red = async || {
        ensure!(!new_alarms(subject, before).await?.is_empty(), "all conditions are as green as before");
        Ok(())
    };
    within(TO_REPORT.saturating_sub(began.elapsed()), is_red).await?;
    outcome.not_green = Some(began.elapsed());
    ensure!(began.elapsed() <= TO_REPORT, "it was reported after {:.0?}", began.elapsed());
    Ok(())
}

/// A condition counts if it names the cause, or if it is still not green at the end.
async fn watch_go(
    subject: &Subject,
    fault: &Fault,
    before: &Alarms,
    began: Instant,
    outcome: &mut Outcome,
) -> Result<Alarms> {
    loop {
        let alarms = new_alarms(subject, before).await?;
        outcome.not_green = outcome.not_green.or(Some(began.elapsed())).filter(|_| !alarms.is_empty());
        if alarms.iter().any(|(key, message)| key.contains(&fault.names) || message.contains(&fault.names)) {
            outcome.named = Some(began.elapsed());
        }
        if outcome.named.is_some() || began.elapsed() > TO_REPORT {
            return Ok(alarms);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

fn as_in_the_manual(fault: &Fault, shown: String) -> Result<String> {
    let check = || {
        let first = first_finding(&shown).context("there is no finding")?;
        for part in [&fault.names, &fault.advises] {
            ensure!(first.contains(part), "the first finding does not say {part:?}");
        }
        ensure_printed(&std::path::absolute(MANUAL)?.to_string_lossy(), &fault.heading, &first)
    };
    check().with_context(|| format!("describe shows:\n{shown}"))?;
    Ok(shown)
}

/// The reason and the indented lines below it, without the branches of the tree.
fn first_finding(shown: &str) -> Option<String> {
    fn bare(line: &str) -> &str {
        line.trim_start_matches([' ', '│'])
    }
    let depth = |line: &str| line.chars().count() - bare(line).chars().count();
    let lines: Vec<_> = shown.lines().collect();
    let at = lines.iter().position(|line| bare(line).starts_with("why: "))?;
    let reason = lines[at.checked_sub(1)?];
    let below = lines[at..].iter().take_while(|line| depth(line) > depth(reason));
    Some([&reason].into_iter().chain(below).flat_map(|line| [bare(line), "\n"]).collect())
}

/// Until `describe` has nothing to say. Go's conditions need some time to follow its pods.
async fn until_quiet(subject: &Subject, manager: Manager) -> Result<()> {
    if manager == Manager::Go {
        tokio::time::sleep(TO_SETTLE / 3).await;
        return Ok(());
    }
    within(TO_HEAL, async || {
        let shown = subject.describe().await?;
        ensure!(first_finding(&shown).is_none(), "the cluster works, but describe shows:\n{shown}");
        Ok(())
    })
    .await
}

async fn within<T>(limit: Duration, mut ask: impl AsyncFnMut() -> Result<T>) -> Result<T> {
    let began = Instant::now();
    loop {
        match ask().await {
            Err(_) if began.elapsed() < limit => tokio::time::sleep(PAUSE).await,
            answer => return answer,
        }
    }
}
