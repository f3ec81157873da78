//! The steps of each task. Scratch space never holds more than two copies of the database.

use std::fs;
use std::path::{Path, PathBuf};

use snapshot_format::task::{Action, Database, Stored, Target, Task};
use snapshot_format::{Cause, Failure, FileKey, Hidden, Report, Storage};

use crate::bucket::Bucket;
use crate::disk::At as _;
use crate::retry::retry;
use crate::{Result, archive, etcd, openssl, relay, sqlite, volume};

struct Job<'a> {
    task: &'a Task,
    bucket: Bucket,
    /// The file with the database.
    plain: PathBuf,
    /// The file to upload.
    outgoing: PathBuf,
}

pub fn run(task: &Task) -> Result<Report> {
    let bucket = Bucket::new(task.ca.as_deref(), task.proxy.as_ref())?;
    let job =
        Job { task, bucket, plain: task.scratch.join("database"), outgoing: task.scratch.join("upload") };
    let report = |file: &Stored| Report { sha256: file.sha256.clone(), size: file.size, etcd_version: None };
    match &task.action {
        Action::Take { database, recipients, put, probe, read_back } => {
            job.take(database, recipients, put, probe, read_back.clone())
        }
        Action::ReadBack { file } => job.read_back(file).map(|()| report(file)),
        Action::Store { put, text } => {
            fs::write(&job.outgoing, text.expose()).at(&job.outgoing)?;
            match job.bucket.upload(&job.outgoing, put) {
                Err(failure) if failure.cause != Cause::FileExists => Err(failure),
                // A file there is from an earlier Job with the same text.
                _ => Ok(Report::default()),
            }
        }
        Action::Delete { urls } => {
            urls.iter().try_for_each(|url| job.bucket.delete(url)).map(|()| Report::default())
        }
        Action::Check { file, capacity } => {
            volume::check_room(file, capacity.unwrap_or(u64::MAX))?;
            job.restore_in_scratch(file).map(|()| report(file))
        }
        Action::Fill { file, volume, target, id } => {
            job.fill(file, volume, target, id).map(|()| report(file))
        }
        Action::Copy { file, put, key } => job.copy(file, put, key),
    }
}

impl Job<'_> {
    fn take(
        &self,
        database: &Database,
        recipients: &[String],
        put: &Hidden,
        probe: &Hidden,
        read_back: Option<(Hidden, FileKey)>,
    ) -> Result<Report> {
        eprintln!("reading the database");
        let (storage, etcd_version) = match database {
            Database::Etcd { endpoints, certificates } => (
                Storage::Etcd,
                retry(&[Cause::DatabaseUnavailable], || etcd::save(endpoints, certificates, &self.plain))?,
            ),
            Database::RemoteEtcd { addresses, certificates } => (
                Storage::Etcd,
                retry(&[Cause::EtcdUnreachable], || {
                    relay::to_etcd(addresses, |endpoints| etcd::save(endpoints, certificates, &self.plain))
                })?,
            ),
            Database::Sqlite(path) => sqlite::save(path, &self.plain).map(|()| (Storage::Sqlite, None))?,
        };
        let report = archive::encrypt(&self.plain, recipients, &self.outgoing)?;
        fs::remove_file(&self.plain).at(&self.plain)?;
        self.bucket.upload(&self.outgoing, put).map_err(|failure| self.bucket.explain(failure, probe))?;
        fs::remove_file(&self.outgoing).at(&self.outgoing)?;
        if let Some((get, key)) = read_back {
            self.read_back(&Stored { get, key, sha256: report.sha256.clone(), size: report.size, storage })?;
        }
        Ok(Report { etcd_version, ..report })
    }

    fn download(&self, file: &Stored) -> Result<()> {
        self.bucket.download(file, &self.plain)?;
        if sqlite::is_database(&self.plain)? != (file.storage == Storage::Sqlite) {
            return Err(Failure::new(
                Cause::Foreign,
                "the file has another kind of database than spec.stored.storage says",
            ));
        }
        Ok(())
    }

    fn read_back(&self, file: &Stored) -> Result<()> {
        self.download(file)?;
        eprintln!("checking");
        match file.storage {
            Storage::Etcd => etcd::check(&self.plain),
            Storage::Sqlite => sqlite::check(&self.plain),
        }
    }

    /// Leaves the database in `plain`, with raised revisions.
    fn restore_in_scratch(&self, file: &Stored) -> Result<()> {
        self.download(file)?;
        eprintln!("restoring");
        match file.storage {
            Storage::Etcd => {
                let restored =
                    etcd::restore(&self.plain, &self.task.scratch.join("etcd"), self.task.revision, &[])?;
                fs::rename(restored, &self.plain).at(&self.plain)
            }
            Storage::Sqlite => {
                sqlite::check(&self.plain)?;
                sqlite::raise_revision(&self.plain, self.task.revision)
            }
        }
    }

    fn fill(&self, file: &Stored, root: &Path, target: &Target, id: &str) -> Result<()> {
        let Some(volume) = volume::Empty::claim(root, target, id, file)? else { return Ok(()) };
        match (target, file.storage) {
            (Target::Etcd { member, peer_url, token }, Storage::Etcd) => {
                self.download(file)?;
                let flags = [
                    format!("--name={member}"),
                    format!("--initial-cluster={member}={peer_url}"),
                    format!("--initial-advertise-peer-urls={peer_url}"),
                    format!("--initial-cluster-token={token}"),
                ];
                volume.fill(|dir| etcd::restore(&self.plain, dir, self.task.revision, &flags).map(drop))
            }
            (Target::Sqlite(path), Storage::Sqlite) => {
                self.restore_in_scratch(file)?;
                volume.fill(|dir| fs::copy(&self.plain, dir.join(path)).map(drop).at(root))
            }
            _ => Err(Failure::new(
                Cause::Foreign,
                "the snapshot has another kind of database than the cluster",
            )),
        }
    }

    fn copy(&self, file: &Stored, put: &Hidden, key: &Hidden) -> Result<Report> {
        self.restore_in_scratch(file)?;
        if file.storage == Storage::Etcd {
            etcd::append_hash(&self.plain)?;
        }
        let report = openssl::encrypt(&self.plain, key, &self.outgoing)?;
        self.bucket.upload(&self.outgoing, put).map(|()| report)
    }
}
