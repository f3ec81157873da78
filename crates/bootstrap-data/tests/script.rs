//! The bootstrap script: its text, and what it does in a real shell.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking, its helpers too")]

use std::path::Path;

use bootstrap_data::{
    Argv, Command, Downloader, Phase, SENTINEL, ScriptOptions, Step, cloud_config, shell,
    with_bootstrap_script,
};
use k0s::{Checksums, Download, NodeArgs, START_WORKER, install_worker};

fn step(phase: Phase, text: &str) -> Step {
    Step { phase, command: Command::Script(text.into()) }
}

fn worker_steps() -> Vec<Step> {
    let version = "v1.31.2+k0s.0".parse().unwrap();
    let download =
        Download::choose(false, None, &Checksums::new(), Some(&version), "/usr/local/bin").unwrap();
    let args = NodeArgs { machine: Some("m1"), use_system_hostname: false, user: &["--debug".to_owned()] };
    let install = Command::run(install_worker("/usr/local/bin", "/etc/k0s.token", &args));
    let mut steps = vec![step(Phase::Pre, "export A=1\ncd /tmp")];
    steps.extend(
        download_commands(&download).into_iter().map(|command| Step { phase: Phase::Download, command }),
    );
    steps.push(Step { phase: Phase::Install, command: install });
    steps.extend([
        step(Phase::Start, START_WORKER),
        step(Phase::Post, "echo \"$A\""),
        step(Phase::Sentinel, SENTINEL),
    ]);
    steps
}

#[test]
fn a_workers_script_is_one_file_and_one_command() {
    let setup = with_bootstrap_script(Vec::new(), &worker_steps(), ScriptOptions::default()).unwrap();
    assert_eq!(setup.commands, [Command::run(["/bin/sh", "/etc/k0s/k0smotron-bootstrap.sh"])]);
    assert_eq!(setup.files[0].permissions.to_string(), "0700");
    // The clean-up of a host needs this command, and cannot find it in the script.
    assert_eq!(setup.install.as_ref().unwrap()[..3], ["/usr/local/bin/k0s", "install", "worker"]);
    insta::assert_snapshot!(cloud_config(&setup).unwrap().expose_str().unwrap());
}

#[test]
fn without_a_script_the_commands_are_written_one_per_line() {
    let commands: Vec<_> = worker_steps().into_iter().map(|step| step.command).collect();
    insta::assert_snapshot!(shell(&commands));
    let version = "v1.31.2+k0s.0".parse().unwrap();
    let forms = [None, Some("https://h/k0s"), Some("oci://r.example/k0s@sha256:ab")].map(|url| {
        shell(&download_commands(
            &Download::choose(false, url, &Checksums::new(), Some(&version), "").unwrap(),
        ))
    });
    insta::assert_snapshot!(forms.join("\n"));
}

/// Instance data is filled in, and other templates in the same script reach the host unchanged.
#[test]
fn literal_templates_are_kept_from_cloud_init_beside_instance_data() {
    let go = step(Phase::Pre, "docker inspect -f '{{.Id}}' x; echo ${#A}");
    let instance = step(Phase::Post, "echo {{ ds.meta_data.hostname }}");
    let text = |steps: &[Step]| {
        let setup = with_bootstrap_script(Vec::new(), steps, ScriptOptions::default()).unwrap();
        cloud_config(&setup).unwrap().expose_str().unwrap().to_owned()
    };
    let both = text(&[go.clone(), instance]);
    let (_, pre) = both.split_once("k0smotron_begin pre 'preK0sCommands[0]'\n").unwrap();
    insta::assert_snapshot!(pre);
    assert!(text(&[go]).contains("encoding: b64"), "without instance data nothing is a template");
}

/// Runs a script with its paths moved to a directory of the test. Returns its exit code and standard error.
fn run(dir: &Path, steps: &[Step], fail_on_command_error: bool) -> (i32, String) {
    let options = ScriptOptions { fail_on_command_error, ..ScriptOptions::default() };
    let setup = with_bootstrap_script(Vec::new(), steps, options).unwrap();
    let text = setup.files[0].content.expose_str().unwrap();
    let moved = text.replace("/var/", &format!("{}/var/", dir.display()));
    let script = dir.join("script.sh");
    std::fs::write(&script, moved).unwrap();
    let output = std::process::Command::new("/bin/sh").arg(&script).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
}

fn state(dir: &Path, name: &str) -> Option<String> {
    std::fs::read_to_string(dir.join("var/lib/k0smotron").join(name)).ok()
}

fn new_dir(name: &str) -> std::path::PathBuf {
    let dir = std::env::temp_dir().join(format!("bootstrap-script-{}-{name}", std::process::id()));
    let _ = std::fs::remove_dir_all(&dir);
    std::fs::create_dir_all(&dir).unwrap();
    dir
}

