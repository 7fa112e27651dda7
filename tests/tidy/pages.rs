//! The pages of the manual, for the checks in `tests/tidy.rs` and `tests/examples.rs`.

use std::fs;
use std::path::Path;

/// The folders of `docs` that hold pages.
const PARTS: [&str; 5] = ["start", "guides", "operating", "reference", "internals"];
const OUTSIDE_THE_PARTS: [&str; 9] = [
    "README.md",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "SECURITY.md",
    "actors.md",
    "docs/README.md",
    "docs/examples/java/README.md",
    "docs/examples/model-programs/README.md",
    "docs/examples/mysql/README.md",
];

/// Path from the root of the repository, and text, of every page.
pub fn pages() -> Vec<(String, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut paths = OUTSIDE_THE_PARTS.map(str::to_owned).to_vec();
    for part in PARTS {
        let files = fs::read_dir(root.join("docs").join(part)).expect("the directory").flatten();
        let files = files.map(|file| format!("docs/{part}/{}", file.file_name().display()));
        paths.extend(files.filter(|path| path.ends_with(".md")));
    }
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
