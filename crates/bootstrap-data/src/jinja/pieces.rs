//! A text as Jinja splits it. What Jinja would fail on, such as `${#A}` or a Go template, counts as text.

/// How far the end of a tag is looked for, so that many without an end cost linear time.
const LONGEST_TAG: usize = 2048;
/// The statements that work in cloud-init, which loads no other templates.
const KEYWORDS: &str = "autoescape block call do elif else filter for if macro print raw set with";

#[derive(Clone, Copy)]
pub(crate) enum Piece<'a> {
    Text(&'a str),
    /// The brace of a delimiter that begins no valid tag.
    Brace,
    Expression(&'a str),
    Statement(&'a str),
    Comment(&'a str),
    /// A raw block with both of its tags.
    Raw(&'a str),
}

impl<'a> Piece<'a> {
    pub(crate) fn source(self) -> &'a str {
        match self {
            Self::Brace => "{",
            Self::Text(it)
            | Self::Expression(it)
            | Self::Statement(it)
            | Self::Comment(it)
            | Self::Raw(it) => it,
        }
    }

    /// The piece in a form that Jinja accepts.
    pub(crate) fn protected(self) -> &'a str {
        if matches!(self, Self::Brace) { "{% raw %}{{% endraw %}" } else { self.source() }
    }
}

pub(crate) fn pieces(text: &str) -> Vec<Piece<'_>> {
    let raw_ends: Vec<_> = text.match_indices("{%").filter_map(|(at, _)| end_of_raw(text, at)).collect();
    let (mut all, mut done) = (Vec::new(), 0);
    for (at, _) in text.match_indices('{') {
        if at < done {
            continue;
        }
        let rest = near(text, at);
        let piece = match rest.as_bytes().get(1) {
            Some(b'{') => tag(rest, "}}")
                .filter(|tag| !matches!(inside(tag), "" | "end" | "else"))
                .map(Piece::Expression),
            Some(b'%') => tag(rest, "%}").and_then(|tag| match inside(tag) {
                "raw" => raw_ends
                    .get(raw_ends.partition_point(|end| *end <= at + tag.len()))
                    .map(|end| Piece::Raw(&text[at..*end])),
                code => {
                    let keyword = super::names(code).next()?.trim_start_matches("end");
                    KEYWORDS.split(' ').any(|known| known == keyword).then_some(Piece::Statement(tag))
                }
            }),
            Some(b'#') if text[..at].ends_with('$') => None,
            Some(b'#') => rest[2..].find("#}").map(|end| Piece::Comment(&rest[..end + 4])),
            _ => continue,
        };
        let piece = piece.unwrap_or(Piece::Brace);
        all.extend([Piece::Text(&text[done..at]), piece]);
        done = at + piece.source().len();
    }
    all.push(Piece::Text(&text[done..]));
    all.retain(|piece| !piece.source().is_empty());
    all
}

fn near(text: &str, at: usize) -> &str {
    &text[at..text.floor_char_boundary(at + LONGEST_TAG)]
}

fn end_of_raw(text: &str, at: usize) -> Option<usize> {
    tag(near(text, at), "%}").filter(|tag| inside(tag) == "endraw").map(|tag| at + tag.len())
}

/// The tag with which a text begins.
fn tag<'a>(text: &'a str, close: &str) -> Option<&'a str> {
    let (mut at, mut depth) = (2, 0_usize);
    while depth > 0 || !text[at..].starts_with(close) {
        let letter = text[at..].chars().next()?;
        match letter {
            '"' | '\'' => at += literal(&text[at..])?.len() - 1,
            '{' if text[at + 1..].starts_with(['{', '%']) => return None,
            '{' => depth += 1,
            '}' => depth = depth.checked_sub(1)?,
            '$' | '`' | '\\' | '#' | '&' | '?' | '@' => return None,
            // A field of Go's templates. In Jinja, a chain of calls may go on in the next line.
            '.' if text[..at].ends_with([' ', '{', '(', '-'])
                && !text[..at].trim_end_matches(' ').ends_with('\n') =>
            {
                return None;
            }
            _ => {}
        }
        at += letter.len_utf8();
    }
    Some(&text[..at + 2])
}

/// The string with which a text begins, with its quotes.
fn literal(text: &str) -> Option<&str> {
    let mut letters = text.char_indices();
    let (_, quote) = letters.next()?;
    loop {
        match letters.next()? {
            (_, '\\') => _ = letters.next(),
            (at, letter) if letter == quote => return Some(&text[..=at]),
            _ => {}
        }
    }
}

/// A tag without its delimiters.
pub(super) fn inside(tag: &str) -> &str {
    tag[2..tag.len() - 2].trim_matches(['-', '+']).trim()
}

/// A tag with each of its strings replaced.
pub(super) fn with_literals(mut tag: &str, replace: impl Fn(&str) -> String) -> String {
    let mut changed = String::new();
    while let Some((at, found)) = tag.find(['"', '\'']).and_then(|at| Some((at, literal(&tag[at..])?))) {
        changed.extend([&tag[..at], replace(found).as_str()]);
        tag = &tag[at + found.len()..];
    }
    changed + tag
}
