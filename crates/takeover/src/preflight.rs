//! The report before a take-over: what each cluster keeps, what is in the way, and the remedy (T-30, T-31).

mod bootstrap;
pub(crate) mod hosted;
pub(crate) mod installation;
pub(crate) mod inventory;
pub(crate) mod machines;
mod report;
mod templates;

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
    if seen.lacks_v1beta2("k0smotron.io") {
        entries.iter_mut().for_each(Entry::use_names_of_v1beta1);
    }
    Report::of(entries)
}

/// The Secrets and ConfigMaps of the management cluster that specs name, and the inventory still lacks.
pub fn needed(seen: &Inventory) -> std::collections::BTreeSet<Key> {
    let hosted = seen.all("Cluster").flat_map(|it| hosted::objects::needed(&it));
    let on_machines = seen.all("K0sControlPlane").flat_map(|it| machines::needed(&it));
    hosted.chain(on_machines).chain(bootstrap::needed(seen)).filter(|key| !seen.has(key)).collect()
}
