//! What a file is: a source in some language and encoding, or an archive.

use std::path::Path;

use judge_relay_judging::languages::KnownLanguage;
use judge_relay_judging::languages::language_of_extension;
use judge_relay_package::decode_unless_utf_8;

/// Tells the language of a file. The extensions in the judger's languages file win over the built-in ones.
pub struct Extensions(pub Vec<KnownLanguage>);

impl Extensions {
    pub fn language_of(&self, file: &Path) -> Option<&str> {
        let extension = file.extension()?.to_str()?;
        let named = self.0.iter().find(|language| language.extensions.contains(&extension.to_ascii_lowercase()));
        named.map(|language| language.name.as_str()).or(language_of_extension(extension))
    }
}

/// A file in UTF-8 stays as it is. A source in another encoding is converted, as in an upload.
pub fn text(bytes: Vec<u8>) -> String {
    decode_unless_utf_8(bytes)
}

pub fn is_archive(file: &Path) -> bool {
    let extension = file.extension().unwrap_or_default();
    ["zip", "7z", "rar", "tar", "tgz", "gz", "bz2", "xz"].iter().any(|known| extension.eq_ignore_ascii_case(known))
}
