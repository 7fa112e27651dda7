//! Reads a problem from a folder or a zip. See this crate's README.md.

mod archive;
mod checker_points;
mod data_encoding;
mod destination;
mod download_settings;
mod draft;
mod expectations;
mod flat_zip;
mod groups;
mod included;
mod judging;
mod kept_options;
mod languages;
mod layouts;
pub mod line_markers;
mod oddities;
mod options;
mod outside;
mod pasted;
mod programs;
mod solution_folder;
mod solutions;
mod source_text;
mod spool;
pub mod stored_zip;
mod text;
mod transfer;
mod tree;
mod unknown_keys;
mod unusable_data;
mod xml;
mod yaml;

use std::fs::File;
use std::io;
use std::path::PathBuf;

use judge_relay_judging::problem::scoring::GroupRule;
use judge_relay_judging::problem::{CASES_MAX, CheckerPoints, Definition, Details, Layout, UploadOptions};

pub use self::archive::{Archive, pack, stem_of_tar};
pub use self::destination::Destination;
use self::draft::Draft;
pub use self::kept_options::option_text;
pub use self::layouts::download::write_zip;
pub use self::layouts::pairs::natural_order;
pub use self::options::{check_scaled_times, check_values, time_percent};
pub use self::source_text::{InvalidFile, SourceText, decode_source};
pub use self::spool::PackageFile;
use self::spool::Spool;
pub use self::text::as_test_data;
pub use self::transfer::zip_for_service;
use self::tree::Tree;
pub use self::tree::unpack::unpack;

/// Where the problem is.
#[derive(Debug)]
pub enum Input {
    /// A folder or a zip that the operator named. The checker or interactor may be any file of this machine.
    Local(PathBuf),
    /// A zip from a client. Nothing else is opened.
    Uploaded(File),
}

/// The most test data that a problem may have. The defaults are those of the judger.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// For the given zip, for the flat zip, and for each file in it.
    pub packed_bytes: u64,
    /// For all files in it together.
    pub unpacked_bytes: u64,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds { packed_bytes: 256 << 20, unpacked_bytes: 1 << 30 }
    }
}

/// A problem that is ready to be stored.
#[derive(Debug)]
pub struct Package {
    pub definition: Definition,
    pub details: Details,
    /// Each file of the definition, once.
    pub files: Vec<PackageFile>,
    /// What the uploader should know: defaults that were taken, data that was converted, files that are not used.
    pub warnings: Vec<String>,
    /// The options that it has inherited from the current version.
    pub kept: UploadOptions,
    content: File,
}

impl Package {
    /// The flat zip of the cases.
    pub fn test_data(&self) -> io::Result<&PackageFile> {
        Ok(self.files.iter().find(|file| file.hash == self.definition.data).ok_or(io::ErrorKind::NotFound)?)
    }

    /// Fills the buffer with a part of one of the [`files`](Self::files).
    pub fn read_at(&self, file: &PackageFile, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        file.read_at(&self.content, offset, buffer)
    }
}

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The files or options are wrong, or need what we do not support.
    #[error("{0}")]
    Refused(String),
    #[error("{0}")]
    TooLarge(String),
    #[error("the file name {0} isn't valid UTF-8")]
    UnreadableName(String),
    #[error("a temporary file cannot be written; check TMPDIR and its free space: {0}")]
    Io(#[from] io::Error),
}

/// Returns [`Error::Refused`] with a formatted message.
macro_rules! refuse {
    ($($message:tt)+) => {
        return Err($crate::Error::Refused(format!($($message)+)))
    };
}
pub(crate) use refuse;

/// Never advise removing the feature: the rest of the package would upload and silently judge by other rules.
fn unsupported(place: &str, feature: &str) -> Error {
    Error::Refused(format!(
        "{place} asks for {feature}, which judge-relay doesn't support. Simply removing it can let wrong \
         programs pass or make correct ones fail, so rework the problem first"
    ))
}

