//! Personal kubeconfigs and the manual's OIDC recipe, for a hosted cluster behind a port forward and for machines behind a
//! tunnel. The issuer is a third cluster, whose ServiceAccount tokens are ID tokens.

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use e2e::demo::Demo;
use e2e::site::Site;
use serde_json::{Value, json};
use testbed::certificates::write_private;
use testbed::cluster::network::NODE_IP;

use crate::recovery::snapshots::steps;
use crate::support::{
    CAPI_CLUSTER, CLUSTER, CONTROL_PLANE, PlugIn, SERVICE, TestRun, WITHOUT_NODES, answer, hosted, kubectl,
    manual, name,
};

const NAME: &str = "security-access";
const STEPS: &str = "issuer,up,hosted,audit,refusals,oidc,machines,expiry,down";
const ISSUER_PORT: u16 = 30071;
const ALICE: &str = "system:serviceaccount:k0smotron-access:alice";
const WHO: &str = "auth whoami -o=jsonpath={.status.userInfo.username}";
/// The API server remembers a valid token for 10 s.
const FORGOTTEN: Duration = Duration::from_secs(15);

pub async fn run(shared: &TestRun) -> Result<()> {
    let run = &shared.within(NAME, shared.bed.k0s.clone())?;
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAME}})]).await?;
    let issuer = &Cluster::exposed(run, "issuer");
    let (plug_in, silent_proxy) =
        (PlugIn::with_role(run, "edit").await?, Some(TcpListener::bind("127.0.0.1:0")?));
    let shop = &Cluster { run, name: "shop", plug_in, silent_proxy };
    let step = async |name: &str| match name {
        "issuer" => start_issuer(issuer).await,
        "up" => start_hosted(shop).await,
        "hosted" => names_are_issued_and_revoked(shop).await,
        "audit" => only_the_audit_log_names_alice(shop).await,
        "refusals" => refusals_name_their_remedy(shop).await,
        "oidc" => accepts_id_tokens(shop, issuer).await,
        "machines" => Box::pin(behind_a_tunnel(run, issuer)).await,
        "expiry" => the_first_token_expires(shop).await,
        "down" => ask(&run.kubeconfig(), &format!("delete namespace {NAME} --timeout=5m")).await.map(drop),
        _ => bail!("K0SMOTRON_ONLY: there is no step {name}; use {STEPS}"),
    };
    steps(run, STEPS, step).await
}

struct Cluster<'a> {
    run: &'a TestRun,
    name: &'static str,
    plug_in: PlugIn<'a>,
    /// This computer reaches cluster IPs. Behind this proxy the plugin does not, and has to forward a port.
    silent_proxy: Option<TcpListener>,
}

impl<'a> Cluster<'a> {
    fn exposed(run: &'a TestRun, name: &'static str) -> Self {
        Self { run, name, plug_in: PlugIn::of_administrator(run), silent_proxy: None }
    }

    /// Runs the plugin for this cluster. Returns standard output and standard error.
    async fn ends_with(&self, code: i32, line: &str) -> Result<(String, String)> {
        let mut command =
            self.plug_in.command(&line.split_whitespace().chain([self.name]).collect::<Vec<_>>())?;
        if let Some(proxy) = &self.silent_proxy {
            command.env("HTTPS_PROXY", format!("http://{}", proxy.local_addr()?)).env("NO_PROXY", NODE_IP);
        }
        let ended = command.output().await?;
        let (out, notes) = (String::from_utf8(ended.stdout)?, String::from_utf8(ended.stderr)?);
        self.run.log(format!("{line} {}\n{notes}", self.name).trim_end());
        ensure!(ended.status.code() == Some(code), "{line} has ended with {}", ended.status);
        Ok((out, notes))
    }

    fn file(&self, name: &str) -> Result<PathBuf> {
        Ok(self.run.folder(NAME)?.join(format!("{}-{name}", self.name)))
    }

