//! Requests to the health endpoints of a replica or a judger.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use hyper::body::Bytes;
use hyper::header::CONNECTION;
use hyper::{Request, Response, StatusCode};
use judge_relay_base::tls::system_client_config;
use judge_relay_http_client::{read_whole, send, trusted_client};

/// A caller that must notice a frozen process sooner adds its own.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Whether `/readyz` responds with 200.
pub async fn is_ready(address: SocketAddr) -> anyhow::Result<bool> {
    Ok(get(address, "/readyz").await?.status() == StatusCode::OK)
}

/// Each probe makes a new connection, which shows that the process still accepts them.
pub async fn get(address: SocketAddr, path: &str) -> anyhow::Result<Response<Bytes>> {
    let client = trusted_client(TIMEOUT, Arc::new(system_client_config()));
    let request = Request::get(format!("http://{address}{path}")).header(CONNECTION, "close");
    let (head, body) = send(&client, request, "", TIMEOUT).await?.into_parts();
    Ok(Response::from_parts(head, read_whole(body, usize::MAX, TIMEOUT).await?))
}
