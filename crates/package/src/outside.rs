//! A checker or interactor from elsewhere on the uploader's machine, as a hidden file in a zip carries it.
//!
//! It records what reading the program has asked of the disk, so that the service gets the same answers.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::programs::SOURCE_BYTES_MAX;
use crate::tree::{split_folder, unreadable};
use crate::{Error, refuse};

pub const FILE: &str = ".outside-programs.json";
/// For two programs, whose bytes take up to four characters each.
pub const BYTES_MAX: usize = 9 * SOURCE_BYTES_MAX;
/// Linux allows no more.
const PATH_BYTES_MAX: usize = 4096;
const NAME_BYTES_MAX: usize = 255;

/// By the value of the option that names each.
pub type Programs = BTreeMap<String, Program>;

#[derive(Default, Serialize, Deserialize)]
pub struct Program {
    /// The file that the option's path, and each path of an `#include`, has led to.
    pub found: BTreeMap<String, String>,
    pub files: BTreeMap<String, Vec<u8>>,
}

pub fn parse(json: &[u8]) -> Result<Programs, Error> {
    let programs: Programs = serde_json::from_slice(json).map_err(|error| unreadable(FILE, error))?;
    let is_path = |path: &String| {
        path.len() <= PATH_BYTES_MAX && split_folder(path).1.len() <= NAME_BYTES_MAX && !path.contains(char::is_control)
    };
    if !programs.values().flat_map(|program| program.found.values()).all(is_path) {
        refuse!("the path of a checker, an interactor or a header is too long or has a control character; rename it");
    }
    Ok(programs)
}
