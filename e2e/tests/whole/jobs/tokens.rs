//! Join tokens for controllers (H-80).

use anyhow::{Context as _, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use e2e::pool::JOIN_PORT;
use k0s::{JoinToken, Role};
use serde_json::json;

use crate::support::{POD, REQUEST, SECRET, SERVICE, TestRun, eventually};

pub async fn only_a_valid_controller_token_opens_the_join_api(run: &TestRun, cluster: &str) -> Result<()> {
    let (controller, worker) =
        (token(run, cluster, "controller").await?, token(run, cluster, "worker").await?);
    ensure!(
        controller.role == Role::Controller && controller.server.ends_with(":9443"),
        "{}",
        controller.server
    );
    run.until_event(REQUEST, "controller", "JoinPortClosed", &[&controller.server]).await?;
    for service in run.list(SERVICE, "").await? {
        let mut ports = service["spec"]["ports"].as_array().into_iter().flatten();
        ensure!(ports.all(|port| port["targetPort"] != JOIN_PORT), "the join API is exposed: {service}");
    }

    let pod = run.get(POD, &format!("kmc-{cluster}-0")).await?;
    let address = pod["status"]["podIP"].as_str().context("the pod has no address")?;
    let ca = run.folder(&run.namespace)?.join("ca.crt");
    std::fs::write(&ca, &controller.ca)?;
    // The certificate must be valid for the address in the token, as behind a forwarded port.
    let status = async |join: &JoinToken| {
        let bearer = format!("{}.{}", join.token.id(), String::from_utf8_lossy(join.token.secret().expose()));
        let mut curl = tokio::process::Command::new("curl");
        curl.args(["-sS", "-m", "20", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "--cacert"])
            .arg(&ca);
        curl.args(["--oauth2-bearer", &bearer, "--connect-to", &format!("::{address}:")]);
        let output = curl.arg(format!("{}/v1beta1/ca", controller.server)).output().await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?)
    };
    eventually("the join API accepts the token", || async { Ok(status(&controller).await? == "200") })
        .await?;
    ensure!(status(&worker).await? == "401", "the join API does not reject a worker token");
    run.delete(REQUEST, "controller").await?;
    eventually("the join API rejects the revoked token", || async {
        Ok(status(&controller).await? == "401")
    })
    .await?;
    run.log("the join API accepts a controller token, but no worker token and no revoked one");
    Ok(())
}

async fn token(run: &TestRun, cluster: &str, role: &str) -> Result<JoinToken> {
    run.apply(&[json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest",
        "metadata": {"name": role, "namespace": run.namespace},
        "spec": {"clusterName": cluster, "role": role, "expiry": "1h"}})])
        .await?;
    run.until_true(REQUEST, role, "JoinTokenSecretCreated").await?;
    let secret = run.get(SECRET, role).await?;
    Ok(JoinToken::decode(&STANDARD.decode(secret["data"]["token"].as_str().context("no token")?)?)?)
}
