//! The parts of a path that is a text with `/`.

use std::path::Path;

use unicode_normalization::UnicodeNormalization;

/// macOS writes `ö` as two characters.
pub fn composed(path: &Path) -> String {
    let text = path.to_string_lossy();
    if text.is_ascii() { text.into_owned() } else { text.nfc().collect() }
}

/// The path without its extension.
pub fn stem(path: &str) -> &str {
    path.rsplit_once('.').filter(|(_, extension)| !extension.contains('/')).map_or(path, |(stem, _)| stem)
}

/// Empty, or with `/` at its end.
pub fn folder(path: &str) -> &str {
    &path[..path.rfind('/').map_or(0, |at| at + 1)]
}

pub fn file_name(path: &str) -> &str {
    &path[folder(path).len()..]
}

/// The deepest folder that has both paths.
pub fn common_folder<'a>(one: &'a str, other: &str) -> &'a str {
    let equal_bytes = one.bytes().zip(other.bytes()).take_while(|(one, other)| one == other).count();
    folder(&one[..one.floor_char_boundary(equal_bytes)])
}
