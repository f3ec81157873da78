//! Metrics of this process, with the names that all Prometheus clients use.

use std::fmt::Error;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;

#[derive(Debug)]
pub(super) struct Process;

impl Collector for Process {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), Error> {
        let facts = metrics_process::collector::collect();
        if let Some(seconds) = facts.cpu_seconds_total {
            let help = "CPU time in user and system mode.";
            let metric = encoder.encode_descriptor("process_cpu_seconds", help, None, MetricType::Counter)?;
            ConstCounter::new(seconds).encode(metric)?;
        }
        for (name, help, value) in [
            ("process_start_time_seconds", "Start time in seconds since 1970.", facts.start_time_seconds),
            ("process_resident_memory_bytes", "Resident memory.", facts.resident_memory_bytes),
            ("process_virtual_memory_bytes", "Virtual memory.", facts.virtual_memory_bytes),
            ("process_open_fds", "Open file descriptors.", facts.open_fds),
            ("process_max_fds", "Limit of open file descriptors.", facts.max_fds),
        ] {
            if let Some(value) = value {
                let metric = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
                ConstGauge::new(value).encode(metric)?;
            }
        }
        Ok(())
    }
}

#[test]
fn the_metrics_have_their_usual_names_and_types() {
    let (mut registry, mut text) = (prometheus_client::registry::Registry::default(), String::new());
    registry.register_collector(Box::new(Process));
    prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
    assert!(text.contains("# TYPE process_cpu_seconds counter\nprocess_cpu_seconds_total "), "{text}");
    for name in ["start_time_seconds", "resident_memory_bytes", "virtual_memory_bytes", "open_fds", "max_fds"]
    {
        let (_, rest) = text.split_once(&format!("# TYPE process_{name} gauge\nprocess_{name} ")).unwrap();
        assert!(rest.lines().next().unwrap().parse::<f64>().unwrap() > 0.0, "{name}");
    }
}
