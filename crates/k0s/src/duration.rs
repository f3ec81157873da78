//! Durations as Go writes them.

use jiff::SignedDuration;

/// Go refuses longer durations. It is about 292 years.
pub const LONGEST_DURATION: SignedDuration = SignedDuration::from_nanos(i64::MAX);

/// A unit stands before those that are a prefix of it. Go takes both the micro sign and the Greek letter.
const UNITS: [(&str, i128); 8] = [
    ("ns", 1),
    ("us", 1_000),
    ("\u{b5}s", 1_000),
    ("\u{3bc}s", 1_000),
    ("ms", 1_000_000),
    ("s", 1_000_000_000),
    ("m", 60_000_000_000),
    ("h", 3_600_000_000_000),
];

/// Parses numbers with units, e.g. `1h30m`, `-1.5h`, `0`. The result may exceed [`LONGEST_DURATION`].
pub fn parse_duration(text: &str) -> Option<SignedDuration> {
    let mut rest = text.strip_prefix(['+', '-']).unwrap_or(text);
    if rest == "0" {
        return Some(SignedDuration::ZERO);
    }
    let mut total = 0_i128;
    loop {
        let end = rest.find(|letter: char| !letter.is_ascii_digit() && letter != '.')?;
        let (number, after) = rest.split_at(end);
        let (unit, after) = UNITS.iter().find_map(|(name, unit)| Some((*unit, after.strip_prefix(name)?)))?;
        total = total.checked_add(amount(number, unit)?)?;
        rest = after;
        if rest.is_empty() {
            let length = SignedDuration::try_from_nanos_i128(total)?;
            return Some(if text.starts_with('-') { -length } else { length });
        }
    }
}

fn amount(number: &str, unit: i128) -> Option<i128> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if whole.is_empty() && fraction.is_empty() || fraction.contains('.') {
        return None;
    }
    // Fractions of a nanosecond are dropped, as in Go.
    let fraction = &fraction[..fraction.len().min(15)];
    let read = |digits: &str| if digits.is_empty() { Some(0) } else { digits.parse::<i128>().ok() };
    let scale = 10_i128.pow(u32::try_from(fraction.len()).ok()?);
    read(whole)?.checked_mul(unit)?.checked_add(read(fraction)? * unit / scale)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn durations_are_read_as_in_go() {
        for (text, micros) in [
            ("-0", 0),
            ("500us", 500),
            ("1\u{b5}s1\u{3bc}s", 2),
            ("+.5s", 500_000),
            ("-1.ms", -1000),
            ("00000000000000000000001m", 60_000_000),
        ] {
            assert_eq!(parse_duration(text), Some(SignedDuration::from_micros(micros)), "{text}");
        }
        for wrong in ["", "+", "1", "00", ".s", "1d", "1h-1m", "--1s", " 1s", "1H", "99999999999999999999h"] {
            assert_eq!(parse_duration(wrong), None, "{wrong}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn parts_add_up(parts in prop::collection::vec("[0-9]{0,24}[.]?[0-9]{0,20}(ns|\u{b5}s|ms|s|m|h|d)", 1..4)) {
            let sum = parts.iter().try_fold(SignedDuration::ZERO, |sum, it| sum.checked_add(parse_duration(it)?));
            prop_assume!(parts.iter().all(|it| !it.starts_with('s')));
            prop_assert_eq!(parse_duration(&parts.concat()), sum);
        }
    }
}
