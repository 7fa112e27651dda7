//! The pages of the manual, for the checks in `tests/tidy.rs` and `tests/examples.rs`.

use std::fs;
use std::path::Path;

/// Path from the root of the repository, and text, of every page.
pub fn pages() -> Vec<(String, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let docs = fs::read_dir(root.join("docs")).expect("the directory").flatten();
    let mut paths = ["README.md", "CONTRIBUTING.md", "SECURITY.md", "actors.md"].map(str::to_owned).to_vec();
    paths.extend(docs.map(|file| format!("docs/{}", file.file_name().display())).filter(|path| path.ends_with(".md")));
    paths.sort();
    paths.iter().map(|path| (path.clone(), fs::read_to_string(root.join(path)).expect("a readable page"))).collect()
}

/// The lines outside of code blocks.
pub fn prose(page: &str) -> impl Iterator<Item = &str> {
    page.split("```").step_by(2).flat_map(str::lines)
}

/// The inline code of a page.
pub fn quoted(page: &str) -> impl Iterator<Item = &str> {
    prose(page).flat_map(|line| line.split('`').skip(1).step_by(2))
}
