//! The digests of a recipe, by which a job knows its spares, and says what differs from others.

use std::io::Read as _;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use aws_lc_rs::digest;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::up::recipe::Recipe;
use crate::up::worker_pod;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Fingerprint {
    spec: String,
    workers: String,
    prepare: String,
    key: String,
    /// The archives that the keeper has loaded. A job must name them too, and may load others.
    load: Vec<Archive>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Archive {
    bytes: u64,
    sha256: String,
}

impl Fingerprint {
    /// Without the archives, which take long to read.
    pub fn of_job(Recipe { options, script, .. }: &Recipe<'_>, manifest: &Value) -> Self {
        let pod = (options.workers > 0).then(|| worker_pod::spec("", "", &options.worker_memory, true));
        Self {
            spec: k0s::digest(&manifest["spec"]),
            workers: k0s::digest(&json!([options.workers, pod])),
            prepare: script
                .as_ref()
                .map_or_default(|it| hex::encode(digest::digest(&digest::SHA256, &it.content))),
            key: k0s::digest(&json!(options.key)),
            load: Vec::new(),
        }
    }

    pub fn of_keeper(recipe: &Recipe<'_>, manifest: &Value) -> Result<Self> {
        let read =
            |path: &Path| Archive::read(path).with_context(|| format!("cannot load {}", path.display()));
        let load = recipe.options.load.iter().map(|it| read(it)).collect::<Result<_>>()?;
        Ok(Self { load, ..Self::of_job(recipe, manifest) })
    }

    /// The value of the label that selects the spares of one keeper.
    pub fn label(&self) -> String {
        k0s::digest(&json!(self))
    }

    /// The options in which the two differ, apart from `--load`.
    pub fn differences(&self, other: &Self) -> Vec<&'static str> {
        let all = [
            (self.workers != other.workers, "--workers or --worker-memory"),
            // The workers are a part of the spec, too.
            (
                self.spec != other.spec && self.workers == other.workers,
                "the spec (--spec, --version, --image, --expose, --restricted, their K0SMOTRON_ variables, or the plugin's version)",
            ),
            (self.prepare != other.prepare, "the script of --prepare"),
            (self.key != other.key, "--key"),
        ];
        all.into_iter().filter_map(|(differs, name)| differs.then_some(name)).collect()
    }

    /// The positions of its archives among those of a job; `None` if the job lacks one.
    pub fn loaded(&self, of_job: &[impl AsRef<Path>]) -> Option<Vec<usize>> {
        let position = |desired: &Archive| {
            of_job.iter().map(AsRef::as_ref).position(|path| {
                path.metadata().is_ok_and(|it| it.len() == desired.bytes)
                    && Archive::read(path).is_ok_and(|it| it == *desired)
            })
        };
        self.load.iter().map(position).collect()
    }
}

impl Archive {
    fn read(path: &Path) -> Result<Self> {
        ensure!(
            path.is_file(),
            "it is no file, and a pool reads it for each spare; save the archive, and name that"
        );
        let (mut file, mut hash) = (std::fs::File::open(path)?, digest::Context::new(&digest::SHA256));
        let mut block = vec![0; 1 << 20];
        while let length @ 1.. = file.read(&mut block)? {
            hash.update(&block[..length]);
        }
        Ok(Self { bytes: file.metadata()?.len(), sha256: hex::encode(hash.finish()) })
    }
}

#[test]
fn a_job_needs_the_keepers_archives_under_any_name_and_may_have_others() {
    let folder = tempfile::tempdir().unwrap();
    let [base, copy, other] = [("base", "1"), ("copy", "1"), ("other", "2")].map(|(name, content)| {
        std::fs::write(folder.path().join(name), content).unwrap();
        folder.path().join(name)
    });
    let spare = Fingerprint { load: vec![Archive::read(&base).unwrap()], ..Fingerprint::default() };
    assert_eq!(spare.loaded(&[&other, &copy]), Some(vec![1]));
    assert_eq!(spare.loaded(&[&other]), None);
    assert_eq!(Fingerprint::default().loaded(&[&other]), Some(vec![]));
}
