//! Runs `kubectl k0smotron`, as kubectl finds it.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::LazyLock;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;
use tools::Tool;

use super::{TIMEOUT, TestRun, answer, kubectl};

/// kubectl, and the manager, beside which the plug-in is. Finding them may take a build.
static PROGRAMS: LazyLock<Result<(PathBuf, PathBuf)>> =
    LazyLock::new(|| Ok((tools::path(Tool::Kubectl)?, e2e::repo::manager()?)));

/// The plug-in with the rights of one user.
pub struct PlugIn<'a> {
    run: &'a TestRun,
    kubeconfig: PathBuf,
}

impl<'a> PlugIn<'a> {
    pub fn of_administrator(run: &'a TestRun) -> Self {
        Self { run, kubeconfig: run.kubeconfig() }
    }

    /// A ServiceAccount that has only this ClusterRole, and only in the namespace of `run`.
    pub async fn with_role(run: &'a TestRun, role: &str) -> Result<Self> {
        let (name, namespace) = (format!("only-{role}"), &run.namespace);
        let metadata = json!({"name": name, "namespace": namespace});
        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": metadata,
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
            "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": namespace}],
        });
        run.apply(&[json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}), binding])
            .await?;
        let token = kubectl(&run.kubeconfig(), &["create", "token", &name, "--duration=3h"]).await?;
        let mut file: Value = serde_json::from_str(&std::fs::read_to_string(run.kubeconfig())?)?;
        file["users"][0]["user"] = json!({"token": token.trim()});
        let kubeconfig = run.folder(namespace)?.join(format!("{name}.kubeconfig"));
        testbed::certificates::write_private(&kubeconfig, &file.to_string())?;
        Ok(Self { run, kubeconfig })
    }

    /// Its home folder, in which it also runs and has its temporary files.
    pub fn home(&self) -> Result<PathBuf> {
        self.run.folder("home")
    }

    /// kubectl replaces itself by the plug-in, so signals reach that.
    pub fn command(&self, args: &[&str]) -> Result<Command> {
        let (kubectl, manager) = PROGRAMS.as_ref().map_err(|error| anyhow::anyhow!("{error:#}"))?;
        let folders = [kubectl, manager].into_iter().filter_map(|it| it.parent()).map(Path::to_owned);
        let path = std::env::join_paths(
            folders.chain(std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default())),
        )?;
        let mut command = Command::new(kubectl);
        command.arg("k0smotron").args(args).current_dir(self.home()?).stdin(Stdio::null()).kill_on_drop(true);
        command.env("PATH", path).env("HOME", self.home()?).env("TMPDIR", self.home()?);
        command.env("KUBECONFIG", &self.kubeconfig).env("K0SMOTRON_K0S_VERSION", self.run.version());
        Ok(command)
    }

    /// Expects this exit code. Returns standard output and standard error.
    pub async fn ends_with(&self, code: i32, args: &[&str]) -> Result<(String, String)> {
        let ended = tokio::time::timeout(TIMEOUT, self.command(args)?.output()).await;
        let ended = ended.with_context(|| format!("{args:?} does not end"))??;
        let (out, notes) = (String::from_utf8(ended.stdout)?, String::from_utf8(ended.stderr)?);
        ensure!(
            ended.status.code() == Some(code),
            "{args:?} has ended with {}:\n{out}\n{notes}",
            ended.status
        );
        Ok((out, notes))
    }

    pub async fn output(&self, args: &[&str]) -> Result<String> {
        Ok(self.ends_with(0, args).await?.0)
    }

    /// Waits until `describe` shows one finding whose cause and remedy contain these texts, and what happens next.
    pub async fn explains(&self, cluster: &str, cause: &str, remedy: &str) -> Result<String> {
        let shown = answer(&format!("describe explains {cause}"), || async {
            let shown = self.output(&["describe", cluster]).await?;
            let lines: Vec<_> = shown.lines().collect();
            let has = |line: &str, label: &str, part: &str| line.contains(label) && line.contains(part);
            let is_it = |it: &&[&str]| {
                has(it[0], "why:", cause) && has(it[1], "next:", ".") && has(it[2], "you:", remedy)
            };
            ensure!(lines.windows(3).filter(is_it).count() == 1, "it shows:\n{shown}");
            Ok(shown)
        })
        .await?;
        self.run.log(&format!("describe shows:\n{}", shown.trim_end()));
        Ok(shown)
    }
}
