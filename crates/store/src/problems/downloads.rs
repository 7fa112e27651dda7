//! Finds the file that a signed URL names.

use diesel::OptionalExtension;
use diesel::sql_types::{BigInt, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use judge_relay_protocol::problem::FileHash;
use uuid::Uuid;

use super::files::StoredFile;
use crate::statement::statement;
use crate::{Pool, StoreResult};

/// A version has only files of its own tenant.
pub async fn find(pool: &Pool, version: Uuid, hash: FileHash) -> StoreResult<Option<StoredFile>> {
    let sql = "select f.id, f.bytes from problem_version_files named join problem_files f on f.id = named.file_id
               where named.version_id = $1 and f.sha256 = $2";
    let found = statement::<(SqlUuid, BigInt)>(sql).bind::<SqlUuid, _>(version).bind::<Text, _>(hash.to_string());
    Ok(found.get_result(&mut pool.get().await?).await.optional()?)
}
