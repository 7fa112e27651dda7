//! Starts the children of a process that has a local sandbox, so that each inherits only its own files.
//!
//! To pass a file in a `pre_exec` hook, the standard library would fork the whole judger. Instead, the file is
//! inheritable for the moment of the start, and a lock keeps other starts out of that moment.

use std::io;
use std::os::fd::OwnedFd;
use std::process::{Child, Command, Output, Stdio};
use std::sync::{Mutex, PoisonError};

use rustix::io::{FdFlags, fcntl_setfd};

/// While this is held, no other thread has an inheritable file.
static STARTING: Mutex<()> = Mutex::new(());

/// The child gets the files under their present numbers.
pub fn spawn(command: &mut Command, files: Vec<OwnedFd>) -> io::Result<Child> {
    let _turn = STARTING.lock().unwrap_or_else(PoisonError::into_inner);
    // Declared after the guard, so the files are closed before the lock is released, also after an error.
    let inheritable = files;
    for file in &inheritable {
        fcntl_setfd(file, FdFlags::empty())?;
    }
    command.spawn()
}

/// Like [`Command::output`].
pub fn output(command: &mut Command) -> io::Result<Output> {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    spawn(command, Vec::new())?.wait_with_output()
}

#[cfg(test)]
mod tests {
    use std::{fs, thread};

    use super::*;

    /// How many descriptors for `/dev/full` a child has that was given so many.
    fn inherited(given: usize) -> usize {
        let files = (0..given).map(|_| fs::File::open("/dev/full").unwrap().into()).collect();
        let child = spawn(Command::new("ls").args(["-l", "/proc/self/fd/"]).stdout(Stdio::piped()), files);
        let listing = child.unwrap().wait_with_output().unwrap().stdout;
        String::from_utf8_lossy(&listing).matches("/dev/full").count()
    }

    #[test]
    fn a_child_gets_only_its_files() {
        thread::scope(|scope| {
            for given in 0..8 {
                scope.spawn(move || (0..50).for_each(|_| assert_eq!(inherited(given), given)));
            }
        });
    }
}
