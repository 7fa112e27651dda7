//! Reads what the problem puts beside a submission.

use judge_relay_grading::projects::problem_files::{Given, ProblemFiles};
use judge_relay_judging::problem::further_files::{is_source, languages};
use judge_relay_operations::delivery::languages::decode_source;
use judge_relay_store::problems::{self, files};
use judge_relay_store::{Pool, StoreResult};

/// Empty if the problem does not exist.
pub(super) async fn read(pool: &Pool, tenant: &str, problem_id: &str) -> StoreResult<ProblemFiles> {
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
