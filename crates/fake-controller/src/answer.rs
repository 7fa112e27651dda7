//! The fake's responses, with the headers and bodies of Express; what they say is decided elsewhere.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use hyper::header::{CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, DATE, ETAG, LOCATION, RETRY_AFTER};
use hyper::{Response, StatusCode, http};
use serde_json::json;
use sha1::Digest as _;

use super::switches::StatusAnswer;

/// One answer before it is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Answer {
    /// The status code.
    pub(super) status: u16,
    content: Content,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Content {
    Empty,
    Express { media_type: &'static str, body: String },
    Gateway { retry_after: Option<u32>, location: Option<String> },
}

impl Answer {
    /// A created job: 201 and nothing else.
    pub(super) fn created() -> Self {
        Self { status: 201, content: Content::Empty }
    }

    /// What the root of the controller says.
    pub(super) fn hello() -> Self {
        let content = Content::Express { media_type: "text/html; charset=utf-8", body: "Hello World!".to_owned() };
        Self { status: 200, content }
    }

    /// A JSON answer.
    pub(super) fn json(status: u16, body: &serde_json::Value) -> Self {
        let content = Content::Express { media_type: "application/json; charset=utf-8", body: body.to_string() };
        Self { status, content }
    }

    /// 400 with one message, or with a list of them.
    pub(super) fn bad_request(message: impl Into<serde_json::Value>) -> Self {
        Self::error(400, message.into(), Some("Bad Request"))
    }

    /// 403; every reason gives the same.
    pub(super) fn forbidden() -> Self {
        Self::error(403, "Forbidden resource".into(), Some("Forbidden"))
    }

    /// 404 for a method and a target.
    pub(super) fn not_found(method: &str, target: &str) -> Self {
        Self::error(404, format!("Cannot {method} {target}").into(), Some("Not Found"))
    }

    /// 413.
    pub(super) fn too_large() -> Self {
        Self::error(413, "request entity too large".into(), None)
    }

    /// 415.
    pub(super) fn unsupported(what: &str, name: &str) -> Self {
        Self::error(415, format!("unsupported {what} \"{name}\"").into(), None)
    }

    /// 500.
    pub(super) fn server_error() -> Self {
        Self::error(500, "Internal server error".into(), None)
    }

    /// An answer of something in front of the controller.
    pub(super) fn gateway(answer: StatusAnswer) -> Self {
        let StatusAnswer { status, retry_after, location } = answer;
        Self { status, content: Content::Gateway { retry_after, location } }
    }

    fn error(status: u16, message: serde_json::Value, name: Option<&str>) -> Self {
        // Written by hand because the order of the fields is part of the recorded bytes.
        let name = name.map(|name| format!(",\"error\":{}", json!(name))).unwrap_or_default();
        let body = format!("{{\"statusCode\":{status},\"message\":{message}{name}}}");
        Self { status, content: Content::Express { media_type: "application/json; charset=utf-8", body } }
    }

    /// The response, with its headers in the recorded order. Errors: a switch has an invalid status or location.
    pub(super) fn into_response(self, date: String, keep_alive: bool) -> http::Result<Response<String>> {
        let status = StatusCode::from_u16(self.status)?;
        let mut response = Response::builder().status(status);
        let body = match self.content {
            Content::Empty => {
                response = response.header("x-powered-by", "Express");
                String::new()
            }
            Content::Express { media_type, body } => {
                response = response
                    .header("x-powered-by", "Express")
                    .header(CONTENT_TYPE, media_type)
                    .header(CONTENT_LENGTH, body.len())
                    .header(ETAG, entity_tag(body.as_bytes()));
                body
            }
            Content::Gateway { retry_after, location } => {
                response = response.header(CONTENT_TYPE, "text/plain");
                if let Some(seconds) = retry_after {
                    response = response.header(RETRY_AFTER, seconds);
                }
                if let Some(url) = location {
                    response = response.header(LOCATION, url);
                }
                format!("{status}\n")
            }
        };
        response = response.header(DATE, date);
        if keep_alive {
            response.header(CONNECTION, "keep-alive").header("keep-alive", "timeout=5").body(body)
        } else {
            response.header(CONNECTION, "close").body(body)
        }
    }
}

/// Express's weak entity tag: the length in hex and most of a SHA-1.
fn entity_tag(body: &[u8]) -> String {
    let digest = sha1::Sha1::digest(body);
    format!("W/\"{:x}-{}\"", body.len(), STANDARD_NO_PAD.encode(digest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entity_tags_are_those_of_the_recorded_traffic() {
        let body = br#"{"statusCode":403,"message":"Forbidden resource","error":"Forbidden"}"#;
        assert_eq!(entity_tag(body), "W/\"45-T7Txzr/IRLfQ4TEPfbVWLpgje4Q\"");
    }
}
