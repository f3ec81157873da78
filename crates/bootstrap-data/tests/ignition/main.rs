//! Ignition data and the translation of Butane documents, judged by the libraries of Ignition and Butane themselves.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking, its helpers too")]

mod data;
mod documents;
mod refusals;
mod refused;

use std::io::Write as _;
use std::process::{Command, Stdio};

use bootstrap_data::translate_butane;
use serde::Deserialize;
use serde_json::{Value, json};
use tools::Tool;

/// Each variant and version of Butane, with the minor version of its Ignition specification.
fn dialects() -> Vec<(&'static str, String, u8)> {
    let first = |variant, specs: &[u8], major, minor| {
        specs
            .iter()
            .zip(minor..)
            .map(|(spec, minor)| (variant, format!("{major}.{minor}.0"), *spec))
            .collect()
    };
    let all: [Vec<_>; 5] = [
        first("fcos", &[0, 1, 2, 2, 3, 4, 5], 1, 0),
        first("flatcar", &[3, 4], 1, 0),
        first("r4e", &[3, 4], 1, 0),
        first("fiot", &[4], 1, 0),
        first("openshift", &[2, 2, 2, 2, 2, 2, 4, 4, 4, 4, 4, 5], 4, 8),
    ];
    all.concat()
}

/// See `e2e/tools/ignition/compare`.
#[derive(Debug, Deserialize)]
struct Answer {
    text: String,
    meaning: Value,
    report: String,
}

fn ask(questions: impl IntoIterator<Item = Value>) -> Vec<Answer> {
    let questions: Vec<String> = questions.into_iter().map(|question| format!("{question}\n")).collect();
    let mut program = Command::new(tools::path(Tool::IgnitionCompare).unwrap());
    let mut program =
        program.env("GOGC", "400").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let (mut input, text) = (program.stdin.take().unwrap(), questions.concat());
    let writer = std::thread::spawn(move || input.write_all(text.as_bytes()));
    let output = program.wait_with_output().unwrap();
    writer.join().unwrap().unwrap();
    let answers = serde_json::Deserializer::from_slice(&output.stdout).into_iter();
    let answers: Vec<Answer> = answers.map(Result::unwrap).collect();
    assert_eq!(answers.len(), questions.len());
    answers
}

/// Leaves out what makes no difference on a host: the order of units, and their comments and empty lines.
fn on_a_host(mut meaning: Value) -> Value {
    if let Some(units) = meaning.pointer_mut("/systemd/units").and_then(Value::as_array_mut) {
        units.sort_by_key(|unit| unit["name"].to_string());
        for contents in units.iter_mut().filter_map(|unit| unit.get_mut("contents")) {
            let lines = contents.as_str().unwrap().lines();
            *contents =
                json!(lines.filter(|line| !line.is_empty() && !line.starts_with('#')).collect::<Vec<_>>());
        }
    }
    meaning
}

fn assert_same_meaning(documents: &[String]) {
    let ours: Vec<Value> = documents
        .iter()
        .map(|text| translate_butane(text).unwrap_or_else(|problems| panic!("{problems:#?}\n{text}")))
        .collect();
    let of_ours = ask(ours.iter().map(|config| json!({"ignition": config.to_string()})));
    let of_butane = ask(documents.iter().map(|text| json!({"butane": text})));
    let mut wrong = Vec::new();
    for (((text, config), ours), butane) in documents.iter().zip(ours).zip(of_ours).zip(of_butane) {
        let [meant, by_butane] = [ours.meaning, butane.meaning].map(on_a_host);
        let output: Value = serde_json::from_str(&butane.text).unwrap_or_default();
        let why = if !butane.report.is_empty() || !ours.report.is_empty() {
            format!("report on ours: {}\nreport on Butane's: {}", ours.report, butane.report)
        } else if meant != by_butane || config["ignition"]["version"] != output["ignition"]["version"] {
            format!("ours:   {config}\nButane: {output}")
        } else if translate_butane(&butane.text) != Ok(output) {
            // That is the remedy for what we do not translate.
            format!("Butane's output does not pass unchanged: {:?}", translate_butane(&butane.text))
        } else {
            continue;
        };
        wrong.push(format!("{text}\n{why}"));
    }
    wrong.sort_by_key(String::len);
    assert!(
        wrong.is_empty(),
        "{} are wrong; the shortest:\n{}",
        wrong.len(),
        wrong[..wrong.len().min(5)].join("\n\n")
    );
}

#[test]
fn generated_documents_mean_the_same_as_after_butanes_translation() {
    let count = if std::env::var_os("K0SMOTRON_LONG_DAY").is_some() { 2000 } else { 300 };
    let dialects = dialects();
    // Half of all versions are those of openshift, which differ little.
    let often =
        dialects.iter().flat_map(|it| std::iter::repeat_n(it, if it.0 == "openshift" { 1 } else { 4 }));
    let documents: Vec<_> = (0..count)
        .zip(often.cycle())
        .map(|(seed, (variant, version, spec))| documents::generate(seed, variant, version, *spec))
        .collect();
    assert_same_meaning(&documents);
}

#[test]
fn yaml_as_people_write_it_means_the_same_as_to_butane() {
    let by_hand = r#"---
# A comment.
version: "1.5.0"
variant: fcos
passwd:
storage:
  files:
    - &private
      path: /etc/a
      mode: 0o600 # another comment
      overwrite: Yes
      contents:
        inline: >-
          folded
          text

          and more
    - <<: *private
      path: /etc/b
    - {path: /etc/c, mode: ~, contents: {inline: !!str 0644}}
    - path: /etc/d
      contents:
        inline: |+
          kept

    -
    - path: /etc/e
      contents: {inline: !!binary aGVsbG8=}
    - path: /etc/f
      contents:
        inline:
  directories: []
"#;
    let as_json =
        r#"{"variant": "flatcar", "version": "1.0.0", "ignition": {"timeouts": {"http_total": 5}}}"#;
    assert_same_meaning(&[by_hand.to_owned(), by_hand.replace('\n', "\r\n"), as_json.to_owned()]);
}
