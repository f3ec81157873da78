//! Three API servers, the manager, and the simulators, which work only while the test waits.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use testbed::agent::{StorageClass, provide_volumes};
use testbed::certificates::Pair;
use testbed::control_plane::{AuditEntry, apply};
use testbed::tools::{self, Files};
use testbed::{ControlPlaneOnly, yaml};
use tokio::net::{TcpListener, TcpStream};

use crate::actor::Actor;
use crate::etcds::Etcds;
use crate::managers::{Manager, Release};
use crate::snapshot::{self, OF_KUBERNETES, OF_PROVIDERS, Snapshot};
use crate::world::World;
use crate::{hosted, machines};

/// Longer than any wait takes on a busy machine.
const TIMEOUT: Duration = Duration::from_mins(4);
/// Longer than a new manager watches the leases of controllers before it judges them.
const QUIET: Duration = Duration::from_secs(5);
/// The conditions that are True when an object of this kind has settled.
const SETTLED: [(&str, &str); 6] = [
    ("clusters", "Reconciled ControlPlaneUpToDate ControlPlaneFunctional"),
    ("jointokenrequests", "JoinTokenSecretCreated"),
    ("k0smotroncontrolplanes", "Available"),
    ("k0scontrolplanes", "Available Reconciled MachinesUpToDate K0sConfigSynced"),
    ("k0sworkerconfigs", "Ready"),
    ("k0scontrollerconfigs", "Ready"),
];

pub struct Bed {
    pub manager: Manager,
    pub etcds: Etcds,
    /// No further member of etcd starts.
    pub holds_etcd: bool,
    /// The control plane in a topology, and the one with a tunnel.
    pub actors: [Actor; 2],
    /// The management cluster, which is also the workload cluster of the first actor.
    pub world: World,
    /// The hosting cluster, which is also the workload cluster of hosted control planes.
    hosting: World,
    /// The workload cluster of the second actor.
    tunnelled: ControlPlaneOnly,
}

impl Bed {
    /// With clusters of each kind, which this release has set up.
    pub async fn with_clusters_of(release: &Release) -> Result<Self> {
        let world = World::alone().await?;
        let (hosting, tunnelled) = tokio::try_join!(world.in_another_cluster(), ControlPlaneOnly::start())?;
        let of_k0s =
            yaml::read(Path::new("../../e2e/k0s-stand-in/internal/controlplane/manifests/crds.yaml"))?;
        for server in [&*world.server, &*hosting.server, &tunnelled] {
            server.apply_crds(&of_k0s).await?;
        }
        let routes = "config/crd/experimental/gateway.networking.k8s.io_tlsroutes.yaml";
        world.server.apply_crds(&yaml::read(&tools::files(Files::GatewayApi)?.join(routes))?).await?;
        let of_core = ["clusters", "machines", "machinepools", "machinehealthchecks"];
        world.server.apply_crds(&testbed::cluster_api::crds_of(&of_core)?).await?;
        let mut class = StorageClass::GrowsInUse.object();
        class["volumeBindingMode"] = json!("Immediate");
        apply(&world.admin, &[class]).await?;
        tokio::task::spawn_local(provide_volumes(world.admin.clone(), world.server.dir().join("volumes")));

        let mut manager = Manager::default();
        manager.start(&world, release).await?;
        hosted::create(&world, &hosting, release).await?;
        let actors = [
            machines::in_a_topology(&world).await?,
            machines::with_a_tunnel(&world, &tunnelled, release).await?,
        ];
        let etcds = Etcds::of(&world, hosted::WITH_ETCD)?;
        let mut bed = Self { manager, etcds, holds_etcd: false, actors, world, hosting, tunnelled };
        bed.settles().await?;
        eprintln!("the {} manager has set up the clusters", release.name);
        Ok(bed)
    }

    /// Lets the simulators work until the list of what is missing is empty.
    pub async fn until(&mut self, mut missing: impl AsyncFnMut(&Self) -> Result<Vec<String>>) -> Result<()> {
        let began = Instant::now();
        loop {
            self.manager.check()?;
            if !self.holds_etcd {
                self.etcds.tick().await?;
            }
            for actor in &mut self.actors {
                Box::pin(machines::act(actor)).await?;
            }
            let missing = missing(self).await?;
            if missing.is_empty() {
                return Ok(());
            }
            ensure!(began.elapsed() < TIMEOUT, "timed out:\n{}", missing.join("\n"));
            tokio::time::sleep(Duration::from_millis(400)).await;
        }
    }

