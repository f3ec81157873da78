//! Cloud-config of the user that is passed on although the host cannot read it (C-93). No message quotes it, because it
//! may be secret.

use std::io::Read as _;

use flate2::read::GzDecoder;
use pki::SecretBytes;
use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle};

use super::{Kind, UserText, is_mime, marked_template, read};
use crate::parse::mime;
use crate::{jinja, uses_variables};

/// Compressed data is checked only up to the size of a Secret.
const LARGEST: u64 = 1 << 20;
const TAB: &str = "has a tab where YAML allows only spaces";

/// The first line of custom user data that cannot be read, and why. `like_cloud_init` also finds what is valid YAML,
/// but not for cloud-init.
pub fn user_data_flaw(bytes: &SecretBytes, like_cloud_init: bool) -> Option<String> {
    let UserText::Other(kind, _) = read(bytes).ok()? else { return None };
    let text = if matches!(kind, Kind::Gzip) {
        let (mut text, mut limited) = (String::new(), GzDecoder::new(bytes.expose()).take(LARGEST));
        limited.read_to_string(&mut text).ok().filter(|_| limited.limit() > 0)?;
        Some(text).filter(|it| is_mime(it) || is_marked(it))?
    } else {
        pki::secret_document(bytes.expose())?
    };
    if !is_mime(&text) {
        let others = ["#!", "#include", "#cloud-boothook", "#part-handler", "#cloud-config-"];
        let body = marked_template(&text).unwrap_or(&text).trim_start();
        let is_template = jinja::is_template(&text) || uses_variables(&text);
        let (line, why) = flaw(&text, is_template, like_cloud_init)
            .filter(|_| !others.iter().any(|it| body.starts_with(it)))?;
        return Some(format!("line {line} {why}"));
    }
    mime::parts(&text).ok()?.iter().enumerate().find_map(|(index, part)| {
        let kind = part.header("content-type").unwrap_or_default().to_ascii_lowercase();
        let is_config = kind.split(';').next()?.trim() == "text/cloud-config" || is_marked(&part.body);
        let (line, why) = flaw(&part.body, false, like_cloud_init).filter(|_| is_config)?;
        Some(format!("line {line} of part {} {why}", index + 1))
    })
}

fn is_marked(text: &str) -> bool {
    marked_template(text).unwrap_or(text).split_whitespace().next() == Some("#cloud-config")
}

fn flaw(text: &str, is_template: bool, like_cloud_init: bool) -> Option<(usize, &'static str)> {
    if is_template || marked_template(text).is_some() {
        return flaw_of_template(text);
    }
    let (mut documents, mut is_root, mut quoted, mut strict) = (0, false, Vec::new(), None);
    for next in Parser::new_from_str(text) {
        let (event, span) = match next {
            Ok(next) => next,
            Err(error) if is_indented_by_tab(text, error.marker().line()) => {
                return Some((error.marker().line(), TAB));
            }
            Err(error) => {
                return Some((error.marker().line().min(text.lines().count()), "is not valid YAML"));
            }
        };
        let from_here = span.start.byte_offset().and_then(|at| text.get(at..)).unwrap_or_default();
        documents += usize::from(matches!(event, Event::DocumentStart { .. }));
        let is_empty = event.scalar().is_some_and(|(value, _)| matches!(value, "" | "~"));
        let why = match &event {
            _ if documents > 1 => Some("begins a second YAML document"),
            _ if event.tag().is_some_and(|tag| tag.original_handle() == "!") => {
                Some("has an unknown YAML tag")
            }
            Event::MappingStart { .. } if from_here.starts_with("{{") => {
                Some("has a value that begins with {{ and lacks quotes")
            }
            Event::Scalar { .. } | Event::SequenceStart { .. } if is_root && !is_empty => {
                Some("begins neither a mapping of cloud-config nor a script with #!")
            }
            _ => None,
        };
        strict = strict.or(why.map(|why| (span.start.line(), why)));
        if matches!(&event, Event::Scalar { style, .. } if !matches!(style, ScalarStyle::Plain { .. })) {
            quoted.extend(span.byte_range());
        }
        is_root = matches!(event, Event::DocumentStart { .. }) || (is_root && !event.is_node());
    }
    strict.or_else(|| Some((loose_tab(text, &quoted)?, TAB))).filter(|_| like_cloud_init)
}

