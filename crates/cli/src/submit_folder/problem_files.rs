//! What the problem puts beside a submission. It decides which file of a hand-in is the start.

use std::collections::BTreeMap;

use judge_relay_operations::delivery::languages::decode_source;
use judge_relay_protocol::problem::further_files::{is_source, languages};
use judge_relay_protocol::problem::{FileHash, Included};
use judge_relay_store::problems::{self, files};
use judge_relay_store::{Pool, StoreResult};

use super::references::References;

/// By language, for those in which a submission may have several files.
#[derive(Default)]
pub(super) struct ProblemFiles(pub BTreeMap<&'static str, Given>);

pub(super) struct Given {
    pub included: Included<FileHash>,
    /// Of all included sources together, if one of them is a driver.
    pub driver: Option<References>,
}

impl ProblemFiles {
    /// Empty if the problem does not exist.
    pub async fn read(pool: &Pool, tenant: &str, problem_id: &str) -> StoreResult<ProblemFiles> {
        let mut all = ProblemFiles::default();
        let version = problems::numbered(&mut *pool.get().await?, tenant, problem_id, None).await?;
        for language in languages() {
            let Some(included) = version.as_ref().and_then(|one| one.definition.included_for(language)) else {
                continue;
            };
            let mut text = String::new();
            for (_, hash) in included.files.iter().filter(|(path, _)| is_source(language, path)) {
                text += &decode_source(&files::read(pool, tenant, &hash.to_string()).await?.unwrap_or_default());
                text.push('\n');
            }
            all.0.insert(language, Given::new(language, included.clone(), &text));
        }
        Ok(all)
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
