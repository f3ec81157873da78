//! The rule of `defragJob`: an expression about the size of a member of etcd, such as `dbSizeFree > 200*1024*1024`.

/// The limit for a rule, which also limits how deeply it is nested.
const LONGEST: usize = 512;

/// The operators by their precedence, the weakest first. One that begins with another comes before that.
const OPERATORS: [&[&str]; 5] =
    [&["||"], &["&&"], &["<=", ">=", "==", "!=", "<", ">"], &["+", "-"], &["*", "/"]];

/// The database of a member, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct DatabaseSize {
    /// The size of its file.
    pub total: u64,
    /// The part of that which has data.
    pub in_use: u64,
    /// The size at which etcd refuses writes.
    pub quota: u64,
}

impl DatabaseSize {
    /// Whether the rule is true for it. Whether there is an error does not depend on the sizes.
    pub fn meets(self, rule: &str) -> Result<bool, String> {
        if rule.len() > LONGEST {
            return Err(format!("must have at most {LONGEST} characters"));
        }
        let mut reader = Reader { rest: rule, size: self };
        match (reader.expression(0)?, reader.rest.trim()) {
            (Value::Truth(truth), "") => Ok(truth),
            (Value::Number(_), "") => {
                Err("must be a comparison, such as dbSizeFree > 200*1024*1024".to_owned())
            }
            (_, rest) => Err(format!("cannot be read from {rest:?} on")),
        }
    }

    #[allow(clippy::cast_precision_loss)] // exact up to petabytes
    fn variable(self, name: &str) -> Option<f64> {
        let [total, in_use, quota] = [self.total, self.in_use, self.quota].map(|bytes| bytes as f64);
        match name {
            "dbSize" => Some(total),
            "dbSizeInUse" => Some(in_use),
            "dbSizeFree" => Some(total - in_use),
            "dbQuota" => Some(quota),
            "dbQuotaUsage" => Some(total / quota),
            _ => None,
        }
    }
}

#[derive(Clone, Copy)]
enum Value {
    Number(f64),
    Truth(bool),
}

struct Reader<'a> {
    rest: &'a str,
    size: DatabaseSize,
}

impl Reader<'_> {
    fn take(&mut self, token: &str) -> bool {
        self.rest.trim_start().strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    fn expression(&mut self, precedence: usize) -> Result<Value, String> {
        let Some(operators) = OPERATORS.get(precedence) else { return self.operand() };
        let mut left = self.expression(precedence + 1)?;
        while let Some(operator) = operators.iter().find(|operator| self.take(operator)) {
            let right = self.expression(precedence + 1)?;
            left = combine(left, operator, right)
                .ok_or_else(|| format!("{operator} does not fit what stands beside it"))?;
        }
        Ok(left)
    }

    fn operand(&mut self) -> Result<Value, String> {
        if self.take("(") {
            let inner = self.expression(0)?;
            return if self.take(")") { Ok(inner) } else { Err("lacks a closing parenthesis".to_owned()) };
        }
        let text = self.rest.trim_start();
        let end = text.find(|c: char| !c.is_ascii_alphanumeric() && c != '.').unwrap_or(text.len());
        let (word, rest) = text.split_at(end);
        self.rest = rest;
        let number = || self.size.variable(word).or_else(|| word.parse().ok());
        word.parse().ok().map(Value::Truth).or_else(|| number().map(Value::Number)).ok_or_else(|| {
            format!("needs a number, dbSize, dbSizeInUse, dbSizeFree, dbQuota or dbQuotaUsage at {text:?}")
        })
    }
}

fn combine(left: Value, operator: &str, right: Value) -> Option<Value> {
    use Value::{Number, Truth};
    Some(match (left, operator, right) {
        (Truth(left), "||", Truth(right)) => Truth(left || right),
        (Truth(left), "&&", Truth(right)) => Truth(left && right),
        (Number(left), "<=", Number(right)) => Truth(left <= right),
        (Number(left), ">=", Number(right)) => Truth(left >= right),
        (Number(left), "==", Number(right)) => Truth(left.total_cmp(&right).is_eq()),
        (Number(left), "!=", Number(right)) => Truth(left.total_cmp(&right).is_ne()),
        (Number(left), "<", Number(right)) => Truth(left < right),
        (Number(left), ">", Number(right)) => Truth(left > right),
        (Number(left), "+", Number(right)) => Number(left + right),
        (Number(left), "-", Number(right)) => Number(left - right),
        (Number(left), "*", Number(right)) => Number(left * right),
        (Number(left), "/", Number(right)) => Number(left / right),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_are_evaluated_with_the_usual_precedence() {
        let size = DatabaseSize { total: 300 << 20, in_use: 10 << 20, quota: 2 << 30 };
        for (rule, meets) in [
            (crate::defaults::DEFRAG_RULE, true),
            ("dbQuotaUsage > 0.8", false),
            ("dbSizeFree >= 290*1024*1024 && (false || dbSize != dbQuota)", true),
            ("true || true && false", true),
            ("10 - 2 - 3 * 2 == 2", true),
        ] {
            assert_eq!(size.meets(rule), Ok(meets), "{rule}");
        }
        for wrong in
            ["dbSize", "size > 1", "dbSize > ", "(true", "true true", "dbSize || true", &"(".repeat(600)]
        {
            assert!(size.meets(wrong).is_err(), "{wrong}");
        }
    }
}
