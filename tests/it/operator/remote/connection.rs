//! The URL, the token and whatever is in between.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, channel};

use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_operations::common::shell::needs_database;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::json;

use super::{Said, remote, remote_as, token_of, with_token};
use crate::harness::app::TestApp;

const TOKEN: &str = "jr_never-to-be-printed";

fn response(status: &str, headers: &str, body: &str) -> String {
    format!("HTTP/1.1 {status}\r\n{headers}connection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

fn caller_of(version: &str) -> String {
    let caller = json!({"name": "ci", "role": "operator", "tenant": "default", "version": version, "upload_bytes": 1});
    response("200 OK", "", &caller.to_string())
}

fn head_of(stream: &mut impl Read) -> String {
    let lines = BufReader::new(stream).lines().map_while(Result::ok);
    Vec::from_iter(lines.take_while(|line| !line.is_empty())).join("\n")
}

/// A server on this machine. Returns its URL, and the heads of the requests that `serve` has reported.
fn stand_in(mut serve: impl FnMut(TcpStream, &dyn Fn(String)) + Send + 'static) -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (heard, heads) = channel();
    let report = move |head| heard.send(head).unwrap_or_default();
    std::thread::spawn(move || listener.incoming().for_each(|stream| serve(stream.unwrap(), &report)));
    (url, heads)
}

/// It gives these responses in turn, and then keeps repeating the last one.
fn responding(responses: &[String]) -> (String, Receiver<String>) {
    let last = responses.last().unwrap().clone();
    let mut responses = Vec::from(responses).into_iter().chain(std::iter::repeat(last));
    stand_in(move |mut stream, report| {
        report(head_of(&mut stream));
        stream.write_all(responses.next().unwrap().as_bytes()).unwrap();
    })
}

fn assert_fails(said: &Said, code: i32, cause: &str) {
    assert!(said.code == code && said.stdout.is_empty() && said.stderr.contains(cause), "{cause}: {said:?}");
    assert!(!said.stderr.contains(TOKEN), "{said:?}");
}

#[tokio::test]
async fn whatever_responds_instead_of_the_service_is_named() {
    let (elsewhere, redirected) = responding(&[caller_of(env!("CARGO_PKG_VERSION"))]);
    let page = "content-type: text/html; charset=utf-8\r\n";
    let old_service = json!({"type": "urn:judge-relay:no-such-route", "title": "", "detail": ""}).to_string();
    for (answer, cause) in [
        (response("200 OK", page, &format!("<p>Log in, {TOKEN}")), "login page"),
        (response("401 Unauthorized", page, "<p>Log in"), "login page"),
        (response("307 Temporary Redirect", &format!("location: {elsewhere}/?{TOKEN}\r\n"), ""), "redirects to http"),
        (response("200 OK", "", &json!(TOKEN).to_string()), "isn't what this version of judge-relay expects"),
        (response("404 Not Found", "", "{}"), "doesn't come from judge-relay"),
        (response("404 Not Found", "", &old_service), "an older version"),
        (response("502 Bad Gateway", page, ""), "can't reach a replica"),
        (caller_of("99.0.0"), "the service is version 99.0.0"),
        ("SSH-2.0-OpenSSH\r\n".to_owned(), "isn't HTTP"),
    ] {
        let said = Said::by(&mut with_token(&responding(&[answer]).0, TOKEN, &["problems", "list"])).await;
        assert_fails(&said, 1, cause);
        assert_eq!(said.stderr.lines().count(), 1, "{said:?}");
    }
    assert_eq!(redirected.try_iter().count(), 0);

    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let url = format!("http://{}", closed.local_addr().unwrap());
    assert_fails(&Said::by(&mut with_token(&url, TOKEN, &["status"])).await, 1, "cannot connect");
    assert_fails(&Said::by(&mut with_token(&url, "", &["status"])).await, 2, "JUDGE_RELAY_TOKEN is missing");
}

#[tokio::test]
async fn a_read_is_repeated_but_an_action_that_may_have_happened_is_not() {
    let patched = format!("{}.{}.999", env!("CARGO_PKG_VERSION_MAJOR"), env!("CARGO_PKG_VERSION_MINOR"));
    let list = response("200 OK", "", r#"{"items": [], "next": null}"#);
    let responses = [caller_of(&patched), String::new(), response("504 Gateway Timeout", "", ""), list];

    let (url, heads) = responding(&responses);
    let said = Said::by(&mut with_token(&url, TOKEN, &["problems", "list", "--json"])).await;
    assert_eq!((said.json(), said.code, heads.try_iter().count()), (json!([]), 0, 4), "{said:?}");

    let (url, heads) = responding(&responses);
    let said = Said::by(&mut with_token(&url, TOKEN, &["problems", "restore", "sum", "1"])).await;
    assert_fails(&said, 1, "may have been carried out");
    assert_eq!(heads.try_iter().count(), 2);
}

#[tokio::test]
async fn plain_http_goes_through_the_proxy_with_a_warning_unless_it_stays_on_this_machine() {
    let (proxy, heads) = responding(&[caller_of("99.0.0")]);
    let with_login = proxy.replace("//", "//ann:secret@");
    let said = Said::by(with_token("http://relay.invalid/jr/", TOKEN, &["status"]).env("http_proxy", with_login)).await;
    assert_fails(&said, 1, "version 99.0.0");
    assert!(said.stderr.contains("plain HTTP") && !said.stderr.contains("secret"), "{said:?}");
    let head = heads.try_recv().unwrap();
    assert!(head.starts_with("GET http://relay.invalid/jr/v1/caller ") && head.contains("YW5uOnNlY3JldA"), "{head}");

    let (url, _) = responding(&[caller_of("98.0.0")]);
    let said = Said::by(with_token(&url, TOKEN, &["status"]).env("http_proxy", proxy)).await;
    assert_fails(&said, 1, "version 98.0.0");
    assert!(!said.stderr.contains("plain HTTP"), "{said:?}");
}

#[tokio::test]
async fn https_goes_through_a_tunnel_and_trusts_a_private_authority() {
    const MAKE_CERTIFICATES: &str = "
        make() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \"$@\"; }
        make -subj /CN=ca -keyout ca.key -out ca.crt
        make -subj /CN=relay -keyout relay.key -out relay.crt -CA ca.crt -CAkey ca.key \
            -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:relay.invalid";
    let folder = tempfile::tempdir().unwrap();
    let made = std::process::Command::new("sh").args(["-ec", MAKE_CERTIFICATES]).current_dir(&folder).output().unwrap();
    assert!(made.status.success(), "{made:?}");
    let certificate = CertificateDer::from_pem_file(folder.path().join("relay.crt")).unwrap();
    let key = PrivateKeyDer::from_pem_file(folder.path().join("relay.key")).unwrap();
    let provider = Arc::clone(judge_relay_base::tls::system_client_config().crypto_provider());
    let builder = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
    let tls = Arc::new(builder.with_no_client_auth().with_single_cert(vec![certificate], key).unwrap());
    let (proxy, heads) = stand_in(move |mut stream, report| {
        report(head_of(&mut stream));
        stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").unwrap();
        let mut secured = StreamOwned::new(ServerConnection::new(Arc::clone(&tls)).unwrap(), stream);
        report(head_of(&mut secured));
        // It fails if the command doesn't trust the certificate.
        secured.write_all(caller_of("99.0.0").as_bytes()).unwrap_or_default();
    });
    let mut command = with_token("https://relay.invalid", TOKEN, &["status"]);
    command.env("HTTPS_PROXY", proxy.replace("//", "//ann:secret@"));

    let said = Said::by(command.env("SSL_CERT_FILE", folder.path().join("ca.crt"))).await;
    assert_fails(&said, 1, "version 99.0.0");
    let [to_proxy, to_service] = [heads.try_recv().unwrap(), heads.try_recv().unwrap()];
    assert!(to_proxy.starts_with("CONNECT relay.invalid:443 ") && to_proxy.contains("YW5uOnNlY3JldA"), "{to_proxy}");
    assert!(!to_proxy.contains(TOKEN) && to_service.contains(TOKEN) && !to_service.contains("YW5uOnNlY3JldA"));

    assert_fails(&Said::by(command.env_remove("SSL_CERT_FILE")).await, 1, "set SSL_CERT_FILE");
}

#[actix::test]
async fn the_token_decides_the_tenant_the_rights_and_the_name() {
    let site = TestApp::builder().serve().await;
    let school = json!({"name": "setter", "role": "operator", "tenant": "school"});
    let made = site.act(ADMIN_TOKEN, "/v1/admin/tokens", &school).await.json_with(201);
    let setter = made["token"].as_str().unwrap();
    let zip = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&zip, crate::harness::problems::zip_of_pairs(&[("1\n", "1\n")])).unwrap();
    let upload = ["problems", "upload", "sum", zip.path().to_str().unwrap()];

    // As a secret file or an env file would give them.
    let mut command = with_token(&format!("\"{}/\"", site.base), &format!("{setter}\r\n"), &upload);
    let said = Said::by(command.env("JUDGE_RELAY_ADMIN_TENANT", "other")).await;
    assert_eq!((said.code, &*said.stderr), (0, ""), "{said:?}");
    let audited =
        "select actor || ' ' || (details::jsonb ->> 'tenant') from operator_actions where action = 'problem.upload'";
    assert_eq!(site.database.rows(audited).await, ["setter school"]);

    let of_school = ["problems", "show", "sum", "--tenant", "school"];
    assert_eq!(remote_as(&site, setter, &of_school).await.code, 0);
    assert_eq!(remote(&site, &of_school).await.code, 0);
    assert_fails(&remote(&site, &of_school[..3]).await, 1, "there is no problem sum");
    assert_fails(&remote(&site, &["problems", "list", "--tenant", "schol"]).await, 1, "--tenant must be a tenant that");
    let viewer = token_of(&site, "viewer").await;
    assert_fails(&remote_as(&site, &viewer, &of_school).await, 1, "doesn't belong to the tenant \"school\"");
    assert_fails(&remote_as(&site, &viewer, &upload).await, 1, "one of these roles: operator, admin");

    let expired = token_of(&site, "operator").await;
    site.database.execute("update api_tokens set expires_at = now() where name = 'operator'").await;
    assert_fails(&remote_as(&site, &expired, &["status"]).await, 1, "has expired");
    let below = format!("{}/v1", site.base);
    assert_fails(&Said::by(&mut with_token(&below, setter, &["status"])).await, 1, "an extra path");
}

#[actix::test]
async fn only_the_option_leads_to_the_database_while_the_url_is_set() {
    let site = TestApp::builder().without_actors().await;
    let (url, heads) = responding(&[caller_of("99.0.0")]);
    let run = async |words: &str| {
        let mut command = with_token(&url, TOKEN, &Vec::from_iter(words.split(' ')));
        Said::by(command.env("DATABASE_URL", site.database_url()).env("JUDGE_RELAY_DATA", "/nonexistent")).await
    };
    for words in [
        "migrate",
        "tokens list",
        "audit",
        "erase --user ann",
        "gradings list",
        "webhooks list",
        "quarantine list",
        "data-loss list",
        "instances",
        "status",
        "problems list",
        "submissions count",
        "lanes list",
        "dead-letters list",
        "disqualifications",
    ] {
        let said = run(words).await;
        let (code, cause) = if needs_database(words) { (2, "needs the database") } else { (1, "version 99.0.0") };
        assert_fails(&said, code, cause);
        assert_eq!(said.stderr.lines().count(), 1, "{words}: {said:?}");
    }
    assert_eq!(heads.try_iter().count(), 6);

    let option = format!("--database-url={}", site.database_url());
    for words in [format!("problems list {option}"), format!("problems {option} list"), format!("tokens list {option}")]
    {
        assert_eq!(run(&words).await.code, 0, "{words}");
    }
    assert_eq!(heads.try_iter().count(), 0);
}
