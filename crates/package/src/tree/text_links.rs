//! Finds symbolic links that were saved as files. Git for Windows writes a link as a file with the target's path.

use std::collections::BTreeMap;

use super::{PATH_BYTES_MAX, Tree, split_extension, split_folder, with_plain_extension};
use crate::programs;

/// No verdict depends on such a file.
const DOCUMENTS: [&str; 10] = ["cls", "desc", "hint", "jpg", "md", "pdf", "png", "sty", "svg", "tex"];

#[derive(Default)]
pub struct TextLinks {
    /// The target of each file that can only be a link.
    pub certain: BTreeMap<String, String>,
    /// Files that look like links, but may be test data, or lead to no file of the upload.
    pub doubtful: Vec<String>,
}

impl TextLinks {
    pub fn find(tree: &Tree) -> TextLinks {
        let mut found = TextLinks::default();
        let mut to_files = BTreeMap::new();
        for path in tree.below("").filter(|path| !DOCUMENTS.contains(&split_extension(path).1)) {
            let Some(written) = written_path(tree, path) else { continue };
            let extension = split_extension(path).1;
            let has_same_extension = !extension.is_empty() && extension == split_extension(&written).1;
            let is_doubtful = match joined(split_folder(path).0, &written).filter(|target| target != path) {
                Some(target) if tree.has(&target) && has_same_extension => {
                    to_files.insert(path, target);
                    false
                }
                // The input `2` of a case `1` is no link to the case `2`.
                Some(target) if tree.has(&target) => written.contains(['.', '/']),
                Some(target) if tree.has_below(&format!("{target}/")) => {
                    extension.is_empty() && (written.contains('/') || path.contains("data/"))
                }
                _ => written.starts_with("../") && has_same_extension,
            };
            if is_doubtful {
                found.doubtful.push(path.to_owned());
            }
        }
        // A path can be a task's input. But then the answer is not the path of that input's answer.
        let mut by_case: BTreeMap<(&str, &str), usize> = BTreeMap::new();
        for (path, target) in &to_files {
            *by_case.entry((split_extension(path).0, split_extension(target).0)).or_default() += 1;
        }
        for (path, target) in &to_files {
            let has_linked_partner = by_case[&(split_extension(path).0, split_extension(target).0)] > 1;
            if has_linked_partner || is_no_test_data(path) {
                let upwards = "../".repeat(path.matches('/').count());
                found.certain.insert((*path).to_owned(), format!("{upwards}{target}"));
            } else {
                found.doubtful.push((*path).to_owned());
            }
        }
        found
    }
}

fn is_no_test_data(path: &str) -> bool {
    let extension = split_extension(path).1;
    programs::is_source(path) || programs::HEADERS.contains(&extension) || matches!(extension, "yaml" | "yml" | "ini")
}

/// The content of a file, if it can be a relative path. Git adds no line end.
fn written_path(tree: &Tree, path: &str) -> Option<String> {
    let text = tree.exact_text(path, PATH_BYTES_MAX).ok()?;
    let ends_with_name = !matches!(split_folder(text.trim_end_matches('/')).1, "" | "." | "..");
    (ends_with_name && !text.starts_with('/') && !text.contains(char::is_control)).then_some(text)
}

/// `None` if the path leaves the upload.
fn joined(folder: &str, relative: &str) -> Option<String> {
    let mut parts = Vec::new();
    for part in folder.split('/').chain(relative.split('/')) {
        match part {
            "" | "." => {}
            ".." => parts.truncate(parts.len().checked_sub(1)?),
            _ => parts.push(part),
        }
    }
    Some(with_plain_extension(&parts.join("/")))
}
