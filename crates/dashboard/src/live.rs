//! Live updates: sends a page as a server-sent event whenever it changes, until the reader leaves or the process drains.
//! Otherwise it sends `unchanged`, so that both sides notice a broken connection.

use std::convert::Infallible;
use std::time::{Duration, Instant};

use actix_web::http::header::{CONTENT_TYPE, HeaderName, RETRY_AFTER};
use actix_web::{HttpRequest, HttpResponse, ResponseError, web};
use futures_util::stream;
use judge_relay_api::auth::{Permission, caller};
use judge_relay_api::error::ApiError;
use judge_relay_api::limits::live::LiveSlot;

use super::context::root;
use super::preferences::Preferences;
use super::{Api, Rendered, pages, rendered};

/// The content type of server-sent events.
pub(super) const EVENT_STREAM: &str = "text/event-stream";
/// The interval between renderings.
const EVERY: Duration = Duration::from_secs(2);

struct Reader {
    api: web::Data<Api>,
    request: HttpRequest,
    page: String,
    next_look: Instant,
    last: String,
    _place: LiveSlot,
}

/// Streams the page now and after each change. A page that gets no slot polls instead.
pub(super) async fn follow(api: web::Data<Api>, request: HttpRequest, page: String) -> HttpResponse {
    let place = match caller(&api, &request, Permission::ReadStatus).await {
        Ok(caller) => api.live_pages.take(caller).filter(|_| !api.registry.draining()),
        Err(error) => return error.error_response(),
    };
    let Some(place) = place else {
        return HttpResponse::ServiceUnavailable().insert_header((RETRY_AFTER, "15")).finish();
    };
    let now = Instant::now();
    let reader = Reader { api, request, page, next_look: now, last: String::new(), _place: place };
    let events = stream::unfold(Some(reader), |reader| async move {
        let (event, reader) = reader?.next().await?;
        Some((Ok::<_, Infallible>(web::Bytes::from(event)), reader))
    });
    HttpResponse::Ok()
        .insert_header((CONTENT_TYPE, EVENT_STREAM))
        // nginx would buffer the events otherwise.
        .insert_header((HeaderName::from_static("x-accel-buffering"), "no"))
        .streaming(events)
}

impl Reader {
    /// The next event and the state for the one after it, which is absent after a sign-out. `None` when the process drains.
    async fn next(mut self) -> Option<(String, Option<Reader>)> {
        let registry = self.api.registry.clone();
        tokio::select! {
            () = registry.drain_begins() => return None,
            () = tokio::time::sleep_until(self.next_look.into()) => {}
        }
        let (name, body) = match rendered(&self.api, &self.request, &self.page).await {
            // `unchanged` says that the page is current, so an error is sent every time.
            Ok(Rendered { page, .. }) if page.status.is_success() && page.body.0 == self.last => ("unchanged", None),
            Ok(Rendered { page, .. }) => {
                self.last.clone_from(&page.body.0);
                ("page", Some(page.body))
            }
            Err(ApiError::Unauthenticated) => return Some((event("signed-out", ""), None)),
            Err(error) => {
                self.last.clear();
                let preferences = Preferences::of(&self.request);
                ("page", Some(pages::problem(&preferences, &self.page, &root(&self.page), &error)))
            }
        };
        self.next_look = Instant::now() + EVERY;
        Some((event(name, &body.unwrap_or_default().0), Some(self)))
    }
}

/// A line end of any kind would end a line of the event.
fn event(name: &str, data: &str) -> String {
    let data = data.replace('\r', "&#13;").replace('\n', "\ndata: ");
    format!("event: {name}\ndata: {data}\n\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_of_several_lines_is_one_event() {
        assert_eq!(event("page", "<pre>a\nb\r</pre>"), "event: page\ndata: <pre>a\ndata: b&#13;</pre>\n\n");
    }
}
