//! Verified TLS for every client in the process. There is no switch to turn the verification off.

use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use anyhow::{Context, ensure};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, ConfigBuilder, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    WantsVerifier,
};

static SYSTEM_ROOTS: LazyLock<RootCertStore> = LazyLock::new(|| {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    roots
});

/// Trusts the system's certificate authorities and, if given, those of a PEM file.
pub fn client_config(ca_file: Option<&Path>) -> anyhow::Result<ClientConfig> {
    let mut roots = SYSTEM_ROOTS.clone();
    if let Some(path) = ca_file {
        roots.add_parsable_certificates(certificates(path)?);
    }
    Ok(builder()?.with_root_certificates(roots).with_no_client_auth())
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
pub fn without_bom(pem: &[u8]) -> &[u8] {
    pem.strip_prefix("\u{feff}".as_bytes()).unwrap_or(pem)
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

fn builder() -> anyhow::Result<ConfigBuilder<ClientConfig, WantsVerifier>> {
    Ok(ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?)
}

/// The TLS parameters of a PostgreSQL URL.
#[derive(Clone, Debug, Default)]
pub struct PostgresTls {
    /// `sslrootcert`: trusted instead of the system's authorities.
    pub ca_file: Option<PathBuf>,
    /// `sslmode=verify-ca`. Counts only with `ca_file`: anybody can get a certificate from a public authority.
    pub ignores_name: bool,
    /// `sslcert` and `sslkey`.
    pub identity: Option<(PathBuf, PathBuf)>,
}

impl PostgresTls {
    /// Reads the files at each call, so that renewed certificates need no restart.
    pub fn client_config(&self) -> anyhow::Result<ClientConfig> {
        let builder = match &self.ca_file {
            None => builder()?.with_root_certificates(SYSTEM_ROOTS.clone()),
            Some(path) => {
                let listed = certificates(path).context("sslrootcert")?;
                let mut roots = RootCertStore::empty();
                roots.add_parsable_certificates(listed.iter().cloned());
                let standard = WebPkiServerVerifier::builder_with_provider(roots.into(), provider()).build()?;
                let verifier = PrivateAuthority { standard, listed, ignores_name: self.ignores_name };
                builder()?.dangerous().with_custom_certificate_verifier(Arc::new(verifier))
            }
        };
        let mut config = match &self.identity {
            None => builder.with_no_client_auth(),
            Some((certificate, key)) => {
                let chain = certificates(certificate).context("sslcert")?;
                // The parser's error may quote the key.
                let key = PrivateKeyDer::from_pem_file(key)
                    .ok()
                    .with_context(|| format!("sslkey: {} must be a readable, unencrypted PEM key", key.display()))?;
                builder.with_client_auth_cert(chain, key).context("sslcert and sslkey cannot be used together")?
            }
        };
        // Required with sslnegotiation=direct.
        config.alpn_protocols = vec![b"postgresql".to_vec()];
        Ok(config)
    }
}

/// The standard verification, with two things that libpq allows: `verify-ca`, and a self-signed certificate as its own authority.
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
            // webpki refuses an authority's certificate as a server's, after it has checked the dates.
            Err(Error::InvalidCertificate(CertificateError::Other(_))) if self.listed.contains(certificate) => {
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
