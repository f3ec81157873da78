//! What our start script does first in a cluster that was taken over.

use super::{expands, manifest_folders};

/// The lines. `items` are the user's flags, and `words` the arguments of the script after `controller`, among which
/// each item that [`expands`] is one word.
pub fn prologue(cluster: &str, items: &[String], words: &[String]) -> String {
    // On a volume that lasts, Go's mount points stay as empty folders. k0s would delete the objects that came from them,
    // among them the proxy on workers, while it applies the same objects from our folder.
    let folders = manifest_folders(cluster).map(|folder| format!("/var/lib/k0s/manifests/{folder}"));
    let expanding: Vec<_> =
        items.iter().filter(|item| expands(item)).map(|item| item.replace('\n', "")).collect();
    let words = [&["controller".to_owned()], words].concat();
    format!("rmdir {} 2> /dev/null || true\n{}", folders.join(" "), expansion(&expanding, &words))
}

/// Like `prologue`, for etcd, whose arguments we otherwise do not even split into words.
pub fn etcd_prologue(items: &[String], words: &[String]) -> String {
    let needs_shell = |item: &&String| expands(item) || item.contains([' ', '\t', '\'', '"', '\\']);
    match expansion(&items.iter().filter(needs_shell).cloned().collect::<Vec<_>>(), words) {
        line if line.is_empty() => line,
        // Go's container has this variable.
        line => format!("SVC_NAME=$PEERS\n{line}"),
    }
}

/// The line with which the shell reads these items as Go's script does, and leaves the other arguments as they are.
fn expansion(items: &[String], words: &[String]) -> String {
    if items.is_empty() {
        return String::new();
    }
    let word = |(position, word): (usize, &String)| {
        // We may have appended to the list of disabled components.
        if items.iter().any(|item| word.starts_with(item)) {
            word.trim_end().to_owned()
        } else {
            format!("\"${{{position}}}\"")
        }
    };
    format!("set -- {}\n", (1..).zip(words).map(word).collect::<Vec<_>>().join(" "))
}
