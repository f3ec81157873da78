//! Every file follows `repository` in Cargo.toml, and no command fetches the Go implementation.
#![allow(clippy::unwrap_used, reason = "a test")]

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::{Command, Output};

const TOP: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const GO_PROJECT: &str = "k0sproject/k0smotron";

/// The text files of the project, by path. This one is left out, because it has bad examples.
fn texts(top: &Path) -> BTreeMap<String, String> {
    let roots = ".ci .github bench charts clusterctl crates dev docs e2e hack images install templates \
                 CONTRIBUTING.md Cargo.toml Dockerfile README.md ROADMAP.md SECURITY.md go.mod";
    let (mut all, mut names) = (BTreeMap::new(), roots.split(' ').map(str::to_owned).collect::<Vec<_>>());
    while let Some(name) = names.pop() {
        let path = top.join(&name);
        if path.is_symlink() || name == file!() {
            continue;
        }
        if let Ok(entries) = fs::read_dir(&path) {
            names.extend(entries.map(|it| format!("{name}/{}", it.unwrap().file_name().display())));
        } else if let Ok(text) = fs::read_to_string(path) {
            all.insert(name, text);
        }
    }
    all
}

/// The addresses in a text that mean this project, but are not those of `repository`.
fn disagreements(text: &str, repository: &str) -> Vec<String> {
    let image = repository.to_lowercase();
    let (owner, name) = image.split_once('/').unwrap();
    let mut found = Vec::new();
    for prefix in ["github.com/", "github.com:", "githubusercontent.com/", "--repo ", "ghcr.io/"] {
        for rest in text.split(prefix).skip(1) {
            let path =
                rest.split(|it: char| !it.is_ascii_alphanumeric() && !"./-_".contains(it)).next().unwrap();
            let parts: Vec<_> = path.trim_end_matches('.').trim_end_matches(".git").split('/').collect();
            let agrees = match parts[..] {
                ["k0sproject", "k0smotron", ..] => true,
                [first, "charts", ..] if prefix == "ghcr.io/" && path.contains("k0smotron") => first == owner,
                [first, second, ..] if second == "k0smotron" || second.eq_ignore_ascii_case(name) => {
                    format!("{first}/{second}") == if prefix == "ghcr.io/" { &image } else { repository }
                }
                _ => true,
            };
            found.extend((!agrees).then(|| format!("{prefix}{path}")));
        }
    }
    found
}

fn assert_all_follow(texts: &BTreeMap<String, String>, repository: &str) {
    let remedy = format!("it must name {repository}; see hack/set-repository");
    for (file, text) in texts {
        let found = disagreements(text, repository);
        assert!(found.is_empty(), "{file} has {found:?}, but {remedy}");
    }
    let image = format!("ghcr.io/{}:v", repository.to_lowercase());
    for (file, desired) in [
        ("Cargo.toml", &format!("repository = \"https://github.com/{repository}\"")),
        ("go.mod", &format!("module github.com/{repository}/v")),
        ("SECURITY.md", &format!("github.com/{repository}/.github/workflows/release.yml@")),
        ("crates/manager/src/bundle/mod.rs", &image),
        ("install/all/install.yaml", &image),
    ] {
        assert!(texts[file].contains(desired), "{file} lacks {desired}: {remedy}");
    }
}

/// The first line that would fetch something of the Go implementation. Prose may mention it and link to it.
fn fetch_from_go(file: &str, text: &str) -> Option<String> {
    let is_markdown = Path::new(file).extension().is_some_and(|it| it == "md");
    let code = if is_markdown { text.split("```").skip(1).step_by(2).collect() } else { text.to_owned() };
    let addresses =
        [&format!("/{GO_PROJECT}"), &format!(":{GO_PROJECT}"), "//docs.k0smotron.io", "//k0smotron.io"];
    let fetches = |line: &&str| {
        // clusterctl's built-in entry leads to the Go project, also when it upgrades a provider of that name.
        let built_in = (line.contains("clusterctl ") && line.contains("k0sproject-k0smotron"))
            || line.starts_with("clusterctl upgrade");
        (built_in && !line.contains("--config")) || addresses.iter().any(|it| line.contains(it))
    };
    code.replace("\\\n", "").lines().map(str::trim).find(fetches).map(str::to_owned)
}

#[test]
fn every_file_follows_the_setting() {
    assert_all_follow(&texts(TOP.as_ref()), release::REPOSITORY.strip_prefix("https://github.com/").unwrap());
    for wrong in ["github.com/b/k0smotron.git", "ghcr.io/A/K:v1", "--repo b/K", "ghcr.io/b/charts/k0smotron"]
    {
        assert_eq!(disagreements(wrong, "A/K").len(), 1, "{wrong}");
    }
}

#[test]
fn no_command_fetches_the_go_implementation() {
    for (file, text) in texts(TOP.as_ref()) {
        assert_eq!(fetch_from_go(&file, &text), None, "{file}: use our address, or give clusterctl --config");
    }
    for wrong in [
        "kubectl apply -f https://docs.k0smotron.io/stable/install.yaml",
        "image: quay.io/k0sproject/k0smotron:v3",
        "clusterctl init \\\n --bootstrap k0sproject-k0smotron",
        "clusterctl upgrade apply --contract v1beta2",
    ] {
        assert!(fetch_from_go("a.md", &format!("```sh\n{wrong}\n```")).is_some(), "{wrong}");
    }
}

/// Runs a command in a copy. A git hook's variables would lead git back to the checkout.
fn run(copy: &Path, program: &str, args: &[&str]) -> Output {
    let path = std::env::var_os("PATH").unwrap();
    Command::new(program).args(args).current_dir(copy).env_clear().env("PATH", path).output().unwrap()
}

#[test]
fn the_script_rewrites_every_file_and_refuses_bad_names() {
    let (folder, mut files) = (tempfile::tempdir().unwrap(), release::Files::default());
    let (copy, before) = (folder.path(), texts(TOP.as_ref()));
    for (name, text) in &before {
        files.add(name, text.as_str());
    }
    files.write(copy).unwrap();
    assert!(
        run(copy, "sh", &["-c", "git init && git add --intent-to-add ."]).status.success(),
        "install git"
    );
    let set = |name| run(copy, "sh", &["hack/set-repository", name]);

    for bad in
        ["", "a", "a/b/c", "https://a/b", "a/b&c", "a/b\nc/d", "a/b.git", "a/-b", "K0sProject/k0smotron"]
    {
        let refusal = set(bad);
        assert!(!refusal.status.success() && refusal.stderr.starts_with(b"error: "), "{bad}: {refusal:?}");
    }
    assert!(texts(copy) == before, "a refusal has changed files");

    let [first, _, again] = ["Some-Org/K0smo", "Some-Org/K0smo.rs", "Some-Org/K0smo"].map(|name| {
        assert!(set(name).status.success(), "{name}");
        let after = texts(copy);
        assert_all_follow(&after, name);
        after
    });
    assert!(first == again, "the result depends on the former name");
    let placeholder = first.iter().find(|(_, text)| text.contains("example.invalid/k0smotron"));
    assert_eq!(
        placeholder.map(|(file, _)| file),
        None,
        "write the whole address, so that the script finds it"
    );
}
