//! Finds the documents in a text as kubectl does, and writes those again that change.

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::{Options, objects};
use crate::output;

/// Leaves room for a List of thousands of clusters, and ends the expansion of aliases before the memory does.
const MOST_VALUES: usize = 2_000_000;

/// Documents that need no conversion stay as they are, to the byte.
pub fn convert(file: &str, options: &Options) -> Result<String> {
    let (mut converted, mut current, mut first_line) = (String::new(), String::new(), 1);
    let mut finish = |current: &mut String, first_line: usize, marker: &str| {
        let new = Document { text: current, first_line, options }.converted();
        let new = new.with_context(|| format!("the document at line {first_line}"))?;
        converted.extend([new.as_ref().unwrap_or(current), marker]);
        current.clear();
        anyhow::Ok(())
    };
    for (index, line) in file.split_inclusive('\n').enumerate() {
        // kubectl splits at the same lines.
        if line
            .strip_prefix("---")
            .is_some_and(|rest| matches!(rest.trim_ascii().as_bytes(), [] | [b'#', ..]))
        {
            finish(&mut current, first_line, line)?;
            first_line = index + 2;
        } else {
            current.push_str(line);
        }
    }
    finish(&mut current, first_line, "")?;
    Ok(converted)
}

struct Document<'a> {
    text: &'a str,
    first_line: usize,
    options: &'a Options,
}

impl Document<'_> {
    /// `None` if it has nothing to convert.
    fn converted(&self) -> Result<Option<String>> {
        let stream = serde_json::Deserializer::from_str(self.text).into_iter();
        let new = match stream.collect::<Result<Vec<Value>, _>>() {
            Ok(values) if values.iter().all(Value::is_object) => self.of_json(values)?,
            _ => self.of_yaml()?,
        };
        Ok(new.map(|it| if self.text.contains("\r\n") { it.replace('\n', "\r\n") } else { it }))
    }

    fn of_yaml(&self) -> Result<Option<String>> {
        if !objects::is_mentioned(self.text) {
            let read =
                objects::has_former_version(self.text).then(|| kubectl_yaml::read(self.text, MOST_VALUES));
            for mut value in read.into_iter().flatten().flat_map(|it| it.values) {
                // This only warns of mistyped kinds.
                let _ = objects::convert(&mut value, true);
            }
            return Ok(None);
        }
        // kubectl ends the last line, which is a part of the value if that is a block.
        let ended = format!("{}\n", self.text.strip_suffix('\n').unwrap_or(self.text));
        let mut read = kubectl_yaml::read(&ended, MOST_VALUES).map_err(|mut error| {
            error.line += self.first_line - 1;
            error
        })?;
        ensure!(read.values.len() < 2, "it contains a second document; put a line with only --- before that");
        let Some(value) = read.values.first_mut() else { return Ok(None) };
        if !objects::convert(value, self.options.lenient)? {
            return Ok(None);
        }
        self.check_repetition(read.repeated_key)?;
        self.as_yaml(value).map(Some)
    }

    /// A file stays JSON. What is printed is YAML, in which alone the documents of several files can follow each other.
    fn of_json(&self, mut values: Vec<Value>) -> Result<Option<String>> {
        let mut is_changed = values.len() > 1 && !self.options.in_place;
        for value in &mut values {
            is_changed |= objects::convert(value, self.options.lenient)?;
        }
        if !is_changed {
            return Ok(None);
        }
        let repeated_key = kubectl_yaml::read(self.text, MOST_VALUES).ok().and_then(|it| it.repeated_key);
        self.check_repetition(repeated_key)?;
        if !self.options.in_place {
            return Ok(Some(
                values.iter().map(|it| self.as_yaml(it)).collect::<Result<Vec<_>>>()?.join("---\n"),
            ));
        }
        let is_compact = self.text.trim().lines().count() <= values.len();
        let written = |value: &Value| if is_compact { format!("{value}\n") } else { format!("{value:#}\n") };
        Ok(Some(values.iter().map(written).collect()))
    }

    fn as_yaml(&self, value: &Value) -> Result<String> {
        // In a template for clusterctl, the quotes in `"${NAME}"` decide the type of the value.
        let text =
            kubectl_yaml::write_quoting(value, &|text| text.contains("${") && self.has_as_string(text))?;
        let is_same = kubectl_yaml::read(&text, usize::MAX)?.values == std::slice::from_ref(value);
        ensure!(is_same, "its YAML would have other values; please report this, and convert it by hand");
        Ok(text)
    }

    /// Whether the source marks this text as a string: by quotes, perhaps with escapes, or as the only line of a block.
    fn has_as_string(&self, text: &str) -> bool {
        let lines = || self.text.lines().map(str::trim);
        let begins_block = |line: &str| line.ends_with("|-") || line.ends_with(">-");
        ['"', '\''].iter().any(|it| self.text.contains(&format!("{it}{text}{it}")))
            || lines().zip(lines().skip(1)).any(|(head, line)| line == text && begins_block(head))
            || (text.contains(['"', '\'', '\\']) && !text.contains('\n') && !self.text.contains(text))
    }

    /// kubectl reads a repeated key in silence, but in a replaced file nobody could correct it.
    fn check_repetition(&self, repeated_key: Option<usize>) -> Result<()> {
        let Some(line) = repeated_key.map(|it| it + self.first_line - 1) else { return Ok(()) };
        let loss = format!(
            "line {line} repeats a key, whose earlier value is lost; remove one, or add a missing ---"
        );
        ensure!(!self.options.in_place, loss);
        output::note(&format!("Warning: {loss}."));
        Ok(())
    }
}
