//! Writes programs into a zip, and a line for each into the zip's list. It blocks its thread.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufWriter, Read, Seek, Write};
use std::sync::mpsc::{self, Receiver, Sender};

use chrono::{DateTime, Utc};
use flate2::Compression;
use flate2::write::DeflateEncoder;
use judge_relay_judging::java_outline::Outline;
use judge_relay_protocol::Verdict;
use judge_relay_protocol::heng::request::{Program, Source};
use judge_relay_store::reports::result_table::sources::{ExpiredResult, Extent, StoredSource};
use rawzip::time::UtcDateTime;
use rawzip::{CompressionMethod, RECOMMENDED_BUFFER_SIZE, ZipArchive, ZipArchiveWriter};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::paths::Names;
use crate::common::spreadsheet::{BYTE_ORDER_MARK, Dialect};

const LIST_NAME: &str = "submissions.csv";
const DIALECT: Dialect = Dialect::DecimalPoint;
const HEADINGS: [&str; 11] = [
    "problem_id",
    "user_id",
    "user_name",
    "submission_id",
    "submitted_at (UTC)",
    "language",
    "state",
    "verdict",
    "score",
    "source",
    "folder",
];

/// What a zip has. It's the zip's comment, because a download's headers are sent before it's known.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Totals {
    /// The submissions with their source.
    pub sources: usize,
    /// Those that are only in the list.
    pub without_source: usize,
    pub files: usize,
}

impl Totals {
    /// Fails unless the zip is complete. Afterward, the file is ready to be read from its start.
    pub fn of(mut zip: &File) -> io::Result<Totals> {
        let archive = ZipArchive::from_file(zip.try_clone()?, &mut vec![0; RECOMMENDED_BUFFER_SIZE]);
        let totals = serde_json::from_reader(archive.map_err(io::Error::other)?.comment())?;
        zip.rewind()?;
        Ok(totals)
    }
}

/// Hands out the zip's bytes, which its writer gives back only at the end.
struct Output(Sender<Vec<u8>>);

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.send(bytes.to_vec()).map_err(io::Error::other)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

type Zip = ZipArchiveWriter<BufWriter<Output>>;
type Compressor = DeflateEncoder<Vec<u8>>;

pub(super) struct Packer {
    zip: Zip,
    /// All files share it, because setting one up costs more than compressing a program.
    compressor: Compressor,
    written: Receiver<Vec<u8>>,
    list: BufWriter<File>,
    extent: Extent,
    /// The submissions that share a result with others, and so need folders of their own.
    combined: BTreeSet<Uuid>,
    problem_folders: Names,
    /// A user's folder has the same name in each problem.
    user_folders: Names,
    pub totals: Totals,
}

impl Packer {
    pub(super) fn new(extent: Extent, combined: BTreeSet<Uuid>, expired: &[ExpiredResult]) -> io::Result<Packer> {
        let mut list = BufWriter::new(tempfile::tempfile()?);
        write!(list, "{BYTE_ORDER_MARK}{}", DIALECT.line(&HEADINGS))?;
        for result in expired {
            list.write_all(line_of_expired(result).as_bytes())?;
        }
        let mut problem_folders = Names::default();
        problem_folders.file(LIST_NAME);
        let (sender, written) = mpsc::channel();
        Ok(Packer {
            zip: ZipArchiveWriter::new(BufWriter::new(Output(sender))),
            compressor: Compressor::new(Vec::new(), Compression::fast()),
            written,
            list,
            extent,
            combined,
            problem_folders,
            user_folders: Names::default(),
            totals: Totals { without_source: expired.len(), ..Totals::default() },
        })
    }

    /// Returns the next bytes of the zip.
    pub(super) fn add(&mut self, submissions: impl Iterator<Item = StoredSource>) -> io::Result<Vec<u8>> {
        for submission in submissions {
            let line = match files_of(submission.request.as_deref()) {
                Ok(files) => line(&submission, "included", &self.add_files(&submission, &files)?),
                Err(reason) => {
                    self.totals.without_source += 1;
                    line(&submission, reason, "")
                }
            };
            self.list.write_all(line.as_bytes())?;
        }
        Ok(take_all(&self.written))
    }

