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

use chrono::{DateTime, Utc};
use diesel::{ExpressionMethods, QueryDsl};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::Verdict;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema::cutover_rules;
use super::{Pool, StoreResult};
use crate::audit::{self, Action, DONE};
use crate::db::sql::{decoded, json_row, sql, sql_file};

/// The most contests that a rule may list.
pub const CONTESTS_MAX: usize = 1_000;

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
        /// The percentage of users whose submissions outside those contests are live.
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

    fn apply(&mut self, change: &RuleChange) {
        let was_off = self.live_from.is_none() && self.is_none_live();
        self.live_from = change.live_from.unwrap_or(self.live_from);
        if let Some(contests) = &change.contests {
            self.contests.clone_from(contests);
        }
        self.percent = match change.percent {
            Some(percent) => percent,
            // A watermark alone means everybody from that time.
            None if was_off && self.live_from.is_some() && self.contests.is_empty() => 100,
            None => self.percent,
        };
        if let Some(order) = &change.verdict_order {
            self.verdict_order.clone_from(order);
        }
        if !self.is_none_live() {
            self.rolled_back_at = None;
        }
    }
}

/// New values for the fields of a [`CutoverRule`]. `None` keeps a field.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuleChange {
    /// `Some(None)` removes the watermark.
    pub live_from: Option<Option<DateTime<Utc>>>,
    /// Replaces the list.
    pub contests: Option<Vec<String>>,
    /// 0 to 100.
    pub percent: Option<i32>,
    /// From [`parse_order`].
    pub verdict_order: Option<Vec<Verdict>>,
}

impl RuleChange {
    /// All new submissions become shadows.
    pub fn none_live() -> RuleChange {
        RuleChange { live_from: Some(None), contests: Some(Vec::new()), percent: Some(0), verdict_order: None }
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
pub async fn change(pool: &Pool, tenant: &str, change: &RuleChange, by: &str) -> StoreResult<CutoverRule> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| write(connection, tenant, change, by, "cutover.change").await).await
}

async fn write(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    change: &RuleChange,
    by: &str,
    action: &'static str,
) -> StoreResult<CutoverRule> {
    let lock = sql!(
        "insert into cutover_rules (tenant) values ({tenant}) on conflict (tenant) do update set tenant = {tenant}",
        tenant
    );
    lock.execute(connection).await?;
    let before = read(connection, tenant).await?;
    let mut rule = before.clone();
    rule.apply(change);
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
