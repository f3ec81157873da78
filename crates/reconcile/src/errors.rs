//! Reading errors of the Kubernetes client.

use std::error::Error;
use std::fmt;

use kube::core::Status;

/// A workload cluster or another peer has not served a request. Healthy ones fail some during an election or a restart, so
/// this error becomes a warning event only if it repeats (H-43).
#[derive(Debug)]
pub struct Unreached(pub String);

impl fmt::Display for Unreached {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Error for Unreached {}

/// An error with its causes, each of them once. A refusal by the API server appears as its message.
pub fn error_chain(error: &(dyn Error + 'static)) -> String {
    let causes = || std::iter::successors(Some(error), |&cause| cause.source());
    let refusal = causes().find_map(|cause| cause.downcast_ref::<Box<Status>>());
    let mut parts: Vec<String> = Vec::new();
    for cause in causes() {
        let mut text = cause.to_string();
        if let Some(status) = refusal {
            let message = match status.message.trim() {
                "" => format!("HTTP status {}", status.code),
                message => message.to_owned(),
            };
            // The client's text is a debug dump of the answer, and errors that wrap it repeat that.
            let forms = [kube::Error::Api(status.clone()).to_string(), status.to_string()];
            if let Some(before) = forms.iter().find_map(|form| text.strip_suffix(form)) {
                parts.push(format!("{before}{message}"));
                break;
            }
            text = text.replace(&forms[0], &message);
        }
        if !parts.iter().any(|former| former.contains(&text)) {
            parts.push(text);
        }
    }
    parts.join(": ")
}

/// The HTTP status code, if the API server has answered.
pub(crate) fn code(error: &kube::Error) -> Option<u16> {
    match error {
        kube::Error::Api(status) => Some(status.code),
        _ => None,
    }
}

/// An error with its causes, for a condition or an event; see [`error_chain`].
pub fn for_users(error: &anyhow::Error) -> String {
    error_chain(&**error)
}

/// Whether the API server has answered with a conflict.
pub(crate) fn is_conflict(error: &anyhow::Error) -> bool {
    error.chain().any(|cause| cause.downcast_ref().and_then(code) == Some(409))
}

#[cfg(test)]
mod tests {
    use kube::runtime::watcher;

    use super::*;

    #[test]
    fn a_refusal_appears_as_its_message_once_however_it_is_wrapped() {
        let status = |message: &str| {
            Box::new(Status {
                code: 413,
                message: message.into(),
                reason: "Large".into(),
                ..Status::default()
            })
        };
        let refusal = |message| kube::Error::Api(status(message));
        for (error, text) in [
            (anyhow::Error::new(refusal("too \"big\"")), "too \"big\""),
            (anyhow::Error::new(refusal("no")).context("cannot apply"), "cannot apply: no"),
            (refusal("").into(), "HTTP status 413"),
            (watcher::Error::WatchFailed(refusal("no")).into(), "watch stream failed: no"),
            (watcher::Error::WatchError(status("no")).into(), "error returned by apiserver during watch: no"),
            (kube::Error::Service("it is down".into()).into(), "ServiceError: it is down"),
        ] {
            assert_eq!(for_users(&error), text);
        }
    }
}
