//! What can be checked of the manual without a cluster.
#![allow(clippy::unwrap_used, reason = "a test")]

use std::path::Path;

use anyhow::Result;
use testbed::manual::{self, Page};

#[test]
fn the_page_of_flags_is_current() -> Result<()> {
    manual::ensure_help_is_current(
        "docs/reference/flags.md",
        "Flags of the manager",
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

#[test]
fn links_lead_to_files_and_headings_that_exist() -> Result<()> {
    let in_repository = format!("{}/blob/main/", release::REPOSITORY);
    let anchor = |heading: &String| {
        heading
            .to_lowercase()
            .replace(|it: char| !it.is_alphanumeric() && !"-_ ".contains(it), "")
            .replace(' ', "-")
    };
    let mut broken = Vec::new();
    for page in Page::all()? {
        for link in &page.links {
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let target = match file.strip_prefix(&in_repository) {
                Some(path) => path.to_owned(),
                None if file.contains("://") => continue,
                None if file.is_empty() => page.path.clone(),
                None => Path::new(&page.path).with_file_name(file).display().to_string(),
            };
            // The book has only the files of its own folder.
            let top = if page.path.starts_with("docs/") && !file.contains("://") { "docs" } else { "" };
            let top = manual::file(top).canonicalize()?;
            let exists = manual::file(&target).canonicalize().is_ok_and(|path| path.starts_with(top))
                && (heading.is_empty()
                    || Page::read(&target)?.headings.iter().any(|it| anchor(it) == heading));
            broken.extend((!exists).then(|| format!("{}: {link}", page.path)));
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
    Ok(())
}

#[test]
fn addresses_of_releases_name_this_version() -> Result<()> {
    let releases = format!("{}/releases/download/v", release::REPOSITORY);
    let before = [&releases, "example.invalid/k0smotron:v", "release.yml@refs/tags/v", "\nVERSION="];
    for page in Page::all()? {
        for rest in before.into_iter().flat_map(|before| page.text.split(before).skip(1)) {
            let version = rest.split(|it: char| !it.is_alphanumeric() && !".-".contains(it)).next();
            assert_eq!(version, Some(env!("CARGO_PKG_VERSION")), "{}", page.path);
        }
    }
    Ok(())
}
