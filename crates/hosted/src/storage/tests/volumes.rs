//! But for their size, volumes that exist stay as they are, and a spec that asks for others holds up nothing else.

use reconcile::{ConditionStatus, Effect};
use serde_json::Value;

use crate::observed::Observed;
use crate::plan::ClusterPlan;
use crate::reconcile::plan;
use crate::tests::settled::{condition, settled};
use crate::tests::world::{effects, kind, with_spec};

const ON_A_PVC: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine}\npersistence: {type: pvc, persistentVolumeClaim: {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}";

fn etcd(version: &str, persistence: &str) -> String {
    format!("version: {version}\nreplicas: 3\nstorage: {{etcd: {{persistence: {persistence}}}}}")
}

fn set<'a>(plan: &'a ClusterPlan, name: &str) -> &'a Value {
    let set = plan.all_effects().find_map(|effect| match effect {
        Effect::Apply(object)
            if kind(object) == "StatefulSet" && object.metadata.name.as_deref() == Some(name) =>
        {
            Some(&object.data["spec"])
        }
        _ => None,
    });
    set.unwrap_or_else(|| panic!("no {name} in {:?}", effects(plan)))
}

#[test]
fn another_storage_class_is_reported_and_the_rest_of_the_spec_is_followed() {
    let mut observed = settled(&etcd("v1.36.3+k0s.2", "{size: 1Gi}"));
    let live = set(&plan(&observed), "kmc-one-etcd")["volumeClaimTemplates"].clone();
    observed.spec = with_spec(&etcd("v1.36.4+k0s.0", "{size: 1Gi, storageClass: fast}")).spec;
    let next = plan(&observed);
    assert_eq!(set(&next, "kmc-one-etcd")["volumeClaimTemplates"], live, "Kubernetes refuses others");
    let image = &set(&next, "kmc-one")["template"]["spec"]["containers"][0]["image"];
    assert!(image.as_str().unwrap().ends_with("v1.36.4-k0s.0"), "{image}");
    let reconciled = condition(&next, "Reconciled");
    assert_eq!((reconciled.status, reconciled.reason.as_str()), (ConditionStatus::False, "InvalidSpec"));
    for part in [
        "spec.storage.etcd.persistence.storageClass: \"fast\": cannot change while the volumes exist",
        "remove it",
    ] {
        assert!(reconciled.message.contains(part), "{}", reconciled.message);
    }
    assert_eq!(condition(&next, "Available").status, ConditionStatus::True);

    observed.spec = with_spec(&etcd("v1.36.3+k0s.2", "{size: 1024Mi}")).spec;
    assert_eq!(
        condition(&plan(&observed), "Reconciled").status,
        ConditionStatus::True,
        "and there is a way back"
    );
}

#[test]
fn the_pvc_of_the_control_plane_stays_as_it_is_too() {
    let mut observed = settled(ON_A_PVC);
    let live = set(&plan(&observed), "kmc-one")["volumeClaimTemplates"].clone();
    observed.spec = with_spec(&ON_A_PVC.replace("ReadWriteOnce", "ReadWriteMany")).spec;
    let next = plan(&observed);
    assert_eq!(set(&next, "kmc-one")["volumeClaimTemplates"], live);
    let message = &condition(&next, "Reconciled").message;
    let path = "spec.persistence.persistentVolumeClaim.spec.accessModes: [\"ReadWriteMany\"]";
    assert!(message.starts_with(path), "{message}");
}

/// The pods could not be created: their template would refer to a volume for which there is no claim template.
#[test]
fn a_data_volume_cannot_become_another_kind_of_volume_or_get_another_name() {
    let without = "version: v1.36.3+k0s.2\nstorage: {type: kine}\npersistence: {type: emptyDir}";
    let renamed = ON_A_PVC.replace("name: data", "name: other");
    let on_the_host = without.replace("emptyDir", "hostPath, hostPath: /data");
    for (before, after, path) in [
        (without, ON_A_PVC, "spec.persistence.type"),
        (ON_A_PVC, &on_the_host, "spec.persistence.type"),
        (ON_A_PVC, &renamed, "spec.persistence.persistentVolumeClaim.metadata.name"),
        (without, &on_the_host, "spec.persistence: hostPath /data: the database would stay behind"),
        (&on_the_host, without, "spec.persistence: emptyDir: the database would stay behind"),
    ] {
        let mut observed = settled(before);
        observed.spec = with_spec(after).spec;
        let next = plan(&observed);
        let reconciled = condition(&next, "Reconciled");
        assert_eq!(reconciled.reason, "InvalidSpec");
        let message = &reconciled.message;
        let remedy = if (before, after) == (without, ON_A_PVC) { "k0smotron persist" } else { "set it back" };
        assert!(message.starts_with(path) && message.contains(remedy), "{message}");
    }
}

