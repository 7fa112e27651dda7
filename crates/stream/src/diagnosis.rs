//! Says what is wrong with a Redis: why connecting failed, or why it is not supported.

use std::collections::HashMap;

use judge_relay_base::tls::{TlsCause, TlsFailure, with_hangup_hint};
use judge_relay_protocol::health::HealthCause;
use redis::{ConnectionAddr, ConnectionInfo, ErrorKind, RedisError};

use super::error::{cause_of, classify, unless_forbidden};
use super::{Connection, StreamResult, Streams};

const OLDEST_VERSION: u32 = 7;
const CLUSTER_SLOTS: &str = "16384";
pub(super) const AT_CLIENT_LIMIT: &str = "it has reached maxclients; raise that limit, or close connections of other \
     clients. docs/operating/stores.md says how many a replica needs";

/// Whether a server is a node of a Redis Cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clustering {
    /// It is not, or it is the only node and has all slots, so it never redirects a command.
    Alone,
    SeveralNodes,
    /// It is in cluster mode and has our keys, but its ACL hides the other nodes.
    Hidden,
}

/// Why there is no connection.
#[derive(Clone)]
pub(super) struct ConnectFailure {
    pub cause: HealthCause,
    pub message: String,
}

impl ConnectFailure {
    pub fn unreachable(message: String) -> ConnectFailure {
        ConnectFailure { cause: HealthCause::RedisUnreachable, message }
    }

    /// The server responded, or a setting kept us from asking it.
    pub fn unusable(message: String) -> ConnectFailure {
        ConnectFailure { cause: HealthCause::RedisError, message }
    }

    /// Names the server, the likely cause with its fix, and the error itself.
    pub fn of(server: &ConnectionInfo, error: &RedisError) -> ConnectFailure {
        let text = error.to_string();
        let explained = match TlsFailure::of(&text) {
            Some(failure) => format!("{} ({failure})", tls_advice(failure.cause)),
            None if has_tls(server) => format!("{} ({})", advice(server, error), with_hangup_hint(&text)),
            None => format!("{} ({text})", advice(server, error)),
        };
        ConnectFailure { cause: cause_of(error), message: format!("{}: {explained}", server.addr()) }
    }
}

fn has_tls(server: &ConnectionInfo) -> bool {
    matches!(server.addr(), ConnectionAddr::TcpTls { .. })
}

const fn tls_advice(cause: TlsCause) -> &'static str {
    match cause {
        TlsCause::WrongName | TlsCause::NoAlternativeName => {
            "its TLS certificate is not for this host name; use its name in REDIS_URL, or add \
             sslmode=verify-ca&sslrootcert=FILE there, with that certificate or its private authority in FILE"
        }
        TlsCause::Untrusted => {
            "its TLS certificate is not trusted; name that certificate or its private authority with sslrootcert in \
             REDIS_URL or with JUDGE_RELAY_REDIS_CA_FILE, and add sslmode=verify-ca if it is for another host name; \
             also check that Redis sends its intermediate certificates"
        }
        TlsCause::ClientCertificate => {
            "it requires a client certificate that it trusts; name one with sslcert and sslkey in REDIS_URL"
        }
        TlsCause::NotTls => "use redis:// for a port without TLS",
        _ => "the TLS handshake failed",
    }
}

