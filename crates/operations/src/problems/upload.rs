//! Uploads a problem: reads its files, stores them in chunks, tries its programs, and makes it the next version.
//!
//! Nothing can use the files before the last step. Retention deletes those of an upload that did not get there.

use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use judge_relay_judging::problem::UploadOptions;
use judge_relay_judging::problem::difference::{Change, Kind, Subject};
pub use judge_relay_package::Input;
use judge_relay_package::{Bounds, Destination, Error as PackageError, Package, PackageFile, option_text};
use judge_relay_store::StoreError;
use judge_relay_store::db::clock;
use judge_relay_store::delivery::submissions;
use judge_relay_store::operator::rejudge::count_outdated;
use judge_relay_store::problems::files::{self, CHUNK_BYTES, StoredFile};
use judge_relay_store::problems::upload::{self, Addition, NewVersion};
use judge_relay_store::problems::{Version, deletion};
use judge_relay_store::reports::scales::{self, KeptScale};
use judge_relay_store::reports::selection::Count;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::cases::TestData;
use super::changed_lines::{self, ChangedFile};
use super::report::{self, Checks, ProblemVersion};
use super::support::{self, Support};
use super::verify::{Demands, candidate, programs};
use super::{difference, previous_options};
use crate::common::fields::id_problem;
use crate::common::shell;
use crate::{InvalidField, OperationError, Outcome, Session};

/// The path of a refusal that is about the files or the options. Its rule is a whole sentence.
pub const WHOLE_UPLOAD: &str = "$";
/// Unpacked, the files may be this many times as large as their zip may be.
const UNPACKED_FACTOR: u64 = 4;
/// A chunk is tried this often, so that one slow commit does not cost the whole transfer.
const CHUNK_TRIES: u32 = 4;
const CHUNK_PAUSE: Duration = Duration::from_millis(500);
/// The most contests and courses for which an upload names the command that updates their points.
const KEPT_SCALES_MAX: i64 = 5;
const NO_JUDGE: &str = "the option verify needs a running judge; start one, or upload without that option";
pub const STOPPED: &str =
    "this replica is shutting down, so the problem is unchanged; repeat the upload to resume its trial";

/// An upload that has passed the checks which need no files.
#[derive(Clone, Debug)]
pub struct Upload {
    pub problem_id: String,
    pub options: UploadOptions,
    pub keeps_options: bool,
    pub is_dry_run: bool,
    pub demands: Demands,
    previous_version: Option<i32>,
}

/// The result of an upload.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct UploadedProblem {
    #[serde(flatten)]
    pub current: ProblemVersion,
    #[serde(flatten)]
    pub checks: Checks,
    /// False if the current version already has this content.
    pub changed: bool,
    /// True for a dry run, which doesn't store anything. If a new version would be added, its ID is the nil UUID.
    pub dry_run: bool,
    /// Everything that differs from the version that was current before the upload. Empty for a new problem.
    pub changes: Vec<Change>,
    /// Only in a dry run: the changed lines of up to ten inputs and answers that are at most 4 KiB each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changed_files: Vec<ChangedFile>,
    /// The options that this upload kept from the previous version, such as `time_limit_ms=1000`.
    pub kept_options: Vec<String>,
    /// Things that you should check in the upload.
    pub warnings: Vec<String>,
    /// The problem's submissions that have a verdict from an older version or are waiting for one. Null in a dry run,
    /// or if they couldn't be counted in time.
    pub outdated_verdicts: Option<Count>,
}

impl UploadedProblem {
    pub(super) async fn of(
        session: Session<'_>,
        version: &Version,
        changed: bool,
        changes: Vec<Change>,
        mut warnings: Vec<String>,
    ) -> UploadedProblem {
        if changed {
            let kept = scales::kept(session.pool, session.tenant, &version.problem_id, KEPT_SCALES_MAX);
            match session.store(kept).await {
                Ok(kept) => warnings.extend(warnings_of_kept_scales(&kept, &version.problem_id, session.tenant)),
                Err(error) => log::warn!("an upload can't name the contests that keep their points: {error:?}"),
            }
        }
        let counted = session.store(count_outdated(session.pool, session.tenant, &version.problem_id)).await;
        let changes = if changed { changes } else { Vec::new() };
        let checks = Checks::read(session, version).await.unwrap_or_else(|error| {
            log::warn!("an upload can't read the checks that its version has passed: {error:?}");
            Checks { tried: programs::has_programs(&version.definition).then_some(false), verified: None }
        });
        UploadedProblem {
            current: version.into(),
            checks,
            changed,
            dry_run: false,
            changes,
            changed_files: Vec::new(),
            kept_options: Vec::new(),
            warnings,
            outdated_verdicts: counted.ok(),
        }
    }
}

