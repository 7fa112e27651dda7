//! Which failures to get a file of an uploaded problem are not the job's fault.

use std::{fmt, io};

use judge_relay_judging::job::File;
use judge_relay_protocol::link::{FailedTry, Link, ServiceResponse};

use super::NoTurn;
use super::Reader;
use super::download::TransferError;

/// The judger cannot get a file now, so its jobs must wait.
#[derive(Debug, thiserror::Error)]
#[error("the file {} has not arrived", .wanted.hash)]
pub struct Unavailable {
    pub wanted: WantedFile,
    /// `None` if the file only has yet to be downloaded.
    pub failure: Option<Failure>,
}

#[derive(Debug)]
pub struct Failure {
    pub tried: FailedTry,
    pub cause: Cause,
}

/// Why a try without a slot has not brought its file.
pub enum Setback {
    /// The file is large, and others have all turns.
    NoTurn(NoTurn),
    Failed(Failure),
    /// Waiting would not help the job whose URL was used.
    Refused(anyhow::Error),
}

/// What the next try must know of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    Crawl,
    /// Wrong or too few bytes have arrived. Only the service can tell whether it has sent them so.
    WrongBytes,
    /// The service's stored copy is damaged.
    Damage,
    Other,
}

/// All that another try needs.
#[derive(Clone)]
pub struct WantedFile {
    pub hash: String,
    pub(super) file: File,
    pub(super) is_zip: bool,
    pub(super) reader: Reader,
}

#[cfg(test)]
impl WantedFile {
    pub fn example() -> WantedFile {
        let reader = Reader { tenant: String::new(), service_files: None };
        WantedFile { hash: String::new(), file: File::Text(String::new()), is_zip: false, reader }
    }
}

impl fmt::Debug for WantedFile {
    /// The URL is secret.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.hash)
    }
}

/// `None` if waiting would not help: the service refuses the file, or it is no valid zip or exceeds a limit.
pub(super) fn failure(error: &anyhow::Error, was_verified: bool) -> Option<Failure> {
    let failed = |link| FailedTry { link, error: format!("{error:#}"), is_by_service: false };
    if let Some(cause) = error.downcast_ref::<io::Error>() {
        // A deleted folder is made again at once.
        let is_of_disk = cause.kind() != io::ErrorKind::NotFound && !is_of_zip(cause);
        return is_of_disk.then(|| Failure { tried: failed(Link::Disk), cause: Cause::Other });
    }
    let mut tried = failed(Link::Downloads);
    let cause = match error.downcast_ref::<TransferError>()? {
        TransferError::Status { response: ServiceResponse::Refused, .. } => return None,
        TransferError::Status { response, .. } => {
            tried.is_by_service = *response == ServiceResponse::Busy;
            Cause::Other
        }
        TransferError::Damaged => {
            tried.is_by_service = true;
            Cause::Damage
        }
        TransferError::WrongHash(_) => {
            let reason = match was_verified {
                true => "something other than the file arrives, such as the page of a proxy",
                false => "it has the wrong hash, so the service will verify its stored copy",
            };
            tried.error = format!("{error}: {reason}");
            Cause::WrongBytes
        }
        TransferError::Cut => Cause::WrongBytes,
        TransferError::Crawls => Cause::Crawl,
        TransferError::Broken(_) | TransferError::Silent(_) | TransferError::Misdirected(_) => Cause::Other,
    };
    Some(Failure { tried, cause })
}

fn is_of_zip(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::InvalidData | io::ErrorKind::InvalidInput | io::ErrorKind::UnexpectedEof)
}
