//! Tells users how to replace the CAs.

use api::reasons::cluster::certificates_available;

use crate::ca_replacement;
use crate::situation::Situation;
use crate::status::Report;

pub(crate) fn add(report: &mut Report, Situation { observed, desired, certificates, .. }: &Situation<'_>) {
    if let Some(offer) = ca_replacement::offer(observed, desired, certificates)
        && let Some(condition) = report.condition(certificates_available::TYPE)
    {
        let separator = if condition.message.is_empty() { "" } else { "; " };
        condition.message = format!("{}{separator}{offer}", condition.message);
    }
}
