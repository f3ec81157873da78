//! Validation rules of hosted control planes (H-3).

use schemars::Schema;

use super::{VERSION, field_rule, rule, rule_unless};

/// The effective storage type of a spec called `S`.
const TYPE: &str = "(has(S.storage) && has(S.storage.type) ? S.storage.type : 'etcd')";
/// The effective number of replicas of a spec called `S`.
const REPLICAS: &str = "(has(S.replicas) ? S.replicas : 1)";
/// Whether a spec called `S` has a data source for kine. A stored spec may have the placeholder instead.
const SOURCE: &str = "(has(S.storage) && has(S.storage.kine) && \
    ((has(S.storage.kine.dataSourceSecretName) && S.storage.kine.dataSourceSecretName != '') || \
     (has(S.storage.kine.dataSourceURL) && S.storage.kine.dataSourceURL != '' && \
      S.storage.kine.dataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__')))";

/// The prefix in an external etcd of a spec called `S`, as a list that is empty if it has no external etcd.
const EXTERNAL: &str = "(has(S.storage) && has(S.storage.etcd) && has(S.storage.etcd.external) ? \
     [S.storage.etcd.external.?prefix.orValue('')] : [])";
/// Whether the pods of a spec called `S` run in another cluster.
const REMOTE: &str = "(has(S.remoteHostCluster) && has(S.remoteHostCluster.kubeconfigRef))";
const REMOTE_IN_V1BETA1: &str = "has(S.kubeconfigRef)";
const EXTERNAL_IN_V1BETA1: &str =
    "(has(S.etcd) && has(S.etcd.external) ? [S.etcd.external.?prefix.orValue('')] : [])";
const TYPE_IN_V1BETA1: &str = "(has(S.storage) && has(S.storage.type) ? S.storage.type : \
    (has(S.kineDataSourceSecretName) && S.kineDataSourceSecretName != '') || \
    (has(S.kineDataSourceURL) && S.kineDataSourceURL != '') ? 'kine' : 'etcd')";
const SOURCE_IN_V1BETA1: &str = "((has(S.kineDataSourceSecretName) && S.kineDataSourceSecretName != '') || \
    (has(S.kineDataSourceURL) && S.kineDataSourceURL != '' && \
     S.kineDataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__'))";

/// The beginning of a version, which is enough to compare its numbers. The API server estimates the cost of a rule by
/// the length of its patterns, and the complete pattern would exceed the budget.
const NUMBERS: &str = r"^v?[0-9]+\\.[0-9]+\\.";

fn of(expression: &str, spec: &str) -> String {
    expression.replace("S.", &format!("{spec}."))
}

/// A rule of [`hosted_spec`] with the fields of v1beta1.
pub(crate) fn hosted_rule_in_v1beta1(rule: &str) -> String {
    let mut rule = rule.to_owned();
    for spec in ["self", "oldSelf", "oldSelf.value()"] {
        for (new, old) in [
            (TYPE, TYPE_IN_V1BETA1),
            (SOURCE, SOURCE_IN_V1BETA1),
            (EXTERNAL, EXTERNAL_IN_V1BETA1),
            (REMOTE, REMOTE_IN_V1BETA1),
        ] {
            rule = rule.replace(&of(new, spec), &of(old, spec));
        }
    }
    rule
}

