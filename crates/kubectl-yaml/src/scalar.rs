//! What a word without quotes means.

use serde_json::Value;

/// `None` for infinity and NaN, which JSON lacks.
pub fn resolve(word: &str) -> Option<Value> {
    Some(match word {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "y" | "Y" | "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => true.into(),
        "n" | "N" | "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => false.into(),
        ".nan" | ".NaN" | ".NAN" => return None,
        _ if matches!(unsigned(word), ".inf" | ".Inf" | ".INF") => return None,
        _ if word.starts_with('.') => float(word).unwrap_or_else(|| word.into()),
        _ if word.starts_with(|first| matches!(first, '0'..='9' | '+' | '-')) => {
            let digits = word.replace('_', "");
            integer(&digits).or_else(|| float(&digits)).unwrap_or_else(|| word.into())
        }
        _ => word.into(),
    })
}

fn unsigned(word: &str) -> &str {
    word.strip_prefix(['+', '-']).unwrap_or(word)
}

fn integer(word: &str) -> Option<Value> {
    let (radix, digits) = match unsigned(word).split_at_checked(2) {
        Some(("0x" | "0X", digits)) => (16, digits),
        Some(("0o" | "0O", digits)) => (8, digits),
        Some(("0b" | "0B", digits)) => (2, digits),
        Some((start, _)) if start.starts_with('0') => (8, unsigned(word)),
        _ => (10, unsigned(word)),
    };
    let size = i128::from_str_radix(digits, radix).ok().filter(|_| digits == unsigned(digits))?;
    serde_json::Number::from_i128(if word.starts_with('-') { -size } else { size }).map(Value::Number)
}

/// A commit such as `8e41234` is too large, and so stays text. kubectl sends `2.0` as `2`, which suits an integer field.
fn float(word: &str) -> Option<Value> {
    let number = word.parse::<f64>().ok().filter(|it| it.is_finite())?;
    Some(number.to_string().parse::<i64>().map_or_else(|_| number.into(), Value::from))
}
