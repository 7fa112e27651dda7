//! Moving a tenant from another pipeline to this service, and back, and [`imports`] of its history. This file holds the
//! tenant's rule.
//!
//! Tables: `cutover_rules`, `submission_keys`, `imported_submissions`, `import_runs`.
//!
//! Invariants:
//!
//! * The SQL function `decide_modes` applies the rule in the statement that stores a submission, so all replicas agree.
//! * A shadow is stored under a hidden tenant, so it is in no list, counter or event of its owner.
//! * Every step of a [`rollback`] can be repeated.

pub mod comparison;
pub mod imports;
pub mod keys;
pub mod rollback;
mod rule_change;

use chrono::{DateTime, Utc};
use diesel::{ExpressionMethods, QueryDsl};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::Verdict;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub use self::rule_change::{RuleChange, RuleRefusal};
use super::schema::cutover_rules;
use super::{Pool, StoreResult};
use crate::audit::{self, Action, DONE};
use crate::db::sql::{decoded, json_row, sql, sql_file};

/// The most contests that a rule may list.
pub const CONTESTS_MAX: usize = 1_000;

/// The action in the audit log.
const CHANGE: &str = "cutover.change";

/// Leverage takes the case with the highest status code.
const LEVERAGE_ORDER: [Verdict; 10] = [
    Verdict::OutputLimitExceeded,
    Verdict::CompileTimeLimitExceeded,
    Verdict::CompileMemoryLimitExceeded,
    Verdict::CompileFileLimitExceeded,
    Verdict::PresentationError,
    Verdict::RuntimeError,
    Verdict::CompileError,
    Verdict::MemoryLimitExceeded,
    Verdict::TimeLimitExceeded,
    Verdict::WrongAnswer,
];

json_row! {
    /// The rule that decides which of a tenant's new submissions are live. The others are shadows.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    pub struct CutoverRule {
        /// Submissions made before this time are shadows, regardless of their contest and user.
        pub live_from: Option<DateTime<Utc>>,
        /// Warns you that `live_from` is still in the future, so any submissions made now are shadows.
        pub live_from_is_future: bool,
        /// Submissions to these contests are live for all users.
        pub contests: Vec<String>,
        /// The percentage of users whose submissions outside of contests are live. Contests that aren't listed are only
        /// live at 100.
        pub percent: i32,
        /// The order of verdicts, highest first, that determines which failing case decides the verdict. If it's empty,
        /// the first failing case decides.
        #[schema(value_type = Vec<String>)]
        pub verdict_order: Vec<Verdict>,
        /// When the tenant was rolled back. It's reset to null once the rule allows live submissions again.
        pub rolled_back_at: Option<DateTime<Utc>>,
    }
}

impl CutoverRule {
    /// Are all new submissions shadows?
    pub fn is_none_live(&self) -> bool {
        self.percent == 0 && self.contests.is_empty()
    }
}

/// Parses a verdict order: verdicts, or one of the words `first` and `leverage`. The error is the broken rule.
pub fn parse_order(names: &[&str]) -> Result<Vec<Verdict>, String> {
    match names {
        ["first"] => return Ok(Vec::new()),
        ["leverage"] => return Ok(LEVERAGE_ORDER.to_vec()),
        _ => {}
    }
    let mut order = Vec::new();
    for name in names {
        match name.trim().parse() {
            Ok(verdict) if order.contains(&verdict) => return Err(format!("must not list {verdict} twice")),
            Ok(Verdict::Accepted) | Err(_) => {
                let failing: Vec<&str> = Verdict::ALL[1..].iter().map(|verdict| verdict.as_str()).collect();
                return Err(format!("must be first, leverage, or a list of: {}", failing.join(", ")));
            }
            Ok(verdict) => order.push(verdict),
        }
    }
    Ok(order)
}

/// The tenant's rule. Without a stored one, everything is live.
pub async fn rule(pool: &Pool, tenant: &str) -> StoreResult<CutoverRule> {
    let mut connection = pool.get().await?;
    read(&mut connection, tenant).await
}

async fn read(connection: &mut AsyncPgConnection, tenant: &str) -> StoreResult<CutoverRule> {
    let text: String = sql_file!("rule.sql", tenant).get_result(connection).await?;
    decoded(&text)
}

/// Changes the rule for all replicas at once, writes the audit log, and returns the new rule.
pub async fn change(
    pool: &Pool,
    tenant: &str,
    change: &RuleChange,
    by: &str,
) -> StoreResult<Result<CutoverRule, RuleRefusal>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let now = lock(connection, tenant).await?;
            if let Err(refusal) = change.check(&read(connection, tenant).await?, now) {
                let details = serde_json::json!({ "tenant": tenant, "field": refusal.field() });
                let outcome = refusal.to_string();
                let action = Action { actor: by, action: CHANGE, target: tenant, outcome: &outcome, details };
                audit::record(connection, &action).await?;
                return Ok(Err(refusal));
            }
            write(connection, tenant, change, by, CHANGE).await.map(Ok)
        })
        .await
}

/// Locks the tenant's rule, and returns the database's time.
async fn lock(connection: &mut AsyncPgConnection, tenant: &str) -> StoreResult<DateTime<Utc>> {
    let statement = sql!(
        "insert into cutover_rules (tenant) values ({tenant}) on conflict (tenant) do update set tenant = {tenant}
         returning clock_timestamp()",
        tenant
    );
    Ok(statement.get_result(connection).await?)
}

/// The caller holds the [`lock`].
async fn write(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    change: &RuleChange,
    by: &str,
    action: &'static str,
) -> StoreResult<CutoverRule> {
    let before = read(connection, tenant).await?;
    let rule = change.applied_to(&before);
    diesel::update(cutover_rules::table.find(tenant))
        .set((
            cutover_rules::live_from.eq(rule.live_from),
            cutover_rules::contests.eq(rule.contests),
            cutover_rules::percent.eq(rule.percent),
            cutover_rules::verdict_order.eq(rule.verdict_order.iter().map(|one| one.as_str()).collect::<Vec<_>>()),
            cutover_rules::rolled_back_at.eq(rule.rolled_back_at),
        ))
        .execute(connection)
        .await?;
    let after = read(connection, tenant).await?;
    let details = serde_json::json!({ "tenant": tenant, "before": before, "after": after });
    audit::record(connection, &Action { actor: by, action, target: tenant, outcome: DONE, details }).await?;
    Ok(after)
}
