//! Client certificates of X.509 version 1, as MicroK8s and `openssl x509 -req` issue them.
//!
//! API servers accept them. rustls parses its own certificate only to compare it with the key, and fails on that version.
//! It leaves the comparison to the server if the key does not tell its public half. The client library takes no TLS
//! settings, so the provider of the process is the only place to arrange that.

mod pinned;

use std::cell::Cell;
use std::sync::Arc;

use http::{HeaderValue, Request, Response};
use kube::Config;
use kube::client::{Body, ClientBuilder, DynBody};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::crypto::{CryptoProvider, KeyProvider};
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::{Signer, SigningKey};
use rustls::{SignatureAlgorithm, SignatureScheme};
use secrecy::ExposeSecret as _;
use tower::util::BoxService;
use tower::{BoxError, ServiceExt as _};

use super::token_file::TokenFile;

type Service = BoxService<Request<Body>, Response<Box<DynBody>>, BoxError>;
type Builder = ClientBuilder<Service>;

thread_local! {
    /// Set while a client with such a certificate is built. All other keys are still compared.
    static IS_VERSION_1: Cell<bool> = const { Cell::new(false) };
}

/// Installs the TLS provider of this process, unless it has one.
pub fn install_crypto() {
    let _ = CryptoProvider { key_provider: &Keys, ..default_provider() }.install_default();
}

/// A client for these settings, to which layers can be added.
pub fn builder(mut config: Config) -> kube::Result<Builder> {
    let Some(token) = TokenFile::take(&mut config.auth_info) else {
        // The client library would panic.
        if config
            .auth_info
            .token
            .as_ref()
            .is_some_and(|it| HeaderValue::from_str(it.expose_secret()).is_err())
        {
            let cause = "the token contains a line break or another control character; remove that character";
            return Err(kube::Error::Service(cause.into()));
        }
        return with_any_version(config);
    };
    Ok(with_any_version(config)?.with_layer(&tower::layer::layer_fn(|service: Service| {
        let mut token = token.clone();
        service.map_request(move |request| token.authorize(request)).boxed()
    })))
}

fn with_any_version(config: Config) -> kube::Result<Builder> {
    install_crypto();
    match pinned::builder(config.clone()) {
        Err(error) if error.to_string().contains("UnsupportedCertVersion") => {
            IS_VERSION_1.set(true);
            let builder = pinned::builder(config);
            IS_VERSION_1.set(false);
            builder
        }
        other => other,
    }
}

#[derive(Debug)]
struct Keys;

impl KeyProvider for Keys {
    fn load_private_key(&self, der: PrivateKeyDer<'static>) -> Result<Arc<dyn SigningKey>, rustls::Error> {
        let key = default_provider().key_provider.load_private_key(der)?;
        Ok(if IS_VERSION_1.get() { Arc::new(OnlySigns(key)) } else { key })
    }
}

#[derive(Debug)]
struct OnlySigns(Arc<dyn SigningKey>);

impl SigningKey for OnlySigns {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        self.0.choose_scheme(offered)
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        self.0.algorithm()
    }
}