pub(crate) fn hosted_spec(schema: &mut Schema) {
    rule(
        schema,
        &format!("{} == {}", of(TYPE, "self"), of(TYPE, "oldSelf")),
        "storage.type cannot be changed, because the data is not migrated; create a new cluster, or restore the type and \
         storage.kine.dataSourceSecretName or storage.kine.dataSourceURL",
    );
    rule(
        schema,
        &format!("{} != 'kine' || {} == {}", of(TYPE, "self"), of(SOURCE, "self"), of(SOURCE, "oldSelf")),
        "storage.kine cannot switch between sqlite and a data source, because the data is not migrated; create a new \
         cluster",
    );
    rule(
        schema,
        &format!("{} != 'nats' || {} == {}", of(TYPE, "self"), of(REPLICAS, "self"), of(REPLICAS, "oldSelf")),
        "replicas cannot be changed with storage nats; create a new cluster",
    );
    rule(
        schema,
        &format!("{} == {}", of(EXTERNAL, "self"), of(EXTERNAL, "oldSelf")),
        "an external etcd cannot be added or removed, and its prefix cannot be changed, because the data is not \
         migrated; create a new cluster",
    );
    rule(
        schema,
        &format!("{} == {}", of(REMOTE, "self"), of(REMOTE, "oldSelf")),
        "kubeconfigRef cannot be added or removed, because the data is not moved; create a new cluster",
    );
    rule_unless(
        schema,
        &format!(
            "{} == {} && {} == {} && {} == {}",
            of(TYPE, "self"),
            of(TYPE, "oldSelf.value()"),
            of(REPLICAS, "self"),
            of(REPLICAS, "oldSelf.value()"),
            of(SOURCE, "self"),
            of(SOURCE, "oldSelf.value()"),
        ),
        &format!("{} != 'kine' || {} || {} <= 1", of(TYPE, "self"), of(SOURCE, "self"), of(REPLICAS, "self")),
        "replicas must be 1 with storage kine and no data source, because each pod would have its own database; set \
         storage.kine.dataSourceSecretName",
    );
    rule_unless(
        schema,
        "has(self.ingress) == has(oldSelf.value().ingress) && has(self.gateway) == has(oldSelf.value().gateway)",
        "!has(self.ingress) || !has(self.gateway)",
        "ingress and gateway cannot both be set; remove one of them",
    );
    field_rule(schema, "replicas", "self >= 0", "replicas must not be negative");
    field_rule(
        schema,
        "version",
        &format!("self == '' || self.matches('{VERSION}')"),
        "version must look like v1.34.1+k0s.0 or v1.34.1-k0s.0",
    );
    field_rule(
        schema,
        "version",
        &format!(
            "!self.matches('{NUMBERS}') || !oldSelf.matches('{NUMBERS}') || \
             self.split('.')[0].replace('v', '') == oldSelf.split('.')[0].replace('v', '')"
        ),
        "version cannot be changed to another major version",
    );
    field_rule(
        schema,
        "version",
        &format!(
            "!self.matches('{NUMBERS}') || !oldSelf.matches('{NUMBERS}') || \
             int(self.split('.')[1]) <= int(oldSelf.split('.')[1]) + 1"
        ),
        "upgrading more than one minor version at a time is not allowed by the Kubernetes skew policy",
    );
}

pub(crate) fn service(schema: &mut Schema) {
    field_rule(schema, "apiPort", "self >= 0 && self <= 65535", "apiPort must be between 1 and 65535");
    field_rule(
        schema,
        "konnectivityPort",
        "self >= 0 && self <= 65535",
        "konnectivityPort must be between 1 and 65535",
    );
    rule(
        schema,
        "!has(self.apiPort) || !has(self.konnectivityPort) || self.apiPort == 0 || self.apiPort != self.konnectivityPort",
        "apiPort and konnectivityPort must differ",
    );
    rule(
        schema,
        "!has(self.portAllocation) || self.portAllocation != 'Auto' || (has(self.type) && self.type == 'NodePort')",
        "portAllocation Auto requires type NodePort",
    );
}

pub(crate) fn persistence(schema: &mut Schema) {
    field_rule(
        schema,
        "type",
        "self in ['', 'emptyDir', 'hostPath', 'pvc']",
        "persistence.type must be emptyDir, hostPath or pvc",
    );
    rule(
        schema,
        "!has(self.type) || self.type != 'pvc' || has(self.persistentVolumeClaim)",
        "persistence.type pvc requires persistence.persistentVolumeClaim",
    );
    rule(
        schema,
        "!has(self.type) || self.type != 'hostPath' || (has(self.hostPath) && self.hostPath.startsWith('/'))",
        "persistence.type hostPath requires an absolute path in persistence.hostPath",
    );
}

pub(crate) fn etcd(schema: &mut Schema) {
    field_rule(schema, "replicas", "self in [1, 3, 5, 7]", "storage.etcd.replicas must be 1, 3, 5 or 7");
}

pub(crate) fn external_etcd(schema: &mut Schema) {
    field_rule(
        schema,
        "endpoints",
        "self.exists(url, url in oldSelf)",
        "one of the endpoints must stay, because another etcd would not have the data; add the new ones first",
    );
}
