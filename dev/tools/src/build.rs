//! Builds programs, once for all processes on this machine.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result, bail};
use serde::Deserialize;

use crate::group::{Group, source};
use crate::{Tool, cache, progress};

/// The arguments of `go build`, except package, output and linker flags. Debug information is left out, because the
/// linker would drop it. Large generated packages that do little at runtime are compiled without inlining, which
/// takes a third less time.
pub const FLAGS: [&str; 9] = [
    "-trimpath",
    "-buildvcs=false",
    "-mod=readonly",
    "-gcflags=all=-dwarf=false",
    "-gcflags=k8s.io/api/...=-dwarf=false -l",
    "-gcflags=k8s.io/client-go/...=-dwarf=false -l",
    "-gcflags=k8s.io/kubernetes/...=-dwarf=false -l",
    "-tags",
    TAGS,
];

/// With these build tags, packages are the same in programs with and without C, so both can share them. `nats` gives
/// kine the embedded server that it has in k0s.
pub const TAGS: &str = "providerless,osusergo,netgo,sqlite_omit_load_extension,nats";

/// Lets the compiler and linker of Go collect garbage less often. That saves a sixth of the time, and costs half a
/// gigabyte of memory for each process.
pub const COLLECTOR: (&str, &str) = ("GOGC", "800");

/// Programs that are built with C. k0s passes a data source URI to kine that the sqlite of a build without C cannot
/// open, and Ignition uses libblkid.
const WITH_C: [Tool; 2] = [Tool::Kine, Tool::Ignition];

/// The path of a built tool, whether it exists or not.
pub fn path(tool: Tool) -> Result<PathBuf> {
    Ok(cache::group_dir(Group::of(tool))?.join("bin").join(tool.name()))
}

/// Builds these tools, unless another process does it meanwhile. Groups are built at the same time.
pub fn tools(missing: &[Tool]) -> Result<()> {
    let of = |group| missing.iter().copied().filter(|tool| Group::of(*tool) == group).collect::<Vec<_>>();
    std::thread::scope(|scope| {
        let groups = Group::ALL.map(|group| (group, of(group)));
        let running = groups.map(|(group, tools)| scope.spawn(move || in_group(group, &tools)));
        running.into_iter().try_for_each(|thread| thread.join().unwrap_or_else(|_| bail!("a build panicked")))
    })
}

fn in_group(group: Group, tools: &[Tool]) -> Result<()> {
    for call in calls(tools) {
        let bin = cache::group_dir(group)?.join("bin");
        // The lock is held for one call only, so that another process that waits for some of these tools gets them as
        // soon as they exist.
        let _lock = lock(&bin)?;
        let missing: Vec<Tool> = call.into_iter().filter(|tool| !bin.join(tool.name()).exists()).collect();
        let start = Instant::now();
        let names = missing.iter().map(|tool| tool.name()).collect::<Vec<_>>().join(", ");
        match missing[..] {
            [] => continue,
            [Tool::Pause] => pause(group, &bin)?,
            _ => {
                eprintln!("tools: building {names}");
                go(group, &missing, &names, &bin).with_context(|| format!("cannot build {names}"))?;
            }
        }
        eprintln!("tools: built {names} in {:.0} s", start.elapsed().as_secs_f64());
    }
    Ok(())
}

/// Divides the tools into as few calls of `go build` as possible. One call compiles shared packages once, and keeps
/// all processors busy. `go build` names each program after the last part of its package, so two packages with the
/// same last part (etcd and konnectivity have `server`) cannot be built in one call.
fn calls(tools: &[Tool]) -> Vec<Vec<Tool>> {
    let mut calls: Vec<Vec<Tool>> = Vec::new();
    for &tool in tools {
        let alone =
            |tool: Tool| matches!(tool, Tool::Pause | Tool::KubernetesTests) || WITH_C.contains(&tool);
        let fits = |call: &&mut Vec<Tool>| {
            let distinct = |other: Tool| source(other).1 == source(tool).1 || result(other) != result(tool);
            !alone(tool) && call.iter().all(|other| !alone(*other) && distinct(*other))
        };
        match calls.iter_mut().find(fits) {
            Some(call) => call.push(tool),
            None => calls.push(vec![tool]),
        }
    }
    calls
}

/// The file name that `go build` gives to a program. A major version at the end of the package is ignored.
fn result(tool: Tool) -> &'static str {
    let package = source(tool).1.unwrap_or_default();
    let major = |part: &&str| part.strip_prefix('v').is_some_and(|rest| rest.parse::<u32>().is_ok());
    package.rsplit('/').find(|part| !major(part)).unwrap_or(package)
}

