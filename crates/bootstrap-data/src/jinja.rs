//! The templates of cloud-init: which texts they would change, and how to prevent that (C-33).

/// The names of cloud-init's instance data.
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

const RAW: &str = "{% raw %}";
const END_RAW: &str = "{% endraw %}";

/// Whether the template engine would change the text at all.
pub(crate) fn has_delimiters(text: &str) -> bool {
    ["{{", "{%", "{#"].iter().any(|delimiter| text.contains(delimiter))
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
