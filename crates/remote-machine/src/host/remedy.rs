//! How a host that is not clean can be cleaned by hand: commands that can be copied from the message.

use bootstrap_data::quote_posix;

use super::inspection::Inspection;
use crate::facts::CleanUpFacts;
use crate::failure::{Failure, Reason};

/// The failure for a host that somebody else uses or has used.
pub(super) fn not_clean(found: &Inspection, what: &str) -> Failure {
    Failure::new(
        Reason::HostNotClean,
        format!(
            "{what}; if that is no longer needed, unmount the volumes of any pods and run `{}` as root on the host, or set annotation k0smotron.io/force-provision: \"true\", which does the same: k0s is reset, and all its data is deleted",
            commands(found)
        ),
    )
}

/// No command is offered, because volumes of pods may be mounted below that directory.
pub(super) fn other_kubelet(dir: &str) -> Failure {
    let message = format!(
        "{dir} has the keys or the pods of another kubelet; if they are no longer needed, stop that kubelet, unmount \
         the volumes of its pods, and empty the directory"
    );
    Failure::new(Reason::HostNotClean, message)
}

fn commands(found: &Inspection) -> String {
    // A host that was bootstrapped by this controller has a script that cleans it.
    if let Some(script) = &found.clean_up {
        return format!("sh {}", quote_posix(script));
    }
    let mut commands = Vec::new();
    if !found.services.is_empty() {
        let facts = found.command.as_deref().map_or_default(CleanUpFacts::of_service);
        let k0s = quote_posix(facts.k0s.as_deref().unwrap_or("k0s"));
        commands.push(format!("{k0s} stop"));
        let reset: Vec<String> = facts.reset_args.iter().map(|word| quote_posix(word)).collect();
        commands.push(format!("{k0s} reset {}", reset.join(" ")).trim_end().to_owned());
    } else if let Some(data_dir) = &found.database {
        // k0s need not be installed any more.
        let dir = quote_posix(data_dir);
        commands.push(format!("k0s reset --data-dir {dir} || rm -rf {dir}/etcd {dir}/db {dir}/pki"));
    }
    // Not the whole directory: if the working directory is /var, for example, it is /var/run, which others use too.
    let mut removal = vec!["rm -rf /var/lib/k0smotron".to_owned()];
    if let Some(runs) = &found.runs {
        removal.extend(found.others.iter().map(|(id, ..)| quote_posix(&format!("{runs}/{id}"))));
    }
    commands.push(removal.join(" "));
    commands.join("; ")
}
