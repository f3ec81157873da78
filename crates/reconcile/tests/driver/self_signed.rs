//! A kubeconfig that names the server's own certificate.

use std::net::Ipv4Addr;

use anyhow::Result;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client};
use reconcile::connection;
use serde_json::{from_value, json};
use testbed::certificates::self_signed;
use testbed::control_plane::{ControlPlaneOnly, ControlPlaneOptions};
use testbed::squid::Squid;

#[tokio::test]
#[ignore = "needs root for Squid"]
async fn long_run_a_self_signed_api_server_is_reached_directly_and_through_a_proxy() -> Result<()> {
    let dir = tempfile::tempdir()?;
    let (twin, own) = (self_signed(dir.path(), "DNS:api.test")?, self_signed(dir.path(), "DNS:api.test")?);
    let apiserver_args = vec![format!("--tls-sni-cert-key={0}/tls.crt,{0}/tls.key", dir.path().display())];
    let server =
        ControlPlaneOnly::start_with(ControlPlaneOptions { apiserver_args, ..Default::default() }).await?;
    let (squid, admin) = (Squid::start(Ipv4Addr::LOCALHOST.into(), "api.test", "")?, server.admin()?.user);
    let data = |text: &str| json!(ByteString(text.into()));
    let user =
        json!({"client-certificate-data": data(&admin.certificate), "client-key-data": data(&admin.key)});
    let ask = async |client| Api::<Namespace>::all(client).get("kube-system").await;
    for mut cluster in [
        json!({"server": server.url(), "tls-server-name": "api.test"}),
        json!({"server": server.url().replace("127.0.0.1", "api.test"), "proxy-url": squid.url()}),
    ] {
        let mut config = |trusted: &str| {
            cluster["certificate-authority-data"] = data(trusted);
            let file = json!({
                "clusters": [{"name": "c", "cluster": cluster}], "users": [{"name": "u", "user": user}],
                "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            });
            connection::of_kubeconfig(from_value(file)?, Some("c"))
        };
        ask(connection::builder(config(&own.certificate)?)?.build()).await?;
        // If the library's own client ever passes, ours can go.
        for client in [
            connection::builder(config(&twin.certificate)?)?.build(),
            Client::try_from(config(&own.certificate)?)?,
        ] {
            let answer = format!("{:?}", ask(client).await);
            assert!(answer.contains("InvalidCertificate"), "{answer}");
        }
    }
    Ok(())
}
