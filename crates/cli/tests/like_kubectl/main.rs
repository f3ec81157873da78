//! With the same kubeconfig and variables, the plugin and kubectl reach a real API server by the same route.

mod fleet;
mod proxy;
mod yaml;

use std::path::Path;
use std::sync::atomic::Ordering;

use anyhow::{Context as _, Result, ensure};
use testbed::ControlPlaneOnly;
use testbed::tools::{self, Tool};
use tokio::process::Command;

/// 0.0.0.0 leads to loopback, but is not exempt from proxies as 127.0.0.1 is.
const KUBECONFIG: &str = "apiVersion: v1
kind: Config
current-context: c
contexts: [{name: c, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: 'https://0.0.0.0:PORT', tls-server-name: 127.0.0.1, certificate-authority: ca.crt}}]
users: [{name: u, user: {client-certificate: admin.crt, client-key: admin.key}}]
";

/// Variables, a replacement in the kubeconfig, and whether the proxy is used.
const CASES: &[(&str, (&str, &str), bool)] = &[
    ("", SAME, false),
    ("HTTPS_PROXY=http://ADDRESS", SAME, true),
    ("HTTPS_PROXY=http://ADDRESS", ("0.0.0.0", "127.0.0.1"), false),
    ("HTTPS_PROXY=http://ADDRESS NO_PROXY=0.0.0.0", SAME, false),
    ("HTTPS_PROXY=http://ADDRESS NO_PROXY=127.0.0.1,", SAME, true),
    ("https_proxy=ADDRESS no_proxy=<local>,0.0.0.0/8,", SAME, false),
    ("https_proxy=ADDRESS no_proxy=0.0.0.0:1", SAME, true),
    ("HTTPS_PROXY=http://me:p@ss@ADDRESS/", SAME, true),
    ("HTTPS_PROXY=socks5://ADDRESS", SAME, true),
    ("HTTP_PROXY=http://ADDRESS ALL_PROXY=http://ADDRESS", SAME, false),
    ("NO_PROXY=*", ("server:", "proxy-url: 'http://ADDRESS', server:"), true),
    ("KUBECONFIG=config:missing", SAME, false),
    ("KUBECONFIG=:empty:unset:config", SAME, false),
    ("", ("admin.crt", "v1.crt"), false),
    ("", (CERTIFICATE, EXEC), false),
    ("", ("PORT", "PORT/"), false),
    ("", ("current-context: c", "current-context: old\ncurrent-context: c"), false),
    ("", ("client-key:", "client-key: missing, client-key:"), false),
    ("", ("contexts: [", "contexts: [{name: unfinished, context: {namespace: a}}, "), false),
    ("", ("kind:", "extensions: [{name: commit, extension: {id: 8e41234}}]\nkind:"), false),
    ("", ("kind:", "note: \"two\nlines\"\nkind:"), false),
    ("", ("\n", "\r\n"), false),
    ("", ("user: u", "user: u, namespace: ''"), false),
    ("", ("server:", "certificate-authority-data: '', server:"), false),
    ("", ("client-key:", "token: '', client-key-data: '', client-key:"), false),
    ("", ("certificate-authority: ca.crt", "certificate-authority-data: \"WRAPPED\""), false),
    (
        "",
        ("certificate-authority: ca.crt", "certificate-authority: '', insecure-skip-tls-verify: true"),
        false,
    ),
];
/// Flags, a replacement in the kubeconfig, and a part of both errors. Without one, the request is allowed.
const FLAGS: &[(&str, (&str, &str), &str)] = &[
    ("--as=guest --as-uid=1", SAME, "User \"guest\" cannot"),
    ("--as guest --as-group=a --as-group system:masters", SAME, ""),
    ("--request-timeout=30 --disable-compression --cache-dir=c --token=", SAME, ""),
    ("--request-timeout=0", SAME, ""),
    ("--insecure-skip-tls-verify", ("name: 127.0.0.1", "name: wrong"), ""),
    ("--insecure-skip-tls-verify=false", ("name: 127.0.0.1", "name: wrong"), "certificate"),
    ("--tls-server-name=127.0.0.1", ("name: 127.0.0.1", "name: wrong"), ""),
    ("-s https://127.0.0.1:PORT", ("name: 127.0.0.1", "name: wrong"), ""),
    ("--cluster=c --user=u", ("current-context: c", ""), ""),
    ("--user=stranger", SAME, "stranger"),
    ("--token=wrong", ("user: u}", "}"), "Unauthorized"),
    ("", (CERTIFICATE, "tokenFile: token"), "Unauthorized"),
    ("", (CERTIFICATE, "tokenFile: token, token: \"not\\nsent\""), "Unauthorized"),
    (
        "--kubeconfig=empty --server=https://127.0.0.1:PORT --certificate-authority=ca.crt --client-certificate=admin.crt --client-key=admin.key",
        SAME,
        "",
    ),
    ("", ("0.0.0.0:PORT", "127.0.0.1:0"), "server 127.0.0.1:0"),
];
const CERTIFICATE: &str = "client-certificate: admin.crt, client-key: admin.key";
const EXEC: &str =
    "exec: {apiVersion: client.authentication.k8s.io/v1beta1, command: /bin/cat, args: [exec], env: null}";
