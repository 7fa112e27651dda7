//! Reads `REDIS_URL`: one server, or `redis+sentinel://:password@one:26379,two:26379,three:26379/name/0`.
//!
//! That password is the Redis servers'; Sentinels get theirs by `?sentinel_password=…`. Errors name the wrong part and never quote the URL.

use std::path::PathBuf;

use anyhow::{Context, anyhow, bail, ensure};
use judge_relay_base::password_file::{self, PasswordFile};
use judge_relay_base::tls::StoreTls;
use percent_encoding::percent_decode_str;
use redis::{ConnectionAddr, ConnectionInfo, IntoConnectionInfo, RedisConnectionInfo, RedisResult};

const SENTINEL_PORT: u16 = 26379;
const ESCAPES: &str = "in a password, write / as %2F, ? as %3F and # as %23";

/// What a URL says. No `Debug`: it holds passwords.
pub(super) struct Address {
    pub(super) route: Route,
    pub(super) tls: StoreTls,
    /// It replaces the servers' password.
    pub(super) password_file: Option<PasswordFile>,
    /// It replaces the Sentinels' password.
    pub(super) sentinel_password_file: Option<PasswordFile>,
}

pub(super) enum Route {
    Server(Box<ConnectionInfo>),
    Sentinels { sentinels: Vec<ConnectionInfo>, master: String, login: RedisConnectionInfo, has_tls: bool },
}

impl Address {
    /// The error continues a sentence that begins with the variable's name.
    pub(super) fn parse(url: &str) -> anyhow::Result<Address> {
        let (scheme, rest) = url.split_once("://").unwrap_or_default();
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let parameter =
            |name: &str| query.split('&').find_map(|pair| decoded(pair.strip_prefix(name)?.strip_prefix('=')?));
        let has_tls = matches!(scheme, "rediss" | "valkeys" | "rediss+sentinel");
        let route = match scheme {
            "redis" | "rediss" | "valkey" | "valkeys" | "redis+unix" | "unix" => server(url)?,
            "redis+sentinel" | "rediss+sentinel" => {
                sentinels(rest, has_tls, &login(parameter("sentinel_user"), parameter("sentinel_password")))?
            }
            _ => bail!("must begin with redis://, rediss://, unix://, redis+sentinel:// or rediss+sentinel://"),
        };
        let tls = StoreTls {
            ca_file: parameter("sslrootcert").filter(|path| path != "system").map(PathBuf::from),
            ignores_name: parameter("sslmode").is_some_and(|mode| mode == "verify-ca"),
            certificate: parameter("sslcert").map(PathBuf::from),
            key: parameter("sslkey").map(PathBuf::from),
        };
        ensure!(
            has_tls || !tls.has_files(),
            "must begin with rediss, because sslrootcert, sslcert, sslkey or JUDGE_RELAY_REDIS_CA_FILE is set"
        );
        tls.check().context("cannot be used")?;
        let file = |name: &str| {
            let file = parameter(name).map(|path| PasswordFile::checked(&path)).transpose();
            file.map_err(|error| anyhow!("has a {name} that {error}"))
        };
        Ok(Address {
            route,
            tls,
            password_file: file(password_file::PARAMETER)?,
            sentinel_password_file: file("sentinel_password_file")?,
        })
    }
}

/// The server with the password that the file holds now, if there is a file.
pub(super) fn with_password(server: ConnectionInfo, file: Option<&PasswordFile>) -> Result<ConnectionInfo, String> {
    let Some(file) = file else { return Ok(server) };
    let password = file.read().map_err(|error| format!("{}: its password file {error}", server.addr()))?;
    let login = server.redis_settings().clone().set_password(password);
    Ok(server.set_redis_settings(login))
}

pub(super) fn tcp(host: &str, port: u16, has_tls: bool, login: &RedisConnectionInfo) -> RedisResult<ConnectionInfo> {
    let mut server = (host, port).into_connection_info()?.set_redis_settings(login.clone());
    if has_tls {
        server =
            server.set_addr(ConnectionAddr::TcpTls { host: host.to_owned(), port, insecure: false, tls_params: None });
    }
    Ok(server)
}

