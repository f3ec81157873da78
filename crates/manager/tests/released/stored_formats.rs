//! What released managers have stored for each other. These samples are never edited: a new format gets an additional one.

use api::records::survey::Answer;
use manager::features::FEATURES;
use reconcile::unknown_features;
use serde_json::json;

/// A feature that the manager no longer knew would pause every cluster that uses it.
#[test]
fn p44_the_recorded_features() {
    let of_adbdf4fc = "k0smotron.io/grown-size,k0smotron.io/recover-etcd,spec.backup+spec.remoteHostCluster.kubeconfigRef,\
        spec.backup.before,spec.persistence.maxSize,spec.podSecurity,spec.restore+spec.remoteHostCluster.kubeconfigRef,\
        spec.storage.etcd.persistence.maxSize";
    for key in ["k0smotron.io/features", "k0smotron.io/features.k0smotroncontrolplane"] {
        let annotations = [(key.to_owned(), format!("{of_adbdf4fc},future"))].into_iter().collect();
        assert_eq!(unknown_features(&annotations, FEATURES), ["future"], "{key}");
    }
}

#[test]
fn the_survey_of_a_host() -> anyhow::Result<()> {
    let host = json!({
        "cgroupV1": true, "oldDropIns": ["/etc/k0s/containerd.d/a.toml"], "ignoresChecks": true,
        "kubeletAcceptsCgroupV1": true, "profile": "default",
    });
    for host in [host, json!(null)] {
        let sample = json!({"requested": "2026-06-01T12:00:00Z", "host": host});
        assert_eq!(json!(serde_json::from_value::<Answer>(sample.clone())?), sample);
    }
    Ok(())
}
