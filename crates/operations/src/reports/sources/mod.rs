//! The sources of a problem, a contest or a course as one zip.
//!
//! An [`Export`] first lists its submissions. It then reads and packs a few of them for each part of the zip, so it
//! holds no connection while its reader is slow.
//!
//! If no submissions match, the zip contains only an empty list.

mod packer;
mod paths;

use std::fs::File;
use std::io::{Seek, Write};

use judge_relay_store::audit::{self, Action, DONE};
pub use judge_relay_store::reports::result_table::sources::Extent;
use judge_relay_store::reports::result_table::sources::{self, Contents};
use serde_json::json;
use uuid::Uuid;

use self::packer::Packer;
pub use self::packer::Totals;
use crate::common::retry::operate_again;
use crate::problems::upload::on_thread;
use crate::reports::results::{ResultFilter, check_scope};
use crate::{InvalidField, OperationError, Outcome, Session};

/// The most submissions of an export, and the most files. A zip's directory stays in memory until its end.
const ENTRIES_MAX: usize = 250_000;
/// The most submissions of one part.
const PART_MAX: usize = 200;

fn too_large() -> OperationError {
    OperationError::NotNow(format!("the zip would have more than {ENTRIES_MAX} files; export one problem at a time"))
}

async fn list(session: Session<'_>, filter: &ResultFilter, extent: Extent) -> Outcome<Contents> {
    check_scope(filter)?;
    if filter.problem_id.is_none() && filter.contest_id.is_none() && filter.course_id.is_none() {
        let rule = "must be given, unless a contest or a course is";
        return Err(vec![InvalidField::new("query problem_id", rule)].into());
    }
    let session = Session { store_limit: session.store_limit.max(sources::LIST_LIMIT), ..session };
    let contents = session.store(sources::list(session.pool, session.tenant, filter, extent, ENTRIES_MAX + 1)).await?;
    if contents.ids.len() + contents.expired.len() > ENTRIES_MAX { Err(too_large()) } else { Ok(contents) }
}

/// A zip that is being written.
pub struct Export {
    ids: Vec<Uuid>,
    /// The number of `ids` that are packed.
    done: usize,
    trust_submitted_at: bool,
    /// `None` after the last part.
    packer: Option<Packer>,
}

impl Export {
    /// Lists the submissions, and records the export in the audit log.
    pub async fn begin(session: Session<'_>, filter: &ResultFilter, extent: Extent) -> Outcome<Export> {
        let Contents { ids, combined, expired } = list(session, filter, extent).await?;
        let packer = on_thread(move || Packer::new(extent, combined, &expired)).await?;
        let target = filter.course_id.as_ref().or(filter.contest_id.as_ref()).or(filter.problem_id.as_ref());
        let action = Action {
            actor: session.by,
            action: "sources.export",
            target: target.map_or("", String::as_str),
            outcome: DONE,
            details: json!({
                "tenant": session.tenant, "count": ids.len(), "all": extent == Extent::All, "to": filter.to,
                "problem_id": filter.problem_id, "contest_id": filter.contest_id, "course_id": filter.course_id,
            }),
        };
        session.store(async { audit::record(&mut *session.pool.get().await?, &action).await }).await?;
        Ok(Export { ids, done: 0, trust_submitted_at: filter.trust_submitted_at, packer: Some(packer) })
    }

    /// The next bytes of the zip, which are never empty. Only the last part has the zip's directory, without which
    /// nothing opens it.
    pub async fn next_part(&mut self, session: Session<'_>) -> Outcome<Option<Vec<u8>>> {
        while let Some(mut packer) = self.packer.take() {
            let ids = &self.ids[self.done..self.ids.len().min(self.done + PART_MAX)];
            if ids.is_empty() {
                return Ok(Some(on_thread(move || packer.finish()).await?));
            }
            let read =
                async || session.store(sources::read(session.pool, session.tenant, ids, self.trust_submitted_at)).await;
            let rows = operate_again(read).await?;
            self.done += rows.len();
            let (part, packer) = on_thread(move || Ok((packer.add(rows.into_iter().flatten())?, packer))).await?;
            if packer.totals.files > ENTRIES_MAX {
                return Err(too_large());
            }
            self.packer = Some(packer);
            if !part.is_empty() {
                return Ok(Some(part));
            }
        }
        Ok(None)
    }

    /// The whole zip in a temporary file, ready to be read from its start.
    pub async fn into_file(mut self, session: Session<'_>) -> Outcome<File> {
        let mut file = on_thread(tempfile::tempfile).await?;
        while let Some(part) = self.next_part(session).await? {
            file = on_thread(move || file.write_all(&part).map(|()| file)).await?;
        }
        on_thread(move || file.rewind().map(|()| file)).await
    }
}
