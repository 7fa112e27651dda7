//! Every crate has a README, which both its header and the map of the crates point to.

use std::path::Path;

use super::{assert_none, files, text_of};

const MAP: &str = "crates/README.md";

/// The path and text of the map and of every crate's README. They aren't part of the book.
pub(super) fn readmes() -> Vec<(String, String)> {
    let mut readmes = files("crates", "md");
    readmes.retain(|(path, _)| path.ends_with("/README.md") && path.split('/').count() <= 3);
    readmes
}

#[test]
fn every_crate_has_a_readme_and_is_on_the_map() {
    let crates = Path::new(env!("CARGO_MANIFEST_DIR")).join("crates");
    let map = text_of(MAP);
    let picture = map.split("```").nth(1).expect("the picture");
    let mut problems = Vec::new();
    for entry in crates.read_dir().expect("the folder").flatten() {
        if !entry.path().join("Cargo.toml").exists() {
            continue;
        }
        let name = entry.file_name().to_string_lossy().into_owned();
        if !entry.path().join("README.md").exists() {
            problems.push(format!("crates/{name} needs a README.md"));
        }
        let root = text_of(&format!("crates/{name}/src/lib.rs"));
        if !root.lines().take_while(|line| line.starts_with("//!")).any(|line| line.contains("README")) {
            problems.push(format!("the header of crates/{name}/src/lib.rs must point to the crate's README"));
        }
        if root.contains("README.md\")") {
            problems.push(format!("crates/{name} must not include its README, or editing it would cause a rebuild"));
        }
        if !map.contains(&format!("]({name}/README.md)")) || !picture.contains(&format!(" {name} ")) {
            problems.push(format!("{MAP} must show {name} in its picture and link to its README"));
        }
    }
    assert_none(&problems);
}
