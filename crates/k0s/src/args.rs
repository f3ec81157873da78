//! The words in the `args` of a host (C-32). People write them for a shell, as the Go implementation demands, or as
//! plain arguments; both work.

use crate::flags;

/// One argument of k0s.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Word {
    /// What k0s gets unless a shell expands it.
    pub text: String,
    /// How it was written, if that is one word for a shell.
    pub source: Option<String>,
}

/// The arguments that k0s gets for these items.
pub fn arg_words(items: &[String]) -> Vec<String> {
    read_args(items).into_iter().map(|word| word.text).collect()
}

/// Like `arg_words`, each with its source.
pub fn read_args(items: &[String]) -> Vec<Word> {
    let mut words: Vec<Word> = Vec::new();
    let mut is_open = false;
    for item in items {
        let found = match words.last().filter(|_| is_open) {
            Some(flag) => vec![value_of(&flag.text, item)],
            None => of_item(item),
        };
        is_open = found.iter().fold(is_open, |is_value, word| !is_value && needs_value(&word.text));
        words.extend(found);
    }
    words
}

/// Whether an item stays one argument although a shell would find several flags in it.
pub fn hides_flags(item: &str) -> bool {
    let flag = item.trim_start().split('=').next().unwrap_or_default();
    let takes_flags = matches!(flag, "--env" | "-e") || flag.ends_with("-extra-args");
    !takes_flags
        && of_item(item).len() == 1
        && shell_words(item).is_some_and(|it| it.len() > 1 && are_flags(&it))
}

const QUOTES: [char; 2] = ['"', '\''];
/// The flag's values are joined into one, and lose their quotes then.
pub(crate) const KUBELET: &str = "--kubelet-extra-args";

fn of_item(item: &str) -> Vec<Word> {
    let item = item.trim_start();
    let split = shell_words(item).filter(|words| are_flags(words));
    let Some((flag, value)) = item.split_once('=').filter(|(flag, _)| is_flag_name(flag)) else {
        return split.unwrap_or_else(|| match item.trim().split_once(char::is_whitespace) {
            Some((flag, value)) if is_flag_name(flag) => vec![verbatim(flag), verbatim(value.trim_start())],
            _ => vec![verbatim(item)],
        });
    };
    let is_for_shell = |words: &Vec<Word>| match flag {
        KUBELET => value.starts_with(QUOTES) && (words.len() > 1 || !value.ends_with(QUOTES)),
        _ if value.starts_with(QUOTES) => true,
        // A blank in a ClusterClass variable must not add flags.
        _ if words.len() > 1 => false,
        // Their values cannot contain quotes.
        "--labels" | "--taints" => true,
        // Their values may contain flags.
        "--env" | "-e" => false,
        _ => !flag.ends_with("-extra-args") && value.ends_with('\n'),
    };
    split.filter(is_for_shell).unwrap_or_else(|| vec![verbatim(item)])
}

fn value_of(flag: &str, item: &str) -> Word {
    match shell_words(item).as_deref() {
        Some([word]) if item.starts_with(QUOTES) && flag != KUBELET => word.clone(),
        _ => verbatim(item),
    }
}

fn verbatim(text: &str) -> Word {
    let only = shell_words(text).filter(|words| words.len() == 1).and_then(|mut words| words.pop());
    Word { text: text.to_owned(), source: only.and_then(|word| word.source) }
}

fn is_flag_name(text: &str) -> bool {
    text.starts_with('-') && !text.contains(char::is_whitespace)
}

fn needs_value(word: &str) -> bool {
    !word.contains('=') && flags(&[word, ""]).first().is_some_and(|flag| flag.value.is_some())
}

/// Whether each word is a flag, the value of one, or may expand to flags. k0s takes nothing else.
fn are_flags(words: &[Word]) -> bool {
    let next = |is_value: bool, word: &Word| {
        (is_value || word.text.starts_with(['-', '$', '`'])).then(|| !is_value && needs_value(&word.text))
    };
    words.iter().try_fold(false, next).is_some()
}

/// Splits as a shell does, but keeps expansions and Jinja tags as they are. `None` if a quote is not closed.
pub fn shell_words(line: &str) -> Option<Vec<Word>> {
    let mut words = Vec::new();
    let mut rest = line.trim_start();
    while !rest.is_empty() {
        if let Some(next_line) = rest.strip_prefix("\\\n") {
            rest = next_line.trim_start();
            continue;
        }
        if rest.starts_with("# ") {
            rest = rest.split_once('\n').map_or("", |(_, next_line)| next_line.trim_start());
            continue;
        }
        let mut is_word = true;
        let (start, mut text, mut quote) = (rest, String::new(), None);
        while let Some(letter) = rest.chars().next().filter(|it| quote.is_some() || !it.is_whitespace()) {
            if let Some(kept) = tag(rest).or_else(|| expansion(rest).filter(|_| quote != Some('\''))) {
                text.push_str(kept);
                rest = &rest[kept.len()..];
                continue;
            }
            let mut after = rest[letter.len_utf8()..].chars();
            is_word &= quote.is_some() || !";&|<>()#".contains(letter);
            match (quote, letter) {
                (None, '"' | '\'') => quote = Some(letter),
                _ if quote == Some(letter) => quote = None,
                (None | Some('"'), '\\') => match after.next()? {
                    '\n' => {}
                    next if quote.is_none() || "$`\"\\".contains(next) => text.push(next),
                    next => text.extend(['\\', next]),
                },
                _ => text.push(letter),
            }
            rest = after.as_str();
        }
        if quote.is_some() {
            return None;
        }
        words.push(Word { text, source: is_word.then(|| start[..start.len() - rest.len()].to_owned()) });
        rest = rest.trim_start();
    }
    Some(words)
}

