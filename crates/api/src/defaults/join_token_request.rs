//! Effective values of JoinTokenRequest.

use std::time::Duration;

use crate::join_token_request::{JoinRole, JoinTokenRequestSpec};

impl JoinTokenRequestSpec {
    /// How long the token is valid; zero means for ever. `None` if `expiry` is not a duration.
    pub fn lifetime(&self) -> Option<Duration> {
        match self.expiry.as_deref() {
            // A controller's token leads to the key of the CA.
            None | Some("") if self.role == Some(JoinRole::Controller) => Some(Duration::from_hours(1)),
            None | Some("") => Some(Duration::from_hours(24)),
            Some(text) => crate::duration::parse(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lifetime(expiry: &str) -> Option<Duration> {
        let spec = JoinTokenRequestSpec { expiry: Some(expiry.to_owned()), ..Default::default() };
        spec.lifetime()
    }

    #[test]
    fn durations_are_read_as_manifests_write_them() {
        for (text, seconds) in [
            ("1h", 3600),
            ("1h30m", 5400),
            ("90m", 5400),
            ("1.5h", 5400),
            ("24h", 86400),
            ("1000ms", 1),
            ("1m0s", 60),
        ] {
            assert_eq!(lifetime(text), Some(Duration::from_secs(seconds)), "{text}");
        }
    }

    #[test]
    fn h_46_only_zero_means_for_ever() {
        for (role, hours) in [(None, 24), (Some(JoinRole::Worker), 24), (Some(JoinRole::Controller), 1)] {
            let spec = JoinTokenRequestSpec { role, ..Default::default() };
            assert_eq!(spec.lifetime(), Some(Duration::from_hours(hours)));
        }
        assert_eq!(lifetime(""), Some(Duration::from_hours(24)));
        for never in ["0", "0s", "0h0m"] {
            assert_eq!(lifetime(never), Some(Duration::ZERO), "{never}");
        }
    }

    #[test]
    fn an_expiry_that_is_not_a_duration_is_refused() {
        for bad in
            ["1h; id", "1d", "-1h", "h", "1", "1h ", "1 h", ".", "1h.", "1..5h", "1e9999h", "9999999999999h"]
        {
            assert_eq!(lifetime(bad), None, "{bad}");
        }
    }
}
