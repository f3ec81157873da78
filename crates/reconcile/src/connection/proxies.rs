//! The proxy variables, with the meaning that they have for kubectl and other Go programs.
//!
//! The matcher of hyper-util would choose other routes: it knows neither ports nor `*.corp.example`, and takes
//! `.corp.example` to cover that name itself.

use std::net::IpAddr;

use anyhow::{Context as _, bail, ensure};
use http::Uri;

/// `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. It has no `Debug`, because a URL may contain a password.
#[derive(Clone, Default)]
pub struct Proxies {
    https: Option<String>,
    http: Option<String>,
    exempt: String,
}

impl Proxies {
    /// The proxies of this process.
    pub fn from_environment() -> Self {
        Self::from_variables(|name| std::env::var(name).ok())
    }

    /// A variable in lower case counts if the one in upper case is missing or empty.
    pub fn from_variables(get: impl Fn(&str) -> Option<String>) -> Self {
        let set = |name: &str| get(name).filter(|value| !value.trim().is_empty());
        let either = |name: &str| set(name).or_else(|| set(&name.to_lowercase()));
        let exempt = either("NO_PROXY").unwrap_or_default().to_lowercase();
        Self { https: either("HTTPS_PROXY"), http: either("HTTP_PROXY"), exempt }
    }

    /// The proxy for servers with TLS that are not exempt.
    pub fn https(&self) -> anyhow::Result<Option<Uri>> {
        self.https.as_deref().map(url).transpose().context("HTTPS_PROXY")
    }

    /// The proxy that leads to this server, if any.
    pub fn to(&self, server: &Uri) -> anyhow::Result<Option<Uri>> {
        let host = host(server);
        let is_loopback = host == "localhost" || ip(&host).is_some_and(|it| it.is_loopback());
        if is_loopback || self.exempts(server) {
            Ok(None)
        } else if is_plain(server) {
            self.http.as_deref().map(url).transpose().context("HTTP_PROXY")
        } else {
            self.https()
        }
    }

    /// Whether `NO_PROXY` covers this URL.
    pub(crate) fn exempts(&self, url: &Uri) -> bool {
        let (host, port) = (host(url), url.port_u16().unwrap_or(if is_plain(url) { 80 } else { 443 }));
        self.exempt.split(',').any(|entry| covers(entry.trim(), &host, port))
    }
}

fn is_plain(url: &Uri) -> bool {
    url.scheme_str() == Some("http")
}

fn host(url: &Uri) -> String {
    url.host().unwrap_or_default().trim_matches(['[', ']']).to_lowercase()
}

/// The URL of a proxy as the client needs it. Errors do not quote it.
pub(super) fn url(text: &str) -> anyhow::Result<Uri> {
    const INVALID: &str = "it is not a URL; write it like http://proxy.example:3128";
    let text = text.trim();
    let (scheme, rest) = text.split_once("://").unwrap_or(("http", text));
    let (scheme, usual_port) = match scheme.to_lowercase().as_str() {
        "http" => ("http", 80),
        "https" => ("https", 443),
        "socks5" | "socks5h" => ("socks5", 1080),
        _ => bail!("its scheme must be http, https or socks5"),
    };
    // The client ends the credentials at the first `@`, Go at the last.
    let (user, address) = match rest.rsplit_once('@') {
        Some((user, address)) => (user.replace('@', "%40").replace('/', "%2F") + "@", address),
        None => (String::new(), rest),
    };
    ensure!(
        scheme != "socks5" || user.is_empty(),
        "a SOCKS5 proxy with a password is not supported; use one without, or an HTTP proxy"
    );
    let address: Uri = format!("{scheme}://{address}").parse().ok().context(INVALID)?;
    let (host, port) = (address.host().context(INVALID)?, address.port_u16());
    ensure!(port.is_some() || address.authority().is_some_and(|it| it.as_str() == host), INVALID);
    format!("{scheme}://{user}{host}:{}", port.unwrap_or(usual_port)).parse().ok().context(INVALID)
}

/// Whether an entry of `NO_PROXY` means this server. A malformed one means none, and no name is resolved.
fn covers(entry: &str, host: &str, port: u16) -> bool {
    if entry == "*" {
        return true;
    }
    if let Ok(range) = entry.parse::<ipnet::IpNet>() {
        return ip(host).is_some_and(|address| range.contains(&address));
    }
    let name = match entry.rsplit_once(':').filter(|_| ip(entry).is_none()) {
        Some((name, only)) if only.is_empty() || only == port.to_string() => name.trim_matches(['[', ']']),
        Some(_) => return false,
        None => entry,
    };
    if ip(host).is_some() {
        return ip(name) == ip(host);
    }
    let is_below = |domain: &str| host.strip_suffix(domain).is_some_and(|rest| rest.ends_with('.'));
    match name.strip_prefix("*.").or_else(|| name.strip_prefix('.')) {
        Some(domain) => is_below(domain),
        None => !name.is_empty() && (host == name || is_below(name)),
    }
}

fn ip(text: &str) -> Option<IpAddr> {
    text.parse().ok().map(|it: IpAddr| it.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_proxy_means_what_it_means_in_go() {
        for (exempt, server, is_direct) in [
            ("", "localhost:6443", true),
            ("", "127.1.2.3", true),
            ("", "[::1]:6443", true),
            (",,", "a.example.", false),
            ("proxy", "a.example", false),
            ("x, *", "192.0.2.1", true),
            ("<local>,10.0.0.0/99, Example ,", "A.example", true),
            ("a.example", "a.example:6443", true),
            ("a.example", "aa.example", false),
            (".a.example", "a.example", false),
            ("*.example", "b.a.example", true),
            ("*example", "a.example", false),
            ("a.example:443", "a.example", true),
            ("a.example:443", "a.example:6443", false),
            ("a.example b.example", "a.example", false),
            ("192.0.2.9/25", "192.0.2.127", true),
            ("192.0.2.9/25", "192.0.2.128", false),
            ("192.0.2.1/33", "192.0.2.1", false),
            ("0.0.0.0/0", "a.example", false),
            ("192.0.2.*,.2.1", "192.0.2.1", false),
            ("192.0.2.1:6443", "192.0.2.1:6443", true),
            ("2001:db8::/32", "[2001:db8::1]", true),
            ("2001:db8:0::1", "[2001:db8::1]:6443", true),
            ("[2001:db8::1]:443", "[2001:db8::1]", true),
            ("[2001:db8::1]", "[2001:db8::1]", false),
        ] {
            let proxies = Proxies::from_variables(|name| match name {
                "https_proxy" => Some("proxy:3128".to_owned()),
                "no_proxy" => Some(exempt.to_owned()),
                _ => Some(String::new()),
            });
            let proxy = proxies.to(&format!("https://{server}").parse().unwrap()).unwrap();
            assert_eq!(proxy.is_none(), is_direct, "{exempt} {server}");
        }
    }

    #[test]
    fn the_url_of_a_proxy_is_completed_and_never_quoted() {
        for (text, whole) in [
            ("proxy:3128", "http://proxy:3128/"),
            ("socks5h://proxy", "socks5://proxy:1080/"),
            ("HTTP://me@corp:pw@[::1]/", "http://me%40corp:pw@[::1]:80/"),
        ] {
            assert_eq!(url(text).unwrap().to_string(), whole);
        }
        for text in ["ftp://u:hunter2@p", "u:hunter2@a b", "u:hunter2@p:port", "socks5://u:hunter2@p"] {
            assert!(!format!("{:#}", url(text).unwrap_err()).contains("hunter2"));
        }
    }
}
