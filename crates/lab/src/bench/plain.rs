//! Minimal HTTP servers as baselines: one returns a constant, the other inserts a row.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use actix_web::{App, HttpResponse, HttpServer, web};
use anyhow::{Context, bail};
use judge_relay_store::Pool;

use crate::sql::baseline::{self, SubmissionSet};

/// As many connections as the service's HTTP edge has.
const CONNECTIONS: u32 = 24;
/// As many threads as the service's own server has.
const WORKERS: usize = 2;

/// The state of the inserting server.
struct ServerState {
    pool: Pool,
    request: String,
    next: AtomicUsize,
}

/// Runs `work` beside a server on this machine; `work` gets its address. `/constant` reads a body and answers 200; `/insert` commits one
/// submission of the baseline by a plain statement, whatever the body says, and answers 200.
pub(super) async fn beside_server<T>(
    database_url: &str,
    request: &str,
    work: impl AsyncFnOnce(&str) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let pool = super::environment::pool(database_url, CONNECTIONS)?;
    let state = web::Data::from(Arc::new(ServerState { pool, request: request.to_owned(), next: AtomicUsize::new(0) }));
    let app = move || {
        App::new()
            .app_data(state.clone())
            .route("/constant", web::post().to(async |_: web::Bytes| HttpResponse::Ok().finish()))
            .route("/insert", web::post().to(insert))
    };
    let server = HttpServer::new(app).workers(WORKERS).disable_signals().bind(("127.0.0.1", 0))?;
    let address = server.addrs().first().copied().context("the plain server has no address")?;
    let server = server.run();
    let handle = server.handle();
    tokio::pin!(server);
    let url = format!("http://{address}");
    let done = tokio::select! {
        ended = &mut server => bail!("the plain server ended: {ended:?}"),
        done = work(&url) => done,
    };
    let (ended, ()) = tokio::join!(server, handle.stop(false));
    ended?;
    done
}

async fn insert(state: web::Data<ServerState>, _: web::Bytes) -> HttpResponse {
    let lives = SubmissionSet::new(baseline::TENANT, state.next.fetch_add(1, Ordering::Relaxed), 1);
    let inserted = async { baseline::submitted(&mut *state.pool.get().await?, &lives, &state.request).await };
    match inserted.await {
        Ok(()) => HttpResponse::Ok().finish(),
        Err(error) => HttpResponse::InternalServerError().body(error.to_string()),
    }
}
