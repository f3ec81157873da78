//! The user's cloud-config as text, with the places for our files and commands.
//!
//! It is not read into values and written again: parsers disagree about `y`, `1e3` and dates, and other quotes would
//! break its templates.

use std::ops::Range;

use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle, Span, StructureStyle};

use crate::cloud_config::{indented, printable};
use crate::{RenderError, jinja};

/// A list that has items of both.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum List {
    Files,
    Commands,
}

const LISTS: [(List, &str); 2] = [(List::Files, "write_files"), (List::Commands, "runcmd")];

#[derive(Default)]
pub(crate) struct Config {
    /// Each list of the user: the text up to its first item, and the column of its dashes.
    lists: Vec<(String, List, usize)>,
    rest: String,
}

type Events<'a> = [(Event<'a>, Span)];

impl Config {
    /// `None` if the text cannot safely become a part of our document.
    pub(super) fn read(text: &str, is_template: bool) -> Option<Self> {
        let text = bare(text)?;
        let events = events(&text).filter(|events| suits_cloud_init(&text, events, is_template))?;
        match events.first() {
            None => return Some(Self::default()),
            Some((Event::MappingStart { style: StructureStyle::Block, .. }, _)) => {}
            Some(_) => return None,
        }
        let (mut lists, mut pending, mut done) = (Vec::new(), String::new(), 0);
        let nodes = children(&events);
        for (index, pair) in nodes.chunks(2).enumerate() {
            let [key, value] = pair else { return None };
            let (name, _) = key[0].0.scalar().filter(|(name, _)| *name != "<<")?;
            let Some((list, _)) = LISTS.into_iter().find(|(_, key)| *key == name) else { continue };
            let start = key[0].1.start.byte_offset()?;
            let end =
                nodes.get(2 * index + 2).map_or(Some(text.len()), |next| next[0].1.start.byte_offset())?;
            let (column, items) = items(&text, start..end, value)?;
            pending.extend([&text[done..start], name, ":\n"]);
            if lists.iter().any(|(_, known, _)| *known == list) {
                return None;
            }
            lists.push((protected(&pending, is_template)?, list, column));
            (pending, done) = (items, end);
        }
        Some(Self { lists, rest: protected(&(pending + &text[done..]), is_template)? })
    }

    pub(super) fn has(&self, list: List) -> bool {
        self.lists.iter().any(|(_, known, _)| *known == list)
    }

    /// The whole document. `ours` writes the items of a list with their dashes in a column.
    pub(crate) fn with_ours(
        &self,
        ours: impl Fn(List, usize) -> Result<String, RenderError>,
    ) -> Result<String, RenderError> {
        let mut text = String::new();
        for (list, key) in LISTS.into_iter().filter(|(list, _)| !self.has(*list)) {
            let items = ours(list, 2)?;
            text.extend([key, if items.is_empty() { ": []\n" } else { ":\n" }, &items]);
        }
        // An empty line would join our last block.
        for (before, list, column) in &self.lists {
            text.extend([before.trim_start_matches('\n'), &ours(*list, *column)?]);
        }
        Ok(text + self.rest.trim_start_matches('\n'))
    }
}

/// The events of the only document.
fn events(text: &str) -> Option<Vec<(Event<'_>, Span)>> {
    let mut all: Vec<_> = Parser::new_from_str(text).collect::<Result<_, _>>().ok()?;
    let documents = all.iter().filter(|(event, _)| matches!(event, Event::DocumentStart { .. })).count();
    all.retain(|(event, _)| event.is_node() || nesting(event) < 0);
    (documents <= 1).then_some(all)
}

fn nesting(event: &Event<'_>) -> i32 {
    match event {
        Event::SequenceStart { .. } | Event::MappingStart { .. } => 1,
        Event::SequenceEnd { .. } | Event::MappingEnd { .. } => -1,
        _ => 0,
    }
}

/// The items of a list, or the keys and values of a mapping.
fn children<'e, 'a>(node: &'e Events<'a>) -> Vec<&'e Events<'a>> {
    let mut depth = 0;
    let ends = |(event, _): &(Event<'_>, Span)| {
        depth += nesting(event);
        depth == 0
    };
    node[1..node.len() - 1].split_inclusive(ends).collect()
}

