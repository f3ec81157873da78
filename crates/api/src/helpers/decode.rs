//! Decodes values that the API server accepts and stores, but that the types of k8s-openapi reject.
//!
//! The schema allows a quantity to be an integer (`cpu: 2`), and the API server stores it as one. A single object
//! that cannot be decoded would stop the watch of its whole kind, so such values are converted to strings first.

use std::collections::BTreeMap;

use k8s_openapi::api::batch::v1::JobTemplateSpec;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, ResourceRequirements, Volume};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use serde::{Deserialize, Deserializer, Serialize, de::DeserializeOwned, de::Error as _};
use serde_json::Value;

use crate::hosted::Mount;
use crate::size::check_size;

/// Maps whose values are quantities, wherever they appear in a pod, a volume or a PVC.
const QUANTITY_MAPS: [&str; 5] = ["limits", "requests", "overhead", "capacity", "allocatedResources"];
/// Fields that are quantities.
const QUANTITY_FIELDS: [&str; 2] = ["sizeLimit", "divisor"];

/// A decoder that is compiled once, here. A generic one is compiled again in each crate that reads one of our kinds.
pub(crate) trait FromValue: Sized {
    fn from_value(value: Value) -> serde_json::Result<Self>;
}

macro_rules! compile_decoders {
    ($($type:ty),*) => {$(
        impl FromValue for $type {
            #[inline(never)]
            fn from_value(value: Value) -> serde_json::Result<Self> {
                serde_json::from_value(value)
            }
        }
    )*};
}

compile_decoders!(
    BTreeMap<String, Quantity>,
    Option<JobTemplateSpec>,
    Option<PersistentVolumeClaim>,
    Option<Quantity>,
    Option<ResourceRequirements>,
    Vec<Mount>,
    Vec<Volume>
);

/// Decodes a part of a spec unless it is too large.
pub(crate) fn limited<'de, D: Deserializer<'de>, T: DeserializeOwned + Serialize>(
    deserializer: D,
) -> Result<T, D::Error> {
    let value = T::deserialize(deserializer)?;
    check_size(&serde_json::to_string(&value).map_err(D::Error::custom)?).map_err(D::Error::custom)?;
    Ok(value)
}

/// Decodes a part of a pod or a PVC, in which quantities may be integers.
pub(crate) fn quantities<'de, D: Deserializer<'de>, T: FromValue>(deserializer: D) -> Result<T, D::Error> {
    let mut value = limited(deserializer)?;
    quantities_to_text(&mut value);
    T::from_value(value).map_err(D::Error::custom)
}

/// Decodes a PVC: as [`quantities`], and without the `apiVersion` and `kind` that the user may have written, since
/// only one value of them makes sense.
pub(crate) fn pvc<'de, D: Deserializer<'de>, T: FromValue>(deserializer: D) -> Result<T, D::Error> {
    let mut value = Value::deserialize(deserializer)?;
    if let Value::Object(pvc) = &mut value {
        pvc.remove("apiVersion");
        pvc.remove("kind");
    }
    quantities(value).map_err(D::Error::custom)
}

/// Decodes a single quantity, which may be an integer.
pub(crate) fn quantity<'de, D: Deserializer<'de>, T: FromValue>(deserializer: D) -> Result<T, D::Error> {
    let mut value = Value::deserialize(deserializer)?;
    number_to_text(&mut value);
    T::from_value(value).map_err(D::Error::custom)
}

fn number_to_text(value: &mut Value) {
    if let Value::Number(number) = value {
        *value = Value::String(number.to_string());
    }
}

fn quantities_to_text(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            for (name, field) in fields.iter_mut() {
                if QUANTITY_FIELDS.contains(&name.as_str()) {
                    number_to_text(field);
                }
                if let (true, Value::Object(map)) = (QUANTITY_MAPS.contains(&name.as_str()), &mut *field) {
                    map.values_mut().for_each(number_to_text);
                }
                quantities_to_text(field);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(quantities_to_text),
        _ => {}
    }
}

/// Decodes a map of quantities, which may be integers.
pub(crate) fn quantity_map<'de, D: Deserializer<'de>, T: FromValue>(deserializer: D) -> Result<T, D::Error> {
    let mut value = Value::deserialize(deserializer)?;
    if let Value::Object(map) = &mut value {
        map.values_mut().for_each(number_to_text);
    }
    T::from_value(value).map_err(D::Error::custom)
}
