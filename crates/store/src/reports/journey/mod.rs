//! Reads a submission with its whole history, for the API, the CLI and the dashboard. The callers interpret the rows.

pub mod judgings;
pub mod verdicts;

use std::sync::Arc;

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use judge_relay_judging::job::result::CheckerFailure;
use judge_relay_judging::problem::scoring::{GroupScore, Points};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::fair_order::FairTag;
use judge_relay_protocol::heng::request::{Warning, warnings};
use judge_relay_protocol::submission::{AttemptState, State};
use serde::{Deserialize, Deserializer};
use uuid::Uuid;

use crate::db::hidden_tenant::{HiddenTenant, owner_unless_run};
use crate::db::sql::{Sql, column, decoded, json_row, sql, sql_file};
use crate::delivery::live_status::CaseProgress;
use crate::{Pool, StoreResult};

json_row! {
    /// A row of `submissions`. States and verdicts are the stored strings.
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    pub struct SubmissionRow {
        pub id: Uuid,
        /// The caller's own id.
        pub external_id: Option<String>,
        pub user_id: String,
        pub problem_id: String,
        pub contest_id: Option<String>,
        /// The latest display name of the user.
        pub user_name: Option<String>,
        /// The latest display name of the problem.
        pub problem_name: Option<String>,
        /// The latest display name of the contest.
        pub contest_name: Option<String>,
        pub course_id: Option<String>,
        /// The main name of its language.
        pub language: Option<String>,
        pub lane: String,
        pub state: State,
        /// The current generation.
        pub generation: i32,
        /// The current verdict.
        pub verdict: Option<Verdict>,
        /// The generation of the current verdict.
        pub verdict_generation: Option<i32>,
        /// The attempt that produced the current verdict.
        pub verdict_judge_id: Option<Uuid>,
        /// Longest time of a case, milliseconds.
        pub time_max_ms: Option<i64>,
        /// Time of all cases together, milliseconds.
        pub time_total_ms: Option<i64>,
        /// Most memory of a case, bytes.
        pub memory_max_bytes: Option<i64>,
        /// The points of the current verdict, if its problem has any.
        pub score: Option<Points>,
        pub max_score: Option<Points>,
        pub group_scores: Option<Vec<GroupScore>>,
        /// Attempts of the current generation that count.
        pub attempts_used: i32,
        /// When it was submitted.
        pub created_at: DateTime<Utc>,
        /// When its state or generation last changed.
        pub updated_at: DateTime<Utc>,
        /// When the current verdict was applied.
        pub judged_at: Option<DateTime<Utc>>,
        /// Since when it is left out of the counters.
        pub excluded_at: Option<DateTime<Utc>>,
        pub exclusion_reason: Option<String>,
        /// Whether it's only excluded because its user is disqualified.
        pub is_disqualified: bool,
        /// When retention last deleted its history. Lists do not read this column.
        #[serde(default)]
        pub swept_at: Option<DateTime<Utc>>,
    }
}

json_row! {
    /// A row of the outbox.
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    pub struct IntentRow {
        pub generation: i32,
        /// `judge:<lane>` or `events`.
        pub destination: String,
        /// The type of the event or intent.
        pub event_type: String,
        /// `excluded` or `included`, if the event reports that.
        pub change: Option<String>,
        /// Why it was written.
        pub cause: String,
        /// When it was written.
        pub occurred_at: DateTime<Utc>,
        /// When it is due.
        pub available_at: DateTime<Utc>,
        /// The host of the process that holds its lease, if that process is known.
        pub claimed_host: Option<String>,
        /// The process that holds its lease.
        pub claimed_by: Option<Uuid>,
        /// When it was last leased.
        pub claimed_at: Option<DateTime<Utc>>,
        /// When the lease ends.
        pub claim_until: Option<DateTime<Utc>>,
        /// When it was marked as published.
        pub published_at: Option<DateTime<Utc>>,
        /// Its stream entry.
        pub stream_id: Option<String>,
        /// When it was superseded.
        pub superseded_at: Option<DateTime<Utc>>,
        /// When it was found to be unpublishable.
        pub quarantined_at: Option<DateTime<Utc>>,
        /// How often it was leased.
        pub attempt_count: i32,
        pub fair_tag: FairTag,
        pub last_error: Option<String>,
    }
}

