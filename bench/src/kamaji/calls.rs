//! The requests that load a filled cluster. They depend only on its size and the rate, so both sides get the same ones.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};
use testbed::dice::Dice;

use crate::density::objects::{NAMESPACE, PODS, SETTING_SIZE, SETTINGS, node_name};

const SEED: u64 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Write,
    List,
}

/// One request.
#[derive(Debug, PartialEq)]
pub struct Call {
    /// When it is due, whether or not the earlier ones have been answered.
    pub at: Duration,
    path: String,
    patch: Option<Value>,
}

impl Call {
    pub fn kind(&self) -> Kind {
        if self.patch.is_some() { Kind::Write } else { Kind::List }
    }

    pub fn request(&self) -> Result<http::Request<Vec<u8>>> {
        Ok(match &self.patch {
            None => http::Request::get(&self.path).body(Vec::new())?,
            Some(patch) => http::Request::patch(&self.path)
                .header("Content-Type", "application/merge-patch+json")
                .body(patch.to_string().into_bytes())?,
        })
    }
}

/// Five of eight are writes. Each has a new value, because the API server would not store the old one again.
pub fn all(nodes: usize, rate: u32) -> impl Iterator<Item = Call> {
    let mut dice = Dice::new(SEED, 0);
    let mut roll = move |below: usize| usize::try_from(dice.roll(below as u64)).unwrap_or_default();
    (0_u32..).map(move |number| {
        let (node, pod, setting) = (roll(nodes), roll(PODS), roll(SETTINGS));
        let base = format!("/api/v1/namespaces/{NAMESPACE}");
        let value = || json!({"value": format!("{number:0>SETTING_SIZE$}")});
        let (path, change) = match roll(8) {
            0 | 1 => (
                format!("{base}/pods/app{node}-{pod}/status"),
                Some(json!({"status": {"message": number.to_string()}})),
            ),
            2 => (
                format!("{base}/pods/app{node}-{pod}"),
                Some(json!({"metadata": {"annotations": {"revision": number.to_string()}}})),
            ),
            3 => (format!("{base}/configmaps/app{node}-{setting}"), Some(json!({"data": value()}))),
            4 => (format!("{base}/secrets/app{node}-{setting}"), Some(json!({"stringData": value()}))),
            5 => (format!("{base}/pods?labelSelector=app%3Dapp{node}"), None),
            6 => (format!("/api/v1/pods?fieldSelector=spec.nodeName%3D{}", node_name(node)), None),
            _ => (format!("{base}/configmaps?limit=20"), None),
        };
        Call { at: Duration::from_secs(number.into()) / rate, path, patch: change }
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn a_minute_is_the_same_each_time_and_has_enough_of_both_kinds_for_a_99th_percentile() {
        let minute = || all(250, 48).take_while(|it| it.at < Duration::from_mins(1)).collect::<Vec<_>>();
        let calls = minute();
        assert_eq!(calls, minute());
        assert_eq!(calls.len(), 60 * 48);
        let writes: Vec<_> = calls.iter().filter_map(|it| Some(it.patch.as_ref()?.to_string())).collect();
        assert!(writes.len() > 1700 && calls.len() - writes.len() > 1000, "{}", writes.len());
        assert_eq!(writes.iter().collect::<BTreeSet<_>>().len(), writes.len());
    }
}
