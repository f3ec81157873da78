//! The request `AssumeRoleWithWebIdentity` and its answer, which are the same for AWS and MinIO.

use std::ops::RangeInclusive;

use jiff::Timestamp;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use crate::store::Credentials;
use crate::{Cause, Failure, Hidden};

/// The limits of AWS.
const MINUTES: RangeInclusive<u32> = 15..=720;
/// A role of AWS refuses a longer session, unless its owner has allowed one.
const DEFAULT_MINUTES: u32 = 60;
const LONGEST_ARN: usize = 2048;
/// No signature of a token is so short, so a message that quotes a token loses it.
const LONGEST_WORD: usize = 80;

/// The role that the Secret of a store names in place of keys.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Role {
    arn: String,
    minutes: u32,
}

impl Role {
    pub(crate) fn new(arn: &Hidden, minutes: Option<&Hidden>) -> Result<Self, Failure> {
        let invalid = |detail: &str| Failure::new(Cause::InvalidSetting, detail);
        let arn = arn.expose();
        if !arn.starts_with("arn:") || arn.len() > LONGEST_ARN || !arn.chars().all(|it| it.is_ascii_graphic())
        {
            return Err(invalid("the key AWS_ROLE_ARN must be like arn:aws:iam::123456789012:role/backups"));
        }
        let minutes = minutes.map_or(Some(DEFAULT_MINUTES), |text| text.expose().parse().ok());
        let minutes = minutes.filter(|it| MINUTES.contains(it));
        let minutes =
            minutes.ok_or_else(|| invalid("the key sessionMinutes must be a number from 15 to 720"))?;
        Ok(Self { arn: arn.to_owned(), minutes })
    }

    /// The name of the role.
    pub fn arn(&self) -> &str {
        &self.arn
    }

    /// The form that asks for a session. The store's audit log shows the namespace in the name of the session.
    pub fn request(&self, namespace: &str, token: &Hidden) -> Hidden {
        let [arn, token] = [&*self.arn, token.expose()].map(|it| utf8_percent_encode(it, NON_ALPHANUMERIC));
        Hidden::new(format!(
            "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={arn}&RoleSessionName=k0smotron-{namespace:.54}\
             &DurationSeconds={}&WebIdentityToken={token}",
            self.minutes * 60
        ))
    }
}

/// The temporary credentials of a role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Session {
    pub(crate) credentials: Credentials,
    ends: Timestamp,
}

/// An answer of an STS that has no session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoSession {
    /// The status, the code and the message, in one short line without tokens.
    pub detail: String,
    /// A repetition of the request may succeed soon.
    pub may_pass: bool,
}

impl Session {
    /// Reads the answer of an STS.
    pub fn parse(status: u16, body: &[u8]) -> Result<Self, NoSession> {
        let body = Hidden::new(String::from_utf8_lossy(body));
        let session = element(body.expose(), "Credentials").filter(|_| status == 200).and_then(Self::of_xml);
        session.ok_or_else(|| NoSession::of_answer(status, body.expose()))
    }

    fn of_xml(xml: &str) -> Option<Self> {
        let value = |name| {
            let text = Hidden::new(unescaped(element(xml, name)?.trim()));
            let is_word = !text.expose().is_empty() && text.expose().chars().all(|it| it.is_ascii_graphic());
            is_word.then_some(text)
        };
        let credentials = Credentials {
            access_key: value("AccessKeyId")?,
            secret_key: value("SecretAccessKey")?,
            session_token: Some(value("SessionToken")?),
        };
        Some(Self { credentials, ends: value("Expiration")?.expose().parse().ok()? })
    }

    /// When the credentials expire, and every URL that they have signed.
    pub fn ends(&self) -> Timestamp {
        self.ends
    }
}

impl NoSession {
    /// Whether the request is sent again. AWS now and then refuses a valid token, because it has failed to fetch the keys
    /// of the issuer.
    pub fn is_repeated(&self) -> bool {
        self.may_pass || self.detail.starts_with("HTTP 400 InvalidIdentityToken")
    }

    fn of_answer(status: u16, body: &str) -> Self {
        let text = |name| {
            let text = unescaped(element(body, name)?);
            let words = text.split(|it: char| !it.is_ascii_graphic());
            let words: Vec<_> = words.filter(|it| (1..=LONGEST_WORD).contains(&it.len())).collect();
            Some(format!("{:.200}", words.join(" ")))
        };
        let code = text("Code").unwrap_or_else(|| "without a session or an STS error".to_owned());
        let message = text("Message").map_or_default(|it| format!(": {it}"));
        Self {
            may_pass: matches!(status, 408 | 429 | 500..)
                || matches!(&*code, "IDPCommunicationError" | "Throttling" | "RequestLimitExceeded"),
            detail: format!("HTTP {status} {code}{message}"),
        }
    }
}

/// The content of the first element of this name. None of those that matter has attributes.
fn element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    Some(xml.split_once(&format!("<{name}>"))?.1.split_once(&format!("</{name}>"))?.0)
}

/// The entities of XML, and the two numeric ones that Go writes for quotes.
fn unescaped(text: &str) -> String {
    let entities = [
        ("&lt;", "<"),
        ("&gt;", ">"),
        ("&quot;", "\""),
        ("&#34;", "\""),
        ("&apos;", "'"),
        ("&#39;", "'"),
        ("&amp;", "&"),
    ];
    entities.into_iter().fold(text.to_owned(), |text, (entity, letter)| text.replace(entity, letter))
}

#[cfg(test)]
mod tests;