fn advice(server: &ConnectionInfo, error: &RedisError) -> &'static str {
    let text = error.to_string();
    let says = |words: &[&str]| words.iter().any(|word| text.contains(word));
    if error.kind() == ErrorKind::AuthenticationFailed || says(&["WRONGPASS"]) {
        "wrong user or password; correct REDIS_URL, or the password file if you use one"
    } else if says(&["NOAUTH"]) {
        "it requires a password; add it to REDIS_URL, or set JUDGE_RELAY_REDIS_PASSWORD_FILE"
    } else if says(&["cluster mode"]) {
        "it is a Redis Cluster, which has only the database number 0"
    } else if says(&["switch database", "DB index"]) {
        "it has no such database number; correct the end of REDIS_URL"
    } else if says(&["No such master"]) {
        "it knows no master of that name; correct REDIS_URL"
    } else if says(&["NOPERM", "NoPerm"]) {
        "its ACL forbids a command that the service needs; docs/operating/stores.md lists them"
    } else if error.is_connection_refusal() {
        "nothing listens on that port; start Redis or correct REDIS_URL"
    } else if error.code().is_some() {
        "it refuses the connection"
    } else if !error.is_io_error() {
        "its response is unexpected; check that REDIS_URL leads to Redis, and use rediss:// for a port with TLS"
    } else if matches!(server.addr(), ConnectionAddr::Unix(_)) {
        "no answer; if it runs, check the socket's path and permissions, and whether it has reached maxclients"
    } else if has_tls(server) {
        "no answer over TLS; if it runs, check the port, use redis:// for a port without TLS, and add sslcert and sslkey \
         if it requires a client certificate. It may also have reached maxclients"
    } else {
        "no answer; if it runs, check the port, and use rediss:// for a port with TLS"
    }
}

impl Streams {
    /// Why this server cannot be used, as a sentence. What the server does not tell is not checked.
    pub async fn unsupported(&self) -> StreamResult<Option<String>> {
        let info = report(&mut self.connection().await?, "INFO", "default").await?;
        // Valkey gives the version of Redis that it is compatible with.
        let version = field(&info, "redis_version").unwrap_or_default();
        if version
            .split('.')
            .next()
            .and_then(|major| major.parse::<u32>().ok())
            .is_some_and(|major| major < OLDEST_VERSION)
        {
            return Ok(Some(format!(
                "REDIS_URL leads to Redis {version}; use Redis {OLDEST_VERSION} or later, or Valkey"
            )));
        }
        let refusal = "REDIS_URL leads to a Redis Cluster, which is not supported; use a server without cluster mode, or Sentinel";
        Ok((self.clustering().await? == Clustering::SeveralNodes).then(|| refusal.to_owned()))
    }

    pub async fn clustering(&self) -> StreamResult<Clustering> {
        let mut connection = self.connection().await?;
        let tried = redis::cmd("EXISTS").arg(self.results_key()).exec_async(&mut **connection).await;
        if tried.is_err_and(|error| error.code() == Some("MOVED")) {
            return Ok(Clustering::SeveralNodes);
        }
        if field(&report(&mut connection, "INFO", "cluster").await?, "cluster_enabled") != Some("1") {
            return Ok(Clustering::Alone);
        }
        let cluster = report(&mut connection, "CLUSTER", "INFO").await?;
        Ok(match (field(&cluster, "cluster_known_nodes"), field(&cluster, "cluster_slots_assigned")) {
            (Some("1"), Some(CLUSTER_SLOTS)) => Clustering::Alone,
            (None, _) => Clustering::Hidden,
            _ => Clustering::SeveralNodes,
        })
    }

    /// `maxmemory-policy`, if `INFO` or `CONFIG` tells it.
    pub async fn eviction_policy(&self) -> StreamResult<Option<String>> {
        let mut connection = self.connection().await?;
        if let Some(policy) = field(&report(&mut connection, "INFO", "memory").await?, "maxmemory_policy") {
            return Ok(Some(policy.to_owned()));
        }
        let answer = redis::cmd("CONFIG").arg("GET").arg("maxmemory-policy").query_async(&mut **connection).await;
        let values: Option<HashMap<String, String>> =
            unless_forbidden(answer).map_err(|error| classify(error, "of the server"))?;
        Ok(values.and_then(|values| values.into_values().next()))
    }
}

/// The `name:value` lines of a command such as `INFO`. Empty if the command is forbidden.
pub(super) async fn report(connection: &mut Connection<'_>, command: &str, argument: &str) -> StreamResult<String> {
    let answer = redis::cmd(command).arg(argument).query_async::<String>(&mut ***connection).await;
    unless_forbidden(answer).map(Option::unwrap_or_default).map_err(|error| classify(error, "of the server"))
}

pub(super) fn field<'a>(info: &'a str, name: &str) -> Option<&'a str> {
    info.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))
}
