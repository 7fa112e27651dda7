//! Reads a CA file, and tells its authorities from the certificates that vouch only for themselves.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, ensure};
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use x509_cert::der::Decode;
use x509_cert::ext::pkix::{BasicConstraints, KeyUsage};
use x509_cert::{Certificate, Version};

/// The certificates of a PEM file: at least one, and all usable.
pub fn certificates(path: &Path) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    parse(path, &read(path)?)
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("{} cannot be read", path.display()))
}

fn parse(path: &Path, pem: &[u8]) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let name = path.display();
    // Windows editors add a byte order mark.
    let pem = pem.strip_prefix("\u{feff}".as_bytes()).unwrap_or(pem);
    let found = CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>().unwrap_or_default();
    ensure!(!found.is_empty(), "{name} must hold PEM certificates, which begin with -----BEGIN CERTIFICATE-----");
    let (_, unusable) = RootCertStore::empty().add_parsable_certificates(found.iter().cloned());
    ensure!(unusable == 0, "{name} holds a damaged certificate");
    Ok(found)
}

/// Whether a certificate may sign others. webpki does not ask that of the certificates that it is told to trust.
fn is_authority(certificate: &CertificateDer<'_>) -> bool {
    let Ok(Certificate { tbs_certificate: fields, .. }) = Certificate::from_der(certificate) else { return false };
    match fields.get::<BasicConstraints>() {
        Ok(Some((_, constraints))) => constraints.ca,
        // Old authorities lack that extension. OpenSSL accepts the same ones.
        Ok(None) if fields.version == Version::V1 => fields.issuer == fields.subject,
        Ok(None) => matches!(fields.get::<KeyUsage>(), Ok(Some((_, usage))) if usage.key_cert_sign()),
        Err(_) => false,
    }
}

/// What a CA file holds.
#[derive(Debug)]
pub struct Contents {
    pem: Vec<u8>,
    pub certificates: Vec<CertificateDer<'static>>,
    pub authorities: RootCertStore,
}

impl Contents {
    fn new(path: &Path, pem: Vec<u8>) -> anyhow::Result<Contents> {
        let certificates = parse(path, &pem)?;
        let mut authorities = RootCertStore::empty();
        authorities.add_parsable_certificates(certificates.iter().filter(|listed| is_authority(listed)).cloned());
        Ok(Contents { pem, certificates, authorities })
    }
}

#[derive(Debug)]
pub struct CaFile {
    path: PathBuf,
    last_read: Mutex<LastRead>,
}

#[derive(Debug)]
struct LastRead {
    /// From the last time that the file was usable.
    contents: Arc<Contents>,
    has_failed: bool,
}

impl CaFile {
    pub fn open(path: &Path) -> anyhow::Result<CaFile> {
        let contents = Arc::new(Contents::new(path, read(path)?)?);
        Ok(CaFile { path: path.to_owned(), last_read: Mutex::new(LastRead { contents, has_failed: false }) })
    }

    /// Reads the file again. While it is missing or half written, its earlier contents count.
    pub fn contents(&self) -> Arc<Contents> {
        let mut last = self.last_read.lock().unwrap_or_else(PoisonError::into_inner);
        let present = read(&self.path).and_then(|pem| {
            if pem == last.contents.pem {
                Ok(Arc::clone(&last.contents))
            } else {
                Contents::new(&self.path, pem).map(Arc::new)
            }
        });
        match present {
            Ok(contents) => *last = LastRead { contents, has_failed: false },
            Err(error) if !last.has_failed => {
                log::warn!("{error:#}; its earlier certificates are trusted until you correct the file");
                last.has_failed = true;
            }
            Err(_) => {}
        }
        Arc::clone(&last.contents)
    }
}
