//! What can be checked of the manual without a cluster.
#![allow(clippy::unwrap_used, reason = "a test")]

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::path::PathBuf;

use anyhow::Result;
use serde::Deserialize;
use testbed::manual::{self, Page};

#[test]
fn the_page_of_flags_is_current() -> Result<()> {
    manual::ensure_help_is_current(
        "docs/reference/flags.md",
        "Manager flags",
        env!("CARGO_BIN_EXE_manager"),
        &[],
    )
}

#[test]
fn the_summary_and_llms_txt_list_every_page() -> Result<()> {
    let summary = Page::read("docs/SUMMARY.md")?;
    for page in Page::all()? {
        let is_missing = |path: &str| path != "SUMMARY.md" && !summary.links.iter().any(|link| link == path);
        assert!(!page.path.strip_prefix("docs/").is_some_and(is_missing), "SUMMARY.md lacks {}", page.path);
    }
    let about = "> k0s clusters with control planes in pods or on machines, with or without Cluster API.";
    let sections =
        summary.text.replace("\n# ", "\n## ").replacen("# Summary", &format!("# k0smotron\n\n{about}"), 1);
    manual::ensure_current("docs/llms.txt", &sections)
}

fn anchor(heading: &str) -> String {
    heading
        .to_lowercase()
        .replace(|it: char| !it.is_alphanumeric() && !"-_ ".contains(it), "")
        .replace(' ', "-")
}

/// The paths into the manual in a text, each with the anchor that follows it or the heading that is quoted before it.
fn paths_into_manual(text: &str) -> Vec<(String, Option<String>)> {
    let is_filler = |word: &&str| !matches!(*word, "\\" | "#" | "//" | "///" | "//!");
    let text = text.split_whitespace().filter(is_filler).collect::<Vec<_>>().join(" ").replace("\\\"", "\"");
    let end_of_word = |it: char| !it.is_alphanumeric() && !"-_/".contains(it);
    let path_at = |(at, _): (usize, &str)| {
        let (before, rest) = text.split_at(at);
        let (stem, rest) = rest.split_at(rest.find(end_of_word)?);
        let rest = rest.strip_prefix(".md")?;
        // The manuals of other projects.
        if before.rsplit(' ').next()?.contains("://") && !before.ends_with("k0smotron/blob/main/") {
            return None;
        }
        let named = rest.strip_prefix('#').and_then(|it| it.split(end_of_word).next()).map(str::to_owned);
        let quoted = before.strip_suffix("\" in ").and_then(|it| it.rsplit('"').next()).map(anchor);
        Some((format!("{stem}.md"), named.or(quoted)))
    };
    text.match_indices("docs/").filter_map(path_at).collect()
}

#[test]
fn paths_in_messages_alerts_scripts_and_templates_lead_to_pages_and_headings_that_exist() -> Result<()> {
    let (mut broken, mut found) = (Vec::new(), 0);
    let folders =
        [".github", "bench", "charts", "crates", "dev", "e2e", "hack", "images", "install", "templates"];
    let mut paths = Vec::from(folders.map(manual::file));
    while let Some(path) = paths.pop() {
        // What is stored from releases never changes, and the CRDs have copies of comments.
        if ["released", "buckets", "definitions", "target"].iter().any(|it| path.ends_with(it)) {
            continue;
        }
        if path.is_dir() {
            paths.extend(fs::read_dir(path)?.map(|entry| entry.unwrap().path()));
            continue;
        }
        let text = fs::read_to_string(&path).ok().filter(|it| it.contains("docs/") && it.contains(".md"));
        for (page, heading) in paths_into_manual(&text.unwrap_or_default()) {
            found += 1;
            let has_heading =
                |it: Page| heading.as_ref().is_none_or(|one| it.headings.iter().any(|it| anchor(it) == *one));
            if !Page::read(&page).is_ok_and(has_heading) {
                broken.push(format!("{}: {page} {heading:?}", path.display()));
            }
        }
    }
    assert!(broken.is_empty() && found > 100, "{found} paths, of which these lead nowhere: {broken:#?}");
    Ok(())
}

