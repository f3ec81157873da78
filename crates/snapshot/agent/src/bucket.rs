//! Requests to signed URLs.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use snapshot_format::task::Stored;
use snapshot_format::{Cause, Failure, Hidden};
use ureq::http::{Response, StatusCode};
use ureq::unversioned::resolver::DefaultResolver;
use ureq::{Agent, Body, Proxy};

use crate::disk::{self, At as _};
use crate::retry::retry;
use crate::route::Route;
use crate::{Result, archive, refusal};

const TIME_TO_CONNECT: Duration = Duration::from_secs(20);
/// A store may take a while to commit a large file.
const LONGEST_SILENCE: Duration = Duration::from_mins(2);
/// The code of an error is near its beginning.
const LONGEST_ERROR: u64 = 4096;
/// The failures after which a request is repeated.
const STORE: &[Cause] = &[Cause::StoreUnavailable, Cause::StoreFailed];

pub struct Bucket(Agent);

impl Bucket {
    /// Trusts the public CAs and these. Without a proxy, the variables apply that admission may have added to the pod.
    pub fn new(ca: Option<&str>, proxy: Option<&Hidden>) -> Result<Self> {
        let roots: Vec<_> =
            CertificateDer::pem_slice_iter(ca.unwrap_or_default().as_bytes()).flatten().collect();
        if ca.is_some() && roots.is_empty() {
            return Err(Failure::new(Cause::UntrustedCertificate, "ca.crt has no certificate in PEM format"));
        }
        let verifier = pki::server_verifier(roots, rustls_native_certs::load_native_certs().certs);
        let tls = rustls::ClientConfig::builder_with_provider(Arc::new(
            rustls::crypto::aws_lc_rs::default_provider(),
        ))
        .with_safe_default_protocol_versions()
        .map_err(|error| Failure::new(Cause::Unexpected, error.to_string()))?;
        let tls = tls.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth();
        let proxy = proxy.map(|url| Proxy::new(url.expose())).transpose();
        let proxy = proxy.map_err(|_| Failure::new(Cause::ProxyRefused, "the proxy's URL is malformed"))?;
        let config = Agent::config_builder()
            .proxy(proxy.or_else(Proxy::try_from_env))
            .http_status_as_error(false)
            // A signature holds for one host.
            .max_redirects(0)
            .user_agent(concat!("k0smotron/", env!("CARGO_PKG_VERSION")))
            .timeout_connect(Some(TIME_TO_CONNECT))
            .timeout_await_100(Some(TIME_TO_CONNECT))
            .timeout_per_read(Some(LONGEST_SILENCE))
            .timeout_per_write(Some(LONGEST_SILENCE));
        Ok(Self(Agent::with_parts(config.build(), Route(Arc::new(tls)), DefaultResolver::default())))
    }

    /// One request, so that an interrupted upload leaves nothing in the bucket.
    pub fn upload(&self, file: &Path, url: &Hidden) -> Result<()> {
        disk::check_limit(disk::size(file)?)?;
        eprintln!("uploading");
        let send = || -> Result<_> {
            // Otherwise a store that refuses would close the connection while we write, and its reason would be lost.
            let mut request = self.0.put(url.expose()).header("expect", "100-continue");
            if is_conditional(url) {
                request = request.header("if-none-match", "*");
            }
            Ok(request.send(File::open(file).at(file)?))
        };
        let mut attempts = 0;
        retry(STORE, || {
            attempts += 1;
            let answer = match send()? {
                // An earlier attempt may have lost only its answer. Reading the file back will tell.
                Ok(answer) if answer.status() == StatusCode::PRECONDITION_FAILED && attempts > 1 => {
                    return Ok(());
                }
                answer => answer,
            };
            self.accepted("upload", answer).map(drop)
        })
    }

    /// Narrows down a failed upload by reading a file that does not exist. Some stores deny access to a bucket that is
    /// missing, and report an internal error for one that is full.
    pub fn explain(&self, failure: Failure, probe: &Hidden) -> Failure {
        let (cause, guess) = match failure.cause {
            Cause::AccessDenied => {
                (Cause::AccessDenied, "read-only for these credentials, or over its quota")
            }
            Cause::StoreFailed => (Cause::BucketFull, "probably full"),
            _ => return failure,
        };
        match self.accepted("upload", self.0.get(probe.expose()).call()) {
            Err(found) if found.cause == Cause::BucketMissing => found,
            Err(found) if found.cause == Cause::FileMissing => Failure::new(
                cause,
                format!("{}, but reading works, so the bucket is {guess}", failure.detail),
            ),
            _ => failure,
        }
    }

    /// Downloads and decrypts.
    pub fn download(&self, file: &Stored, to: &Path) -> Result<()> {
        eprintln!("downloading");
        retry(STORE, || {
            archive::decrypt(
                self.accepted("download", self.0.get(file.get.expose()).call())?.into_reader(),
                file,
                to,
            )
        })
    }

    pub fn delete(&self, url: &Hidden) -> Result<()> {
        match retry(STORE, || self.accepted("deletion", self.0.delete(url.expose()).call()).map(drop)) {
            Err(failure) if failure.cause == Cause::FileMissing => Ok(()),
            result => result,
        }
    }

    fn accepted(
        &self,
        request: &str,
        answer: std::result::Result<Response<Body>, ureq::Error>,
    ) -> Result<Body> {
        let proxy = self.0.config().proxy();
        let request =
            &proxy.map_or_else(|| request.to_owned(), |it| format!("{request} with the proxy {}", it.host()));
        let (head, body) = answer.map_err(|error| refusal::of_connection(request, &error))?.into_parts();
        if head.status.is_success() {
            return Ok(body);
        }
        let mut text = Vec::new();
        // The status alone says enough if the body breaks off.
        let _ = body.into_reader().take(LONGEST_ERROR).read_to_end(&mut text);
        let (status, text) = (head.status.as_u16(), String::from_utf8_lossy(&text));
        if proxy.is_some() && matches!(status, 403 | 407) && !text.contains("<Code>") {
            return Err(refusal::of_proxy(request, status));
        }
        Err(refusal::of_answer(request, status, &text))
    }
}

/// Whether the URL is valid only with `If-None-Match`.
fn is_conditional(url: &Hidden) -> bool {
    url.expose().split('&').any(|it| it.starts_with("X-Amz-SignedHeaders=") && it.contains("if-none-match"))
}
