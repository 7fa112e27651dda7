//! Verifies a server's certificate against a CA file.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use super::SYSTEM_ROOTS;
use super::ca_file::CaFile;

/// How a CA file is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    BesideSystem,
    Alone,
    /// `sslmode=verify-ca`.
    AloneForAnyName,
}

/// The standard verification, with two additions: `verify-ca`, and trust in a listed certificate of the server itself.
#[derive(Debug)]
pub struct Verifier {
    pub file: CaFile,
    pub scope: Scope,
    pub algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let listed = self.file.contents();
        let parsed = ParsedCertificate::try_from(certificate)?;
        let verify_chain = |roots: &RootCertStore, intermediates: &[CertificateDer<'_>]| {
            verify_server_cert_signed_by_trust_anchor(&parsed, roots, intermediates, now, self.algorithms.all)
        };
        if listed.certificates.contains(certificate) {
            match verify_chain(&RootCertStore::empty(), &[]) {
                // webpki refuses an authority's certificate as a server's, and one whose issuer it does not know. It
                // has checked the dates by then.
                Err(Error::InvalidCertificate(CertificateError::Other(_) | CertificateError::UnknownIssuer)) => {}
                other => other?,
            }
        } else if let Err(error) = verify_chain(&listed.authorities, intermediates) {
            if self.scope != Scope::BesideSystem {
                return Err(error);
            }
            // Any other error than an unknown issuer says more.
            let is_unknown = error == Error::InvalidCertificate(CertificateError::UnknownIssuer);
            verify_chain(&SYSTEM_ROOTS, intermediates)
                .map_err(|of_system| if is_unknown { of_system } else { error })?;
        }
        if self.scope != Scope::AloneForAnyName {
            verify_server_name(&parsed, name)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
