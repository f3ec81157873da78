//! Errors of workload clusters, as conditions show them.

use std::error::Error;

use kube::core::Status;

/// Longer than any name, and than the messages of Kubernetes and k0s.
const LONGEST_TEXT: usize = 1024;

/// An error with its causes. An answer that does not come from a Kubernetes API is not quoted. Otherwise whoever writes
/// a kubeconfig could use it to read the answers of other services that the manager can reach.
pub(crate) fn chain(error: &(dyn Error + 'static)) -> String {
    let mut cause = Some(error);
    while let Some(one) = cause {
        if let Some(kube::Error::Api(status)) = one.downcast_ref::<kube::Error>() {
            return refusal(status);
        }
        cause = one.source();
    }
    one_line(&reconcile::error_chain(error))
}

/// An error that the API server returned.
pub(crate) fn refusal(status: &Status) -> String {
    // This is how the client reports a body that it cannot read.
    if status.reason == "Failed to parse error data" {
        return match status.code {
            // An API server answers so for a group whose CRDs k0s has not created yet.
            404 => "HTTP status 404: the kind is not served yet, or the server is not a Kubernetes API"
                .to_owned(),
            code => format!("HTTP status {code} from a server that is not a Kubernetes API"),
        };
    }
    format!("{} ({})", one_line(&status.message), status.code)
}

/// A text from a workload cluster as one line of limited length, without characters that control a terminal.
pub fn one_line(text: &str) -> String {
    cluster_api::shortened(text, LONGEST_TEXT).replace(char::is_control, " ")
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Node;
    use kube::{Api, Client};

    use super::*;

    /// The error for a request that gets this answer.
    async fn error_for(code: u16, body: &'static str) -> String {
        let service = tower::service_fn(move |_: http::Request<kube::client::Body>| async move {
            let answer = http::Response::builder().status(code);
            Ok::<_, std::convert::Infallible>(
                answer.body(kube::client::Body::from(body.as_bytes().to_vec())).unwrap(),
            )
        });
        let nodes: Api<Node> = Api::all(Client::new(service, "default"));
        chain(&nodes.get("a").await.unwrap_err())
    }

    #[tokio::test]
    async fn answers_of_other_services_are_not_quoted() {
        let other = error_for(403, "the password is hunter2").await;
        assert_eq!(other, "HTTP status 403 from a server that is not a Kubernetes API");
        let refusal = r#"{"kind":"Status","apiVersion":"v1","status":"Failure","message":"no","code":403}"#;
        assert_eq!(error_for(403, refusal).await, "no (403)");
        let early = error_for(404, "404 page not found").await;
        assert!(early.contains("not served yet") && !early.contains("page"), "{early}");
    }
}
