//! A `tokenFile` as kubectl uses it: without the newline that `echo` writes, and in preference to `token`. The client
//! library does neither.

use http::header::AUTHORIZATION;
use http::{HeaderValue, Request};
use kube::config::AuthInfo;

#[derive(Clone)]
pub struct TokenFile {
    path: String,
    last: HeaderValue,
}

impl TokenFile {
    /// Takes the token out of the settings, unless the library treats it correctly.
    pub fn take(user: &mut AuthInfo) -> Option<Self> {
        let path = user.token_file.clone()?;
        let text =
            std::fs::read_to_string(&path).ok().filter(|it| it.trim() != it || user.token.is_some())?;
        let last = header(&text)?;
        (user.token, user.token_file, user.exec) = (None, None, None);
        Some(Self { path, last })
    }

    /// Tokens are rotated, and reading such a file costs far less than a request.
    pub fn authorize<B>(&mut self, mut request: Request<B>) -> Request<B> {
        if let Some(current) = std::fs::read_to_string(&self.path).ok().and_then(|text| header(&text)) {
            self.last = current;
        }
        request.headers_mut().insert(AUTHORIZATION, self.last.clone());
        request
    }
}

fn header(text: &str) -> Option<HeaderValue> {
    let token = Some(text.trim()).filter(|it| !it.is_empty())?;
    let mut header = HeaderValue::try_from(format!("Bearer {token}")).ok()?;
    header.set_sensitive(true);
    Some(header)
}

#[test]
fn a_token_is_trimmed_follows_its_file_and_outlasts_it() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "first\n").unwrap();
    let mut user = AuthInfo { token_file: Some(file.path().display().to_string()), ..AuthInfo::default() };
    let mut token = TokenFile::take(&mut user).unwrap();
    for (text, expected) in
        [("first\n", "Bearer first"), (" second\r\n", "Bearer second"), ("", "Bearer second")]
    {
        std::fs::write(&file, text).unwrap();
        assert_eq!(token.authorize(Request::new(())).headers()[AUTHORIZATION], expected);
    }
}
