//! The bootstrap script in stages, between which a template can run commands of its own (C-87).

use std::ops::Range;

use super::{END, Phase, Step, head, id, texts};
use crate::{Command, File, RenderError};

/// The script's first argument is the stage, and the others go to `k0s install`. Without one it runs all stages.
///
/// A template may leave out the download, and cloud-init goes on after a failure. So every stage begins with the steps
/// before the download, which include the guard against a second cluster, until they have succeeded once.
pub(crate) fn staged(
    files: &[File],
    mut steps: Vec<Step>,
    download: Range<usize>,
    fail_on_command_error: bool,
) -> Result<String, RenderError> {
    for step in steps.iter_mut().filter(|step| step.phase == Phase::Install) {
        step.command = Command::Script(format!("{} \"$@\"", step.command.to_posix()));
    }
    let head = head(&steps, fail_on_command_error, &id(files, &steps));
    let texts = texts(&steps)?;
    let start = steps.iter().position(|step| step.phase == Phase::Start).unwrap_or(steps.len());
    let [prepare, install, download, start] =
        [0..download.start, download.end..start, download, start..steps.len()]
            .map(|range| texts[range].concat());
    // Later stages need the variables of preK0sCommands.
    let keep = if steps.iter().any(|step| step.phase == Phase::Pre) {
        r#"k0smotron_save; mv "$k0smotron_state/bootstrap.exported""#
    } else {
        "touch"
    };
    Ok(format!(
        r#"{head}
k0smotron_stage=${{1:-}}
[ $# -eq 0 ] || shift
k0smotron_prepared=$k0smotron_state/bootstrap.prepared.$k0smotron_id
if [ ! -e "$k0smotron_prepared" ]; then
{prepare}{keep} "$k0smotron_prepared"
fi
. "$k0smotron_prepared"
cd "$PWD" || cd /
if [ "${{k0smotron_stage:-download}}" = download ]; then :
{download}fi
if [ "${{k0smotron_stage:-install}}" = install ]; then :
{install}fi
[ "${{k0smotron_stage:-start}}" = start ] || {{ trap - EXIT; exit 0; }}
{start}{END}"#
    ))
}
