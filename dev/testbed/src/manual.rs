//! Reads the documents of the repository, so that tests can run or check what they say.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};

/// A document in Markdown.
#[derive(Debug, Default)]
pub struct Page {
    /// The page's path in the repository.
    pub path: String,
    pub text: String,
    /// The texts of its headings.
    pub headings: Vec<String>,
    /// The page's fenced code.
    pub blocks: Vec<Block>,
    /// Where its links lead.
    pub links: Vec<String>,
}

/// Fenced code.
#[derive(Debug)]
pub struct Block {
    /// The words after the fence, such as `sh run`.
    pub kind: String,
    /// The last heading before it.
    pub heading: String,
    pub text: String,
}

/// The path of a file of the repository.
pub fn file(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

impl Page {
    /// The page at this path in the repository.
    pub fn read(path: &str) -> Result<Self> {
        let text = std::fs::read_to_string(file(path)).with_context(|| path.to_owned())?;
        let (mut page, mut collected) = (Self { path: path.to_owned(), ..Self::default() }, String::new());
        let mut kind = String::new();
        for event in Parser::new_ext(&text, Options::ENABLE_TABLES) {
            match event {
                Event::Start(Tag::Heading { .. }) => collected.clear(),
                Event::Start(Tag::CodeBlock(block)) => {
                    collected.clear();
                    kind = if let CodeBlockKind::Fenced(words) = block {
                        words.to_string()
                    } else {
                        String::new()
                    };
                }
                Event::Start(Tag::Link { dest_url, .. }) => page.links.push(dest_url.to_string()),
                Event::Text(text) | Event::Code(text) => collected.push_str(&text),
                Event::End(TagEnd::Heading(_)) => page.headings.push(collected.clone()),
                Event::End(TagEnd::CodeBlock) => page.blocks.push(Block {
                    kind: kind.clone(),
                    heading: page.headings.last().cloned().unwrap_or_default(),
                    text: collected.clone(),
                }),
                _ => {}
            }
        }
        Ok(Self { text, ..page })
    }

    /// The pages of the manual, and the documents at the root of the repository.
    pub fn all() -> Result<Vec<Self>> {
        let (mut pages, mut folders) = (Vec::new(), vec![String::new()]);
        while let Some(folder) = folders.pop() {
            for entry in std::fs::read_dir(file(&folder))? {
                let path = format!("{folder}{}", entry?.file_name().to_string_lossy());
                if Path::new(&path).extension().is_some_and(|it| it == "md") {
                    pages.push(Self::read(&path)?);
                } else if path.starts_with("docs") && file(&path).is_dir() {
                    folders.push(path + "/");
                }
            }
        }
        Ok(pages)
    }
}

/// Fails if a generated file of the repository has another content. With `UPDATE_MANUAL=1` it is written instead.
pub fn ensure_current(path: &str, desired: &str) -> Result<()> {
    if std::env::var_os("UPDATE_MANUAL").is_some() {
        std::fs::write(file(path), desired)?;
    }
    let found = std::fs::read_to_string(file(path)).unwrap_or_default();
    ensure!(found == desired, "{path} is out of date; run this test with UPDATE_MANUAL=1");
    Ok(())
}

/// Like `ensure_current`, for a page that has the `--help` of a program and of these subcommands.
pub fn ensure_help_is_current(path: &str, title: &str, program: &str, subcommands: &[&str]) -> Result<()> {
    let mut page = format!("{GENERATED}\n\n# {title}\n");
    for words in [&[][..]].into_iter().chain(subcommands.chunks(1)) {
        // The help shows the values of environment variables.
        let help =
            crate::run::output(std::process::Command::new(program).env_clear().args(words).arg("--help"))?;
        let heading = words.first().map_or_default(|word| format!("\n## `{word}`\n"));
        let lines: Vec<_> = help.lines().map(str::trim_end).collect();
        page.extend([&heading, "\n```text\n", &lines.join("\n"), "\n```\n"]);
    }
    ensure_current(path, &page)
}

/// The first line of a generated page.
pub const GENERATED: &str = "<!-- Generated; do not edit. A test writes it if UPDATE_MANUAL=1 is set. -->";