/// The first line with a tab outside of comments and of these values, which are in the order of the text.
fn loose_tab(text: &str, quoted: &[std::ops::Range<usize>]) -> Option<usize> {
    let is_quoted =
        |at| quoted.get(quoted.partition_point(|it| it.end <= at)).is_some_and(|it| it.contains(&at));
    let mut start = 0;
    let found = text.split_inclusive('\n').position(|line| {
        start += line.len();
        let code = line.split('#').next().unwrap_or_default();
        code.match_indices('\t').any(|(at, _)| !is_quoted(start - line.len() + at))
    });
    found.map(|index| index + 1)
}

/// Only the host knows what a template becomes. But a tab that begins a line stays, unless a tag removes it or puts it
/// into a value.
fn flaw_of_template(text: &str) -> Option<(usize, &'static str)> {
    let error = Parser::new_from_str(text).find_map(Result::err)?;
    let line = error.marker().line();
    let has_statements =
        text.lines().take(line).any(|it| ["{%", "{#", "-}}"].iter().any(|mark| it.contains(mark)));
    let has_tag = text.lines().nth(line.checked_sub(1)?).is_some_and(jinja::has_delimiters);
    (is_indented_by_tab(text, line) && !has_statements && !has_tag).then_some((line, TAB))
}

fn is_indented_by_tab(text: &str, line: usize) -> bool {
    text.lines().nth(line.saturating_sub(1)).is_some_and(|it| it.trim_start_matches(' ').starts_with('\t'))
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn of(text: &str) -> String {
        user_data_flaw(&text.to_owned().into(), true).unwrap_or_default()
    }

    #[test]
    fn c93_the_line_is_named() {
        let message = "Content-Type: multipart/mixed; boundary=b\n\n--b\n\n#!/bin/sh\n\ta: [\n--b\n\
                       Content-Type: text/cloud-config\n\npackages:\n\t- curl\n--b--\n";
        for (text, expected) in [
            ("#cloud-config\n# a\npackages:\n\t- curl\n", "line 4 has a tab"),
            ("\r\npackages:\r\n\t- curl\r\n", "line 3 has a tab"),
            (
                "## template: jinja\n#cloud-config\nfqdn: {{ v1.a }}\npackages:\n\t- curl\n",
                "line 5 has a tab",
            ),
            ("a: yes\nb: c\t# d\n", "line 2 has a tab"),
            ("a: b\nc: d: e\n", "line 2 is not valid YAML"),
            ("a: b\nc: [d\n", "line 2 is not valid YAML"),
            ("a: b\nc: *d\n", "line 2 is not valid YAML"),
            ("a: b\n---\nc: d\n", "line 2 begins a second"),
            ("a: yes\nb: !Ref c\n", "line 2 has an unknown YAML tag"),
            ("a: b\nc: {{ d }}\n", "line 2 has a value that begins with {{"),
            ("# a\napt-get install curl\n", "line 2 begins neither"),
            (message, "line 2 of part 2 has a tab"),
        ] {
            assert!(of(text).starts_with(expected), "{text:?}: {}", of(text));
        }
        let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        packed.write_all(b"#cloud-config\npackages:\n\t- curl\n").unwrap();
        assert_eq!(user_data_flaw(&packed.finish().unwrap().into(), false), Some(format!("line 3 {TAB}")));
        assert_eq!(user_data_flaw(&"a: b\n---\nc: d\n".to_owned().into(), false), None);
    }

    #[test]
    fn c93_what_works_is_not_reported() {
        for text in [
            "",
            "#cloud-config\n",
            "{\n\t\"packages\": [\"curl\"]\n}\n",
            "runcmd: &a\n- |\n  \tb\n- \"c\td\" # e\tf\nbootcmd: *a\nb: !!binary YQ==\n",
            "## template: jinja\n{% if v1.a %}\n\t{{ v1.b }}\n{% endif %}\n",
            "runcmd:\n{% for it in k0smotron_files %}\n- {{ it.path }}\n{% endfor %}\n",
            "#!/bin/sh\n\ta: [\n",
            "## template: jinja\n#!/bin/sh\na:\n\t- b\n",
            "#cloud-boothook\na: [\n",
            "#cloud-config-archive\n- a\n",
            "#include\nhttps://example.com/a\n",
        ] {
            assert_eq!(of(text), "", "{text:?}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(93), ..ProptestConfig::default() })]

        #[test]
        fn c93_a_flaw_names_a_line_that_exists_and_quotes_nothing(text in "(SECRET|é|: |- |---|[\t\n \\[\\]{}'\"#|&*!%]){0,24}") {
            let flaw = of(&text);
            let line = flaw.split(' ').nth(1).map(|it| it.parse::<usize>().unwrap());
            prop_assert!(line.is_none_or(|it| (1..=text.lines().count()).contains(&it)), "{}", flaw);
            prop_assert!(!flaw.contains("SECRET"));
        }
    }
}
