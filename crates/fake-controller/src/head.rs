//! The head of a request as Node.js shows it to the controller.

use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{Request, Version};
use judge_relay_protocol::heng::signing;

/// The most that Node.js reads of the head of a request or response, in bytes.
pub(super) const HEAD_MAX: usize = 16 * 1024;

/// What matters of a request's head.
#[derive(Debug)]
pub(super) struct Head {
    pub(super) method: String,
    /// The request target, with its query.
    pub(super) target: String,
    pub(super) path: String,
    /// May the connection carry another request?
    pub(super) keep_alive: bool,
    pub(super) content_type: Option<String>,
    pub(super) content_encoding: Option<String>,
    pub(super) access_key: Option<String>,
    pub(super) timestamp: Option<String>,
    pub(super) nonce: Option<String>,
    pub(super) signature: Option<String>,
}

impl Head {
    pub(super) fn of<Body>(request: &Request<Body>) -> Self {
        let headers = request.headers();
        // Node.js joins the values of a repeated header, but keeps only the first content type.
        let joined = |name: &str| headers.get_all(name).iter().map(latin1).reduce(|all, next| all + ", " + &next);
        let connection = joined("connection").unwrap_or_default();
        let asks_for = |option| connection.split(',').any(|word| word.trim().eq_ignore_ascii_case(option));
        Self {
            method: request.method().to_string(),
            target: request.uri().to_string(),
            path: request.uri().path().to_owned(),
            keep_alive: !asks_for("close") && (request.version() == Version::HTTP_11 || asks_for("keep-alive")),
            content_type: headers.get(CONTENT_TYPE).map(latin1),
            content_encoding: joined("content-encoding"),
            access_key: joined(signing::ACCESS_KEY),
            timestamp: joined(signing::TIMESTAMP),
            nonce: joined(signing::NONCE),
            signature: joined(signing::SIGNATURE),
        }
    }
}

fn latin1(value: &HeaderValue) -> String {
    value.as_bytes().iter().copied().map(char::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn head(version: Version, headers: &[(&str, &str)]) -> Head {
        let request = headers.iter().fold(Request::builder(), |request, (name, value)| request.header(*name, *value));
        Head::of(&request.version(version).body(()).unwrap())
    }

    #[test]
    fn an_absolute_target_has_a_path() {
        let request = Request::post("http://host:1/c/v1/judges?a=1").body(()).unwrap();
        assert_eq!(Head::of(&request).path, "/c/v1/judges");
    }

    #[test]
    fn repeated_headers_are_read_as_in_node() {
        let headers = [("X-Heng-Nonce", "1"), ("x-heng-nonce", "2"), ("Content-Type", "a"), ("Content-Type", "b")];
        let head = head(Version::HTTP_11, &headers);
        assert_eq!(head.nonce.as_deref(), Some("1, 2"));
        assert_eq!(head.content_type.as_deref(), Some("a"));
    }

    #[test]
    fn an_old_client_is_not_kept_unless_it_asks() {
        assert!(!head(Version::HTTP_10, &[]).keep_alive);
        assert!(head(Version::HTTP_10, &[("Connection", "keep-alive")]).keep_alive);
        assert!(!head(Version::HTTP_11, &[("Connection", "close")]).keep_alive);
    }
}
