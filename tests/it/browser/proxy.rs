//! A reverse proxy that serves the service under a prefix unknown to it.

use actix_web::http::header;
use actix_web::{App, HttpRequest, HttpResponse, HttpServer, web};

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
    let client = awc::Client::builder().disable_redirects().disable_timeout().finish();
    let mut forwarded =
        client.request(request.method().clone(), format!("{}{path}", upstream.as_str())).no_decompress();
    for (name, value) in request.headers() {
        if name != header::HOST && name != header::CONTENT_LENGTH {
            forwarded = forwarded.append_header((name.clone(), value.clone()));
        }
    }
    let answer = forwarded.send_body(body).await.unwrap();
    let mut response = HttpResponse::build(answer.status());
    for (name, value) in answer.headers() {
        if ![header::CONNECTION, header::TRANSFER_ENCODING, header::CONTENT_LENGTH].contains(name) {
            response.append_header((name.clone(), value.clone()));
        }
    }
    response.streaming(answer)
}
