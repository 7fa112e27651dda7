//! Creates, reads and cancels replays, which send published events again. RejudgeRunner executes them.

use chrono::{DateTime, Utc};
use judge_relay_store::audit::Creation;
use judge_relay_store::db::clock;
use judge_relay_store::events::event_replays::{self as store, IDS_MAX, NewReplay, Preview, Replay, Selection};
use judge_relay_store::upkeep::archive;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::common::command::{Command, Field, Input, Validation};
use crate::common::creation::{Created, Key, stored_id, validate_key};
use crate::common::fields::Fields;
use crate::reports::submissions::selection::time_bound;
use crate::upkeep::archive::events::Found;
use crate::{OperationError, Outcome, Session, command, done};

command! {
    /// A new replay.
    #[schema(as = ReplayBody)]
    pub struct CreateReplay {
        /// The published events to replay. You must specify at least one condition, and an event must match all of
        /// them.
        pub selection: Selection,
        /// The reason, as free text.
        pub reason: Option<String>,
        /// Only count what would be sent.
        pub dry_run: Option<bool>,
    }
}

/// A preview of what would be sent.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ReplayPreview {
    /// Always true, because nothing was changed.
    pub dry_run: bool,
    /// The counts.
    #[serde(flatten)]
    pub counts: Preview,
    /// Your selection, narrowed to this preview by a `to` time. To leave out events that are published in the meantime,
    /// send it in place of your own. To preserve the order, new events are still resent if an earlier event for the
    /// same submission or aggregate is selected.
    pub selection: Selection,
}

fn ending_at(selection: Selection, end: Option<DateTime<Utc>>) -> Selection {
    Selection { to: selection.to.into_iter().chain(end).min(), ..selection }
}

impl Command for Selection {
    const FIELDS: &[&str] = &["ids", "problem_id", "aggregate_type", "aggregate_id", "from", "to"];

    fn from_fields(fields: &mut Fields<'_>) -> Selection {
        Selection {
            ids: Field::read_field(fields, "ids"),
            problem_id: fields.text("problem_id"),
            aggregate_type: fields.text("aggregate_type"),
            aggregate_id: fields.text("aggregate_id"),
            from: time_bound(fields, "from"),
            to: time_bound(fields, "to"),
        }
    }
}

/// Creates a replay of events in the database. A dry run counts them.
pub async fn create(
    session: Session<'_>,
    input: Input<CreateReplay>,
    key: Key,
) -> Outcome<Created<Replay, ReplayPreview>> {
    let (new, dry_run) = new_replay(session, input, key, true)?;
    if dry_run {
        let selection = ending_at(new.selection, Some(session.store(clock::now(session.pool)).await?));
        let counts = session.store(store::preview(session.pool, session.tenant, &selection)).await?;
        return Ok(Created::DryRun(ReplayPreview { dry_run, counts, selection }));
    }
    stored(session, &new, session.store(store::create(session.pool, &new)).await?).await
}

/// The same for the events in an archive directory or file, which need no condition. It blocks while it reads the files.
pub async fn create_from_archive(
    session: Session<'_>,
    path: &str,
    input: Input<CreateReplay>,
    key: Key,
) -> Outcome<Created<Replay, ReplayPreview>> {
    let failed = |error: anyhow::Error| {
        error.downcast().map_or_else(|error| OperationError::NotNow(format!("{error:#}")), OperationError::Store)
    };
    let (new, dry_run) = new_replay(session, input, key, false)?;
    let found = Found::search(path.as_ref(), session.tenant, &new.selection).map_err(failed)?;
    if dry_run {
        let counts = found.preview().map_err(failed)?;
        let selection = ending_at(new.selection, found.end);
        return Ok(Created::DryRun(ReplayPreview { dry_run, counts, selection }));
    }
    stored(session, &new, archive::replay(session.pool, &new, path, found.batches()).await.map_err(failed)?).await
}

/// The validated replay, and whether it is a dry run.
fn new_replay(
    session: Session<'_>,
    input: Input<CreateReplay>,
    key: Key,
    needs_condition: bool,
) -> Outcome<(NewReplay, bool)> {
    let (tenant, created_by) = (session.tenant.to_owned(), session.by.to_owned());
    Ok(input.validated(|command, validation| {
        validate(&command, needs_condition, validation);
        let (CreateReplay { selection, reason, dry_run }, idempotency_key) = (command, validate_key(key, validation));
        (
            NewReplay { id: Uuid::now_v7(), tenant, reason, created_by, selection, idempotency_key },
            dry_run.unwrap_or(false),
        )
    })?)
}

fn validate(CreateReplay { selection, reason, .. }: &CreateReplay, needs_condition: bool, validation: &mut Validation) {
    validation.count("$.selection.ids", selection.ids.as_deref(), IDS_MAX);
    validation.id("$.selection.problem_id", selection.problem_id.as_deref());
    validation.id("$.selection.aggregate_type", selection.aggregate_type.as_deref());
    validation.id("$.selection.aggregate_id", selection.aggregate_id.as_deref());
    if selection.lacks_aggregate_type() {
        validation.report("$.selection.aggregate_id", "needs the aggregate_type of an own event");
    }
    if selection.from.zip(selection.to).is_some_and(|(from, to)| from >= to) {
        validation.report("$.selection.to", "must be later than from");
    }
    if needs_condition && selection.is_everything() {
        validation.report("$.selection", "must name at least one condition");
    }
    validation.id("$.reason", reason.as_deref());
}

async fn stored(session: Session<'_>, new: &NewReplay, creation: Creation) -> Outcome<Created<Replay, ReplayPreview>> {
    let id = stored_id(creation, new.id, "Replay")?;
    Ok(Created::Stored { row: read(session, id).await?, is_new: id == new.id })
}

/// A replay with its progress.
pub async fn read(session: Session<'_>, id: Uuid) -> Outcome<Replay> {
    session.store(store::read(session.pool, session.tenant, id)).await?.ok_or(OperationError::NotFound("replay"))
}

/// Cancels a replay. Returns it as it is now.
pub async fn cancel(session: Session<'_>, id: Uuid) -> Outcome<Replay> {
    done(session.store(store::cancel(session.pool, session.tenant, id, session.by)).await?, "replay")?;
    read(session, id).await
}

#[cfg(test)]
mod tests {
    use serde_json::value::RawValue;

    use super::*;

    fn refused(text: &str) -> Vec<String> {
        let raw: Box<RawValue> = serde_json::from_str(text).expect("JSON");
        let validated = CreateReplay::read(&raw).validated(|command, validation| validate(&command, true, validation));
        validated.expect_err("refused").into_iter().map(|problem| problem.path).collect()
    }

    #[test]
    fn every_problem_of_a_replay_is_listed() {
        let bad = r#"{"selection":{"ids":[],"problem_id":"","from":"today","more":1},"dry_run":"yes","other":1}"#;
        let expected = [
            "$.other",
            "$.selection.more",
            "$.selection.from",
            "$.selection.ids",
            "$.selection.problem_id",
            "$.dry_run",
        ];
        assert_eq!(refused(bad), expected);
        assert_eq!(refused(r#"{"selection":{}}"#), ["$.selection"]);
        let backward = r#"{"selection":{"from":"2030-01-02T00:00:00Z","to":"2030-01-01T00:00:00Z"}}"#;
        assert_eq!(refused(backward), ["$.selection.to"]);
    }
}
