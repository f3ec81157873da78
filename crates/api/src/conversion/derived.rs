//! Values that one version states and the other leaves to be derived from their neighbours. Both functions see an object
//! whose moved fields are at their places of v1beta2.
//!
//! v1beta1 does not show a value that follows anyway. Otherwise it would stay when a user changes the neighbour.

use serde_json::{Value, json};

use super::Part;
use super::text::Text;

const TEMPLATE: &str = "spec.infrastructureRef";
const INITIALIZED: &str = "initialization.controlPlaneInitialized";

/// On the way to v1beta2. The values are also the defaults of its schema, so storing an object changes nothing more.
pub(super) fn add(place: &mut Text, part: Part, in_topology: bool) -> serde_json::Result<()> {
    for (parent, key, value) in defaults(place, part)? {
        if let Some(parent) = place.at(parent)?
            && parent.at(key)?.is_none()
        {
            parent.set(key, value)?;
        }
    }
    if in_topology && let Some(reference) = template(place)? {
        place.set(TEMPLATE, reference)?;
    }
    if part == Part::ControlPlaneStatus {
        read_former_status(place)?;
    }
    Ok(())
}

/// On the way to v1beta1.
pub(super) fn remove(place: &mut Text, part: Part) -> serde_json::Result<()> {
    for (parent, key, value) in defaults(place, part)? {
        if let Some(parent) = place.at(parent)?
            && parent.get::<String>(key)?.as_deref() == Some(value)
        {
            parent.take(key)?;
        }
    }
    if part == Part::ControlPlaneStatus {
        write_former_status(place)?;
    }
    Ok(())
}

/// Parent, key and value.
fn defaults(
    place: &mut Text,
    part: Part,
) -> serde_json::Result<Vec<(&'static str, &'static str, &'static str)>> {
    Ok(match part {
        Part::Hosted => {
            let mut is_set =
                |path| place.get::<String>(path).map(|text| text.is_some_and(|it| !it.is_empty()));
            let has_source =
                is_set("storage.kine.dataSourceURL")? || is_set("storage.kine.dataSourceSecretName")?;
            vec![("storage", "type", if has_source { "kine" } else { "etcd" })]
        }
        Part::Host => {
            let format =
                if place.at("provisioner.ignition")?.is_some() { "ignition" } else { "cloud-config" };
            vec![("provisioner", "type", format), ("provisioner", "platform", "linux")]
        }
        _ => Vec::new(),
    })
}

/// The template of infrastructure machines in its newer format. When a ClusterClass moves on to v1beta2, Cluster API looks
/// for that in the existing control plane, and stops without it. Other control planes do not get it, because it would
/// take precedence when a user changes the older field in v1beta2. It stays on the way to v1beta1, where the API server
/// removes the older field during that move, and would otherwise leave none.
fn template(place: &mut Text) -> serde_json::Result<Option<Value>> {
    let mut text = |key| place.get::<String>(&format!("infrastructureRef.{key}"));
    let in_version = text("apiVersion")?.and_then(|it| Some(it.split_once('/')?.0.to_owned()));
    let group = text("apiGroup")?.filter(|group| !group.is_empty()).or(in_version);
    let all = group.zip(text("kind")?).zip(text("name")?);
    Ok(all.map(|((group, kind), name)| json!({"apiGroup": group, "kind": kind, "name": name})))
}

/// The former status fields are there for readers. Only objects that were stored by k0smotron 1 have nothing else.
fn read_former_status(status: &mut Text) -> serde_json::Result<()> {
    if let Some(initialized) = status.get::<bool>("initialized")?
        && (initialized || status.at(INITIALIZED)?.is_none())
    {
        status.set(INITIALIZED, initialized)?;
    }
    if let Some(available) = replicas_without(status, "unavailableReplicas")?.filter(|count| *count > 0)
        && status.at("unavailableReplicas")?.is_some()
        && status.at("availableReplicas")?.is_none()
    {
        status.set("availableReplicas", available)?;
    }
    for key in ["initialized", "ready", "unavailableReplicas"] {
        status.take(key)?;
    }
    Ok(())
}

fn write_former_status(status: &mut Text) -> serde_json::Result<()> {
    if let Some(initialized) = status.get::<bool>(INITIALIZED)? {
        status.set("initialized", initialized)?;
    }
    let ready = status.get::<i64>("readyReplicas")? > Some(0);
    status.set("ready", ready)?;
    if let Some(unavailable) = replicas_without(status, "availableReplicas")? {
        status.set("unavailableReplicas", unavailable)?;
    }
    Ok(())
}

fn replicas_without(status: &mut Text, others: &str) -> serde_json::Result<Option<i64>> {
    let others = status.get::<i64>(others)?.unwrap_or(0);
    Ok(status.get::<i64>("replicas")?.map(|all| all.saturating_sub(others).max(0)))
}
