//! Which submissions an operator means: by conditions, or by an id or external id.

use chrono::{DateTime, Utc};
use judge_relay_protocol::{SubmissionId, Verdict};
use judge_relay_store::delivery::live_status;
use judge_relay_store::reports::search::{Search, Terms};
use judge_relay_store::reports::selection::{self, IDS_MAX, Selection};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::common::command::{Command, FieldValue, Input, Validation, typed};
use crate::common::fields::{Fields, parse_search};
use crate::delivery::lanes;
use crate::delivery::submissions::body::Scope;
use crate::{OperationError, Outcome, Session};

/// The rule for a number of seconds.
pub const SECONDS_RULE: &str = "must be a whole number of seconds, 0 or more";

impl Command for Selection {
    const FIELDS: &[&str] = &[
        "ids",
        "problem_id",
        "user_id",
        "scope",
        "external_id",
        "lane",
        "verdict",
        "state",
        "stuck_seconds",
        "from",
        "to",
        "language",
        "outdated",
        "q",
        "search",
    ];

    fn from_fields(fields: &mut Fields<'_>) -> Selection {
        // Problems are reported in the order in which the fields are read.
        let ids = FieldValue::read_value(fields, "ids");
        let problem_id = fields.text("problem_id");
        let user_id = fields.text("user_id");
        let scope = Scope::read_value(fields, "scope").unwrap_or_default();
        Selection {
            ids,
            problem_id,
            user_id,
            contest_id: scope.contest,
            course_id: scope.course,
            external_id: fields.text("external_id"),
            lane: fields.text("lane"),
            verdict: fields.text("verdict"),
            state: fields.text("state"),
            stuck_seconds: FieldValue::read_value(fields, "stuck_seconds"),
            from: time_bound(fields, "from"),
            to: time_bound(fields, "to"),
            language: fields.text("language"),
            outdated: FieldValue::read_value(fields, "outdated"),
            q: fields.text("q"),
            search: fields.text("search"),
        }
    }
}

/// The selection as the body of a request has it.
pub fn as_body(selection: &Selection) -> Value {
    let mut others = selection.clone();
    let scope = Scope { contest: others.contest_id.take(), course: others.course_id.take() };
    let mut body = json!(others);
    body["scope"] = json!(scope);
    body
}

/// Reads one end of a range of time. Unlike the time of an event, it may lie in any year.
pub(crate) fn time_bound(fields: &mut Fields<'_>, name: &str) -> Option<DateTime<Utc>> {
    typed(fields, name, "must be a time with its offset: 2030-01-31T12:00:00Z")
}

/// The filter of a list or a count, which needs no condition.
pub async fn filter(session: Session<'_>, conditions: Selection) -> Outcome<Selection> {
    let lanes = lanes::names(session).await?;
    let selection = Input::from(conditions)
        .validated(|conditions, validation| validate_conditions(conditions, &lanes, validation))?;
    require_index(session, &selection).await?;
    Ok(selection)
}

/// Updates the search index, if the selection needs it. Fails while the index has a backlog: a command would miss submissions.
pub(crate) async fn require_index(session: Session<'_>, selection: &Selection) -> Outcome<()> {
    const INDEXING: &str =
        "the search index is catching up, so the search would miss submissions; try again, or use other conditions";
    let terms = Terms { text: selection.search.clone(), language: None };
    if session.store(Search::start(session.pool, session.tenant, &terms, session.store_limit / 2)).await?.is_indexing {
        return Err(OperationError::NotNow(INDEXING.to_owned()));
    }
    Ok(())
}

/// Validates the field `selection` of a command, which needs at least one condition.
pub(crate) fn validate(conditions: Selection, lanes: &[String], validation: &mut Validation) -> Selection {
    let selection = validate_conditions(conditions, lanes, validation);
    if selection.is_everything() {
        validation.report("$.selection", "must name at least one condition");
    }
    selection
}

fn validate_conditions(mut selection: Selection, lanes: &[String], validation: &mut Validation) -> Selection {
    validation.count("$.selection.ids", selection.ids.as_deref(), IDS_MAX);
    validation.id("$.selection.problem_id", selection.problem_id.as_deref());
    validation.id("$.selection.user_id", selection.user_id.as_deref());
    validation.id("$.selection.scope.contest", selection.contest_id.as_deref());
    validation.id("$.selection.scope.course", selection.course_id.as_deref());
    validation.id("$.selection.external_id", selection.external_id.as_deref());
    validation.id("$.selection.language", selection.language.as_deref());
    if selection.q.is_some() && selection.search.is_some() {
        validation.report("$.selection.q", "cannot be combined with search; give one of them");
    }
    selection.q = selection.q.and_then(|text| validation.parsed("$.selection.q", parse_search(&text)));
    selection.search = selection.search.and_then(|text| validation.parsed("$.selection.search", parse_search(&text)));
    let words = [
        ("$.selection.lane", &selection.lane, lanes.iter().map(String::as_str).collect()),
        ("$.selection.verdict", &selection.verdict, Verdict::ALL.map(Verdict::as_str).to_vec()),
        ("$.selection.state", &selection.state, selection::states()),
    ];
    for (path, word, valid) in words {
        if word.as_deref().is_some_and(|word| !valid.contains(&word)) {
            validation.report(path, format!("must be one of: {}", valid.join(", ")));
        }
    }
    if selection.stuck_seconds.is_some_and(|seconds| seconds < 0) {
        validation.report("$.selection.stuck_seconds", SECONDS_RULE);
    }
    selection
}

/// The submission with this id, or else the only one with this external id or short id. An unknown UUID is returned as
/// it is, so that the operation reports it as not found.
pub async fn resolve(session: Session<'_>, text: &str) -> Outcome<SubmissionId> {
    const LISTED_MAX: usize = 20;
    let Session { pool, tenant, .. } = session;
    let mut matches = session.store(live_status::with_external_ids(pool, tenant, &[text.to_owned()])).await?;
    if let Ok(id) = Uuid::parse_str(text) {
        let by_id = Selection { ids: Some(vec![id]), ..Selection::default() };
        if matches.is_empty() || session.store(selection::count(pool, tenant, &by_id)).await?.count > 0 {
            return Ok(SubmissionId(id));
        }
    }
    if matches.is_empty() {
        matches = session.store(selection::look_up(pool, tenant, text, None)).await?.ids;
        matches.retain(|id| selection::short_id(*id) == selection::typed_id(text));
    }
    matches.sort_unstable();
    Err(OperationError::NotNow(match matches[..] {
        [id] => return Ok(SubmissionId(id)),
        [] => format!("tenant {tenant} has no submission with the id or external id {text}"),
        _ => {
            let (count, newest) = (matches.len(), matches.iter().rev().take(LISTED_MAX));
            let ids = newest.map(Uuid::to_string).collect::<Vec<_>>().join(", ");
            format!("{count} submissions are known as {text}; name one by its whole id (newest first): {ids}")
        }
    }))
}

/// How many submissions one request can resolve.
pub const RESOLVED_MAX: usize = 20;

/// The submissions that a request named.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct ResolvedIds {
    /// Their IDs, in the order of the request.
    pub ids: Vec<Uuid>,
}

/// The ids that [`resolve`] finds for all of these.
pub async fn resolve_all(session: Session<'_>, texts: &[String]) -> Outcome<Vec<Uuid>> {
    let mut ids = Vec::new();
    for text in texts {
        ids.push(resolve(session, text).await?.0);
    }
    Ok(ids)
}
