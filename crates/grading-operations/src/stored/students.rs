//! What a stored grading knows of each student, for comparing a new download with it.

use std::collections::BTreeMap;

use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::grades::memory::Memory;
use judge_relay_grading::grades::proof::JUDGED_MIN;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::db::sql::decoded;
use uuid::Uuid;

use super::{Details, GradingKey};
use crate::store::hand_ins;

#[derive(Clone)]
pub(crate) struct StoredStudent {
    pub digest: Option<Uuid>,
    /// The one that counts comes first, followed by the hand-in's other tries.
    pub submissions: Vec<Uuid>,
    /// Moodle's participant number.
    pub number: Option<u64>,
    /// False if its download is withheld because nobody in it has earned anything.
    pub stands: bool,
    pub memory: Memory,
}

/// By user.
pub(crate) async fn read(session: Session<'_>, key: &GradingKey) -> Outcome<BTreeMap<String, StoredStudent>> {
    let moodle = Some(Platform::Moodle.option());
    let mut students = BTreeMap::new();
    for row in again(async || hand_ins::read(session.pool, session.tenant, key).await).await? {
        let details = row.details.as_deref().map(decoded::<Details>).transpose()?;
        let details = details.as_ref();
        let other_tries = details.and_then(|one| one.program.as_ref()).into_iter().flat_map(|one| &one.other_tries);
        let student = StoredStudent {
            digest: details.and_then(|one| one.hand_in.digest),
            submissions: row.submission_id.iter().chain(other_tries).copied().collect(),
            number: details.filter(|one| one.platform == moodle).and_then(|one| one.hand_in.number),
            stands: row.was_cleared || details.is_none_or(|one| one.batch_size < JUDGED_MIN),
            memory: decoded(&row.memory)?,
        };
        students.insert(row.user_id, student);
    }
    Ok(students)
}
