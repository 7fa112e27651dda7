//! Why an operation did nothing. Each front end turns this into its own status code or exit code.

use chrono::{DateTime, Utc};
use judge_relay_store::audit::Answered;
use judge_relay_store::{OwnRule, RefusedRows, StoreError};
use uuid::Uuid;

use crate::InvalidField;

/// The result of an operation.
pub type Outcome<T> = Result<T, OperationError>;

#[derive(Debug)]
pub enum OperationError {
    /// The command breaks rules; all that were found are listed.
    Invalid(Vec<InvalidField>),
    /// The tenant has no such thing. Another tenant's is indistinguishable from a missing one.
    NotFound(&'static str),
    /// An unknown name of this kind, and the valid ones.
    NoSuchName(&'static str, Vec<String>),
    /// The current state does not allow it. The text says why.
    NotNow(String),
    /// The idempotency key belongs to another command: its kind and id.
    KeyTaken(&'static str, Uuid),
    /// A live token has this name.
    TokenNameTaken(String),
    /// The operator may not do it. The text says which roles may.
    Forbidden(&'static str),
    /// The operator may not control what all tenants share, or give that right.
    NeedsSharedControls,
    /// A token would be valid after the operator's own has expired, which happens at this time.
    OutlivesCaller(DateTime<Utc>),
    /// The tenant or the user has as many unfinished runs as are allowed.
    TooManyRuns,
    /// An upload's trial hasn't finished in time, and repeating the upload resumes it. The text says so, and the ID is
    /// its verification's.
    TrialUnfinished(String, Uuid),
    /// A command has called the service instead of the operation, and got no result. The text says why.
    Service(String),
    Store(StoreError),
}

/// The reason for [`OperationError::NoSuchName`].
pub fn no_such_name(what: &str, names: &[String]) -> String {
    format!("there is no such {what}; the {what}s are {}", names.join(", "))
}

/// The reason for [`OperationError::KeyTaken`].
pub fn key_taken(what: &str, id: Uuid) -> String {
    format!("{} {id} was made with this key and other options; use a new key", what.to_lowercase())
}

impl OperationError {
    /// Replaces [`NotFound`](Self::NotFound) with a front end's own message, which can say where to look.
    pub fn if_missing(self, message: impl Into<String>) -> Self {
        if let OperationError::NotFound(_) = self { OperationError::NotNow(message.into()) } else { self }
    }
}

impl From<StoreError> for OperationError {
    fn from(error: StoreError) -> Self {
        match error {
            // A trigger checks every request against its problem, whichever action adds it.
            StoreError::Refused(RefusedRows { rule: Some(OwnRule::Problem { reason }), .. }) => {
                OperationError::NotNow(reason)
            }
            error => OperationError::Store(error),
        }
    }
}

impl From<Vec<InvalidField>> for OperationError {
    fn from(problems: Vec<InvalidField>) -> Self {
        OperationError::Invalid(problems)
    }
}

/// Converts the store's answer to a command on one `what`.
pub fn done<T>(answered: Answered<T>, what: &'static str) -> Outcome<T> {
    match answered {
        Answered::Done(done) => Ok(done),
        Answered::Refused(reason) => Err(OperationError::NotNow(reason)),
        Answered::Missing => Err(OperationError::NotFound(what)),
    }
}
