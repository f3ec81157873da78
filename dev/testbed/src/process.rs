//! Starts programs, and stops them by their process IDs.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

/// The value of `GOGC`. Most programs of the test bed are written in Go. Tests are short of CPU, not of memory, so garbage
/// is collected less often.
pub const GOGC: &str = "300";

/// How long a program runs if nobody stops it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lifetime {
    /// Until this process ends, for whatever reason: the kernel then kills the program.
    ThisProcess,
    /// Until somebody stops it by its pid file. It runs in its own session.
    Independent,
}

/// A program to start.
#[derive(Debug)]
pub struct Program {
    name: String,
    command: Command,
    life: Lifetime,
}

impl Program {
    /// A program. `name` is the name of its log and of its pid file.
    pub fn new(name: &str, path: &Path, life: Lifetime) -> Self {
        // setpriv requests the signal and then executes the program in the same process. Rust could do that only
        // between fork and exec, in unsafe code.
        let mut command = match life {
            Lifetime::ThisProcess => {
                let mut command = Command::new("setpriv");
                command.args(["--pdeathsig", "KILL", "--"]).arg(path);
                command
            }
            Lifetime::Independent => {
                let mut command = Command::new("setsid");
                command.arg("--").arg(path);
                command
            }
        };
        command.env("GOGC", GOGC);
        Self { name: name.to_owned(), command, life }
    }

    #[must_use]
    pub fn args<S: AsRef<std::ffi::OsStr>>(mut self, args: impl IntoIterator<Item = S>) -> Self {
        self.command.args(args);
        self
    }

    /// Sets an environment variable.
    #[must_use]
    pub fn env(mut self, name: &str, value: impl AsRef<std::ffi::OsStr>) -> Self {
        self.command.env(name, value);
        self
    }

    #[must_use]
    pub(crate) fn current_dir(mut self, folder: &Path) -> Self {
        self.command.current_dir(folder);
        self
    }

    /// Starts the program. Its output is written to `<dir>/logs/<name>.log`, its identity to `<dir>/pids/<name>`.
    pub fn start(self, dir: &Path) -> Result<Process> {
        let Self { name, mut command, life } = self;
        for sub in ["logs", "pids"] {
            fs::create_dir_all(dir.join(sub)).with_context(|| format!("{}/{sub}", dir.display()))?;
        }
        let log = dir.join("logs").join(format!("{name}.log"));
        let out = File::options()
            .create(true)
            .append(true)
            .open(&log)
            .with_context(|| log.display().to_string())?;
        command.stdin(Stdio::null()).stdout(out.try_clone()?).stderr(out);
        let child = spawn(command).with_context(|| format!("start {name} ({life:?})"))?;
        let mut process = Process::of_child(&name, child, log)?;
        let pid_file = dir.join("pids").join(&name);
        fs::write(&pid_file, format!("{} {}\n", process.identity.pid, process.identity.started))?;
        process.pid_file = Some(pid_file);
        Ok(process)
    }
}

/// Starts a process from a thread that runs as long as this process. The kernel sends the parent's death signal when
/// the *thread* that forked ends, and the threads of tests and of blocking tasks end earlier.
fn spawn(mut command: Command) -> Result<Child> {
    type Job = Box<dyn FnOnce() + Send>;
    static SPAWNER: OnceLock<Mutex<Sender<Job>>> = OnceLock::new();
    let spawner = SPAWNER.get_or_init(|| {
        let (sender, jobs) = channel::<Job>();
        std::thread::spawn(move || {
            while let Ok(job) = jobs.recv() {
                job();
            }
        });
        Mutex::new(sender)
    });
    let (answer, answers) = channel();
    spawner
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .send(Box::new(move || {
            let _ = answer.send(command.spawn());
        }))
        .map_err(|_| anyhow!("the thread that starts processes has ended"))?;
    Ok(answers.recv().context("the thread that starts processes has ended")??)
}

/// Identifies a process. The kernel reuses process IDs, but not together with the same start time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    pub pid: i32,
    /// When it was started, in clock ticks since boot.
    pub started: u64,
}

impl Identity {
    /// The identity of a running process; `None` if it does not exist or is a zombie.
    pub fn of(pid: i32) -> Option<Self> {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
        // The name of the program is in parentheses and can contain any character, so the fields are counted from the
        // last parenthesis.
        let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
        match fields.first() {
            Some(&"Z" | &"X") | None => None,
            Some(_) => Some(Self { pid, started: fields.get(19)?.parse().ok()? }),
        }
    }

