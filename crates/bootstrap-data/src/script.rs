//! The bootstrap script. It contains all commands, in phases, so it can stop at a failure and be run again (C-12,
//! C-29).

mod stages;

use pki::SecretBytes;
use sha2::{Digest as _, Sha256};

use crate::{Command, File, NodeSetup, Permissions, RenderError, jinja, posix, quote_posix};
pub(crate) use stages::staged;

/// The last command of every setup. It creates the file that tells Cluster API of the success. The KubeVirt
/// provider reads it as an ordinary user, and demands this word.
pub const SENTINEL: &str =
    "(umask 022 && mkdir -p /run/cluster-api && echo success >/run/cluster-api/bootstrap-success.complete)";

/// The directory of the script if no working directory is given.
const DIR: &str = "/etc/k0s";
/// The file name of the script.
pub const SCRIPT_NAME: &str = "k0smotron-bootstrap.sh";

/// The file that the script writes when it has succeeded.
pub(crate) const DONE: &str = "/var/lib/k0smotron/bootstrap.done";

/// What a command is for. If it fails, the error message names the phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Phase {
    /// Commands of the user that run first (`preK0sCommands`).
    Pre,
    /// Making sure that the host does not initialize a second cluster.
    Guard,
    /// Downloading the k0s binary.
    Download,
    /// Installing or changing a systemd unit.
    Unit,
    /// Preparing a worker of a control plane behind an ingress.
    Ingress,
    /// Installing the service.
    Install,
    /// Starting the service.
    Start,
    /// Commands of the user that run after that (`postK0sCommands`).
    Post,
    /// Reporting the success to Cluster API.
    Sentinel,
}

impl Phase {
    /// The phase's name in the script and in messages.
    pub fn name(self) -> &'static str {
        match self {
            Self::Pre => "pre",
            Self::Guard => "guard",
            Self::Download => "download",
            Self::Unit => "unit",
            Self::Ingress => "ingress",
            Self::Install => "install",
            Self::Start => "start",
            Self::Post => "post",
            Self::Sentinel => "sentinel",
        }
    }

    /// The error of k0s if a former run of the script has done the same already. Then it is no failure.
    fn done_before(self) -> Option<&'static str> {
        match self {
            Self::Install => Some("already exists"),
            Self::Start => Some("already running"),
            _ => None,
        }
    }

    /// The field with the commands, if they are those of the user.
    fn field(self) -> Option<&'static str> {
        match self {
            Self::Pre => Some("preK0sCommands"),
            Self::Post => Some("postK0sCommands"),
            _ => None,
        }
    }
}

/// A command with its phase.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    pub phase: Phase,
    pub command: Command,
}

/// Settings for the script.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ScriptOptions<'a> {
    /// `workingDir`, by default `/etc/k0s`.
    pub working_dir: Option<&'a str>,
    /// `failOnCommandError`: a failing command of the user ends the script.
    pub fail_on_command_error: bool,
}

impl ScriptOptions<'_> {
    pub(crate) fn path(self) -> String {
        let dir = self.working_dir.filter(|dir| !dir.is_empty()).unwrap_or(DIR).trim_end_matches('/');
        format!("{dir}/{SCRIPT_NAME}")
    }
}

/// A setup with these files and the script. Its only command runs the script.
pub fn with_bootstrap_script(
    mut files: Vec<File>,
    steps: &[Step],
    options: ScriptOptions<'_>,
) -> Result<NodeSetup, RenderError> {
    let path = options.path();
    let text = script(steps, options.fail_on_command_error, &id(&files, steps))?;
    files.push(File::new(path.clone(), Permissions::PRIVATE_PROGRAM, text));
    let install = steps.iter().find_map(|step| match (step.phase, &step.command) {
        (Phase::Install, Command::Run(argv)) => Some(argv.words.clone()),
        _ => None,
    });
    Ok(NodeSetup { files, commands: vec![Command::run(["/bin/sh", &path])], custom: None, install })
}

/// Identifies a bootstrap. The script stores this on the host when it has succeeded, so it is not repeated there, but a
/// host can be bootstrapped again for another cluster. It depends on the files, which contain the join token.
fn id(files: &[File], steps: &[Step]) -> String {
    let mut hasher = Sha256::new();
    for file in files {
        hasher.update(file.content.expose());
    }
    for step in steps {
        hasher.update(posix::text(&step.command));
    }
    hex::encode(&hasher.finalize()[..8])
}

