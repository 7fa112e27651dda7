//! The request that axios on Node.js makes of a callback's URL and body.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hyper::Request;
use hyper::header::{ACCEPT, AUTHORIZATION, CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, HOST, USER_AGENT};
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};
use url::{Position, Url};

/// Node.js escapes these in both path and query. The URL standard does not.
const ESCAPED: &AsciiSet = &CONTROLS.add(b'{').add(b'}').add(b'|').add(b'\\').add(b'^').add(b'`').add(b'\'');

/// The request, with its headers in the recorded order. Without a body it is a GET.
///
/// There is none if the URL is undeliverable: Node.js sends only ASCII, and this fake only to `http`.
pub(super) fn build(url: &str, body: Option<&str>) -> Option<Request<String>> {
    let without_fragment = url.split('#').next()?;
    let url = Url::parse(without_fragment).ok()?;
    if url.scheme() != "http" || !without_fragment.is_ascii() {
        return None;
    }
    let host = &url[Position::BeforeHost..Position::AfterPort];
    let target = utf8_percent_encode(&url[Position::BeforePath..], ESCAPED);
    let user_info = format!("{}:{}", url.username(), url.password().unwrap_or_default());

    let mut request = Request::get(format!("http://{host}{target}"));
    request = request.header(ACCEPT, "application/json, text/plain, */*");
    if body.is_some() {
        request = request.method("POST").header(CONTENT_TYPE, "application/json");
    }
    request = request.header(USER_AGENT, "axios/0.27.2");
    if let Some(body) = body {
        request = request.header(CONTENT_LENGTH, body.len());
    }
    request = request.header(HOST, host);
    if user_info != ":" {
        let decoded: Vec<u8> = percent_decode_str(&user_info).collect();
        request = request.header(AUTHORIZATION, format!("Basic {}", STANDARD.encode(decoded)));
    }
    request.header(CONNECTION, "keep-alive").body(body.unwrap_or_default().to_owned()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_are_sent_as_recorded() {
        for (url, sent) in [
            ("http://[::1]:81/finish?a=1&b=%2F+x#part", "http://[::1]:81/finish?a=1&b=%2F+x"),
            ("http://a.test/%E4%B8%AD%2f?x=|{}^", "http://a.test/%E4%B8%AD%2f?x=%7C%7B%7D%5E"),
        ] {
            assert_eq!(build(url, None).unwrap().uri(), sent);
        }
    }

    #[test]
    fn user_info_becomes_basic_authorization() {
        let request = build("HTTP://me:p%40ss@Judge.Local:80?x", None).unwrap();
        assert_eq!(request.uri(), "http://judge.local/?x");
        assert_eq!(request.headers()[HOST], "judge.local");
        assert_eq!(request.headers()[AUTHORIZATION], "Basic bWU6cEBzcw==");
        assert_eq!(build("http://me:@a.test", None).unwrap().headers()[AUTHORIZATION], "Basic bWU6");
    }

    #[test]
    fn undeliverable_urls_give_no_request() {
        for url in ["example.com/x", "ftp://example.com/x", "http://example.com/中", "https://example.com/x"] {
            assert!(build(url, None).is_none(), "{url}");
        }
    }
}
