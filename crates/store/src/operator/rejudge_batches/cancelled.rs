//! Rejudges that a client has cancelled, by the audit log. Their submissions keep a verdict that may be wrong.

use diesel_async::RunQueryDsl;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::db::sql::sql_file;
use crate::{Pool, StoreResult};

/// Submissions whose rejudge was canceled by a client and that haven't been rejudged or excluded since.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CancelledRejudges {
    /// `None` for single rejudges.
    #[serde(skip)]
    pub batch: Option<Uuid>,
    pub count: i64,
    /// The first 100 of these submissions.
    pub submissions: Vec<Uuid>,
    /// The command that rejudges these submissions. If the original rejudge used a patch, add it with `--patch`.
    pub command: String,
}

/// Those of one batch, or the newest five groups of a tenant.
pub async fn list(pool: &Pool, tenant: &str, batch: Option<Uuid>) -> StoreResult<Vec<CancelledRejudges>> {
    let rows = sql_file!("cancelled.sql", tenant, batch).load(&mut pool.get().await?).await?;
    let group = |(batch, count, submissions): (Option<Uuid>, i64, Vec<Uuid>)| CancelledRejudges {
        batch,
        count,
        command: command(tenant, &submissions),
        submissions,
    };
    Ok(rows.into_iter().map(group).collect())
}

fn command(tenant: &str, submissions: &[Uuid]) -> String {
    let is_plain = tenant.chars().all(|character| character.is_ascii_alphanumeric() || "-_.".contains(character));
    let tenant = if is_plain { tenant.to_owned() } else { format!("'{}'", tenant.replace('\'', "'\\''")) };
    let ids: String = submissions.iter().map(|id| format!(" --id {id}")).collect();
    format!("judge-relay rejudge batch --tenant={tenant}{ids}")
}
