//! The names of images.

use anyhow::{Result, ensure};

use super::contents::is_sha256;

const DOCKER_HUB: &str = "docker.io";

/// The name under which containerd looks for the image of a pod: `app` is `docker.io/library/app:latest`.
pub fn in_full(name: &str) -> Result<String> {
    let (rest, digest) = name.split_once("@sha256:").map_or((name, None), |(rest, it)| (rest, Some(it)));
    let (rest, tag) = rest.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((rest, "latest"));
    let is_host = |it: &str| it == "localhost" || it.contains(['.', ':']) || it.contains(char::is_uppercase);
    let (host, path) = rest.split_once('/').filter(|(it, _)| is_host(it)).unwrap_or((DOCKER_HUB, rest));
    let host = if host == "index.docker.io" { DOCKER_HUB } else { host };
    let library = if host == DOCKER_HUB && !path.contains('/') { "library/" } else { "" };
    let is_word = |word: &str, signs: &str| {
        !word.starts_with(['.', '-'])
            && word.chars().all(|it| it.is_ascii_alphanumeric() || signs.contains(it))
    };
    ensure!(
        is_word(host, ".-:[]")
            && path.split('/').all(is_component)
            && library.len() + path.len() <= 255
            && is_word(tag, "._-")
            && (1..=128).contains(&tag.len())
            && digest.is_none_or(is_sha256),
        "{name:?} is not a valid image name; use one like example.com/team/app:1, in lower case"
    );
    let version = digest.map_or_else(|| format!(":{tag}"), |it| format!("@sha256:{it}"));
    Ok(format!("{host}/{library}{path}{version}"))
}

fn is_component(text: &str) -> bool {
    let is_plain = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit();
    let is_separator = |it: &str| it.trim_matches('-').is_empty() || matches!(it, "." | "_" | "__");
    text.starts_with(is_plain) && text.ends_with(is_plain) && text.split(is_plain).all(is_separator)
}
