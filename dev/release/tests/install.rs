//! What `hack/install` asks of its tools for the recommended k0s image (H-143) and the plugin's image. The stage `from_clone` has the real tools.
#![cfg(unix)]
#![allow(clippy::unwrap_used, reason = "a test")]

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const SETTING: &str = "K0SMOTRON_UNPACKED_K0S_IMAGE";

/// The tools as functions, which note their calls. The file `setting` is the variable of the installed manager.
const TOOLS: &str = r#"
docker() {
  echo "docker $*" >>calls
  [[ $* != *v1.36.99* && $* != push*/full-plugin:* ]] || return
  [ "$1" != cp ] || { mkdir "$3" && echo "${PLUGIN-}" >"$3/kubectl-k0smotron"; }
  while [ $# -gt 0 ]; do [ "$1" != --iidfile ] || echo sha256:0123456789abcdef >"$2"; shift; done
}
kind() { if [ "$1" = get ]; then echo bed; else echo "kind $*" >>calls; fi; }
clusterctl() { echo "${K0SMOTRON_UNPACKED_K0S_IMAGE:-\"\"}" >setting; }
kubectl() {
  case $* in
    *current-context*) echo kind-bed ;;
    *'get nodes'*) echo linux/arm64 ;;
    *K0SMOTRON_UNPACKED_K0S_IMAGE*) cat setting ;;
    *' apply '*) cat >applied && sed -n '/- name: K0SMOTRON_UNPACKED_K0S_IMAGE$/{n;s/^ *value: //p;}' applied >setting ;;
  esac
}
export -f docker kind clusterctl kubectl
: >calls; touch setting
eval "$0"
"#;

/// A clone and its cluster.
struct Checkout(tempfile::TempDir);

impl Checkout {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("hack")).unwrap();
        for path in
            "hack/install Dockerfile Cargo.toml metadata.yaml clusterctl crates images install templates"
                .split(' ')
        {
            symlink(Path::new(ROOT).join(path), folder.path().join(path)).unwrap();
        }
        Self(folder)
    }

    fn run(&self, command: &str) -> (bool, String) {
        let mut bash = Command::new("bash");
        bash.current_dir(self.0.path()).env_clear().env("PATH", std::env::var_os("PATH").unwrap());
        let output = bash.env("K0SMOTRON_ENGINE", "docker").args(["-c", TOOLS, command]).output().unwrap();
        (output.status.success(), String::from_utf8(output.stderr).unwrap())
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.0.path().join(file)).unwrap()
    }

    /// The k0s images that a run builds, and the setting of the manager after it.
    fn installs(&self, command: &str) -> (Vec<String>, String) {
        let (has_succeeded, printed) = self.run(command);
        assert!(has_succeeded, "{command}: {printed}");
        let calls = self.read("calls");
        let builds = calls.lines().filter(|call| call.ends_with("/images/k0s"));
        let tags = builds.map(|call| call.split(' ').skip_while(|word| *word != "--tag").nth(1).unwrap());
        (tags.map(str::to_owned).collect(), self.read("setting").trim().replace('"', ""))
    }
}

fn default_tag() -> String {
    let defaults = fs::read_to_string(Path::new(ROOT).join("crates/api/src/defaults/hosted.rs")).unwrap();
    let line = defaults.lines().find(|line| line.contains("const K0S_VERSION")).unwrap();
    line.split('"').nth(1).unwrap().replace('+', "-")
}

#[test]
fn h143_the_image_is_built_delivered_and_configured_by_default_and_an_upgrade_keeps_it() {
    for method in ["hack/install", "hack/install --clusterctl"] {
        for (target, repository, delivery) in [
            ("", "localhost/k0smotron-k0s", "image.tar"),
            ("--registry example.com:5000/team/ours", "example.com:5000/team/ours-k0s", "docker push"),
        ] {
            let (checkout, install) = (Checkout::new(), format!("{method} {target}"));
            let image = format!("{repository}:{}", default_tag());
            for command in [&install, &format!("{install} --k0s-images"), &install] {
                assert_eq!(checkout.installs(command), (vec![image.clone()], repository.into()), "{command}");
                let calls = checkout.read("calls");
                let base = format!("K0S_IMAGE=quay.io/k0sproject/k0s:{}", default_tag());
                assert!(calls.contains(&format!("linux/arm64 --tag {image} --build-arg {base}")), "{calls}");
                // Without a builder, the image would lack the launcher.
                let mut builds = calls.lines().filter(|call| call.starts_with("docker build"));
                assert!(builds.all(|call| call.contains("BUILDER=docker.io/library/rust:")), "{calls}");
                assert!(calls.contains(&format!("{delivery} {image}\n")), "{calls}");
            }
            assert_eq!(checkout.installs(&format!("{SETTING}= {install}")), (Vec::new(), String::new()));
        }
    }
}

