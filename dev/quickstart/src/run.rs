//! Runs the steps, each as soon as those that it needs have finished, and shows their progress.

use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use anyhow::{Context, Result, anyhow};

use crate::activity::{self, Activity};
use crate::estimate::{self, State};
use crate::root;
use crate::show::{self, Show};
use crate::steps::{Program, Step};

/// The paths of programs and files.
pub struct Programs {
    /// The repository.
    pub root: PathBuf,
    /// The program that manages the clusters.
    pub demo: PathBuf,
    /// The manager to install.
    pub manager: PathBuf,
    /// The log with the output of all steps.
    pub log: PathBuf,
}

/// A step that failed.
#[derive(Debug)]
pub struct Failure {
    pub step: Step,
    /// The error message of the step.
    pub cause: String,
}

#[derive(Default)]
struct Progress {
    /// When each step started, and how long it took.
    times: Vec<(Option<Instant>, Option<f64>)>,
    /// Process IDs of running programs of root.
    of_root: Vec<u32>,
    activities: Vec<Activity>,
    /// Settings that finished steps have printed for the following ones.
    settings: Vec<(String, String)>,
    /// The output of the step that finished last.
    output: String,
    failure: Option<Failure>,
}

struct Run {
    steps: &'static [Step],
    programs: Programs,
    progress: Mutex<Progress>,
    changed: Condvar,
}

/// Runs all steps and returns the output of the last one. After a failure the caller must end this process, which
/// also ends the steps that are still running.
pub fn all(steps: &'static [Step], programs: Programs) -> Result<Result<String, Failure>> {
    let log = File::create(&programs.log).with_context(|| programs.log.display().to_string())?;
    let mut show = Show::start(log.try_clone()?);
    let progress = Progress {
        times: vec![(None, None); steps.len()],
        activities: vec![Activity::default(); steps.len()],
        settings: vec![
            ("K0SMOTRON_MANAGER".to_owned(), programs.manager.display().to_string()),
            ("K0SMOTRON_NO_BACKUP_TOOLS".to_owned(), "1".to_owned()),
        ],
        ..Progress::default()
    };
    let run = Arc::new(Run { steps, programs, progress: Mutex::new(progress), changed: Condvar::new() });
    for number in 0..steps.len() {
        let (run, log) = (run.clone(), log.try_clone()?);
        std::thread::spawn(move || {
            if let Err(error) = run.step(number, log) {
                run.fail(number, format!("{error:#}"));
            }
        });
    }
    run.watch(&mut show);
    show.clear();
    let mut progress = run.progress();
    Ok(match progress.failure.take() {
        Some(failure) => Err(failure),
        None => Ok(std::mem::take(&mut progress.output)),
    })
}

impl Run {
    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for the steps that this one needs, runs it, and notifies the others.
    #[allow(clippy::disallowed_methods)] // only for display
    fn step(&self, number: usize, log: File) -> Result<()> {
        let step = &self.steps[number];
        let done = |progress: &Progress, name: &str| {
            self.steps.iter().zip(&progress.times).any(|(step, times)| step.name == name && times.1.is_some())
        };
        let mut progress = self.progress();
        while !step.needs.iter().all(|name| done(&progress, name)) {
            if progress.failure.is_some() {
                return Ok(());
            }
            progress = self.changed.wait(progress).unwrap_or_else(PoisonError::into_inner);
        }
        if progress.failure.is_some() {
            return Ok(());
        }
        let began = Instant::now();
        progress.times[number].0 = Some(began);
        let mut command = self.command(step, &progress.settings)?;
        let child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let mut child = child.with_context(|| format!("cannot run {}", command.get_program().display()))?;
        if step.program == Program::DemoAsRoot {
            progress.of_root.push(child.id());
        }
        drop(progress);
        let (output, errors) = self.follow(number, &mut child, log)?;
        let status = child.wait()?;
        let mut progress = self.progress();
        progress.of_root.retain(|pid| *pid != child.id());
        if !status.success() {
            drop(progress);
            return Err(anyhow!("{}", cause(&errors).unwrap_or_else(|| status.to_string())));
        }
        let settings = output.lines().filter_map(|line| line.strip_prefix("K0S").and(line.split_once('=')));
        progress.settings.extend(settings.map(|(name, value)| (name.to_owned(), value.to_owned())));
        progress.output = output;
        progress.times[number].1 = Some(began.elapsed().as_secs_f64());
        self.changed.notify_all();
        Ok(())
    }

