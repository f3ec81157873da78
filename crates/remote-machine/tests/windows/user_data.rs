//! The data as a cloud's agent runs it.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bootstrap_data::windows::{Source, Worker, powershell, powershell_xml};

use crate::host::{K0S, Windows, serve_once};
use crate::{TOKEN, assert_installed, worker};

#[track_caller]
fn assert_ends(output: &str, end: &str) {
    assert!(output.ends_with(end), "{output}");
}

#[test]
fn c85_the_data_can_run_again_and_its_arguments_and_files_arrive_unchanged() {
    let windows = Windows::start();
    let pre = ["$mine = 'é \"$x\"'; exit 0".to_owned()];
    let post = ["test -e /opt/state/repaired", "Add-State post $mine"].map(str::to_owned);
    let setup = Worker { pre: &pre, post: &post, ..worker() }.setup();
    let (plain, xml) = (powershell(&setup), powershell_xml(&setup));
    let plain = plain.expose_str().unwrap();
    let (inner, _) = xml.expose_str().unwrap().strip_prefix("<powershell>").unwrap().split_once('<').unwrap();
    assert!(plain.is_ascii() && inner.is_ascii(), "PowerShell 5.1 would read it in the host's code page");

    assert_ends(&windows.script(plain), "exit 0");
    assert_eq!([windows.state("reboots"), windows.state("calls")], ["once\n", ""]);
    assert_ends(&windows.run("sh /opt/state/task"), "postK0sCommands[0] failed: exit code 1\nexit 1");
    assert!(!windows.host.test("[ -e /opt/c/run ]"));

    windows.host.sh("touch /opt/state/repaired");
    for data in [inner, plain] {
        assert_ends(&windows.script(data), "exit 0");
        assert_installed(&windows, &setup);
        let states = ["reboots", "calls", "post", "task"].map(|name| windows.state(name));
        assert_eq!(states, ["once\n", "install\nstart\n", "é \"$x\"\n", ""]);
    }
    let log = String::from_utf8(windows.file(r"C:\bootstrap.log")).unwrap();
    assert!(log.contains("postK0sCommands[0] failed"), "{log}");
    assert!(!log.contains(TOKEN) && !log.contains(&STANDARD.encode(TOKEN)), "{log}");
}

#[test]
fn c85_a_wrong_checksum_stops_the_script_but_a_failing_command_need_not() {
    let windows = Windows::start();
    windows.host.sh("touch /opt/state/reboots");
    let run = |worker: Worker<'_>| windows.script(powershell(&worker.setup()).expose_str().unwrap());
    let source = Some(Source { sha256: Some("0".repeat(64)), ..serve_once() });
    let output = run(Worker { source, program: r"C:\k0s.exe".to_owned(), ..Worker::default() });
    assert_ends(&output, "correct downloadURL or downloadSHA256\nexit 1");
    assert!(!windows.host.test("[ -e /opt/c/k0s.exe ]"));

    windows.host.program("/usr/local/bin/k0s.exe", K0S);
    let pre =
        ["exit 4", "if (", "Get-Item /none", "Set-StrictMode -Version 3; $rack = 'r \"1\"'; $env:ROW = 'b'"]
            .map(str::to_owned);
    let args = ["install", "--labels=$rack,\"$env:ROW\",$(1 + 1),`$a"].map(str::to_owned).to_vec();
    let output =
        run(Worker { program: "k0s.exe".to_owned(), args, pre: &pre, expand: true, ..Worker::default() });
    assert_ends(&output, "exit 0");
    assert_eq!(output.matches("; going on").count(), 3, "{output}");
    assert_eq!(windows.args("install")[1], "--labels=r \"1\",\"b\",2,$a");
}
