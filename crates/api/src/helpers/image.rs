//! References to container images.

use std::fmt;

/// The parts of `name[:tag][@digest]`. The name may begin with a registry that has a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Image<'a> {
    /// Registry and repository.
    pub name: &'a str,
    /// The tag. Next to a digest it has no effect on what is pulled, but still tells the version.
    pub tag: Option<&'a str>,
    /// The digest with its algorithm.
    pub digest: Option<&'a str>,
}

impl<'a> Image<'a> {
    /// Splits a reference without checking it.
    pub fn of(text: &'a str) -> Self {
        let (rest, digest) = text.split_once('@').map_or((text, None), |(rest, digest)| (rest, Some(digest)));
        match rest.rsplit_once(':') {
            Some((name, tag)) if !tag.contains('/') => Self { name, tag: Some(tag), digest },
            _ => Self { name: rest, tag: None, digest },
        }
    }

    /// The version of k0s in the tag.
    pub fn k0s_version(&self) -> Option<k0s::Version> {
        self.tag?.parse().ok()
    }
}

impl fmt::Display for Image<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)?;
        self.tag.map_or(Ok(()), |tag| write!(f, ":{tag}"))?;
        self.digest.map_or(Ok(()), |digest| write!(f, "@{digest}"))
    }
}

#[cfg(test)]
mod tests {
    use super::Image;

    #[test]
    fn a_port_and_a_digest_are_not_taken_for_a_tag() {
        for (text, name, tag, digest) in [
            ("k0s", "k0s", None, None),
            ("host:5000/k0s", "host:5000/k0s", None, None),
            ("[::1]:5000/a/k0s:v1", "[::1]:5000/a/k0s", Some("v1"), None),
            ("host:5000/k0s@sha256:12", "host:5000/k0s", None, Some("sha256:12")),
            ("k0s:v1@sha256:12", "k0s", Some("v1"), Some("sha256:12")),
        ] {
            let image = Image::of(text);
            assert_eq!(image, Image { name, tag, digest });
            assert_eq!(image.to_string(), text);
        }
    }
}
