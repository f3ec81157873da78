//! JSON that is parsed only along the paths that are asked for. Paths are keys with dots between them.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use serde::de::{DeserializeOwned, Error as _, MapAccess, Visitor};
use serde::{Deserializer as _, Serialize};
use serde_json::Result;
use serde_json::value::{RawValue, to_raw_value};

/// More labels than fit into the 3 MiB of an object. A member needs ten times the memory of its shortest text.
const MOST_MEMBERS: usize = 400_000;

type Members<'a> = BTreeMap<String, Text<'a>>;

/// A JSON value.
pub(super) enum Text<'a> {
    Unparsed(Cow<'a, RawValue>),
    Object(Members<'a>),
}

impl<'a> From<&'a RawValue> for Text<'a> {
    fn from(text: &'a RawValue) -> Self {
        Self::Unparsed(Cow::Borrowed(text))
    }
}

impl<'a> Text<'a> {
    /// `None` if this is no object.
    pub(super) fn members(&mut self) -> Result<Option<&mut Members<'a>>> {
        if let Self::Unparsed(Cow::Borrowed(text)) = *self
            && text.get().starts_with('{')
        {
            *self = Self::Object(text.deserialize_map(OneLevel)?);
        }
        Ok(if let Self::Object(members) = self { Some(members) } else { None })
    }

    pub(super) fn at(&mut self, path: &str) -> Result<Option<&mut Self>> {
        let mut value = self;
        for key in path.split('.') {
            let Some(member) = value.members()?.and_then(|members| members.get_mut(key)) else {
                return Ok(None);
            };
            value = member;
        }
        Ok(Some(value))
    }

    /// A string, number or boolean. A value of another type counts as absent.
    pub(super) fn get<T: DeserializeOwned>(&mut self, path: &str) -> Result<Option<T>> {
        let Some(Self::Unparsed(text)) = self.at(path)? else { return Ok(None) };
        Ok(serde_json::from_str(text.get()).ok())
    }

    /// Removes a value, and those of its parents that are empty without it.
    pub(super) fn take(&mut self, path: &str) -> Result<Option<Self>> {
        self.take_at(&path.split('.').collect::<Vec<_>>())
    }

    pub(super) fn take_at(&mut self, path: &[&str]) -> Result<Option<Self>> {
        let (Some(members), [key, below @ ..]) = (self.members()?, path) else { return Ok(None) };
        let Some(member) = members.get_mut(*key).filter(|_| !below.is_empty()) else {
            return Ok(members.remove(*key));
        };
        let taken = member.take_at(below)?;
        if taken.is_some() && member.members()?.is_some_and(|rest| rest.is_empty()) {
            members.remove(*key);
        }
        Ok(taken)
    }

    /// Inserts or replaces a value, and creates its parents. It has no effect on a value that is no object.
    pub(super) fn put(&mut self, path: &str, value: Self) -> Result<()> {
        self.put_at(&path.split('.').collect::<Vec<_>>(), value)
    }

    pub(super) fn put_at(&mut self, path: &[&str], value: Self) -> Result<()> {
        let (Some(members), [key, below @ ..]) = (self.members()?, path) else { return Ok(()) };
        if below.is_empty() {
            members.insert((*key).to_owned(), value);
            return Ok(());
        }
        let parent = members.entry((*key).to_owned()).or_insert_with(|| Self::Object(Members::new()));
        if parent.members()?.is_none() {
            *parent = Self::Object(Members::new());
        }
        parent.put_at(below, value)
    }

    pub(super) fn set(&mut self, path: &str, value: impl Serialize) -> Result<()> {
        self.put(path, Self::Unparsed(Cow::Owned(to_raw_value(&value)?)))
    }

    /// Removes the other members of the object at this path.
    pub(super) fn retain(&mut self, path: &str, stays: impl Fn(&str) -> bool) -> Result<()> {
        if let Some(members) = self.at(path)?.map(Self::members).transpose()?.flatten() {
            members.retain(|key, _| stays(key));
        }
        Ok(())
    }

    pub(super) fn write(&self, out: &mut String) -> Result<()> {
        match self {
            Self::Unparsed(text) => out.push_str(text.get()),
            Self::Object(members) => {
                out.push('{');
                for (index, (key, value)) in members.iter().enumerate() {
                    out.extend([if index == 0 { "" } else { "," }, &serde_json::to_string(key)?, ":"]);
                    value.write(out)?;
                }
                out.push('}');
            }
        }
        Ok(())
    }
}

struct OneLevel;

impl<'a> Visitor<'a> for OneLevel {
    type Value = Members<'a>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut entries: A) -> std::result::Result<Members<'a>, A::Error> {
        let mut members = Members::new();
        while let Some((key, value)) = entries.next_entry::<String, &RawValue>()? {
            if members.len() == MOST_MEMBERS {
                return Err(A::Error::custom(format!("it has a part with more than {MOST_MEMBERS} fields")));
            }
            members.insert(key, value.into());
        }
        Ok(members)
    }
}
