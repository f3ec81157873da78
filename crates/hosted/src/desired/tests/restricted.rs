//! Pods that pass the Pod Security level `restricted` (H-131 to H-136).

use std::fs;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::Path;
use std::process::{Command, Output};

use api::hosted::PodUser;
use serde_json::{Value, json};

use crate::desired::{pod_security, validation};
use crate::observed::Observed;
use crate::observed::facts::{PvcFact, list};
use crate::reconcile::plan;
use crate::resources::restricted::{self, POD_USER};
use crate::rollout::missing::Missing;
use crate::rollout::rollback;
use crate::tests::settled::{ETCD, KINE, SQLITE, settled};
use crate::tests::world::{changed, effects, exposed, named, reconciled, running, with_keys, with_spec};

const RESTRICTED: &str = "podSecurity: Restricted\nimage: own/k0s";
const ON_A_PVC: &str = "persistence: {type: pvc, persistentVolumeClaim: {spec: {accessModes: [ReadWriteOnce], \
    resources: {requests: {storage: 1Gi}}}}}";

fn started(spec: &str, user: Option<PodUser>) -> Observed {
    let mut observed = exposed(with_keys(with_spec(spec)));
    observed.placement.user = user;
    (0..4).fold(observed, |observed, _| running(reconciled(observed)))
}

fn templates(observed: &Observed) -> Vec<Value> {
    observed.sets().map(|set| set.fact.template()).collect()
}

fn errors(mut observed: Observed, spec: &str) -> String {
    let asked = with_spec(spec);
    (observed.spec, observed.errors) = (asked.spec, asked.errors);
    cluster_api::ValidationError::join(&validation::errors(&observed))
}

