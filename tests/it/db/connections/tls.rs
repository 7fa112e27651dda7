//! Servers with certificates of a private authority.

use std::process::Command;

use diesel_async::SimpleAsyncConnection;
use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis};
use judge_relay_store::StoreError;
use judge_relay_store::db::connect::{ConnectCause, Connector};
use tempfile::TempDir;

use super::{connect, judges_one, on_loopback, port_of, redis_answers, streams};
use crate::harness::app::TestApp;
use crate::harness::database::rows;
use crate::harness::wait::until_contains;

/// `ca` has signed `server`, which is for localhost only. `other` is self-signed, and so is `leaf`, which is no authority. `ca` has
/// also signed `nameless`, which has only a common name, and `old`, which has version 1 unless OpenSSL is 3.2 or later.
/// `expired` is like `server`, but valid only in the second in which it was made. `p521` has a key on that
/// curve, and `sha512` is signed with that digest.
struct Certificates(TempDir);

impl Certificates {
    fn new() -> Certificates {
        let script = r#"
            make() { n=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=$n -keyout $n.key -out $n.crt "$@"; }
            make ca
            make other -addext subjectAltName=DNS:localhost
            make server -CA ca.crt -CAkey ca.key -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE
            make leaf -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE
            make nameless -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE
            make sha512 -sha512 -CA ca.crt -CAkey ca.key -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE
            make p521 -pkeyopt ec_paramgen_curve:P-521 -CA ca.crt -CAkey ca.key -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE
            cp server.key old.key
            openssl req -new -key old.key -subj /CN=localhost | openssl x509 -req -days 2 -CA ca.crt -CAkey ca.key -out old.crt
            cp server.key expired.key
            openssl req -new -key expired.key -subj /CN=expired -addext subjectAltName=DNS:localhost |
                openssl x509 -req -copy_extensions copy -days 0 -CA ca.crt -CAkey ca.key -out expired.crt
            { printf '\357\273\277'; cat ca.crt other.crt | sed 's/$/\r/'; } >'windows bundle.crt'
            if [ "$(id -u)" = 0 ]; then chown -R postgres . || chown -R nobody .; fi"#;
        let directory = tempfile::tempdir().unwrap();
        let made = Command::new("sh").args(["-ec", script]).current_dir(&directory).output().unwrap();
        assert!(made.status.success(), "{made:?}");
        Certificates(directory)
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    fn postgres(&self, name: &str) -> PrivatePostgres {
        let options = on_loopback().setting("ssl", "on").setting("ssl_ca_file", &self.path("ca.crt"));
        let options = options.setting("ssl_cert_file", &self.path(&format!("{name}.crt")));
        PrivatePostgres::start(&options.setting("ssl_key_file", &self.path(&format!("{name}.key")))).unwrap()
    }

    /// The server, and the URL of its TLS port.
    fn redis(&self, name: &str, asks_for_certificate: &str) -> (PrivateRedis, String) {
        let port = free_port().unwrap();
        let options =
            on_loopback().setting("tls-port", &port.to_string()).setting("tls-auth-clients", asks_for_certificate);
        let options = options.setting("tls-ca-cert-file", &self.path("ca.crt"));
        let options = options.setting("tls-cert-file", &self.path(&format!("{name}.crt")));
        let server = PrivateRedis::start(&options.setting("tls-key-file", &self.path(&format!("{name}.key")))).unwrap();
        let url = server.url().replace(&format!("127.0.0.1:{}", port_of(&server.url())), &format!("localhost:{port}"));
        (server, url.replace("redis:", "rediss:"))
    }
}

#[tokio::test]
#[ignore = "slow"]
async fn every_sslmode_verifies_what_it_should_and_errors_name_the_fix() {
    let files = Certificates::new();
    let (signed, self_signed) = (files.postgres("server"), files.postgres("other"));
    let (nameless, old) = (files.postgres("nameless"), files.postgres("old"));
    let plain = PrivatePostgres::start(&on_loopback()).unwrap();
    let cases = [
        (&signed, "localhost", "disable", "", None),
        (&signed, "localhost", "prefer", "", Some("sslrootcert")),
        (&signed, "localhost", "require", "", Some("sslrootcert")),
        (&signed, "localhost", "verify-ca", "", Some("sslrootcert")),
        (&signed, "localhost", "prefer", "ca.crt", None),
        (&signed, "localhost", "require", "windows%20bundle.crt", None),
        (&signed, "localhost", "verify-full", "ca.crt", None),
        (&signed, "127.0.0.1", "verify-full", "ca.crt", Some("host name")),
        (&signed, "127.0.0.1", "verify-ca", "ca.crt", None),
        (&signed, "127.0.0.1", "verify-ca", "other.crt", Some("sslrootcert")),
        (&self_signed, "localhost", "verify-full", "other.crt", None),
        (&self_signed, "127.0.0.1", "verify-full", "other.crt", Some("host name")),
        (&self_signed, "localhost", "verify-ca", "ca.crt", Some("sslrootcert")),
        (&nameless, "localhost", "verify-ca", "ca.crt", None),
        (&nameless, "localhost", "verify-full", "ca.crt", Some("has no subjectAltName")),
        (&old, "localhost", "verify-full", "ca.crt", Some("openssl req")),
        (&plain, "localhost", "prefer", "ca.crt", None),
        (&plain, "localhost", "verify-ca", "ca.crt", Some("does not support TLS")),
    ];
    for (server, host, mode, file, refusal) in cases {
        let file = if file.is_empty() { String::new() } else { files.path(file) };
        let url =
            format!("{}?sslmode={mode}&sslrootcert={file}&connect_timeout=60", server.url().replace("127.0.0.1", host));
        match (Connector::new(&url).unwrap().single().await, refusal) {
            (Ok(mut session), None) => {
                let error = StoreError::from(session.batch_execute("select 1 / 0").await.unwrap_err()).to_string();
                assert!(error.ends_with("(SQLSTATE 22012)"), "{url}: {error}");
            }
            (Err(error), Some(words)) if error.cause == ConnectCause::Rejected && error.text.contains(words) => {}
            (result, _) => panic!("{url}: {:?}", result.err()),
        }
    }
}

#[actix::test]
async fn the_service_works_with_ca_files_for_both_stores_and_client_certificates() {
    let files = Certificates::new();
    let (postgres, (_redis, redis_url)) = (files.postgres("server"), files.redis("server", "yes"));
    let [ca, certificate, key] = ["windows bundle.crt", "server.crt", "server.key"].map(|name| files.path(name));
    let url = format!("{}?sslmode=verify-ca&sslcert={certificate}&sslkey={key}", postgres.url());
    let redis_url = format!("{redis_url}?sslcert={certificate}&sslkey={key}");
    let variables = [
        ("DATABASE_URL", &*url),
        ("REDIS_URL", &redis_url),
        ("JUDGE_RELAY_DATABASE_CA_FILE", &ca),
        ("JUDGE_RELAY_REDIS_CA_FILE", &ca),
    ];
    let service = TestApp::builder().variables(&variables).log("info").serve().await;
    judges_one(&service, &postgres.url()).await;
    let ours = "select distinct ssl, client_dn from pg_stat_ssl join pg_stat_activity using (pid) where application_name like 'judge-relay%'";
    assert_eq!(rows(&connect(&postgres.url()).await, ours).await, ["t /CN=server"]);
}

#[tokio::test]
async fn redis_errors_name_password_tls_port_or_database_number() {
    let files = Certificates::new();
    let (server, with_tls) = files.redis("server", "no");
    let (plain, port) = (server.url(), port_of(&server.url()));
    let cases = [
        (format!("redis://:hunter2@127.0.0.1:{port}/0"), "wrong user or password"),
        (format!("redis://127.0.0.1:{port}/0"), "requires a password"),
        (plain.replace("/0", "/99"), "no such database number"),
        (format!("redis://127.0.0.1:{}", free_port().unwrap()), "nothing listens on that port"),
        (plain.replace("redis:", "rediss:"), "use redis://"),
        (with_tls.replace("rediss:", "redis:"), "use rediss://"),
        (with_tls.clone(), "sslrootcert"),
        (format!("{with_tls}?sslrootcert={}", files.path("other.crt")), "not trusted"),
        (format!("{with_tls}?sslrootcert={}", files.path("ca.crt")), "Ok("),
    ];
    let answers = futures_util::future::join_all(cases.iter().map(|(url, words)| redis_answers(url, words))).await;
    assert!(!answers.concat().contains("hunter2"), "{answers:?}");
    let causes = ["RedisError", "RedisError", "RedisError", "RedisUnreachable"];
    assert!(answers.iter().zip(causes).all(|(answer, cause)| answer.contains(cause)), "{answers:?}");
}

#[tokio::test]
async fn redis_errors_name_the_certificate_that_is_needed() {
    let files = Certificates::new();
    let cases = [
        ("server", "yes", "ca.crt", "sslcert and sslkey"),
        ("old", "no", "ca.crt", "openssl req"),
        ("leaf", "no", "leaf.crt", "Ok("),
    ];
    for (name, asks_for_certificate, trusted, words) in cases {
        let (_server, url) = files.redis(name, asks_for_certificate);
        redis_answers(&format!("{url}?sslrootcert={}", files.path(trusted)), words).await;
    }
}

#[tokio::test]
async fn an_expired_client_certificate_is_named_as_ours() {
    let files = Certificates::new();
    let (_server, url) = files.redis("server", "yes");
    let [ca, certificate, key] = ["ca.crt", "expired.crt", "expired.key"].map(|name| files.path(name));
    let url = format!("{url}?sslrootcert={ca}&sslcert={certificate}&sslkey={key}");
    redis_answers(&url, "our client certificate has expired").await;
}

#[tokio::test]
async fn an_unsupported_key_or_signature_is_explained_and_is_no_outage() {
    let files = Certificates::new();
    let trusted = files.path("ca.crt");
    for name in ["p521", "sha512"] {
        let postgres = files.postgres(name);
        let url = format!("{}?sslmode=verify-ca&sslrootcert={trusted}&connect_timeout=60", postgres.url());
        let error = Connector::new(&url).unwrap().single().await.err().unwrap();
        assert_eq!(error.cause, ConnectCause::Rejected, "{error}");
        assert!(error.text.contains("P-256 or P-384") && !error.text.contains('['), "{error}");

        let (_redis, url) = files.redis(name, "no");
        let error = redis_answers(&format!("{url}?sslrootcert={trusted}"), "P-256 or P-384").await;
        assert!(error.contains("cause: RedisError") && !error.contains('['), "{error}");
    }
}

#[tokio::test]
async fn redis_trusts_only_what_the_url_names() {
    let files = Certificates::new();
    let cases = [
        ("other", "localhost", "", "other.crt", "Ok("),
        ("other", "localhost", "verify-ca", "", "not trusted"),
        ("other", "127.0.0.1", "", "other.crt", "add sslmode=verify-ca&sslrootcert"),
        ("other", "127.0.0.1", "verify-ca", "other.crt", "Ok("),
        ("other", "127.0.0.1", "verify-ca", "leaf.crt", "not trusted"),
        ("server", "127.0.0.1", "require", "server.crt", "add sslmode=verify-ca&sslrootcert"),
        ("server", "127.0.0.1", "verify-ca", "server.crt", "Ok("),
        ("server", "127.0.0.1", "verify-ca", "nameless.crt", "not trusted"),
        ("nameless", "localhost", "", "ca.crt", "add sslmode=verify-ca&sslrootcert"),
        ("nameless", "localhost", "verify-ca", "ca.crt", "Ok("),
    ];
    let checks = cases.map(|(name, host, mode, trusted, words)| {
        let (server, url) = files.redis(name, "no");
        let trusted = if trusted.is_empty() { String::new() } else { files.path(trusted) };
        (server, format!("{}?sslmode={mode}&sslrootcert={trusted}", url.replace("localhost", host)), words)
    });
    futures_util::future::join_all(checks.iter().map(|(_, url, words)| redis_answers(url, words))).await;
}

#[tokio::test]
async fn a_listed_certificate_expires() {
    let files = Certificates::new();
    let (_server, url) = files.redis("expired", "no");
    let url = format!("{url}?sslmode=verify-ca&sslrootcert={}", files.path("expired.crt"));
    until_contains("is not valid now", async || format!("{:?}", streams(&url).now_ms().await)).await;
}
