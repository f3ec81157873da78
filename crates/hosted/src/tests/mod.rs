//! Tests of what follows from an observation.

mod alarms;
mod defaults;
mod events;
mod golden;
mod layers;
mod plans;
pub mod settled;
mod simulation;
mod stored_formats;
pub mod world;

use crate::observed;

/// Lets tests state a problem as users read it.
impl<Text: AsRef<str>> From<Text> for observed::facts::PodProblem {
    fn from(text: Text) -> Self {
        let text = text.as_ref();
        let code = text.split_once("(exit code ").and_then(|(_, rest)| rest.split_once(')'));
        Self {
            reason: text.chars().take_while(char::is_ascii_alphabetic).collect(),
            exit_code: code.map(|(code, _)| code.parse().unwrap()),
            is_of_another_container: text.contains(" (container "),
            text: text.to_owned(),
        }
    }
}
