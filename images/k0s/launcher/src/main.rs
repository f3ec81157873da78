//! `k0s-launcher PROGRAM [ARG...]` lets unmodified k0s run as any user and without capabilities (H-140).
//!
//! k0s gives its files to the users of its components. If it is not root, it ignores that this fails, except for its
//! kubeconfigs, where it ignores only "not supported". So the launcher installs a seccomp filter that gives this answer, and
//! then becomes the program. The filter needs no privilege, adds to that of the container, and is inherited by all children.

use std::process::ExitCode;

/// The exit code for a failure of the launcher itself. This and the codes for the program are those of `env`.
const FAILED: u8 = 125;

fn fail(code: u8, message: &str) -> ExitCode {
    eprintln!("k0s-launcher: {message}");
    ExitCode::from(code)
}

/// Go changes the owner of a path with `fchownat` on every architecture, and k0s never changes that of an open file.
#[cfg(target_os = "linux")]
fn make_chown_unsupported() -> Result<(), seccompiler::Error> {
    use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};

    #[allow(clippy::useless_conversion, reason = "the number has 32 bits on some architectures")]
    let calls = [(libc::SYS_fchownat.into(), Vec::new())].into();
    let unsupported = SeccompAction::Errno(libc::EOPNOTSUPP.unsigned_abs());
    let architecture = std::env::consts::ARCH.try_into()?;
    let filter = SeccompFilter::new(calls, SeccompAction::Allow, unsupported, architecture)?;
    seccompiler::apply_filter(&BpfProgram::try_from(filter)?)
}

#[cfg(target_os = "linux")]
fn main() -> ExitCode {
    use std::os::unix::process::CommandExt as _;

    let mut args = std::env::args_os().skip(1);
    let Some(program) = args.next() else {
        return fail(FAILED, "no program was named; run k0s-launcher PROGRAM [ARG...]");
    };
    if let Err(error) = make_chown_unsupported() {
        let remedy =
            "run the pod on an amd64 or arm64 node whose container runtime allows the system call seccomp";
        return fail(FAILED, &format!("the seccomp filter cannot be installed ({error}); {remedy}"));
    }
    let error = std::process::Command::new(&program).args(args).exec();
    let code = if error.kind() == std::io::ErrorKind::NotFound { 127 } else { 126 };
    fail(code, &format!("{} cannot be run ({error}); name an executable in PATH", program.display()))
}

#[cfg(not(target_os = "linux"))]
fn main() -> ExitCode {
    fail(FAILED, "only Linux has seccomp filters; run the launcher in the k0s image")
}
