//! kubectl reads what `convert` and our cloud-config write, and `convert` reads what kubectl reads, with equal content.

use std::fmt::Write as _;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use bootstrap_data::{File, NodeSetup, Permissions};
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::{RngSeed, TestRunner};
use serde_json::{Value, json};
use testbed::tools::{self, Tool};

/// What YAML treats specially, in any order.
const TEXT: &str = "(a|é|😀|\n|\n|\t| |: |- |---|\\.\\.\\.|<<| #|y|no|null|0|1e|0x|[\r\\[\\]{}'\"#|>!%&*?=~`@:.,_+\\\\\u{0}\u{1b}\u{85}\u{a0}\u{2028}\u{feff}-]){0,6}";
/// Words without quotes that resemble numbers, dates and truth values.
const WORD: &str = "[-+.]?(0|1|8|0x|0o|0b|0X|e|E|e-|_|\\.|f|41234|:3|2024-01-0){1,4}[01]?|y|N|yEs|On|OFF|~|Null|nULL|\\.iNf|-inf|=|9223372036854775807";
/// As people write them.
const BY_HAND: [&str; 12] = [
    "\"x\ny\n\tz\"",
    "'x\n\n y'",
    "[a,\nb]",
    "{a: 1, a: 2, on: 3, 0x10: 4, 1.50: 5}",
    "[&m {a: 1}, {a: 2, <<: *m}, {<<: [*m, {a: 3, b: 3}]}]",
    "[!!str 1, !!int '1', !!float 1, !!binary aGk=, !Ref 1, ! 1]",
    "\tafter a tab\t# and before one",
    "|\n      a\n      \tb\n\n",
    ">+\n      a\n      b\n\n       c\n",
    "|2\n      \ta",
    "a\n      \tb",
    "\"a\\\nb\\x41\\_\"",
];
const HEAD: &str =
    "apiVersion: k0smotron.io/v1beta1\nkind: Cluster\nmetadata: {name: a}\nspec:\n  k0sConfig:\n";

fn samples<S: Strategy>(count: usize, strategy: &S) -> Vec<S::Value> {
    let mut runner =
        TestRunner::new(ProptestConfig { rng_seed: RngSeed::Fixed(85), ..ProptestConfig::default() });
    (0..count).filter_map(|_| Some(strategy.new_tree(&mut runner).ok()?.current())).collect()
}

/// What a program prints for a file with this text.
fn output(program: &mut Command, text: &str) -> Result<String> {
    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, text)?;
    let output = program.arg(file.path()).env("KUBECONFIG", "/dev/null").output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}

fn by_kubectl(text: &str) -> Result<Vec<Value>> {
    let mut kubectl = Command::new(tools::path(Tool::Kubectl)?);
    let json = output(kubectl.args(["label", "--local", "read=yes", "--output=json", "--filename"]), text)?;
    Ok(serde_json::Deserializer::from_str(&json).into_iter().collect::<Result<_, _>>()?)
}

/// `sources` are the inputs, which explain a failure.
fn assert_conversion_keeps_content(text: &str, sources: &[String]) -> Result<()> {
    let converted = output(Command::new(env!("CARGO_BIN_EXE_kubectl-k0smotron")).arg("convert"), text)?;
    let (before, after) =
        (by_kubectl(text).context("the input")?, by_kubectl(&converted).context("the output")?);
    assert_eq!((before.len(), after.len()), (sources.len(), sources.len()));
    let mut wrong = String::new();
    for ((before, after), source) in before.iter().zip(&after).zip(sources) {
        assert_eq!(after["apiVersion"], "k0smotron.io/v1beta2");
        let (before, after) = (&before["spec"]["k0sConfig"], &after["spec"]["k0sConfig"]);
        if before != after || before.is_null() {
            writeln!(wrong, "{source:?} is {before}, but becomes {after}")?;
        }
    }
    ensure!(wrong.is_empty(), "{wrong}");
    Ok(())
}

#[test]
fn kubectl_reads_any_text_that_convert_writes() -> Result<()> {
    let long = prop_oneof![9 => Just(0), 1 => 0..400_usize];
    let text = (TEXT, long).prop_map(|(text, words)| text + &"word ".repeat(words));
    let cluster = |(key, text): (String, String)| {
        let config = json!({"value": text, "list": [text, [text], {&key: text}], "map": {&key: [text]}});
        json!({"apiVersion": "k0smotron.io/v1beta1", "kind": "Cluster", "metadata": {"name": "a"}, "spec": {"k0sConfig": config}})
            .to_string()
    };
    let either = prop_oneof![3 => text, 1 => WORD];
    let sources = samples(1000, &(either.clone(), either).prop_map(cluster));
    assert_conversion_keeps_content(&sources.join("\n"), &sources)
}

#[test]
fn convert_reads_values_as_kubectl_does() -> Result<()> {
    let mut sources = samples(1000, &WORD);
    sources.extend(BY_HAND.map(str::to_owned));
    let documents: Vec<_> = sources.iter().map(|it| format!("{HEAD}    it: {it}\n")).collect();
    assert_conversion_keeps_content(&documents.join("---\n"), &sources)
}

#[test]
fn kubectl_reads_any_cloud_config() -> Result<()> {
    const TAG: &str = "{{ v1.region }}";
    let (mut documents, mut setups) = (Vec::new(), Vec::new());
    for (text, is_template) in samples(2000, &(TEXT, any::<bool>())) {
        let text = if is_template { format!("{text}\n{TAG}\n") } else { text };
        let setup = NodeSetup {
            files: vec![File::new("/a", Permissions::PUBLIC, text.clone())],
            commands: vec![bootstrap_data::Command::Script(text.clone())],
            ..NodeSetup::default()
        };
        // Templates and commands cannot have all characters.
        let Ok(data) = bootstrap_data::cloud_config(&setup) else { continue };
        let data = data.expose_str().context("not text")?;
        documents.push(format!("apiVersion: test/v1\nkind: Data\nmetadata: {{name: a}}\n{data}"));
        setups.push(text);
    }
    let read = by_kubectl(&documents.join("---\n"))?;
    assert!(read.len() == setups.len() && read.len() > 1500, "{} of {}", read.len(), setups.len());
    for ((by_go, document), text) in read.iter().zip(&documents).zip(setups) {
        let by_standard: Value = serde_saphyr::from_str(document)?;
        assert_eq!(
            [&by_go["write_files"], &by_go["runcmd"]],
            [&by_standard["write_files"], &by_standard["runcmd"]]
        );
        let file = &by_go["write_files"][0];
        let content = file["content"].as_str().context("no content")?;
        let content =
            if file["encoding"] == "b64" { BASE64_STANDARD.decode(content)? } else { content.into() };
        // A template may get more tags, which keep its meaning.
        let content = String::from_utf8(content)?;
        assert!(
            if text.contains(TAG) { content.contains("v1.region") } else { content == text },
            "{document}"
        );
    }
    Ok(())
}