/// The text without document markers and common indentation, and without comments, because clouds limit its size.
fn bare(text: &str) -> Option<String> {
    let before = events(text)?;
    let scalars = before.iter().filter(|(event, _)| event.scalar().is_some());
    let scalars: Vec<_> = scalars.filter_map(|(_, span)| span.byte_range()).collect();
    let indentation = " ".repeat(before.first().map_or(0, |(_, span)| span.start.col()));
    let (mut bare, mut end) = (String::new(), 0);
    for line in text.split_inclusive('\n') {
        end += line.len();
        let first = end - line.trim_start().len();
        let is_value =
            scalars.get(scalars.partition_point(|it| it.end <= first)).is_some_and(|it| it.contains(&first));
        let is_comment = !is_value && line.trim_start().starts_with('#') && !line.contains("{%");
        if !is_comment
            && !matches!(line.split_whitespace().next(), Some(mark @ ("---" | "...")) if line.starts_with(mark))
        {
            bare.push_str(line.strip_prefix(&indentation).unwrap_or(line));
        }
    }
    let is_same = events(&bare)?.iter().map(meaning).eq(before.iter().map(meaning));
    is_same.then_some(bare)
}

/// What an event adds to the document, apart from its place in the text.
fn meaning<'e>((event, _): &'e (Event<'_>, Span)) -> impl PartialEq + use<'e> {
    let scalar = event.scalar().map(|(value, style)| (value, matches!(style, ScalarStyle::Plain { .. })));
    let is_list = matches!(event, Event::SequenceStart { .. });
    (nesting(event), is_list, scalar, event.anchor_id(), event.alias_id(), event.tag())
}

/// Whether cloud-init's stricter parser accepts it too. If not, it would drop our part of the document as well.
fn suits_cloud_init(text: &str, events: &Events<'_>, is_template: bool) -> bool {
    let (mut flow, mut quoted_tabs) = (0, 0);
    for (event, span) in events {
        let source = span.slice(text).unwrap_or_default();
        let from_here = span.start.byte_offset().and_then(|at| text.get(at..)).unwrap_or_default();
        match event {
            _ if event.tag().is_some_and(|tag| tag.original_handle() != "!!") => return false,
            Event::MappingStart { .. } if from_here.starts_with("{{") && !is_template => return false,
            Event::Scalar { value, style: ScalarStyle::Plain { .. }, .. }
                if value == "=" || (flow > 0 && (value.contains('?') || value.starts_with(':'))) =>
            {
                return false;
            }
            Event::Scalar { style, .. } if !matches!(style, ScalarStyle::Plain { .. }) => {
                quoted_tabs += source.matches('\t').count();
            }
            Event::SequenceStart { style: StructureStyle::Flow, .. }
            | Event::MappingStart { style: StructureStyle::Flow, .. } => flow += 1,
            _ if flow > 0 => flow += nesting(event),
            _ => {}
        }
    }
    text.matches('\t').count() == quoted_tabs && text.chars().all(printable)
}

/// The items of a list as lines, and the column of their dashes. `entry` is the list with its key.
fn items(text: &str, entry: Range<usize>, list: &Events<'_>) -> Option<(usize, String)> {
    let is_marked = |event: &Event<'_>| event.anchor_id().is_some() || event.tag().is_some();
    let (first_line, lines) = text[entry.clone()].split_once('\n').unwrap_or((&text[entry], ""));
    match &list[0].0 {
        event if is_marked(event) || first_line.contains("{%") => None,
        Event::Scalar { value, style: ScalarStyle::Plain { .. }, .. }
            if matches!(&**value, "" | "~" | "null") =>
        {
            Some((2, String::new()))
        }
        Event::SequenceStart { style: StructureStyle::Block, .. } => Some((
            lines.lines().find(|line| line.trim_start().starts_with('-'))?.find('-')?,
            lines.to_owned(),
        )),
        Event::SequenceStart { .. } => {
            let item = |item: &Events<'_>| {
                let (first, end) = (item.first().filter(|it| !is_marked(&it.0))?, item.last()?);
                let source = text.get(first.1.start.byte_offset()?..end.1.end.byte_offset()?)?;
                Some(format!("  - {}\n", indented(source, 4).trim()))
            };
            Some((2, children(list).into_iter().map(item).collect::<Option<_>>()?))
        }
        _ => None,
    }
}

/// Lines for our document, which is a template whether or not the user's is one. No block may reach into our items.
fn protected(lines: &str, is_template: bool) -> Option<String> {
    if is_template {
        jinja::template_problem(lines, true).is_none().then(|| jinja::protected(lines))
    } else if jinja::has_delimiters(lines) {
        // In comments, the tags leave valid YAML for providers that read it before cloud-init does.
        let lines = lines.strip_suffix('\n').unwrap_or(lines);
        Some(format!("#{}#\n", jinja::raw(&format!("\n{lines}\n#"))?))
    } else {
        Some(lines.to_owned())
    }
}