    /// Waits until the manager has stopped writing, and all clusters are healthy.
    pub async fn settles(&mut self) -> Result<()> {
        let (mut position, mut since, mut last) = (self.audit_position()?, Instant::now(), String::new());
        self.until(async |bed| {
            let mut missing = bed.manager.unfinished().await?;
            missing.extend(unhealthy(&snapshot::read(&bed.world.admin, OF_PROVIDERS).await?));
            let before = std::mem::replace(&mut position, bed.audit_position()?);
            if let Some(write) = bed.writes_since(&before)?.pop() {
                (since, last) = (Instant::now(), write.uri);
            }
            missing.extend((since.elapsed() < QUIET).then(|| format!("the manager still writes {last}")));
            Ok(missing)
        })
        .await
    }

    pub async fn snapshot(&self) -> Result<Snapshot> {
        let mut all = snapshot::read(&self.hosting.admin, OF_KUBERNETES).await?;
        all.extend(snapshot::read(&self.world.admin, &[OF_KUBERNETES, OF_PROVIDERS].concat()).await?);
        all.extend(snapshot::events(&self.world.admin).await?);
        Ok(all)
    }

    fn servers(&self) -> [&ControlPlaneOnly; 3] {
        [&self.world.server, &self.hosting.server, &self.tunnelled]
    }

    pub fn audit_position(&self) -> Result<Vec<u64>> {
        self.servers().into_iter().map(ControlPlaneOnly::audit_position).collect()
    }

    /// The writes of the manager to all API servers. Reviews store nothing.
    pub fn writes_since(&self, position: &[u64]) -> Result<Vec<AuditEntry>> {
        let mut all = Vec::new();
        for (server, position) in self.servers().into_iter().zip(position) {
            all.extend(server.audit_since(*position)?);
        }
        all.retain(|it| it.is_write() && it.user != "testbed-admin" && !it.resource.ends_with("reviews"));
        Ok(all)
    }
}

fn unhealthy(objects: &Snapshot) -> Vec<String> {
    let mut found = Vec::new();
    for (id, object) in objects {
        let encrypted = object["spec"]["secretsEncryption"].is_object().then_some("SecretsEncrypted");
        for type_ in SETTLED.iter().filter(|it| it.0 == id.0).flat_map(|it| it.1.split(' ')).chain(encrypted)
        {
            let condition = &object["status"]["conditions"][type_];
            // The test has edited this control plane under a release that changes no controller for that.
            let is_intended = id.1 == "tunnel" && condition["reason"] == "NodeLocalDrift";
            if (condition["status"] != "True" && !is_intended)
                || condition["observedGeneration"] != object["metadata"]["generation"]
            {
                found.push(format!("{id:?} {type_}: {condition}"));
            }
        }
    }
    found
}

/// The body of a Secret with the CA of an API server, so that the kubeconfigs that the manager issues work there.
pub fn ca_of(server: &ControlPlaneOnly) -> Result<Value> {
    let ca = Pair::read(&server.dir().join("pki"), "ca")?;
    Ok(json!({"stringData": {"tls.crt": ca.certificate, "tls.key": ca.key}}))
}

/// Gives an object the labels and annotations by which Helm, Flux and Argo CD recognise it.
pub fn as_deployed(mut object: Value) -> Value {
    let metadata = &mut object["metadata"];
    metadata["labels"]["app.kubernetes.io/managed-by"] = json!("Helm");
    metadata["labels"]["app.kubernetes.io/instance"] = json!("fleet");
    metadata["labels"]["kustomize.toolkit.fluxcd.io/name"] = json!("fleet");
    metadata["annotations"]["meta.helm.sh/release-name"] = json!("fleet");
    metadata["annotations"]["argocd.argoproj.io/tracking-id"] = json!("fleet:k0smotron.io/Cluster:a/b");
    object
}

/// Passes the connections to a port of the loopback interface on, until the test ends.
pub async fn forward(port: u16, to: String) -> Result<()> {
    let listener = TcpListener::bind(("127.0.0.1", port)).await.with_context(|| format!("port {port}"))?;
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let server = TcpStream::connect(to.clone());
            tokio::spawn(async move { tokio::io::copy_bidirectional(&mut client, &mut server.await?).await });
        }
    });
    Ok(())
}