#[test]
fn links_lead_to_files_and_headings_that_exist() -> Result<()> {
    let in_repository = ["blob", "tree"].map(|view| format!("{}/{view}/", release::REPOSITORY));
    let top = manual::file("").canonicalize()?;
    let mut broken = Vec::new();
    let others = [
        "e2e/README.md",
        "e2e/conformance/README.md",
        "bench/README.md",
        "bench/results.md",
        "hack/README.md",
        "dev/permits.md",
        "dev/rules.md",
    ]
    .map(|it| Page::read(it).unwrap());
    for page in Page::all()?.into_iter().chain(others) {
        for link in &page.links {
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            assert!(
                !in_repository.iter().any(|it| file.starts_with(it)),
                "{}: make {link} relative, so that it works in a clone",
                page.path
            );
            let target = match file {
                "" => page.path.clone(),
                _ if file.contains("://") => continue,
                _ => Path::new(&page.path).with_file_name(file).display().to_string(),
            };
            let has_anchor = |page: Page| page.headings.iter().any(|it| anchor(it) == heading);
            let exists = manual::file(&target).canonicalize().is_ok_and(|path| path.starts_with(&top))
                && (heading.is_empty() || has_anchor(Page::read(&target)?));
            broken.extend((!exists).then(|| format!("{}: {link}", page.path)));
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
    Ok(())
}

#[test]
fn addresses_of_releases_name_this_version() -> Result<()> {
    let releases = format!("{}/releases/download/v", release::REPOSITORY);
    let before = [&releases, "ghcr.io/example.invalid/k0smotron:v", "release.yml@refs/tags/v", "\nVERSION="];
    for page in Page::all()? {
        for rest in before.into_iter().flat_map(|before| page.text.split(before).skip(1)) {
            let version = rest.split(|it: char| !it.is_alphanumeric() && !".-".contains(it)).next();
            assert_eq!(version, Some(env!("CARGO_PKG_VERSION")), "{}", page.path);
        }
    }
    Ok(())
}

#[test]
fn the_page_of_ignition_errors_is_current() -> Result<()> {
    let name = "refusals__each_refusal_names_the_path_and_the_remedy_and_no_secret.snap";
    let refusals = fs::read_to_string(manual::file("crates/bootstrap-data/tests/snapshots").join(name))?;
    let mut page = format!(
        "{}\n\n# Ignition errors\n\nAn example of each mistake that is refused in \
         [`additionalConfig`](../machines/bootstrap.md#additionalconfig).\n\n| key | message |\n|---|---|\n",
        manual::GENERATED
    );
    let messages = refusals.lines().filter_map(|line| line.strip_prefix("  ")?.split_once(": "));
    for (key, message) in messages.filter(|(key, _)| !key.contains(' ')).collect::<BTreeSet<_>>() {
        writeln!(page, "| `{key}` | {message} |")?;
    }
    manual::ensure_current("docs/reference/ignition.md", &page)
}

/// The content of `annotations.yaml`.
#[derive(Deserialize)]
struct Names {
    sections: Vec<Section>,
    records: Vec<String>,
    foreign: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Section {
    title: String,
    intro: Option<String>,
    settings: Vec<Setting>,
}

/// An annotation or a label that users set.
#[derive(Deserialize)]
struct Setting {
    name: String,
    place: String,
    value: String,
    effect: String,
}

fn names() -> Result<Names> {
    Ok(serde_saphyr::from_str(&fs::read_to_string(manual::file("crates/manager/tests/annotations.yaml"))?)?)
}

/// Whether a string is a qualified name of k0smotron, k0s or Cluster API, other than an API version.
fn is_qualified_name(text: &str) -> bool {
    text.chars().all(|it| it.is_ascii_alphanumeric() || "./-_".contains(it))
        && text.split_once('/').is_some_and(|(domain, name)| {
            ["k0smotron.io", "k0sproject.io", "cluster.x-k8s.io"].iter().any(|it| domain.ends_with(it))
                && !name.is_empty()
                && !name.starts_with("v1")
        })
}

/// The text of each file of shipped code, without its tests. Most constants are private, so tests read the sources.
fn shipped_code() -> Result<Vec<(PathBuf, String)>> {
    let (mut files, mut paths) = (Vec::new(), vec![manual::file("crates")]);
    while let Some(path) = paths.pop() {
        if ["tests", "tests.rs"].iter().any(|it| path.ends_with(it)) {
            continue;
        }
        if path.is_dir() {
            paths.extend(fs::read_dir(path)?.map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|it| it == "rs") {
            let text = fs::read_to_string(&path)?;
            files.push((path, text.split("#[cfg(test)]\nmod tests {").next().unwrap().to_owned()));
        }
    }
    Ok(files)
}

#[test]
fn every_record_is_declared_once_and_explained() -> Result<()> {
    let (files, mut faults) = (shipped_code()?, Vec::new());
    // The feature record lists stored names of its own, and serde takes only literals.
    let files = files.iter().filter(|(path, _)| !path.ends_with("features.rs"));
    let lines: Vec<_> =
        files.flat_map(|(_, text)| text.split("\n#[test]").next().unwrap().lines()).map(str::trim).collect();
    for name in names()?.records.iter().filter(|it| it.contains("k0smotron.io/") || it.starts_with("k0s.")) {
        let literal = format!("{name:?}");
        let has_it =
            |line: &str| line.contains(&literal) && !line.starts_with("//") && !line.starts_with("#[serde");
        let found: Vec<_> = lines.windows(2).filter(|pair| has_it(pair[1])).collect();
        match found[..] {
            [] => {}
            [[comment, constant]] if comment.starts_with("///") && constant.contains("const ") => {}
            _ => faults.push(format!("{name}: {found:?}")),
        }
    }
    assert!(
        faults.is_empty(),
        "declare each as one constant, with its object and format in a doc comment: {faults:#?}"
    );
    Ok(())
}

/// The qualified names in the tenant policy, in a shipped class and in the string literals of shipped code.
fn names_in_code() -> Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    for (_, text) in shipped_code()? {
        names.extend(text.split('"').filter(|it| is_qualified_name(it)).map(str::to_owned));
    }
    let policy = fs::read_to_string(manual::file("install/tenant-policy.yaml"))?;
    let class = fs::read_to_string(manual::file("templates/clusterclass-k0smotron-remote-2.yaml"))?;
    names.extend(class.split('"').filter(|it| is_qualified_name(it)).map(str::to_owned));
    let words = policy.split(|it: char| it.is_whitespace() || "'\"{:".contains(it));
    names.extend(words.filter(|it| is_qualified_name(it)).map(str::to_owned));
    Ok(names)
}

#[test]
fn every_annotation_and_label_in_the_code_is_classified_once() -> Result<()> {
    let Names { sections, records, foreign } = names()?;
    let settings = sections.into_iter().flat_map(|section| section.settings).map(|setting| setting.name);
    let mut missing = names_in_code()?;
    let extra: Vec<_> = settings.chain(records).chain(foreign).filter(|name| !missing.remove(name)).collect();
    assert!(
        missing.is_empty() && extra.is_empty(),
        "in crates/manager/tests/annotations.yaml, add {missing:?} and remove the unused or repeated {extra:?}"
    );
    Ok(())
}

#[test]
fn the_page_of_annotations_is_current() -> Result<()> {
    let Names { sections, records, .. } = names()?;
    let mut page = format!("{}\n\n# Annotations and labels\n", manual::GENERATED);
    for Section { title, intro, settings } in sections {
        writeln!(page, "\n## {title}")?;
        page.extend(intro.map(|intro| format!("\n{intro}\n")));
        for Setting { name, place, value, effect } in settings {
            writeln!(page, "\n### `{name}`\n\n{place}. Value: {value}.\n\n{effect}")?;
        }
    }
    page.push_str(
        "\n## Set by k0smotron\n\nThese annotations, labels and finalizers hold the managers' state. Keep them in backups, and \
         change one only when a message or a guide tells you to.\n\n",
    );
    for name in records {
        writeln!(page, "- `{name}`")?;
    }
    manual::ensure_current("docs/reference/annotations.md", &page)
}
