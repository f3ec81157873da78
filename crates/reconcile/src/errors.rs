//! Reading errors of the Kubernetes client.

/// An error with its causes. A cause that the text before it contains already is not repeated.
pub fn error_chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let message = cause.to_string();
        if !text.contains(&message) {
            text = format!("{text}: {message}");
        }
        source = cause.source();
    }
    text
}

/// The HTTP status code, if the API server has answered.
pub(crate) fn code(error: &kube::Error) -> Option<u16> {
    match error {
        kube::Error::Api(status) => Some(status.code),
        _ => None,
    }
}

/// An error with its causes, for a condition or an event. The client's text for a refusal is left out: it is a debug
/// dump of the answer, which follows as its cause.
pub(crate) fn for_users(error: &anyhow::Error) -> String {
    let causes = error.chain().filter(|cause| cause.downcast_ref().and_then(code).is_none());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

/// Whether the API server has answered with a conflict.
pub(crate) fn is_conflict(error: &anyhow::Error) -> bool {
    error.chain().any(|cause| cause.downcast_ref().and_then(code) == Some(409))
}
