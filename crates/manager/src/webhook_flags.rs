//! The flags of the webhook server.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::ensure;
use clap::Args;
use webhook::tls::TlsOptions;
use webhook::{Options, OwnCertificate, Service, Source};

use crate::bundle::{CERTIFICATE_DIR, WebhookNames, extension};
use crate::flags::go_duration;
use crate::mode::Mode;

/// The flags of the webhook server.
#[derive(Clone, Debug, Args)]
pub struct WebhookFlags {
    /// Port of the webhooks for conversion and admission; 0 disables them, and also the wait for conversions at the
    /// start and the migration of stored objects.
    #[arg(long = "webhook-port", env = "K0SMOTRON_WEBHOOK_PORT", default_value_t = 9443)]
    port: u16,
    /// IP address on which the webhooks are served; 0.0.0.0 means all addresses, also those of IPv6.
    #[arg(long = "webhook-host", env = "K0SMOTRON_WEBHOOK_HOST", default_value = "0.0.0.0")]
    host: IpAddr,
    /// self: make a certificate, keep it in a Secret, and add it to the CA bundles. files: use the one in
    /// --webhook-cert-dir, and leave the CA bundles to whoever has issued it.
    #[arg(long = "webhook-certs", env = "K0SMOTRON_WEBHOOK_CERTS", default_value = "self", value_parser = ["self", "files"])]
    certs: String,
    /// Directory with tls.crt and tls.key, for --webhook-certs=files. They are read again when they change.
    #[arg(long = "webhook-cert-dir", env = "K0SMOTRON_WEBHOOK_CERT_DIR", default_value = CERTIFICATE_DIR)]
    cert_dir: PathBuf,
    /// Lifetime of a certificate of --webhook-certs=self. It is renewed after two thirds.
    #[arg(long = "webhook-cert-lifetime", env = "K0SMOTRON_WEBHOOK_CERT_LIFETIME", default_value = "8760h", value_parser = lifetime)]
    cert_lifetime: Duration,
    /// Service through which the API server calls, in the namespace of the pod. Default: that of the bundle for
    /// --enable-controller.
    #[arg(long = "webhook-service", env = "K0SMOTRON_WEBHOOK_SERVICE")]
    service: Option<String>,
}

impl WebhookFlags {
    /// `None` if there is no server. Outside of a pod, which has no `namespace`, no Service could lead to it.
    pub fn options(&self, mode: Mode, namespace: Option<String>, tls: TlsOptions) -> Option<Options> {
        let names = WebhookNames::of(mode);
        let own = OwnCertificate {
            secret: names.secret,
            crds: mode.kinds().map(api::kinds::Kind::crd_name).collect(),
            configuration: Some(names.validating),
            lifetime: self.cert_lifetime,
        };
        self.with(Service { namespace: namespace?, name: names.service }, own, tls)
    }

    /// Like `options`, for the runtime extension.
    pub fn of_extension(&self, namespace: Option<String>, tls: TlsOptions) -> Option<Options> {
        let secret = extension::SECRET.to_owned();
        let own =
            OwnCertificate { secret, crds: Vec::new(), configuration: None, lifetime: self.cert_lifetime };
        self.with(Service { namespace: namespace?, name: extension::SERVICE.to_owned() }, own, tls)
    }

    fn with(&self, usual: Service, own: OwnCertificate, tls: TlsOptions) -> Option<Options> {
        let service = Service { name: self.service.clone().unwrap_or(usual.name), ..usual };
        let source =
            if self.certs == "files" { Source::Files(self.cert_dir.clone()) } else { Source::Own(own) };
        (self.port != 0).then(|| Options { address: (self.host, self.port).into(), tls, service, source })
    }
}

fn lifetime(text: &str) -> anyhow::Result<Duration> {
    let lifetime = go_duration(text)?;
    ensure!(lifetime >= Duration::from_secs(30), "must be at least 30s, so that there is time for a renewal");
    Ok(lifetime)
}
