//! Turns ids and file names into paths that are safe and distinct on Linux, macOS and Windows.
//!
//! Names keep their letters and combining marks in any script, and folder names are limited to 80 characters.
//! Characters that aren't safe in a path are replaced with `_`, and if two names differ only in case, one of them gets
//! a number.

use std::collections::HashMap;

use judge_relay_base::visible::is_invisible;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// Windows allows a whole path only 260 characters by default.
const FOLDER_CHARACTERS_MAX: usize = 80;
const FILE_CHARACTERS_MAX: usize = 200;
/// Linux allows a name 255 bytes, and a number may still be added.
const BYTES_MAX: usize = 230;
/// Persian, Sinhala and Malayalam need these between letters.
const JOINERS: [char; 2] = ['\u{200c}', '\u{200d}'];
const FORBIDDEN: &str = r#"<>:"/\|?*"#;
const DEVICES: [&str; 6] = ["CON", "PRN", "AUX", "NUL", "CONIN$", "CONOUT$"];
const NUMBERED_DEVICES: [&str; 2] = ["COM", "LPT"];

/// The names in one folder.
#[derive(Default)]
pub(super) struct Names {
    /// How often each name was asked for, by the form in which file systems compare it.
    uses: HashMap<String, usize>,
    /// By their original names.
    folders: HashMap<String, Folder>,
}

struct Folder {
    name: String,
    content: Names,
}

impl Names {
    /// The same original always gets the same name.
    pub(super) fn folder(&mut self, original: &str) -> String {
        self.open(original).name.clone()
    }

    /// A name that nothing else has. It keeps the extension.
    pub(super) fn file(&mut self, original: &str) -> String {
        let name = safe(original, FILE_CHARACTERS_MAX);
        let (stem, extension) = name.split_at(name.rfind('.').unwrap_or(name.len()));
        self.unused(stem, extension)
    }

    /// Like [`Names::file`], for a path with `/` between its folders.
    pub(super) fn path(&mut self, original: &str) -> String {
        let Some((first, rest)) = original.split_once('/') else { return self.file(original) };
        let Folder { name, content } = self.open(first);
        format!("{name}/{}", content.path(rest))
    }

    fn open(&mut self, original: &str) -> &mut Folder {
        let folder = self.folders.remove(original).unwrap_or_else(|| Folder {
            name: self.unused(&safe(original, FOLDER_CHARACTERS_MAX), ""),
            content: Names::default(),
        });
        self.folders.entry(original.to_owned()).or_insert(folder)
    }

    fn unused(&mut self, stem: &str, extension: &str) -> String {
        let name = format!("{stem}{extension}");
        // Some file systems ignore invisible characters.
        let visible = name.nfkd().filter(|character| *character == ' ' || !is_invisible(*character));
        let compared = visible.collect::<String>().to_uppercase().to_lowercase();
        match *self.uses.entry(compared).and_modify(|uses| *uses += 1).or_insert(1) {
            1 => name,
            uses => self.unused(&format!("{stem} ({uses})"), extension),
        }
    }
}

/// A name that is neither hidden, nor an option of a command, nor a device. It isn't normalized, because a program
/// opens its files by their exact names.
fn safe(original: &str, characters_max: usize) -> String {
    let mut name = String::new();
    for character in original.chars().take(characters_max) {
        let extends_letter = !name.is_empty() && (is_combining_mark(character) || JOINERS.contains(&character));
        let is_text = character.is_alphanumeric() || extends_letter || matches!(character, ' '..='~');
        name.push(if is_text && !FORBIDDEN.contains(character) { character } else { '_' });
    }
    name.truncate(name.floor_char_boundary(BYTES_MAX));
    if name.is_empty() || name.starts_with(['.', '-', ' ']) || is_device(&name) {
        name.insert(0, '_');
    }
    // Windows drops these.
    if name.ends_with(['.', ' ']) {
        name.push('_');
    }
    name
}

fn is_device(name: &str) -> bool {
    let stem = name.split('.').next().unwrap_or_default().trim_end().to_uppercase();
    DEVICES.contains(&stem.as_str())
        || stem.strip_suffix(char::is_numeric).is_some_and(|start| NUMBERED_DEVICES.contains(&start))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_become_safe() {
        for (original, expected) in [
            ("Zoë O'Neil", "Zoë O'Neil"),
            ("李雷", "李雷"),
            ("..", "_.._"),
            ("../a\\b:c", "_.._a_b_c"),
            ("-rf", "_-rf"),
            ("Jr.", "Jr._"),
            ("nul.txt", "_nul.txt"),
            ("com¹", "_com¹"),
            ("com10", "com10"),
            ("a\u{202e}b", "a_b"),
            ("\u{200c}.git", "_.git"),
            ("\u{fe0f}.git", "_.git"),
        ] {
            assert_eq!(Names::default().folder(original), expected);
        }
        assert_eq!(Names::default().folder(&"a".repeat(81)), "a".repeat(80));
        assert_eq!(Names::default().folder(&"李".repeat(77)), "李".repeat(76));
    }

    #[test]
    fn every_script_keeps_its_spelling() {
        let long_thai = "ณัฐพงษ์ ศรีสวัสดิ์วัฒนากุลชัยเจริญ";
        for name in ["प्रिया शर्मा", "\u{95b}ोया", "கண்ணன்", "น้ำฝน", long_thai, "علی\u{200c}رضا", "ශ්\u{200d}රී", "e\u{301}"]
        {
            let path = format!("{name}/{name}.py");
            assert_eq!(Names::default().path(&path), path);
        }
    }

    #[test]
    fn folders_stay_distinct() {
        let mut names = Names::default();
        let folders = ["ann", "Ann", "ann (2)", "ann", "é", "e\u{301}", "a/b", "a:b"].map(|id| names.folder(id));
        assert_eq!(folders, ["ann", "Ann (2)", "ann (2) (2)", "ann", "é", "e\u{301} (2)", "a_b", "a_b (2)"]);
        assert_eq!(names.folder("é\u{200d}"), "é\u{200d} (3)");
    }

    #[test]
    fn files_keep_their_folders_and_extensions() {
        let mut names = Names::default();
        let paths = ["lib/a.h", "lib/A.h", "Lib/a.h", "LIB", "aux/aux.c"].map(|path| names.path(path));
        assert_eq!(paths, ["lib/a.h", "lib/A (2).h", "Lib (2)/a.h", "LIB (3)", "_aux/_aux.c"]);
    }
}
