//! The plugin as a process, with archives beyond its limits (P-48).

#[tokio::test]
async fn p48_a_costly_archive_is_loaded_or_refused_with_its_limit() -> anyhow::Result<()> {
    let plugin = std::path::Path::new(env!("CARGO_BIN_EXE_kubectl-k0smotron"));
    testbed::oversized::load_archives(plugin).await.map(drop)
}
