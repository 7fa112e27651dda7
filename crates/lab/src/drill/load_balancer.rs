//! One address in front of all replicas, as a Kubernetes Service is: each new connection goes to the next replica that says it is ready.
//! Not a retry: a connection to a replica that has just died breaks.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use crate::probe::is_ready;

/// For a replica that is not ready.
const PROBE_EVERY: Duration = Duration::from_millis(100);
const PROBE_LIMIT: Duration = Duration::from_secs(1);

/// A replica behind the load balancer.
struct Backend {
    address: SocketAddr,
    is_ready: AtomicBool,
}

/// The load balancer; it stops when dropped.
pub(super) struct LoadBalancer {
    address: SocketAddr,
    backends: Arc<[Backend]>,
    _tasks: JoinSet<()>,
}

impl LoadBalancer {
    /// Listens, and keeps polling the replicas' readiness.
    pub(super) async fn before(replicas: &[SocketAddr], probe_ready_every: Duration) -> io::Result<LoadBalancer> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let backend = |address: &SocketAddr| Backend { address: *address, is_ready: AtomicBool::new(false) };
        let backends: Arc<[Backend]> = replicas.iter().map(backend).collect();
        let mut tasks = JoinSet::new();
        for number in 0..backends.len() {
            tasks.spawn(watch(Arc::clone(&backends), number, probe_ready_every));
        }
        tasks.spawn(accept(listener, Arc::clone(&backends)));
        Ok(LoadBalancer { address, backends, _tasks: tasks })
    }

    /// The address that it listens on.
    pub(super) fn address(&self) -> SocketAddr {
        self.address
    }

    /// How many replicas are ready.
    pub(super) fn ready(&self) -> usize {
        self.backends.iter().filter(|backend| backend.is_ready.load(Ordering::Relaxed)).count()
    }

    /// Whether this replica is ready.
    pub(super) fn is_ready(&self, replica: usize) -> bool {
        self.backends.get(replica).is_some_and(|backend| backend.is_ready.load(Ordering::Relaxed))
    }
}

async fn watch(backends: Arc<[Backend]>, number: usize, probe_ready_every: Duration) {
    let Some(backend) = backends.get(number) else { return };
    loop {
        let says = tokio::time::timeout(PROBE_LIMIT, is_ready(backend.address)).await;
        let is_ready = matches!(says, Ok(Ok(true)));
        backend.is_ready.store(is_ready, Ordering::Relaxed);
        tokio::time::sleep(if is_ready { probe_ready_every } else { PROBE_EVERY }).await;
    }
}

async fn accept(listener: TcpListener, backends: Arc<[Backend]>) {
    let mut connections = JoinSet::new();
    let mut turn = 0;
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let Ok((client, _)) = accepted else { continue };
                let turns = (0..backends.len()).map(|further| (turn + further) % backends.len());
                let next = turns.into_iter().find(|number| backends[*number].is_ready.load(Ordering::Relaxed));
                // Without a ready replica the connection is closed at once, as by a Service without endpoints.
                if let Some(next) = next {
                    turn = next + 1;
                    connections.spawn(carry(client, backends[next].address));
                }
            }
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn carry(mut client: TcpStream, address: SocketAddr) {
    let Ok(mut server) = TcpStream::connect(address).await else { return };
    client.set_nodelay(true).ok();
    server.set_nodelay(true).ok();
    // However it ends, both ends notice.
    copy_bidirectional(&mut client, &mut server).await.ok();
}