impl Upload {
    /// Refuses what can be refused before a long transfer.
    pub fn begin(tenant: &str, problem_id: &str, options: UploadOptions) -> Outcome<Upload> {
        if let Some(rule) = id_problem(problem_id) {
            return Err(vec![InvalidField::new("problem_id", rule)].into());
        }
        if let Some(rule) = submissions::tenant_problem(tenant) {
            return Err(vec![InvalidField::new("tenant", rule)].into());
        }
        judge_relay_package::check_values(&options).map_err(unreadable)?;
        let problem_id = problem_id.to_owned();
        Ok(Upload {
            problem_id,
            options,
            keeps_options: true,
            is_dry_run: false,
            demands: Demands::default(),
            previous_version: None,
        })
    }

    /// By default, the current version's options apply unless the upload gives others.
    pub fn keep_options(self, keeps_options: bool) -> Upload {
        Upload { keeps_options, ..self }
    }

    /// By default, changed programs are tried, and no solution is judged.
    pub fn demand(self, demands: Demands) -> Upload {
        Upload { demands, ..self }
    }

    /// With a number, the upload only replaces that version, so that a resent one can't undo somebody else's.
    pub fn after(self, previous_version: Option<i32>) -> Upload {
        Upload { previous_version, ..self }
    }

    /// A dry run reads the files and gives the same answer, but stores and tries nothing.
    pub fn dry_run(self, is_dry_run: bool) -> Upload {
        Upload { is_dry_run, ..self }
    }

    /// The body of the request that does the same as [`finish`](Self::finish) with these local files.
    pub async fn pack(&self, path: PathBuf, bytes_max: u64) -> Outcome<File> {
        let options = self.options.clone();
        let pack = move || Ok(judge_relay_package::zip_for_service(&path, &options, &bounds(bytes_max)));
        on_thread(pack).await?.map_err(unreadable)
    }

    /// Reads and stores the files, whose zip may have `bytes_max`.
    ///
    /// The thread that reads them cannot be stopped. It keeps `slot` until it ends, even if the caller has left.
    /// The wait for a trial doesn't keep it, and ends early with `stop`.
    pub async fn finish(
        self,
        session: Session<'_>,
        input: Input,
        bytes_max: u64,
        slot: impl Send + 'static,
        stop: impl Future<Output = ()>,
    ) -> Outcome<UploadedProblem> {
        let Upload { problem_id, options, keeps_options, is_dry_run, demands, previous_version } = self;
        let bounds = bounds(bytes_max);
        let support = Support::read(session).await?;
        let previous = report::current(session, &problem_id).await?;
        let current = previous.clone().map(|version| (version.definition, version.details));
        let kept = previous.as_ref().filter(|_| keeps_options).map(|version| previous_options::kept(version, &options));
        let destination = Destination { is_heng: support.is_heng(), current, kept: kept.transpose()? };
        let (package, slot) =
            on_thread(move || Ok((judge_relay_package::read(input, &options, &bounds, &destination), slot))).await?;
        let package = Arc::new(package.map_err(unreadable)?);
        let definition = &package.definition.clone();
        let is_stored = previous.as_ref().is_some_and(|current| current.has_content(definition, &package.details));
        let current_number = previous.as_ref().map_or(0, |current| current.number);
        if !is_stored && previous_version.is_some_and(|number| number != current_number) {
            return Err(overtaken());
        }
        let kept_options = package.kept.given().iter().map(|(name, value)| option_text(name, value)).collect();
        let mut warnings: Vec<String> =
            package.warnings.iter().map(|warning| with_full_command(warning, &problem_id, session.tenant)).collect();
        warnings.extend(support.check(definition)?);
        support::check_time_factors(session, definition).await?;
        warnings.extend(support::unknown_languages(session, definition).await?);
        let mut changes = Vec::new();
        let mut changed_files = Vec::new();
        if let Some(previous) = previous.as_ref().filter(|_| !is_stored) {
            changes = difference::of_upload(session, previous, &package).await?;
            if is_dry_run {
                let old = (&previous.definition, TestData::open(session, previous).await?);
                let new = (definition, Some(TestData::of_upload(session, &package).await?));
                changed_files = changed_lines::read(session, &changes, [old, new]).await?;
            }
            warnings.extend(warning_of_lost_checker(previous, &changes));
        }
        let same_programs = previous.as_ref().filter(|old| programs::have_same_programs(&old.definition, definition));
        let new = NewVersion {
            tenant: session.tenant,
            problem_id: &problem_id,
            definition,
            details: &package.details.clone(),
            based_on: previous_version.map(|_| previous.as_ref().map_or(Uuid::nil(), |current| current.id)),
            tried_as: same_programs.map(|version| version.id),
            by: session.by,
        };
        if is_dry_run {
            let (version, changed) = preview_version(session, new, previous.clone()).await?;
            let mut checks = Checks::read(session, &version).await?;
            if let Some(same_programs) = same_programs {
                checks.tried = Checks::read(session, same_programs).await?.tried;
            }
            return Ok(UploadedProblem {
                current: ProblemVersion::from(&version),
                checks,
                changed,
                dry_run: true,
                changes,
                changed_files,
                kept_options,
                warnings,
                outdated_verdicts: None,
            });
        }
        for file in &package.files {
            if store_file(session, &package, file).await? {
                warnings.push(format!("the stored file {} was damaged, and is repaired now", file.hash));
            }
        }
        drop((package, slot));
        let (version, changed) = add_after_trial(session, new, previous, demands, stop, &mut warnings).await?;
        Ok(UploadedProblem { kept_options, ..UploadedProblem::of(session, &version, changed, changes, warnings).await })
    }
}