    /// Saves what `kubeconfig` prints with these flags.
    async fn kubeconfig(&self, file: &str, flags: &str) -> Result<PathBuf> {
        let (mut text, notes) = self.ends_with(0, &format!("kubeconfig {flags}")).await?;
        ensure!(text.contains("client-key") == flags.is_empty(), "only the administrator has a private key");
        ensure!(flags.is_empty() || notes.contains("ClusterIP") == self.silent_proxy.is_some(), "{notes}");
        if self.silent_proxy.is_some() {
            // Only pods resolve the name.
            let service = self.run.get(SERVICE, "kmc-shop").await?;
            let address = service["spec"]["clusterIP"].as_str().context("no cluster IP")?;
            text = text.replace(&format!("kmc-shop.{NAME}.svc"), address);
        }
        write_private(&self.file(file)?, &text)?;
        self.file(file)
    }
}

async fn ask(kubeconfig: &Path, line: &str) -> Result<String> {
    kubectl(kubeconfig, &line.split(' ').collect::<Vec<_>>()).await
}

async fn is_refused(kubeconfig: &Path, line: &str, why: &str) -> Result<()> {
    let result = ask(kubeconfig, line).await;
    ensure!(result.as_ref().is_err_and(|it| it.to_string().contains(why)), "{line}: {result:?}");
    Ok(())
}

async fn is_unknown(kubeconfig: &Path) -> Result<()> {
    is_refused(kubeconfig, "get --raw=/api", "You must be logged in").await
}

async fn server(kubeconfig: &Path) -> Result<String> {
    ask(kubeconfig, "config view -o=jsonpath={..server}").await
}

fn recipe(heading: &str, kind: &str) -> Result<Value> {
    let mut object: Value =
        serde_saphyr::from_str(&manual::blocks("docs/operate/access.md", heading, kind)?)?;
    object["metadata"]["namespace"] = json!(NAME);
    Ok(object)
}

/// Returns the administrator's kubeconfig.
async fn start(cluster: &Cluster<'_>, mut object: Value) -> Result<PathBuf> {
    let run = cluster.run;
    let spec = json!({"version": run.version(), "storage": {"type": "kine"}});
    k0s::merge(&mut object, json!({"metadata": {"namespace": NAME}, "spec": spec}));
    run.apply(&[object]).await?;
    run.until_true(CLUSTER, cluster.name, "Available").await?;
    let admin = cluster.kubeconfig("admin", "").await?;
    answer("the API answers", || ask(&admin, WHO)).await?;
    Ok(admin)
}

async fn start_issuer(issuer: &Cluster<'_>) -> Result<()> {
    let url = format!("https://{NODE_IP}:{ISSUER_PORT}");
    let flags = json!({
        "anonymous-auth": "true", "service-account-issuer": url, "service-account-jwks-uri": format!("{url}/openid/v1/jwks"),
        "service-account-max-token-expiration": "1h",
    });
    let spec = json!({
        "externalAddress": NODE_IP, "controlPlaneFlags": [WITHOUT_NODES], "k0sConfig": {"spec": {"api": {"extraArgs": flags}}},
        "service": {"type": "NodePort", "apiPort": ISSUER_PORT, "konnectivityPort": ISSUER_PORT + 1},
    });
    let admin = &start(issuer, hosted(issuer.name, &spec)).await?;
    let public = "--clusterrole=system:service-account-issuer-discovery --group=system:unauthenticated";
    ask(admin, &format!("create clusterrolebinding discovery {public}")).await?;
    let notes = issuer.ends_with(0, "kubeconfig --for carol --ttl 48h").await?.1;
    let expiry =
        notes.split([' ', '.']).find_map(|it| it.parse::<jiff::Timestamp>().ok()).context("no expiry")?;
    ensure!(
        expiry <= reconcile::clock::now() + Duration::from_hours(1),
        "the server has shortened the token"
    );

    let ca = r#"--template={{index .data "tls.crt" | base64decode}}"#;
    let ca = json!(kubectl(&issuer.run.kubeconfig(), &["get", "secret", "issuer-ca", ca]).await?).to_string();
    let mut config = recipe("OIDC", "yaml")?;
    let file = &mut config["data"]["config.yaml"];
    *file = json!(
        file.as_str().context("no file")?.replace("https://login.example.com", &url).replace("\"\"", &ca)
    );
    issuer.run.apply(&[config]).await
}

