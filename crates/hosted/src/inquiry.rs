//! The order of the reads that depend on the spec.
//!
//! What is read depends on which spec is followed, and that depends on reads and dry runs. So a pure function names the
//! next read, and the manager and the simulation each answer it.

use serde_json::{Value, json};

use crate::desired::accepted;
use crate::desired::choice::{Choice, Need};
use crate::observed::Observed;
use crate::rollout::image_check::State;
use crate::situation::Situation;
use crate::storage::data_volume;
use crate::{reconcile, snapshot_gate};

/// A read. Its answer goes into the observation, unless another place is named.
#[derive(Debug)]
pub(crate) enum Read {
    /// The routes, and the clusters with a claim to the same host names or etcd prefix.
    Routes,
    DataSource,
    /// Whether the data source names a place on a volume.
    PlaceOfData,
    /// The user IDs that the namespace permits.
    Namespace,
    /// What [`Choice`] needs.
    Spec(Need),
    /// The nodes, the storage class and the Snapshots.
    Surroundings,
    /// The Secrets that the spec refers to, and objects of others under the names that it needs.
    Secrets,
    /// The pods' nodes, etcd and the workload cluster.
    WhatRuns,
    /// A dry run of these variants of the pod that tries a new image (H-142).
    ImageCheck(Vec<Value>),
    /// A handshake through the routes, if the spec has any.
    Handshake {
        is_awaited: bool,
    },
    /// What depends on the address that is followed in the end, and the restarts that were refused before.
    Address,
    /// A dry run of the pod that would follow this one of this StatefulSet (H-104).
    Successor {
        set: String,
        pod: String,
    },
}

/// Changes the observation, and names the read that follows. An error names one that must come first.
type Stage = fn(&mut Inquiry, &mut Observed) -> Result<Option<Read>, Need>;

/// The stages that choose the spec, and read what it refers to.
const INPUTS: &[Stage] = &[
    |_, observed| {
        Choice::begin(observed);
        Ok(Some(Read::Routes))
    },
    |inquiry, observed| Ok(inquiry.choice.may_read_source(observed).then_some(Read::DataSource)),
    |_, observed| {
        data_volume::fill_in(observed);
        Ok(Some(Read::PlaceOfData))
    },
    |_, _| Ok(Some(Read::Namespace)),
    |inquiry, observed| Ok(inquiry.choice.fall_back(observed)?.then_some(Read::DataSource)),
    |_, observed| {
        if observed.followed.is_current() {
            return Ok(None);
        }
        data_volume::fill_in(observed);
        Ok(Some(Read::Namespace))
    },
    |_, _| Ok(Some(Read::Surroundings)),
    |_, observed| {
        snapshot_gate::start_without_upgrade(observed);
        Ok(Some(Read::Secrets))
    },
];

/// The stages that ask what runs, and choose the address.
const RUNNING: &[Stage] = &[
    |_, _| Ok(Some(Read::WhatRuns)),
    |_, observed| Ok(image_check(observed).map(Read::ImageCheck)),
    |inquiry, observed| {
        if Situation::holds_address(observed) {
            inquiry.choice.hold_address(observed)?;
        }
        Ok(None)
    },
    |inquiry, observed| {
        Ok(Some(Read::Handshake { is_awaited: inquiry.choice.former_routes(observed)?.is_some() }))
    },
    |inquiry, observed| {
        inquiry.choice.keep_working_routes(observed)?;
        Ok(Some(Read::Address))
    },
    |inquiry, observed| {
        let successor = inquiry.is_live.then(|| reconcile::successor(observed)).flatten();
        Ok(successor.map(|it| Read::Successor { set: it.set.name.clone(), pod: it.name }))
    },
];

/// How far the reads of one observation have got.
pub(crate) struct Inquiry {
    pub choice: Choice,
    /// The observation confirms a disruptive step.
    is_live: bool,
    stages: std::iter::Peekable<std::vec::IntoIter<Stage>>,
}

impl Inquiry {
    /// During a take-over, neither etcd nor the workload cluster is asked.
    pub fn new(is_live: bool, takes_over: bool) -> Self {
        let stages = [INPUTS, if takes_over { &[] } else { RUNNING }].concat();
        Self { choice: Choice::default(), is_live, stages: stages.into_iter().peekable() }
    }

    /// The next read, or `None` when the observation is complete and has the spec to follow.
    pub fn next(&mut self, observed: &mut Observed) -> Option<Read> {
        loop {
            let stage = *self.stages.peek()?;
            let read = match stage(self, observed) {
                Ok(read) => read,
                Err(need) => return Some(Read::Spec(need)),
            };
            self.stages.next();
            if read.is_some() {
                return read;
            }
        }
    }
}

fn image_check(observed: &Observed) -> Option<Vec<Value>> {
    let check = accepted::is_changing(observed).then(|| Situation::of(observed).ok()?.image_check)??;
    (check.state == State::Due).then(|| check.variants.iter().map(|it| json!(it)).collect())
}