    fn read(pid_file: &Path) -> Option<Self> {
        let text = fs::read_to_string(pid_file).ok()?;
        let (pid, started) = text.trim().split_once(' ')?;
        Some(Self { pid: pid.parse().ok()?, started: started.parse().ok()? })
    }

    /// Whether this process is still running.
    pub fn is_alive(self) -> bool {
        Self::of(self.pid) == Some(self)
    }
}

/// A program that is stopped when this value is dropped.
#[derive(Debug)]
pub struct Guard(pub Process);

impl Drop for Guard {
    fn drop(&mut self) {
        self.0.stop(Duration::from_secs(5));
    }
}

/// A started program.
#[derive(Debug)]
pub struct Process {
    name: String,
    identity: Identity,
    child: Option<Child>,
    log: Option<PathBuf>,
    pid_file: Option<PathBuf>,
}

impl Process {
    fn of_child(name: &str, child: Child, log: PathBuf) -> Result<Self> {
        let pid = i32::try_from(child.id())?;
        let Some(identity) = Identity::of(pid) else {
            bail!("{name} ended at once; its log: {}", log.display())
        };
        Ok(Self { name: name.to_owned(), identity, child: Some(child), log: Some(log), pid_file: None })
    }

    /// All running programs that have a pid file in this directory. The pid files of others are removed.
    pub fn found_in(dir: &Path) -> Vec<Self> {
        let Ok(entries) = fs::read_dir(dir.join("pids")) else { return Vec::new() };
        let mut found = Vec::new();
        for entry in entries.flatten() {
            let path = entry.path();
            match Identity::read(&path) {
                Some(identity) if identity.is_alive() => found.push(Self {
                    name: entry.file_name().to_string_lossy().into_owned(),
                    identity,
                    child: None,
                    log: None,
                    pid_file: Some(path),
                }),
                _ => {
                    let _ = fs::remove_file(&path);
                }
            }
        }
        found
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn pid(&self) -> i32 {
        self.identity.pid
    }

    pub fn is_alive(&self) -> bool {
        self.identity.is_alive()
    }

    /// Fails with the end of its log if it has ended.
    pub fn check(&self) -> Result<()> {
        if self.is_alive() {
            return Ok(());
        }
        let log = self.log.as_deref().and_then(|log| fs::read_to_string(log).ok()).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        let end = lines.get(lines.len().saturating_sub(15)..).unwrap_or_default().join("\n");
        bail!("{} ended; the end of its log:\n{end}", self.name)
    }

    /// Waits until it accepts connections at this host and port.
    pub async fn until_listening(&self, address: &str) -> Result<()> {
        let began = Instant::now();
        while std::net::TcpStream::connect(address).is_err() {
            self.check()?;
            anyhow::ensure!(
                began.elapsed() < Duration::from_mins(1),
                "{} does not listen at {address}",
                self.name()
            );
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        Ok(())
    }

    /// Sends SIGTERM, and SIGKILL if it has not ended after `timeout`.
    pub fn stop(&mut self, timeout: Duration) {
        if !timeout.is_zero() {
            self.signal(Signal::SIGTERM);
            self.wait(timeout);
        }
        self.signal(Signal::SIGKILL);
        // After a SIGKILL a process can only be left if it hangs in the kernel, and then waiting longer would not
        // help.
        self.wait(Duration::from_secs(10));
        if let Some(pid_file) = &self.pid_file {
            let _ = fs::remove_file(pid_file);
        }
    }

    fn signal(&self, signal: Signal) {
        if self.identity.is_alive() {
            let _ = kill(Pid::from_raw(self.identity.pid), signal);
        }
    }

    fn wait(&mut self, timeout: Duration) {
        let start = Instant::now();
        while !self.has_ended() && start.elapsed() < timeout {
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    /// Whether the process has ended. A child process has ended when `wait` returns its status: before that, its first
    /// thread may be a zombie while others still use its port.
    fn has_ended(&mut self) -> bool {
        match &mut self.child {
            Some(child) => !matches!(child.try_wait(), Ok(None)),
            None => !self.identity.is_alive(),
        }
    }
}
