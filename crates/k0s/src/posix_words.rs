//! Splitting a line into words as a POSIX shell does, without its expansions.

/// Why a line cannot be split.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SplitError {
    /// An unquoted character that has a meaning for a shell.
    #[error("unquoted {0:?} has no effect, because no shell interprets the line; put it in single quotes")]
    Unquoted(char),
    /// A quote without its partner.
    #[error("quote {0} is not closed")]
    Open(char),
    /// A backslash at the end.
    #[error("nothing follows the last backslash")]
    DanglingBackslash,
    /// A NUL character, which no argument can contain.
    #[error("an argument cannot contain a NUL character")]
    Nul,
}

/// The words of a line. Quotes and backslashes work as in a POSIX shell; nothing is expanded; an unquoted
/// `$`, backtick, `;`, `|`, `&`, `<`, `>` or newline is refused.
pub fn split_words(line: &str) -> Result<Vec<String>, SplitError> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut letters = line.chars();
    while let Some(letter) = letters.next() {
        match letter {
            ' ' | '\t' => words.extend(word.take()),
            '\0' => return Err(SplitError::Nul),
            '$' | '`' | ';' | '|' | '&' | '<' | '>' | '\n' => return Err(SplitError::Unquoted(letter)),
            '\'' => single(&mut letters, word.get_or_insert_default())?,
            '"' => double(&mut letters, word.get_or_insert_default())?,
            '\\' => match letters.next() {
                None => return Err(SplitError::DanglingBackslash),
                // A backslash at the end of a line joins it with the next one.
                Some('\n') => {}
                Some('\0') => return Err(SplitError::Nul),
                Some(quoted) => word.get_or_insert_default().push(quoted),
            },
            plain => word.get_or_insert_default().push(plain),
        }
    }
    words.extend(word);
    Ok(words)
}

fn single(letters: &mut impl Iterator<Item = char>, word: &mut String) -> Result<(), SplitError> {
    for letter in letters {
        match letter {
            '\'' => return Ok(()),
            '\0' => return Err(SplitError::Nul),
            other => word.push(other),
        }
    }
    Err(SplitError::Open('\''))
}

fn double(letters: &mut impl Iterator<Item = char>, word: &mut String) -> Result<(), SplitError> {
    while let Some(letter) = letters.next() {
        match letter {
            '"' => return Ok(()),
            '\0' => return Err(SplitError::Nul),
            '\\' => match letters.next() {
                None => return Err(SplitError::Open('"')),
                Some('\n') => {}
                Some(special @ ('$' | '`' | '"' | '\\')) => word.push(special),
                Some(other) => word.extend(['\\', other]),
            },
            other => word.push(other),
        }
    }
    Err(SplitError::Open('"'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_split_as_a_shell_splits_them() {
        let table: [(&str, &[&str]); 9] = [
            ("--debug", &["--debug"]),
            ("  --a  b\t--c=d ", &["--a", "b", "--c=d"]),
            ("--x='a b' \"c d\"e", &["--x=a b", "c de"]),
            (r#"--args="--v=2 --x=\"y\"""#, &[r#"--args=--v=2 --x="y""#]),
            (r"a\ b '' c", &["a b", "", "c"]),
            (r#""a\nb""#, &[r"a\nb"]),
            ("'$HOME;|&<>`'", &["$HOME;|&<>`"]),
            ("\"$HOME\"", &["$HOME"]),
            ("", &[]),
        ];
        for (line, words) in table {
            assert_eq!(split_words(line).unwrap(), words, "{line}");
        }
    }

    #[test]
    fn unquoted_characters_with_a_meaning_for_a_shell_are_refused() {
        for letter in ['$', '`', ';', '|', '&', '<', '>', '\n'] {
            let line = format!("--a{letter}b");
            assert_eq!(split_words(&line), Err(SplitError::Unquoted(letter)));
        }
        assert_eq!(split_words("'a"), Err(SplitError::Open('\'')));
        assert_eq!(split_words("\"a"), Err(SplitError::Open('"')));
        assert_eq!(split_words("a\\"), Err(SplitError::DanglingBackslash));
        assert_eq!(split_words("'a\0'"), Err(SplitError::Nul));
    }
}
