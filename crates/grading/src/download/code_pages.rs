//! Windows writes the names in a zip in the code page of its region, and does not say which that is.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use encoding_rs::{
    BIG5, EUC_KR, Encoding, GBK, IBM866, SHIFT_JIS, WINDOWS_874, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252,
};
use oem_cp::code_table::DECODING_TABLE_CP_MAP;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

type Decoder = fn(&[u8]) -> Option<Cow<'_, str>>;

/// Of those that fit equally well, the first is taken. Add new ones at the end: a name that changes is a new user.
const CODE_PAGES: [Decoder; 17] = [
    |bytes| decode(GBK, bytes),
    |bytes| decode_dos(850, bytes),
    |bytes| decode(WINDOWS_1252, bytes),
    |bytes| decode_dos(852, bytes),
    |bytes| decode_dos(857, bytes),
    |bytes| decode_dos(437, bytes),
    |bytes| decode(IBM866, bytes),
    |bytes| decode(SHIFT_JIS, bytes),
    |bytes| decode(EUC_KR, bytes),
    |bytes| decode(BIG5, bytes),
    |bytes| decode(WINDOWS_1250, bytes),
    |bytes| decode(WINDOWS_1251, bytes),
    |bytes| decode_dos(737, bytes),
    |bytes| decode_dos(862, bytes),
    |bytes| decode(WINDOWS_874, bytes),
    |bytes| decode_dos(775, bytes),
    |bytes| decode_dos(720, bytes),
];
const THAI: RangeInclusive<char> = '\u{e01}'..='\u{e4e}';
/// The letters before this one are Latin.
const FIRST_GREEK: char = '\u{370}';
/// From here on, the letters are Chinese, Japanese or Korean.
const FIRST_EAST_ASIAN: char = '\u{2e80}';

fn decode<'a>(encoding: &'static Encoding, bytes: &'a [u8]) -> Option<Cow<'a, str>> {
    encoding.decode_without_bom_handling_and_without_replacement(bytes)
}

fn decode_dos(code_page: u16, bytes: &[u8]) -> Option<Cow<'_, str>> {
    DECODING_TABLE_CP_MAP.get(&code_page)?.decode_string_checked(bytes).map(Cow::Owned)
}

/// Reads the paths in the code page that yields most words of the `gradebook`, or else the fewest unlikely words.
pub(super) fn read_paths(paths: &[&[u8]], gradebook: &str) -> Option<Vec<String>> {
    let gradebook: String = gradebook.nfc().collect();
    let known: BTreeSet<&str> = foreign_words(&gradebook).collect();
    let merit = |decoder: Decoder| {
        let mut words = BTreeSet::new();
        // A wrong code page of two bytes takes the `_` after a name for a part of its last letter.
        let mut underscores = 0;
        for path in paths {
            let path = decoder(path)?;
            words.extend(foreign_words(&path).map(str::to_owned));
            underscores += path.matches('_').count();
        }
        let known_words = words.iter().filter(|word| known.contains(word.as_str())).count();
        let unlikely_words = words.iter().filter(|word| !is_likely(word)).count();
        Some((known_words, Reverse(unlikely_words), underscores))
    };
    let rated = CODE_PAGES.into_iter().filter_map(|decoder| Some((decoder, merit(decoder)?)));
    let (best, _) = rated.rev().max_by_key(|(_, merit)| *merit)?;
    paths.iter().map(|path| best(path).map(Cow::into_owned)).collect()
}

/// The words that are not ASCII.
fn foreign_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_ascii() && !c.is_ascii_alphabetic()).filter(|word| !word.is_ascii())
}

/// A wrong code page gives signs, mixed scripts, or capitals within a word.
fn is_likely(word: &str) -> bool {
    let letters: Vec<char> = word.chars().collect();
    // Thai has tone marks, which aren't letters.
    if letters.iter().all(|c| THAI.contains(c)) {
        return !word.starts_with(is_combining_mark);
    }
    // Chinese names of files also have such signs as `—` and `①`.
    let fits_east_asia = |c: &char| *c >= FIRST_EAST_ASIAN || ('\u{2010}'..'\u{2500}').contains(c);
    if letters.iter().all(fits_east_asia) {
        return true;
    }
    match letters.iter().filter(|c| **c >= FIRST_EAST_ASIAN).count() {
        0 => {}
        // An accent and the letter after it make one Chinese character.
        1 => return false,
        _ => return letters.iter().all(|c| c.is_ascii() || fits_east_asia(c) || *c == '·'),
    }
    let is_latin = letters.iter().all(|c| *c < FIRST_GREEK) && letters.iter().any(char::is_ascii);
    let has_one_script = is_latin || letters.iter().all(|c| *c >= FIRST_GREEK);
    let has_inner_capital = letters.array_windows().any(|[one, next]| one.is_lowercase() && next.is_uppercase());
    has_one_script && !has_inner_capital && letters.iter().all(|c| c.is_alphabetic())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &[u8], gradebook: &str) -> String {
        let path = [name, b"_51_assignsubmission_file/a.py"].concat();
        let paths = read_paths(&[&path], gradebook).unwrap();
        paths[0].strip_suffix("_51_assignsubmission_file/a.py").unwrap().to_owned()
    }

    #[test]
    fn a_likely_name_needs_no_gradebook() {
        for (bytes, name) in [
            (&b"J\x94rg M\x81ller"[..], "Jörg Müller"),
            (b"Ren\x82", "René"),
            (b"Jos\x82 N\xa3\xa4ez", "José Núñez"),
            (b"J\xf6rg M\xfcller", "Jörg Müller"),
            (b"\x88\xa2\xa0\xad \x8f\xa5\xe2\xe0\xae\xa2\xa0", "Иван Петрова"),
            (b"\xcd\xf5\xce\xb0", "王伟"),
            (b"\xcd\xf5 \x86\xb4", "王 喆"),
            (b"\xcd\xf5\xce\xb0 \xca\xb5\xd1\xe9\xa2\xd9", "王伟 实验①"),
        ] {
            assert_eq!(read(bytes, ""), name);
        }
    }

    #[test]
    fn thai_baltic_and_arabic_names_are_read() {
        for (bytes, name) in [
            (&b"\xb9\xe9\xd3\xbd\xb9 \xb7\xcd\xa7\xb4\xd5"[..], "น้ำฝน ทองดี"),
            (b"Egl\xd3 \xcfemaityt\xd3", "Eglė Žemaitytė"),
            (b"\xe9\xef\xe9\xee\x20\xa5\xab\xeb", "ليلى حسن"),
        ] {
            assert_eq!(read(bytes, &format!("Participant 51,{name},,10")), name);
        }
    }

    #[test]
    fn a_thai_class_needs_no_gradebook() {
        let names = "น้ำฝน ทองดี สมชาย ใจดี กิตติ ศรีสุข ณัฐพงษ์ แก้วมณี";
        assert_eq!(read(&WINDOWS_874.encode(names).0, ""), names);
    }

    #[test]
    fn the_gradebook_decides_between_likely_names() {
        for (bytes, name) in [(&b"\x9dukasz"[..], "Łukasz"), (b"\x9dukasz", "Øukasz"), (b"\xb1\xe8\xb9\xce", "김민")]
        {
            assert_eq!(read(bytes, &format!("Participant 51,{name},,10")), name);
        }
    }
}
