//! A certificate that is mounted, for example from a Secret of cert-manager (P-16).

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use reconcile::clock;

use crate::Service;
use crate::certificate::{Certificate, Served};

/// A kubelet needs up to a minute to update a mounted Secret, so this is soon enough.
const INTERVAL: Duration = Duration::from_secs(2);

/// While the files cannot be used, the former certificate stays.
pub async fn follow(directory: PathBuf, service: Service, served: Arc<Served>) {
    let mut reported = String::new();
    loop {
        let problem = read(&directory, &service).await.map(|found| served.set(&found)).err();
        let problem = problem.map_or_default(|error| format!("{error:#}"));
        if problem != reported && !problem.is_empty() {
            let directory = directory.display();
            tracing::error!(%directory, error = problem, "cannot use the certificate in --webhook-cert-dir");
        }
        reported = problem;
        clock::sleep(INTERVAL).await;
    }
}

async fn read(directory: &Path, service: &Service) -> anyhow::Result<Certificate> {
    let file = async |name: &'static str| tokio::fs::read(directory.join(name)).await.context(name);
    Certificate::parse(&file("tls.crt").await?, &file("tls.key").await?, service, clock::now())
}
