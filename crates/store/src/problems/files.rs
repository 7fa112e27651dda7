//! The files of problems, by tenant and SHA-256. Each call takes a connection for one statement, so a slow transfer holds none.
//!
//! The hash decides the content of every chunk. Two uploads of one file may therefore write at once, and an upload
//! completes or repairs what an earlier one has stored. Readers find a file only once a version names it.

use std::ops::Range;

use diesel::OptionalExtension;
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::db::sql::{row, sql};
use crate::{Pool, StoreError, StoreResult};

/// The size of every chunk but a file's last. Stored files depend on it.
pub const CHUNK_BYTES: usize = 512 * 1024;
/// `data_corrupted` and `index_corrupted`.
const CORRUPTED: [&str; 2] = ["XX001", "XX002"];

row! {
    /// A file's row.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub struct StoredFile {
        pub id: Uuid,
        pub bytes: i64,
    }
}

impl StoredFile {
    /// The number of its chunks; 0 for an empty file.
    pub fn chunks(&self) -> i32 {
        i32::try_from(self.bytes.unsigned_abs().div_ceil(CHUNK_BYTES as u64)).unwrap_or(i32::MAX)
    }
}

/// The file with this hash in lower-case hex, if a version of the tenant names it.
pub async fn find(pool: &Pool, tenant: &str, sha256: &str) -> StoreResult<Option<StoredFile>> {
    let found = sql!(
        "select id, bytes from problem_files f
         where (tenant, sha256) = ({tenant}, {sha256})
             and exists (select from problem_version_files where file_id = f.id)",
        tenant,
        sha256
    );
    Ok(found.get_result(&mut pool.get().await?).await.optional()?)
}

/// A chunk, counted from 0; `None` after the last. Fails if the file has expired since it was found.
pub async fn chunk(pool: &Pool, file: &StoredFile, number: i32) -> StoreResult<Option<Vec<u8>>> {
    if number >= file.chunks() {
        return Ok(None);
    }
    let found = sql!(
        "select content from problem_file_chunks where (file_id, number) = ({id}, {number})",
        id = file.id,
        number
    );
    let content: Option<Vec<u8>> = found.get_result(&mut pool.get().await?).await.optional()?;
    content.map(Some).ok_or_else(|| StoreError::refused(format!("chunk {number} of the file {} is gone", file.id)))
}

/// Whether [`chunk`] has failed because the chunk is gone, or PostgreSQL finds it corrupted.
pub fn is_damage(error: &StoreError) -> bool {
    match error {
        StoreError::Refused(_) => true,
        StoreError::Temporary { sqlstate, .. } => CORRUPTED.contains(&&**sqlstate),
        StoreError::Unavailable { .. } => false,
    }
}

/// A small part of a file. Chunks are stored uncompressed, so PostgreSQL reads no more than that.
pub async fn read_range(pool: &Pool, file: &StoredFile, range: Range<u64>) -> StoreResult<Vec<u8>> {
    // A start before the chunk's first byte shortens the result accordingly.
    let statement = sql!(
        "select substr(content, ({start} - number * {chunk_bytes} + 1)::int, ({end}::bigint - {start})::int)
         from problem_file_chunks
         where file_id = {id} and number between {start}::bigint / {chunk_bytes} and ({end} - 1) / {chunk_bytes}
         order by number",
        id = file.id,
        start = range.start.cast_signed(),
        end = range.end.cast_signed(),
        chunk_bytes = CHUNK_BYTES as i64
    );
    let parts: Vec<Vec<u8>> = statement.load(&mut pool.get().await?).await?;
    Ok(parts.concat())
}

/// The whole content of a small file, such as a source.
pub async fn read(pool: &Pool, tenant: &str, sha256: &str) -> StoreResult<Option<Vec<u8>>> {
    let Some(file) = find(pool, tenant, sha256).await? else { return Ok(None) };
    let mut content = Vec::new();
    for number in 0..file.chunks() {
        content.extend(chunk(pool, &file, number).await?.unwrap_or_default());
    }
    Ok(Some(content))
}

/// Adds a file's row unless it exists, and keeps retention away from it for a day. Also returns the chunks that are missing.
pub async fn reserve(pool: &Pool, tenant: &str, sha256: &str, bytes: i64) -> StoreResult<(StoredFile, Vec<i32>)> {
    let statement = sql!(
        "insert into problem_files as f (id, tenant, sha256, bytes) values ({id}, {tenant}, {sha256}, {bytes})
         on conflict (tenant, sha256) do update set used_at = clock_timestamp(), bytes = excluded.bytes
         returning id, array(select number from problem_file_chunks where file_id = f.id order by number)",
        id = Uuid::now_v7(),
        tenant,
        sha256,
        bytes
    );
    let (id, stored): (Uuid, Vec<i32>) = statement.get_result(&mut pool.get().await?).await?;
    let file = StoredFile { id, bytes };
    Ok((file, (0..file.chunks()).filter(|number| stored.binary_search(number).is_err()).collect()))
}

/// Stores a chunk. Returns false if it was there with this content.
pub async fn write_chunk(pool: &Pool, file: &StoredFile, number: i32, content: &[u8]) -> StoreResult<bool> {
    let statement = sql!(
        "insert into problem_file_chunks as c (file_id, number, content) values ({id}, {number}, {content})
         on conflict (file_id, number) do update set content = excluded.content where c.content <> excluded.content",
        id = file.id,
        number,
        content
    );
    Ok(statement.execute(&mut pool.get().await?).await? > 0)
}
