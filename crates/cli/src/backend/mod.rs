//! The two ways to an operation. Each method calls either the operation or its route, and returns the same type.

pub(crate) mod actions;
mod dead_letters;
mod exports;
mod lanes;
mod languages;
mod problems;
mod rejudges;
mod runs;
mod submissions;

use judge_relay_config::URL_VARIABLE;
use judge_relay_operations::{OperationError, Outcome, Session};

use crate::service::Service;

#[derive(Clone, Copy)]
pub(crate) enum Backend<'a> {
    Database(Session<'a>),
    Service(&'a Service),
}

impl<'a> Backend<'a> {
    pub(crate) fn tenant(self) -> &'a str {
        match self {
            Backend::Database(session) => session.tenant,
            Backend::Service(service) => service.tenant(),
        }
    }

    /// The session for something that has no route, such as `--feedback`.
    pub(crate) fn database(self, what: &str) -> Outcome<Session<'a>> {
        match self {
            Backend::Database(session) => Ok(session),
            Backend::Service(_) => Err(OperationError::Service(needs_database(what))),
        }
    }
}

pub(crate) fn needs_database(what: &str) -> String {
    format!("{what} needs the database, so it doesn't work with {URL_VARIABLE}; unset that, and set DATABASE_URL")
}
