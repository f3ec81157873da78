//! The manual has the flags that the plug-in has.

#[test]
fn the_page_of_its_flags_is_current() -> anyhow::Result<()> {
    testbed::manual::ensure_help_is_current(
        "docs/reference/plug-in.md",
        "Plugin flags",
        env!("CARGO_BIN_EXE_kubectl-k0smotron"),
        &[
            "up",
            "pool",
            "connect",
            "load",
            "down",
            "clone",
            "sleep",
            "wake",
            "list",
            "describe",
            "kubeconfig",
            "access",
            "token",
            "backup",
            "restore",
            "recover",
            "persist",
            "support-bundle",
            "convert",
            "preflight",
        ],
    )
}
