//! Removes what looks like a secret from the output of commands, before it is shown to users.

/// Longer lines are cut after this many bytes.
const MOST: usize = 256;
/// So many base64 characters in a row are part of a key or a certificate: their lines have just this length.
const BASE64: usize = 64;
/// After these words comes a secret.
const BEFORE_SECRETS: [&str; 11] = [
    "password",
    "passwd",
    "passphrase",
    "token",
    "secret",
    "authorization",
    "bearer",
    "api-key",
    "api_key",
    "apikey",
    "access_key",
];
const HIDDEN: &str = "[redacted]";

/// A line without what looks like a secret, and without the known secrets.
pub fn redact(line: &str, secrets: &[&str]) -> String {
    let mut line = line.to_owned();
    for secret in secrets.iter().filter(|secret| secret.len() >= 6) {
        line = line.replace(secret, HIDDEN);
    }
    if line.contains("PRIVATE KEY") {
        return HIDDEN.to_owned();
    }
    let mut words: Vec<String> = Vec::new();
    let (mut hide_next, mut after_name) = (false, false);
    for word in line.split_whitespace() {
        let lower = word.to_ascii_lowercase();
        let bare = lower.trim_matches(|letter: char| !letter.is_ascii_alphanumeric());
        // After the path of a file comes an error message.
        let is_name = !bare.contains('/') && BEFORE_SECRETS.iter().any(|before| bare.ends_with(before));
        words.push(if hide_next && bare != "bearer" { HIDDEN.to_owned() } else { hide(word) });
        // "password: x", "password = x", "--token x", "Authorization: Bearer x"; but not "token has expired".
        hide_next = (after_name && word == "=")
            || (is_name && (word.ends_with([':', '=']) || word.starts_with('-') || bare.ends_with("bearer")));
        after_name = is_name;
    }
    let mut shown = words.join(" ");
    shown.retain(|letter| !letter.is_control());
    cluster_api::shortened(&shown, MOST)
}

/// Like `redact`, for several lines. A private key extends over many of them.
pub fn redact_lines(text: &str, secrets: &[&str]) -> String {
    let edge = |line: &&str| line.contains("PRIVATE KEY-----");
    // If the first of these lines is the end of a key, the text begins inside that key.
    let mut inside = text.lines().find(edge).is_some_and(|line| line.contains("END "));
    let mut shown: Vec<String> = Vec::new();
    for line in text.lines() {
        if edge(&line) {
            inside = !line.contains("END ");
            shown.push(HIDDEN.to_owned());
        } else if !inside {
            shown.push(redact(line, secrets));
        }
    }
    shown.retain(|line| !line.is_empty());
    shown.join("; ")
}

fn hide(word: &str) -> String {
    if let Some(at) = start_of_secret(word) {
        let before = &word[..at];
        return without_credentials(before).unwrap_or_else(|| before.to_owned()) + HIDDEN;
    }
    let shown = without_credentials(word).unwrap_or_else(|| word.to_owned());
    if is_token(&shown) || has_base64(&shown) { HIDDEN.to_owned() } else { shown }
}

/// The word without user and password, if it is a URL that has them.
fn without_credentials(word: &str) -> Option<String> {
    let (scheme, rest) = word.split_once("://")?;
    let (user, host) = rest.split_once('@')?;
    (!user.contains('/')).then(|| format!("{scheme}://{HIDDEN}@{host}"))
}

/// Where the first value begins that follows the name of a secret: `password=x`, `"token":"x"`, `--secret=x`.
fn start_of_secret(word: &str) -> Option<usize> {
    let lower = word.to_ascii_lowercase();
    let names = BEFORE_SECRETS.iter().flat_map(|before| lower.match_indices(before));
    let values = names.filter_map(|(at, name)| {
        let value =
            word[at + name.len()..].trim_start_matches(['"', '\'', '_', '-']).strip_prefix(['=', ':'])?;
        (!value.is_empty()).then(|| word.len() - value.len())
    });
    values.min()
}

/// Whether this is a bootstrap token (`id.secret`, with 6 and 16 letters and digits) or a JWT.
fn is_token(word: &str) -> bool {
    let word = word.trim_matches(|letter: char| !letter.is_ascii_alphanumeric());
    if word.starts_with("eyJ") && word.matches('.').count() == 2 {
        return true;
    }
    let plain = |part: &str| part.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit());
    word.split_once('.')
        .is_some_and(|(id, secret)| id.len() == 6 && secret.len() == 16 && plain(id) && plain(secret))
}

