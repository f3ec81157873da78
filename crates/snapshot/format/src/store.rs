//! Places in a bucket, and signed URLs for them.
//!
//! How to connect is in the Secret rather than the spec. So it also applies to stored Snapshots, which never change, and an
//! older CRD cannot prune it. No setting there moves a file.

use std::time::{Duration, SystemTime};

use jiff::Timestamp;
use rusty_s3::{S3Action as _, UrlStyle};

use crate::{Cause, Failure, Hidden, Role, Session, proxy};

/// Stores without regions expect this one in signatures.
const DEFAULT_REGION: &str = "us-east-1";
/// The keys of the S3 Secret whose values go into URLs and are scrubbed from messages.
const SHORT_KEYS: [&str; 5] =
    ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "proxy", "machineProxy"];
/// The most KiB of such a value. Session tokens, which are the longest, have a few.
const LONGEST_VALUE: usize = 32;

/// A bucket, as the user names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bucket<'a> {
    pub name: &'a str,
    /// The URL of the store, unless that is AWS.
    pub endpoint: Option<&'a str>,
    pub region: Option<&'a str>,
}

/// What a signed URL allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// Reading a file.
    Get,
    /// Writing a file.
    Put,
    /// Deleting a file.
    Delete,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Credentials {
    pub access_key: Hidden,
    pub secret_key: Hidden,
    pub session_token: Option<Hidden>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Access {
    Keys(Credentials),
    Role(Role, Option<Session>),
}

/// A bucket with its credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Store {
    bucket: rusty_s3::Bucket,
    access: Access,
    ca: Option<String>,
    proxy: Option<Hidden>,
    machine_proxy: Option<Hidden>,
    conditional_writes: bool,
}

impl Store {
    /// `secret` gives the values of the S3 Secret.
    pub fn new<'s>(bucket: Bucket<'_>, secret: impl Fn(&str) -> Option<&'s [u8]>) -> Result<Self, Failure> {
        let is_too_long = |key: &&str| secret(key).is_some_and(|value| value.len() > LONGEST_VALUE << 10);
        if let Some(key) = SHORT_KEYS.into_iter().find(is_too_long) {
            let detail = format!("the key {key} must have at most {LONGEST_VALUE} KiB");
            return Err(Failure::new(Cause::InvalidSetting, detail));
        }
        let value = |key: &str| secret(key).map(Hidden::of_secret).filter(|it| !it.expose().is_empty());
        let required = |key: &str| {
            value(key)
                .ok_or_else(|| Failure::new(Cause::WrongCredentials, format!("the S3 Secret has no {key}")))
        };
        let region = bucket.region.filter(|it| !it.is_empty()).unwrap_or(DEFAULT_REGION);
        let domain = if region.starts_with("cn-") { "amazonaws.com.cn" } else { "amazonaws.com" };
        let aws = format!("https://s3.{region}.{domain}");
        let choice = |key: &str, [no, yes]: [&str; 2]| match value(key) {
            None => Ok(None),
            Some(it) if it.expose().eq_ignore_ascii_case(no) => Ok(Some(false)),
            Some(it) if it.expose().eq_ignore_ascii_case(yes) => Ok(Some(true)),
            Some(_) => {
                Err(Failure::new(Cause::InvalidSetting, format!("the key {key} must be {no} or {yes}")))
            }
        };
        let own = bucket.endpoint.filter(|it| !it.is_empty());
        // The wildcard in the certificate of AWS covers only one label.
        let by_default = own.is_none() && !bucket.name.contains('.');
        let style = match (choice("addressing", ["path", "virtual"])?.unwrap_or(by_default), own) {
            (false, _) => UrlStyle::Path,
            (true, None) => UrlStyle::VirtualHost,
            (true, Some(endpoint)) => virtual_style(endpoint, bucket.name)?,
        };
        let proxy_in = |key| value(key).map(|text| proxy::parse(key, &text)).transpose();
        let proxy = proxy_in("proxy")?.flatten();
        let invalid =
            || Failure::new(Cause::InvalidStore, "the bucket's address is not an http or https URL");
        let endpoint = own.unwrap_or(&aws).parse().map_err(|_| invalid())?;
        let bucket = rusty_s3::Bucket::new(endpoint, style, bucket.name.to_owned(), region.to_owned());
        let bucket = bucket.map_err(|_| invalid())?;
        // As in the tools of AWS, keys count before a role.
        let access = match value("AWS_ROLE_ARN").filter(|_| value("AWS_ACCESS_KEY_ID").is_none()) {
            Some(arn) => Access::Role(Role::new(&arn, value("sessionMinutes").as_ref())?, None),
            None => Access::Keys(Credentials {
                access_key: required("AWS_ACCESS_KEY_ID")?,
                secret_key: required("AWS_SECRET_ACCESS_KEY")?,
                session_token: value("AWS_SESSION_TOKEN"),
            }),
        };
        Ok(Self {
            bucket,
            access,
            ca: value("ca.crt").map(|pem| without_blanks(pem.expose())),
            machine_proxy: proxy_in("machineProxy")?.unwrap_or_else(|| proxy.clone()),
            proxy,
            conditional_writes: choice("conditionalWrites", ["false", "true"])?.unwrap_or(true),
        })
    }

    /// The role that its Secret names in place of keys. Without [`Self::with_session`], its URLs have no signature.
    pub fn role(&self) -> Option<&Role> {
        match &self.access {
            Access::Role(role, _) => Some(role),
            Access::Keys(_) => None,
        }
    }

    /// This store with a session of its role.
    #[must_use]
    pub fn with_session(mut self, session: Session) -> Self {
        if let Access::Role(_, place) = &mut self.access {
            *place = Some(session);
        }
        self
    }

    /// How long a URL is valid that should be so for `desired`. It ends with the session of a role (S-16).
    pub fn lifetime(&self, signed_at: Timestamp, desired: Duration) -> Duration {
        let Access::Role(_, Some(session)) = &self.access else { return desired };
        desired.min(session.ends().duration_since(signed_at).try_into().unwrap_or_default())
    }

    /// This store, once it has refused a conditional write.
    #[must_use]
    pub fn without_conditional_writes(self) -> Self {
        Self { conditional_writes: false, ..self }
    }

    /// The proxy for Jobs in the management cluster.
    pub fn proxy(&self) -> Option<&Hidden> {
        self.proxy.as_ref()
    }

    /// The proxy for controllers on machines.
    pub fn machine_proxy(&self) -> Option<&Hidden> {
        self.machine_proxy.as_ref()
    }

    /// A text that changes with the address, the credentials and the route. Snapshots store its digest. Temporary
    /// credentials do not count, because they change all the time.
    pub fn settings(&self) -> Hidden {
        let place = format!("{} {}", self.bucket.base_url(), self.bucket.region());
        let access = match &self.access {
            Access::Role(role, _) => Hidden::new(format!("{place} {}", role.arn())),
            Access::Keys(Credentials { session_token: Some(_), .. }) => Hidden::new(place),
            Access::Keys(_) => self.url(Method::Get, "any", Timestamp::UNIX_EPOCH, Duration::ZERO),
        };
        let [here, there] = [self.proxy(), self.machine_proxy()].map(|it| it.map_or("", Hidden::expose));
        Hidden::new([here, access.expose(), self.ca().unwrap_or_default(), there].concat())
    }

    /// The CAs that the user trusts for this store, as PEM.
    pub fn ca(&self) -> Option<&str> {
        self.ca.as_deref()
    }

    /// A URL that allows one method on one file.
    pub fn url(&self, method: Method, path: &str, signed_at: Timestamp, valid: Duration) -> Hidden {
        self.sign(method, false, path, signed_at, valid)
    }

    /// A URL that writes a file only if there is none. The condition is signed, so its holder cannot leave it out.
    pub fn url_to_create(&self, path: &str, signed_at: Timestamp, valid: Duration) -> Hidden {
        self.sign(Method::Put, self.conditional_writes, path, signed_at, valid)
    }

    fn sign(
        &self,
        method: Method,
        if_absent: bool,
        path: &str,
        signed_at: Timestamp,
        valid: Duration,
    ) -> Hidden {
        let credentials = match &self.access {
            Access::Keys(keys) => Some(keys),
            Access::Role(_, session) => session.as_ref().map(|it| &it.credentials),
        };
        let credentials = credentials.map(|it| {
            let (key, secret) = (it.access_key.expose(), it.secret_key.expose());
            match &it.session_token {
                Some(token) => rusty_s3::Credentials::new_with_token(key, secret, token.expose()),
                None => rusty_s3::Credentials::new(key, secret),
            }
        });
        let (credentials, valid) = (credentials.as_ref(), self.lifetime(signed_at, valid));
        // The signer has another major version of jiff, with the same range.
        let signed_at = SystemTime::from(signed_at).try_into().unwrap_or_default();
        Hidden::new(match method {
            Method::Get => self.bucket.get_object(credentials, path).sign_with_time(valid, &signed_at),
            Method::Put => {
                let mut put = self.bucket.put_object(credentials, path);
                if if_absent {
                    put.headers_mut().insert("if-none-match", "*");
                }
                put.sign_with_time(valid, &signed_at)
            }
            Method::Delete => self.bucket.delete_object(credentials, path).sign_with_time(valid, &signed_at),
        })
    }
}

