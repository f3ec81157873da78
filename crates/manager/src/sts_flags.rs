//! The flags for stores whose Secret names a role.

use anyhow::{Context as _, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use reconcile::connection::Proxies;
use snapshot_client::Sts;

/// The security token service.
#[derive(Clone, Debug, Args)]
#[allow(clippy::struct_field_names)] // they are the names of the flags
pub(crate) struct StsFlags {
    /// URL of the STS for stores whose Secret has AWS_ROLE_ARN, such as https://sts.eu-west-1.amazonaws.com or that of
    /// MinIO. Without it, no token is requested and no STS is contacted.
    #[arg(long, env = "K0SMOTRON_STS_URL", default_value = "")]
    sts_url: String,
    /// The only audience of the tokens for that STS. One that the API server accepts is refused.
    #[arg(long, env = "K0SMOTRON_STS_AUDIENCE", default_value = "sts.amazonaws.com", value_parser = NonEmptyStringValueParser::new())]
    sts_audience: String,
    /// CAs of that STS, or its own certificate, as PEM in base64. Default: the public CAs.
    #[arg(long, env = "K0SMOTRON_STS_CA", default_value = "")]
    sts_ca: String,
}

impl StsFlags {
    pub(crate) fn sts(&self) -> anyhow::Result<Option<Sts>> {
        const URL: &str =
            "--sts-url must be like https://sts.eu-west-1.amazonaws.com, without a password or a query";
        let url = self.sts_url.trim();
        if url.is_empty() {
            return Ok(None);
        }
        ensure!(
            (url.starts_with("https://") || url.starts_with("http://")) && !url.contains(['@', '?']),
            URL
        );
        let ca = BASE64_STANDARD.decode(self.sts_ca.split_whitespace().collect::<String>());
        let ca = Some(ca.context("--sts-ca must be PEM in base64")?).filter(|it| !it.is_empty());
        let sts = Sts::new(
            url.parse().context(URL)?,
            &self.sts_audience,
            ca.as_deref(),
            &Proxies::from_environment(),
        );
        sts.map(Some).context("cannot use the STS of --sts-url and --sts-ca")
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use crate::flags::CommandLine;

    #[tokio::test]
    async fn s_14_there_is_an_sts_only_with_a_valid_url() {
        let has_sts = |flags: &str| {
            let line =
                CommandLine::try_parse_from(std::iter::once("manager").chain(flags.split_whitespace()))?;
            line.flags.sts.sts().map(|it| it.is_some())
        };
        assert!(!has_sts("--sts-url= --sts-ca=").unwrap());
        assert!(has_sts("--sts-url=http://127.0.0.1:9000").unwrap());
        for (flags, named) in [
            ("--sts-url=127.0.0.1:9000", "--sts-url"),
            ("--sts-url=https://user:hunter2@127.0.0.1", "--sts-url"),
            ("--sts-url=https://", "--sts-url"),
            ("--sts-url=https://127.0.0.1 --sts-ca=-----BEGIN", "--sts-ca"),
            ("--sts-url=https://127.0.0.1 --sts-ca=AAAA", "no certificate"),
            ("--sts-audience=", "--sts-audience"),
        ] {
            let error = format!("{:#}", has_sts(flags).unwrap_err());
            assert!(error.contains(named) && !error.contains("hunter2"), "{flags}: {error}");
        }
    }
}
