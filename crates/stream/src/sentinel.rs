//! Asks Sentinels for the master.
//!
//! redis-rs asks them one after another and trusts the first. Here all are asked at once, so that one that hangs delays
//! little, and the newest configuration wins, so that one that was cut off with the old master is overruled.

use std::collections::HashMap;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use judge_relay_base::dns::Dns;
use redis::ConnectionInfo;
use redis::aio::MultiplexedConnection;
use tokio::sync::Mutex;

use super::address::{Address, with_password};
use super::diagnosis::ConnectFailure;
use super::transport::{self, Driver};

/// After an answer, the next is waited for this long.
const OTHERS_LIMIT: Duration = Duration::from_millis(100);

/// Host and port.
pub(super) type Master = (String, u16);

/// Connections to the Sentinels, by their position in the URL.
#[derive(Default)]
pub(super) struct Sentinels(Mutex<HashMap<usize, (MultiplexedConnection, Driver)>>);

impl Sentinels {
    pub(super) async fn master(
        &self,
        all: &[ConnectionInfo],
        name: &str,
        address: &Address,
        dns: &Dns,
    ) -> Result<Master, ConnectFailure> {
        let ask = |at: usize| self.ask(at, &all[at], name, address, dns);
        let mut asking: FuturesUnordered<_> = (0..all.len()).map(ask).collect();
        let (mut answers, mut failures) = (Vec::new(), Vec::new());
        loop {
            let next = if answers.is_empty() {
                asking.next().await
            } else {
                tokio::time::timeout(OTHERS_LIMIT, asking.next()).await.unwrap_or_default()
            };
            match next {
                Some(Ok(answer)) => answers.push(answer),
                Some(Err(failure)) => failures.push(failure),
                None => break,
            }
        }
        answers.into_iter().max().map(|(_, master)| master).ok_or_else(|| combined(&failures))
    }

    /// The configuration's epoch, which rises with every failover, and the master.
    async fn ask(
        &self,
        at: usize,
        sentinel: &ConnectionInfo,
        name: &str,
        address: &Address,
        dns: &Dns,
    ) -> Result<(u64, Master), ConnectFailure> {
        let explained = |error| ConnectFailure::of(sentinel, &error);
        // It is put back only after it has answered.
        let open = self.0.lock().await.remove(&at);
        let (mut connection, driver) = match open {
            Some(open) => open,
            None => {
                let sentinel = with_password(sentinel.clone(), address.sentinel_password_file.as_ref());
                let sentinel = sentinel.map_err(ConnectFailure::unusable)?;
                let addresses = transport::look_up(&sentinel, dns).await.map_err(ConnectFailure::unreachable)?;
                transport::connect(&sentinel, &addresses, &address.tls).await.map_err(explained)?
            }
        };
        // During a failover only the second command names the promoted replica.
        let mut questions = redis::pipe();
        questions.cmd("SENTINEL").arg("MASTER").arg(name).cmd("SENTINEL").arg("GET-MASTER-ADDR-BY-NAME").arg(name);
        let (state, master): (HashMap<String, String>, Master) =
            questions.query_async(&mut connection).await.map_err(explained)?;
        self.0.lock().await.insert(at, (connection, driver));
        Ok((state.get("config-epoch").and_then(|epoch| epoch.parse().ok()).unwrap_or_default(), master))
    }
}

/// The Sentinels count as unreachable only if none of them responded.
fn combined(failures: &[ConnectFailure]) -> ConnectFailure {
    let messages: Vec<String> = failures.iter().map(|failure| format!("Sentinel {}", failure.message)).collect();
    if failures.iter().any(|failure| failure.cause.is_response()) {
        ConnectFailure::unusable(messages.join("; "))
    } else {
        ConnectFailure::unreachable(messages.join("; "))
    }
}
