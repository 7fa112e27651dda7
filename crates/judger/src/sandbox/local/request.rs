//! Asks a watcher for one run of its command, with the open files of that run.

use std::io::{self, IoSlice};
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::os::unix::net::UnixStream;

use socket2::{MsgHdr, SockRef};

#[derive(Default)]
pub struct Request {
    /// `NAME=VALUE`.
    words: Vec<String>,
    files: Vec<OwnedFd>,
}

impl Request {
    pub fn set(&mut self, name: &str, value: usize) {
        self.words.push(format!("{name}={value}"));
    }

    pub fn pass(&mut self, name: &str, file: impl Into<OwnedFd>) {
        self.set(name, self.files.len());
        self.files.push(file.into());
    }

    /// Never blocks, because a socket holds only one request at a time.
    pub fn send(self, watcher: &UnixStream) -> io::Result<()> {
        let line = self.words.join(" ") + "\n";
        let parts = [IoSlice::new(line.as_bytes())];
        let control = self.control_message();
        let message = MsgHdr::new().with_buffers(&parts).with_control(&control);
        match SockRef::from(watcher).sendmsg(&message, libc::MSG_NOSIGNAL) {
            // The sandbox has ended, and its report says why.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            sent => sent.map(drop),
        }
    }

    /// The kernel's `cmsghdr`, followed by the descriptors. See cmsg(3).
    fn control_message(&self) -> Vec<u8> {
        let length = size_of::<libc::cmsghdr>() + self.files.len() * size_of::<RawFd>();
        let numbers = [libc::SOL_SOCKET, libc::SCM_RIGHTS].into_iter().chain(self.files.iter().map(AsRawFd::as_raw_fd));
        length.to_ne_bytes().into_iter().chain(numbers.flat_map(i32::to_ne_bytes)).collect()
    }
}