json_row! {
    /// A row of the attempts.
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    pub struct AttemptRow {
        pub judge_id: Uuid,
        pub generation: i32,
        pub state: AttemptState,
        /// Why it was closed.
        pub close_reason: Option<String>,
        /// Whether it repeats an attempt whose sender died.
        pub is_rescue: bool,
        /// The host of the process that sent it, if that process is known.
        pub host: Option<String>,
        /// The status of the controller's answer.
        pub http_status: Option<i32>,
        /// The controller's answer when it was not 201.
        pub answer: Option<String>,
        /// When its row was written, before it was sent.
        pub started_at: DateTime<Utc>,
        /// When the answer came, or the first callback.
        pub answered_at: Option<DateTime<Utc>>,
        /// How long the answer took.
        pub answer_ms: Option<i32>,
        /// The newest progress update.
        pub progress: Option<String>,
        /// When it arrived.
        pub progress_at: Option<DateTime<Utc>>,
        /// The numbers of that update.
        #[serde(flatten)]
        pub cases: Option<CaseProgress>,
        /// When it finished or was closed.
        pub finished_at: Option<DateTime<Utc>>,
        /// The deadline for its next callback.
        pub deadline_at: DateTime<Utc>,
        /// How many identical copies of its finish arrived.
        pub duplicate_count: i32,
        /// How many conflicting finishes arrived.
        pub conflict_count: i32,
    }
}

json_row! {
    /// A row of the results, without its body.
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    pub struct ResultRow {
        /// The attempt.
        pub judge_id: Uuid,
        pub generation: i32,
        /// Its effect, for example `applied`.
        pub disposition: String,
        /// Why it did not become a verdict.
        pub reason: Option<String>,
        /// `callback` or `stream`.
        pub via: String,
        /// When it arrived.
        pub received_at: DateTime<Utc>,
        /// When it was stored.
        pub applied_at: DateTime<Utc>,
    }
}

json_row! {
    /// A dead letter of the submission.
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    pub struct DeadLetterRow {
        /// The actor that gave up.
        pub boundary: String,
        /// The cause by which dead letters are grouped.
        pub cause_class: String,
        /// What happened, without error texts of the controller, a judger or a store.
        pub summary: String,
        /// What happened. Only operators see error texts here; others get the summary.
        pub message: String,
        /// When it happened.
        pub created_at: DateTime<Utc>,
        /// When it was resolved.
        pub resolved_at: Option<DateTime<Utc>>,
        /// The operator or actor that resolved it.
        pub resolved_by: Option<String>,
        /// How it was resolved.
        pub resolution: Option<String>,
    }
}

/// All rows of one submission, from one snapshot.
// `json_row!` allows no field its own function, so the options name theirs to be required.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Journey {
    /// The database's time of the snapshot.
    pub now: DateTime<Utc>,
    /// Is it judged only for comparison?
    pub is_shadow: bool,
    /// Has a verification or a comparison submitted it? The shadows of a cutover come from the back end.
    pub is_internal: bool,
    /// Is its lane paused?
    pub lane_paused: bool,
    /// When it was imported, if another system has judged it.
    #[serde(deserialize_with = "Option::deserialize")]
    pub imported_at: Option<DateTime<Utc>>,
    /// Without a request it cannot be rejudged.
    pub has_request: bool,
    /// The flaws of its current request.
    #[serde(rename = "long_request", deserialize_with = "warnings_of")]
    pub warnings: Vec<Warning>,
    /// In the short form: the version behind its verdict, or else the one that will judge it.
    #[serde(deserialize_with = "Option::deserialize")]
    pub problem: Option<ProblemVersion>,
    /// Why nothing can be sent to the controller, if a live replica reports a reason.
    #[serde(deserialize_with = "Option::deserialize")]
    pub blocked_by: Option<String>,
    pub submission: SubmissionRow,
    /// Its newest outbox rows, the oldest of them first.
    pub intents: Vec<IntentRow>,
    /// Its newest attempts, the oldest of them first.
    pub attempts: Vec<AttemptRow>,
    /// Its newest results, the oldest of them first.
    pub results: Vec<ResultRow>,
    /// Its newest dead letters, the oldest of them first.
    pub dead_letters: Vec<DeadLetterRow>,
    /// As the judge has sent it. See [`Journey::checker_failure`].
    #[serde(deserialize_with = "Option::deserialize")]
    pub checker_failure: Option<serde_json::Value>,
    /// The controller's report for the current verdict.
    #[serde(deserialize_with = "Option::deserialize")]
    pub report: Option<StoredReport>,
}

