//! The calls that change etcd.

use anyhow::Context as _;

use super::client::Connection;
use super::facts::Member;
use super::questions::reachable;
use crate::act::Actor;

impl Actor<'_> {
    /// A connection to the member of etcd in this pod.
    pub(crate) async fn connect(&self, pod: &str) -> anyhow::Result<Connection> {
        let identity = self.hosted.etcd_identity(self.observed, self.desired).await?;
        let identity = identity.context("the client certificate for etcd does not exist")?;
        let target = reachable(self.observed).into_iter().find(|target| target.name == pod);
        Connection::to(target.with_context(|| format!("pod {pod} has no address"))?, &identity).await
    }

    /// A connection to the leader if that has an address, because other members would only forward requests to it.
    pub(crate) async fn leader(&self) -> anyhow::Result<Connection> {
        let leader = self.members()?.iter().find(|member| member.leader).map(|leader| &leader.name);
        let target = reachable(self.observed).into_iter().min_by_key(|target| Some(&target.name) != leader);
        self.connect(&target.context("no pod of etcd has an address")?.name).await
    }

    /// etcd only checks how much of the data the learner has. If the learner has just failed and got a vote, the quorum
    /// could be lost. So it is asked itself first.
    pub(crate) async fn promote(&self, id: &str) -> anyhow::Result<bool> {
        let learner = self.members()?.iter().find(|member| member.id == id).context("the learner is gone")?;
        Ok(self.connect(&learner.name).await?.answers().await && self.leader().await?.promote(id).await?)
    }

    pub(crate) async fn move_leader(&self, from: &str) -> anyhow::Result<()> {
        let (pods, members) = (&self.observed.etcd_pods, self.members()?);
        let ready = |name: &str| pods.iter().any(|pod| pod.name == name && pod.fact.ready_since.is_some());
        let to = members.iter().find(|member| !member.learner && member.name != from && ready(&member.name));
        let to = to.context("no other member of etcd is healthy enough to lead")?;
        self.leader().await?.move_leader(&to.id).await
    }

    fn members(&self) -> anyhow::Result<&[Member]> {
        let list = self.observed.members.as_ref().and_then(|members| members.yes());
        Ok(&list.context("etcd was not asked")?.members)
    }
}