#[test]
fn c12_a_successful_script_is_not_repeated_and_reports_its_success_again_after_a_reboot() {
    let dir = new_dir("complete");
    let (out, sentinel) = (dir.join("out"), dir.join("sentinel"));
    let steps = [
        step(Phase::Install, &format!("echo installed >>{}", out.display())),
        step(Phase::Sentinel, &format!("touch {}", sentinel.display())),
    ];
    assert_eq!(run(&dir, &steps, false).0, 0);
    assert!(state(&dir, "bootstrap.done").is_some());
    std::fs::remove_file(&sentinel).unwrap();
    assert_eq!(run(&dir, &steps, false).0, 0);
    assert!(sentinel.exists());
    assert_eq!(std::fs::read_to_string(&out).unwrap(), "installed\n");
    std::fs::remove_dir_all(dir).unwrap();
}

/// With Ignition the script runs again after a reboot, when k0s may run or have been updated.
#[test]
fn c12_a_bootstrap_that_continues_downloads_k0s_only_if_that_has_not_succeeded() {
    let dir = new_dir("continued");
    let [release, bin, binary, fixed] =
        ["release", "opt/bin", "opt/bin/k0s", "fixed"].map(|name| dir.join(name).display().to_string());
    let download = Download::Fetch { url: format!("file://{release}"), to: binary.clone() };
    let steps = [
        // The real one would wait for the disks of all other tests.
        step(Phase::Guard, "sync() { :; }"),
        Step {
            phase: Phase::Download,
            command: Downloader { download: &download, dir: &bin, expand: false }.once().unwrap(),
        },
        step(Phase::Start, &format!("test -e {fixed}")),
    ];
    assert!(run(&dir, &steps, false).1.starts_with("phase download failed"));
    std::fs::write(&release, "first").unwrap();
    assert!(run(&dir, &steps, false).1.starts_with("phase start failed"));
    assert_eq!(std::fs::read_to_string(&binary).unwrap(), "first");
    std::fs::write(&binary, "updated").unwrap();
    std::fs::write(&fixed, "").unwrap();
    assert_eq!(run(&dir, &steps, false).0, 0);
    assert_eq!(std::fs::read_to_string(&binary).unwrap(), "updated");
    std::fs::remove_dir_all(dir).unwrap();
}

#[test]
fn a_command_of_the_user_cannot_end_the_script_and_passes_on_its_exports_and_its_directory() {
    let dir = new_dir("shells");
    let out = dir.join("out");
    let report = format!("false\necho \"${{A:-none}} $PWD 'é\\$' $#\" >>{}", out.display());
    let end = "cat <<'K0SMOTRON_COMMAND_ENDS'\nx\nK0SMOTRON_COMMAND_ENDS";
    let users = ["export A=1\ncd /\nset -e", "exit 0", "cat", end, &report];
    for phase in [Phase::Pre, Phase::Post] {
        let steps = users.map(|text| step(phase, text));
        let all: Vec<_> = steps.into_iter().chain([step(Phase::Sentinel, &report)]).collect();
        assert_eq!(run(&dir, &all, true), (0, String::new()));
        // The second line is written by a command of ours.
        assert_eq!(std::fs::read_to_string(&out).unwrap(), "1 / 'é$' 0\n".repeat(2));
        std::fs::remove_file(&out).unwrap();
        std::fs::remove_dir_all(dir.join("var")).unwrap();
    }
    std::fs::remove_dir_all(dir).unwrap();
}

#[test]
fn the_success_of_a_former_bootstrap_does_not_end_another_one() {
    let dir = new_dir("former");
    let out = dir.join("out");
    let steps = |cluster: &str| [step(Phase::Install, &format!("echo {cluster} >>{}", out.display()))];
    for cluster in ["a", "b", "b"] {
        assert_eq!(run(&dir, &steps(cluster), false).0, 0);
    }
    assert_eq!(std::fs::read_to_string(&out).unwrap(), "a\nb\n");
    std::fs::remove_dir_all(dir).unwrap();
}

#[test]
fn c29_a_failing_command_of_ours_ends_the_script_and_a_later_run_succeeds() {
    let dir = new_dir("ours");
    let marker = dir.join("marker");
    let later = format!("touch {}", marker.display());
    let failing = [step(Phase::Download, "(exit 7)"), step(Phase::Sentinel, &later)];
    assert_eq!(run(&dir, &failing, false).0, 7);
    assert_eq!(state(&dir, "bootstrap.failed").as_deref(), Some("download 7\n"));
    assert!(!marker.exists() && state(&dir, "bootstrap.done").is_none());
    let again = [
        step(Phase::Install, "echo Init already exists; false"),
        step(Phase::Start, "echo already running; (exit 1)"),
        step(Phase::Sentinel, &later),
    ];
    assert_eq!(run(&dir, &again, false).0, 0);
    assert!(marker.exists() && state(&dir, "bootstrap.failed").is_none());
    std::fs::remove_dir_all(dir).unwrap();
}