impl Journey {
    /// What the last system error says of a failed checker, until the current generation has its verdict.
    pub fn checker_failure(&self) -> Option<CheckerFailure> {
        self.checker_failure.as_ref().and_then(CheckerFailure::read)
    }
}

fn warnings_of<'de, D: Deserializer<'de>>(request: D) -> Result<Vec<Warning>, D::Error> {
    Ok(Option::<String>::deserialize(request)?.as_deref().map(warnings).unwrap_or_default())
}

json_row! {
    /// A version of an uploaded problem.
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    pub struct ProblemVersion {
        pub id: Uuid,
        pub number: i32,
        /// The names of its cases.
        pub cases: Vec<String>,
        /// The number of the problem's current version, if that's a later one.
        pub newer_number: Option<i32>,
    }
}

json_row! {
    /// The report of a result.
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    pub struct StoredReport {
        /// The id of the result, whose report never changes.
        pub id: Uuid,
        /// The order by which a failing case was chosen; none: the first one decided.
        pub verdict_order: Option<Vec<String>>,
        /// Its size as it was received.
        pub bytes: usize,
        /// The report itself, if it is small. A large one is read with [`report`].
        pub content: Option<serde_json::Value>,
    }
}

/// The journey of a tenant's submission; none when that tenant has no such submission.
pub async fn journey(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<Option<Journey>> {
    let found = journeys(pool, &[JourneyKey { tenant: tenant.to_owned(), id }]).await?;
    found.into_iter().flatten().next().map(|journey| journey.decode()).transpose()
}

/// A submission of a tenant, or one of its shadows.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct JourneyKey {
    pub tenant: String,
    pub id: Uuid,
}

/// A [`Journey`] as PostgreSQL has sent it. Each reader decodes its own, on its own thread.
#[derive(Clone)]
pub struct EncodedJourney(Arc<str>);

impl EncodedJourney {
    pub fn decode(&self) -> StoreResult<Journey> {
        decoded(&self.0)
    }
}

/// The journey of each key in order, in one statement.
pub async fn journeys(pool: &Pool, keys: &[JourneyKey]) -> StoreResult<Vec<Option<EncodedJourney>>> {
    let journey = sql_file!(
        "journey.sql",
        id = Sql::fixed("wanted.submission"),
        tenant = Sql::fixed("wanted.reader"),
        shadows_tenant = HiddenTenant::Shadows.of_column("wanted.reader"),
        is_hidden = HiddenTenant::Shadows.matches_column("s.tenant"),
        owner = owner_unless_run("s.tenant"),
        with_secrets = with_secrets()
    );
    let statement = sql!(
        "select ({journey})
         from unnest({ids}::uuid[], {tenants}::text[]) with ordinality as wanted (submission, reader, place)
         order by place",
        journey,
        ids = column(keys, |key| key.id),
        tenants = column(keys, |key| &*key.tenant)
    );
    let rows: Vec<Option<String>> = statement.load(&mut pool.get().await?).await?;
    Ok(rows.into_iter().map(|text| text.map(|text| EncodedJourney(text.into()))).collect())
}

/// The report of the result `r`, with what its problem hides from submitters.
pub(crate) fn with_secrets() -> Sql<'static> {
    sql_file!("with_secrets.sql")
}

/// The report of a result with its problem's `secrets`, unless retention has removed it.
pub async fn report(pool: &Pool, result: Uuid) -> StoreResult<Option<serde_json::Value>> {
    let statement = sql!(
        "select ({with_secrets})::text from results r where id = {result} and report is not null",
        with_secrets = with_secrets(),
        result
    );
    let rows: Vec<String> = statement.load(&mut pool.get().await?).await?;
    rows.into_iter().next().map(|text| decoded(&text)).transpose()
}

/// The report for the current verdict. It is read as text, which keeps every digit of its numbers.
pub async fn report_text(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<Option<String>> {
    let statement = sql!(
        "select r.report::text from submissions s
         join results r on r.judge_id = s.verdict_judge_id and r.submission_id = s.id and r.disposition = 'applied'
         where s.id = {id} and s.tenant in ({tenant}, {shadows_tenant}) and r.report is not null
         order by r.applied_at desc limit 1",
        id,
        tenant,
        shadows_tenant = HiddenTenant::Shadows.of(tenant)
    );
    let rows: Vec<String> = statement.load(&mut pool.get().await?).await?;
    Ok(rows.into_iter().next())
}
