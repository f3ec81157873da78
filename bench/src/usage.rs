//! Reads the resources that a process uses from `/proc`.

use std::fs;

use anyhow::{Context, Result};

/// Clock ticks per second in `/proc/<pid>/stat` (USER_HZ), which is 100 on all supported architectures.
const TICKS: f64 = 100.0;

/// The resources of a process at one moment.
#[derive(Clone, Copy, Debug, Default)]
pub struct Usage {
    /// CPU seconds since its start, user and system.
    pub cpu: f64,
    /// Resident memory, MiB.
    pub rss: f64,
    /// The anonymous part of the resident memory, MiB. The rest are pages of the program file, which the kernel can
    /// drop.
    pub own: f64,
    /// The peak of the resident memory, MiB.
    pub peak: f64,
    /// The [`uptime`] at its start.
    pub started: f64,
}

impl Usage {
    /// The resources of a running process.
    pub fn of(pid: i32) -> Result<Self> {
        let stat =
            fs::read_to_string(format!("/proc/{pid}/stat")).with_context(|| format!("process {pid}"))?;
        let status =
            fs::read_to_string(format!("/proc/{pid}/status")).with_context(|| format!("process {pid}"))?;
        Self::read(&stat, &status).with_context(|| format!("cannot parse /proc/{pid}"))
    }

    fn read(stat: &str, status: &str) -> Option<Self> {
        // The name of the program is in parentheses and can contain any character, so the fields are counted from the
        // last parenthesis.
        let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
        let ticks = |field: usize| fields.get(field)?.parse::<f64>().ok();
        let mebibytes = |name: &str| {
            let line = status.lines().find_map(|line| line.strip_prefix(name))?;
            Some(line.split_whitespace().next()?.parse::<f64>().ok()? / 1024.0)
        };
        Some(Self {
            cpu: (ticks(11)? + ticks(12)?) / TICKS,
            rss: mebibytes("VmRSS:")?,
            own: mebibytes("RssAnon:")?,
            peak: mebibytes("VmHWM:")?,
            started: ticks(19)? / TICKS,
        })
    }
}

/// Seconds since this computer has booted.
pub fn uptime() -> Result<f64> {
    let text = fs::read_to_string("/proc/uptime")?;
    text.split(' ').next().unwrap_or_default().parse().context("cannot parse /proc/uptime")
}

/// The CPU seconds of all processes and of the kernel since then.
pub fn of_this_computer() -> Result<f64> {
    let text = fs::read_to_string("/proc/stat")?;
    let ticks: Vec<f64> = text.split_whitespace().skip(1).map_while(|it| it.parse().ok()).collect();
    let [user, nice, system, _idle, _waiting, interrupts, soft_interrupts, ..] = ticks[..] else {
        anyhow::bail!("cannot parse /proc/stat");
    };
    Ok((user + nice + system + interrupts + soft_interrupts) / TICKS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cpu_and_memory_are_parsed_although_the_name_contains_parentheses() {
        let stat = "7 (a) b) S 1 7 7 0 -1 4194560 100 0 0 0 250 50 0 0 20 0 3 0 99";
        let usage =
            Usage::read(stat, "Name:\ta\nVmHWM:\t  4096 kB\nVmRSS:\t  2048 kB\nRssAnon:\t  1024 kB\n")
                .unwrap();
        assert!(
            (usage.cpu - 3.0).abs() < 1e-9
                && (usage.rss - 2.0).abs() < 1e-9
                && (usage.peak - 4.0).abs() < 1e-9
                && (usage.started - 0.99).abs() < 1e-9
        );
    }
}
