//! What a file is: a source in some language, or an archive.

use std::path::Path;

pub use judge_relay_judging::languages::Extensions;

pub fn has_zip_extension(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("zip"))
}

/// Whether the file may contain a program that a grading can't see unless it opens the file.
pub fn may_hide_program(file: &Path) -> bool {
    is_archive(file) || file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("ipynb"))
}

pub fn is_archive(file: &Path) -> bool {
    let extension = file.extension().unwrap_or_default();
    ["zip", "7z", "rar", "tar", "tgz", "gz", "bz2", "tbz2", "xz", "txz", "zst"]
        .iter()
        .any(|known| extension.eq_ignore_ascii_case(known))
}