/// How far the end of a tag or an expansion is looked for, so that many without an end cost linear time.
fn near(text: &str) -> &str {
    &text[..text.floor_char_boundary(1024)]
}

/// The Jinja tag with which a text begins.
fn tag(text: &str) -> Option<&str> {
    let (_, close) = [("{{", "}}"), ("{%", "%}")].into_iter().find(|(open, _)| text.starts_with(open))?;
    Some(&text[..near(text).find(close)? + close.len()])
}

/// The variable or command substitution with which a text begins.
fn expansion(text: &str) -> Option<&str> {
    let bytes = near(text).as_bytes();
    let is_name = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let (open, close) = match bytes {
        [b'`', rest @ ..] => return Some(&text[..rest.iter().position(|byte| *byte == b'`')? + 2]),
        [b'$', b'(', ..] => (b'(', b')'),
        [b'$', b'{', ..] => (b'{', b'}'),
        [b'$', first, ..] if is_name(first) && !first.is_ascii_digit() => {
            return Some(&text[..=bytes[1..].iter().take_while(|byte| is_name(byte)).count()]);
        }
        _ => return None,
    };
    let (mut depth, mut quote, mut escaped) = (0, None, false);
    for (at, &byte) in bytes.iter().enumerate() {
        match (quote, byte) {
            _ if escaped => escaped = false,
            (None | Some(b'"'), b'\\') => escaped = true,
            (None, b'"' | b'\'') => quote = Some(byte),
            _ if quote == Some(byte) => quote = None,
            (None, _) if byte == open => depth += 1,
            (None, _) if byte == close && depth == 1 => return Some(&text[..=at]),
            (None, _) if byte == close => depth -= 1,
            _ => {}
        }
    }
    None
}

/// The text before the first variable or command substitution, that expansion, and the rest.
pub fn split_at_expansion(text: &str) -> Option<(&str, &str, &str)> {
    let mut starts = text.match_indices(['$', '`']).filter(|(at, _)| !text[..*at].ends_with('\\'));
    starts.find_map(|(at, _)| expansion(&text[at..]).map(|it| (&text[..at], it, &text[at + it.len()..])))
}

/// Whether a text has a variable or a command substitution.
pub fn has_expansion(text: &str) -> bool {
    split_at_expansion(text).is_some()
}

/// Whether a text has blanks outside of expansions and Jinja tags.
pub fn has_blanks(mut text: &str) -> bool {
    while let Some(letter) = text.chars().next().filter(|letter| !letter.is_whitespace()) {
        text = &text[tag(text).or_else(|| expansion(text)).map_or(letter.len_utf8(), str::len)..];
    }
    !text.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(items: &[&str]) -> Vec<String> {
        arg_words(&items.iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    #[test]
    fn c32_items_that_are_written_for_a_shell_give_its_words() {
        let table: [(&[&str], &[&str]); 10] = [
            (&[r#"--labels="rack=r1,row=b""#], &["--labels=rack=r1,row=b"]),
            (&["--taints team=blue:NoSchedule"], &["--taints", "team=blue:NoSchedule"]),
            (&["--enable-worker --no-taints\n", ""], &["--enable-worker", "--no-taints"]),
            (&["--data-dir", "'/a b'"], &["--data-dir", "/a b"]),
            (&["--data-dir /it's"], &["--data-dir", "/it's"]),
            (&["--profile='a' \\\n  --debug"], &["--profile=a", "--debug"]),
            (&[r#"--env A="b \"c\"""#], &["--env", r#"A=b "c""#]),
            (&["--labels a=$(cut -d ')' -f 1 /x)"], &["--labels", "a=$(cut -d ')' -f 1 /x)"]),
            (&[r#"--labels="a={{ ds["b"] }}""#], &[r#"--labels=a={{ ds["b"] }}"#]),
            (&["--kubelet-extra-args='--a --b' -d"], &["--kubelet-extra-args=--a --b", "-d"]),
        ];
        for (items, words) in table {
            assert_eq!(read(items), words);
        }
    }

    #[test]
    fn c32_plain_arguments_stay_as_they_are() {
        let items = [
            "--kubelet-extra-args=--v=2 --eviction-hard=memory.available<1Gi",
            "--kube-controller-manager-extra-args",
            "--v=2 --profiling=false",
            r#"--env=A={"b": "c\d"} --e"#,
            "--data-dir=/it's a 'dir",
            "--labels=a={{ ds.meta_data['local-ipv4'] }}",
            "--config=/a b/c",
            "--labels=site=a --debug",
        ];
        assert_eq!(read(&items), items);
        assert!(hides_flags("--labels=site=a --debug") && !hides_flags(items[0]) && !hides_flags("--a --b"));
    }
}
