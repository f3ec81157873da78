//! Generates keys at a low priority. An RSA key costs more CPU than all the rest of a cluster's creation, so a burst of new
//! clusters would otherwise delay repairs (P-42).

use anyhow::Context as _;

/// Starts `generate` at once, on a thread that yields the CPU to reconciles.
///
/// The thread is not one of Tokio's, because raising its priority again would need privileges.
pub fn in_background<T: Send + 'static>(
    generate: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = anyhow::Result<T>> {
    let (sender, result) = tokio::sync::oneshot::channel();
    let started = std::thread::Builder::new().name("keys".to_owned()).spawn(move || {
        // Elsewhere this would lower the whole process. If a sandbox refuses it, the key is generated all the same.
        #[cfg(target_os = "linux")]
        let _ = rustix::process::nice(10);
        let _ = sender.send(generate());
    });
    async move {
        started.context("cannot start a thread for a key")?;
        result.await.context("a key could not be generated")
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[tokio::test]
    async fn p42_only_the_thread_for_a_key_has_a_lower_priority() {
        let niceness = || rustix::process::getpriority_process(None).unwrap();
        let before = niceness();
        assert_eq!(in_background(niceness).await.unwrap(), (before + 10).min(19));
        assert_eq!(niceness(), before);
    }
}
