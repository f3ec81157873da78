//! The launcher as a process of whichever user runs the tests.
#![cfg(target_os = "linux")]

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::process::{Command, Output, Stdio};

fn launcher() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_k0s-launcher"));
    command.env("LC_ALL", "C");
    command
}

fn launch(args: &[&str]) -> Output {
    launcher().args(args).output().unwrap()
}

fn complaint(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn h140_a_child_of_the_program_finds_chown_unsupported_and_may_do_all_else() {
    // Everybody may give a file to its owner. The chown of coreutils uses the same system call as Go.
    let script = r#"file=$(mktemp) && chmod 600 "$file" && echo changed; chown "$(id -u)" "$file" && echo given; rm "$file""#;
    let plain = Command::new("sh").args(["-c", script]).output().unwrap();
    assert_eq!(plain.stdout, b"changed\ngiven\n", "{plain:?}");
    let launched = launch(&["sh", "-c", script]);
    assert_eq!((launched.status.code(), &launched.stdout[..]), (Some(0), &b"changed\n"[..]), "{launched:?}");
    assert!(complaint(&launched).contains("not supported"), "{launched:?}");
}

#[test]
fn h140_the_modes_of_directories_are_accepted_without_effect_and_those_of_keys_take_effect() {
    let script = r#"file=$(mktemp); for mode; do chmod 400 "$file"; chmod "$mode" "$file" && stat -c %a "$file"; done; rm "$file""#;
    let output = launch(&["sh", "-c", script, "sh", "755", "751", "750", "600", "640", "644", "700"]);
    assert_eq!(output.stdout, b"400\n400\n400\n600\n640\n644\n700\n", "{output:?}");
}

#[test]
fn h140_the_program_takes_over_the_process_with_its_arguments_and_environment() {
    let script = r#"printf '[%s]' $$ "$GIVEN" "$@"; exit 7"#;
    let mut command = launcher();
    command.args(["sh", "-c", script, "sh", "two words", "", "--help"]).arg(OsStr::from_bytes(b"\xff"));
    let child = command.env("GIVEN", "value").stdout(Stdio::piped()).spawn().unwrap();
    let expected = [format!("[{}][value][two words][][--help][", child.id()).as_bytes(), b"\xff]"].concat();
    let output = child.wait_with_output().unwrap();
    assert_eq!((output.status.code(), output.stdout), (Some(7), expected));
}

/// Rust ignores SIGPIPE, and a program would inherit that.
#[test]
fn the_program_ignores_no_further_signal() {
    let args = ["grep", "^Sig[IB]", "/proc/self/status"];
    let plain = Command::new(args[0]).args(&args[1..]).output().unwrap();
    assert!(plain.status.success(), "{plain:?}");
    assert_eq!(launch(&args).stdout, plain.stdout);
}

#[test]
fn a_program_that_cannot_be_run_is_named_with_the_exit_code_of_a_shell() {
    for (args, code, message) in [
        (&[][..], 125, "run k0s-launcher PROGRAM"),
        (&["/no/such/program"], 127, "/no/such/program cannot be run"),
        (&["/proc/self/status"], 126, "/proc/self/status cannot be run"),
    ] {
        let output = launch(args);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        assert!(complaint(&output).contains(message), "{output:?}");
    }
}

#[test]
fn the_image_gets_the_dependencies_that_the_workspace_tests() {
    let packages = |lock: &'static str| lock.trim_end().split("\n\n").skip(1).collect::<BTreeSet<_>>();
    let (image, workspace) =
        (packages(include_str!("../Cargo.lock")), packages(include_str!("../../../../Cargo.lock")));
    assert!(image.len() > 1, "{image:?}");
    let stale: Vec<_> = image.difference(&workspace).collect();
    assert!(
        stale.is_empty(),
        "replace these in images/k0s/launcher/Cargo.lock by the workspace's: {stale:#?}"
    );
}