    /// Returns their folder.
    fn add_files(&mut self, submission: &StoredSource, files: &[SourceFile]) -> io::Result<String> {
        let problem = self.problem_folders.folder(&submission.problem_id);
        let user = self.user_folders.folder(&submission.user_id);
        let folder = match self.extent {
            Extent::Counted if !self.combined.contains(&submission.id) => format!("{problem}/{user}"),
            Extent::Counted | Extent::All => format!("{problem}/{user}/{}", submission.id),
        };
        let mut names = Names::default();
        for SourceFile { path, text } in files {
            let path = format!("{folder}/{}", names.path(path));
            add_entry(&mut self.zip, &mut self.compressor, &path, submission.submitted_at, text.as_bytes())?;
        }
        self.totals.sources += 1;
        self.totals.files += files.len();
        Ok(folder)
    }

    /// Returns the last bytes of the zip.
    pub(super) fn finish(mut self) -> io::Result<Vec<u8>> {
        self.list.rewind()?;
        add_entry(&mut self.zip, &mut self.compressor, LIST_NAME, judge_relay_base::clock::now(), self.list.get_ref())?;
        self.zip.set_comment(serde_json::to_vec(&self.totals)?);
        self.zip.finish().map_err(io::Error::other)?.flush()?;
        Ok(take_all(&self.written))
    }
}

fn take_all(written: &Receiver<Vec<u8>>) -> Vec<u8> {
    written.try_iter().collect::<Vec<_>>().concat()
}

fn add_entry(
    zip: &mut Zip,
    compressor: &mut Compressor,
    path: &str,
    time: DateTime<Utc>,
    mut content: impl Read,
) -> io::Result<()> {
    let file = zip.new_file(path).compression_method(CompressionMethod::DEFLATE);
    // Without permissions, the entry claims to come from DOS, and `unzip` converts its name from that code page.
    let file = file.unix_permissions(0o100_644).last_modified(UtcDateTime::from_unix(time.timestamp()));
    let (mut entry, config) = file.start().map_err(io::Error::other)?;
    let mut writer = config.wrap(compressor);
    io::copy(&mut content, &mut writer)?;
    let (compressor, descriptor) = writer.finish().map_err(io::Error::other)?;
    entry.write_all(&compressor.reset(Vec::new())?)?;
    entry.finish(descriptor).map_err(io::Error::other)?;
    Ok(())
}

struct SourceFile {
    path: String,
    text: String,
}

/// The error says in the list why there are none.
fn files_of(request: Option<&str>) -> Result<Vec<SourceFile>, &'static str> {
    let Program { source, extension, further_files } = Program::of(request.ok_or("not imported")?).ok_or("damaged")?;
    let Source::Text(text) = source else { return Err("at a URL") };
    let further_files = further_files.unwrap_or_default();
    let path = further_files.source_path.unwrap_or_else(|| usual_name(extension, &text));
    let mut files: Vec<_> = further_files.texts.into_iter().map(|(path, text)| SourceFile { path, text }).collect();
    // The last file gives way if two names collide.
    files.push(SourceFile { path, text });
    Ok(files)
}

/// javac rejects a public class in a file with another name.
fn usual_name(extension: &str, text: &str) -> String {
    let stem = if extension == "java" { Outline::read(text).public_class().unwrap_or("Main") } else { "main" };
    format!("{stem}.{extension}")
}

fn line(submission: &StoredSource, source: &str, folder: &str) -> String {
    let cells: [&str; HEADINGS.len()] = [
        &submission.problem_id,
        &submission.user_id,
        submission.user_name.as_deref().unwrap_or_default(),
        &submission.id.to_string(),
        &time(submission.submitted_at),
        submission.language.as_deref().unwrap_or_default(),
        if submission.is_excluded { "excluded" } else { &submission.state },
        submission.verdict.as_deref().unwrap_or_default(),
        &if submission.is_withheld { "withheld".to_owned() } else { score(submission.score) },
        source,
        folder,
    ];
    DIALECT.line(&cells)
}

/// Of the verdict, it is only known whether the problem was solved with it.
fn line_of_expired(result: &ExpiredResult) -> String {
    let cells: [&str; HEADINGS.len()] = [
        &result.problem_id,
        &result.user_id,
        result.user_name.as_deref().unwrap_or_default(),
        &result.submission_id.map(|id| id.to_string()).unwrap_or_default(),
        &time(result.submitted_at),
        "",
        "judged",
        if result.is_accepted { Verdict::Accepted.as_str() } else { "" },
        &score(result.score),
        "expired",
        "",
    ];
    DIALECT.line(&cells)
}

/// Spreadsheets take a time with an offset for text.
fn time(at: DateTime<Utc>) -> String {
    at.format("%Y-%m-%d %H:%M:%S").to_string()
}

fn score(score: Option<f64>) -> String {
    score.map(|score| DIALECT.number(score)).unwrap_or_default()
}
