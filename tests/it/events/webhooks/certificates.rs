//! Which receivers a CA file makes trusted, against TLS servers that the tests have started.

use std::fs;
use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener};
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;

use judge_relay::actors::events::webhook_sender::client::Client;
use judge_relay_base::tls;
use judge_relay_protocol::webhook::delivery::DeliveryOutcome;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use tempfile::TempDir;

use super::addresses::policy;
use super::client::request_to;
use crate::harness::engine::PATIENCE;

/// Each `by-NAME` is a server's certificate for ::1 that `NAME` has signed. `own` and `leaf` are self-signed for ::1,
/// and only `own` is an authority. `unmarked` and `signer` have no basic constraints, `old` has X.509 version 1, and
/// `unusual` has numbers that a strict parser refuses.
const MAKE_CERTIFICATES: &str = r#"
    printf '[req]\ndistinguished_name = name\n[name]\n' >empty.cnf
    make() {
        name=$1; shift
        openssl req -x509 -config empty.cnf -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
            -subj /CN=$name -keyout $name.key -out $name.crt "$@"
    }
    authority='-addext basicConstraints=CA:TRUE'
    address='-addext subjectAltName=IP:::1'
    make ca $authority
    make middle $authority -CA ca.crt -CAkey ca.key
    make own $authority $address
    make leaf -addext basicConstraints=CA:FALSE $address
    make unmarked $address
    make signer -addext keyUsage=keyCertSign
    make unusual -addext basicConstraints=CA:TRUE,pathlen:10000 -set_serial 0x$(printf '7%047d' 0)
    cp ca.key old.key
    openssl req -new -config empty.cnf -key old.key -subj /CN=old -out old.csr
    # Since OpenSSL 3.2, only `req` can make version 1.
    openssl req -x509v1 -config empty.cnf -key old.key -subj /CN=old -out old.crt ||
        openssl x509 -req -in old.csr -key old.key -out old.crt
    for issuer in ca middle leaf unmarked signer unusual old by-ca; do
        make by-$issuer -addext basicConstraints=CA:FALSE $address -CA $issuer.crt -CAkey $issuer.key
    done
    cat by-middle.crt middle.crt >whole-chain.crt
    cp by-middle.key whole-chain.key"#;

struct Certificates(TempDir);

impl Certificates {
    fn new() -> Certificates {
        let folder = tempfile::tempdir().unwrap();
        let made = Command::new("sh").args(["-ec", MAKE_CERTIFICATES]).current_dir(&folder).output().unwrap();
        assert!(made.status.success(), "{made:?}");
        Certificates(folder)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(format!("{name}.crt"))
    }

    fn client(&self, listed: &str) -> Client {
        let trusted = Arc::new(tls::client_config(Some(&self.path(listed))).unwrap());
        Client::new(policy("::1", ""), PATIENCE, trusted, |_| Vec::new())
    }

    /// It remembers its sessions, so a client could resume them.
    fn server(&self, name: &str) -> Arc<ServerConfig> {
        let chain = tls::certificates(&self.path(name)).unwrap();
        let key = PrivateKeyDer::from_pem_file(self.path(name).with_extension("key")).unwrap();
        let provider = Arc::clone(tls::system_client_config().crypto_provider());
        let builder = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
        Arc::new(builder.with_no_client_auth().with_single_cert(chain, key).unwrap())
    }
}

/// Sends one request to a new receiver. The error is that of the attempt.
async fn deliver(client: &Client, server: &Arc<ServerConfig>) -> Result<(), String> {
    let listener = TcpListener::bind("[::1]:0").unwrap();
    let address = listener.local_addr().unwrap();
    let connection = ServerConnection::new(Arc::clone(server)).unwrap();
    let receiver = std::thread::spawn(move || -> io::Result<Vec<u8>> {
        let mut stream = StreamOwned::new(connection, listener.accept()?.0);
        let mut request = Vec::new();
        while !request.ends_with(b"{}") {
            let mut byte = [0];
            stream.read_exact(&mut byte)?;
            request.extend(byte);
        }
        stream.write_all(b"HTTP/1.1 204 No Content\r\n\r\n")?;
        Ok(request)
    });
    let (_, attempt) = client.send(&request_to(format!("https://{address}/"))).await;
    if let Some(error) = attempt.error {
        return Err(error);
    }
    let request = String::from_utf8(receiver.join().unwrap().unwrap()).unwrap();
    assert!(request.contains(&format!("host: {address}\r\n")), "{request}");
    Ok(())
}

#[actix::test]
async fn only_an_authority_vouches_for_others() {
    let files = Certificates::new();
    for (shown, listed, is_trusted) in [
        ("by-ca", "ca", true),
        ("by-signer", "signer", true),
        ("by-unusual", "unusual", true),
        ("by-old", "old", true),
        ("whole-chain", "ca", true),
        ("by-middle", "middle", true),
        ("own", "own", true),
        ("leaf", "leaf", true),
        ("unmarked", "unmarked", true),
        ("by-ca", "by-ca", true),
        ("by-middle", "ca", false),
        ("by-leaf", "leaf", false),
        ("by-unmarked", "unmarked", false),
        ("by-by-ca", "by-ca", false),
    ] {
        match deliver(&files.client(listed), &files.server(shown)).await {
            Ok(()) => assert!(is_trusted, "{listed} vouches for {shown}"),
            Err(error) => assert!(!is_trusted && error.contains("intermediate"), "{shown} with {listed}: {error}"),
        }
    }
}

#[actix::test]
async fn a_receiver_without_a_common_cipher_gets_the_list_of_ours() {
    const HANDSHAKE_FAILURE: [u8; 7] = [21, 3, 3, 0, 2, 2, 40];
    let files = Certificates::new();
    // Some servers send an alert, and others just hang up.
    for (response, beginning) in [(&HANDSHAKE_FAILURE[..], "the TLS handshake failed"), (&[], "cannot connect")] {
        let listener = TcpListener::bind("[::1]:0").unwrap();
        let url = format!("https://{}/", listener.local_addr().unwrap());
        std::thread::spawn(move || -> io::Result<u64> {
            let (mut socket, _) = listener.accept()?;
            socket.write_all(response)?;
            socket.shutdown(Shutdown::Write)?;
            io::copy(&mut socket, &mut io::sink())
        });
        let (outcome, attempt) = files.client("ca").send(&request_to(url)).await;
        let error = attempt.error.unwrap();
        assert!(error.starts_with(beginning) && error.contains("AES-GCM") && error.ends_with("P-521"), "{error}");
        assert_eq!(outcome, DeliveryOutcome::NotSent);
    }
}

#[actix::test]
async fn the_file_is_read_again() {
    let files = Certificates::new();
    let other = fs::read(files.path("own")).unwrap();
    let both = [other.clone(), fs::read(files.path("ca")).unwrap()].concat();
    fs::write(files.path("listed"), &other).unwrap();
    let client = files.client("listed");
    let server = files.server("by-ca");
    for (change, text, is_trusted) in [
        ("none", &other[..], false),
        ("added", &both[..], true),
        ("half written", &both[..100], true),
        ("removed", &other[..], false),
    ] {
        fs::write(files.path("listed"), text).unwrap();
        assert_eq!(deliver(&client, &server).await.is_ok(), is_trusted, "{change}");
    }
}