fn go(group: Group, tools: &[Tool], names: &str, bin: &Path) -> Result<()> {
    let unfinished = bin.join(".unfinished");
    let with_c = tools.iter().any(|tool| WITH_C.contains(tool));
    let mut link = group.link_flags()?;
    // kine runs in images without a C library.
    if tools.contains(&Tool::Kine) {
        link.push_str(" -linkmode external -extldflags -static");
    }
    let command = |verb: &str| {
        let mut command = ends_with_us("go");
        command.current_dir(group.dir()).arg(verb).args(FLAGS).args(group.compile_flags());
        // sqlite is a single C file, which one processor compiles. With few optimisations that takes half the time.
        isolate(&mut command).env("CGO_ENABLED", if with_c { "1" } else { "0" }).env("CGO_CFLAGS", "-O1 -g0");
        command
    };
    let packages: BTreeSet<&str> = tools.iter().filter_map(|tool| source(*tool).1).collect();
    let packages: Vec<&str> = packages.into_iter().collect();
    // With the slash, `go build` writes into a folder also if there is only one program.
    let folder = format!("{}/", unfinished.display());
    if let [tests @ Tool::KubernetesTests] = tools {
        let binary = unfinished.join(result(*tests));
        run(command("test").args(["-c", "-vet=off", "-ldflags", &link, "-o"]).arg(binary).args(&packages))?;
    } else {
        progress::go_build(names, command, &["-ldflags", &link, "-o", &folder], &packages)?;
    }
    // Several tools can be the same program. All of them are now available, not only those that were requested.
    let all = Tool::ALL.into_iter().chain(tools.iter().copied());
    for tool in all.filter(|tool| source(*tool).1.is_some_and(|package| packages.contains(&package))) {
        let path = bin.join(tool.name());
        if !path.exists() {
            fs::hard_link(unfinished.join(result(tool)), path)
                .with_context(|| format!("go build has not created {}", result(tool)))?;
        }
    }
    Ok(fs::remove_dir_all(unfinished)?)
}

/// Copies parts of a module to this folder of the cache, unless another process has done it meanwhile.
pub fn files(group: Group, module: &str, parts: &[&str], path: &Path) -> Result<()> {
    let _lock = lock(path.parent().context("the path has no parent")?)?;
    if path.exists() {
        return Ok(());
    }
    let unfinished = path.with_extension("unfinished");
    if unfinished.is_dir() {
        fs::remove_dir_all(&unfinished)?;
    }
    let module = module_dir(group, module)?;
    for part in parts {
        copy(&module.join(part), &unfinished.join(part))?;
    }
    Ok(fs::rename(&unfinished, path)?)
}

/// Locks a folder for writing. The folder is created if it does not exist.
pub fn lock(folder: &Path) -> Result<File> {
    fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
    let lock = File::create(folder.join(".lock"))?;
    lock.lock()?;
    Ok(lock)
}

/// Ignores the Go settings of the user, which could change the result.
fn isolate(command: &mut Command) -> &mut Command {
    command.env("GOWORK", "off").env("GOFLAGS", "").env("GO111MODULE", "on").env(COLLECTOR.0, COLLECTOR.1)
}

fn pause(group: Group, bin: &Path) -> Result<()> {
    let unfinished = bin.join(".pause");
    let source = module_dir(group, source(Tool::Pause).0)?.join("build/pause/linux/pause.c");
    run(Command::new("gcc").args(["-Os", "-static", "-o"]).args([&unfinished, &source]))?;
    Ok(fs::rename(&unfinished, bin.join(Tool::Pause.name()))?)
}

/// The folder of a module in the Go module cache. The module is downloaded if necessary.
fn module_dir(group: Group, module: &str) -> Result<PathBuf> {
    #[derive(Deserialize)]
    struct Module {
        #[serde(rename = "Dir")]
        dir: PathBuf,
    }
    let mut command = Command::new("go");
    command.current_dir(group.dir()).args(["mod", "download", "-json", module]);
    let out = run(isolate(&mut command))?;
    Ok(serde_json::from_slice::<Module>(&out)?.dir)
}

/// A command that ends together with this process. Otherwise an interrupted build would continue and take processor
/// time from the next one.
fn ends_with_us(program: &str) -> Command {
    let mut command = Command::new("setpriv");
    command.args(["--pdeathsig", "TERM", "--", program]);
    command
}

/// Runs a command and returns its standard output.
pub fn run(command: &mut Command) -> Result<Vec<u8>> {
    let program = command.get_program().to_string_lossy().into_owned();
    let out = command.output().with_context(|| format!("cannot run {program}; is it installed?"))?;
    if !out.status.success() {
        bail!("{command:?}: {}\n{}", out.status, String::from_utf8_lossy(&out.stderr));
    }
    Ok(out.stdout)
}

/// Copies files without their permissions. The Go module cache is read-only, and copies that are read-only could not
/// be deleted.
fn copy(from: &Path, to: &Path) -> Result<()> {
    if from.is_dir() {
        fs::create_dir_all(to)?;
        for entry in fs::read_dir(from)?.flatten() {
            copy(&entry.path(), &to.join(entry.file_name()))?;
        }
    } else {
        if let Some(parent) = to.parent() {
            fs::create_dir_all(parent)?;
        }
        fs::write(to, fs::read(from).with_context(|| from.display().to_string())?)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_are_built_together_unless_their_files_would_have_the_same_name() {
        let names = |call: &Vec<Tool>| call.iter().map(|tool| tool.name()).collect::<Vec<_>>();
        let together = [
            Tool::Etcd,
            Tool::Kubelet,
            Tool::Kubectl,
            Tool::Kine,
            Tool::Pause,
            Tool::KonnectivityServer,
            Tool::Etcdctl,
        ];
        let calls = calls(&together);
        assert_eq!(
            calls.iter().map(names).collect::<Vec<_>>(),
            [
                vec!["etcd", "kubelet", "kubectl", "etcdctl"],
                vec!["kine"],
                vec!["pause"],
                vec!["konnectivity-server"]
            ]
        );
    }
}
