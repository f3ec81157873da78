//! Finds what is lost when an object is stored, or decoded and encoded.

use serde_json::Value;

/// The first path in `from` that is missing or different in `to`.
///
/// These differences do not count: a number becomes a string if it is a quantity; an empty list or map is left out;
/// the `apiVersion` and `kind` of a PVC, of which only one value makes sense, are replaced.
pub fn lost(from: &Value, to: &Value, path: &str) -> Option<String> {
    match (from, to) {
        (Value::Object(from), to) => from.iter().find_map(|(key, value)| {
            let kind_of_pvc =
                path.ends_with("persistentVolumeClaim") && (key == "apiVersion" || key == "kind");
            if kind_of_pvc { None } else { lost(value, &to[key], &format!("{path}.{key}")) }
        }),
        (Value::Array(from), Value::Null) if from.is_empty() => None,
        (Value::Array(from), to) => from
            .iter()
            .enumerate()
            .find_map(|(index, value)| lost(value, &to[index], &format!("{path}[{index}]"))),
        (Value::Number(from), Value::String(to)) => (from.to_string() != *to).then(|| path.to_owned()),
        (from, to) => (from != to).then(|| path.to_owned()),
    }
}

/// Decodes an object with the type of its kind, and encodes it again.
pub fn decode_and_encode(object: &Value) -> Result<Value, String> {
    match object["kind"].as_str().unwrap_or_default() {
        "Cluster" => by_type::<api::HostedCluster>(object),
        "K0smotronControlPlane" => by_type::<api::K0smotronControlPlane>(object),
        "K0smotronControlPlaneTemplate" => by_type::<api::K0smotronControlPlaneTemplate>(object),
        "K0sControlPlane" => by_type::<api::K0sControlPlane>(object),
        "K0sControlPlaneTemplate" => by_type::<api::K0sControlPlaneTemplate>(object),
        "JoinTokenRequest" => by_type::<api::JoinTokenRequest>(object),
        "K0sControllerConfig" => by_type::<api::K0sControllerConfig>(object),
        "K0sWorkerConfig" => by_type::<api::K0sWorkerConfig>(object),
        "K0sWorkerConfigTemplate" => by_type::<api::K0sWorkerConfigTemplate>(object),
        "RemoteMachine" => by_type::<api::RemoteMachine>(object),
        "RemoteMachineTemplate" => by_type::<api::RemoteMachineTemplate>(object),
        "PoolGrant" => by_type::<api::PoolGrant>(object),
        "PooledRemoteMachine" => by_type::<api::PooledRemoteMachine>(object),
        "RemoteCluster" => by_type::<api::RemoteCluster>(object),
        "RemoteClusterTemplate" => by_type::<api::RemoteClusterTemplate>(object),
        "Snapshot" => by_type::<api::Snapshot>(object),
        other => Err(format!("no type for kind {other}")),
    }
}

fn by_type<T>(object: &Value) -> Result<Value, String>
where
    T: serde::Serialize + serde::de::DeserializeOwned + PartialEq,
{
    let read: T = serde_json::from_value(object.clone()).map_err(|error| error.to_string())?;
    let written = serde_json::to_value(&read).map_err(|error| error.to_string())?;
    let read_again: T = serde_json::from_value(written.clone()).map_err(|error| error.to_string())?;
    if read == read_again { Ok(written) } else { Err("differs when it is decoded again".to_owned()) }
}
