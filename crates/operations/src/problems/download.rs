//! Packs a stored version as a zip that uploads to the same definition.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Seek, Write};

use judge_relay_store::problems::{Version, downloads, files};

use super::upload::on_thread;
use crate::{OperationError, Outcome, Session};

/// The zip in a temporary file, ready to be read from its start.
///
/// The thread that writes it cannot be stopped. It keeps `slot` until it ends, even if the caller has left.
pub async fn zip(session: Session<'_>, version: Version, slot: impl Send + 'static) -> Outcome<File> {
    let data = test_data(session, &version).await?;
    let mut sources = BTreeMap::new();
    for hash in version.definition.small_files() {
        let source = session.store(files::read(session.pool, session.tenant, &hash.to_string())).await?;
        sources.insert(hash, source.ok_or(OperationError::NotFound("problem"))?);
    }
    on_thread(move || {
        let _slot = slot;
        let mut writer = BufWriter::new(tempfile::tempfile()?);
        let uploaded_at = version.created_at.into();
        judge_relay_package::write_zip(&version.definition, &version.details, data, &sources, uploaded_at, &mut writer)
            .map_err(io::Error::other)?;
        writer.rewind()?;
        Ok(writer.into_inner()?)
    })
    .await
}

async fn test_data(session: Session<'_>, version: &Version) -> Outcome<File> {
    let found = session.store(downloads::find(session.pool, version.id, version.definition.data)).await?;
    let stored = found.ok_or(OperationError::NotFound("problem"))?;
    let mut file = on_thread(tempfile::tempfile).await?;
    for number in 0..stored.chunks() {
        let chunk = session.store(files::chunk(session.pool, &stored, number)).await?.unwrap_or_default();
        file = on_thread(move || file.write_all(&chunk).map(|()| file)).await?;
    }
    Ok(file)
}

/// A name for the zip that is safe in a header and as a path.
pub fn file_name(problem_id: &str, number: i32) -> String {
    let id = problem_id.replace(|character: char| !character.is_ascii_alphanumeric(), "_");
    format!("{id}-v{number}.zip")
}
