//! The data volume of control plane pods, and additional volumes.

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Volume};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _, ser::Error as _};
use serde_json::{Map, Value};
use std::borrow::Cow;

use crate::{cel, decode};

/// The data volume of the control plane pods.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::persistence)]
pub struct Persistence {
    /// `pvc`: a PVC for each pod, created from `persistentVolumeClaim`. `emptyDir`: its content ends with the pod. `hostPath`: a
    /// directory of the node. Default: `pvc` for a new cluster with sqlite and no time to live, else `emptyDir`. An existing
    /// cluster keeps its volume.
    #[serde(rename = "type", default, skip_serializing_if = "Option::is_none")]
    pub type_: Option<String>,
    /// Template for the PVC of each pod, for type `pvc`. Its name defaults to `kmc-<name>`. Without `type`, the default is
    /// 1Gi of the default storage class, or 4Gi if that class cannot expand volumes.
    #[serde(default, deserialize_with = "decode::pvc", skip_serializing_if = "Option::is_none")]
    pub persistent_volume_claim: Option<PersistentVolumeClaim>,
    /// The PVC with sqlite doubles by itself, up to this size, whenever the database has used half of its space. Default `7Gi`.
    /// Its storage class must allow expansion. Has no effect with other storage.
    #[serde(default, deserialize_with = "decode::quantity", skip_serializing_if = "Option::is_none")]
    pub max_size: Option<Quantity>,
    /// Whether the PVCs are deleted together with this object. Default false: they stay.
    #[serde(rename = "autoDeletePVCs", default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = false))]
    pub auto_delete_pvcs: Option<bool>,
    /// Directory of the node, for type `hostPath`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host_path: Option<String>,
}

/// A volume that is mounted into the control plane pods.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Mount {
    /// Where it is mounted.
    pub path: String,
    /// Whether the volume is mounted read-only. ConfigMaps and Secrets always are.
    pub read_only: Option<bool>,
    /// What is mounted. Its name is empty, because the name of the volume is made from the path.
    pub source: Volume,
}

impl Mount {
    /// Whether it is mounted at or below the folder of sqlite.
    pub(crate) fn covers_sqlite(&self) -> bool {
        std::path::Path::new(&self.path).starts_with("/var/lib/k0s/db")
    }

    /// Whether its files are known to stay when the pod is replaced.
    pub(crate) fn outlives_its_pod(&self) -> bool {
        let volume = &self.source;
        volume.persistent_volume_claim.is_some() || volume.host_path.is_some() || volume.nfs.is_some()
    }
}

impl<'de> Deserialize<'de> for Mount {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut fields = Map::deserialize(deserializer)?;
        let path = match fields.remove("path") {
            Some(path) => serde_json::from_value(path).map_err(D::Error::custom)?,
            None => return Err(D::Error::missing_field("path")),
        };
        let read_only =
            fields.remove("readOnly").map(serde_json::from_value).transpose().map_err(D::Error::custom)?;
        fields.remove("name");
        let source = serde_json::from_value(Value::Object(fields)).map_err(D::Error::custom)?;
        Ok(Self { path, read_only: read_only.flatten(), source })
    }
}

impl Serialize for Mount {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { path, read_only, source } = self;
        let mut fields = match serde_json::to_value(source).map_err(S::Error::custom)? {
            Value::Object(fields) => fields,
            other => return Err(S::Error::custom(format!("a volume became {other}"))),
        };
        fields.remove("name");
        fields.insert("path".to_owned(), path.clone().into());
        if let Some(read_only) = read_only {
            fields.insert("readOnly".to_owned(), (*read_only).into());
        }
        fields.serialize(serializer)
    }
}

impl JsonSchema for Mount {
    fn schema_name() -> Cow<'static, str> {
        "Mount".into()
    }

    /// The schema of a volume, with `path` and `readOnly` instead of `name`.
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = Volume::json_schema(generator);
        schema
            .insert("description".to_owned(), "A volume that is mounted into the control plane pods.".into());
        schema.insert("required".to_owned(), serde_json::json!(["path"]));
        if let Some(Value::Object(fields)) = schema.get_mut("properties") {
            fields.remove("name");
            fields.insert(
                "path".to_owned(),
                serde_json::json!({"type": "string", "description": "Where the volume is mounted."}),
            );
            fields.insert(
                "readOnly".to_owned(),
                serde_json::json!({"type": "boolean", "description":
                    "Whether the volume is mounted read-only. ConfigMaps and Secrets always are. Default false."}),
            );
        }
        schema
    }
}