#[test]
fn c29_a_failure_is_printed_with_its_phase_and_the_last_lines_of_the_command() {
    let dir = new_dir("failure");
    let fetch = "echo 'curl: (6) Could not resolve host: get.k0s.sh' >&2; exit 6";
    let fetch = Argv::new(["sh", "-c", fetch]);
    let steps = [
        step(Phase::Pre, "echo of another command"),
        Step { phase: Phase::Download, command: Command::Pipe(vec![fetch, Argv::new(["sh"])]) },
        step(Phase::Install, "true"),
    ];
    let (code, error) = run(&dir, &steps, false);
    let log = dir.join("var/log/k0smotron-bootstrap.log");
    let phase = format!("phase download failed with exit code 6 (log: {})", log.display());
    assert_eq!((code, error), (6, format!("{phase}\ncurl: (6) Could not resolve host: get.k0s.sh\n")));
    let steps = [step(Phase::Install, "echo 'Error: no such flag'; exit 1")];
    let (_, error) = run(&dir, &steps, false);
    assert!(
        error.starts_with("phase install failed") && error.ends_with("\nError: no such flag\n"),
        "{error}"
    );
    std::fs::remove_dir_all(dir).unwrap();
}

#[test]
fn programs_in_a_pipe_read_what_the_former_one_writes() {
    let dir = new_dir("pipe");
    let out = dir.join("out");
    let write = Argv::new(["tee".to_owned(), out.display().to_string()]);
    let stages = vec![Argv::new(["printf", "%s\\n", "a $b", "'c'"]), Argv::new(["tac"]), write];
    let steps = [Step { phase: Phase::Download, command: Command::Pipe(stages) }];
    assert_eq!(run(&dir, &steps, false).0, 0);
    assert_eq!(std::fs::read_to_string(&out).unwrap(), "'c'\na $b\n");
    std::fs::remove_dir_all(dir).unwrap();
}

#[test]
fn c29_a_failing_command_of_the_user_is_named_and_ends_the_script_only_on_request() {
    let dir = new_dir("users");
    let steps = [step(Phase::Pre, "true"), step(Phase::Pre, "no-such-program"), step(Phase::Install, "true")];
    let (code, error) = run(&dir, &steps, true);
    assert_eq!(code, 127);
    assert!(error.starts_with("phase pre failed with exit code 127 in preK0sCommands[1] ("), "{error}");
    assert!(error.lines().last().unwrap().contains("no-such-program"), "{error}");
    assert_eq!(state(&dir, "bootstrap.failed").as_deref(), Some("pre 127\n"));
    assert_eq!(run(&dir, &steps, false).0, 0);
    assert_eq!(state(&dir, "bootstrap.warnings").as_deref(), Some("pre 127\n"));
    let log = std::fs::read_to_string(dir.join("var/log/k0smotron-bootstrap.log")).unwrap();
    assert!(log.contains("preK0sCommands[1] failed with exit code 127; going on"), "{log}");
    std::fs::remove_dir_all(dir).unwrap();
}

#[test]
fn a_binary_is_installed_only_with_the_checksum_for_the_architecture_of_the_host() {
    const SHA256_OF_ABC: &str = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    let dir = new_dir("checksums");
    let (source, to) = (dir.join("source"), dir.join("k0s's"));
    std::fs::write(&source, "abc").unwrap();
    let here = if cfg!(target_arch = "x86_64") { "amd64" } else { "arm64" };
    for (architecture, sum, installed) in
        [("arm", SHA256_OF_ABC, false), (here, &"0".repeat(64), false), (here, SHA256_OF_ABC, true)]
    {
        let binary = k0s::Binary {
            architecture,
            url: format!("file://{}", source.display()),
            sha256: Some(sum.to_owned()),
        };
        let download = Download::Choose { binaries: vec![binary], to: to.display().to_string() };
        let steps: Vec<_> = download_commands(&download)
            .into_iter()
            .map(|command| Step { phase: Phase::Download, command })
            .collect();
        assert_eq!(
            (run(&dir, &steps, false).0 == 0, to.exists()),
            (installed, installed),
            "{architecture} {sum}"
        );
        assert!(!dir.join("k0s's.download").exists());
    }
    std::fs::remove_dir_all(dir).unwrap();
}

