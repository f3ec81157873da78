//! Where the files of a store are.
//!
//! The bucket is added to every endpoint, even to one that names it already: stored files depend on that, and a host or a
//! gateway may just happen to be named like its bucket.

use super::non_empty;
use crate::backup::S3;

impl S3 {
    /// The endpoint as it is written, unless the store is AWS.
    pub fn own_endpoint(&self) -> Option<&str> {
        non_empty(self.endpoint.as_ref()).map(str::trim)
    }

    /// The store's own endpoint as a URL. Consoles often show only the host.
    pub(crate) fn endpoint_url(&self) -> Option<String> {
        let text = self.own_endpoint()?;
        Some(if text.contains("://") { text.to_owned() } else { format!("https://{text}") })
    }

    /// The store in the form that every release reads.
    #[must_use]
    pub fn spelled_out(&self) -> Self {
        let region = non_empty(self.region.as_ref()).or(self.region_in_endpoint()).map(str::to_owned);
        Self { endpoint: self.endpoint_url(), region, ..self.clone() }
    }

    /// The region for which requests are signed.
    pub fn effective_region(&self) -> &str {
        non_empty(self.region.as_ref()).or(self.region_in_endpoint()).unwrap_or("us-east-1")
    }

    fn region_in_endpoint(&self) -> Option<&str> {
        let host = self.parts()?.1.trim_end_matches(".cn").strip_suffix(".amazonaws.com")?;
        // Another store may run behind a load balancer there.
        host.split('.').find(|it| *it == "s3" || it.starts_with("s3-")).filter(|_| !host.contains(".elb"))?;
        let label = host.trim_end_matches(".vpce").rsplit('.').next()?.trim_start_matches("s3-");
        (label.split('-').count() > 2 && label.ends_with(|it: char| it.is_ascii_digit())).then_some(label)
    }

    /// The endpoint's scheme, its host with any unusual port, and its path.
    fn parts(&self) -> Option<(&str, &str, &str)> {
        let text = self.own_endpoint()?.trim_end_matches('/');
        let (scheme, rest) = text.split_once("://").unwrap_or(("https", text));
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        Some((scheme, authority.trim_end_matches(if scheme == "https" { ":443" } else { ":80" }), path))
    }

    /// The URL of the store itself, and the folder that an endpoint with the bucket in its path leads into.
    pub(crate) fn root_and_folder(&self) -> (String, String) {
        let Some((scheme, host, path)) = self.parts() else { return Default::default() };
        let bucket = format!("/{}/", self.bucket);
        let whole = format!("{path}{bucket}");
        let (gateway, folder) = whole.split_once(&bucket).unwrap_or_default();
        (format!("{scheme}://{}{gateway}", host.to_lowercase()), folder.to_owned())
    }

    /// The endpoint without the bucket's name, if its host begins with that. A Service is often named like its bucket.
    pub(crate) fn without_bucket_in_host(&self) -> Option<String> {
        let (scheme, host, _) = self.parts()?;
        let rest = host.strip_prefix(&self.bucket)?.strip_prefix('.')?;
        let is_service = rest.split(['.', ':']).nth(1).is_none_or(|it| it == "svc") || !rest.contains('.');
        (!is_service).then(|| format!("{scheme}://{rest}"))
    }

    /// Whether both name one bucket, however they spell its endpoint.
    pub fn is_same_bucket(&self, other: &Self) -> bool {
        self.bucket == other.bucket && self.root_and_folder().0 == other.root_and_folder().0
    }

    /// What the paths of a cluster's files begin with. It ends with a slash.
    pub fn folder(&self, namespace: &str, cluster: &str) -> String {
        match self.prefix.as_deref().unwrap_or_default().trim_matches('/') {
            "" => format!("{namespace}/{cluster}/"),
            prefix => format!("{prefix}/{namespace}/{cluster}/"),
        }
    }

    /// The key that a path has in the bucket.
    pub fn key(&self, path: &str) -> String {
        self.root_and_folder().1 + path
    }

    /// Where users find a file. It is a URL if only the store knows which part of that is the bucket.
    pub fn place(&self, path: &str) -> String {
        let (bucket, key) = (&self.bucket, self.key(path));
        match self.parts() {
            Some((scheme, host, gateway))
                if self.without_bucket_in_host().is_some() || (!gateway.is_empty() && key == path) =>
            {
                format!("{scheme}://{host}{gateway}/{bucket}/{path}")
            }
            _ => format!("s3://{bucket}/{key}"),
        }
    }
}
