//! AdmissionReviews.

use api::admission::{Entry, Verdict};
use api::kinds::Version;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

#[derive(Deserialize)]
struct Review<'a> {
    #[serde(borrow)]
    request: Request<'a>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Request<'a> {
    uid: String,
    #[serde(default)]
    name: String,
    /// The kind and version in which the client wrote.
    #[serde(rename = "requestKind")]
    written_as: Kind,
    #[serde(borrow)]
    object: &'a RawValue,
    #[serde(borrow)]
    old_object: Option<&'a RawValue>,
}

#[derive(Deserialize)]
struct Kind {
    group: String,
    version: String,
}

/// The answer to an AdmissionReview; an error if the body is none.
pub fn review(entry: &Entry, body: &[u8]) -> serde_json::Result<String> {
    let Review { request } = serde_json::from_slice(body)?;
    let version = Version::named(&request.written_as.version).unwrap_or(Version::V1Beta2);
    let Verdict { refusals, mut warnings } = entry.review(request.object, request.old_object, version);
    takeover::hosted::excuse_additions(&mut warnings, request.object.get());
    let mut response = json!({"uid": request.uid, "allowed": refusals.is_empty(), "warnings": warnings});
    if !refusals.is_empty() {
        // kubectl prints the causes, other clients the message.
        let causes: Vec<Value> = refusals
            .iter()
            .map(|it| json!({"reason": "FieldValueInvalid", "field": it.path, "message": it.without_path()}))
            .collect();
        response["status"] = json!({
            "status": "Failure", "code": 422, "reason": "Invalid",
            "message": cluster_api::ValidationError::join(&refusals),
            "details": {"group": request.written_as.group, "kind": entry.kind, "name": request.name, "causes": causes},
        });
    }
    Ok(json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response})
        .to_string())
}
