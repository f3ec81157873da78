//! The modes of `--enable-controller`: which controllers run, and which Lease they need.

use api::kinds::{Component, KINDS, Kind};
use md5::{Digest as _, Md5};
use sha2::Sha256;

/// A value of `--enable-controller`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Empty: all controllers.
    Everything,
    /// `all`: all controllers, with another Lease.
    All,
    /// `bootstrap`
    Bootstrap,
    /// `control-plane`
    ControlPlane,
    /// `infrastructure`
    Infrastructure,
    /// `standalone`
    Standalone,
}

impl Mode {
    const EVERY: [Self; 6] = [
        Self::Everything,
        Self::All,
        Self::Bootstrap,
        Self::ControlPlane,
        Self::Infrastructure,
        Self::Standalone,
    ];

    /// The value of the flag.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Everything => "",
            Self::All => "all",
            Self::Bootstrap => "bootstrap",
            Self::ControlPlane => "control-plane",
            Self::Infrastructure => "infrastructure",
            Self::Standalone => "standalone",
        }
    }

    pub fn parse(text: &str) -> Result<Self, String> {
        Self::EVERY.into_iter().find(|mode| mode.as_str() == text).ok_or_else(|| {
            let known: Vec<_> =
                Self::EVERY.iter().map(|mode| mode.as_str()).filter(|text| !text.is_empty()).collect();
            format!("unknown mode {text:?}; use one of {} (empty means all)", known.join(", "))
        })
    }

    /// Whether the bootstrap controllers run.
    pub fn bootstrap(self) -> bool {
        matches!(self, Self::Everything | Self::All | Self::Bootstrap)
    }

    /// Whether the controllers of the `k0smotron.io` group run, which do not need Cluster API.
    pub fn hosted(self) -> bool {
        matches!(self, Self::Everything | Self::All | Self::ControlPlane | Self::Standalone)
    }

    /// Whether the control plane controllers of Cluster API run.
    pub fn control_plane(self) -> bool {
        matches!(self, Self::Everything | Self::All | Self::ControlPlane)
    }

    /// Whether the infrastructure controllers run.
    pub fn infrastructure(self) -> bool {
        matches!(self, Self::Everything | Self::All | Self::Infrastructure)
    }

    /// The modes that have a controller in common with this one, including itself.
    pub fn overlapping(self) -> impl Iterator<Item = Self> {
        let groups = [Self::bootstrap, Self::hosted, Self::infrastructure];
        Self::EVERY.into_iter().filter(move |other| groups.iter().any(|runs| runs(self) && runs(*other)))
    }

    /// The kinds whose CRDs are installed together with a manager of this mode.
    pub fn kinds(self) -> impl Iterator<Item = &'static Kind> {
        KINDS.iter().filter(move |kind| match kind.component {
            _ if kind.standalone() => self.hosted(),
            Component::Bootstrap => self.bootstrap(),
            Component::ControlPlane => self.control_plane(),
            Component::Infrastructure => self.infrastructure(),
        })
    }

    /// The suffix of the names of the objects that are installed with it.
    pub fn suffix(self) -> &'static str {
        match self {
            Self::Bootstrap => "-bootstrap",
            Self::ControlPlane => "-control-plane",
            Self::Infrastructure => "-infrastructure",
            Self::Everything | Self::All | Self::Standalone => "",
        }
    }

    /// The name of the Lease. It is the one that the Go implementation uses for the same mode, so that the two never
    /// act at the same time. With a watch filter or namespaces the name is different, so that managers of different
    /// scope do not block each other.
    pub fn lease(self, watch_filter: &str, namespaces: &[String]) -> String {
        let mode = hex::encode(Md5::digest(self.as_str()));
        if watch_filter.is_empty() && namespaces.is_empty() {
            return format!("{mode}.k0smotron.io");
        }
        let scope = hex::encode(Sha256::digest(format!("{watch_filter}/{}", namespaces.join(","))));
        format!("{mode}-{}.k0smotron.io", &scope[..8])
    }
}

#[cfg(test)]
mod tests {
    use super::Mode;

    #[test]
    fn p_7_leases_have_the_names_of_the_go_implementation() {
        for (mode, hash) in [
            (Mode::Everything, "d41d8cd98f00b204e9800998ecf8427e"),
            (Mode::All, "a181a603769c1f98ad927e7367c7aa51"),
            (Mode::Bootstrap, "ca4c50b905dc21ea17a10549a6f5944f"),
            (Mode::ControlPlane, "f6ddf68f34963ade25bce356fc63d572"),
            (Mode::Infrastructure, "6e3301c94e4de897ec67fa9735a848d5"),
            (Mode::Standalone, "083a7d1ebf6f499af0c1b1bb489b4941"),
        ] {
            assert_eq!(mode.lease("", &[]), format!("{hash}.k0smotron.io"));
        }
    }

    #[test]
    fn managers_of_different_scope_have_different_leases() {
        let one = Mode::Bootstrap.lease("a", &[]);
        assert_ne!(one, Mode::Bootstrap.lease("b", &[]));
        assert_ne!(one, Mode::Bootstrap.lease("", &["a".into()]));
    }
}
