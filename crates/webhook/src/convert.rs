//! ConversionReviews. Their versions v1 and v1beta1 differ only in `apiVersion` (P-20).

use std::fmt;

use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer as _};
use serde_json::json;
use serde_json::value::RawValue;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Review<'a> {
    api_version: String,
    #[serde(borrow)]
    request: Request<'a>,
}

#[derive(Deserialize)]
struct Request<'a> {
    uid: String,
    #[serde(rename = "desiredAPIVersion")]
    desired: String,
    #[serde(borrow)]
    objects: &'a RawValue,
}

/// The answer to a ConversionReview; an error if the body is none.
pub fn review(body: &[u8]) -> serde_json::Result<String> {
    let Review { api_version, request } = serde_json::from_slice(body)?;
    let mut answer = String::with_capacity(body.len() + 256);
    let (api_version, uid) = (json!(api_version).to_string(), json!(request.uid).to_string());
    answer.extend([
        r#"{"kind":"ConversionReview","apiVersion":"#,
        &api_version,
        r#","response":{"uid":"#,
        &uid,
    ]);
    let before_objects = answer.len();
    answer.push_str(r#","convertedObjects":["#);
    let result = match request.objects.deserialize_seq(Each { to: &request.desired, out: &mut answer })? {
        None => {
            answer.push(']');
            json!({"status": "Success"})
        }
        Some(error) => {
            answer.truncate(before_objects);
            json!({"status": "Failure", "message": error.to_string()})
        }
    };
    answer.extend([r#","result":"#, &result.to_string(), "}}"]);
    Ok(answer)
}

/// Converts the items of a list as they are read, and returns the first error.
struct Each<'a> {
    to: &'a str,
    out: &'a mut String,
}

impl<'de> Visitor<'de> for Each<'_> {
    type Value = Option<api::conversion::Error>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of objects")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut objects: A) -> Result<Self::Value, A::Error> {
        let (mut error, mut separator) = (None, "");
        while let Some(object) = objects.next_element::<&RawValue>()? {
            if error.is_none() {
                self.out.push_str(std::mem::replace(&mut separator, ","));
                error = api::conversion::convert(object, self.to, self.out).err();
            }
        }
        Ok(error)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn ask(version: &str, kinds: &[&str]) -> Value {
        let object =
            |kind| json!({"apiVersion": "k0smotron.io/v1beta1", "kind": kind, "metadata": {"name": "n"}});
        let objects: Vec<_> = kinds.iter().map(object).collect();
        let request = json!({"uid": "u", "desiredAPIVersion": "k0smotron.io/v1beta2", "objects": objects});
        let body = json!({"apiVersion": version, "kind": "ConversionReview", "request": request});
        serde_json::from_str(&review(body.to_string().as_bytes()).unwrap()).unwrap()
    }

    #[test]
    fn the_answer_about_an_unknown_kind_is_short() {
        let answer = ask("apiextensions.k8s.io/v1", &[&"k".repeat(100_000)]).to_string();
        assert!(answer.contains("cannot be converted") && answer.len() < 4096, "{}", answer.len());
    }

    #[test]
    fn p_20_both_versions_of_a_review_are_answered_and_may_mix_kinds() {
        for version in ["apiextensions.k8s.io/v1", "apiextensions.k8s.io/v1beta1"] {
            let kinds = ["Cluster", "JoinTokenRequest"];
            let object =
                |kind| json!({"apiVersion": "k0smotron.io/v1beta2", "kind": kind, "metadata": {"name": "n"}});
            let response =
                json!({"uid": "u", "convertedObjects": kinds.map(object), "result": {"status": "Success"}});
            assert_eq!(
                ask(version, &kinds),
                json!({"apiVersion": version, "kind": "ConversionReview", "response": response})
            );
        }
    }

    #[test]
    fn p_20_a_kind_that_is_not_ours_fails_the_review_by_name() {
        let response = &ask("apiextensions.k8s.io/v1", &["Cluster", "Toy", "Cluster"])["response"];
        assert_eq!(
            (&response["result"]["status"], &response["convertedObjects"]),
            (&json!("Failure"), &Value::Null)
        );
        assert!(response["result"]["message"].as_str().unwrap().starts_with("Toy n cannot be converted"));
    }
}