fn bounds(bytes_max: u64) -> Bounds {
    Bounds { packed_bytes: bytes_max, unpacked_bytes: bytes_max.saturating_mul(UNPACKED_FACTOR) }
}

/// Names the command that gives a contest or course the problem's current points.
fn warnings_of_kept_scales(kept: &[KeptScale], problem_id: &str, tenant: &str) -> Vec<String> {
    let warning = |KeptScale { scope_kind, scope_id, max_score, .. }: &KeptScale| {
        let conditions = format!("{} {}", shell::option("problem", problem_id), shell::option(scope_kind, scope_id));
        let command = shell::command(&format!("rejudge batch {conditions} --outdated --wait"), tenant);
        format!(
            "the contest or course {scope_id} keeps the problem's earlier scoring, with {max_score} points. To give it \
             the current one, run `{command}`"
        )
    };
    let mut warnings = Vec::from_iter(kept.iter().map(warning));
    let others = kept.first().map_or(0, |first| first.total - KEPT_SCALES_MAX);
    warnings.extend((others > 0).then(|| format!("other contests and courses that keep earlier scoring: {others}")));
    warnings
}

/// A package may have brought the program, without any option.
fn warning_of_lost_checker(previous: &Version, changes: &[Change]) -> Option<String> {
    let number = previous.number;
    let is_lost = changes.iter().any(|change| change.subject == Subject::Comparison && change.kind == Kind::Added);
    is_lost.then(|| format!("version {number} had a checker or an interactor, and this version has none"))
}

/// A package knows neither its problem nor its tenant, so its warning may end in a command with the placeholder `ID`.
fn with_full_command(warning: &str, problem_id: &str, tenant: &str) -> String {
    match warning.strip_suffix(" ID`").and_then(|rest| rest.rsplit_once('`')) {
        Some((text, words)) => format!("{text}`{}`", shell::command_on(words, problem_id, tenant)),
        None => warning.to_owned(),
    }
}

/// Like [`add_version`], but first the version must meet the demands, as far as it isn't known to.
async fn add_after_trial(
    session: Session<'_>,
    new: NewVersion<'_>,
    previous: Option<Version>,
    demands: Demands,
    stop: impl Future<Output = ()>,
    warnings: &mut Vec<String>,
) -> Outcome<(Version, bool)> {
    let (next, _) = preview_version(session, new, previous).await?;
    if demands.verifies {
        let checks = Checks::read(session, &next).await?;
        let is_tried = checks.tried != Some(false) || demands.skips_trial;
        if is_tried && checks.verified == Some(true) && candidate::was_verified_as_it_is(session, &next).await? {
            return add_version(session, new).await;
        }
        if !support::is_judge_running(session).await? {
            return Err(OperationError::NotNow(NO_JUDGE.to_owned()));
        }
    } else if demands.skips_trial || new.tried_as.is_some() || !programs::has_programs(new.definition) {
        return add_version(session, new).await;
    } else if let Some(warning) = support::obstacle_to_trial(session).await? {
        warnings.push(warning);
        return add_version(session, new).await;
    }
    let id = candidate::enter(session, next, demands).await?;
    // From here on, another upload would withdraw the candidate.
    let is_first = report::current(session, new.problem_id).await?.is_none();
    let verification = tokio::select! {
        () = stop => return Err(OperationError::TrialUnfinished(STOPPED.to_owned(), id)),
        ended = candidate::wait(session, id, demands) => ended?,
    };
    let (addition, findings) = candidate::conclude(session, verification, new, is_first).await?;
    warnings.extend(findings);
    added(addition)
}