const SAME: (&str, &str) = ("", "");

/// Writes the other files of the cases, and prints the CA in base64 of several lines. OpenSSL has `-x509v1` from 3.2 on.
const FILES: &str = r#"
: > empty
echo wrong > token
echo 'current-context: ""' > unset
request='req -new -key admin.key -subj /O=system:masters/CN=old' ca='-CA ca.crt -CAkey ca.key -set_serial 1 -out v1.crt'
openssl $request -x509v1 $ca || openssl $request | openssl x509 -req $ca
openssl x509 -in v1.crt -text | grep -q 'Version: 1'
openssl base64 < ca.crt
"#;

#[tokio::test]
async fn the_plugin_accepts_what_kubectl_accepts() -> Result<()> {
    let server = ControlPlaneOnly::start().await?;
    let (dir, url, kubectl) = (server.dir().join("pki"), server.url(), tools::path(Tool::Kubectl)?);
    let port = url.rsplit(':').next().context("no port")?;
    let (address, used) = proxy::start(port.parse()?).await?;
    let admin = server.admin()?.user;
    admin.write(&dir, "admin")?;
    let credential = serde_json::json!({
        "apiVersion": "client.authentication.k8s.io/v1beta1", "kind": "ExecCredential",
        "status": {"clientCertificateData": admin.certificate, "clientKeyData": admin.key},
    });
    std::fs::write(dir.join("exec"), credential.to_string())?;
    let made = Command::new("sh").args(["-ec", FILES]).current_dir(&dir).output().await?;
    ensure!(made.status.success(), "{made:?}");
    let wrapped = String::from_utf8(made.stdout)?.replace('\n', "\\n");
    let filled =
        |text: &str| text.replace("ADDRESS", &address).replace("PORT", port).replace("WRAPPED", &wrapped);

    // Only a user who may read these objects learns that they do not exist.
    let programs = [
        (kubectl.as_path(), ["get", "--raw=/api/v1/nodes/a"], "(NotFound)"),
        (Path::new(env!("CARGO_BIN_EXE_kubectl-k0smotron")), ["kubeconfig", "kmc/a"], "no cluster a"),
    ];
    let mut wrong = Vec::new();
    let cases = CASES.iter().map(|(variables, change, by_proxy)| (*variables, "", change, *by_proxy, ""));
    let with_flags = FLAGS.iter().map(|(flags, change, refusal)| ("", *flags, change, false, *refusal));
    for (variables, flags, (from, to), by_proxy, refusal) in cases.chain(with_flags) {
        std::fs::write(dir.join("config"), filled(&KUBECONFIG.replace(from, to)))?;
        for (program, args, answer) in programs {
            let mut command = Command::new(program);
            command
                .args(filled(flags).split_whitespace())
                .args(args)
                .current_dir(&dir)
                .env_clear()
                .env("HOME", &dir)
                .env("KUBECONFIG", dir.join("config"));
            command.envs(filled(variables).split(' ').filter_map(|it| it.split_once('=')));
            let error = String::from_utf8(command.output().await?.stderr)?;
            let was_used = used.swap(false, Ordering::SeqCst);
            if !error.contains(if refusal.is_empty() { answer } else { refusal }) || was_used != by_proxy {
                wrong.push(format!("{args:?} {flags} with {variables:?} {to:?}, proxy {was_used}: {error}"));
            }
        }
    }
    ensure!(wrong.is_empty(), "{}", wrong.concat());
    Ok(())
}
