//! Why a snapshot could not be taken or restored, and what to do about it.

use serde::{Deserialize, Serialize};

/// At four bytes each, this many characters fit into a termination message.
const LONGEST_DETAIL: usize = 480;

/// A failure. It is displayed with its remedy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{detail}; {}", .cause.remedy())]
pub struct Failure {
    pub cause: Cause,
    pub detail: String,
}

impl Failure {
    /// A failure whose detail is cut to one short line.
    pub fn new(cause: Cause, detail: impl AsRef<str>) -> Self {
        let characters = detail.as_ref().chars().take(LONGEST_DETAIL);
        Self { cause, detail: characters.map(|it| if it.is_control() { ' ' } else { it }).collect() }
    }
}

macro_rules! causes {
    ($($name:ident: $remedy:literal,)*) => {
        /// The kind of a failure.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum Cause {
            $(#[doc = concat!("Remedy: ", $remedy, ".")] $name,)*
        }

        impl Cause {
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            /// The cause's name, in the form of a condition's reason.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$name => stringify!($name),)*
                }
            }

            /// What the user can do.
            pub fn remedy(self) -> &'static str {
                match self {
                    $(Self::$name => $remedy,)*
                }
            }
        }
    };
}

causes! {
    InvalidStore: "correct s3.endpoint, s3.region, s3.bucket or the Secret that s3.secretName names",
    InvalidSetting: "correct or remove that key",
    InvalidKey: "put the output of age-keygen under the key identity of the Secret that encryptionSecretName names",
    WrongKey: "add the identity with which the snapshot was taken to the Secret that encryptionSecretName names",
    UnknownFormat: "use the release of k0smotron that took the snapshot, or a later one",
    BucketMissing: "create the bucket, or correct s3.bucket",
    AccessDenied: "check s3.bucket, and allow the credentials to put, get and delete its objects; if the store wants the bucket in the host name, add addressing=virtual to their Secret",
    BucketFull: "free space in the store, or raise the bucket's quota",
    WrongCredentials: "correct AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the Secret that s3.secretName names; a role works only with the store of the manager's --sts-url",
    UntrustedCertificate: "put the store's CA or self-signed certificate under the key ca.crt of the Secret that s3.secretName names, and use a name from its certificate in s3.endpoint",
    StoreUnavailable: "check s3.endpoint, that pods can reach it, and that the store is running; a proxy goes under the key proxy of the Secret that s3.secretName names",
    ProxyRefused: "check the keys proxy and machineProxy of the Secret that s3.secretName names, and that the proxy allows the store's host and port",
    SessionEnded: "renew AWS_SESSION_TOKEN and its keys in the Secret that s3.secretName names, at least an hour before they expire; for a role, raise sessionMinutes there",
    Archived: "restore the file from the archive with the store's tools, or use another Snapshot",
    StoreFailed: "check the store's log and its free space",
    Expired: "check the clocks of the manager's node and of the store, and try again",
    FileMissing: "put the file back at spec.stored.path, or use another Snapshot",
    FileExists: "take a new Snapshot",
    Damaged: "use another Snapshot, or put an intact copy back",
    Foreign: "apply the manifest that is stored beside the file, or use another Snapshot",
    VolumeTooSmall: "give the database a larger volume",
    VolumeNotEmpty: "a restore never overwrites data, so provide an empty volume",
    VolumeNotWritable: "use a volume that honours fsGroup; see docs/hosted/restricted.md#a-namespace-with-policies",
    ScratchFull: "the Job's node needs free ephemeral storage of twice the size of the database",
    TooLarge: "delete objects and defragment the database, or back it up with its own tools",
    DatabaseUnavailable: "check that the database is running and that the Job can reach it",
    EtcdUnreachable: "let pods of the management cluster reach etcd's client port on the controllers, or add --enable-worker to spec.k0sConfigSpec.args",
    UnsupportedVolume: "keep sqlite on a local or block volume, or use etcd",
    ToolMissing: "use an etcd image that has sh, cp and statically linked etcdctl and etcdutl",
    PodRefused: "let the namespace's quota and policies admit it; see docs/hosted/restricted.md#a-namespace-with-policies",
    CannotStart: "check the images, pull secrets and volumes of the pod, and that a node has room for it",
    Interrupted: "try again, and check the Job's node if it happens again",
    Unexpected: "try again, and report a bug if it happens again",
}