/// The circumstances of one upload.
#[derive(Clone, Copy)]
struct Context<'a> {
    /// The given options and the kept ones.
    options: &'a UploadOptions,
    /// Only the options of this upload. No others can override a rejection.
    given: &'a UploadOptions,
    bounds: &'a Bounds,
    destination: &'a Destination,
}

/// Reads and checks a problem. All that can be refused without the test data is refused before that is packed.
pub fn read(input: Input, given: &UploadOptions, bounds: &Bounds, destination: &Destination) -> Result<Package, Error> {
    check_zip_size(&input, bounds)?;
    let tree = Tree::open(input, given.encoding.or(destination.kept.as_ref().and_then(|kept| kept.encoding)))?;
    // A download already contains the effect of every option.
    let is_download = given.layout != Some(Layout::Pairs) && layouts::download::is_among(&tree);
    let kept = destination.kept.clone().filter(|_| !is_download).unwrap_or_default();
    let options = &kept_options::merged(given, &kept);
    let context = Context { options, given, bounds, destination };
    let explain = |error| kept_options::explain(error, &kept);
    options::check_options(options).map_err(explain)?;
    let mut package = check_names(&tree, layouts::read(&tree, context)).map_err(explain)?;
    if is_download {
        download_settings::pass_on(&mut package, given, destination);
    } else {
        download_settings::check(&package, given, destination).map_err(explain)?;
    }
    Ok(Package { kept, ..package })
}

/// A client's zip is already measured while it arrives.
fn check_zip_size(input: &Input, bounds: &Bounds) -> Result<(), Error> {
    let limit = bounds.packed_bytes;
    match input {
        Input::Local(path) if path.metadata().is_ok_and(|file| file.is_file() && file.len() > limit) => {
            Err(Error::TooLarge(format!(
                "the zip is larger than {limit} bytes; unpack it and upload the folder, or raise \
                 JUDGE_RELAY_UPLOAD_BYTES"
            )))
        }
        _ => Ok(()),
    }
}

/// An unreadable file name doesn't matter, unless the problem would store it or it may have caused a rejection.
fn check_names(tree: &Tree, read: Result<Package, Error>) -> Result<Package, Error> {
    let Some(path) = tree.below("").find(|path| path.contains(char::REPLACEMENT_CHARACTER)) else { return read };
    let advice =
        format!("{}; rename it, or name its encoding with the option encoding", Error::UnreadableName(path.to_owned()));
    match read {
        Ok(package) if serde_json::json!(package.definition).to_string().contains(char::REPLACEMENT_CHARACTER) => {
            Err(Error::Refused(advice))
        }
        Err(Error::Refused(why)) => refuse!("{why}. Also, {advice}"),
        other => other,
    }
}

