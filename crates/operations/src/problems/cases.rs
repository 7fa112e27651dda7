//! Reads single cases of a stored version, without fetching all of its test data.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use judge_relay_package::Package;
use judge_relay_package::stored_zip::{Entry, Part, StoredZip};
use judge_relay_store::StoreError;
use judge_relay_store::problems::files::{self, StoredFile};
use judge_relay_store::problems::{Version, downloads};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::upload::on_thread;
use crate::{OperationError, Outcome, Session};

/// The most bytes that are shown of a file.
pub const SHOWN_BYTES: u64 = 64 << 10;

/// One test case, as the judge receives it.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ProblemCase {
    /// The number of the problem's version.
    pub version: i32,
    /// The number of the case, starting at 1.
    pub number: usize,
    pub name: String,
    /// Whether the case is a sample.
    pub sample: bool,
    pub input: CaseFile,
    pub answer: CaseFile,
}

/// The input or the expected output of a case.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CaseFile {
    /// The first 64 KiB of the file. Invalid UTF-8 appears as U+FFFD.
    pub text: String,
    /// The size of the whole file.
    pub bytes: u64,
    /// Whether the file is longer than `text`. To get the whole file, download the version's zip.
    pub truncated: bool,
}

/// The case with this number, from 1.
pub async fn read(session: Session<'_>, version: &Version, number: usize) -> Outcome<ProblemCase> {
    let mut data = TestData::open(session, version).await?.ok_or(OperationError::NotFound("case"))?;
    read_in(session, version, &mut data, number).await
}

/// The same, if the version's test data is open already.
pub(super) async fn read_in(
    session: Session<'_>,
    version: &Version,
    data: &mut TestData,
    number: usize,
) -> Outcome<ProblemCase> {
    let missing = || OperationError::NotFound("case");
    let index = number.checked_sub(1).ok_or_else(missing)?;
    let name = version.definition.cases.get(index).ok_or_else(missing)?.clone();
    let [input, answer] = *data.zip.cases.get(index).ok_or_else(missing)?;
    Ok(ProblemCase {
        version: version.number,
        number,
        name,
        sample: version.details.samples.contains(&index),
        input: data.beginning(session, input).await?,
        answer: data.beginning(session, answer).await?,
    })
}

/// The flat zip of a version.
pub(super) struct TestData {
    file: ZipFile,
    pub zip: StoredZip,
}

enum ZipFile {
    Stored(StoredFile),
    Uploaded(Arc<Package>),
}

impl TestData {
    /// `None` if the problem was deleted.
    pub async fn open(session: Session<'_>, version: &Version) -> Outcome<Option<TestData>> {
        let found = session.store(downloads::find(session.pool, version.id, version.definition.data)).await?;
        let Some(file) = found else { return Ok(None) };
        let directory = StoredZip::directory_range(file.bytes.unsigned_abs(), version.definition.cases.len());
        TestData::of(session, ZipFile::Stored(file), directory).await.map(Some)
    }

    /// The test data of an upload that may not be stored yet.
    pub async fn of_upload(session: Session<'_>, package: &Arc<Package>) -> Outcome<TestData> {
        let bytes = package.test_data().map_err(damaged)?.size;
        let directory = StoredZip::directory_range(bytes, package.definition.cases.len());
        TestData::of(session, ZipFile::Uploaded(Arc::clone(package)), directory).await
    }

    async fn of(session: Session<'_>, file: ZipFile, directory: Range<u64>) -> Outcome<TestData> {
        let zip = StoredZip::open(part(session, &file, directory).await?).map_err(damaged)?;
        Ok(TestData { file, zip })
    }

    pub async fn beginning(&mut self, session: Session<'_>, entry: Entry) -> Outcome<CaseFile> {
        let part = part(session, &self.file, entry.range(SHOWN_BYTES)).await?;
        let content = self.zip.beginning(entry, part, SHOWN_BYTES).map_err(damaged)?;
        let bytes = entry.summary.bytes;
        Ok(CaseFile { text: String::from_utf8_lossy(&content).into_owned(), bytes, truncated: bytes > SHOWN_BYTES })
    }
}

async fn part(session: Session<'_>, file: &ZipFile, range: Range<u64>) -> Outcome<Part> {
    let offset = range.start;
    let bytes = match file {
        ZipFile::Stored(file) => session.store(files::read_range(session.pool, file, range)).await?,
        ZipFile::Uploaded(package) => {
            let package = Arc::clone(package);
            on_thread(move || {
                let zip = package.test_data()?;
                let mut bytes = vec![0; (range.end.min(zip.size) - offset) as usize];
                package.read_at(zip, offset, &mut bytes).map(|()| bytes)
            })
            .await?
        }
    };
    Ok(Part { offset, bytes })
}

fn damaged(error: io::Error) -> StoreError {
    StoreError::refused(format!("the stored test data is damaged: {error}"))
}