fn server(url: &str) -> anyhow::Result<Route> {
    let mut url = url::Url::parse(url).map_err(|error| anyhow!("cannot be used: {error}; {ESCAPES}"))?;
    ensure!(
        url.fragment() != Some("insecure"),
        "cannot have #insecure; name the server's certificate or its private authority with sslrootcert, and add \
         sslmode=verify-ca if it is for another host name"
    );
    // We always speak RESP2. With RESP3, the login is a `HELLO`, and the client library passes on a server's rejection
    // of it, which can quote the password.
    let parameters: Vec<_> = url.query_pairs().into_owned().filter(|(name, _)| name != "protocol").collect();
    url.query_pairs_mut().clear().extend_pairs(parameters);
    let server = url.into_connection_info();
    let server =
        server.map_err(|error| anyhow!("cannot be used: {error}; it must look like redis://:password@host:6379/0"))?;
    ensure!(server.redis_settings().db() >= 0, "must end in a database number from 0");
    Ok(Route::Server(Box::new(server)))
}

fn sentinels(rest: &str, has_tls: bool, sentinel_login: &RedisConnectionInfo) -> anyhow::Result<Route> {
    let (credentials, rest) = rest.rsplit_once('@').unwrap_or(("", rest));
    let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
    let (hosts, path) = rest.split_once('/').unwrap_or((rest, ""));
    let (master, database) = path.split_once('/').unwrap_or((path, ""));
    let master = decoded(master)
        .context("must name the master as its Sentinels do: redis+sentinel://host:26379,host:26379/name/0")?;
    let database: u32 =
        if database.is_empty() { 0 } else { database.parse().context("must end in a database number")? };
    let sentinel = |text| {
        let (host, port) = host_and_port(text)?;
        Ok(tcp(host, port, has_tls, sentinel_login)?)
    };
    let sentinels = hosts.split(',').map(sentinel).collect::<anyhow::Result<_>>()?;
    let login = login(decoded(user), decoded(password)).set_db(database.into());
    Ok(Route::Sentinels { sentinels, master, login, has_tls })
}

/// An IPv6 address is in brackets.
fn host_and_port(text: &str) -> anyhow::Result<(&str, u16)> {
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) if !port.ends_with(']') => {
            (host, port.parse().context("must have a port, or none, behind each host")?)
        }
        _ => (text, SENTINEL_PORT),
    };
    let host = host.trim_start_matches('[').trim_end_matches(']');
    ensure!(!host.is_empty(), "must name a host between its commas");
    Ok((host, port))
}

fn login(user: Option<String>, password: Option<String>) -> RedisConnectionInfo {
    let mut login = RedisConnectionInfo::default();
    if let Some(user) = user {
        login = login.set_username(user);
    }
    if let Some(password) = password {
        login = login.set_password(password);
    }
    login
}

fn decoded(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| percent_decode_str(text).decode_utf8_lossy().into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_names_sentinels_master_and_credentials() {
        let url = "redis+sentinel://ann:p%40ss@one,two:5000,[::1]:26380/main/2?sentinel_password=s%2Fp";
        let Route::Sentinels { sentinels, master, login, .. } = Address::parse(url).expect("readable").route else {
            panic!("it names Sentinels");
        };
        let expected = [("one", SENTINEL_PORT), ("two", 5000), ("::1", 26380)];
        let addresses: Vec<_> = sentinels.iter().map(|sentinel| sentinel.addr().clone()).collect();
        assert_eq!(addresses, expected.map(|(host, port)| ConnectionAddr::Tcp(host.to_owned(), port)));
        assert_eq!((&*master, login.db()), ("main", 2));
        assert_eq!((login.username(), login.password()), (Some("ann"), Some("p@ss")));
        let own = sentinels[0].redis_settings();
        assert_eq!((own.username(), own.password()), (None, Some("s/p")));
    }

    #[test]
    fn the_protocol_parameter_is_ignored() {
        for url in [
            "redis://ann:p%26+s@host/2?protocol=resp3",
            "redis://ann:p%26+s@host/2?%70rotocol=3&protocol=resp3",
            "redis://ann:p%26+s@host/2?protocol=resp3?pass=mistyped",
            "unix:///redis.sock?user=ann&protocol=resp3&pass=p%26%2Bs&db=2",
            "redis+sentinel://ann:p%26+s@one/main/2?protocol=resp3",
        ] {
            let (login, sentinels) = match Address::parse(url).expect("readable").route {
                Route::Server(server) => (server.redis_settings().clone(), Vec::new()),
                Route::Sentinels { login, sentinels, .. } => (login, sentinels),
            };
            assert_eq!((login.username(), login.password(), login.db()), (Some("ann"), Some("p&+s"), 2), "{url}");
            assert!(!login.protocol().supports_resp3(), "{url}");
            assert!(sentinels.iter().all(|sentinel| !sentinel.redis_settings().protocol().supports_resp3()), "{url}");
        }
    }
}