#[test]
fn a_new_mount_cannot_hide_the_database() {
    let nats = "version: v1.36.3+k0s.2\nstorage: {type: nats}";
    for (spec, path, hides) in [
        (ON_A_PVC, "/var/lib/k0s/db/", true),
        (ON_A_PVC, "/var/lib/k0s/dbx", false),
        (nats, "/nats-data/jetstream", true),
        (nats, "/var/lib/k0s/db", false),
    ] {
        let with_mount = format!("{spec}\nmounts: [{{path: {path}, hostPath: {{path: /a}}}}]");
        let mut observed = settled(spec);
        observed.spec = with_spec(&with_mount).spec;
        let message = condition(&plan(&observed), "Reconciled").message.clone();
        assert_eq!(message.contains("would hide the database"), hides, "{path}: {message}");
        let from_the_start = plan(&settled(&with_mount));
        assert_eq!(condition(&from_the_start, "Reconciled").status, ConditionStatus::True);
    }
}

#[test]
fn the_mount_that_holds_the_database_stays() {
    let on = |claim| with_database_on(&format!("persistentVolumeClaim: {{claimName: {claim}}}"));
    for spec in [ON_A_PVC, &on("b")] {
        let mut observed = settled(&on("a"));
        observed.spec = with_spec(spec).spec;
        let message = condition(&plan(&observed), "Reconciled").message.clone();
        assert!(
            message.contains("restore the mount of persistentVolumeClaim a at /var/lib/k0s/db"),
            "{message}"
        );
    }
}

fn with_database_on(volume: &str) -> String {
    format!("{ON_A_PVC}\nmounts: [{{path: /var/lib/k0s/db, {volume}}}]")
}

fn is_followed(mut observed: Observed, spec: &str) -> bool {
    observed.spec = with_spec(spec).spec;
    condition(&plan(&observed), "Reconciled").status == ConditionStatus::True
}

#[test]
fn a_database_stays_on_other_kinds_of_volumes_too() {
    let observed = settled(&with_database_on("nfs: {server: a, path: /a}"));
    for other in ["emptyDir: {}", "nfs: {server: b, path: /a}"] {
        assert!(!is_followed(observed.clone(), &with_database_on(other)), "{other}");
    }
}

#[test]
fn a_pod_template_cannot_replace_the_volume_of_the_database() {
    let spec = with_database_on("hostPath: {path: /a}");
    let volumes = "[{name: var-lib-k0s-db, hostPath: {path: /b}}]";
    assert!(!is_followed(settled(&spec), &format!("{spec}\npodTemplate: {{spec: {{volumes: {volumes}}}}}")));
}

#[test]
fn the_mount_of_the_database_can_be_corrected_until_a_pod_has_served() {
    let mut observed = settled(&with_database_on("hostPath: {path: /misspelt}"));
    observed.pods[0].fact.ready_since = None;
    observed.secrets.retain(|secret| !["one-kubeconfig", "kmc-one-accepted-spec"].contains(&&*secret.name));
    observed.metadata.annotations.clear();
    assert!(is_followed(observed, &with_database_on("hostPath: {path: /a}")));
}

#[test]
fn paths_of_mounts_are_compared_as_the_kubelet_reads_them() {
    let at = |path| format!("{ON_A_PVC}\nmounts: [{{path: {path}, hostPath: {{path: /a}}}}]");
    let container = "{name: controller, volumeMounts: [{name: certs, mountPath: var/lib/k0s/db}]}";
    let relative = format!("{ON_A_PVC}\npodTemplate: {{spec: {{containers: [{container}]}}}}");
    let accepted = [
        is_followed(settled(&at("/var/lib/k0s//db")), &at("/var/lib/k0s//db")),
        with_spec(&at("/var/lib//k0s")).errors.is_empty(),
        is_followed(settled(ON_A_PVC), &relative),
    ];
    assert_eq!(accepted, [true, false, false]);
}
