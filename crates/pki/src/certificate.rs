//! Certificates that are signed by a CA.

use std::net::IpAddr;

use jiff::{SignedDuration, Timestamp};
use rcgen::{
    CertificateParams, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyIdMethod, KeyUsagePurpose, SanType,
};
use x509_parser::extensions::ParsedExtension;

use crate::ca::parse_certificate;
use crate::{Ca, KeyKind, PemPair, PkiError, key, names, pem_blocks};

/// Certificates are valid from this long before they are signed, because the clocks of hosts may be some minutes late.
pub(crate) const BACKDATED: SignedDuration = SignedDuration::from_mins(5);

/// How many days a certificate is valid, the same as for certificates of k0s.
pub(crate) const VALID_DAYS: u32 = 365;

/// A subject alternative name: a host name or an address of a server.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum San {
    /// A host name. It may begin with `*.`.
    Dns(String),
    Ip(IpAddr),
}

impl San {
    /// An address if the text is one (an IPv6 address also in brackets), else a host name.
    pub fn new(host: &str) -> Self {
        let bare = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(host);
        bare.parse().map_or_else(|_| Self::Dns(host.to_owned()), Self::Ip)
    }
}

impl std::fmt::Display for San {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Dns(name) => f.write_str(name),
            Self::Ip(address) => address.fmt(f),
        }
    }
}

/// What a certificate may be used for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    /// As a client.
    Client,
    /// As a server.
    Server,
    /// As both. Members of etcd need that.
    ClientAndServer,
}

/// What a certificate contains.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateTemplate {
    /// The common name (CN). For Kubernetes it is the user.
    pub common_name: String,
    /// The organizations (O). For Kubernetes they are the groups.
    pub organizations: Vec<String>,
    /// All names and addresses of the server.
    pub sans: Vec<San>,
    /// Client, server or both.
    pub usage: Usage,
    /// How many days it is valid.
    pub days: u32,
    /// When it expires at the latest.
    pub not_after: Option<Timestamp>,
    /// The type of its key; `None`: that of [`Ca::issued_key_kind`].
    pub key: Option<KeyKind>,
}

impl Ca {
    /// Generates a key and signs a certificate for it.
    ///
    /// The certificate expires with the CA at the latest, because nobody would accept it after that.
    pub fn issue(&self, template: &CertificateTemplate, now: Timestamp) -> Result<PemPair, PkiError> {
        let Some(ca_key) = self.key() else {
            return Err(PkiError::SigningKeyMissing {
                subject: self.subject().to_owned(),
                desired: template.common_name.clone(),
            });
        };
        if self.not_after() <= now {
            return Err(PkiError::CaExpired {
                subject: self.subject().to_owned(),
                not_after: self.not_after(),
            });
        }
        let refused = |why| PkiError::crypto("sign a certificate", why);
        let issuer = Issuer::new(self.issuer_params()?, ca_key);
        let params =
            params(template, now, self.not_after().min(template.not_after.unwrap_or(Timestamp::MAX)))?;
        let (pair, pem) = key::generate(template.key.unwrap_or(self.issued_key_kind()))?;
        let draft = params.signed_by(&pair, &issuer).map_err(refused)?;
        let subject = names::subject(&template.organizations, &template.common_name);
        let der = names::with_names(draft.der(), &self.subject_der()?, &subject, ca_key)?;
        Ok(PemPair { certificate: pem_blocks::encode_certificate(&der), key: pem })
    }

    /// What a certificate contains about its issuer besides the name: the key identifier from the certificate of the
    /// CA.
    fn issuer_params(&self) -> Result<CertificateParams, PkiError> {
        let ca = parse_certificate("CA certificate", self.certificate_der())?;
        let mut params = CertificateParams::default();
        let own = ca.iter_extensions().find_map(|extension| match extension.parsed_extension() {
            ParsedExtension::SubjectKeyIdentifier(id) => Some(id.0.to_vec()),
            _ => None,
        });
        if let Some(id) = own {
            params.key_identifier_method = KeyIdMethod::PreSpecified(id);
        }
        Ok(params)
    }

    fn subject_der(&self) -> Result<Vec<u8>, PkiError> {
        let ca = parse_certificate("CA certificate", self.certificate_der())?;
        Ok(ca.subject().as_raw().to_vec())
    }
}

pub(crate) fn params(
    template: &CertificateTemplate,
    now: Timestamp,
    latest: Timestamp,
) -> Result<CertificateParams, PkiError> {
    let mut params = CertificateParams::default();
    params.subject_alt_names = template.sans.iter().map(san).collect::<Result<_, _>>()?;
    params.not_before = moment(now.saturating_sub(BACKDATED).unwrap_or(Timestamp::MIN));
    let lifetime = SignedDuration::from_hours(i64::from(template.days) * 24);
    params.not_after = moment(now.saturating_add(lifetime).unwrap_or(Timestamp::MAX).min(latest));
    params.is_ca = IsCa::ExplicitNoCa;
    params.use_authority_key_identifier_extension = true;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature, KeyUsagePurpose::KeyEncipherment];
    params.extended_key_usages = match template.usage {
        Usage::Client => vec![ExtendedKeyUsagePurpose::ClientAuth],
        Usage::Server => vec![ExtendedKeyUsagePurpose::ServerAuth],
        Usage::ClientAndServer => {
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth]
        }
    };
    Ok(params)
}

fn san(san: &San) -> Result<SanType, PkiError> {
    match san {
        San::Ip(address) => Ok(SanType::IpAddress(*address)),
        San::Dns(name) => name
            .as_str()
            .try_into()
            .map(SanType::DnsName)
            .map_err(|_| PkiError::BadName { name: name.clone(), place: "a host name" }),
    }
}

/// A time in the type of the library, to the second.
pub(crate) fn moment(at: Timestamp) -> time::OffsetDateTime {
    // Both types support the years 1 to 9999. The default is never used, and such a certificate would have expired.
    time::OffsetDateTime::from_unix_timestamp(at.as_second()).unwrap_or(time::OffsetDateTime::UNIX_EPOCH)
}
