//! The five fields of a schedule. The library knows more forms than a CronJob, such as `L`, but refuses some that a CronJob
//! takes, such as `*/24`. Those are rewritten as lists.

use std::collections::BTreeSet;

use cronexpr::{Crontab, FallbackTimezoneOption, ParseOptions};

const FORM: &str = "must be minute, hour, day, month and weekday, such as \"0 2 * * SAT\", or a shorthand such as @daily or \
    \"@every 6h\"";

struct Field {
    name: &'static str,
    first: usize,
    last: usize,
    /// The names of its values, from the first on.
    words: &'static str,
}

const FIELDS: [Field; 5] = [
    Field { name: "minute", first: 0, last: 59, words: "" },
    Field { name: "hour", first: 0, last: 23, words: "" },
    Field { name: "day", first: 1, last: 31, words: "" },
    Field { name: "month", first: 1, last: 12, words: "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC" },
    Field { name: "weekday", first: 0, last: 6, words: "SUN MON TUE WED THU FRI SAT" },
];

pub(super) fn read(words: &[&str]) -> Result<Crontab, String> {
    let given: [&str; 5] = match words {
        ["@hourly"] => ["0", "*", "*", "*", "*"],
        ["@daily" | "@midnight"] => ["0", "0", "*", "*", "*"],
        ["@weekly"] => ["0", "0", "*", "*", "0"],
        ["@monthly"] => ["0", "0", "1", "*", "*"],
        ["@yearly" | "@annually"] => ["0", "0", "1", "1", "*"],
        _ => words.try_into().map_err(|_| FORM)?,
    };
    let mut all = ["*"; 5].map(str::to_owned);
    for (at, (field, text)) in FIELDS.iter().zip(given).enumerate() {
        all[at] = text.to_uppercase().replace('?', "*");
        if crontab(&all).is_none() {
            all[at] = field.as_list(&all[at]).ok_or_else(|| field.refusal(text))?;
        }
    }
    crontab(&all).ok_or_else(|| FORM.to_owned())
}

fn crontab(fields: &[String; 5]) -> Option<Crontab> {
    let mut options = ParseOptions::default();
    options.fallback_timezone_option = FallbackTimezoneOption::UTC;
    cronexpr::parse_crontab_with(&Some(fields.join(" ")).filter(|it| it.is_ascii())?, options).ok()
}

impl Field {
    fn as_list(&self, text: &str) -> Option<String> {
        let (mut values, mut is_any) = (BTreeSet::new(), false);
        for item in text.split(',').filter(|it| !it.is_empty()) {
            let (range, step) = item.split_once('/').unwrap_or((item, "1"));
            let step = step.parse::<usize>().ok().filter(|it| *it > 0)?;
            let (from, to) = match range.split_once('-').unwrap_or((range, range)) {
                ("*", _) => (self.first, self.last),
                (from, _) if from == range && range != item => (self.value(from)?, self.last),
                (from, to) => (self.value(from)?, self.value(to)?),
            };
            is_any |= range.starts_with('*') && step == 1;
            values.extend((from <= to).then_some(from..=to)?.step_by(step));
        }
        // Beside a weekday, a list of all days would mean "or", and a star means "and".
        let list: Vec<_> = values.iter().map(ToString::to_string).collect();
        (!list.is_empty()).then(|| if is_any { "*".to_owned() } else { list.join(",") })
    }

    fn value(&self, text: &str) -> Option<usize> {
        let named = self.words.split_whitespace().position(|it| it == text).map(|at| self.first + at);
        named.or(text.parse().ok()).filter(|it| (self.first..=self.last).contains(it))
    }

    fn refusal(&self, text: &str) -> String {
        let Self { name, first, last, .. } = self;
        format!(
            "the {name} {text:?} must be *, or values and rising ranges from {first} to {last}, as in 1,3-5 or */2"
        )
    }
}
