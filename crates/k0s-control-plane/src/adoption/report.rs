//! What users read before an adoption (C-83).

use api::reasons::k0s_control_plane::{events as event, reconciled};
use cluster_api::Reason;
use cluster_api::names::{ANNOTATION_CERTIFICATES_EXPIRY, kubeconfig_secret};
use membership::{Facts, Members};
use reconcile::{Event, PublishWhen};

use super::Step;
use super::decide::running_version;
use super::facts::{KUBECONFIG, REPORT};
use crate::observed::{Observed, OwnMachine};
use crate::rollout::up_to_date;

/// Every new controller gets these.
const OUR_FLAGS: [&str; 4] = ["--config", "-c", "--token-file", "--enable-dynamic-config"];

pub fn message(observed: &Observed, facts: &Facts, step: &Step) -> (Reason, String) {
    match step {
        Step::Begin | Step::Commit => (reconciled::PROGRESSING, "adopting the running cluster".to_owned()),
        Step::Wait(why) => (reconciled::WAITING_FOR_ADOPTION, why.clone()),
        Step::Refuse(problems) => {
            (reconciled::ADOPTION_REFUSED, format!("not adopted: {}", problems.join("\nalso: ")))
        }
        Step::Report => {
            let title = format!("the cluster is adopted when you remove the annotation {REPORT}");
            (reconciled::READY_TO_ADOPT, format!("{title}:\n* {}", lines(observed, facts).join("\n* ")))
        }
    }
}

/// Users who have not asked for the report get it too.
pub fn events(observed: &Observed, facts: &Facts, step: &Step) -> Vec<Event> {
    if !matches!(step, Step::Report | Step::Commit) {
        return Vec::new();
    }
    let event = |line| Event { publish: PublishWhen::New, ..Event::normal(event::ADOPTION_REPORT, line) };
    lines(observed, facts).into_iter().map(event).collect()
}

fn lines(observed: &Observed, facts: &Facts) -> Vec<String> {
    let mut all: Vec<_> = observed.candidates().map(|it| of_machine(observed, facts, it)).collect();
    if let Some(replicas) = facts.replicas.filter(|it| *it > facts.active().count()) {
        all.push(format!("controllers will be added, because spec.replicas is {replicas}"));
    }
    let expiry = |machine: &OwnMachine| machine.installation()?.certificates_expiry;
    if observed.candidates().any(|it| !it.has(ANNOTATION_CERTIFICATES_EXPIRY) && expiry(it).is_none()) {
        all.push(format!(
            "the age of the k0s certificates is unknown, so they count as new; put the expiry of pki/server.crt into each \
             Machine's annotation {ANNOTATION_CERTIFICATES_EXPIRY}"
        ));
    }
    all.push(
        "new controllers lack your own folders in the k0s manifests directory; put each into spec.k0sConfigSpec.files \
         whole or not at all, because k0s deletes the objects that a folder lacks"
            .to_owned(),
    );
    all.push(
        "workers may use the address of one controller; before you replace that controller, check the \
         server in the workers' kubelet.conf"
            .to_owned(),
    );
    if observed.adoption.secrets.get(KUBECONFIG).is_some_and(|it| it.meta.owner_references.is_none()) {
        let name = kubeconfig_secret(observed.cluster_name());
        all.push(format!(
            "your Secret {name} is not renewed; delete it, and the manager creates one that it renews"
        ));
    }
    all.push(
        "after the adoption, deleting a Machine or the Cluster resets its hosts and erases their k0s data"
            .to_owned(),
    );
    all
}

fn of_machine(observed: &Observed, facts: &Facts, machine: &OwnMachine) -> String {
    let (name, spec) = (machine.name(), &observed.object.spec);
    let member = Members::of(facts).and_then(|all| all.named(name)?.member);
    let role = member.map_or_else(|| "a controller".to_owned(), |it| format!("etcd member {}", it.name));
    let version = running_version(observed, machine);
    let shown = version.as_ref().map_or_default(ToString::to_string);
    let mut parts = vec![format!("Machine {name} is {role} and runs {shown}")];
    if observed.control_node(name).is_none() {
        parts.push("it has no ControlNode, so it cannot be updated in place".to_owned());
    }
    let endpoint = observed.cluster.as_ref().and_then(|it| it.endpoint());
    if endpoint.is_some_and(|endpoint| machine.addresses().any(|it| it.address == endpoint.host)) {
        parts.push(
            "the Cluster's endpoint is its address, so deleting this Machine breaks the endpoint unless \
             that is a virtual IP address"
                .to_owned(),
        );
    }
    let Some(found) = machine.installation() else {
        parts.push("its host was not inspected, so new controllers may lack its flags and configuration; put those into spec.k0sConfigSpec, with --enable-dynamic-config=false unless it has dynamic configuration".to_owned());
        return parts.join("; ");
    };
    if let Some(expiry) = found.certificates_expiry.filter(|_| !machine.has(ANNOTATION_CERTIFICATES_EXPIRY)) {
        let then = spec.certificates_expiry_days().map_or_default(|days| {
            format!(", and certificatesExpiryDays replaces it {days} days before that, at the earliest a day after the adoption")
        });
        parts.push(format!("its certificates expire at {expiry:.0}{then}"));
    }
    if !found.stacks.is_empty() {
        parts.push(format!("it has your own manifest folders {}", found.stacks.join(", ")));
    }
    let words = spec.k0s_config_spec.words();
    let given: Vec<_> = k0s::flags(&words).iter().map(|it| it.name).chain(OUR_FLAGS).collect();
    let lacking: Vec<_> = found.flags.iter().map(String::as_str).filter(|it| !given.contains(it)).collect();
    if !lacking.is_empty() {
        parts.push(format!(
            "new controllers would lack its flags {}, so add them to spec.k0sConfigSpec.args",
            lacking.join(" ")
        ));
    }
    if let Some(file) = found.config_file.as_ref().filter(|_| spec.k0s_config_spec.k0s.is_none()) {
        parts.push(format!("new controllers would lack its {file}, so copy that to spec.k0sConfigSpec.k0s"));
    }
    if found.fixed.is_none() {
        parts.push("its configuration cannot be read, so check yourself that the spec has the same storage and network".to_owned());
    }
    if !found.has("--enable-dynamic-config") {
        parts.push("it lacks --enable-dynamic-config, so it ignores spec.k0sConfigSpec.k0s".to_owned());
        if up_to_date::is_dynamic(observed) {
            parts.push(
                "no controller is added until spec.k0sConfigSpec.args has --enable-dynamic-config=false"
                    .to_owned(),
            );
        }
    }
    parts.join("; ")
}
