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
pub fn report(observed: &Inventory) -> Report {
    let mut entries = installation::entries(observed);
    entries.extend(observed.all("Cluster").map(|it| hosted::entry(observed, &it)));
    entries.extend(observed.all("K0smotronControlPlane").map(|it| hosted::control_plane(observed, &it)));
    entries.extend(observed.all("JoinTokenRequest").map(|it| hosted::token_request(observed, &it)));
    entries.extend(machines::entries(observed));
    entries.extend(templates::entries(observed));
    let is_switched = installation::is_switched(observed);
    for entry in &mut entries {
        check_left_alone(observed, is_switched, entry);
    }
    if observed.lacks_v1beta2("k0smotron.io") {
        entries.iter_mut().for_each(Entry::use_names_of_v1beta1);
    }
    Report::of(entries)
}

/// The manager sees more than the report does, so its own refusal counts too.
fn check_left_alone(observed: &Inventory, is_switched: bool, entry: &mut Entry) {
    if !matches!(&*entry.object.kind, "Cluster" | "K0smotronControlPlane" | "K0sControlPlane") {
        return;
    }
    let object = observed.get(&entry.object);
    if let Some(message) = object["notTakenOver"].as_str().filter(|_| is_switched) {
        entry.add(Code::NotTakenOver, message, "resolve this, and the manager continues by itself");
    }
    let cluster =
        Key::beside(&object, CAPI_CLUSTER, inventory::owner(&object, "Cluster").unwrap_or_default());
    if inventory::annotation(&object, "cluster.x-k8s.io/paused").is_some()
        || observed.get(&cluster)["spec"]["paused"] == true
    {
        entry.add(Code::Paused, "nothing is taken over while it is paused", "unpause it after the switch");
    }
}

/// The Secrets and ConfigMaps of the management cluster that specs name, and the inventory still lacks.
pub fn needed(observed: &Inventory) -> std::collections::BTreeSet<Key> {
    let hosted = observed.all("Cluster").flat_map(|it| hosted::objects::needed(&it));
    let on_machines = observed.all("K0sControlPlane").flat_map(|it| machines::needed(&it));
    hosted.chain(on_machines).chain(bootstrap::needed(observed)).filter(|key| !observed.has(key)).collect()
}
