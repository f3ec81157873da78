//! The actor as autopilot. Nothing can be downloaded from a URL that contains "wrong".

use anyhow::{Result, ensure};
use reconcile::clock;
use serde_json::{Value, json};

use crate::actor::Actor;

impl Actor {
    /// Updates one more controller.
    pub async fn carry_out_plan(&mut self) -> Result<()> {
        let plan = self.objects.get("Plan", "autopilot").await?;
        if plan.is_null() || matches!(plan["status"]["state"].as_str(), Some("Completed" | "ApplyFailed")) {
            return Ok(());
        }
        let update = &plan["spec"]["commands"][0]["k0supdate"];
        let targets: Vec<String> =
            serde_json::from_value(update["targets"]["controllers"]["discovery"]["static"]["nodes"].clone())?;
        let working: Vec<_> =
            self.hosts.iter().filter(|host| host.works()).map(|host| &host.machine).collect();
        ensure!(self.nobody_joins_or_leaves(), "a Plan runs while a controller joins or leaves");
        ensure!(
            working.iter().all(|name| targets.contains(name)),
            "the Plan has {targets:?} instead of {working:?}"
        );

        let fails = update["platforms"]["linux-amd64"]["url"].as_str().unwrap().contains("wrong");
        let next = self.hosts.iter_mut().find(|host| host.works() && update["version"] != host.version);
        let state = match next {
            None => "Completed",
            Some(host) => {
                let status = match (fails, self.held.updates) {
                    (true, _) => "FailedDownload",
                    (false, true) => "Downloading",
                    (false, false) => "Completed",
                };
                let signal = json!({
                    "planId": plan["spec"]["id"], "command": {"k0supdate": {"version": update["version"]}},
                    "status": {"status": status, "timestamp": clock::now()},
                });
                if status == "Completed" {
                    update["version"].as_str().unwrap().clone_into(&mut host.version);
                    let mut status = self.objects.get("ControlNode", &host.machine).await?["status"].take();
                    status["k0sVersion"] = update["version"].clone();
                    self.objects.apply("ControlNode", &host.machine, json!({ "status": status })).await?;
                }
                let annotations = json!({"k0sproject.io/autopilot-signal-data": signal.to_string()});
                self.objects
                    .patch("ControlNode", &host.machine, json!({"metadata": {"annotations": annotations}}))
                    .await?;
                if fails { "ApplyFailed" } else { "SchedulableWait" }
            }
        };
        let controllers: Value =
            targets.iter().map(|name| json!({"name": name, "state": "SignalPending"})).collect();
        let status = json!({"state": state, "commands": [{"k0supdate": {"controllers": controllers}}]});
        self.objects.apply("Plan", "autopilot", json!({ "status": status })).await.map(drop)
    }
}
