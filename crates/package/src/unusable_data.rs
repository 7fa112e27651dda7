//! Rejects test data that would fail every correct program. The option `keep_bytes` says that it's meant.

use crate::draft::Draft;
use crate::flat_zip::{CHUNK_BYTES, next_chunk};
use crate::text::{DataConverter, Utf8Check};
use crate::tree::Tree;
use crate::{Error, refuse, some_of};

/// How the files begin that Git LFS and git-annex leave in place of the content.
const POINTER_STARTS: [&str; 2] = ["version https://git-lfs.github.com/spec/", "/annex/objects/"];
const RICH_TEXT_START: &str = r"{\rtf";

pub fn check(tree: &Tree, draft: &Draft) -> Result<(), Error> {
    let answers = || draft.cases.iter().filter_map(|case| case.answer.as_deref());
    let inputs = draft.cases.iter().map(|case| case.input.as_str());
    let included = draft.included.values().flat_map(|included| included.files.values()).map(String::as_str);
    let mut pointers = Vec::new();
    let mut rich_texts = Vec::new();
    for path in inputs.chain(answers()).chain(included) {
        let head = tree.head(path);
        if POINTER_STARTS.iter().any(|start| head.starts_with(start)) {
            pointers.push(path);
        } else if head.starts_with(RICH_TEXT_START) {
            rich_texts.push(path);
        }
    }
    if !pointers.is_empty() {
        refuse!(
            "these files are pointers of Git LFS or git-annex, without the data: {}; fetch it, for example with \
             `git lfs pull`, or confirm them with the option keep_bytes",
            some_of(pointers)
        );
    }
    if !rich_texts.is_empty() {
        refuse!(
            "these files are rich text (RTF): {}; save them as plain text, or confirm them with the option keep_bytes",
            some_of(rich_texts)
        );
    }
    // A package's answers were written by its own solutions, in whatever encoding those print.
    for path in answers().filter(|_| draft.is_pairs) {
        if is_in_code_page(tree, path)? {
            refuse!(
                "the answer {path} isn't text in UTF-8, which programs print; convert it, or confirm it with the \
                 option keep_bytes"
            );
        }
    }
    Ok(())
}

/// Whether a file is text that the upload can't convert to UTF-8.
fn is_in_code_page(tree: &Tree, path: &str) -> Result<bool, Error> {
    let mut reader = tree.reader(path)?;
    let mut chunk = next_chunk(&mut reader, path)?;
    let Some(mut converter) = DataConverter::for_file(&chunk) else { return Ok(false) };
    let mut utf_8 = Utf8Check::default();
    loop {
        let is_last = chunk.len() < CHUNK_BYTES;
        utf_8.feed(&converter.convert(&chunk, is_last), |_| ());
        if is_last {
            return Ok(!utf_8.has_passed());
        }
        chunk = next_chunk(&mut reader, path)?;
    }
}
