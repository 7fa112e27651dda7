//! Verified TLS for every client in the process. There is no switch to turn the verification off.

use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use anyhow::{Context, anyhow, bail, ensure};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WantsClientCert, WebPkiServerVerifier, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, ConfigBuilder, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};

static SYSTEM_ROOTS: LazyLock<RootCertStore> = LazyLock::new(|| {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    roots
});

/// How to make a certificate that every client of this process accepts.
const NEW_CERTIFICATE: &str = "make a new one with `openssl req -x509 -key NAME.key -out NAME.crt -days 365 -subj /CN=NAME \
     -addext subjectAltName=DNS:NAME -addext basicConstraints=CA:FALSE`, and add `-CA ca.crt -CAkey ca.key` unless it is self-signed";

/// The fault and its fix, if an error of rustls is about a kind of certificate that only OpenSSL's clients accept.
pub fn certificate_fault(error: &str) -> Option<String> {
    let faults = [
        ("UnsupportedCertVersion", "has X.509 version 1, but version 3 is required"),
        ("not valid for any names", "has no subjectAltName, and its common name does not count"),
    ];
    let (_, fault) = faults.into_iter().find(|(words, _)| error.contains(words))?;
    Some(format!("the certificate {fault}; {NEW_CERTIFICATE}"))
}

/// Trusts the system's certificate authorities and, if given, the authorities and server certificates of a PEM file.
pub fn client_config(ca_file: Option<&Path>) -> anyhow::Result<ClientConfig> {
    let listed = ca_file.map(certificates).transpose()?;
    Ok(trusting(SYSTEM_ROOTS.clone(), listed, false)?.with_no_client_auth())
}

/// Trusts only the system's certificate authorities.
pub fn system_client_config() -> ClientConfig {
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
    #[expect(clippy::expect_used, reason = "a fact of the build, which no input changes")]
    let builder = builder.expect("ring supports the default versions of TLS");
    builder.with_root_certificates(SYSTEM_ROOTS.clone()).with_no_client_auth()
}

/// The certificates of a PEM file: at least one, and all usable.
pub fn certificates(path: &Path) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let name = path.display();
    let bytes = std::fs::read(path).with_context(|| format!("{name} cannot be read"))?;
    let found = CertificateDer::pem_slice_iter(without_bom(&bytes)).collect::<Result<Vec<_>, _>>().unwrap_or_default();
    ensure!(!found.is_empty(), "{name} must hold PEM certificates, which begin with -----BEGIN CERTIFICATE-----");
    let (_, unusable) = RootCertStore::empty().add_parsable_certificates(found.iter().cloned());
    ensure!(unusable == 0, "{name} holds a damaged certificate");
    Ok(found)
}

/// A PEM file without the byte order mark that Windows editors add.
fn without_bom(pem: &[u8]) -> &[u8] {
    pem.strip_prefix("\u{feff}".as_bytes()).unwrap_or(pem)
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

fn trusting(
    mut roots: RootCertStore,
    listed: Option<Vec<CertificateDer<'static>>>,
    ignores_name: bool,
) -> anyhow::Result<ConfigBuilder<ClientConfig, WantsClientCert>> {
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    let Some(listed) = listed else { return Ok(builder.with_root_certificates(roots)) };
    roots.add_parsable_certificates(listed.iter().cloned());
    let standard = WebPkiServerVerifier::builder_with_provider(roots.into(), provider()).build()?;
    let verifier = PrivateAuthority { standard, listed, ignores_name };
    Ok(builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier)))
}

/// The TLS parameters in the URL of a store.
#[derive(Clone, Debug, Default)]
pub struct StoreTls {
    /// `sslrootcert`: trusted instead of the system's authorities.
    pub ca_file: Option<PathBuf>,
    /// `sslmode=verify-ca`. Counts only with `ca_file`: anybody can get a certificate from a public authority.
    pub ignores_name: bool,
    /// `sslcert`: the client's certificate.
    pub certificate: Option<PathBuf>,
    /// `sslkey`: its key.
    pub key: Option<PathBuf>,
}

impl StoreTls {
    /// Whether the URL names any file.
    pub fn has_files(&self) -> bool {
        self.ca_file.is_some() || self.certificate.is_some() || self.key.is_some()
    }

    /// Fails if a file cannot be used.
    pub fn check(&self) -> anyhow::Result<()> {
        if self.has_files() { self.client_config().map(drop) } else { Ok(()) }
    }

    /// Reads the files at each call, so that renewed certificates need no restart.
    pub fn client_config(&self) -> anyhow::Result<ClientConfig> {
        let listed = self.ca_file.as_deref().map(certificates).transpose().context("sslrootcert")?;
        let roots = if listed.is_some() { RootCertStore::empty() } else { SYSTEM_ROOTS.clone() };
        let builder = trusting(roots, listed, self.ignores_name)?;
        let (certificate, key) = match (&self.certificate, &self.key) {
            (Some(certificate), Some(key)) => (certificate, key),
            (None, None) => return Ok(builder.with_no_client_auth()),
            _ => bail!("a client certificate needs both sslcert and sslkey"),
        };
        let chain = certificates(certificate).context("sslcert")?;
        // The parser's error may quote the key.
        let key = PrivateKeyDer::from_pem_file(key)
            .ok()
            .with_context(|| format!("sslkey: {} must be a readable, unencrypted PEM key", key.display()))?;
        builder.with_client_auth_cert(chain, key).map_err(|error| match certificate_fault(&error.to_string()) {
            Some(fault) => anyhow!("sslcert: {fault}"),
            None => anyhow!("sslcert and sslkey cannot be used together: {error}"),
        })
    }
}

/// The standard verification, with two additions: `verify-ca`, and trust in a listed certificate of the server itself.
#[derive(Debug)]
struct PrivateAuthority {
    standard: Arc<WebPkiServerVerifier>,
    listed: Vec<CertificateDer<'static>>,
    ignores_name: bool,
}

impl ServerCertVerifier for PrivateAuthority {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let verified = match self.standard.verify_server_cert(certificate, intermediates, name, ocsp, now) {
            // webpki refuses an authority's certificate as a server's, and one whose issuer it does not know. It has
            // checked the dates by then.
            Err(Error::InvalidCertificate(CertificateError::Other(_) | CertificateError::UnknownIssuer))
                if self.listed.contains(certificate) =>
            {
                verify_server_name(&ParsedCertificate::try_from(certificate)?, name)
            }
            other => other.map(drop),
        };
        match verified {
            // The name is checked last, so the chain is valid.
            Err(Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) if self.ignores_name => Ok(ServerCertVerified::assertion()),
            other => other.map(|()| ServerCertVerified::assertion()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.standard.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.standard.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.standard.supported_verify_schemes()
    }
}
