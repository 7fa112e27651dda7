//! What a batch replaces in the requests: the parts of its patch, and versions of uploaded problems.

use diesel::QueryDsl;
use diesel_async::RunQueryDsl;
use judge_relay_judging::problem::difference::Change;
use judge_relay_protocol::heng::request::Patch;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::db::sql::{decoded, json_row, sql_file};
use crate::schema::rejudge_batches;
use crate::{Pool, StoreResult};

/// What a batch replaces in the requests. This doesn't include any test data or source code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = RejudgeReplacements)]
pub struct Replacements {
    /// The parts of the batch's patch.
    pub parts: Vec<ReplacedPart>,
    /// The version changes of uploaded problems among the first 1,000 submissions that the batch started.
    pub versions: Vec<ReplacedVersion>,
}

/// One part of a patch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReplacedPart {
    /// The part's location in the request.
    #[schema(example = "judge.user.limit.runtime.cpuTime")]
    pub name: String,
    /// The new value of a limit, in milliseconds or bytes.
    pub limit: Option<i64>,
}

json_row! {
    /// A change from one version of a problem to another.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    pub struct ReplacedVersion {
        /// The problem.
        pub problem_id: String,
        /// The version that the submissions used before.
        pub before: VersionOutline,
        /// The version that the batch judges them with.
        pub after: VersionOutline,
        /// Everything that differs between the two versions. Null after a batch's first 20 version changes.
        #[serde(default)]
        pub changes: Option<Vec<Change>>,
    }
}

/// The key figures for one version of a problem.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct VersionOutline {
    /// The version's ID.
    pub id: Uuid,
    /// The version number, starting at 1.
    pub version: i64,
    /// The number of cases.
    pub case_count: i64,
    /// The time limit, before any language's multiplier is applied.
    pub time_limit_ms: i64,
    /// The memory limit.
    pub memory_limit_mib: i64,
}

/// The replacements of a batch that exists.
pub(super) async fn of(pool: &Pool, batch: Uuid) -> StoreResult<Replacements> {
    let mut connection = pool.get().await?;
    let text: Option<String> =
        rejudge_batches::table.find(batch).select(rejudge_batches::patch).get_result(&mut connection).await?;
    let patch = text.and_then(|text| Patch::parse(text.as_bytes()).ok());
    let part = |(name, limit): (&str, Option<f64>)| ReplacedPart {
        name: name.to_owned(),
        limit: limit.map(|limit| limit as i64),
    };
    let rows: Vec<String> = sql_file!("replaced_versions.sql", batch).load(&mut connection).await?;
    Ok(Replacements {
        parts: patch.iter().flat_map(Patch::numbers).map(part).collect(),
        versions: rows.iter().map(|text| decoded(text)).collect::<StoreResult<_>>()?,
    })
}
