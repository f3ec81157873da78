//! A local port that leads to the API of a hosted control plane, through the management cluster.
//!
//! `kubectl port-forward` would end with its pod, and would go on running if this process was killed. Here each connection
//! looks for a pod that is Ready.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::management::{Management, kind, refusal};
use crate::object::{is_deleting, is_true, items, name, own_container, parts_of};
use crate::output;

/// The delay after a connection could not be accepted, for example because too many files are open.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);

/// Returns the local address, and the task that listens there until it is dropped.
pub async fn start(management: &Management, cluster: &str) -> Result<(SocketAddr, JoinSet<()>)> {
    // A missing right is reported now, and not as a broken connection of the user's command.
    open(management, cluster).await?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.context("cannot open a local port")?;
    let address = listener.local_addr()?;
    let (management, cluster) = (management.clone(), cluster.to_owned());
    let mut task = JoinSet::new();
    task.spawn(async move {
        loop {
            let Ok((mut local, _)) = listener.accept().await else {
                tokio::time::sleep(ACCEPT_AGAIN).await;
                continue;
            };
            let (management, cluster) = (management.clone(), cluster.clone());
            tokio::spawn(async move {
                match open(&management, &cluster).await {
                    // The client reports a connection that breaks.
                    Ok(mut remote) => drop(tokio::io::copy_bidirectional(&mut local, &mut remote).await),
                    Err(error) => output::note(&format!("Warning: {}", output::cause(&error))),
                }
            });
        }
    });
    Ok((address, task))
}

async fn open(management: &Management, cluster: &str) -> Result<impl AsyncRead + AsyncWrite + Unpin + use<>> {
    let pods = management.list(&kind::<Pod>(), &format!("{},component=cluster", parts_of(cluster))).await?;
    let pod = pods.iter().find(|pod| is_true(pod, "Ready") && !is_deleting(pod)).with_context(|| {
        format!(
            "no pod of the control plane is Ready; `{}` shows why",
            management.command("describe", cluster)
        )
    })?;
    let port = items(own_container(&pod["spec"]), "/ports").iter().find(|port| port["name"] == "api");
    let port = port.and_then(|port| u16::try_from(port["containerPort"].as_u64()?).ok());
    let port = port.with_context(|| format!("pod {} has no port named api", name(pod)))?;
    let api = Api::<Pod>::namespaced(management.client.clone(), &management.namespace);
    let forwarder = api.portforward(name(pod), &[port]).await.map_err(anyhow::Error::from);
    let mut forwarder = forwarder.map_err(|error| {
        let remedy = match refusal(&error) {
            Some(403) => ", which needs the right to get and create pods/portforward",
            _ => "",
        };
        error.context(format!("cannot forward a port to pod {}{remedy}", name(pod)))
    })?;
    let (stream, error) = (forwarder.take_stream(port), forwarder.take_error(port));
    tokio::spawn(async move {
        if let Some(error) = error
            && let Some(message) = error.await
        {
            output::note(&format!("Warning: {message}"));
        }
    });
    stream.context("the port is not forwarded")
}
