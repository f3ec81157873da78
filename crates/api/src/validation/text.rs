//! Checks of single strings.

/// Whether this is a version of k0s: `v?X.Y.Z[-pre]`, optionally followed by `+k0s`, `+k0s.N` or `-k0s.N`.
pub(super) fn is_version(text: &str) -> bool {
    text.len() <= k0s::Version::LONGEST && numbers(text).is_some()
}

/// Major, minor and patch of a version of k0s.
pub(super) fn numbers(text: &str) -> Option<[u32; 3]> {
    let text = text.strip_prefix('v').unwrap_or(text);
    let (core, build) = match text.find("+k0s").or_else(|| text.find("-k0s")) {
        Some(at) => (&text[..at], &text[at + 4..]),
        None => (text, ""),
    };
    let build_is_number = build.strip_prefix('.').is_some_and(is_number);
    if !(build.is_empty() || build_is_number) {
        return None;
    }
    let (core, pre) = core.split_once('-').map_or((core, None), |(core, pre)| (core, Some(pre)));
    if pre.is_some_and(|pre| pre.is_empty() || !pre.chars().all(|c| c.is_ascii_alphanumeric() || c == '.')) {
        return None;
    }
    let mut parts = core.split('.').map(|part| is_number(part).then(|| part.parse().ok()).flatten());
    let numbers = [parts.next()??, parts.next()??, parts.next()??];
    parts.next().is_none().then_some(numbers)
}

/// Whether this is a number without leading zeros, with which the crate `k0s` reads no version.
fn is_number(text: &str) -> bool {
    let plain = text == "0" || !text.starts_with('0');
    plain && !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether this is the digest of an image.
pub(super) fn is_digest(text: &str) -> bool {
    let Some((algorithm, digits)) = text.split_once(':') else { return false };
    matches!((algorithm, digits.len()), ("sha256", 64) | ("sha512", 128))
        && digits.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

/// Whether an object can have this name, apart from its length.
pub(crate) fn is_name(name: &str) -> bool {
    name.split('.').all(|label| {
        let allowed = label.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        allowed && !label.is_empty() && label.trim_matches('-') == label
    })
}

/// Whether this is an absolute path without a line break.
pub(super) fn is_absolute(path: &str) -> bool {
    path.starts_with('/') && !path.contains(['\n', '\r', '\0'])
}

/// Whether this is an absolute path without a line break on Windows, where `/a` is one too.
pub(super) fn is_absolute_on_windows(path: &str) -> bool {
    let drive = |path: &str| {
        let mut chars = path.chars();
        chars.next().is_some_and(|c| c.is_ascii_alphabetic())
            && chars.next() == Some(':')
            && matches!(chars.next(), Some('/' | '\\'))
    };
    is_absolute(path) || (drive(path) && !path.contains(['\n', '\r', '\0']))
}

/// Whether these are the permissions of a file: an octal number up to 7777, also with the prefix `0o`.
pub(super) fn is_octal(text: &str) -> bool {
    let digits = text.strip_prefix("0o").unwrap_or(text);
    !digits.starts_with('+') && u16::from_str_radix(digits, 8).is_ok_and(|mode| mode <= 0o7777)
}

/// Characters that have a meaning for a shell outside of quotes. They are refused in flags, because no shell runs
/// there: whoever writes `$HOME` or `;` expects something that would not happen.
const SHELL_CHARACTERS: [char; 8] = ['$', '`', ';', '|', '&', '<', '>', '\n'];

/// The first part of a flag that only a shell would interpret; `None` for plain words, quotes and escapes. `$` and
/// the backtick have a meaning in double quotes too.
pub(super) fn first_shell_syntax(text: &str) -> Option<String> {
    let mut chars = text.chars();
    let mut quote = None;
    while let Some(c) = chars.next() {
        if c == '\\' && quote != Some('\'') {
            if chars.next().is_none() {
                return Some("a backslash at the end".to_owned());
            }
            continue;
        }
        match (quote, c) {
            (None, '\'' | '"') => quote = Some(c),
            (Some(open), c) if c == open => quote = None,
            (Some('\''), _) => {}
            (Some(_), '$' | '`') => return Some(format!("{c:?} in double quotes")),
            (None, c) if SHELL_CHARACTERS.contains(&c) => return Some(format!("an unquoted {c:?}")),
            _ => {}
        }
    }
    quote.map(|quote| format!("an unclosed {quote:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_distinguished_from_other_strings() {
        for good in ["v1.34.1+k0s.0", "1.34.1-k0s.0", "v1.34.1", "v1.34.1+k0s", "v1.34.1-rc.1+k0s.2"] {
            assert!(is_version(good), "{good}");
        }
        for bad in [
            "",
            "latest",
            "v1.34",
            "v1.34.1.2",
            "v1.34.x",
            "v1.34.1+rke2",
            "v1.34.1+k0s.x",
            "v1.34.1-",
            "v1..1",
            "v1.034.1",
            &format!("v1.34.1-{}", "a".repeat(200)),
        ] {
            assert!(!is_version(bad), "{bad}");
        }
    }

    #[test]
    fn flags_may_contain_quoted_shell_characters() {
        for plain in ["--a=b", "--a 'x;y'", r"--a=x\;y", "--a=\"x;y\"", "--labels=a=b,c=d"] {
            assert_eq!(first_shell_syntax(plain), None, "{plain}");
        }
        for (flag, syntax) in [
            ("--a;b", "an unquoted ';'"),
            ("--a=$HOME", "an unquoted '$'"),
            ("--a=\"$HOME\"", "'$' in double quotes"),
            ("--a='b", "an unclosed '\\''"),
            ("--a\n--b", "an unquoted '\\n'"),
            ("--a\\", "a backslash at the end"),
        ] {
            assert_eq!(first_shell_syntax(flag).as_deref(), Some(syntax));
        }
    }

    #[test]
    fn paths_and_permissions() {
        assert!(is_absolute("/a b") && !is_absolute("a") && !is_absolute("/a\nb"));
        assert!(
            is_absolute_on_windows("C:\\k0s")
                && is_absolute_on_windows("c:/k0s")
                && !is_absolute_on_windows("C:k0s")
        );
        assert!(is_octal("0644") && is_octal("600") && !is_octal("888") && !is_octal("u+x") && !is_octal(""));
        assert!(is_octal("0o644") && is_octal("7777") && !is_octal("17777") && !is_octal("+644"));
    }
}
