//! Reads a CA file, and tells its authorities from the certificates that vouch only for themselves.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, ensure};
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use x509_cert::der::asn1::AnyRef;
use x509_cert::der::oid::AssociatedOid;
use x509_cert::der::{self, Decode, Tag, Tagged};
use x509_cert::ext::Extensions;
use x509_cert::ext::pkix::{BasicConstraints, KeyUsage};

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
///
/// Only the deciding fields are decoded. `x509_cert::Certificate` and `BasicConstraints` refuse some authorities that
/// OpenSSL accepts: those with a long serial number, a date before 1970, or a path length above 255.
fn is_authority(certificate: &[u8]) -> der::Result<bool> {
    let parts = Vec::<AnyRef<'_>>::from_der(certificate)?;
    let [signed, _algorithm, _signature] = parts[..] else { return Err(Tag::Sequence.value_error().into()) };
    let fields: Vec<AnyRef<'_>> = signed.decode_as()?;
    let extensions = match &fields[..] {
        // Version 1 has no extensions. As in OpenSSL, it is an authority if it has signed itself.
        [_serial, _algorithm, issuer, _validity, subject, _key] => return Ok(issuer == subject),
        [.., last] if last.tag().is_context_specific() => Extensions::from_der(last.value())?,
        _ => return Ok(false),
    };
    let value_of = |id| extensions.iter().find(|one| one.extn_id == id).map(|one| one.extn_value.as_bytes());
    match (value_of(BasicConstraints::OID), value_of(KeyUsage::OID)) {
        // Their first field is `CA`, which may be left out if it is false.
        (Some(constraints), _) => {
            Vec::<AnyRef<'_>>::from_der(constraints)?.first().map_or(Ok(false), |ca| ca.decode_as())
        }
        (None, Some(usage)) => Ok(KeyUsage::from_der(usage)?.key_cert_sign()),
        (None, None) => Ok(false),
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
        let signers = certificates.iter().filter(|listed| is_authority(listed).unwrap_or(false));
        authorities.add_parsable_certificates(signers.cloned());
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
