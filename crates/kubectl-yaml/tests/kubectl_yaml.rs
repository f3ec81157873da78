//! Values and limits. The test `like_kubectl` compares with kubectl itself.

use kubectl_yaml::{kubeconfig, read, write};
use proptest::prelude::*;
use serde_json::{Value, json};

#[test]
fn values_are_those_of_go() {
    for (text, expected) in [
        (
            "[8e41234, 1e3, 2.0, 0644, 08, 0x_1f, -0b11, 1_000, .5]",
            json!(["8e41234", 1000, 2, 420, 8, 31, -3, 1000, 0.5]),
        ),
        (
            "[1:30, 2024-01-02, 0x, -inf, 1.2.3, +-1]",
            json!(["1:30", "2024-01-02", "0x", "-inf", "1.2.3", "+-1"]),
        ),
        (
            "[y, Off, yEs, 'no', ~, !!str 1, !!int '1', !Ref 1]",
            json!([true, false, "yEs", "no", null, "1", 1, "1"]),
        ),
        ("{on: 1, 0x10: 2, b: !!binary aGk=}", json!({"true": 1, "16": 2, "b": "hi"})),
        ("a:\n  b: \"x\ny\n\tz\"\n  c: 'x\n\ny'\n", json!({"a": {"b": "x y z", "c": "x\ny"}})),
        (
            "a: &a {k: 1}\nb: {k: 2, <<: *a}\nc: {<<: *a, k: 3}",
            json!({"a": {"k": 1}, "b": {"k": 1}, "c": {"k": 3}}),
        ),
        ("{<<: [{k: 1}, {k: 2}], '<<': 3}", json!({"k": 1, "<<": 3})),
        ("a: !!str\nb:\n", json!({"a": "", "b": null})),
    ] {
        let found = read(text, 100).unwrap();
        assert_eq!((found.values, found.repeated_key), (vec![expected], None), "{text}");
    }
}

#[test]
fn of_a_repeated_key_the_last_value_counts() {
    let found = read("a: {b: 1}\nc: 2\na: {d: 3}\n", 100).unwrap();
    assert_eq!((found.values, found.repeated_key), (vec![json!({"a": {"d": 3}, "c": 2})], Some(3)));
}

#[test]
fn a_kubeconfig_has_no_nulls_and_all_names() {
    let file: Value = kubeconfig("users:\ncontexts:\n- context: {user: u, namespace: null}\n").unwrap();
    assert_eq!(file, json!({"contexts": [{"name": "", "context": {"cluster": "", "user": "u"}}]}));
}

#[test]
fn a_field_of_the_wrong_type_is_named_and_not_quoted() {
    let error = kubeconfig::<std::collections::BTreeMap<String, Vec<String>>>("tokens: [a, 12345]")
        .unwrap_err()
        .to_string();
    assert!(error.contains("tokens[1]") && !error.contains("12345"), "{error}");
}

#[test]
fn a_small_text_cannot_take_much_memory_stack_or_time() {
    let chain = |open: &str, close: &str| {
        let links: Vec<_> =
            (0..40).map(|it| format!("- &a{} {open}*a{it}, *a{it}{close}\n", it + 1)).collect();
        format!("- &a0 x\n{}", links.concat())
    };
    for (text, limit) in [
        (chain("[", "]"), "limit of 250000 values"),
        (format!("- &a {}\n{}", "x".repeat(500_000), "- *a\n".repeat(100_000)), "limit of 250000 values"),
        (chain(&"[".repeat(90), &"]".repeat(90)), "limit of 200 levels"),
        ("&a [*a]".to_owned(), "own anchor"),
    ] {
        let error = kubeconfig::<Value>(&text).unwrap_err().to_string();
        assert!(error.contains(limit), "{error}");
    }
    assert_eq!(
        kubeconfig::<Value>(&format!("a: '{}'", "x\n".repeat(500_000))).unwrap()["a"],
        "x ".repeat(500_000)
    );
}

const PIECES: &str = "(SECRET|é|: |- |---|<<|&a |\\*a|0|1e|y|[\t\n\r \\[\\]{}'\"#|>!%.,_\u{85}]){0,12}";

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::with_cases(4000) })]

    #[test]
    fn what_is_written_is_read_again(key in PIECES, text in PIECES) {
        let value = json!({"a": [text, {key: text}], "b": text});
        prop_assert_eq!(read(&write(&value).unwrap(), 100).unwrap().values, [value]);
    }

    #[test]
    fn no_error_quotes_a_value(text in PIECES) {
        let result = read(&text, 1000).map(|it| Value::from(it.values));
        prop_assert!(!result.is_err_and(|it| it.to_string().contains("SECRET")));
    }
}
