//! A file that holds a store's password. It is read for each new connection, so a rotation needs no restart.

use std::fs::File;
use std::io::{self, Read};
use std::path::PathBuf;

/// The parameter that names the file in the URL of a store.
pub const PARAMETER: &str = "password_file";
/// Leaves room for the tokens that cloud providers use as passwords.
const BYTES_MAX: usize = 65_536;

/// No `Debug`, and no error names the path: the password itself may have been given in its place.
pub struct PasswordFile(PathBuf);

/// Each text continues a sentence that begins with the file.
#[derive(Debug, thiserror::Error)]
pub enum PasswordFileError {
    #[error("cannot be read: {0}; check its path and permissions")]
    Unreadable(#[from] io::Error),
    #[error("is empty; write the password into it")]
    Empty,
    #[error("has more than {BYTES_MAX} bytes; it must hold only the password")]
    TooLarge,
    #[error("is not UTF-8 text; save it as UTF-8")]
    NotText,
    #[error("has several lines; it must hold only the password")]
    SeveralLines,
}

impl PasswordFile {
    /// Fails unless the file holds a password now.
    pub fn checked(path: &str) -> Result<PasswordFile, PasswordFileError> {
        let file = PasswordFile(path.into());
        file.read()?;
        Ok(file)
    }

    /// Opens the path anew, because Kubernetes and editors replace the file.
    pub fn read(&self) -> Result<String, PasswordFileError> {
        let mut bytes = Vec::new();
        File::open(&self.0)?.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
        password_in(&bytes).map(str::to_owned)
    }
}

/// Drops a byte order mark and the line ends. Spaces and quotes belong to the password.
fn password_in(bytes: &[u8]) -> Result<&str, PasswordFileError> {
    if bytes.len() > BYTES_MAX {
        return Err(PasswordFileError::TooLarge);
    }
    // UTF-16 without a byte order mark is valid UTF-8 with many zeros.
    let text = str::from_utf8(bytes).ok().filter(|text| !text.contains('\0')).ok_or(PasswordFileError::NotText)?;
    match text.trim_start_matches('\u{feff}').trim_matches(['\r', '\n']) {
        "" => Err(PasswordFileError::Empty),
        lines if lines.contains(['\r', '\n']) => Err(PasswordFileError::SeveralLines),
        password => Ok(password),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_read_as_editors_save_them() {
        let password = " 'p@ß:\\' ";
        for (start, end) in [("", ""), ("", "\n"), ("", "\r\n"), ("\u{feff}", "\r\n\r\n")] {
            assert_eq!(password_in(format!("{start}{password}{end}").as_bytes()).ok(), Some(password));
        }
        assert!(password_in(&vec![b'x'; BYTES_MAX]).is_ok());
    }

    #[test]
    fn other_contents_are_refused() {
        for (bytes, rule) in [
            (&b""[..], "is empty"),
            (b"\xef\xbb\xbf\r\n", "is empty"),
            (b"user\nsecret\n", "several lines"),
            (b"\xff\xfes\0", "UTF-8"),
            (b"s\0e\0", "UTF-8"),
            (&vec![b'x'; BYTES_MAX + 1], "more than"),
        ] {
            assert!(password_in(bytes).is_err_and(|error| error.to_string().contains(rule)), "{rule}");
        }
    }
}
