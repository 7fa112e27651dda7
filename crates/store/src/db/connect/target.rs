//! Reads `DATABASE_URL`. tokio-postgres interprets its parameters, except those that it does not know or reads unlike libpq.
//!
//! Errors name the wrong part and never quote the URL: it holds a password.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use judge_relay_base::password_file::{self, PasswordFile};
use judge_relay_base::tls::StoreTls;
use judge_relay_protocol::connection_string::{self, Parameters};
use tokio_postgres::Config;
use tokio_postgres::config::{Host, SslMode};

const PORT: u16 = 5432;
/// For one server's whole exchange, unless the URL has `connect_timeout`.
const CONNECT_LIMIT: Duration = Duration::from_secs(3);
/// Finds connections that a firewall has dropped while their server is well.
const KEEPALIVE: Duration = Duration::from_secs(10);

/// One host of the URL.
pub(super) struct Endpoint {
    pub(super) host: Host,
    /// `hostaddr`: used instead of resolving the name.
    pub(super) address: Option<IpAddr>,
    pub(super) port: u16,
}

impl std::fmt::Display for Endpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.host {
            Host::Tcp(name) => write!(f, "{name}:{}", self.port),
            Host::Unix(directory) => write!(f, "{}:{}", directory.display(), self.port),
        }
    }
}

/// What a URL says.
pub struct Target {
    pub(super) endpoints: Vec<Endpoint>,
    /// Everything that is the same for all hosts, without a host.
    pub common: Config,
    pub(super) tls: StoreTls,
    /// It replaces the password of `common`.
    pub(super) password_file: Option<PasswordFile>,
    /// The settings in `options`. They are applied after connecting, because poolers refuse that parameter.
    pub(super) settings: Vec<(String, String)>,
    pub(super) connect_limit: Duration,
}

impl Target {
    /// The error continues a sentence that begins with the variable's name.
    pub fn parse(url: &str) -> Result<Target, String> {
        let mut parameters = connection_string::parse(url)?;
        let password = parameters.remove("password");
        let password_file = parameters
            .remove(password_file::PARAMETER)
            .map(|path| PasswordFile::checked(&String::from_utf8_lossy(&path)))
            .transpose()
            .map_err(|error| format!("has a password_file that {error}"))?;
        let (pairs, tls) = translate(&parameters)?;
        let parsed: Config = pairs.parse().map_err(|error: tokio_postgres::Error| {
            let cause = std::error::Error::source(&error).map(ToString::to_string).unwrap_or_default();
            format!("cannot be used: {}; correct or remove that part", cause.replace("unknown", "unsupported"))
        })?;
        if parsed.get_ssl_mode() != SslMode::Disable {
            tls.check().map_err(|error| format!("cannot be used: {error:#}"))?;
        }
        let mut common = without_hosts(&parsed);
        if let Some(password) = password {
            common.password(password);
        }
        let (settings, others) = split_options(parsed.get_options().unwrap_or_default());
        if !others.is_empty() {
            // Some providers route by them.
            common.options(others.join(" "));
        }
        let connect_limit = parsed.get_connect_timeout().copied().unwrap_or(CONNECT_LIMIT).min(Duration::from_hours(1));
        Ok(Target { endpoints: endpoints(&parsed)?, common, tls, password_file, settings, connect_limit })
    }
}

/// Splits the parameters into `name=value` pairs that tokio-postgres understands and the files for TLS.
fn translate(parameters: &Parameters) -> Result<(String, StoreTls), String> {
    let (mut tls, mut pairs) = (StoreTls::default(), Vec::new());
    let mut keep = |name: &str, value: &str| pairs.push(connection_string::pair(name, value));
    // In the order of the names, so that sslmode overrides ssl, and sslrootcert=system overrides both.
    for (name, value) in parameters {
        let value = &*String::from_utf8_lossy(value);
        match (name.as_str(), value) {
            ("sslmode", "disable" | "prefer" | "require") => keep(name, value),
            ("sslmode", "verify-ca" | "verify-full") | ("sslrootcert", "system") | ("ssl", "true") => {
                tls.ignores_name = value == "verify-ca";
                keep("sslmode", "require");
            }
            ("sslmode", _) => {
                return Err(
                    "has an unsupported sslmode; use disable, prefer, require, verify-ca or verify-full".to_owned()
                );
            }
            ("passfile", _) => {
                return Err(
                    "has the unsupported option `passfile`; write only the password into a file, and name that \
                            with JUDGE_RELAY_DATABASE_PASSWORD_FILE"
                        .to_owned(),
                );
            }
            ("sslrootcert", _) => tls.ca_file = Some(PathBuf::from(value)),
            ("sslcert", _) => tls.certificate = Some(PathBuf::from(value)),
            ("sslkey", _) => tls.key = Some(PathBuf::from(value)),
            ("target_session_attrs", "primary") => keep(name, "read-write"),
            // These ask for the default behaviour, or for a name that ours would replace.
            ("gssencmode", "disable" | "prefer")
            | ("sslsni", "1")
            | ("sslcompression" | "keepalives_count", "0")
            | ("client_encoding", "utf8" | "UTF8" | "utf-8" | "UTF-8")
            | ("fallback_application_name", _) => {}
            ("keepalives_count", _) if value.parse::<u32>().is_ok() => keep("keepalives_retries", value),
            _ => keep(name, value),
        }
    }
    Ok((pairs.join(" "), tls))
}