#[test]
fn h131_all_containers_run_as_one_user_without_capabilities() {
    let observed = started(
        &format!("{ETCD}\n{RESTRICTED}\naudit: {{enabled: true}}\nmonitoring: {{enabled: true}}"),
        None,
    );
    let mut names = Vec::new();
    for template in templates(&observed) {
        let pod = &template["spec"];
        let expected = json!({
            "runAsNonRoot": true, "runAsUser": 65532, "runAsGroup": 65532, "fsGroup": 65532,
            "seccompProfile": {"type": "RuntimeDefault"},
        });
        assert_eq!(pod["securityContext"], expected);
        for container in list(&pod["containers"]).chain(list(&pod["initContainers"])) {
            let mut security = container["securityContext"].clone();
            security.as_object_mut().unwrap().shift_remove("readOnlyRootFilesystem");
            assert_eq!(
                security,
                json!({"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}})
            );
            names.push(container["name"].as_str().unwrap().to_owned());
        }
    }
    assert_eq!(names, ["etcd", "controller", "monitoring-agent", "monitoring-proxy", "audit"]);
}

#[test]
fn h131_k0s_runs_under_the_launcher_and_needs_nothing_in_run_even_with_a_patched_script() {
    let patch = r#"patches: [{target: {kind: ConfigMap, component: entrypoint}, patch: {type: merge, content: '{"data": {"k0smotron-entrypoint.sh": "exec k0s \"$@\""}}'}}]"#;
    for more in ["", patch] {
        let template = templates(&started(&format!("{ETCD}\n{RESTRICTED}\n{more}"), None)).remove(1);
        let args = template["spec"]["containers"][0]["args"].as_array().unwrap();
        assert_eq!(args[..3], ["k0s-launcher", "/bin/sh", "-ec"]);
        let script = args[3].as_str().unwrap();
        assert!(!script.contains(" /run/k0s/") && !script.contains(" /run/k0s."), "{script}");
    }
}

#[test]
fn h131_the_kubelet_creates_the_folders_above_mount_points() {
    let sub_paths = |mounts: &str| -> Vec<Value> {
        let template = templates(&started(&format!("{SQLITE}\n{RESTRICTED}\n{mounts}"), None)).remove(0);
        let mounts = list(&template["spec"]["containers"][0]["volumeMounts"]);
        mounts.filter(|it| it["name"] != "k0s-config").filter_map(|it| it.get("subPath").cloned()).collect()
    };
    assert_eq!(sub_paths(""), ["manifests"]);
    assert_eq!(
        sub_paths("mounts: [{path: /var/lib/k0s/pki/oidc, secret: {secretName: a}}]"),
        ["manifests", "pki"]
    );
    assert!(sub_paths("mounts: [{path: /var/lib/k0s/manifests, emptyDir: {}}]").is_empty());
}

#[test]
fn h131_baseline_is_what_clusters_without_the_field_have_and_get_back() {
    let spec = format!("{ETCD}\nimage: own/k0s");
    let before = started(&spec, None);
    assert_eq!(
        templates(&changed(before.clone(), &format!("{spec}\npodSecurity: Baseline"))),
        templates(&before)
    );
    let switched = running(changed(before.clone(), &format!("{ETCD}\n{RESTRICTED}")));
    assert!(switched.sets().all(restricted::is_in));
    assert_eq!(templates(&changed(switched, &spec)), templates(&before));
}

#[test]
fn h132_the_ids_of_the_namespace_are_followed_and_outlast_its_being_unreadable() {
    let ids = |observed: &Observed| -> Vec<Value> {
        let of =
            |it: &Value| json!(["runAsUser", "fsGroup"].map(|field| &it["spec"]["securityContext"][field]));
        templates(observed).iter().map(of).collect()
    };
    let mut observed = started(&format!("{ETCD}\n{RESTRICTED}"), Some(PodUser { user: 5000, group: 7000 }));
    assert_eq!(observed.metadata.annotations[POD_USER], "5000:7000");
    observed.placement.user = None;
    assert_eq!(ids(&reconciled(observed.clone())), vec![json!([5000, 7000]); 2]);
    observed.placement.user = Some(PodUser { user: 9000, group: 9000 });
    assert_eq!(ids(&reconciled(observed)), vec![json!([9000, 9000]); 2]);
}

#[test]
fn h133_a_switch_gets_the_recommended_image_or_is_refused() {
    let spec = format!("{ETCD}\npodSecurity: Restricted");
    let mut observed = settled(ETCD);
    assert!(errors(observed.clone(), &spec).contains("--unpacked-k0s-image"));
    observed.operator.unpacked_k0s_image = Some("shared/k0s".into());
    assert_eq!(errors(observed.clone(), &spec), "");
    let image = changed(observed, &spec).control_plane.unwrap().fact.image();
    assert_eq!(image.as_deref(), Some("shared/k0s:v1.36.3-k0s.2"));
}

#[test]
fn h133_what_cannot_go_with_it_is_named() {
    for (spec, expected) in [
        ("version: v1.35.7+k0s.0", "needs k0s 1.36"),
        ("persistence: {type: hostPath, hostPath: /a}", "spec.persistence.type"),
        ("mounts: [{path: /a, emptyDir: {}}, {path: /b, hostPath: {path: /b}}]", "spec.mounts[1]"),
        ("manifests: [{name: a, nfs: {server: b, path: /c}}]", "spec.manifests[0]"),
        ("controlPlaneFlags: [--data-dir=/a]", "spec.controlPlaneFlags[0]"),
        ("version: v1.37.0+k0s.0\nservice: {apiPort: 443}", "spec.service.apiPort"),
    ] {
        let found = errors(with_spec("replicas: 1"), &format!("{spec}\n{RESTRICTED}"));
        assert!(found.contains(expected) && found.matches("Restricted").count() == 1, "{found}");
        assert!(!errors(with_spec("replicas: 1"), spec).contains("Restricted"), "{spec}");
    }
    let running_version = errors(settled("version: v1.35.7+k0s.0\nreplicas: 3"), RESTRICTED);
    assert!(running_version.contains("needs k0s 1.36"), "{running_version}");
}

#[test]
fn h133_a_refused_pod_names_the_field() {
    let remedy = |observed: &Observed, refusal: &str| {
        let pod = Missing { set: observed.control_plane.as_ref().unwrap(), name: "kmc-one-0".into() };
        pod.explain(observed, Some(refusal)).unwrap()
    };
    let by_level = r#"violates PodSecurity "restricted:latest": runAsNonRoot != true"#;
    let mut observed = settled(SQLITE);
    for refusal in [by_level, "unable to validate against any security context constraint"] {
        assert!(remedy(&observed, refusal).contains("set spec.podSecurity to Restricted"), "{refusal}");
    }
    assert!(
        !remedy(&observed, r#"violates PodSecurity "baseline:latest": hostPath"#).contains("podSecurity")
    );
    observed.spec = with_spec(&format!("{SQLITE}\n{RESTRICTED}")).spec;
    assert!(remedy(&observed, by_level).contains("has not happened; correct the spec"));
}

#[test]
fn h134_a_database_on_an_empty_dir_does_not_switch() {
    let restricted = format!("{SQLITE}\n{RESTRICTED}");
    assert!(errors(settled(SQLITE), &restricted).contains("emptyDir"));
    assert!(errors(started(&restricted, None), SQLITE).contains("emptyDir"));
    assert_eq!(errors(started(&restricted, None), &restricted), "");
    // Its pods were refused, so it has no data.
    let never_started =
        (0..4).fold(exposed(with_keys(with_spec(SQLITE))), |observed, _| reconciled(observed));
    assert!(never_started.control_plane.is_some());
    assert_eq!(errors(never_started, &restricted), "");
}

#[test]
fn h134_only_volumes_that_change_hands_must_honour_fs_group() {
    let claims = |mut observed: Observed, spec: &str| {
        observed.spec = with_spec(spec).spec;
        pod_security::claims_to_hand_over(&observed).len()
    };
    let restricted = format!("{ETCD}\n{RESTRICTED}");
    assert_eq!((claims(settled(ETCD), &restricted), claims(settled(ETCD), ETCD)), (3, 0));
    let observed = started(&restricted, None);
    assert_eq!((claims(observed.clone(), ETCD), claims(observed, &restricted)), (3, 0));
    let csi = |fs_type: &str, mode: &str| json!({"accessModes": [mode], "csi": {"driver": "d", "volumeHandle": "h", "fsType": fs_type}});
    let by_default = Some("ReadWriteOnceWithFSType");
    for (volume, policy, is_refused) in [
        (json!({"hostPath": {"path": "/a"}}), None, true),
        (json!({"nfs": {"server": "a", "path": "/"}}), None, true),
        (json!({"local": {"path": "/a"}}), None, false),
        (csi("ext4", "ReadWriteOnce"), Some("None"), true),
        (csi("ext4", "ReadWriteOncePod"), by_default, false),
        (csi("ext4", "ReadWriteMany"), by_default, true),
        (csi("", "ReadWriteOnce"), by_default, true),
        (csi("", "ReadWriteMany"), Some("File"), false),
        (csi("", "ReadWriteMany"), None, false),
    ] {
        let error = pod_security::volume_error(
            &with_spec(ETCD),
            "a",
            &serde_json::from_value(volume.clone()).unwrap(),
            policy,
        );
        assert_eq!(error.is_some(), is_refused, "{volume} {policy:?}");
    }
}

#[test]
fn h134_a_refused_switch_advises_a_snapshot_only_if_the_storage_has_them() {
    let volume = serde_json::from_value(json!({"hostPath": {"path": "/a"}})).unwrap();
    for (storage, has_snapshots) in [
        ("{}", true),
        ("{type: nats}", false),
        ("{type: kine, kine: {dataSourceSecretName: database}}", false),
    ] {
        let observed = with_spec(&format!("storage: {storage}"));
        let remedy = pod_security::volume_error(&observed, "a", &volume, None).unwrap().remedy;
        assert_eq!(remedy.contains("Snapshot"), has_snapshots, "{remedy}");
    }
}

/// A cluster with sqlite whose StatefulSet has just got the restricted template.
fn switching_sqlite() -> Observed {
    let mut observed = settled(&format!("{KINE}\n{ON_A_PVC}\nimage: own/k0s"));
    let bound = PvcFact { phase: "Bound".into(), volume: "volume".into(), ..PvcFact::default() };
    observed.claims.push(named(&observed, "kmc-one-kmc-one-0", bound));
    reconciled(changed(observed, &format!("{KINE}\n{ON_A_PVC}\n{RESTRICTED}")))
}

#[test]
fn h134_sqlite_changes_hands_only_when_no_snapshot_has_its_volume_mounted() {
    let restarts =
        |observed: &Observed| effects(&plan(observed)).contains(&"delete Pod kmc-one-0".to_owned());
    let mut observed = switching_sqlite();
    assert!(restarts(&observed), "{:?}", effects(&plan(&observed)));
    observed.restore.pending = Some("snapshot".into());
    assert!(!restarts(&observed));
    observed.pods[0].annotations.insert(POD_USER.into(), "65532:65532".into());
    assert!(restarts(&observed));
}

#[test]
fn h134_a_pod_that_may_recover_does_not_give_way_to_one_that_is_refused() {
    let mut observed = running(switching_sqlite());
    (observed.pods[0].fact.ready_since, observed.pods[0].fact.running_since) = (None, None);
    observed.pods[0].fact.problem = Some("Error (exit code 1)".into());
    observed.placement.refuses_root = true;
    let mut observed = reconciled(observed);
    assert!(observed.sets().all(restricted::is_in) && rollback::remedy(&observed).contains("level baseline"));
    observed.placement.refuses_root = false;
    assert!(!reconciled(observed.clone()).sets().any(restricted::is_in), "{:?}", effects(&plan(&observed)));
}

#[test]
fn h132_new_ids_would_cost_a_database_on_an_empty_dir_only_while_its_pod_exists() {
    let mut observed = started(&format!("{SQLITE}\n{RESTRICTED}"), None);
    observed.pods[0].annotations.insert(POD_USER.into(), "65532:65532".into());
    let other = PodUser { user: 5000, group: 5000 };
    assert!(
        pod_security::data_ends_with_pod(&observed)
            && pod_security::has_pods_of_another_user(&observed, other)
    );
    assert!(!pod_security::has_pods_of_another_user(&observed, PodUser::default()));
    observed.pods.clear();
    assert!(!pod_security::has_pods_of_another_user(&observed, other));
}

#[test]
fn h135_only_a_cluster_that_was_restricted_closes_its_database_again() {
    let (spec, closes) = (format!("{KINE}\n{ON_A_PVC}\nimage: own/k0s"), "chmod 640");
    assert!(!templates(&started(&spec, None))[0].to_string().contains(closes));
    let restricted = started(&format!("{KINE}\n{ON_A_PVC}\n{RESTRICTED}"), Some(PodUser::default()));
    assert!(!templates(&restricted)[0].to_string().contains(closes));
    assert!(templates(&changed(restricted, &spec))[0].to_string().contains(closes));
}

/// Runs what precedes the usual script, in this folder, with another answer to one of its tests.
fn prepare(folder: &Path, config: &str, (test, answer): (&str, &str)) -> Output {
    let template = templates(&started(&format!("{KINE}\n{ON_A_PVC}\n{RESTRICTED}"), None)).remove(0);
    let script = template["spec"]["containers"][0]["args"][3].as_str().unwrap();
    let (start, _) = script.split_once("mkdir -p /var/lib/k0s/pki").unwrap();
    assert!(start.contains(test), "{start}");
    fs::write(folder.join("k0s.yaml"), config).unwrap();
    let root = folder.to_str().unwrap();
    let start = start.replace(test, answer).replace("/var/lib/k0s", root).replace("/etc/k0s", root);
    Command::new("/bin/sh").args(["-ec", &start]).output().unwrap()
}

fn mode(file: &Path) -> u32 {
    fs::metadata(file).unwrap().mode() & 0o777
}

const OF_ANOTHER_USER: (&str, &str) = (r#"[ ! -O "$db" ]"#, "true");

#[test]
fn h135_the_database_of_another_user_is_copied_once_and_opened_to_all() {
    for (config, path) in
        [("", "db/state.db"), ("    dataSource: sqlite://file:own/k.db?_journal=WAL\n", "own/k.db")]
    {
        let folder = tempfile::tempdir().unwrap();
        let database = folder.path().join(path);
        assert!(prepare(folder.path(), config, OF_ANOTHER_USER).status.success());
        assert_eq!((mode(&database), mode(database.parent().unwrap())), (0o666, 0o750));
        fs::write(&database, "data").unwrap();
        fs::set_permissions(&database, fs::Permissions::from_mode(0o664)).unwrap();
        let _keeps_its_inode = fs::File::open(&database).unwrap();
        let inode = || fs::metadata(&database).unwrap().ino();
        let inodes = [0, 1, 2].map(|_| (inode(), prepare(folder.path(), config, OF_ANOTHER_USER)).0);
        assert!(inodes[0] != inodes[1] && inodes[1] == inodes[2], "{inodes:?}");
        assert_eq!((mode(&database), &*fs::read_to_string(&database).unwrap()), (0o666, "data"));
    }
}

#[test]
fn h136_a_closed_volume_is_not_taken_for_an_empty_one_and_an_empty_one_still_is() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir_all(folder.path().join("manifests/k0s-telemetry")).unwrap();
    fs::write(folder.path().join("manifests/k0s-telemetry/has-data"), "").unwrap();
    let closed = prepare(folder.path(), "", ("[ ! -w $folder ]", "true"));
    assert_eq!(closed.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&closed.stderr).contains("honours fsGroup"));
    assert_eq!(prepare(folder.path(), "", OF_ANOTHER_USER).status.code(), Some(66));
}