/// Our commands run in the shell of the script. Each command of the user is the input of a shell of its own, as a
/// here-document, so it needs no quoting.
fn script(steps: &[Step], fail_on_command_error: bool, id: &str) -> Result<SecretBytes, RenderError> {
    Ok((head(steps, fail_on_command_error, id) + &texts(steps)?.concat() + END).into())
}

/// All that comes before the first step.
fn head(steps: &[Step], fail_on_command_error: bool, id: &str) -> String {
    let mut text = beginning(steps, id);
    if steps.iter().any(|step| step.phase.field().is_some()) {
        text.extend([OWN_SHELL, if fail_on_command_error { USERS_END } else { USERS_WARN }]);
    }
    text
}

/// The lines of each step.
fn texts(steps: &[Step]) -> Result<Vec<String>, RenderError> {
    let mut texts = Vec::new();
    let templated = steps.iter().any(|step| jinja::is_template(&posix::text(&step.command)));
    for (index, Step { phase, command }) in steps.iter().enumerate() {
        let mut command = posix::unpiped(command);
        if command.contains('\0') {
            return Err(RenderError::Nul { index });
        }
        if templated && jinja::has_delimiters(&command) && !jinja::is_template(&command) {
            command = jinja::raw_lines(&command).ok_or(RenderError::Template { index })?;
        } else if jinja::is_template(&command) {
            command = jinja::own_lines(&command);
        }
        let phase_name = phase.name();
        let lines = if let Some(words) = phase.done_before() {
            let check = format!("k0smotron_unless_done_before $? {}", quote_posix(words));
            vec![
                format!("k0smotron_begin {phase_name}"),
                "k0smotron_output=$( {".to_owned(),
                command,
                "} 2>&1 )".to_owned(),
                check,
            ]
        } else if let Some(field) = phase.field() {
            let place = steps[..index].iter().filter(|step| step.phase == *phase).count();
            let end = end_of_document(&command);
            vec![
                format!("k0smotron_begin {phase_name} '{field}[{place}]'"),
                format!("k0smotron_users <<'{end}'"),
                command,
                end,
            ]
        } else {
            vec![format!("k0smotron_begin {phase_name}"), command, "k0smotron_ours $?".to_owned()]
        };
        texts.push(format!("\n{}\n", lines.join("\n")));
    }
    Ok(texts)
}

/// The last line of a here-document. The command must not contain it.
fn end_of_document(command: &str) -> String {
    let mut end = "K0SMOTRON_COMMAND_ENDS".to_owned();
    while command.lines().any(|line| line == end) {
        end.push('_');
    }
    end
}

/// If the script has succeeded before, it only creates the file for Cluster API again, which disappears with a reboot
/// (C-12).
fn beginning(steps: &[Step], id: &str) -> String {
    let sentinel = steps.iter().filter(|step| step.phase == Phase::Sentinel);
    let sentinel: String =
        sentinel.flat_map(|step| ["  ".to_owned(), posix::text(&step.command), "\n".to_owned()]).collect();
    format!("{PLACES}k0smotron_id={id}\n{IF_DONE}\n{sentinel}  exit\nfi\n{BEGINNING}")
}

const PLACES: &str = "#!/bin/sh
# Turns this host into a node. Safe to run again: a run that was complete is not repeated.
k0smotron_state=/var/lib/k0smotron
k0smotron_log=/var/log/k0smotron-bootstrap.log
";

const IF_DONE: &str =
    r#"if [ "$(cat "$k0smotron_state/bootstrap.done" 2>/dev/null)" = "$k0smotron_id" ]; then"#;

const BEGINNING: &str = r#"mkdir -p "$k0smotron_state" "${k0smotron_log%/*}"
rm -f "$k0smotron_state/bootstrap.failed" "$k0smotron_state/bootstrap.exported"
( umask 077; : >>"$k0smotron_log" )
exec 3>&2 >>"$k0smotron_log" 2>&1