/// Neither rustls nor curl reads a certificate that was pasted with its indentation.
fn without_blanks(pem: &str) -> String {
    pem.split(['\r', '\n']).map(str::trim).filter(|it| !it.is_empty()).flat_map(|it| [it, "\n"]).collect()
}

/// A host that begins with the bucket is virtual already, and its files must stay where they are.
fn virtual_style(endpoint: &str, bucket: &str) -> Result<UrlStyle, Failure> {
    let address = endpoint.split_once("://").unwrap_or_default().1.trim_end_matches('/');
    if address.starts_with(&format!("{bucket}.")) {
        return Ok(UrlStyle::Path);
    }
    if address.contains(['/', '[']) || !address.contains(char::is_alphabetic) {
        let detail = "the key addressing must be path, because s3.endpoint has an IP address or a path";
        return Err(Failure::new(Cause::InvalidSetting, detail));
    }
    Ok(UrlStyle::VirtualHost)
}

/// Where a new snapshot is stored. The uid keeps a later Snapshot of the same name from overwriting it.
pub fn file_path(prefix: &str, namespace: &str, cluster: &str, snapshot: &str, uid: &str) -> String {
    // Stores on a file system allow 255 bytes in a name.
    let file = format!("{snapshot:.180}-{uid:.8}.age");
    let parts = prefix.split('/').chain([namespace, cluster, &file]);
    parts.filter(|part| !matches!(*part, "" | "." | "..")).collect::<Vec<_>>().join("/")
}

/// Where the manifest of the snapshot at `path` is stored.
pub fn manifest_path(path: &str) -> String {
    format!("{}.yaml", stem(path))
}

/// Where a temporary copy of the snapshot at `path` is stored.
pub fn copy_path(path: &str, nonce: &str) -> String {
    format!("{}.{nonce}.copy", stem(path))
}

fn stem(path: &str) -> &str {
    path.strip_suffix(".age").unwrap_or(path)
}

#[cfg(test)]
mod tests;
