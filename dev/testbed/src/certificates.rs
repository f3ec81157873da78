//! The certificates of the test bed. Their keys are elliptic, because these are generated quickly.

use std::net::IpAddr;
use std::path::Path;

use anyhow::{Context, Result, bail};
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DistinguishedName, DnType, ExtendedKeyUsagePurpose,
    IsCa, KeyPair, KeyUsagePurpose, SanType,
};

/// A certificate and its key, both as PEM.
#[derive(Clone, Debug)]
pub struct Pair {
    pub certificate: String,
    pub key: String,
}

impl Pair {
    /// Writes `<dir>/<name>.crt` and `<dir>/<name>.key`.
    pub fn write(&self, dir: &Path, name: &str) -> Result<()> {
        std::fs::create_dir_all(dir).with_context(|| dir.display().to_string())?;
        write_private(&dir.join(format!("{name}.crt")), &self.certificate)?;
        write_private(&dir.join(format!("{name}.key")), &self.key)
    }

    /// Reads what [`Pair::write`] wrote.
    pub fn read(dir: &Path, name: &str) -> Result<Self> {
        let read = |end: &str| {
            let path = dir.join(format!("{name}.{end}"));
            std::fs::read_to_string(&path).with_context(|| path.display().to_string())
        };
        Ok(Self { certificate: read("crt")?, key: read("key")? })
    }
}

/// Writes a file that only its owner can read.
pub fn write_private(path: &Path, text: &str) -> Result<()> {
    use std::io::Write as _;
    // Another test may be reading the file.
    let folder = path.parent().context("no folder")?;
    let mut file = tempfile::NamedTempFile::new_in(folder).with_context(|| path.display().to_string())?;
    file.write_all(text.as_bytes())?;
    Ok(file.persist(path).map(drop)?)
}

/// Writes `tls.crt` and `tls.key` as tutorials do, which marks the certificate as a CA. `names` are like `DNS:a,IP:::1`.
pub fn self_signed(dir: &Path, names: &str) -> Result<Pair> {
    let arguments = format!(
        "req -x509 -newkey rsa:2048 -nodes -subj /CN=server -addext subjectAltName={names} -keyout tls.key -out tls.crt"
    );
    crate::run::output(std::process::Command::new("openssl").args(arguments.split(' ')).current_dir(dir))?;
    Pair::read(dir, "tls")
}

/// A key pair for signing service account tokens. The public key takes the place of the certificate.
pub fn service_account() -> Result<Pair> {
    let key = KeyPair::generate()?;
    Ok(Pair { certificate: key.public_key_pem(), key: key.serialize_pem() })
}

/// A CA of the test bed.
#[derive(Debug)]
pub struct Ca {
    issuer: CertifiedIssuer<'static, KeyPair>,
}

impl Ca {
    /// A new CA of this name.
    pub fn new(name: &str) -> Result<Self> {
        Self::with_key(name, KeyPair::generate()?)
    }

    fn with_key(name: &str, key: KeyPair) -> Result<Self> {
        let mut params = params(name, &[])?;
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        Ok(Self { issuer: CertifiedIssuer::self_signed(params, key)? })
    }

    /// Reads the key of a CA that was written before, and makes a new certificate for it. With the same key and name
    /// it verifies everything that was signed before.
    pub fn read(dir: &Path, name: &str) -> Result<Self> {
        Self::with_key(name, KeyPair::from_pem(&Pair::read(dir, "ca")?.key)?)
    }

    pub fn certificate(&self) -> String {
        self.issuer.pem()
    }

    pub fn pair(&self) -> Pair {
        Pair { certificate: self.issuer.pem(), key: self.issuer.key().serialize_pem() }
    }

    /// A server certificate for these names and addresses. It is valid for clients, too, because etcd needs both.
    pub fn server(&self, name: &str, hosts: &[&str]) -> Result<Pair> {
        let mut params = params(name, &[])?;
        params.subject_alt_names = hosts.iter().map(|host| subject_alt_name(host)).collect::<Result<_>>()?;
        self.sign(params, vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth])
    }

    /// A client certificate. Kubernetes takes the user from the common name and the groups from the organisations.
    pub fn client(&self, user: &str, groups: &[&str]) -> Result<Pair> {
        self.sign(params(user, groups)?, vec![ExtendedKeyUsagePurpose::ClientAuth])
    }

    fn sign(&self, mut params: CertificateParams, usages: Vec<ExtendedKeyUsagePurpose>) -> Result<Pair> {
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature, KeyUsagePurpose::KeyEncipherment];
        params.extended_key_usages = usages;
        params.use_authority_key_identifier_extension = true;
        let key = KeyPair::generate()?;
        let certificate = params.signed_by(&key, &self.issuer)?;
        Ok(Pair { certificate: certificate.pem(), key: key.serialize_pem() })
    }
}

fn params(user: &str, groups: &[&str]) -> Result<CertificateParams> {
    let mut name = DistinguishedName::new();
    name.push(DnType::CommonName, user);
    // rcgen keeps one value for each type of attribute. So the second organisation uses the same attribute by its
    // number, which rcgen treats as another type.
    let kinds = [DnType::OrganizationName, DnType::CustomDnType(vec![2, 5, 4, 10])];
    if groups.len() > kinds.len() {
        bail!(
            "user {user:?} has {} groups; certificates of the test bed have at most {}",
            groups.len(),
            kinds.len()
        );
    }
    for (group, kind) in groups.iter().zip(kinds) {
        name.push(kind, *group);
    }
    // The default validity of rcgen (1975 to 4096) is right for tests, which must not fail because time has passed.
    let mut params = CertificateParams::default();
    params.distinguished_name = name;
    Ok(params)
}

fn subject_alt_name(host: &str) -> Result<SanType> {
    Ok(match host.parse::<IpAddr>() {
        Ok(address) => SanType::IpAddress(address),
        Err(_) => SanType::DnsName(host.try_into().with_context(|| format!("DNS name {host:?}"))?),
    })
}
