//! Which failures to get a file of an uploaded problem are not the job's fault.

use std::{fmt, io};

use judge_relay_protocol::job::File;
use judge_relay_protocol::link::{FailedTry, Link, ServiceResponse};

use super::Reader;
use super::download::TransferError;

/// The judger cannot get a file now, so its jobs must wait.
#[derive(Debug, thiserror::Error)]
#[error("{}", .failed.error)]
pub struct Unavailable {
    pub wanted: WantedFile,
    pub failed: FailedTry,
}

/// All that another try needs.
#[derive(Clone)]
pub struct WantedFile {
    pub hash: String,
    pub(super) file: File,
    pub(super) is_zip: bool,
    pub(super) reader: Reader,
}

impl fmt::Debug for WantedFile {
    /// The URL is secret.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.hash)
    }
}

/// `None` if waiting would not help: the service refuses the file, or it is damaged or exceeds a limit.
pub(super) fn failed_try(error: &anyhow::Error) -> Option<FailedTry> {
    let failed = |link| FailedTry { link, error: format!("{error:#}"), is_by_service: false };
    if let Some(cause) = error.downcast_ref::<io::Error>() {
        // A deleted folder is made again at once.
        let is_of_disk = cause.kind() != io::ErrorKind::NotFound && !is_of_zip(cause);
        return is_of_disk.then(|| failed(Link::Disk));
    }
    match error.downcast_ref::<TransferError>()? {
        TransferError::Status { response: ServiceResponse::Refused, .. } => None,
        TransferError::Status { response: ServiceResponse::Busy, .. } => {
            Some(FailedTry { is_by_service: true, ..failed(Link::Downloads) })
        }
        TransferError::WrongHash(_) => {
            let error = format!("{error}: something other than the file arrives, such as the page of a proxy");
            Some(FailedTry { error, ..failed(Link::Downloads) })
        }
        _ => Some(failed(Link::Downloads)),
    }
}

fn is_of_zip(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::InvalidData | io::ErrorKind::InvalidInput | io::ErrorKind::UnexpectedEof)
}