fn endpoints(config: &Config) -> Result<Vec<Endpoint>, String> {
    let (addresses, ports) = (config.get_hostaddrs(), config.get_ports());
    let mut hosts = config.get_hosts().to_vec();
    if hosts.is_empty() {
        hosts.extend(addresses.iter().map(|address| Host::Tcp(address.to_string())));
    }
    let is_malformed =
        |host: &Host| matches!(host, Host::Tcp(name) if name.is_empty() || name.contains([' ', '<', '$', '@', '[']));
    if hosts.is_empty() || hosts.iter().any(is_malformed) {
        return Err("must name a host: postgres://user:password@host:5432/database".to_owned());
    }
    if ports.len() > 1 && ports.len() != hosts.len() {
        return Err("must have one port, or one for each host".to_owned());
    }
    if !addresses.is_empty() && addresses.len() != hosts.len() {
        return Err("must have one hostaddr for each host, or none".to_owned());
    }
    let endpoint = |(at, host): (usize, Host)| {
        let port = ports.get(at).or(ports.first()).copied().unwrap_or(PORT);
        Endpoint { host, address: addresses.get(at).copied(), port }
    };
    Ok(hosts.into_iter().enumerate().map(endpoint).collect())
}

/// A `Config` cannot forget its hosts, so the rest is copied.
fn without_hosts(from: &Config) -> Config {
    let mut to = Config::new();
    let keepalives_idle = Some(from.get_keepalives_idle()).filter(|idle| *idle != to.get_keepalives_idle());
    to.ssl_mode(from.get_ssl_mode())
        .ssl_negotiation(from.get_ssl_negotiation())
        .channel_binding(from.get_channel_binding())
        .target_session_attrs(from.get_target_session_attrs())
        .keepalives(from.get_keepalives())
        .keepalives_idle(keepalives_idle.unwrap_or(KEEPALIVE))
        .keepalives_interval(from.get_keepalives_interval().unwrap_or(KEEPALIVE))
        .keepalives_retries(from.get_keepalives_retries().unwrap_or(3));
    if let Some(user) = from.get_user() {
        to.user(user);
    }
    if let Some(database) = from.get_dbname() {
        to.dbname(database);
    }
    if let Some(limit) = from.get_tcp_user_timeout() {
        to.tcp_user_timeout(*limit);
    }
    to
}

/// Separates `-c name=value` and `--name=value` from other words. A backslash escapes the next character, as in PostgreSQL.
fn split_options(options: &str) -> (Vec<(String, String)>, Vec<String>) {
    let (mut words, mut word, mut characters) = (Vec::new(), String::new(), options.chars());
    while let Some(character) = characters.next() {
        match character {
            '\\' => word.extend(characters.next()),
            _ if character.is_ascii_whitespace() => words.push(std::mem::take(&mut word)),
            _ => word.push(character),
        }
    }
    let mut words = words.into_iter().chain([word]).filter(|word| !word.is_empty());
    let (mut settings, mut others) = (Vec::new(), Vec::new());
    while let Some(mut word) = words.next() {
        if word == "-c" {
            word.extend(words.next());
        }
        match word.strip_prefix("-c").or(word.strip_prefix("--")).and_then(|pair| pair.split_once('=')) {
            Some((name, value)) => settings.push((name.replace('-', "_"), value.to_owned())),
            None => others.push(word),
        }
    }
    (settings, others)
}