async fn start_hosted(shop: &Cluster<'_>) -> Result<()> {
    let mut object = recipe("Hosted control planes", "yaml")?;
    k0s::merge(&mut object, json!({"spec": {"audit": {"enabled": true}, "service": {"type": "ClusterIP"}}}));
    start(shop, object).await?;
    ensure!(shop.ends_with(0, "access").await?.0.is_empty(), "a new cluster has names");
    ask(&shop.kubeconfig("brief", "--for brief --ttl 10m").await?, WHO).await.map(drop)
}

async fn names_are_issued_and_revoked(cluster: &Cluster<'_>) -> Result<()> {
    let admin = &cluster.kubeconfig("admin", "").await?;
    ask(admin, "create namespace team-a").await?;
    let flags = "--for alice --role edit --in team-a --ttl 8h";
    let (alice, renewed) =
        (&cluster.kubeconfig("alice", flags).await?, &cluster.kubeconfig("renewed", flags).await?);
    let bob = &cluster.kubeconfig("bob", "--for bob.example.com").await?;
    ensure!(server(alice).await? == server(admin).await?, "she has another address");
    ensure!(ask(alice, WHO).await? == ALICE && ask(renewed, WHO).await? == ALICE, "she has another name");
    // In a new cluster, the rules of `edit` are still being aggregated.
    answer("alice writes", || ask(alice, "create configmap by-alice")).await?;
    is_refused(alice, "create configmap other -n default", "forbidden").await?;
    is_refused(bob, "create configmap other -n team-a", "forbidden").await?;
    let listed = cluster.ends_with(0, "access").await?.0;
    let rows = ["edit in team-a ", "\nbob.example.com   view in all namespaces "];
    ensure!(rows.iter().all(|row| listed.contains(row)) && listed.contains("EXPIRES"), "{listed}");

    cluster.ends_with(0, "access --revoke alice").await?;
    tokio::time::sleep(FORGOTTEN).await;
    tokio::try_join!(is_unknown(alice), is_unknown(renewed), ask(bob, "get configmap by-alice -n team-a"))?;
    let again = &cluster.kubeconfig("again", "--for alice").await?;
    is_refused(again, "create configmap other -n team-a", "forbidden").await?;
    is_unknown(alice).await
}

async fn only_the_audit_log_names_alice(shop: &Cluster<'_>) -> Result<()> {
    answer("the audit log names alice", || async {
        let log = ask(&shop.run.kubeconfig(), "logs kmc-shop-0 -c audit").await?;
        let mut events = log.lines().filter_map(|it| serde_json::from_str::<Value>(it).ok());
        events
            .find(|it| it["user"]["username"] == ALICE && it["objectRef"]["name"] == "by-alice")
            .context("no such event")
    })
    .await?;
    let archive = shop.plug_in.home()?.join(shop.ends_with(0, "support-bundle").await?.0.trim_end());
    let files =
        String::from_utf8(std::process::Command::new("tar").arg("-tzf").arg(archive).output()?.stdout)?;
    ensure!(files.contains("kmc-shop-0/controller.log") && !files.contains("audit"), "{files}");
    Ok(())
}

async fn refusals_name_their_remedy(shop: &Cluster<'_>) -> Result<()> {
    // One name loses its binding and the other its account. Either half must prevent a new role.
    for (name, half) in
        [("dan", "clusterrolebinding k0smotron-access:dan"), ("eve", "sa eve -n k0smotron-access")]
    {
        shop.kubeconfig(name, &format!("--for {name}")).await?;
        ask(&shop.file("admin")?, &format!("delete {half}")).await?;
    }
    let before = shop.ends_with(0, "access").await?.0;
    for (code, line, remedy) in [
        (1, "kubeconfig --for dan --role cluster-admin", "--revoke dan"),
        (1, "kubeconfig --for eve --in default", "--revoke eve"),
        (1, "kubeconfig --for fay --role edit", "with --in"),
        (1, "kubeconfig --for fay --role viewer", "no ClusterRole"),
        (1, "kubeconfig --for fay --in nowhere", "create it first"),
        (2, "kubeconfig --for fay@example.com", "fay.example.com"),
        (1, "access --revoke fay", "lists the names"),
    ] {
        let (out, notes) = shop.ends_with(code, line).await?;
        ensure!(out.is_empty() && notes.contains(remedy), "{line}: {notes}");
    }
    ensure!(shop.ends_with(0, "access").await?.0 == before, "a refused command has changed something");
    tokio::try_join!(shop.ends_with(0, "access --revoke dan"), shop.ends_with(0, "access --revoke eve"))
        .map(drop)
}

