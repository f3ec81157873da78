//! The expiry of each controller as a metric. It depends on more than one cache, so each reconcile leaves it here.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use reconcile::{Gauge, Key, Metrics};

use crate::certificates::validities;
use crate::observed::Observed;

struct Sample {
    cluster: String,
    machine: String,
    second: i64,
}

#[derive(Clone, Default)]
pub struct Expiries(Arc<Mutex<BTreeMap<Key, Vec<Sample>>>>);

impl Expiries {
    pub fn register(metrics: &Metrics) -> Self {
        let this = Self::default();
        let shared = this.clone();
        metrics.compute(Gauge::CERTIFICATE_EXPIRY, move |series| {
            for (key, samples) in &*shared.lock() {
                for Sample { cluster, machine, second } in samples {
                    let labels = [("namespace", &*key.namespace), ("cluster", cluster), ("machine", machine)];
                    series.add(&labels, *second);
                }
            }
        });
        this
    }

    pub fn set(&self, key: &Key, observed: &Observed) {
        let samples = validities(observed).map(|(machine, validity)| Sample {
            cluster: observed.cluster_name().to_owned(),
            machine: machine.name().to_owned(),
            second: validity.until.as_second(),
        });
        self.lock().insert(key.clone(), samples.collect());
    }

    pub fn forget(&self, key: &Key) {
        self.lock().remove(key);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Key, Vec<Sample>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
