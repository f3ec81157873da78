//! The templates of cloud-init: which texts they would change, and how to prevent that (C-33).

mod pieces;

pub(crate) use pieces::{Piece, pieces};
use pieces::{inside, with_literals};

/// The usual names of cloud-init's instance data.
const INSTANCE_DATA: [&str; 10] = [
    "ds",
    "v1",
    "instance_id",
    "local_hostname",
    "public_hostname",
    "region",
    "availability_zone",
    "cloud_name",
    "platform",
    "merged_cfg",
];

/// The other names in cloud-init's instance data. Stored configs for Ignition may contain them, so they are not refused
/// there.
const MORE_INSTANCE_DATA: [&str; 15] = [
    "cloud_id",
    "distro",
    "distro_release",
    "distro_version",
    "features",
    "kernel_release",
    "machine",
    "merged_system_cfg",
    "public_ssh_keys",
    "python_version",
    "subplatform",
    "sys_info",
    "system_info",
    "system_platform",
    "variant",
];

/// An empty expression, which keeps a tag from trimming the text beside it.
const NOTHING: &str = "{{\"\"}}";
const RAW: &str = "{% raw %}";
const END_RAW: &str = "{% endraw %}";

/// Whether the template engine would change the text at all.
pub(crate) fn has_delimiters(text: &str) -> bool {
    ["{{", "{%", "{#"].iter().any(|delimiter| text.contains(delimiter))
}

/// Whether the content of a Secret or ConfigMap is text with a Jinja delimiter.
pub fn has_jinja_tags(content: &[u8]) -> bool {
    pki::secret_document(content).is_some_and(|text| has_delimiters(&text))
}

/// Whether an expression in the text uses instance data of cloud-init.
pub fn uses_instance_data(text: &str) -> bool {
    [("{{", "}}"), ("{%", "%}")].iter().any(|(open, close)| {
        text.split(open).skip(1).any(|after| {
            let inside = after.split(close).next().unwrap_or_default();
            names(inside).any(|name| INSTANCE_DATA.contains(&name))
        })
    })
}

/// Whether a text is written for cloud-init's templates: it uses instance data or a raw block.
pub fn is_template(text: &str) -> bool {
    pieces(text).into_iter().any(|piece| match piece {
        Piece::Expression(tag) | Piece::Statement(tag) => names(&with_literals(tag, |_| " ".to_owned()))
            .any(|name| INSTANCE_DATA.contains(&name) || MORE_INSTANCE_DATA.contains(&name)),
        other => matches!(other, Piece::Raw(_)),
    })
}

/// Why a template cannot be written or, if it `is_rendered`, would make cloud-init drop all user data.
pub fn template_problem(text: &str, is_rendered: bool) -> Option<String> {
    if let Some(letter) = normalized(text).chars().find(|letter| !crate::cloud_config::printable(*letter)) {
        return Some(format!("a Jinja template cannot contain the character {letter:?}; remove it"));
    }
    let keyword = unpaired(text).filter(|_| is_rendered)?;
    Some(format!("the Jinja tag {{% {keyword} %}} has no partner; begin and end each block in the same text"))
}

/// A template in which only Jinja's own tags are tags.
pub(crate) fn protected(text: &str) -> String {
    pieces(text).into_iter().map(Piece::protected).collect()
}

/// Jinja reads all line ends alike.
pub(crate) fn normalized(text: &str) -> String {
    text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n")
}

fn keyword(piece: Piece<'_>) -> Option<&str> {
    if let Piece::Statement(tag) = piece { names(tag).next() } else { None }
}

/// The keyword of a block that does not end, or of an end without a block.
fn unpaired(text: &str) -> Option<&str> {
    const BLOCKS: [&str; 7] = ["if", "for", "macro", "call", "filter", "with", "raw"];
    let mut open = Vec::new();
    for keyword in pieces(text).into_iter().filter_map(keyword) {
        let ended = keyword.strip_prefix("end").filter(|block| BLOCKS.contains(block));
        if ended.is_some() && open.pop() != ended {
            return Some(keyword);
        }
        open.extend(BLOCKS.contains(&keyword).then_some(keyword));
    }
    open.pop()
}

/// A template for a YAML block whose lines get this indentation. cloud-init renders the document before it reads the
/// YAML, so Jinja must neither remove a line end in front of that indentation, nor add one without it.
pub(crate) fn for_block(text: &str, indentation: usize) -> String {
    let all = pieces(text);
    // The value of a macro is a part of the block, so it is indented already.
    let captures = all.iter().any(|piece| matches!(keyword(*piece), Some("endmacro" | "endset")));
    let mut block = String::new();
    if trims_before(text) {
        block.push_str(NOTHING);
    }
    // Whether the last piece trims a line end, as the user wrote it and as we write it.
    let (mut trimmed, mut trims) = (false, false);
    for (index, piece) in all.iter().enumerate() {
        let mut source = piece.protected().to_owned();
        match *piece {
            Piece::Text(_) => {
                // cloud-init keeps the last line end of a template in any case.
                if trimmed && source.starts_with('\n') && (source.len() > 1 || index + 1 < all.len()) {
                    source.remove(0);
                }
                if trims && source.starts_with('\n') {
                    block.push_str(NOTHING);
                }
            }
            Piece::Expression(tag) if !captures && !is_one_line(tag) => {
                let [before, after] =
                    [tag.starts_with("{{-"), tag.ends_with("-}}")].map(|it| if it { "-" } else { "" });
                source = format!("{{%{before} filter indent({indentation}) %}}{tag}{{% endfilter {after}%}}");
            }
            _ => {}
        }
        [trimmed, trims] = [piece.source(), &source].map(|tag| {
            let rest = tag.strip_suffix("%}").or_else(|| tag.strip_suffix("#}"));
            !matches!(piece, Piece::Text(_)) && rest.is_some_and(|rest| !rest.ends_with(['-', '+']))
        });
        block.push_str(&source);
    }
    if trims || ["-}}", "-%}", "-#}"].iter().any(|close| block.trim_end().ends_with(close)) {
        block.insert_str(block.len() - usize::from(block.ends_with('\n')), NOTHING);
    }
    block
}

