//! `problems upload`.

use std::path::PathBuf;
use std::str::FromStr;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use judge_relay_base::visible;
use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::problem::scoring::ScoreMode;
use judge_relay_judging::problem::{CheckerPoints, Convention, Layout, Policy, UploadOptions};
use judge_relay_operations::problems::upload::{Upload, UploadedProblem, WHOLE_UPLOAD};
use judge_relay_operations::problems::verify::Demands;
use judge_relay_operations::{OperationError, Outcome};

use super::report::{describe, describe_changes, describe_checks, offer_comparison};
use crate::backend::Backend;
use crate::operation::{CommandOutput, refused};

#[derive(Args)]
pub(super) struct Arguments {
    /// The ID that submissions use to refer to the problem.
    id: String,
    /// The folder or zip that contains the problem's files.
    #[arg(value_name = "FOLDER_OR_ZIP")]
    path: PathBuf,
    /// The CPU time limit per case, from 200 to 60000. Defaults to the package's limit, or 2000 if there isn't one.
    #[arg(long, value_name = "MS")]
    time_limit_ms: Option<u32>,
    /// The memory limit, from 4 to 2048. Defaults to the package's limit. If there isn't one, the default is 2048 for
    /// an ICPC package and 256 for pairs of files.
    #[arg(long, value_name = "MIB")]
    memory_limit_mib: Option<u32>,
    /// The output limit, from 4 to 128. Defaults to the package's limit. If there isn't one, the default is 8 for an
    /// ICPC package and 64 otherwise, or twice the size of the largest expected output if that's more.
    #[arg(long, value_name = "MIB")]
    output_limit_mib: Option<u32>,
    /// Time limit multipliers by language, such as java=2,python=3.5.
    #[arg(long, value_name = "FACTORS")]
    time_factors: Option<String>,
    /// Which cases to run: `all` runs every case, and `fuse` continues after a failure only with the cases that can
    /// still earn points. Defaults to `fuse` for a package and `all` for pairs of files.
    #[arg(long, value_parser = one_of::<Policy>(&Policy::ALL.map(Policy::as_str)))]
    policy: Option<Policy>,
    /// The rules for comparing a program's output with the expected output. Defaults to the package's rules, or `heng`
    /// for pairs of files.
    #[arg(long, value_parser = one_of::<Convention>(&["heng", "icpc", "cms"]))]
    comparison: Option<Convention>,
    /// The checker's source file. This can be a path within the upload or a file on this machine.
    #[arg(long, value_name = "FILE")]
    checker: Option<String>,
    /// The interactor's source file. This can be a path within the upload or a file on this machine. If you also use
    /// --checker, the checker judges the file that the interactor writes.
    #[arg(long, value_name = "FILE")]
    interactor: Option<String>,
    /// The calling convention of that checker or interactor. Defaults to `testlib` if it uses testlib.h, `cms` if it
    /// uses the IOI's version of testlib.h, and `heng` otherwise.
    #[arg(long, value_parser = one_of::<Convention>(&Convention::ALL.map(Convention::as_str)))]
    convention: Option<Convention>,
    /// Arguments for the ICPC output comparison or validator, such as 'float_tolerance 1e-6'.
    #[arg(long, value_name = "WORDS", allow_hyphen_values = true)]
    arguments: Option<String>,
    /// Keep the test data byte for byte. By default, the upload removes byte order marks from text files and converts
    /// CRLF to LF. It also rejects Git LFS pointers, RTF files and pairs' expected outputs that aren't UTF-8.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    keep_bytes: Option<bool>,
    /// The encoding of any sources, settings, file names and pairs' text that aren't valid UTF-8, such as gbk or
    /// windows-1252. A package's cases are never converted from it.
    #[arg(long)]
    encoding: Option<Encoding>,
    /// Don't compare the file that a testlib interactor writes with the expected output.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    ignore_interactor_file: Option<bool>,
    /// How the files are arranged. With `pairs`, all settings files are ignored. By default, the layout is detected
    /// from the files.
    #[arg(long, value_parser = one_of::<Layout>(&Layout::ALL.map(Layout::as_str)))]
    layout: Option<Layout>,
    /// The problem's title. Defaults to the title in the package.
    #[arg(long, value_name = "TEXT")]
    name: Option<String>,
    /// The cases whose data submitters are allowed to see, such as '1,2,small/*', or `none`. Defaults to the package's
    /// samples, or the cases whose name or folder starts with the word "sample" or "samples".
    #[arg(long, value_name = "CASES")]
    samples: Option<String>,
    /// Let submitters see the data for all cases.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    open: Option<bool>,
    /// How to award points. A total such as 100 is shared among the cases. A list such as 'easy/*=30,hard/*=70' creates
    /// all-or-nothing groups. With `none`, the problem is pass-fail. Defaults to the package's scoring.
    #[arg(long)]
    points: Option<String>,
    /// How a user's submissions make up their result: `max` counts the best submission, and `max_subtask` adds up the
    /// best result for each group. Defaults to the package's setting, or to `max_subtask` for an IOI task and `max`
    /// otherwise.
    #[arg(long, value_name = "MODE", value_parser = one_of::<ScoreMode>(&ScoreMode::ALL.map(ScoreMode::as_str)))]
    score_mode: Option<ScoreMode>,
    /// What kind of number the checker or interactor reports. For testlib, choose `fraction`, `percent` or `points` to
    /// set the unit of quitp. Defaults to the package's setting, or to `pc_only` or `icpc` for pairs of files with
    /// points.
    #[arg(long, value_name = "UNIT")]
    #[arg(value_parser = one_of::<CheckerPoints>(&CheckerPoints::ALL.map(CheckerPoints::as_str)))]
    checker_points: Option<CheckerPoints>,
    /// The languages that submissions can use, such as c,cpp, or `all`. Defaults to the package's languages. If the
    /// problem has drivers, submissions are limited to the drivers' languages.
    #[arg(long, value_name = "NAMES")]
    languages: Option<String>,
    /// The file name, without an extension, under which a submission is saved alongside the problem's included files.
    /// Defaults to `solution`, or to the task's name for a CMS task.
    #[arg(long, value_name = "NAME")]
    submission_name: Option<String>,
    /// Make the problem's included files available to runs, which can then print them. Defaults to true for pairs of
    /// files and false for a package.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    include_in_runs: Option<bool>,
    /// Use the current version's values for any options that you don't specify. Defaults to true. A downloaded
    /// version doesn't inherit any.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    keep_options: Option<bool>,
    /// Show the warnings and changes, without storing or trying anything.
    #[arg(long)]
    dry_run: bool,
    /// Verify the problem's solutions first, and reject the upload unless they pass.
    #[arg(long)]
    verify: bool,
    /// Don't try the problem's own programs, such as its checker, before the version becomes current.
    #[arg(long)]
    skip_trial: bool,
    /// How long to wait for the trial, up to 3600. Defaults to 45, or to 3600 with --verify.
    #[arg(long, value_name = "SECONDS")]
    #[arg(value_parser = clap::value_parser!(u16).range(..=i64::from(Demands::TIMEOUT_SECONDS_MAX)))]
    timeout: Option<u16>,
    /// The maximum size of the zip, or of a folder's test data once it's zipped. Unpacked, the test data can be up to
    /// four times this size. Defaults to 256 MiB. With JUDGE_RELAY_URL, it defaults to the service's limit, and can't
    /// exceed that.
    #[arg(long, value_name = "BYTES", env = "JUDGE_RELAY_UPLOAD_BYTES")]
    #[arg(value_parser = clap::value_parser!(u64).range(1 << 20..=2 << 30))]
    upload_bytes: Option<u64>,
}