/// Completes what the files say with the options and the defaults, and packs the files.
fn complete(tree: &Tree, draft: Draft, context: Context<'_>, mut warnings: Vec<String>) -> Result<Package, Error> {
    let Context { options, bounds, .. } = context;
    let mut spool = Spool::new()?;
    check_case_count(draft.cases.len())?;
    draft.named_files.validate().map_err(Error::Refused)?;
    let mut details = draft.details(context, &mut warnings)?;
    let mut groups = groups::choose(&draft, &details.samples, options)?;
    let (time_ms, time_percent) = draft.time(options, &mut warnings)?;
    let mut limits = draft.limits(time_ms, options, &mut warnings)?;
    let rules = judging::read(tree, &draft, context, &mut spool, &mut warnings)?;
    details.stated = kept_options::stated(tree, &draft);
    kept_options::check(&details.stated, &draft, &rules, context)?;
    details.jury_files = if draft.is_download && !options.states_judging() {
        draft.jury_files.clone()
    } else {
        rules.file_names.clone()
    };
    let checker_points = checker_points::choose(&draft, &rules, &groups, &details, context, &mut warnings)?;
    // The option asks for points in every group. Without any such points, the mark has no meaning.
    if options.checker_points.is_some() || checker_points.is_none() {
        groups.iter_mut().for_each(|group| group.is_pass_fail = false);
    }
    let languages = languages::choose(&draft, options)?;
    let (solutions, skipped_solutions) =
        solutions::read(tree, &draft.solutions, !groups.is_empty(), context, &mut spool, &mut warnings)?;
    let keeps_bytes = options.keep_bytes.unwrap_or(draft.is_download);
    flat_zip::check_sizes(tree, &draft.cases, bounds)?;
    if !context.given.keep_bytes.unwrap_or(draft.is_download) {
        unusable_data::check(tree, &draft)?;
    }
    // A package's data was written by its own programs, in whatever encoding those print.
    let data_encoding = tree.encoding.filter(|_| draft.is_pairs && !keeps_bytes);
    let included = included::read(tree, &draft, keeps_bytes, data_encoding, &mut spool)?;
    if rules.judging.processes().is_some() {
        included::pipe_arguments::check(tree, &draft, &mut warnings)?;
    }
    let data = flat_zip::write(tree, &draft.cases, keeps_bytes, data_encoding, bounds, &mut spool, &mut warnings)?;
    warnings.extend(judging::warning_of_decimals(tree, &draft, &rules.judging));
    limits.output_mib = draft.output_for(limits.output_mib, data.largest_answer, options);
    warnings.extend(judging::check_answer_size(&rules.judging, data.largest_answer, limits.output_mib)?);
    let mut definition = Definition {
        limits,
        time_percent,
        policy: options.policy.unwrap_or(draft.defaults.policy),
        cases: draft.cases.into_iter().map(|case| case.name).collect(),
        data: data.hash,
        judging: rules.judging,
        solutions,
        skipped_solutions,
        after_interactor: rules.after_interactor,
        named_files: draft.named_files,
        groups,
        checker_points,
        languages,
        included,
        defines_eval: draft.defines_eval,
        case_arguments: rules.case_arguments,
        folders: rules.folders,
        passes: draft.passes,
    };
    if let Some((current, _)) = context.destination.current.as_ref().filter(|_| !draft.is_download) {
        judging::keep_words_if_unchanged(&mut definition, current);
    }
    check_folders(&definition, draft.checker_points)?;
    if definition.folders.is_some() && !details.score_mode.is_max() {
        refuse!(
            "the score mode max_subtask adds up groups, but the package's graders combine them in their own way; give \
             the option score_mode=max, or the option points too"
        );
    }
    warnings.extend(judging::warning_of_shares(&definition));
    warnings.extend(data.warning_of_line_ends(&definition));
    warnings.extend(included::drivers::warning_of_untried(&definition));
    // Settings can spell this character, and PostgreSQL cannot store it.
    if serde_json::json!([definition, details]).to_string().replace(r"\\", "").contains(r"\u0000") {
        refuse!("a name in the settings or the options has the character U+0000; remove it");
    }
    let (content, files) = spool.finish();
    Ok(Package { definition, details, files, warnings, kept: UploadOptions::default(), content })
}

/// `numbers` says whether the package expects them from its validator.
fn check_folders(definition: &Definition, numbers: Option<CheckerPoints>) -> Result<(), Error> {
    let Some(folders) = &definition.folders else {
        if definition.groups.iter().any(|group| group.rule == GroupRule::Grader) {
            refuse!("a group has the rule grader, but the problem has no folders; choose the rule all or each");
        }
        return Ok(());
    };
    if definition.checker_points != numbers {
        refuse!("the package's graders need its own validator; with these options, give the option points too");
    }
    folders.data.with_subfolders().iter().try_for_each(|folder| options::check_arguments(&folder.flags))?;
    folders.validate(&definition.groups, definition.cases.len()).map_err(Error::Refused)
}

fn check_case_count(count: usize) -> Result<(), Error> {
    match count {
        0 => refuse!("there is no case; the settings must list at least one"),
        1..=CASES_MAX => Ok(()),
        _ => refuse!("there are {count} cases, and a problem may have {CASES_MAX}; join some of them"),
    }
}

/// The first few names for a message, and how many more there are.
fn some_of<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    let mut names = names.into_iter();
    let shown = names.by_ref().take(5).collect::<Vec<_>>().join(", ");
    match names.count() {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}