#[test]
fn h143_an_image_that_nobody_has_asked_for_stops_no_installation() {
    for command in [
        "K0SMOTRON_OFFICIAL_K0S_IMAGE=mirror/v1.36.99 hack/install",
        "hack/install --image example.com/manager:1",
        "K0SMOTRON_UNPACKED_K0S_IMAGE= hack/install --registry example.com/full",
    ] {
        let checkout = Checkout::new();
        assert_eq!(checkout.installs(command).1, "", "{command}");
        assert!(checkout.read("applied").contains("kind: Deployment"), "{command}");
    }
}

#[test]
fn the_image_of_the_plugin_is_delivered_with_a_tag_that_follows_both_programs() {
    let checkout = Checkout::new();
    let labels = ["one", "two"].map(|plugin| {
        checkout.installs(&format!("PLUGIN={plugin} hack/install --registry example.com:5000/ours"));
        let calls = checkout.read("calls");
        let tag = format!("v{}-0123456789ab\n", env!("CARGO_PKG_VERSION"));
        for repository in ["ours", "ours-plugin"] {
            assert!(calls.contains(&format!("docker push example.com:5000/{repository}:{tag}")), "{calls}");
        }
        calls.split("--label ").nth(1).unwrap().lines().next().unwrap().to_owned()
    });
    assert_ne!(labels[0], labels[1]);
}

#[test]
fn h143_the_setting_is_a_variable_of_the_manager() {
    let checkout = Checkout::new();
    checkout.installs("hack/install --k0s-images");
    let applied = checkout.read("applied");
    let deployment = applied.split("\n---\n").find(|it| it.lines().any(|line| line == "kind: Deployment"));
    let deployment: serde_json::Value = serde_saphyr::from_str(deployment.unwrap()).unwrap();
    let variables = deployment["spec"]["template"]["spec"]["containers"][0]["env"].as_array().unwrap();
    assert!(variables.contains(&serde_json::json!({"name": SETTING, "value": "localhost/k0smotron-k0s"})));
}

#[test]
fn h143_named_versions_get_the_tags_that_the_manager_asks_for() {
    let checkout = Checkout::new();
    let versions = "--k0s-images v1.36.3+k0s.0,1.37.1 --k0s-images=v1.38.0-rc.1+k0s.2,v1.36.4-k0s.1";
    let variables = format!("{SETTING}=example.com/own K0SMOTRON_OFFICIAL_K0S_IMAGE=mirror/k0s");
    let tags = ["v1.36.3-k0s.0", "v1.37.1-k0s.0", "v1.38.0-rc.1-k0s.2", "v1.36.4-k0s.1"];
    let images = tags.map(|tag| format!("example.com/own:{tag}")).to_vec();
    let command = format!("{variables} hack/install {versions}");
    assert_eq!(checkout.installs(&command), (images, "example.com/own".into()));
    assert!(checkout.read("calls").contains("K0S_IMAGE=mirror/k0s:v1.37.1-k0s.0"));
    // An upgrade pushes to no repository that its command does not name.
    for upgrade in ["hack/install", "hack/install --image example.com/manager:1"] {
        assert_eq!(checkout.installs(upgrade), (Vec::new(), "example.com/own".into()));
        assert!(
            checkout.run(upgrade).1.contains(&format!("try the image example.com/own:{}", default_tag()))
        );
    }
}

#[test]
fn h143_a_mistake_is_explained_before_anything_is_installed() {
    for (command, message) in [
        (
            "hack/install --k0s-images v1.35.7+k0s.0",
            "cannot build 'v1.35.7+k0s.0'; name versions of k0s 1.36",
        ),
        ("hack/install --k0s-images v1.36", "cannot build 'v1.36'"),
        ("hack/install --k0s-images v1.36.3,,v1.36.4", "cannot build ''"),
        ("hack/install --k0s-images v1.36.99", "check that quay.io/k0sproject/k0s:v1.36.99-k0s.0 exists"),
        ("hack/install --k0s-images --image example.com/manager:1", "leave out --k0s-images"),
        (&format!("{SETTING}=example.com/own:1 hack/install"), "without scheme and tag"),
    ] {
        let checkout = Checkout::new();
        let (has_succeeded, printed) = checkout.run(command);
        assert!(!has_succeeded && printed.contains(message), "{command}: {printed}");
        assert!(!checkout.0.path().join("applied").exists(), "{command}");
    }
}
