//! Why a request failed. Errors of stores and of the client may quote the signed URL, so only codes are passed on.

use snapshot_format::{Cause, Failure};

/// The content of an XML element, if it is a single word.
fn word<'a>(body: &'a str, element: &str) -> Option<&'a str> {
    let (word, _) = body.split_once(&format!("<{element}>"))?.1.split_once("</")?;
    ((1..50).contains(&word.len()) && word.chars().all(|it| it.is_ascii_alphanumeric() || it == '-'))
        .then_some(word)
}

pub fn of_answer(request: &str, status: u16, body: &str) -> Failure {
    let code = word(body, "Code").unwrap_or("without an S3 error");
    let region = word(body, "Region").filter(|_| code.starts_with("Authorization"));
    let region = region.map_or_default(|it| format!(", and expects the region {it}"));
    let is_untimely = ["has expired", "not valid yet", "not yet valid"].iter().any(|it| body.contains(it));
    let (cause, what) = match (status, code) {
        (_, "NoSuchBucket") => (Cause::BucketMissing, "the bucket does not exist"),
        (_, "NoSuchKey") => (Cause::FileMissing, "the file is not in the bucket"),
        (_, "InvalidObjectState") => (Cause::Archived, "the file is in an archive storage class"),
        (_, "ExpiredToken" | "InvalidToken" | "InvalidTokenId" | "TokenRefreshRequired") => {
            (Cause::SessionEnded, "the session token is missing, wrong or expired")
        }
        (401, _) | (_, "InvalidAccessKeyId" | "SignatureDoesNotMatch") => {
            (Cause::WrongCredentials, "the store does not accept the credentials")
        }
        (412, _) => (Cause::FileExists, "the file is in the bucket already"),
        (413, _) | (_, "EntityTooLarge") => {
            (Cause::TooLarge, "the file is too large for the store or its proxy")
        }
        _ if status == 507 || code.contains("Quota") => (Cause::BucketFull, "the bucket is full"),
        _ if is_untimely || code == "RequestTimeTooSkewed" => {
            (Cause::Expired, "the signature is not valid at this time")
        }
        (403, _) => (Cause::AccessDenied, "access is denied"),
        (500, _) => (Cause::StoreFailed, "the store reports an error"),
        (408 | 429 | 502.., _)
        | (_, "RequestTimeout" | "ConditionalRequestConflict" | "OperationAborted") => {
            (Cause::StoreUnavailable, "the store is busy or down")
        }
        (400, _) if body.contains("Content-MD5") => {
            (Cause::InvalidStore, "buckets with a default retention of Object Lock are not supported")
        }
        _ => (Cause::InvalidStore, "the store rejects the request"),
    };
    Failure::new(cause, format!("the {request} failed: {what}{region} (HTTP {status} {code})"))
}

pub fn of_proxy(request: &str, status: u16) -> Failure {
    let (cause, what) = match status {
        401 | 407 => (Cause::ProxyRefused, "wants another user or password"),
        500.. => (Cause::StoreUnavailable, "cannot reach the store"),
        _ => (Cause::ProxyRefused, "refuses"),
    };
    Failure::new(cause, format!("the {request} failed: the proxy {what} (HTTP {status})"))
}

pub fn of_connection(request: &str, error: &ureq::Error) -> Failure {
    if let ureq::Error::ConnectProxyFailed(why) = error
        && let Some(status) = why.split([' ', '/']).find_map(|word| word.parse().ok())
    {
        return of_proxy(request, status);
    }
    let tls = match error {
        ureq::Error::Rustls(error) => Some(error),
        ureq::Error::Io(error) => error.get_ref().and_then(|inner| inner.downcast_ref()),
        _ => None,
    };
    let (cause, what) = match (tls, error) {
        (Some(rustls::Error::InvalidCertificate(why)), _) => {
            let why = match why.to_string() {
                why if why.contains("CaUsedAsEndEntity") => "it is self-signed, and not in ca.crt".to_owned(),
                why if why.contains("UnsupportedCertVersion") => "it has no subjectAltName".to_owned(),
                why => why,
            };
            (Cause::UntrustedCertificate, format!("the store's certificate is not trusted ({why})"))
        }
        (Some(why), _) => {
            (Cause::InvalidStore, format!("no TLS connection to the store is possible ({why})"))
        }
        (_, ureq::Error::Io(why)) => (Cause::StoreUnavailable, why.to_string()),
        (_, ureq::Error::Timeout(_) | ureq::Error::HostNotFound | ureq::Error::ConnectionFailed) => {
            (Cause::StoreUnavailable, error.to_string())
        }
        _ => (Cause::StoreUnavailable, "the store gave no valid HTTP response".to_owned()),
    };
    Failure::new(cause, format!("the {request} failed: {what}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn object_lock_is_named() {
        let body = "<Code>InvalidRequest</Code><Message>Content-MD5 HTTP header is required</Message>";
        assert!(of_answer("upload", 400, body).detail.contains("Object Lock"));
    }

    #[test]
    fn the_expected_region_is_named() {
        let body = "<Code>AuthorizationQueryParametersError</Code><Region>eu-west-1</Region>";
        assert!(of_answer("upload", 400, body).detail.contains("expects the region eu-west-1"));
    }

    #[test]
    fn an_answer_gives_its_cause_and_none_of_its_text() {
        for (status, code, cause) in [
            (403, "QuotaExceeded", Cause::BucketFull),
            (400, "XMinioAdminBucketQuotaExceeded", Cause::BucketFull),
            (507, "XMinioStorageFull", Cause::BucketFull),
            (301, "PermanentRedirect", Cause::InvalidStore),
            (400, "AuthorizationQueryParametersError", Cause::InvalidStore),
            (503, "SlowDown", Cause::StoreUnavailable),
            (403, "RequestTimeTooSkewed", Cause::Expired),
            (403, "InvalidObjectState", Cause::Archived),
            (409, "ConditionalRequestConflict", Cause::StoreUnavailable),
            (400, "ExpiredToken", Cause::SessionEnded),
            (413, "", Cause::TooLarge),
            (404, "/file?X-Amz-Signature=1", Cause::InvalidStore),
        ] {
            let failure =
                of_answer("upload", status, &format!("<Code>{code}</Code><Url>X-Amz-Signature=1</Url>"));
            assert_eq!(failure.cause, cause, "{code}");
            assert!(!failure.to_string().contains("X-Amz"), "{failure}");
        }
    }
}