/// Names and addresses stay as they are written, because some providers replace them in place of cloud-init.
fn is_one_line(expression: &str) -> bool {
    let path = inside(expression).trim_end_matches([']', '"', '\'']);
    !path.contains(' ')
        && ["name", "id", "ipv4", "region", "zone", "domain"].iter().any(|end| path.ends_with(end))
}

/// A tag for a word in single quotes. Without cloud-init the shell reads the tag itself, so only a string of harmless
/// characters may be outside of those quotes.
pub(crate) fn for_single_quotes(tag: &str) -> String {
    with_literals(tag, |literal| {
        let value = &literal[1..literal.len() - 1];
        if value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_=:,./-".contains(&byte)) {
            return literal.to_owned();
        }
        let escapes = [(r"\\", r"\x5c"), (r"\'", "'"), ("\\\"", "\""), ("'", r"\x27"), ("\"", r"\x22")];
        format!("\"{}\"", escapes.iter().fold(value.to_owned(), |value, (from, to)| value.replace(from, to)))
    })
}

/// JSON whose Jinja tags have single quotes in place of escaped ones, which Jinja cannot read.
pub fn tags_in_json(json: &str) -> String {
    let single = json.replace("\\\"", "\0'");
    let mut written = String::new();
    for piece in pieces(&single) {
        let tag = piece.source().replace('\0', "");
        let is_ours = !matches!(piece, Piece::Text(_) | Piece::Raw(_)) && is_template(&tag);
        written.push_str(&if is_ours { tag } else { piece.source().replace("\0'", "\\\"") });
    }
    written
}

/// The text in a raw block, which the template engine does not change. `None` if the text itself contains the end of a
/// raw block.
pub(crate) fn raw(text: &str) -> Option<String> {
    (!ends_raw(text)).then(|| format!("{RAW}{text}{END_RAW}"))
}

/// Lines of a shell script in a raw block. Its beginning and end are comments for the shell, so the script does the
/// same if no template engine reads it. The empty lines are needed because the template engine removes the newline
/// after each of them.
pub(crate) fn raw_lines(text: &str) -> Option<String> {
    (!ends_raw(text)).then(|| format!("# {RAW}\n\n{text}\n# {END_RAW}\n"))
}

/// A template that leaves the line ends before and after it alone.
pub(crate) fn own_lines(text: &str) -> String {
    let before = if trims_before(text) { NOTHING } else { "" };
    let trims_after = ["%}", "#}", "-}}"].iter().any(|close| text.trim_end().ends_with(close));
    [before, text, if trims_after { NOTHING } else { "" }].concat()
}

fn trims_before(text: &str) -> bool {
    ["{{-", "{%-", "{#-"].iter().any(|open| text.trim_start().starts_with(open))
}

fn ends_raw(text: &str) -> bool {
    text.split("{%")
        .skip(1)
        .any(|after| after.trim_start_matches(['-', '+']).trim_start().starts_with("endraw"))
}

/// The text without its raw block.
pub(crate) fn unraw(text: &str) -> &str {
    text.strip_prefix(RAW).and_then(|rest| rest.strip_suffix(END_RAW)).unwrap_or(text)
}

/// The identifiers in an expression, with an empty text in place of fields: in `x.ds` and `.ds`, `ds` is not instance
/// data.
fn names(expression: &str) -> impl Iterator<Item = &str> {
    let word = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    let mut place = 0;
    std::iter::from_fn(move || {
        let start = place + expression.get(place..)?.find(word)?;
        let rest = &expression[start..];
        let end = start + rest.find(|letter| !word(letter)).unwrap_or(rest.len());
        place = end;
        let field = expression[..start].trim_end().ends_with('.');
        Some(if field { "" } else { &expression[start..end] })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn instance_data_is_distinguished_from_other_templates() {
        for text in [
            "{{ ds.meta_data.hostname }}",
            "a {{v1.region}}",
            "{% if cloud_name == 'aws' %}",
            "{{ x }}{{ region }}",
        ] {
            assert!(uses_instance_data(text), "{text}");
        }
        for text in ["{{ .Values.region }}", "{{ .ds }}", "{{ regions }}", "region", "{{ x }} region", "{{"] {
            assert!(!uses_instance_data(text), "{text}");
        }
    }

    #[test]
    fn a_text_with_the_end_of_a_raw_block_is_not_put_into_one() {
        assert_eq!(raw("{{x}}").as_deref(), Some("{% raw %}{{x}}{% endraw %}"));
        assert_eq!(unraw("{% raw %}{{x}}{% endraw %}"), "{{x}}");
        assert_eq!(raw("{%- endraw %}"), None);
    }
}
