//! A second HTTP server, with a port and a thread of its own, for `/healthz` and `/readyz`.
//!
//! If the processor is the limit, a new connection to the main server waits behind thousands of others, in the kernel
//! and in its worker. A probe would time out there, and Kubernetes would move the load to the remaining replicas.

use actix_web::dev::Server;
use actix_web::http::KeepAlive;
use actix_web::{App, HttpServer, web};
use anyhow::Context;
use judge_relay_api::{Api, configure_probes};

/// Few, because they are not counted against the limit on open files.
const CONNECTIONS_MAX: usize = 32;

pub(super) fn server(address: &str, api: web::Data<Api>) -> anyhow::Result<Server> {
    let server = HttpServer::new(move || App::new().configure(|service| configure_probes(service, api.clone())))
        .workers(1)
        .max_connections(CONNECTIONS_MAX)
        .keep_alive(KeepAlive::Disabled)
        .disable_signals();
    let listening = judge_relay_base::listener::listen(address).and_then(|listener| server.listen(listener));
    Ok(listening.with_context(|| format!("JUDGE_RELAY_PROBE_LISTEN: cannot listen on {address}"))?.run())
}
