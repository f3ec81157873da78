//! Who is refused by the server of a tunnel.

use std::fs;

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;
use testbed::process::{Lifetime, Program};
use testbed::tools::{self, Tool};

use super::OnSite;
use crate::support::{answer, kubectl};

impl OnSite<'_> {
    pub(super) async fn the_server_refuses_intruders(&self) -> Result<()> {
        let (secret, folder) = (format!("{}-frp-token", self.name()), self.run.folder("intruders")?);
        let token = self.secret(&secret, "value").await?;
        for key in ["client.crt", "client.key"] {
            testbed::certificates::write_private(&folder.join(key), &self.secret(&secret, key).await?)?;
        }
        let certificate =
            json!({"certFile": folder.join("client.crt"), "keyFile": folder.join("client.key")});
        for (who, token, tls, refusal) in [
            ("without-tls", &*token, json!({"enable": false}), "login to the server failed"),
            ("without-certificate", &token, json!({}), "login to the server failed"),
            ("wrong-token", "wrong", certificate.clone(), "token in login doesn't match"),
            ("another-port", &token, certificate, "port not allowed"),
        ] {
            self.is_refused(who, token, &tls, refusal).await?;
        }
        for kubeconfig in [self.run.kubeconfig(), self.user_kubeconfig("tunnel").await?] {
            let public = kubectl(&kubeconfig, &["get", "configmaps,deployments", "-A", "-o", "json"]).await?;
            ensure!(public.contains("frp") && !public.contains(&token), "the token is outside a Secret");
        }
        self.log("clients without certificate or token are refused, and one with both opens no other port");
        Ok(())
    }

    /// Runs frpc on this computer, and waits for this text in its log.
    async fn is_refused(&self, who: &str, token: &str, tls: &Value, refusal: &str) -> Result<()> {
        let folder = self.run.folder("intruders")?;
        let config = json!({
            "serverAddr": NODE_IP, "serverPort": 31700, "auth": {"token": token}, "transport": {"tls": tls},
            "proxies": [{"name": who, "type": "tcp", "localPort": 9, "remotePort": 2222}],
        });
        let file = folder.join(format!("{who}.json"));
        testbed::certificates::write_private(&file, &config.to_string())?;
        let program =
            Program::new(who, &tools::path(Tool::Frpc)?, Lifetime::ThisProcess).env("http_proxy", "");
        let mut client = program.args(["--config"]).args([&file]).start(&folder)?;
        let log = answer(&format!("the client {who} is refused"), || async {
            let log = fs::read_to_string(folder.join(format!("logs/{who}.log")))?;
            ensure!(log.contains(refusal) || log.contains("start proxy success"), "{log}");
            Ok(log)
        })
        .await;
        client.stop(std::time::Duration::ZERO);
        let log = log?;
        ensure!(log.contains(refusal) && !log.contains("connection refused"), "{log}");
        Ok(())
    }
}
