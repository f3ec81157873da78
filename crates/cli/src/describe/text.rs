//! A report as text.

use api::reasons::pod::ready::IMAGE_NOT_PULLED;
use jiff::Timestamp;

use super::tree::{Part, Report};
use super::why::Finding;
use crate::output::{one_line, roughly};

/// Of more parts without findings, only these are listed.
const MOST_HEALTHY: usize = 10;

/// A heading and its state, or a line that has no second column.
type Line = (String, Option<String>);

/// The findings that the tree has above the main one. They are printed below the tree, so that the cause is read first.
struct Later {
    is_due: bool,
    lines: Vec<Line>,
}

/// Without `now` it has no times.
pub fn of(report: &Report, now: Option<Timestamp>) -> String {
    let mut lines = Vec::new();
    let mut later =
        Later { is_due: report.cluster.all_findings().iter().any(|it| it.is_main), lines: Vec::new() };
    part(&report.cluster, ("", ""), now, &mut lines, &mut later);
    lines.extend(later.lines);
    lines.extend(where_to_edit(report).map(|it| (it, None)));
    if let Some((end, now)) = report.deleted_at.zip(now) {
        let when =
            if end > now { format!("in {}", roughly(end.duration_since(now))) } else { "now".to_owned() };
        lines.push((format!("Its time to live ends {when}."), None));
    }
    lines.extend(report.unreadable.iter().map(|why| (format!("Not shown: {why}"), None)));
    let headings = lines.iter().filter(|(_, state)| state.is_some());
    let width = headings.map(|(heading, _)| heading.chars().count()).max().unwrap_or(0);
    let text = |(heading, state): &Line| {
        one_line(format!("{heading:width$}   {}", state.as_deref().unwrap_or_default()).trim_end()) + "\n"
    };
    lines.iter().map(text).collect()
}

/// Findings name fields of the `k0smotron.io` Cluster, which a K0smotronControlPlane overwrites, and a class that in turn.
fn where_to_edit(report: &Report) -> Option<String> {
    let control_plane = report.cluster.parts.iter().find(|it| it.kind == "K0smotronControlPlane")?;
    let names_field =
        |it: &Finding| it.reason == "Hibernated" || (it.reason != "Paused" && it.remedy.contains("spec."));
    let (cluster, name) = (&report.cluster.name, &control_plane.name);
    control_plane.parts.iter().flat_map(Part::all_findings).any(names_field).then(|| {
        let lacks_image = control_plane.all_findings().iter().any(|it| it.reason == IMAGE_NOT_PULLED.name);
        if report.has_class && lacks_image {
            format!(
                "Change the spec in the topology of Cluster {cluster}. Cluster API refuses another version until the \
                 control plane has started, so to correct that of a new cluster, delete it and create it again."
            )
        } else if report.has_class {
            format!(
                "Change the spec in the topology of Cluster {cluster}, usually in its variables, or in \
                 K0smotronControlPlane {name} if the ClusterClass does not set that field. Edits to the \
                 Cluster.k0smotron.io are reverted."
            )
        } else {
            format!("Change the spec in K0smotronControlPlane {name}, because edits to the Cluster.k0smotron.io are reverted.")
        }
    })
}

/// `first` begins the line of the part itself, and `further` all others.
fn part(
    this: &Part,
    (first, further): (&str, &str),
    now: Option<Timestamp>,
    lines: &mut Vec<Line>,
    later: &mut Later,
) {
    let is_hosted = this.kind == "Cluster" && this.api_version.starts_with("k0smotron.io/");
    let kind = if is_hosted { "Cluster.k0smotron.io" } else { &this.kind };
    let same = this.same_as.as_ref().map_or_default(|other| format!("; same cause as {other}"));
    lines.push((format!("{first}{kind} {}", this.name), Some(format!("{}{same}", this.state))));
    let indent = format!("{further}{}", if this.parts.is_empty() { "  " } else { "│ " });
    later.is_due &= !this.findings.iter().any(|it| it.is_main);
    if later.is_due && !this.findings.is_empty() {
        later.lines.push((format!("Also, of {kind} {}:", this.name), None));
    }
    for one in &this.findings {
        if later.is_due {
            finding(one, "  ", now, &mut later.lines);
        } else {
            finding(one, &indent, now, lines);
        }
    }
    let mut healthy = 0;
    let is_shown = |part: &&Part| {
        let is_healthy =
            part.kind == "Machine" && part.all_findings().is_empty() && !part.state.starts_with("not ");
        healthy += usize::from(is_healthy);
        !is_healthy || healthy <= MOST_HEALTHY
    };
    let shown: Vec<_> = this.parts.iter().filter(is_shown).collect();
    let left_out = this.parts.len() - shown.len();
    for (index, one) in shown.iter().enumerate() {
        let (branch, below) =
            if index + 1 == this.parts.len() { ("└─", "  ") } else { ("├─", "│ ") };
        part(one, (&format!("{further}{branch}"), &format!("{further}{below}")), now, lines, later);
    }
    if left_out > 0 {
        lines.push((format!("{further}└─and {left_out} more Machines that are as wanted"), None));
    }
}

fn finding(this: &Finding, indent: &str, now: Option<Timestamp>, lines: &mut Vec<Line>) {
    let since =
        this.since.zip(now).map(|(since, now)| format!(" for {}", roughly(now.duration_since(since))));
    lines.push((format!("{indent}{}{}", this.reason, since.unwrap_or_default()), None));
    for (label, text) in [("why:", &*this.why), ("next:", this.next), ("you:", this.remedy)] {
        for (index, line) in text.lines().enumerate() {
            lines.push((format!("{indent}  {:6}{line}", if index == 0 { label } else { "" }), None));
        }
    }
}
