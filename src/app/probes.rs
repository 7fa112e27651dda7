//! A second HTTP server, with a port and a thread of its own, for `/healthz`, `/readyz` and `/metrics`.
//!
//! If the processor is the limit, a new connection to the main server waits behind thousands of others, in the kernel
//! and in its worker. A probe would time out there, and Kubernetes would move the load to the remaining replicas.
//!
//! The metrics need no token here, because a stored token can't be checked while PostgreSQL is down.

use std::sync::Arc;

use actix_web::dev::Server;
use actix_web::http::KeepAlive;
use actix_web::{App, HttpServer, web};
use anyhow::Context;
use judge_relay_api::{Api, Connections, configure_probes};

/// Its connections count among the anonymous ones of the main server, so silent clients give way to a probe.
pub(super) fn server(address: &str, api: web::Data<Api>, connections: Arc<Connections>) -> anyhow::Result<Server> {
    let server = HttpServer::new(move || App::new().configure(|service| configure_probes(service, api.clone())))
        .workers(1)
        .on_connect(move |stream, data| connections.admit(stream, data))
        .keep_alive(KeepAlive::Disabled)
        .disable_signals();
    let listening = judge_relay_base::listener::listen(address).and_then(|listener| server.listen(listener));
    Ok(listening.with_context(|| format!("JUDGE_RELAY_PROBE_LISTEN: cannot listen on {address}"))?.run())
}
