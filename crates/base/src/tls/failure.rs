//! Explains why a TLS handshake failed with a server that responded.
//!
//! It reads the text of rustls's errors, because the clients for PostgreSQL and Redis pass nothing else on.

use std::fmt;

/// What our cryptography provider, ring, can negotiate and verify.
pub(super) const SUPPORTED: &str = "judge-relay supports TLS 1.2 and 1.3 with ECDHE and the ciphers AES-GCM and \
    ChaCha20-Poly1305. Keys can be RSA (2048 to 8192 bits), Ed25519, or ECDSA on P-256 or P-384 with SHA-256 or \
    SHA-384, but not P-521";

/// How to make a certificate that every client of this process accepts.
const NEW_CERTIFICATE: &str = "make a new one with `openssl req -x509 -key NAME.key -out NAME.crt -days 365 -subj /CN=NAME \
     -addext subjectAltName=DNS:NAME -addext basicConstraints=CA:FALSE`, and add `-CA ca.crt -CAkey ca.key` unless it is self-signed";

/// What went wrong in a handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TlsCause {
    /// The certificate has X.509 version 1.
    OldCertificate,
    /// The certificate has only a common name.
    NoAlternativeName,
    WrongName,
    /// The certificate has expired, or isn't valid yet.
    OutOfDate,
    /// A key or a signature in the chain uses an algorithm that we can't verify.
    UnsupportedAlgorithm,
    /// The certificate was rejected for any other reason, usually an unknown authority.
    Untrusted,
    /// The server wants a client certificate, or doesn't trust ours.
    ClientCertificate,
    /// The server says that our client certificate has expired.
    ExpiredClientCertificate,
    /// The two sides share no version, cipher or key type.
    NothingInCommon,
    /// The response isn't TLS.
    NotTls,
    /// The server sent another alert, or broke the protocol.
    Other,
}

/// The first match counts.
const CAUSES: [(TlsCause, &[&str]); 11] = [
    (TlsCause::OldCertificate, &["UnsupportedCertVersion"]),
    (TlsCause::NoAlternativeName, &["not valid for any names"]),
    (TlsCause::WrongName, &["not valid for name"]),
    (TlsCause::OutOfDate, &["certificate expired", "certificate not valid yet"]),
    (TlsCause::UnsupportedAlgorithm, &["UnsupportedSignatureAlgorithm"]),
    (TlsCause::Untrusted, &["invalid peer certificate"]),
    // An alert comes from the server, so the certificate that it's about is ours.
    (TlsCause::ExpiredClientCertificate, &["alert: CertificateExpired"]),
    (
        TlsCause::ClientCertificate,
        &[
            "alert: CertificateRequired",
            "alert: CertificateRevoked",
            "alert: CertificateUnknown",
            "alert: UnknownCA",
            "alert: BadCertificate",
            "alert: UnsupportedCertificate",
        ],
    ),
    (
        TlsCause::NothingInCommon,
        &["alert: HandshakeFailure", "alert: ProtocolVersion", "alert: InsufficientSecurity", "peer is incompatible"],
    ),
    (TlsCause::NotTls, &["received corrupt message"]),
    (TlsCause::Other, &["received fatal alert", "peer misbehaved"]),
];

/// A failed handshake. It displays the error, followed by the fix if that is the same for every kind of server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsFailure {
    pub cause: TlsCause,
    error: String,
}

impl TlsFailure {
    /// Returns `None` if the error isn't about TLS, or if the server only closed the connection.
    pub fn of(error: &str) -> Option<TlsFailure> {
        let (cause, _) = CAUSES.into_iter().find(|(_, signs)| signs.iter().any(|sign| error.contains(sign)))?;
        // rustls appends the bytes of every algorithm's identifier.
        let error = error.split_once("Context {").map_or(error, |(name, _)| name);
        Some(TlsFailure { cause, error: error.to_owned() })
    }

    fn advice(&self) -> Option<String> {
        Some(match self.cause {
            TlsCause::OldCertificate => {
                format!("the certificate has X.509 version 1, but version 3 is required; {NEW_CERTIFICATE}")
            }
            TlsCause::NoAlternativeName => {
                format!("the certificate has no subjectAltName, and its common name does not count; {NEW_CERTIFICATE}")
            }
            TlsCause::OutOfDate => {
                "the certificate is not valid now; have it renewed, or correct this machine's clock".to_owned()
            }
            TlsCause::ExpiredClientCertificate => {
                "our client certificate has expired; renew the one in sslcert, or correct the server's clock".to_owned()
            }
            TlsCause::UnsupportedAlgorithm => {
                format!("a certificate in the server's chain has an unsupported key or signature. {SUPPORTED}")
            }
            // TLS 1.2 has no alert of its own for a missing client certificate.
            TlsCause::NothingInCommon => format!(
                "the server has no cipher, TLS version or key type in common with us, or it requires a client \
                 certificate. {SUPPORTED}"
            ),
            TlsCause::NotTls => "the server doesn't use TLS on this port".to_owned(),
            TlsCause::WrongName | TlsCause::Untrusted | TlsCause::ClientCertificate | TlsCause::Other => return None,
        })
    }
}

impl fmt::Display for TlsFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.advice() {
            Some(advice) => write!(f, "{}; {advice}", self.error),
            None => f.write_str(&self.error),
        }
    }
}

/// Adds a hint to the error of a connection attempt if the server hung up during the handshake. Some servers do that
/// instead of sending an alert, but so does a load balancer without a backend, so the server counts as unreachable.
pub fn with_hangup_hint(error: &str) -> String {
    if !["tls handshake eof", "Connection reset by peer"].iter().any(|sign| error.contains(sign)) {
        return error.to_owned();
    }
    format!(
        "{error}; a TLS server may hang up like this if it has no cipher or key type in common with us. {SUPPORTED}"
    )
}
