//! The text of a source or a settings file, which may declare its own encoding or have stray bytes in its comments.

use judge_relay_judging::encoding::{self, Encoding, InvalidText};
use judge_relay_judging::languages::language_of_extension;
use judge_relay_judging::{coding_declaration, tokenizer};

use crate::Error;
use crate::tree::split_extension;

/// The extensions of the settings and scripts in which `#` starts a comment.
const SETTINGS: [&str; 5] = ["", "ini", "sh", "yaml", "yml"];

pub struct SourceText {
    /// A file in UTF-8 stays exactly as it is. Any other gets LF for CRLF, and U+FFFD for its invalid bytes.
    pub text: String,
    pub invalid: Option<InvalidFile>,
}

/// The caller adds how to name another encoding.
#[derive(Clone, Debug, thiserror::Error)]
pub enum InvalidFile {
    #[error("line {line} of {file} isn't valid {encoding}")]
    Bytes { file: String, line: usize, encoding: Encoding },
    #[error("{file} declares the encoding {name:.40}, which we can't read, and its line {line} isn't valid UTF-8")]
    UnknownDeclaration { file: String, line: usize, name: String },
}

impl SourceText {
    /// `file` is what messages call it. The file's own declaration beats the `named` encoding, if its bytes fit it.
    pub fn decode(file: &str, bytes: &[u8], named: Option<Encoding>) -> SourceText {
        if let Ok(text) = str::from_utf8(bytes)
            && Encoding::of(bytes, named) == Encoding::UTF_8
        {
            return SourceText { text: text.to_owned(), invalid: None };
        }
        let name = coding_declaration::name(bytes);
        let known = name.as_ref().and_then(|name| name.parse::<Encoding>().ok());
        // The declaration was readable as ASCII, so it's wrong if it names UTF-16.
        let declared = known.filter(|declared| declared.is_ascii_compatible());
        let fitting = declared.filter(|declared| encoding::decode(bytes, Some(*declared)).is_ok());
        let (text, invalid) = Encoding::of(bytes, fitting.or(named).or(declared)).decode_lossy(bytes);
        let invalid = invalid.map(|InvalidText { line, encoding }| match name {
            Some(name) if known.or(named).is_none() => {
                InvalidFile::UnknownDeclaration { file: file.to_owned(), line, name }
            }
            _ => InvalidFile::Bytes { file: file.to_owned(), line, encoding },
        });
        SourceText { text: text.replace("\r\n", "\n"), invalid }
    }

    /// Fails if invalid bytes could change what the file means, which they don't in a comment. A binary file passes,
    /// because no encoding would help.
    pub fn check(self) -> Result<SourceText, InvalidFile> {
        let Some(mut invalid) = self.invalid.clone().filter(|_| !self.text.contains('\0')) else { return Ok(self) };
        let (InvalidFile::Bytes { file, line, .. } | InvalidFile::UnknownDeclaration { file, line, .. }) = &mut invalid;
        let Some(offset) = first_damage_outside_comments(file, &self.text) else { return Ok(self) };
        *line = self.text[..offset].matches('\n').count() + 1;
        Err(invalid)
    }

    /// As a problem stores it: with LF, and without a byte order mark.
    pub fn normalized(&self) -> String {
        self.text.strip_prefix('\u{feff}').unwrap_or(&self.text).replace("\r\n", "\n")
    }
}

impl InvalidFile {
    /// The whole message, for a command or a grading.
    pub fn with_advice(&self) -> String {
        format!("{self}; save it as UTF-8, or name its encoding with --encoding")
    }
}

impl From<InvalidFile> for Error {
    fn from(invalid: InvalidFile) -> Error {
        Error::Refused(format!("{invalid}; save it as UTF-8, or name its encoding with the option encoding"))
    }
}

/// The offset of the first replacement character that isn't in a comment.
fn first_damage_outside_comments(file: &str, text: &str) -> Option<usize> {
    let extension = split_extension(file).1;
    let with_same_comments = if SETTINGS.contains(&extension) { "python" } else { "cpp" };
    let tokens = tokenizer::without_comments(language_of_extension(extension).unwrap_or(with_same_comments), text);
    tokens.iter().find_map(|token| Some(token.start + token.text.find(char::REPLACEMENT_CHARACTER)?))
}

/// A source in UTF-8 as a problem would store it.
pub fn decode_source(bytes: &[u8]) -> String {
    SourceText::decode("", bytes, None).normalized()
}
