//! The health checks for Argo CD, run by Debian's Lua. Argo CD has the same language version, and no string library.

use std::process::Command;

use anyhow::Result;
use api::kinds::KINDS;
use serde_json::Value;
use testbed::debian;

/// The observed generation of 2, conditions, and the verdict.
const CASES: [(&str, &str, &str); 8] = [
    ("nil", "Available=Unknown Reconciling=True", "Progressing"),
    ("2", "Available=True Paused=False BackupReady=False", "Healthy"),
    ("2", "Available=True Stalled=True", "Degraded"),
    ("1", "Available=True Stalled=True", "Progressing"),
    ("1", "Paused=True", "Suspended"),
    ("2", "Available=False", "Suspended"),
    ("2", "Ready=Unknown", "Progressing"),
    ("nil", "", "Healthy"),
];

#[test]
#[ignore = "needs root; run sudo hack/test"]
fn every_kind_with_conditions_has_a_check_that_tells_progress_from_failure() -> Result<()> {
    let patch: Value = serde_saphyr::from_str(include_str!("../../../../install/argocd-health.yaml"))?;
    let lua = debian::unpacked("lua5.1", "usr/bin/lua5.1")?;
    for kind in KINDS.iter().filter(|it| !it.template && it.status) {
        let check = patch["data"][format!("resource.customizations.health.{}_{}", kind.group, kind.kind)]
            .as_str()
            .unwrap();
        for (observed, conditions, verdict) in CASES {
            let program = format!(
                "obj = {{metadata = {{generation = 2}}, status = {{observedGeneration = {observed}, conditions = {{}}}}}}
                for name, is in ('{conditions}'):gmatch('(%a+)=(%a+)') do
                  table.insert(obj.status.conditions, {{type = name, status = is, reason = 'Why'}})
                end
                io.write(setfenv(function() {check} end, {{obj = obj, ipairs = ipairs}})().status)"
            );
            let output = Command::new(&lua).args(["-e", &program]).output()?;
            assert_eq!(String::from_utf8_lossy(&output.stdout), verdict, "{conditions}: {output:?}");
        }
    }
    Ok(())
}