/// Makes this the current version. Also returns whether that changed anything.
pub async fn add_version(session: Session<'_>, new: NewVersion<'_>) -> Outcome<(Version, bool)> {
    added(session.store(upload::add_version(session.pool, new)).await?)
}

fn added(addition: Addition) -> Outcome<(Version, bool)> {
    match addition {
        Addition::Added(version) => Ok((version, true)),
        Addition::Unchanged(version) => Ok((version, false)),
        Addition::Overtaken => Err(overtaken()),
    }
}

pub fn overtaken() -> OperationError {
    OperationError::NotNow("the problem was changed in the meantime; look at it and try again".to_owned())
}

/// What [`add_version`] would return.
async fn preview_version(
    session: Session<'_>,
    new: NewVersion<'_>,
    current: Option<Version>,
) -> Outcome<(Version, bool)> {
    if let Some(same) = current.filter(|current| current.has_content(new.definition, new.details)) {
        return Ok((same, false));
    }
    let number = async { deletion::next_number(&mut *session.pool.get().await?, new.tenant, new.problem_id).await };
    let version = Version {
        id: Uuid::nil(),
        tenant: new.tenant.to_owned(),
        problem_id: new.problem_id.to_owned(),
        number: session.store(number).await?,
        definition: new.definition.clone(),
        details: new.details.clone(),
        created_by: new.by.to_owned(),
        created_at: session.store(clock::now(session.pool)).await?,
    };
    Ok((version, true))
}

/// Returns whether it has replaced a damaged chunk.
async fn store_file(session: Session<'_>, package: &Arc<Package>, file: &PackageFile) -> Outcome<bool> {
    let (hash, bytes) = (file.hash.to_string(), i64::try_from(file.size).unwrap_or(i64::MAX));
    let (stored, missing) = session.store(files::reserve(session.pool, session.tenant, &hash, bytes)).await?;
    let mut was_damaged = false;
    for number in 0..stored.chunks() {
        let (package, file) = (Arc::clone(package), *file);
        let content = on_thread(move || {
            let offset = u64::from(number.unsigned_abs()) * CHUNK_BYTES as u64;
            let mut content = vec![0; usize::try_from(file.size - offset).unwrap_or(CHUNK_BYTES).min(CHUNK_BYTES)];
            package.read_at(&file, offset, &mut content).map(|()| content)
        });
        let is_written = store_chunk(session, &stored, number, &content.await?).await?;
        was_damaged |= is_written && !missing.contains(&number);
    }
    Ok(was_damaged)
}

async fn store_chunk(session: Session<'_>, file: &StoredFile, number: i32, content: &[u8]) -> Outcome<bool> {
    let write = || session.store(files::write_chunk(session.pool, file, number, content));
    for _ in 1..CHUNK_TRIES {
        match write().await {
            Err(OperationError::Store(StoreError::Unavailable { .. } | StoreError::Temporary { .. })) => {
                tokio::time::sleep(CHUNK_PAUSE).await;
            }
            ended => return ended,
        }
    }
    write().await
}

/// Runs work on temporary files outside the caller's runtime.
pub async fn on_thread<T: Send + 'static>(work: impl FnOnce() -> io::Result<T> + Send + 'static) -> Outcome<T> {
    let ended = tokio::task::spawn_blocking(work).await.map_err(|error| {
        log::error!("the files of an upload could not be read: {error}");
        OperationError::NotNow("reading the files failed unexpectedly; the log has the cause".to_owned())
    })?;
    ended.map_err(|error| no_temporary_file(&error))
}

/// The answer may reach a tenant, so only the log gets the path in the error.
pub fn no_temporary_file(error: &io::Error) -> OperationError {
    log::warn!("an upload cannot use its temporary files: {error}");
    OperationError::NotNow(format!(
        "temporary files cannot be used ({}); TMPDIR must name a writable folder with room for the upload",
        error.kind()
    ))
}

pub(super) fn unreadable(error: PackageError) -> OperationError {
    match error {
        PackageError::Refused(why) | PackageError::TooLarge(why) => invalid(why),
        PackageError::UnreadableName(_) => invalid(error.to_string()),
        PackageError::Io(error) => no_temporary_file(&error),
    }
}

pub(super) fn invalid(why: impl Into<String>) -> OperationError {
    vec![InvalidField::new(WHOLE_UPLOAD, why)].into()
}