/// As under cloud-init, where all commands are lines of one script.
#[test]
fn variables_that_one_command_sets_reach_the_next() {
    let dir = new_dir("variables");
    for (first, second, printed) in [
        ("RELEASE=\"2.0\"", "echo \"tool-${RELEASE}.tgz\"", "tool-2.0.tgz\n"),
        ("A=\"it's\n\nUID=1\\\\\n\"; B=; exit", "printf %s \"$A${B-unset}\"", "it's\n\nUID=1\\\n"),
        ("A=1; export B=2; unset HOME", "sh -c 'echo $A$B$HOME'", "2\n"),
        ("set -eu; trap : EXIT; IFS=,; A=1", "echo $A", "1\n"),
        ("A=1; set -e; false; A=2", "echo $A", "1\n"),
        ("A=$(seq 40000)", "echo \"$A\" | tail -n 1", "40000\n"),
        ("read -r A B <<E\né $$\nE", "[ $B = $$ ] && echo $A", "é\n"),
    ] {
        let out = dir.join("out");
        let steps = [step(Phase::Pre, first), step(Phase::Post, &format!("{second} >{}", out.display()))];
        assert_eq!(run(&dir, &steps, false), (0, String::new()), "{first}");
        assert_eq!(std::fs::read_to_string(out).unwrap(), printed, "{first}");
    }
    std::fs::remove_dir_all(dir).unwrap();
}

#[test]
fn k0s_is_downloaded_again_for_another_bootstrap_or_if_it_is_gone() {
    let dir = new_dir("again");
    let [release, bin, binary] =
        ["release", "it's bin", "it's bin/k0s"].map(|name| dir.join(name).display().to_string());
    let download = Download::Fetch { url: format!("file://{release}"), to: binary.clone() };
    let download = Step {
        phase: Phase::Download,
        command: Downloader { download: &download, dir: &bin, expand: false }.once().unwrap(),
    };
    let installed = |offered: &str, start: &str| {
        std::fs::write(&release, offered).unwrap();
        run(&dir, &[download.clone(), step(Phase::Start, start)], false);
        std::fs::read_to_string(&binary).unwrap()
    };
    assert_eq!([installed("1", "true"), installed("2", "false"), installed("3", "false")], ["1", "2", "2"]);
    std::fs::remove_file(&binary).unwrap();
    assert_eq!(installed("4", "false"), "4");
    std::fs::remove_dir_all(dir).unwrap();
}

#[test]
fn c91_a_download_that_breaks_off_is_repeated_and_its_last_failure_counts() {
    let fetch = k0s::Download::Fetch { url: "https://h/k0s".into(), to: "/k0s".into() };
    let script = k0s::Download::Script { dir: "/bin".into(), version: None };
    for (download, failures, expected) in [(&fetch, 2, 0), (&fetch, 3, 18), (&script, 2, 0), (&script, 3, 18)]
    {
        let dir = new_dir(&format!("retry-{failures}"));
        // The install script itself arrives, and fails like the download in it.
        let attempt = format!("echo >>attempts; [ $(wc -l <attempts) -gt {failures} ] || (exit 18)");
        let curl = if download == &script { format!("echo '{attempt}'") } else { attempt };
        let command = download_commands(download)[0].to_posix();
        let text = format!("sleep() {{ :; }}; curl() {{ {curl}; }}; {command}");
        let status = std::process::Command::new("sh").args(["-c", &text]).current_dir(&dir).status().unwrap();
        assert_eq!(status.code(), Some(expected), "{text}");
        std::fs::remove_dir_all(dir).unwrap();
    }
}

/// The KubeVirt provider logs in as a user of its own, and compares the content.
#[test]
fn any_user_reads_success_in_the_sentinel() {
    use std::os::unix::fs::PermissionsExt as _;

    let dir = std::env::temp_dir().join(format!("k0smotron-sentinel-{}", std::process::id()));
    let command = SENTINEL.replace("/run/cluster-api", dir.to_str().unwrap());
    let shell = std::process::Command::new("sh").args(["-c", &format!("umask 077; {command}")]).status();
    assert!(shell.unwrap().success());
    let file = dir.join("bootstrap-success.complete");
    let modes = [&dir, &file].map(|path| path.metadata().unwrap().permissions().mode() & 0o777);
    let content = std::fs::read_to_string(file).unwrap();
    std::fs::remove_dir_all(dir).unwrap();
    assert_eq!((&*content, modes), ("success\n", [0o755, 0o644]));
}

fn download_commands(download: &k0s::Download) -> Vec<Command> {
    Downloader { download, dir: k0s::names::INSTALL_DIR, expand: false }.commands()
}
