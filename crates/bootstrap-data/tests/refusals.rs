//! The documents that are refused, each with its remedy.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking, its helpers too")]

#[path = "ignition/refused.rs"]
mod refused;

use std::fmt::Write as _;

use bootstrap_data::translate_butane;
use serde_json::json;

use refused::{BY_BOTH, ONLY_BY_US, document};

const WITHOUT_VARIANT: &str = r#"
storage: {}
#cloud-config
echo SECRET
{"ignition": {"version": "2.3.0"}}
{"ignition": {"version": "3.6.0-experimental"}}
{"ignition": {"version": "3.4.0"}, "storage": {"files": [{"path": "a", "content": "SECRET"}]}}
{"ignition": {"version": "3.4.0"}, "storage": {"files": [{"path": "/a", "mode": "0644"}]}}
"#;

#[test]
fn each_refusal_names_the_path_and_the_remedy_and_no_secret() {
    let mut table = String::new();
    let butane = ONLY_BY_US.trim().lines().chain(BY_BOTH.trim().lines()).map(|line| (line, document(line)));
    for (line, text) in butane.chain(WITHOUT_VARIANT.trim().lines().map(|line| (line, line.to_owned()))) {
        writeln!(table, "{line}").unwrap();
        for problem in translate_butane(&text).expect_err(line) {
            assert!(!problem.to_string().contains("SECRET"), "{problem}");
            writeln!(table, "  {problem}").unwrap();
        }
    }
    insta::assert_snapshot!(table);
}

#[test]
fn aliases_cannot_make_a_document_larger_than_a_secret() {
    let keys = format!("[&a {}, {}]", "a".repeat(100_000), ["*a"; 20].join(", "));
    let text = document(&format!("fcos 1.5.0 kernel_arguments: {{should_exist: {keys}}}"));
    assert!(translate_butane(&text).unwrap_err()[0].remedy.starts_with("is larger than 1 MiB"));
}

#[test]
fn a_path_that_would_take_minutes_to_check_is_refused() {
    for (slashes, remedy) in [(900_000, "shorten it"), (1_400_000, "larger than 1 MiB")] {
        let link = json!({"path": "/".repeat(slashes), "target": "/a"});
        let config = json!({"ignition": {"version": "3.3.0"}, "storage": {"links": [link]}});
        let problems = translate_butane(&config.to_string()).unwrap_err();
        assert!(problems.iter().any(|problem| problem.remedy.contains(remedy)), "{slashes}");
    }
}