fn one_of<T>(names: &[&'static str]) -> impl TypedValueParser<Value = T> + use<T>
where
    T: FromStr + Clone + Send + Sync + 'static,
{
    PossibleValuesParser::new(names.iter().copied()).try_map(|name| name.parse::<T>().or(Err("unknown")))
}

impl Arguments {
    fn options(&self) -> UploadOptions {
        UploadOptions {
            time_limit_ms: self.time_limit_ms,
            memory_limit_mib: self.memory_limit_mib,
            output_limit_mib: self.output_limit_mib,
            time_factors: self.time_factors.clone(),
            policy: self.policy,
            comparison: self.comparison,
            checker: self.checker.clone(),
            interactor: self.interactor.clone(),
            convention: self.convention,
            arguments: self.arguments.clone(),
            keep_bytes: self.keep_bytes,
            encoding: self.encoding,
            ignore_interactor_file: self.ignore_interactor_file,
            layout: self.layout,
            name: self.name.clone(),
            samples: self.samples.clone(),
            open: self.open,
            points: self.points.clone(),
            score_mode: self.score_mode,
            checker_points: self.checker_points,
            languages: self.languages.clone(),
            submission_name: self.submission_name.clone(),
            include_in_runs: self.include_in_runs,
        }
    }
}

pub(super) async fn upload(backend: Backend<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
    let demands = Demands {
        verifies: arguments.verify,
        skips_trial: arguments.skip_trial,
        timeout_seconds: arguments.timeout.or(arguments.verify.then_some(Demands::TIMEOUT_SECONDS_MAX)),
    };
    let uploaded = async {
        let upload = Upload::begin(backend.tenant(), &arguments.id, arguments.options())?
            .keep_options(arguments.keep_options != Some(false))
            .demand(demands)
            .dry_run(arguments.dry_run);
        if arguments.verify && !arguments.dry_run {
            err!("The upload waits for its solutions' verdicts. If you stop it, repeat it to resume.");
        }
        backend.upload(upload, arguments.path.clone(), arguments.upload_bytes).await
    };
    output(backend, uploaded.await)
}

/// The output of a command that may add a version.
pub(super) fn output(backend: Backend<'_>, uploaded: Outcome<UploadedProblem>) -> Outcome<CommandOutput> {
    match uploaded {
        Ok(uploaded) => Ok(CommandOutput::of(&uploaded, text(backend.tenant(), &uploaded), true)),
        Err(OperationError::Invalid(problems)) if problems.iter().all(|problem| problem.path == WHOLE_UPLOAD) => {
            let why = problems.into_iter().map(|problem| problem.rule).collect::<Vec<_>>().join("; ");
            // A compiler's message needs its lines. They're indented, so that none passes for a message of ours.
            let text = visible::lines(&why).replace('\n', "\n  ");
            Ok(CommandOutput { text, ..refused(why) })
        }
        Err(error) => Err(error),
    }
}

fn text(tenant: &str, uploaded: &UploadedProblem) -> String {
    let UploadedProblem { current, changed, dry_run, changes, kept_options, warnings, outdated_verdicts, .. } =
        uploaded;
    let (id, number) = (visible::line(&current.problem_id), current.version);
    let mut lines = vec![match changed {
        true if *dry_run => format!("Dry run: problem {id} would get version {number}."),
        true => format!("Problem {id} now has version {number}."),
        false => format!("Nothing changed: version {number} of problem {id} has this content."),
    }];
    lines.push(describe(tenant, current));
    lines.extend(describe_checks(current, uploaded.checks).filter(|_| !dry_run));
    if !kept_options.is_empty() {
        lines.push(format!("kept options: {}", visible::line(&kept_options.join(", "))));
    }
    lines.extend(describe_changes(changes));
    lines
        .extend(warnings.iter().map(|warning| format!("warning: {}", visible::lines(warning).replace('\n', "\n    "))));
    lines.extend(outdated_verdicts.and_then(|count| offer_comparison(tenant, &current.problem_id, count)));
    lines.join("\n")
}
