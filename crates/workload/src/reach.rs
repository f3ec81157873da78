//! Answers of clusters that may be unreachable.

use serde::{Deserialize, Serialize};

/// An answer, or why there is none. That is not an error, because a reconcile goes on with what it knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reach<T> {
    Yes(T),
    /// Why there is none, as the message of a condition.
    No(String),
}

impl<T> Reach<T> {
    /// Applies a function to the answer.
    pub fn map<U>(self, change: impl FnOnce(T) -> U) -> Reach<U> {
        match self {
            Self::Yes(answer) => Reach::Yes(change(answer)),
            Self::No(why) => Reach::No(why),
        }
    }

    /// The answer, if there is one.
    pub fn yes(&self) -> Option<&T> {
        match self {
            Self::Yes(answer) => Some(answer),
            Self::No(_) => None,
        }
    }

    /// Why there is no answer.
    pub fn why_not(&self) -> Option<&str> {
        match self {
            Self::Yes(_) => None,
            Self::No(why) => Some(why),
        }
    }

    /// The answer, or an error for an action that cannot go on without it.
    pub fn required(self) -> anyhow::Result<T> {
        match self {
            Self::Yes(answer) => Ok(answer),
            Self::No(why) => Err(reconcile::Unreached(why).into()),
        }
    }
}