    fn command(&self, step: &Step, settings: &[(String, String)]) -> Result<Command> {
        // The kernel ends programs of the user together with this process. Programs of root are ended by `root::end`.
        let ours = |program: &Path| {
            let mut command = Command::new("setpriv");
            command.args(["--pdeathsig", "TERM", "--"]).arg(program);
            command.envs(activity::SETTINGS).envs(settings.iter().cloned());
            command
        };
        let mut command = match step.program {
            Program::Cargo => ours(Path::new(&std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))),
            Program::Quickstart => ours(&std::env::current_exe()?),
            Program::Demo => ours(&self.programs.demo),
            Program::DemoAsRoot => root::command(&self.programs.demo, settings)?,
        };
        command.current_dir(&self.programs.root).args(step.args);
        Ok(command)
    }

    /// Reads the output of a step. Its messages go to the log.
    fn follow(&self, number: usize, child: &mut Child, mut log: File) -> Result<(String, Vec<String>)> {
        let mut stdout = child.stdout.take().context("no standard output")?;
        let stderr = child.stderr.take().context("no standard error")?;
        std::thread::scope(|scope| {
            let output = scope.spawn(move || {
                let mut text = Vec::new();
                stdout.read_to_end(&mut text).map(|_| String::from_utf8_lossy(&text).into_owned())
            });
            let mut lines = Vec::new();
            for line in activity::lines(stderr) {
                if self.progress().activities[number].read(&line) {
                    // One write, so that the lines of concurrent steps do not mix.
                    let _ = log.write_all(format!("{}: {line}\n", self.steps[number].name).as_bytes());
                    lines.push(line);
                }
            }
            let output = output.join().map_err(|_| anyhow!("reading the output of a step panicked"))??;
            Ok((output, lines))
        })
    }

    fn fail(&self, number: usize, cause: String) {
        let mut progress = self.progress();
        // Further failures are consequences of the first one.
        if progress.failure.is_none() {
            progress.failure = Some(Failure { step: self.steps[number], cause });
        }
        self.changed.notify_all();
    }

    /// Shows the progress until all steps have finished or one has failed.
    fn watch(&self, show: &mut Show) {
        let mut shown = vec![false; self.steps.len()];
        let mut progress = self.progress();
        loop {
            for (number, step) in self.steps.iter().enumerate() {
                if let (Some(took), false) = (progress.times[number].1, shown[number]) {
                    shown[number] = true;
                    show.line(&format!("{}: {took:.0} s", step.doing));
                }
            }
            if progress.failure.is_some() || shown.iter().all(|shown| *shown) {
                break;
            }
            show.running(&self.now(&progress));
            progress =
                self.changed.wait_timeout(progress, show::INTERVAL).unwrap_or_else(PoisonError::into_inner).0;
        }
        if progress.failure.is_some() {
            let pids = std::mem::take(&mut progress.of_root);
            drop(progress);
            pids.into_iter().for_each(root::end);
        }
    }

    /// A line with the number of finished steps and the remaining time, and one for each running step.
    fn now(&self, progress: &Progress) -> Vec<String> {
        let states: Vec<State> = progress
            .times
            .iter()
            .zip(&progress.activities)
            .map(|(times, activity)| match times {
                (_, Some(took)) => State::Done(*took),
                (Some(began), None) => State::Running(began.elapsed().as_secs_f64(), activity.left()),
                (None, None) => State::Waiting,
            })
            .collect();
        let done = states.iter().filter(|state| matches!(state, State::Done(_))).count();
        let left = estimate::text(estimate::remaining(self.steps, &states));
        let running = (0..states.len()).filter(|number| matches!(states[*number], State::Running(..)));
        let running = running.map(|number| progress.activities[number].text(self.steps[number].doing));
        std::iter::once(format!("step {} of {}, {left}", done + 1, states.len())).chain(running).collect()
    }
}

/// The cause of a failure: the output from the first error on, or its last lines.
fn cause(lines: &[String]) -> Option<String> {
    let error = |line: &String| line.starts_with("Error") || line.starts_with("error");
    let from = lines.iter().position(error).unwrap_or_else(|| lines.len().saturating_sub(10));
    let lines = lines.get(from..).filter(|lines| !lines.is_empty())?;
    Some(lines.iter().take(20).map(String::as_str).collect::<Vec<_>>().join("\n"))
}
