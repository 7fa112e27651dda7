//! Finds the files of test data that aren't UTF-8, without holding them in memory.

use judge_relay_judging::encoding::Encoding;

use crate::Error;
use crate::flat_zip::{CHUNK_BYTES, next_chunk};
use crate::source_text::InvalidFile;
use crate::text::{DataConverter, Utf8Check};
use crate::tree::Tree;

/// We don't read UTF-32, and its zero bytes would make it pass for binary data.
const MARKS_OF_UTF_32: [&[u8]; 2] = [b"\xff\xfe\0\0", b"\0\0\xfe\xff"];

/// The `named` encoding, if this file has to be converted from it.
pub fn code_page(tree: &Tree, path: &str, named: Option<Encoding>) -> Result<Option<Encoding>, Error> {
    let Some(encoding) = named else { return Ok(None) };
    if first_invalid_line(tree, path, None, |_| ())?.is_none() {
        return Ok(None);
    }
    match first_invalid_line(tree, path, named, |_| ())? {
        Some(line) => Err(InvalidFile::Bytes { file: path.to_owned(), line, encoding }.into()),
        None => Ok(named),
    }
}

/// The first line of a text that the upload can't convert to UTF-8. A binary file has none. `inspect` gets the
/// converted text, part by part.
pub fn first_invalid_line(
    tree: &Tree,
    path: &str,
    code_page: Option<Encoding>,
    mut inspect: impl FnMut(&str),
) -> Result<Option<usize>, Error> {
    let mut reader = tree.reader(path)?;
    let mut chunk = next_chunk(&mut reader, path)?;
    let Some(mut converter) = DataConverter::for_file(&chunk, code_page) else {
        return Ok(MARKS_OF_UTF_32.iter().any(|mark| chunk.starts_with(mark)).then_some(1));
    };
    let mut utf_8 = Utf8Check::default();
    let mut line = 1;
    let mut is_replaced = false;
    loop {
        let is_last = chunk.len() < CHUNK_BYTES;
        utf_8.feed(&converter.convert(&chunk, is_last), |text| {
            inspect(text);
            let replaced_at = code_page.and_then(|_| text.find(char::REPLACEMENT_CHARACTER));
            is_replaced = replaced_at.is_some();
            line += text[..replaced_at.unwrap_or(text.len())].matches('\n').count();
        });
        if is_replaced || is_last {
            return Ok((is_replaced || !utf_8.has_passed()).then_some(line));
        }
        chunk = next_chunk(&mut reader, path)?;
    }
}
