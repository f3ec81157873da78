//! Which names and roles are accepted, and the objects that record them.

use std::fmt;

use anyhow::{Result, ensure};
use cluster_api::names::{LABEL_LIMIT, is_dns_label};
use jiff::Timestamp;
use serde_json::{Value, json};
use workload::PERSONAL_ACCESS as ACCESS;

use crate::object::{items, label, name, text};

/// The namespace of the ServiceAccounts.
pub const ACCOUNTS: &str = "k0smotron-access";
/// Annotation of such a ServiceAccount: when the last of its tokens expires, in RFC 3339. Kubernetes keeps no record of tokens.
pub const EXPIRES: &str = "k0smotron.io/access-expires";
pub const POD_SECURITY: &str = "pod-security.kubernetes.io/enforce";
/// The API server issues no shorter tokens.
const FEWEST_SECONDS: u32 = 600;

/// A role, and where it applies.
#[derive(Debug, PartialEq)]
pub struct Grant {
    pub role: String,
    pub namespace: Option<String>,
}

/// ServiceAccounts store this text.
impl fmt::Display for Grant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The name of a role may contain any character.
        write!(
            f,
            "{} in {}",
            crate::output::one_line(&self.role),
            self.namespace.as_deref().unwrap_or("all namespaces")
        )
    }
}

impl Grant {
    pub fn of(binding: &Value) -> Self {
        let namespace = binding["metadata"]["namespace"].as_str().map(str::to_owned);
        Self { role: text(binding, "/roleRef/name").to_owned(), namespace }
    }

    /// Refuses what would give much more than it seems to.
    pub fn check(&self) -> Result<()> {
        let reached = self.namespace.as_deref().unwrap_or("kube-system");
        ensure!(
            !(self.runs_pods() && ["kube-system", ACCOUNTS].contains(&reached)),
            "--role {self} could act as any ServiceAccount of {reached}; limit it to another namespace with --in, or ask \
             for --role cluster-admin"
        );
        Ok(())
    }

    /// Whether the holder's pods could leave this Namespace, unless a policy that we cannot see forbids it.
    pub fn reaches_nodes(&self, namespace: &Value) -> bool {
        self.runs_pods() && !matches!(label(namespace, POD_SECURITY), Some("baseline" | "restricted"))
    }

    fn runs_pods(&self) -> bool {
        ["edit", "admin"].contains(&&*self.role)
    }

    pub fn account(&self, holder: &str) -> Value {
        json!({"metadata": {"name": holder, "annotations": {ACCESS: self.to_string(), EXPIRES: Timestamp::UNIX_EPOCH}}})
    }

    /// Rights belong to the account, so another role would also reach the tokens that it already has.
    pub fn check_account(&self, account: &Value, revoke: &str) -> Result<()> {
        let former = account["metadata"]["annotations"][ACCESS].as_str().unwrap_or("an unknown role");
        ensure!(
            former == self.to_string(),
            "this name was issued with {former}, and its older kubeconfigs would also get {self}; choose another name \
             for --for, or first run `{revoke}`"
        );
        Ok(())
    }

    pub fn binding(&self, holder: &str) -> Value {
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": if self.namespace.is_some() { "RoleBinding" } else { "ClusterRoleBinding" },
            "metadata": {"name": format!("{ACCOUNTS}:{holder}"), "namespace": self.namespace, "labels": {ACCESS: holder}},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": self.role},
            "subjects": [{"kind": "ServiceAccount", "namespace": ACCOUNTS, "name": holder}],
        })
    }
}

/// Whether the plugin has created this binding for the holder.
pub fn is_issued(binding: &Value, holder: &str) -> bool {
    label(binding, ACCESS) == Some(holder)
}

/// Whether this binding names the holder, whoever has created it.
pub fn binds(binding: &Value, holder: &str) -> bool {
    items(binding, "/subjects").iter().any(|subject| match text(subject, "/kind") {
        "ServiceAccount" => {
            let namespace = subject.get("namespace").unwrap_or(&binding["metadata"]["namespace"]);
            subject["name"] == holder && namespace == ACCOUNTS
        }
        "User" => text(subject, "/name") == format!("system:serviceaccount:{ACCOUNTS}:{holder}"),
        _ => false,
    })
}

/// `None` for an account of an older plugin, whose tokens may last for any time.
pub fn expiry(account: &Value) -> Option<Timestamp> {
    account["metadata"]["annotations"][EXPIRES].as_str()?.parse().ok()
}

pub fn table(accounts: &[Value], bindings: &[Value], now: Timestamp) -> String {
    let row = |account: &Value| {
        let own = bindings.iter().filter(|it| binds(it, name(account)));
        let roles = own.map(|it| Grant::of(it).to_string()).collect::<Vec<_>>().join(", ");
        let expires = match expiry(account) {
            Some(at) if at > now => at.to_string(),
            Some(_) => "expired".to_owned(),
            None => "<unknown>".to_owned(),
        };
        vec![name(account).to_owned(), if roles.is_empty() { "<none>".to_owned() } else { roles }, expires]
    };
    let head = ["NAME", "ROLES", "EXPIRES"].map(str::to_owned).to_vec();
    crate::output::table(std::iter::once(head).chain(accounts.iter().map(row)))
}

/// The holder names a ServiceAccount and is the value of a label. Other names are not converted, because two people
/// could then share an account unawares.
pub fn holder(text: &str) -> Result<String, String> {
    if text == "default" {
        return Err("Kubernetes has its own ServiceAccount of that name; choose another".to_owned());
    }
    let is_valid = |it: &str| it != "default" && it.len() <= LABEL_LIMIT && it.split('.').all(is_dns_label);
    if is_valid(text) {
        return Ok(text.to_owned());
    }
    let similar = text.trim().to_lowercase().replace('@', ".").replace([' ', '_', '+'], "-");
    Err(format!(
        "use up to {LABEL_LIMIT} lowercase letters and digits, with '-' or '.' between them, such as {}",
        if is_valid(&similar) { &similar } else { "alice" }
    ))
}

pub fn namespace(text: &str) -> Result<String, &'static str> {
    is_dns_label(text).then(|| text.to_owned()).ok_or("write the name of one namespace, such as team-a")
}

pub fn seconds(text: &str) -> Result<u32, &'static str> {
    let seconds = u32::try_from(api::time_to_live::parse(text)?.as_secs()).ok();
    seconds
        .filter(|it| *it >= FEWEST_SECONDS)
        .ok_or("Kubernetes issues tokens for at least 10m and at most 136 years")
}
