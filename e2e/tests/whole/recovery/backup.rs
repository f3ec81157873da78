//! The saved objects and volumes of a namespace.

use anyhow::{Context, Result, ensure};
use kube::api::{Api, ApiResource, DynamicObject, PostParams};
use kube::core::{GroupVersionKind, Request};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{PVC, ask};
use crate::support::{TestRun, answer, name};

pub struct Backup {
    pub objects: Vec<Value>,
    volumes: TempDir,
}

impl Backup {
    /// The volumes are moved, because a copy of a running database may be inconsistent. Their pods keep them mounted,
    /// and must be gone before the restore.
    pub async fn take(run: &TestRun, kinds: &str) -> Result<Self> {
        let cluster = &run.bed.cluster;
        let volumes = tempfile::tempdir_in(cluster.state().parent().context("no folder for volumes")?)?;
        let this = Self { objects: list(run, kinds).await?, volumes };
        for pvc in this.pvcs() {
            let volume = pvc["spec"]["volumeName"].as_str().context("a PVC is not bound")?;
            let path = ask(run, &["get", "pv", volume, "-o", "jsonpath={.spec.hostPath.path}"]).await?;
            std::fs::rename(path.trim(), this.volumes.path().join(name(pvc)))?;
        }
        Ok(this)
    }

    fn pvcs(&self) -> impl Iterator<Item = &Value> {
        self.objects.iter().filter(|it| it["kind"] == PVC.2)
    }

    /// Offers each PVC a new PersistentVolume with its files.
    pub async fn restore_volumes(&self, run: &TestRun) -> Result<()> {
        for pvc in self.pvcs() {
            let spec = &pvc["spec"];
            let volume = json!({
                "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": pvc["metadata"]["uid"]},
                "spec": {
                    "accessModes": spec["accessModes"], "capacity": spec["resources"]["requests"],
                    "storageClassName": spec["storageClassName"],
                    "hostPath": {"path": self.volumes.path().join(name(pvc))},
                    "claimRef": {"namespace": run.namespace, "name": name(pvc)},
                },
            });
            run.apply(&[volume]).await?;
        }
        Ok(())
    }
}

/// Waits until the objects have owners of the same kinds and names as before.
pub async fn until_owners_are_back(run: &TestRun, before: &[Value], kinds: &str) -> Result<()> {
    let id = |it: &Value| format!("{} {} {}", it["apiVersion"], it["kind"], name(it));
    let owners = |it: &Value| {
        let all = it["metadata"]["ownerReferences"].as_array().into_iter().flatten();
        let mut all: Vec<_> = all.map(|it| format!("{} {}", it["kind"], it["name"])).collect();
        all.sort();
        all
    };
    answer("all objects have their owners back", || async {
        let mut live = list(run, kinds).await?;
        live.retain(|now| before.iter().any(|old| id(old) == id(now) && owners(old) != owners(now)));
        ensure!(live.is_empty(), "not {}", live.iter().map(id).collect::<Vec<_>>().join(", "));
        Ok(())
    })
    .await
}

pub async fn list(run: &TestRun, kinds: &str) -> Result<Vec<Value>> {
    let text = ask(run, &["get", kinds, "-o", "json"]).await?;
    Ok(serde_json::from_value(serde_json::from_str::<Value>(&text)?["items"].take())?)
}

pub fn remove(object: &mut Value, path: &str, fields: &[&str]) {
    if let Some(all) = object.pointer_mut(path).and_then(Value::as_object_mut) {
        all.retain(|field, _| !fields.contains(&field.as_str()));
    }
}

fn resource(object: &Value) -> ApiResource {
    let [version, kind] = ["apiVersion", "kind"].map(|field| object[field].as_str().unwrap_or_default());
    let (group, version) = version.split_once('/').unwrap_or(("", version));
    ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind))
}

/// Creates an object without what belongs to its former life, unless one of its name exists.
pub async fn restore(run: &TestRun, mut object: Value) -> Result<()> {
    let assigned =
        ["uid", "resourceVersion", "generation", "generateName", "creationTimestamp", "ownerReferences"];
    remove(&mut object, "/metadata", &assigned);
    remove(&mut object, "", &["status"]);
    remove(&mut object, "/spec", &["volumeName"]);
    if object["spec"]["clusterIP"] != "None" {
        remove(&mut object, "/spec", &["clusterIP", "clusterIPs"]);
    }
    let api = Api::<DynamicObject>::namespaced_with(run.client.clone(), &run.namespace, &resource(&object));
    let how = PostParams { field_manager: Some("kubectl-create".into()), dry_run: false };
    if api.get_opt(name(&object)).await?.is_some() {
        return Ok(());
    }
    // Escaped as by Go, because Kubernetes compares the data of ControllerRevisions byte by byte.
    let body = object.to_string().replace('<', "\\u003c").replace('>', "\\u003e").replace('&', "\\u0026");
    let request = Request::new(api.resource_url()).create(&how, body.into_bytes())?;
    match run.client.request_text(request).await {
        Err(kube::Error::Api(status)) if status.code == 409 => Ok(()),
        other => {
            other.map(drop).with_context(|| format!("cannot restore {} {}", object["kind"], name(&object)))
        }
    }
}
