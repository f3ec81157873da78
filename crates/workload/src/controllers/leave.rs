//! The writes with which a controller is taken out of its cluster. Each applies only to the object with the uid that was
//! observed, and can be repeated.

use jiff::Timestamp;
use k0s::{ControlNodeFact, LeaseFact, MemberFact, PeerFact};
use kube::Client;
use kube::api::{DeleteParams, GetParams, Patch, PatchParams, Preconditions};
use kube::core::Request;
use reconcile::FieldManager;
use serde_json::{Value, json};

use super::objects::{ControlNode, EtcdMember, Kind, Lease, US};
use crate::cluster::WorkloadCluster;
use crate::reach::Reach;

/// Annotation of a ControlNode: `true` if its host should leave etcd when it shuts down.
const LEAVE: &str = "k0smotron.io/leave";

/// Annotation on an EtcdMember: when it was asked to leave.
const MARKED_TO_LEAVE_AT: &str = "k0smotron.io/marked-to-leave-at";

impl WorkloadCluster {
    /// Asks a member to leave etcd, or withdraws that request. A withdrawal fails once the controller was told to stop:
    /// it would stop all the same, and nobody would remove its member.
    pub async fn set_leave(&self, member: &MemberFact, leave: bool, now: Timestamp) -> Reach<()> {
        let name = &member.name;
        let annotations = json!({ MARKED_TO_LEAVE_AT: leave.then(|| format!("{now:.0}")) });
        let mut change = json!({ "metadata": { "uid": member.uid, "annotations": annotations }, "spec": { "leave": leave } });
        if leave {
            let what = format!("set spec.leave in EtcdMember {name}");
            return self.ask(&what, |client| patch::<EtcdMember>(client, name, change)).await;
        }
        let what = format!("reset spec.leave in EtcdMember {name}");
        let withdrawn = self.ask(&what, |client| async move {
            let request = Request::new(EtcdMember::PATH).get(name, &GetParams::default());
            let live: EtcdMember = client.request(request.map_err(kube::Error::BuildRequest)?).await?;
            change["metadata"]["resourceVersion"] = live.metadata.resource_version.0.clone().into();
            let live = MemberFact::from(live);
            if live.stopping || live.joined == Some(false) {
                return Ok(false);
            }
            patch::<EtcdMember>(client, name, change).await.map(|()| true)
        });
        match withdrawn.await {
            Reach::Yes(false) => {
                Reach::No(format!("cannot {what} of cluster {}: it has begun to leave", self.cluster()))
            }
            other => other.map(drop),
        }
    }

    /// Asks k0s to remove a member that has no EtcdMember, through one of this name, and returns that for deletion. k0s
    /// reports success for an ID that it does not find, too, so only etcd's own list shows the result.
    pub async fn request_removal(&self, name: &str, peer: &PeerFact) -> Reach<MemberFact> {
        let object = json!({
            "apiVersion": "etcd.k0sproject.io/v1beta1", "kind": "EtcdMember",
            "metadata": { "name": name, "labels": { "app.kubernetes.io/managed-by": US } }, "spec": { "leave": true },
        });
        let status = json!({ "status": { "memberID": format!("{:x}", peer.id), "peerAddress": peer.address, "conditions": null } });
        let what = format!("create EtcdMember {name}");
        let created = self.ask(&what, |client| async move {
            let (members, manager) = (Request::new(EtcdMember::PATH), FieldManager::OPERATOR.name());
            let request = members.patch(name, &PatchParams::apply(manager).force(), &Patch::Apply(object));
            client.request_text(request.map_err(kube::Error::BuildRequest)?).await?;
            let request =
                members.patch_subresource("status", name, &PatchParams::default(), &Patch::Merge(status));
            client.request::<EtcdMember>(request.map_err(kube::Error::BuildRequest)?).await
        });
        created.await.map(MemberFact::from)
    }

    /// Makes the host of a controller leave etcd when it shuts down, for versions of k0s without EtcdMembers.
    pub async fn signal_leave(&self, node: &ControlNodeFact) -> Reach<()> {
        let change = json!({ "metadata": { "uid": node.uid, "annotations": { LEAVE: "true" } } });
        let what = format!("annotate ControlNode {}", node.name);
        self.ask(&what, |client| patch::<ControlNode>(client, &node.name, change)).await
    }

    /// Deletes an EtcdMember, unless it is gone. That does not remove the member from etcd.
    pub async fn delete_member(&self, member: &MemberFact) -> Reach<()> {
        let what = format!("delete EtcdMember {}", member.name);
        self.ask(&what, |client| delete::<EtcdMember>(client, &member.name, &member.uid)).await
    }

    /// Deletes the lease of a controller, unless it is gone.
    pub async fn delete_lease(&self, lease: &LeaseFact) -> Reach<()> {
        let what = format!("delete lease {}", lease.name);
        self.ask(&what, |client| delete::<Lease>(client, &lease.name, &lease.uid)).await
    }

    /// Deletes a ControlNode, unless it is gone.
    pub async fn delete_control_node(&self, node: &ControlNodeFact) -> Reach<()> {
        let what = format!("delete ControlNode {}", node.name);
        self.ask(&what, |client| delete::<ControlNode>(client, &node.name, &node.uid)).await
    }
}

async fn patch<K: Kind>(client: Client, name: &str, change: Value) -> kube::Result<()> {
    let field_manager = Some(FieldManager::OPERATOR.name().to_owned());
    let parameters = PatchParams { field_manager, ..PatchParams::default() };
    let request = Request::new(K::PATH).patch(name, &parameters, &Patch::Merge(change));
    client.request_text(request.map_err(kube::Error::BuildRequest)?).await.map(drop)
}

pub(super) async fn delete<K: Kind>(client: Client, name: &str, uid: &str) -> kube::Result<()> {
    let guard = Preconditions { uid: Some(uid.to_owned()), resource_version: None };
    let request = Request::new(K::PATH).delete(name, &DeleteParams::default().preconditions(guard));
    match client.request_text(request.map_err(kube::Error::BuildRequest)?).await {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        other => other.map(drop),
    }
}
