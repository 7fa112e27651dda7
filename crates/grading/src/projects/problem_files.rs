//! What the problem puts beside a submission. It decides which file of a hand-in is the start.

use std::collections::BTreeMap;

use judge_relay_judging::problem::{FileHash, Included};
use judge_relay_package::decode_source;

use super::driver_errors::DriverFiles;
use super::references::References;

/// By language, for those in which a submission may have several files.
#[derive(Default)]
pub struct ProblemFiles(pub BTreeMap<&'static str, Given>);

pub struct Given {
    pub included: Included<FileHash>,
    /// Of all included sources together, if one of them is a driver.
    pub(super) driver: Option<References>,
}

impl ProblemFiles {
    /// `None` unless the problem includes sources in this language.
    pub fn driver_files(&self, language: &str) -> Option<DriverFiles<'_>> {
        DriverFiles::of(language, &self.0.get(language)?.included)
    }
}

impl Given {
    /// `text` has all included sources.
    pub fn new(language: &str, included: Included<FileHash>, text: &str) -> Given {
        Given { driver: included.driver.as_ref().map(|_| References::of_driver(language, text)), included }
    }

    /// Whether the problem has this very file, so that a submission can do without its copy.
    pub fn has_copy(&self, path: &str, text: &str) -> bool {
        self.included.files.get(path) == Some(&FileHash::of(decode_source(text.as_bytes()).as_bytes()))
    }
}
