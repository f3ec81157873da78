//! Recurring times in the notation of CronJobs, in UTC.

use std::str::FromStr;

use cronexpr::{Crontab, FallbackTimezoneOption, ParseOptions};
use jiff::Timestamp;

/// The abbreviations that CronJobs accept.
const ABBREVIATIONS: [(&str, &str); 7] = [
    ("@hourly", "0 * * * *"),
    ("@daily", "0 0 * * *"),
    ("@midnight", "0 0 * * *"),
    ("@weekly", "0 0 * * 0"),
    ("@monthly", "0 0 1 * *"),
    ("@yearly", "0 0 1 1 *"),
    ("@annually", "0 0 1 1 *"),
];

/// A schedule that has at least one time.
#[derive(Clone, Debug)]
pub struct Schedule(Crontab);

impl Schedule {
    /// Its first time after this one.
    pub fn next_after(&self, time: Timestamp) -> Option<Timestamp> {
        self.0.find_next(time).ok().map(|next| next.timestamp())
    }
}

impl FromStr for Schedule {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        const FORM: &str = "must be minute, hour, day, month and weekday in UTC, such as \"0 2 * * SAT\"";
        let abbreviated = ABBREVIATIONS.iter().find(|(name, _)| *name == text.trim());
        let text = abbreviated.map_or(text, |(_, fields)| fields).to_uppercase().replace('?', "*");
        if text.len() > 256 || text.split_whitespace().count() != 5 {
            return Err(FORM.to_owned());
        }
        // A time zone in the text would be looked up in a database, which the image of the manager does not have.
        let mut options = ParseOptions::default();
        options.fallback_timezone_option = FallbackTimezoneOption::UTC;
        let schedule = Self(cronexpr::parse_crontab_with(&text, options).map_err(|_| FORM)?);
        match schedule.next_after(Timestamp::UNIX_EPOCH) {
            Some(_) => Ok(schedule),
            None => Err("names a day that does not exist".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schedules_are_read_as_for_a_cronjob() {
        let monday = "2026-06-01T12:00:00Z".parse().unwrap();
        for (text, next) in [
            ("0 12 * * *", "2026-06-02T12:00:00Z"),
            ("*/15 * * * *", "2026-06-01T12:15:00Z"),
            ("30 2 ? * sat,sun", "2026-06-06T02:30:00Z"),
            ("@weekly", "2026-06-07T00:00:00Z"),
        ] {
            assert_eq!(text.parse::<Schedule>().unwrap().next_after(monday), next.parse().ok(), "{text}");
        }
        for wrong in ["", "daily", "0 25 * * *", "0 0 30 2 *", "0 0 0 * * *", "0 2 * * * Europe/Berlin"] {
            assert!(wrong.parse::<Schedule>().is_err(), "{wrong}");
        }
    }
}
