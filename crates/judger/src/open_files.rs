//! The judger's limit on open files. Each busy slot and each go-judge server takes a connection.

use std::error::Error;
use std::io;

use rustix::io::Errno;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Enough for some 20,000 slots, and far more than a program may have.
const WANTED: u64 = 65_536;

pub fn raise_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.unwrap_or(WANTED).min(WANTED);
    let current = current.map(|files| files.max(wanted));
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current, maximum }) {
        log::debug!("the limit on open files stays as it is: {error}");
    }
}

/// What to tell the operator if this error comes from the limit.
pub fn advice_for(error: &(dyn Error + 'static)) -> Option<String> {
    let errno = Errno::from_io_error(error.downcast_ref::<io::Error>()?)?;
    let limit = getrlimit(Resource::Nofile).current.filter(|_| errno == Errno::MFILE)?;
    Some(format!(
        "the judger itself has reached its limit of {limit} open files; raise its hard limit (LimitNOFILE, or \
         ulimit -Hn) to {WANTED}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_own_limit_gets_advice() {
        assert!(advice_for(&io::Error::from(Errno::MFILE)).unwrap().contains("LimitNOFILE"));
        assert_eq!(advice_for(&io::Error::from(Errno::CONNREFUSED)), None);
    }
}
