//! Embeds the manual: the book's pages, and the pictures and examples that they link to.

#[path = "src/manual/links.rs"]
mod links;

use std::collections::BTreeSet;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs};

use self::links::resolve;

const REPOSITORY: &str = "../..";
const CONTENTS: &str = "book/SUMMARY.md";
/// Linked files are embedded only from these places, which the Dockerfile copies. That leaves out the source code.
const LINKED_PLACES: [&str; 3] = ["docs/", "clients/", "LICENSE-"];

fn main() -> Result<(), Box<dyn Error>> {
    let mut files = BTreeSet::from_iter(links_in(CONTENTS, "")?);
    for page in files.clone() {
        let is_embedded = |file: &String| {
            LINKED_PLACES.iter().any(|place| file.starts_with(place)) && Path::new(REPOSITORY).join(file).is_file()
        };
        files.extend(links_in(&page, &page)?.into_iter().filter(is_embedded));
    }

    // A debug build renews its copy only when the dashboard changes, so that editing a page doesn't rebuild anything.
    println!("cargo:rerun-if-changed=src");
    if env::var("PROFILE")? == "release" {
        for file in files.iter().map(String::as_str).chain([CONTENTS]) {
            println!("cargo:rerun-if-changed={REPOSITORY}/{file}");
        }
    }

    // Cargo watches every file that `include_bytes!` reads, so it gets copies.
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let mut entries = String::new();
    for (number, file) in files.iter().enumerate() {
        fs::write(out.join(number.to_string()), fs::read(Path::new(REPOSITORY).join(file))?)?;
        entries += &format!("({file:?}, include_bytes!(\"{number}\")),\n");
    }
    Ok(fs::write(out.join("manual.rs"), format!("&[{entries}]"))?)
}

/// The targets of a file's links as paths in the repository. The links are relative to the page `base`.
fn links_in(file: &str, base: &str) -> Result<Vec<String>, String> {
    let text = fs::read_to_string(Path::new(REPOSITORY).join(file))
        .map_err(|error| format!("the manual needs {file}: {error}"))?;
    let links = text.split("](").skip(1).filter_map(|rest| rest.split([')', '#']).next());
    Ok(links.map(|link| resolve(base, link)).collect())
}
