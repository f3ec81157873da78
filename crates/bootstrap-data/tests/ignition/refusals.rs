//! What Butane makes of the documents that we refuse.

use bootstrap_data::translate_butane;
use serde_json::json;

use super::ask;
use super::refused::{BY_BOTH, ONLY_BY_US, document};

#[test]
fn butane_refuses_what_we_take_for_a_mistake() {
    let lines: Vec<_> = BY_BOTH.trim().lines().collect();
    for (line, answer) in lines.iter().zip(ask(lines.iter().map(|line| json!({"butane": document(line)})))) {
        assert!(answer.meaning.is_null(), "{line}");
    }
}

#[test]
fn what_only_butane_translates_is_accepted_as_its_output() {
    let lines = ONLY_BY_US.lines().filter(|line| line.contains(" boot_device: ") || line.contains(" grub: "));
    let answers = ask(lines.map(|line| json!({"butane": document(line)})));
    assert_eq!(answers.len(), 2);
    for answer in answers {
        assert!(translate_butane(&answer.text).unwrap()["storage"]["filesystems"].is_array());
    }
}
