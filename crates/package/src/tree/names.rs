//! Decodes file names that aren't UTF-8. Windows writes them in the DOS code page of its region, and doesn't say which.

use judge_relay_judging::encoding::Encoding;
use oem_cp::code_table::DECODING_TABLE_CP_MAP;

/// The DOS code page of the regions that use each encoding. The other regions use the same one for names and texts.
const DOS_CODE_PAGES: [(&str, u16); 8] = [
    ("windows-1250", 852),
    ("windows-1251", 866),
    ("windows-1252", 850),
    ("windows-1253", 737),
    ("windows-1254", 857),
    ("windows-1255", 862),
    ("windows-1256", 720),
    ("windows-1257", 775),
];

/// `None` without an encoding, or if the name isn't valid in it.
pub fn decode(name: &[u8], named: Option<Encoding>) -> Option<String> {
    let encoding = named.filter(|encoding| encoding.is_ascii_compatible())?;
    if let Some((_, number)) = DOS_CODE_PAGES.iter().find(|(label, _)| *label == encoding.name()) {
        return DECODING_TABLE_CP_MAP.get(number)?.decode_string_checked(name);
    }
    let (text, invalid) = encoding.decode_lossy(name);
    invalid.is_none().then_some(text)
}

/// Each byte beyond ASCII becomes U+FFFD and its number, so that different names stay different.
pub fn escaped(name: &[u8]) -> String {
    let spelling = |byte: &u8| match byte {
        0..0x80 => char::from(*byte).to_string(),
        _ => format!("{}{byte:X}", char::REPLACEMENT_CHARACTER),
    };
    name.iter().map(spelling).collect()
}
