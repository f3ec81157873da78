//! `k0s-launcher PROGRAM [ARG...]` lets unmodified k0s run as any user and without capabilities (H-140).
//!
//! Two things stop k0s if it is not root. It gives its kubeconfigs to the users of its components, and tolerates only the
//! answer "not supported". And it sets the modes of its directories, although a volume belongs to another user. The launcher
//! installs seccomp filters that answer these calls, and then becomes the program. The filters need no privilege, add to that
//! of the container, and are inherited by all children. They also keep k0s from making unpacked binaries
//! executable, so the launcher works only beside the shared ones.
//!
//! Two changes in k0s would make the launcher unnecessary. `cmd/controller/certificates.go` would set the
//! owner of a kubeconfig only if k0s is root, as it does for keys. And `internal/pkg/dir/dir.go` would ignore
//! `EPERM` for a directory that exists, unless k0s is root.

use std::process::ExitCode;

/// The exit code for a failure of the launcher itself. This and the codes for the program are those of `env`.
const FAILED: u8 = 125;

fn fail(code: u8, message: &str) -> ExitCode {
    eprintln!("k0s-launcher: {message}");
    ExitCode::from(code)
}

/// On every architecture, Go changes the owner of a path with `fchownat`, and its mode with `fchmodat`.
#[cfg(target_os = "linux")]
fn install_filters() -> Result<(), seccompiler::Error> {
    use seccompiler::{
        BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
        SeccompRule,
    };

    /// A new directory has its mode from `mkdir` already. Keys and kubeconfigs have other modes, which still take effect.
    const DIRECTORY_MODES: [u64; 3] = [0o755, 0o751, 0o750];
    const MODE_ARGUMENT: u8 = 2;
    const SUCCESS: i32 = 0;

    let has_mode = |mode| {
        let condition =
            SeccompCondition::new(MODE_ARGUMENT, SeccompCmpArgLen::Dword, SeccompCmpOp::Eq, mode)?;
        SeccompRule::new(vec![condition])
    };
    let of_directories = DIRECTORY_MODES.into_iter().map(has_mode).collect::<Result<_, _>>()?;
    let architecture = std::env::consts::ARCH.try_into()?;
    // A filter has only one answer. A call without rules gets it whatever its arguments are.
    for (call, rules, errno) in
        [(libc::SYS_fchownat, Vec::new(), libc::EOPNOTSUPP), (libc::SYS_fchmodat, of_directories, SUCCESS)]
    {
        #[allow(clippy::useless_conversion, reason = "the number has 32 bits on some architectures")]
        let calls = [(call.into(), rules)].into();
        let answer = SeccompAction::Errno(errno.unsigned_abs());
        let filter = SeccompFilter::new(calls, SeccompAction::Allow, answer, architecture)?;
        seccompiler::apply_filter(&BpfProgram::try_from(filter)?)?;
    }
    Ok(())
}

#[cfg(target_os = "linux")]
fn main() -> ExitCode {
    use std::os::unix::process::CommandExt as _;

    let mut args = std::env::args_os().skip(1);
    let Some(program) = args.next() else {
        return fail(FAILED, "no program was named; run k0s-launcher PROGRAM [ARG...]");
    };
    if let Err(error) = install_filters() {
        let remedy =
            "run the pod on an amd64 or arm64 node whose container runtime allows the system call seccomp";
        return fail(FAILED, &format!("the seccomp filters cannot be installed ({error}); {remedy}"));
    }
    let error = std::process::Command::new(&program).args(args).exec();
    let code = if error.kind() == std::io::ErrorKind::NotFound { 127 } else { 126 };
    fail(code, &format!("{} cannot be run ({error}); name an executable in PATH", program.display()))
}

#[cfg(not(target_os = "linux"))]
fn main() -> ExitCode {
    fail(FAILED, "only Linux has seccomp filters; run the launcher in the k0s image")
}
