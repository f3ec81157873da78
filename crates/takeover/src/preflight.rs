//! The report before a take-over: what each cluster keeps, what is in the way, and the remedy (T-30, T-31).

mod bootstrap;
pub(crate) mod hosted;
pub(crate) mod installation;
pub(crate) mod inventory;
pub(crate) mod machines;
mod report;
pub(crate) mod templates;

pub use hosted::objects::{hosting_secret, needed_in_hosting_cluster};
pub use inventory::{CAPI_CLUSTER, HostingProblem, Inventory, Key, to_v1beta2};
pub use report::{Code, Edit, Entry, Finding, Report, Severity};
pub use templates::WITHOUT_CONVERSION;

/// Judges an installation and its clusters.
pub fn report(seen: &Inventory) -> Report {
    let mut entries = installation::entries(seen);
    entries.extend(seen.all("Cluster").map(|it| hosted::entry(seen, &it)));
    entries.extend(seen.all("K0smotronControlPlane").map(|it| hosted::control_plane(seen, &it)));
    entries.extend(seen.all("JoinTokenRequest").map(|it| hosted::token_request(seen, &it)));
    entries.extend(machines::entries(seen));
    entries.extend(templates::entries(seen));
    let is_switched = installation::is_switched(seen);
    for entry in &mut entries {
        check_left_alone(seen, is_switched, entry);
    }
    if seen.lacks_v1beta2("k0smotron.io") {
        entries.iter_mut().for_each(Entry::use_names_of_v1beta1);
    }
    Report::of(entries)
}

/// The manager sees more than the report does, so its own refusal counts too.
fn check_left_alone(seen: &Inventory, is_switched: bool, entry: &mut Entry) {
    if !matches!(&*entry.object.kind, "Cluster" | "K0smotronControlPlane" | "K0sControlPlane") {
        return;
    }
    let object = seen.get(&entry.object);
    if let Some(message) = object["notTakenOver"].as_str().filter(|_| is_switched) {
        entry.add(Code::NotTakenOver, message, "resolve this, and the manager continues by itself");
    }
    let cluster =
        Key::beside(&object, CAPI_CLUSTER, inventory::owner(&object, "Cluster").unwrap_or_default());
    if inventory::annotation(&object, "cluster.x-k8s.io/paused").is_some()
        || seen.get(&cluster)["spec"]["paused"] == true
    {
        entry.add(Code::Paused, "nothing is taken over while it is paused", "unpause it after the switch");
    }
}

/// The Secrets and ConfigMaps of the management cluster that specs name, and the inventory still lacks.
pub fn needed(seen: &Inventory) -> std::collections::BTreeSet<Key> {
    let hosted = seen.all("Cluster").flat_map(|it| hosted::objects::needed(&it));
    let on_machines = seen.all("K0sControlPlane").flat_map(|it| machines::needed(&it));
    hosted.chain(on_machines).chain(bootstrap::needed(seen)).filter(|key| !seen.has(key)).collect()
}
