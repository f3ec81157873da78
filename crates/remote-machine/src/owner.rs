//! To which RemoteMachine a host belongs.

use std::fmt;

/// A RemoteMachine as the owner of a host. A file on the host, its mark, names it: `<namespace>/<name>/<uid>`.
///
/// The uid is the one that the object had when it got the host. `clusterctl move` and restoring a backup give the
/// object another uid, so the first one is also kept in an annotation. If the object is copied under another name, the
/// annotation is copied too, but is ignored there: otherwise deleting the copy would clean the host of the original.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    mark: String,
    uid: String,
}

impl Owner {
    /// The owner for an object with this uid. `recorded` is the value of its annotation, if it has one.
    pub fn new(namespace: &str, name: &str, uid: &str, recorded: Option<&str>) -> Self {
        let object = format!("{namespace}/{name}/");
        let is_uid = |text: &str| {
            !text.is_empty() && text.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '-')
        };
        let mark = match recorded.filter(|mark| mark.strip_prefix(&object).is_some_and(is_uid)) {
            Some(mark) => mark.to_owned(),
            None => object + uid,
        };
        Self { mark, uid: uid.to_owned() }
    }

    /// The mark on the host.
    pub fn mark(&self) -> &str {
        &self.mark
    }

    /// The uid that the object had when it got the host.
    pub(crate) fn first_uid(&self) -> &str {
        self.mark.rsplit('/').next().unwrap_or_default()
    }

    /// Whether a mark names this owner. A stored mark may be the uid alone.
    pub fn is(&self, mark: &str) -> bool {
        mark == self.mark || mark == self.uid
    }
}

/// Whether a stored mark is a uid alone. After `clusterctl move` it names nobody any more.
pub(crate) fn is_bare(mark: &str) -> bool {
    !mark.contains('/')
}

/// A mark, as messages show it.
pub(crate) struct Named<'a>(pub(crate) &'a str);

impl fmt::Display for Named<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.rsplit_once('/') {
            Some((name, uid)) => write!(f, "RemoteMachine {name} (uid {uid})"),
            None => write!(f, "the RemoteMachine with uid {}", self.0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_owner_is_recognised_after_a_move_and_a_copy_is_another_owner() {
        let first = Owner::new("ns", "a", "uid-1", None);
        assert_eq!((first.mark(), first.first_uid()), ("ns/a/uid-1", "uid-1"));
        let moved = Owner::new("ns", "a", "uid-2", Some(first.mark()));
        assert!(moved.is(first.mark()));
        assert_eq!(moved.first_uid(), "uid-1");
        for copy in [
            Owner::new("ns", "b", "uid-3", Some("ns/a/uid-1")),
            Owner::new("other", "a", "uid-3", Some("ns/a/uid-1")),
            Owner::new("ns", "b", "uid-3", Some("ns/b/uid-1")),
            Owner::new("ns", "a", "uid-3", Some("ns/a/")),
            Owner::new("ns", "a", "uid-3", None),
        ] {
            assert!(!copy.is("ns/a/uid-1"), "{copy:?}");
            assert!(!copy.is("uid-1"), "{copy:?}");
        }
        assert!(Owner::new("ns", "a", "uid-1", None).is("uid-1"), "a mark of an earlier release");
    }
}
