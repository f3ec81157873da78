//! The error with which a component has exited, in the log of k0s.

use crate::Component;

/// The longest error that goes into a condition.
const LONGEST: usize = 400;
/// So many lines are searched for the cause of a lost Lease. Older errors are unrelated.
const NEARBY: usize = 3;

/// The last error before the component's last exit. Its time is left out, which would change the condition at every attempt.
pub(crate) fn last_error(log: &str, component: Component) -> Option<String> {
    let mark = format!("component={}", component.binary());
    let lines: Vec<_> = log.lines().filter(|line| line.split(' ').any(|field| field == mark)).collect();
    let is_exit = |line: &&str| {
        ["terminated unexpectedly", "Failed to wait for process"].iter().any(|it| line.contains(it))
    };
    let end = lines.iter().rposition(is_exit).unwrap_or(lines.len());
    let mut earlier = lines[..end].iter().rev().map(|line| error_in(message(line)?));
    let mut error = earlier.by_ref().flatten().next()?;
    // A leader that fails gives up its Lease, and says so right after the cause.
    if error.contains("leaderelection lost") {
        error = earlier.take(NEARBY).flatten().next().unwrap_or(error);
    }
    // That also hides passwords in URLs.
    let error = reconcile::last_error(&error.replace("\\\"", "'").replace('\\', ""))?;
    Some(workload::one_line(&cluster_api::shortened(&error, LONGEST)))
}

/// The quoted field `msg`.
fn message(line: &str) -> Option<&str> {
    Some(line.split_once("msg=\"")?.1.rsplit_once("\" component=")?.0)
}

/// Flags are refused before logging is set up. Later errors have a header such as `E0102 10:00:00.1 7 run.go:72]`.
fn error_in(message: &str) -> Option<&str> {
    let has_header =
        message.starts_with(['E', 'F']) && message[1..].starts_with(|it: char| it.is_ascii_digit());
    if has_header {
        return Some(message.split_once("] ")?.1);
    }
    message.strip_prefix("Error: ").or_else(|| message.starts_with("panic: ").then_some(message))
}
