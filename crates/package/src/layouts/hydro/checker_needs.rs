//! Rejects a checker or interactor that relies on something that only Hydro gives it. It would run here too, but it
//! would accept wrong programs or lose their points.

use judge_relay_judging::problem::Convention;

use crate::checker_points::Signs;
use crate::judging::Jury;
use crate::tree::{Tree, split_extension};
use crate::{Error, programs, unsupported};

/// Parts of a string in the source, with what they ask for.
const SIGNS: [(&str, &str); 4] = [
    ("user_code\"", "the submission's source (user_code)"),
    ("user_code'", "the submission's source (user_code)"),
    ("\"HYDRO_", "Hydro's environment variables"),
    ("'HYDRO_", "Hydro's environment variables"),
];

/// `extra_files` are the names in `judge_extra_files`, and `place` is that key.
pub fn check(tree: &Tree, jury: &Jury, extra_files: &[String], place: &str) -> Result<(), Error> {
    let path = &jury.source.path;
    let language = programs::language_of(path).unwrap_or_default();
    let mut sources = vec![path.clone()];
    for name in extra_files {
        match super::find(tree, place, name) {
            Ok(extra) if extra == *path => {}
            // The judger has its own copy.
            _ if name == "testlib.h" => {}
            Ok(extra) if is_for_compiler(&extra) => sources.push(extra),
            _ => return Err(unsupported(place, &format!("a file next to the running checker ({name:.400})"))),
        }
    }
    let mut signs = Signs::default();
    for source in &sources {
        let text = tree.text(source, programs::SOURCE_BYTES_MAX)?;
        let code = programs::code_lines(language, &text);
        if let Some((_, feature)) = SIGNS.iter().find(|(sign, _)| code.iter().any(|line| line.contains(sign))) {
            return Err(unsupported(source, feature));
        }
        signs.search(language, &text);
    }
    // Hydro reads the file after a rejection, and the ICPC rules only read it after an acceptance.
    if signs.score_file && jury.convention == Some(Convention::Icpc) {
        return Err(unsupported(path, "points for a rejected output (score.txt)"));
    }
    Ok(())
}

/// The upload pastes such a file into the source that includes it.
fn is_for_compiler(path: &str) -> bool {
    programs::HEADERS.contains(&split_extension(path).1) || matches!(programs::language_of(path), Some("c" | "cpp"))
}
