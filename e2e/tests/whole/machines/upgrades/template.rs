//! The default template, with a full pool. Only the two versions are edited.
//!
//! Scenario `template-upgrades`: it goes up three minor versions, with an application, a writer and a census, and with
//! hosts on which the next k0s would not start.

use anyhow::{Result, ensure};
use e2e::k0s::K0s;
use e2e::topology;
use serde_json::json;

use super::Tenant;
use super::holds::Blocker;
use crate::machines::downloads::Downloads;
use crate::machines::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, MACHINE_DEPLOYMENT, TestRun};

/// `run` has the first of the versions.
pub async fn the_default_template_goes_through_each_minor_version(
    run: &TestRun,
    versions: &[K0s],
) -> Result<()> {
    ensure!(versions.len() > 1, "this scenario needs K0S_BINARY_PREVIOUS");
    let programs: Vec<_> = versions.iter().collect();
    let pool = OnMachines::pool_with_images(run, 4, &programs).await?;
    let downloads = Downloads::of(run, &pool, &programs).await?;
    let this = OnMachines::apply(run, pool, |mut objects| {
        for object in &mut objects {
            let version = json!(written(&run.bed.k0s));
            match object["kind"].as_str() {
                Some("K0sControlPlane") => {
                    downloads.instead_of_installed(&mut object["spec"]["k0sConfigSpec"]);
                }
                Some("MachineDeployment") => object["spec"]["template"]["spec"]["version"] = version,
                Some("K0sWorkerConfigTemplate") => {
                    let spec = &mut object["spec"]["template"]["spec"];
                    spec.as_object_mut().unwrap().remove("version");
                    downloads.instead_of_installed(spec);
                }
                _ => {}
            }
        }
        objects
    })?;
    let steps = async {
        run.until_true(CONTROL_PLANE, NAME, "Available").await?;
        this.until_controllers(3).await?;
        this.until_worker().await?;
        let tenant = Tenant::moves_into(&this).await?;
        for pair in versions.windows(2) {
            tenant
                .lives_through((&pair[1], 3), Box::pin(this.gets_both_versions(&pair[0], &pair[1])))
                .await?;
        }
        ensure!(this.created_machines()? == 3, "a controller was replaced");
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

/// The template's notation, unless the build is not the first.
fn written(k0s: &K0s) -> String {
    if k0s.version.ends_with(".0") { topology::version(k0s) } else { k0s.version.clone() }
}

impl OnMachines<'_> {
    async fn gets_both_versions(&self, former: &K0s, next: &K0s) -> Result<()> {
        let last = self.controllers().await?.swap_remove(2);
        let blocker = Blocker::put_on(self.host_of(&last).await?, former, next).await?;
        let version = json!({"version": written(next)});
        self.edit(version.clone()).await?;
        if let Some(blocker) = blocker {
            let parts = [blocker.text, api::records::ALLOW_UNSAFE_UPDATE];
            self.log(
                &self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", "ChangeRefused", &parts).await?,
            );
            for machine in self.controllers().await? {
                self.ensure_runs(&machine, former).await?;
            }
            blocker.remove().await?;
        }
        self.until_all_run(next).await?;
        self.until_controllers(3).await?;
        self.log(&format!("the controllers run {}", next.version));
        let patch = json!({"spec": {"template": {"spec": version}}});
        self.run.patch(MACHINE_DEPLOYMENT, &format!("{NAME}-workers"), patch).await
    }
}
