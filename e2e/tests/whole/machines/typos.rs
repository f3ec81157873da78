//! A rollout to a configuration with which no API server starts, from the default template.
//!
//! Scenario `typos`: `describe` quotes the error, the API serves past the join timeout, and the correction ends the
//! rollout without a login. It needs real k0s. `K0SMOTRON_ONLY` selects among `one`, `three` (controllers, with an
//! unknown flag), `late` (a missing file) and `without-ssh` (hosts that boot from user data), which run at the same
//! time.

use std::borrow::Borrow;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use e2e::wait::answer_within;
use e2e::writer::Writer;
use futures::future::join_all;
use serde_json::{Value, json};
use testbed::machine::Machine;
use tokio::time::sleep;

use super::state::{controllers, ready_controllers};
use super::updates::LONGEST_GAP;
use super::{NAME, OnMachines, members};
use crate::operations::{all_passed, selected};
use crate::support::{CONTROL_PLANE, PlugIn, TestRun, answer, name, store_secret, workload_client};

const JOIN_TIMEOUT: Duration = Duration::from_mins(3);
/// The time after the join timeout in which a manager could release the host of the new controller.
const AFTERMATH: Duration = Duration::from_mins(2);
const LONGEST_DIAGNOSIS: Duration = Duration::from_mins(5);
/// The limit for each controller that must join.
const LONGEST_JOIN: Duration = Duration::from_mins(6);
const POLICY: &str = "/etc/audit-policy.yaml";

/// A mistake in the flags of the API server.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Typo {
    UnknownFlag,
    /// The flags parse, so only an API server that starts finds it.
    MissingFile,
}

impl Typo {
    fn wrong(self) -> Value {
        match self {
            Self::UnknownFlag => json!({"oidc-isuer-url": "https://127.0.0.1:9", "oidc-client-id": "metal"}),
            Self::MissingFile => json!({"audit-policy-file": "/etc/audit-polcy.yaml"}),
        }
    }

    fn error(self) -> &'static str {
        match self {
            Self::UnknownFlag => "unknown flag: --oidc-isuer-url",
            Self::MissingFile => "/etc/audit-polcy.yaml: no such file or directory",
        }
    }

    /// A merge patch for the flags, and the argument that results from it.
    fn correction(self) -> (Value, String) {
        match self {
            Self::UnknownFlag => (
                json!({"oidc-isuer-url": null, "oidc-issuer-url": "https://127.0.0.1:9"}),
                "--oidc-issuer-url=".into(),
            ),
            Self::MissingFile => {
                (json!({"audit-policy-file": POLICY}), format!("--audit-policy-file={POLICY}"))
            }
        }
    }

    /// Changes the spec of the template's control plane.
    pub fn prepare(self, spec: &mut Value, replicas: usize) {
        spec["replicas"] = json!(replicas);
        spec["remediation"]["joinTimeoutSeconds"] = json!(JOIN_TIMEOUT.as_secs());
        if self == Self::MissingFile {
            let policy =
                json!({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "None"}]});
            spec["k0sConfigSpec"]["files"] =
                json!([{"path": POLICY, "permissions": "0644", "content": policy.to_string()}]);
        }
    }

    /// Makes the mistake in a new cluster, leaves it alone, and corrects it. Nobody logs in or skips a wait.
    pub async fn is_named_and_corrected<H: Borrow<Machine>>(
        self,
        run: &TestRun,
        replicas: usize,
        host_of: impl AsyncFn(&Value) -> Result<H>,
    ) -> Result<()> {
        let log = |text: &str| run.log(&format!("{}: {text}", run.namespace));
        let old = until_settled(run, replicas, &[], &host_of).await?;
        let writer = Writer::with_pause(workload_client(run, NAME).await?, Duration::from_millis(300));

        let mut change = api_flags(&self.wrong());
        change["spec"]["rollout"] = json!({"after": format!("{:.0}", reconcile::clock::now())});
        run.patch(CONTROL_PLANE, NAME, change).await?;
        log("the flag is mistyped");
        let left_alone = async {
            sleep(JOIN_TIMEOUT + AFTERMATH).await;
            let gap = writer.longest_gap();
            ensure!(gap <= LONGEST_GAP, "the typo has cost {gap:.1} s without an acknowledged write");
            store_secret(run, NAME, "left-alone").await
        };
        all_passed(<[_; 2]>::from(tokio::join!(self.is_quoted(run), left_alone)).into())?;
        let shown = PlugIn::of_administrator(run).output(&["describe", NAME]).await?;
        log(&format!("the API serves after the join timeout, and describe shows:\n{}", shown.trim_end()));

        let ((flags, argument), began) = (self.correction(), Instant::now());
        run.patch(CONTROL_PLANE, NAME, api_flags(&flags)).await?;
        for machine in until_settled(run, replicas, &old, &host_of).await? {
            let look = "cat /proc/$(cat /run/k0s/kube-apiserver.pid)/cmdline";
            let runs = host_of(&machine).await?.borrow().exec(look).await?;
            ensure!(runs.contains(&argument), "the API server of {} lacks {argument}", name(&machine));
        }
        let (written, gap) = writer.stop(workload_client(run, NAME).await?).await?;
        log(&format!(
            "the rollout has ended {:.0?} after the correction; {written} writes, none lost; longest gap {gap:.1} s",
            began.elapsed()
        ));
        ensure!(gap <= LONGEST_GAP, "the correction has cost {gap:.1} s without an acknowledged write");
        Ok(())
    }

    async fn is_quoted(self, run: &TestRun) -> Result<()> {
        let (plug_in, began) = (PlugIn::of_administrator(run), Instant::now());
        let shown = answer_within(LONGEST_DIAGNOSIS, "describe quotes the error", || async {
            // Each run of the plug-in takes CPU from the controllers.
            sleep(Duration::from_secs(5)).await;
            let shown = plug_in.output(&["describe", NAME]).await?;
            ensure!(shown.contains(self.error()), "it shows:\n{shown}");
            Ok(shown)
        })
        .await?;
        let took = began.elapsed();
        run.log(&format!("{}: after {took:.0?}, describe shows:\n{}", run.namespace, shown.trim_end()));
        Ok(())
    }
}

