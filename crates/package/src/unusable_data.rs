//! Rejects test data that would fail every correct program. The option `keep_bytes` says that it's meant.

use crate::draft::Draft;
use crate::pasted::{self, Pasted};
use crate::tree::Tree;
use crate::{Error, data_encoding, refuse, some_of};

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
    // A package's data was written by its own programs, in whatever encoding those print.
    for case in draft.cases.iter().filter(|_| draft.is_pairs) {
        check_text(tree, &case.input, false)?;
        case.answer.iter().try_for_each(|path| check_text(tree, path, true))?;
    }
    Ok(())
}

fn check_text(tree: &Tree, path: &str, is_answer: bool) -> Result<(), Error> {
    let code_page = data_encoding::code_page(tree, path, tree.encoding)?;
    let mut search = pasted::Search::default();
    let invalid_line = data_encoding::first_invalid_line(tree, path, code_page, |text| search.feed(text))?;
    match (invalid_line, search.finish()) {
        (Some(line), _) if is_answer => refuse!(
            "line {line} of the answer {path} isn't valid UTF-8, which programs print; save it as UTF-8, name its \
             encoding with the option encoding, or confirm it with the option keep_bytes"
        ),
        (None, Some(Pasted { character: '\r', .. })) => refuse!(
            "{path} has CR without LF, which looks like a line end but isn't one for most programs; save it with LF, \
             or confirm it with the option keep_bytes"
        ),
        (None, Some(Pasted { line, character })) => refuse!(
            "line {line} of {path} has the character U+{:04X}, which looks like a plain minus, a space or nothing, \
             so correct programs would fail; retype the line, or confirm it with the option keep_bytes",
            u32::from(character)
        ),
        _ => Ok(()),
    }
}