# Notes the phase, the name of a command of the user's, and where in the log its output begins.
k0smotron_begin() {
  k0smotron_phase=$1
  k0smotron_command=${2:-}
  k0smotron_before=$(wc -c <"$k0smotron_log")
}
# Says the phase first, then the last lines of what has failed.
k0smotron_failed() {
  k0smotron_code=$?
  trap - EXIT
  # A command that ends this shell with 0 has still kept the others from running.
  [ "$k0smotron_code" -eq 0 ] && k0smotron_code=1
  k0smotron_cause=$(tail -c "+$((k0smotron_before + 1))" "$k0smotron_log" | grep -v '^[[:space:]]*$' | tail -n 3)
  k0smotron_phase_failed="phase $k0smotron_phase failed with exit code $k0smotron_code${k0smotron_command:+ in $k0smotron_command}"
  echo "$k0smotron_phase_failed"
  printf '%s (log: %s)\n%s\n' "$k0smotron_phase_failed" "$k0smotron_log" "$k0smotron_cause" >&3
  echo "$k0smotron_phase $k0smotron_code" >"$k0smotron_state/bootstrap.failed"
  exit "$k0smotron_code"
}
k0smotron_begin begin
trap k0smotron_failed EXIT

k0smotron_ours() {
  [ "$1" -eq 0 ] || exit "$1"
}
k0smotron_unless_done_before() {
  printf '%s\n' "$k0smotron_output"
  case "$k0smotron_output" in
    *"$2"*) return 0 ;;
  esac
  k0smotron_ours "$1"
}
"#;

/// Runs its input in a subshell, which may end itself. Its variables and the directory that it ends in are handed on,
/// also to our commands: they may need its proxy. A shell ends if its own constants are set, so those are left out.
/// Clouds limit the size of user data, so only a script with commands of the user has this.
const OWN_SHELL: &str = r#"k0smotron_names() {
  set | LC_ALL=C sed -n 's/^\([A-Za-z_][A-Za-z0-9_]*\)=.*/\1/p'
}
k0smotron_save() (
  set +aeuC; umask 077; unset IFS
  exec >"$k0smotron_state/bootstrap.exported"
  k0smotron_env=$(export -p)
  for k0smotron_n in $k0smotron_known $(k0smotron_names); do
    case $k0smotron_n in k0smotron_*|BASH*|UID|EUID|PPID|SHELLOPTS|FUNCNAME|GROUPS|RANDOM|LINENO|OPTIND|IFS) continue ;; esac
    eval "set -- \${$k0smotron_n+\"\$$k0smotron_n\"}"
    case $#$1 in
      0) echo "unset $k0smotron_n" ;;
      *\'*) printf '%s\n' "$1" | sed "s/'/'\\\\''/g;1s/^/$k0smotron_n='/;\$s/\$/'/" ;;
      *) printf "%s='%s'\n" "$k0smotron_n" "$1" ;;
    esac
    case $k0smotron_env in *"export $k0smotron_n="*) echo "export $k0smotron_n" ;; esac
  done
) 2>/dev/null
k0smotron_own_shell() {
  k0smotron_known=$(k0smotron_names)
  (
    trap k0smotron_save EXIT
    eval "$(cat)"
    { k0smotron_code=$?; set +x; } 2>/dev/null
    k0smotron_save
    exit "$k0smotron_code"
  ) 3>&-
  k0smotron_code=$?
  [ -s "$k0smotron_state/bootstrap.exported" ] || return "$k0smotron_code"
  . "$k0smotron_state/bootstrap.exported"
  rm -f "$k0smotron_state/bootstrap.exported"
  cd "$PWD" || cd /
  return "$k0smotron_code"
}
"#;

const USERS_END: &str = "k0smotron_users() {
  k0smotron_own_shell
  k0smotron_ours $?
}
";

/// In a condition, the subshell would ignore `set -e`.
const USERS_WARN: &str = r#"k0smotron_users() {
  k0smotron_own_shell
  [ "$k0smotron_code" -eq 0 ] && return 0
  echo "$k0smotron_command failed with exit code $k0smotron_code; going on"
  echo "$k0smotron_phase $k0smotron_code" >>"$k0smotron_state/bootstrap.warnings"
}
"#;

const END: &str = r#"
trap - EXIT
echo "$k0smotron_id" >"$k0smotron_state/bootstrap.done"
exit 0
"#;
