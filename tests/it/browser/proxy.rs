//! A reverse proxy that serves the service under a prefix unknown to it.

use actix_web::http::header;
use actix_web::{App, HttpRequest, HttpResponse, HttpServer, web};
use http_body_util::BodyExt;

use crate::harness::app::open;

const PREFIX: &str = "/judge";

/// Starts a proxy on this thread's runtime; returns the address below which it shows `upstream`.
pub fn before(upstream: String) -> String {
    let app = move || App::new().app_data(web::Data::new(upstream.clone())).default_service(web::to(forward));
    let server = HttpServer::new(app).workers(1).disable_signals().bind(("127.0.0.1", 0)).unwrap();
    let address = server.addrs()[0];
    let server = server.run();
    #[expect(clippy::disallowed_methods, reason = "the proxy of one test; its failure fails the test's browser")]
    actix::spawn(async { drop(server.await) });
    format!("http://{address}{PREFIX}")
}

async fn forward(request: HttpRequest, body: web::Bytes, upstream: web::Data<String>) -> HttpResponse {
    let path = request.uri().path_and_query().unwrap().as_str();
    let Some(path) = path.strip_prefix(PREFIX) else { return HttpResponse::NotFound().body("not below the prefix") };
    let headers: Vec<_> = request
        .headers()
        .iter()
        .filter(|(name, _)| ![header::HOST, header::CONTENT_LENGTH].contains(name))
        .map(|(name, value)| (name.as_str(), value.to_str().unwrap()))
        .collect();
    let url = format!("{}{path}", upstream.as_str());
    let answer = open(request.method().as_str(), &url, &headers, &body).await.unwrap();
    let mut response = HttpResponse::build(answer.status().as_u16().try_into().unwrap());
    for (name, value) in answer.headers() {
        if !["connection", "transfer-encoding", "content-length"].contains(&name.as_str()) {
            response.append_header((name.as_str(), value.as_bytes()));
        }
    }
    response.streaming(answer.into_body().into_data_stream())
}