fn has_base64(word: &str) -> bool {
    let runs = word.split(|letter: char| !letter.is_ascii_alphanumeric() && !"+/=_-".contains(letter));
    // A SHA-256 checksum has the same length, and a person needs to see it if it is wrong.
    let sum = |run: &str| run.len() == BASE64 && run.bytes().all(|letter| letter.is_ascii_hexdigit());
    runs.into_iter().any(|run| run.len() >= BASE64 && !sum(run))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_looks_like_a_secret_is_not_shown() {
        for (line, secret) in [
            ("login failed: password=hunter2", "hunter2"),
            ("PASSWORD: hunter2 is wrong", "hunter2"),
            ("using token abcdef.0123456789abcdef for join", "0123456789abcdef"),
            ("curl -H Authorization: Bearer s3cr3t-value", "s3cr3t-value"),
            ("k0s worker --token s3cr3t", "s3cr3t"),
            ("{\"client_secret\":\"s3cr3t\"}", "s3cr3t"),
            ("\"client_secret\": \"s3cr3t\"", "s3cr3t"),
            ("DB_PASSWORD: hunter2", "hunter2"),
            ("login --registry-password hunter2", "hunter2"),
            ("password = \"hunter2\"", "hunter2"),
            ("AWS_SECRET_ACCESS_KEY=s3cr3t", "s3cr3t"),
            ("login --use-token --password hunter2", "hunter2"),
            ("{\"Authorization\":\"Bearer s3cr3t\"}", "s3cr3t"),
            ("https://user:pw1234@host/x?api_key=abc", "pw1234"),
            ("token=s3cr3t&password=b", "s3cr3t"),
            ("sqlserver://db:1433;password=P@ssw0rd", "ssw0rd"),
            ("GET https://user:pw1234@host/path", "pw1234"),
            ("-----BEGIN RSA PRIVATE KEY-----", "BEGIN RSA"),
            ("eyJhbGciOi.eyJzdWIi.c2lnbmF0dXJl", "c2lnbmF0dXJl"),
            (&format!("H4sIAAAA{}", "A".repeat(80)), "AAAAAAAA"),
        ] {
            let shown = redact(line, &[]);
            assert!(!shown.contains(secret), "{line} -> {shown}");
        }
    }

    #[test]
    fn known_secrets_are_not_shown_anywhere_in_a_line() {
        assert_eq!(
            redact("cat: x-hunter2-y: no such file", &["hunter2"]),
            "cat: x-[redacted]-y: no such file"
        );
    }

    #[test]
    fn a_private_key_is_hidden_over_all_its_lines() {
        let line = "MIIEpAIBAAKCAQEA7bVqVSkkW2pFvQJZkN0T4bQ2mJx1yqkz3sY8c0V9hR5uWd1K";
        assert_eq!(line.len(), 64);
        let begin = "-----BEGIN RSA PRIVATE KEY-----";
        let end = "-----END RSA PRIVATE KEY-----";
        for text in [
            format!("{begin}\n{line}\nc2hvcnQ=\n{end}"),
            format!("{line}\nc2hvcnQ=\n{end}\n"),
            format!("{begin}\nc2hvcnQ="),
            format!("{line}\n{line}"),
        ] {
            let shown = redact_lines(&format!("{text}\nword\n"), &[]);
            assert!(!shown.contains("MIIE") && !shown.contains("c2hv"), "{text} -> {shown}");
        }
        assert_eq!(redact_lines("a\n\n x-hunter2\n", &["hunter2"]), "a; x-[redacted]");
        let sum = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        assert_eq!(redact(sum, &[]), sum);
    }

    #[test]
    fn other_words_stay_and_long_lines_are_cut() {
        let line = "Error: token has expired, see https://docs.k0sproject.io/stable/";
        assert_eq!(redact(line, &[]), line);
        let line = "cat: /etc/join-token: No such file or directory";
        assert_eq!(redact(line, &[]), line);
        assert!(redact(&"word ".repeat(100), &[]).len() <= 256);
    }
}