async fn accepts_id_tokens(cluster: &Cluster<'_>, issuer: &Cluster<'_>) -> Result<()> {
    let log_in = async |audience: &str| {
        let line = format!("create token carol -n k0smotron-access --audience={audience}");
        let mut file: Value = serde_saphyr::from_str(&std::fs::read_to_string(cluster.file("admin")?)?)?;
        file["users"][0]["user"] = json!({"token": ask(&issuer.file("admin")?, &line).await?.trim()});
        write_private(&cluster.file("carol")?, &file.to_string())?;
        cluster.file("carol")
    };
    let carol = log_in("shop").await?;
    let name = answer("the ID token is accepted", || ask(&carol, WHO)).await?;
    ensure!(name == "oidc:system:serviceaccount:k0smotron-access:carol", "she is {name}");
    is_unknown(&log_in("another-client").await?).await
}

async fn behind_a_tunnel(run: &TestRun, issuer: &Cluster<'_>) -> Result<()> {
    let (bed, edge) = (&run.bed, &Cluster::exposed(run, "edge"));
    bed.cluster.import(&e2e::images::tunnel_server()?)?;
    let site = Site::start(bed, Demo { name: edge.name.into(), namespace: NAME.into() }).await?;
    site.put_behind_nat()?;
    site.demo.apply_objects(bed, &on_machines(run, &site.demo)?)?;
    let checks = async {
        run.until_true(CONTROL_PLANE, edge.name, "TunnelReady").await?;
        let admin = edge.kubeconfig("admin", "").await?;
        ensure!(server(&admin).await?.contains(NODE_IP), "it does not lead through the tunnel");
        answer("the API answers", || ask(&admin, WHO)).await?;
        names_are_issued_and_revoked(edge).await?;
        accepts_id_tokens(edge, issuer).await
    };
    let checked = site.serve(bed, Box::pin(checks)).await;
    checked.and(site.serve(bed, run.delete(CAPI_CLUSTER, edge.name)).await)
}

/// The shipped template with the recipe, a tunnel and our provider for tests.
fn on_machines(run: &TestRun, demo: &Demo) -> Result<Vec<Value>> {
    let unused = ["SSH_PRIVATE_KEY", "POOLED_REMOTE_MACHINE_ADDRESS", "CONTROL_PLANE_ENDPOINT_HOST"];
    let variables = unused.map(|name| (name, "unused".to_owned()));
    let mut objects = demo.generate(&run.bed, "cluster-template.yaml", Path::new("/dev/null"), &variables)?;
    objects.retain(|one| name(one) == demo.name);
    for one in &mut objects {
        *one = serde_json::from_str(&one.to_string().replace("\"Remote", "\"Dev"))?;
        if one["kind"] == "DevCluster" {
            one["spec"] = json!({});
        } else if one["kind"] == "K0sControlPlane" {
            let tunneling = json!({"enabled": true, "serverNodePort": 0, "tunnelingNodePort": 0});
            k0s::merge(one, json!({"spec": {"replicas": 1, "k0sConfigSpec": {"tunneling": tunneling}}}));
            k0s::merge(one, recipe("Control planes on machines", "yaml not-kubernetes")?);
        }
    }
    Ok(objects)
}

async fn the_first_token_expires(shop: &Cluster<'_>) -> Result<()> {
    let brief = shop.file("brief")?;
    // The API server allows a minute for clocks that differ.
    let over = Duration::from_mins(11) + FORGOTTEN;
    tokio::time::sleep(over.saturating_sub(brief.metadata()?.modified()?.elapsed()?)).await;
    is_unknown(&brief).await?;
    ask(&shop.kubeconfig("renewed", "--for brief").await?, WHO).await.map(drop)
}
