//! Effective values of `spec.backup` and `spec.restore`, and which databases can be backed up.

use cluster_api::Reason;

use super::{Backend, PersistenceType, non_empty};
use crate::backup::{Backup, Before};
use crate::reasons::snapshot::ready::{NO_KUBELET, UNSUPPORTED_STORAGE};
use crate::snapshot::Database;
use crate::{HostedControlPlaneSpec, K0sConfigSpec, K0sControlPlaneSpec, Schedule};

/// The database of which Snapshots can be taken, or the reason and message that say why there is none.
pub type BackupSource = Result<Database, (Reason, &'static str)>;

const DAILY: &str = "@daily";

const OWN_TOOLS: &str = "Snapshots cover neither an external etcd nor a kine data source; back the database up with its \
                         own tools, save the Secrets with the CAs, and remove spec.backup";

impl Backup {
    /// How many scheduled and final Snapshots are kept. It is at least 1, even in an invalid spec.
    pub fn effective_keep(&self) -> usize {
        self.keep.and_then(|keep| usize::try_from(keep).ok()).filter(|keep| *keep > 0).unwrap_or(14)
    }

    /// The schedule; `None` if it is turned off or malformed.
    pub fn times(&self) -> Option<Schedule> {
        let read = |text, zone| Schedule::read("spec.backup", text, zone).ok();
        match self.schedule.as_deref() {
            // A stored spec without a schedule may have any time zone.
            None => read(DAILY, self.time_zone.as_deref()).or_else(|| read(DAILY, None)),
            Some("") => None,
            Some(text) => read(text, self.time_zone.as_deref()),
        }
    }

    /// Whether `before` names this occasion, or leaves it to the default.
    pub fn may_wait_for(&self, occasion: Before) -> bool {
        self.before.as_ref().is_none_or(|all| all.contains(&occasion))
    }
}

impl HostedControlPlaneSpec {
    /// The Snapshot that `spec.restore` names.
    pub fn snapshot_to_restore(&self) -> Option<&str> {
        non_empty(self.restore.as_ref()?.snapshot.as_ref())
    }

    /// What a Snapshot would copy.
    pub fn backup_source(&self) -> BackupSource {
        let why = match (self.backend(), self.persistence_type()) {
            (Backend::ExternalEtcd(_) | Backend::DataSource, _) => OWN_TOOLS,
            (Backend::Nats, _) => {
                "Snapshots do not cover NATS; back up its volumes during a hibernation, and remove spec.backup"
            }
            (Backend::Members, _) => return Ok(Database::Etcd),
            (Backend::Sqlite, PersistenceType::Claim | PersistenceType::HostPath(_)) => {
                return Ok(Database::Sqlite);
            }
            (Backend::Sqlite, _) => {
                "No other pod can read sqlite on an emptyDir; move it to a PVC with `kubectl k0smotron persist`"
            }
        };
        Err((UNSUPPORTED_STORAGE, why))
    }

    /// Whether a Job can reach the database while the pods run.
    pub fn shares_its_database(&self) -> bool {
        let modes = self.own_data_claim().and_then(|claim| claim.access_modes.as_ref());
        self.backend() != Backend::Sqlite
            || modes.is_none_or(|all| all.iter().all(|it| it != "ReadWriteOncePod"))
    }
}

impl K0sControlPlaneSpec {
    /// The Snapshot that `spec.restore` names.
    pub fn snapshot_to_restore(&self) -> Option<&str> {
        non_empty(self.restore.as_ref()?.snapshot.as_ref())
    }

    /// The database, if it is in its usual place in the data directory of k0s.
    pub fn database(&self) -> Option<Database> {
        let config = self.k0s_config_spec.cluster_config().ok()?;
        // `--single` means sqlite only without a section `storage`, and the control plane names the etcd member there.
        let is_unnamed = self.k0s_version().is_some_and(|it| !k0s::Feature::EtcdMemberNamed.in_version(&it));
        let by_default =
            self.storage() == k0s::Storage::Single && is_unnamed && config.get("storage").is_none();
        if config.text("storage.type").map_or(by_default, |type_| type_ == "kine") {
            config.text("storage.kine.dataSource").is_none_or(str::is_empty).then_some(Database::Sqlite)
        } else {
            config.get("storage.etcd.externalCluster").is_none().then_some(Database::Etcd)
        }
    }

    /// What a Snapshot would copy.
    pub fn backup_source(&self) -> BackupSource {
        const CLOSED: &str = "The controllers have no kubelet that could run a Job; let etcd accept clients with a \
            certificate by setting spec.k0sConfigSpec.k0s.spec.storage.etcd.extraArgs.listen-client-urls to \
            https://0.0.0.0:2379 and spec.rollout.after to the present time, or add --enable-worker to \
            spec.k0sConfigSpec.args. Either replaces the controllers";
        const BY_HAND: &str = "The controllers have no kubelet that could run a Job; add --enable-worker to \
                               spec.k0sConfigSpec.args, or remove spec.backup and run `k0s backup --save-path DIR` on \
                               a controller";
        match self.database().ok_or((UNSUPPORTED_STORAGE, OWN_TOOLS))? {
            database if k0s::is_workerish(&self.k0s_config_spec.words()) => Ok(database),
            Database::Etcd if self.k0s_config_spec.open_etcd_port().is_some() => Ok(Database::Etcd),
            Database::Etcd => Err((NO_KUBELET, CLOSED)),
            Database::Sqlite => Err((NO_KUBELET, BY_HAND)),
        }
    }
}

impl K0sConfigSpec {
    /// The port at which other hosts reach etcd with a client certificate, if the user has opened one.
    pub fn open_etcd_port(&self) -> Option<u16> {
        self.etcd_port_beyond_loopback("https://")
    }

    pub(crate) fn etcd_port_beyond_loopback(&self, scheme: &str) -> Option<u16> {
        let config = self.cluster_config().ok()?;
        let urls =
            config.flags_of("storage.etcd").filter(|it| it.name == "listen-client-urls").last()?.value?;
        urls.split(',').find_map(|url| {
            let (host, port) = url.trim().strip_prefix(scheme)?.rsplit_once(':')?;
            let address = host.trim_matches(['[', ']']).parse::<std::net::IpAddr>();
            port.parse().ok().filter(|_| host.is_empty() || address.is_ok_and(|it| !it.is_loopback()))
        })
    }
}