fn api_flags(flags: &Value) -> Value {
    json!({"spec": {"k0sConfigSpec": {"k0s": {"spec": {"api": {"extraArgs": flags}}}}}})
}

/// Waits for so many controllers that are none of the old ones, and are all that etcd has.
async fn until_settled<H: Borrow<Machine>>(
    run: &TestRun,
    replicas: usize,
    old: &[Value],
    host_of: &impl AsyncFn(&Value) -> Result<H>,
) -> Result<Vec<Value>> {
    let limit = LONGEST_JOIN * u32::try_from(replicas)?;
    answer_within(limit, &format!("{replicas} new controllers are etcd's only members"), || async {
        let (_, machines) = ready_controllers(run, replicas).await?;
        ensure!(!machines.iter().any(|it| old.iter().any(|old| name(old) == name(it))), "an old one is left");
        members::are_exactly(&machines, host_of).await.map(|()| machines)
    })
    .await
}

pub async fn cost_neither_quorum_nor_writes(shared: &TestRun) -> Result<()> {
    ensure!(shared.bed.k0s.genuine(), "this scenario needs real k0s");
    let each = selected(&["one", "three", "late", "without-ssh"])?.into_iter().map(async |step| {
        let run = &shared.within(&format!("typos-{step}"), shared.bed.k0s.clone())?;
        let result = match step {
            "one" => Box::pin(in_a_pool(run, Typo::UnknownFlag, 1)).await,
            "three" => Box::pin(in_a_pool(run, Typo::UnknownFlag, 3)).await,
            "late" => Box::pin(in_a_pool(run, Typo::MissingFile, 1)).await,
            _ => Box::pin(crate::sites::a_typo_is_corrected_without_ssh(run, NAME)).await,
        };
        result.with_context(|| run.namespace.clone())
    });
    all_passed(join_all(each).await)
}

async fn in_a_pool(run: &TestRun, typo: Typo, replicas: usize) -> Result<()> {
    let pool = OnMachines::pool_with_images(run, replicas + 1, &[&run.bed.k0s]).await?;
    let this = OnMachines::without_workers(run, pool, |spec| typo.prepare(spec, replicas))?;
    let steps = async {
        Box::pin(typo.is_named_and_corrected(run, replicas, async |it: &Value| this.host_of(it).await))
            .await?;
        this.until_controllers(replicas).await?;
        if replicas >= 3 {
            this.any_controller_can_be_stopped().await?;
        }
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

impl OnMachines<'_> {
    async fn any_controller_can_be_stopped(&self) -> Result<()> {
        for machine in controllers(self.run).await? {
            let host = self.host_of(&machine).await?;
            host.kill().await?;
            store_secret(self.run, NAME, &format!("without-{}", name(&machine))).await?;
            self.log(&format!("the API serves without {}", name(&machine)));
            host.start_again().await?;
            answer("it is back", || host.exec("timeout 20 k0s kubectl get --raw /readyz")).await?;
        }
        Ok(())
    }
}
