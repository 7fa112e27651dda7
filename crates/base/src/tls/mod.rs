//! Verified TLS for every client in the process. There is no switch to turn the verification off.

mod ca_file;
mod failure;
mod verifier;

use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use anyhow::{Context, anyhow, bail};
use ca_file::CaFile;
pub use ca_file::certificates;
use failure::SUPPORTED;
pub use failure::{TlsCause, TlsFailure, with_hangup_hint};
use rustls::client::{Resumption, WantsClientCert};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, ConfigBuilder, RootCertStore};
use verifier::{Scope, Verifier};

static SYSTEM_ROOTS: LazyLock<RootCertStore> = LazyLock::new(|| {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    roots
});

/// Trusts the system's certificate authorities and, if given, the authorities and server certificates of a PEM file.
/// Each new connection reads that file again.
pub fn client_config(ca_file: Option<&Path>) -> anyhow::Result<ClientConfig> {
    let mut config = trusting(ca_file, Scope::BesideSystem)?.with_no_client_auth();
    if ca_file.is_some() {
        // A resumed session is not verified, so it would outlast the removal of its authority.
        config.resumption = Resumption::disabled();
    }
    Ok(config)
}

/// Trusts only the system's certificate authorities.
pub fn system_client_config() -> ClientConfig {
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
    #[expect(clippy::expect_used, reason = "a fact of the build, which no input changes")]
    let builder = builder.expect("ring supports the default versions of TLS");
    builder.with_root_certificates(SYSTEM_ROOTS.clone()).with_no_client_auth()
}

#[expect(deprecated, reason = "ring has no post-quantum key exchange, but aws-lc adds a large C library to each build")]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

fn trusting(ca_file: Option<&Path>, scope: Scope) -> anyhow::Result<ConfigBuilder<ClientConfig, WantsClientCert>> {
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    let Some(path) = ca_file else { return Ok(builder.with_root_certificates(SYSTEM_ROOTS.clone())) };
    let algorithms = provider().signature_verification_algorithms;
    let verifier = Verifier { file: CaFile::open(path)?, scope, algorithms };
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
        let scope = if self.ignores_name { Scope::AloneForAnyName } else { Scope::Alone };
        let builder = trusting(self.ca_file.as_deref(), scope).context("sslrootcert")?;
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
        builder.with_client_auth_cert(chain, key).map_err(|error| match TlsFailure::of(&error.to_string()) {
            Some(failure) => anyhow!("sslcert: {failure}"),
            None => anyhow!("sslcert and sslkey cannot be used together: {error}. {SUPPORTED}"),
        })
    }
}
