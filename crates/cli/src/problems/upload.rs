//! `problems upload`.

use std::path::PathBuf;
use std::str::FromStr;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use judge_relay_base::visible;
use judge_relay_judging::problem::{CheckerPoints, Convention, Layout, Policy, UploadOptions};
use judge_relay_operations::common::shell;
use judge_relay_operations::problems::previous_options;
use judge_relay_operations::problems::upload::{Input, Upload, UploadedProblem, WHOLE_UPLOAD};
use judge_relay_operations::{OperationError, Outcome, Session};

use super::report::{describe, describe_changes, offer_comparison};
use super::verify::compile_checker;
use crate::operation::{CommandOutput, refused};

#[derive(Args)]
pub(super) struct Arguments {
    /// The problem's id, which submissions name.
    id: String,
    /// Its files.
    #[arg(value_name = "FOLDER_OR_ZIP")]
    path: PathBuf,
    /// Processor time for one case, from 200 to 60000. Default: the package's, else 2000.
    #[arg(long, value_name = "MS")]
    time_limit_ms: Option<u32>,
    /// From 4 to 2048. Default: the package's, else 2048 for an ICPC package and 256 for pairs.
    #[arg(long, value_name = "MIB")]
    memory_limit_mib: Option<u32>,
    /// From 4 to 128. Default: the package's, else 8 for an ICPC package and 64 otherwise, or twice the largest answer.
    #[arg(long, value_name = "MIB")]
    output_limit_mib: Option<u32>,
    /// Factors of the time limit by language, such as java=2,python=3.5.
    #[arg(long, value_name = "FACTORS")]
    time_factors: Option<String>,
    /// Run all cases, or with fuse those up to the first that fails. Default: fuse for a package, all for pairs.
    #[arg(long, value_parser = one_of::<Policy>(&Policy::ALL.map(Policy::as_str)))]
    policy: Option<Policy>,
    /// Compare the output by these rules. Default: the package's way, and heng for pairs.
    #[arg(long, value_parser = one_of::<Convention>(&["heng", "icpc", "cms"]))]
    comparison: Option<Convention>,
    /// A checker's source: a path among the uploaded files, or a file of this machine.
    #[arg(long, value_name = "FILE")]
    checker: Option<String>,
    /// An interactor's source, likewise. With --checker, that judges the file which the interactor writes.
    #[arg(long, value_name = "FILE")]
    interactor: Option<String>,
    /// How that checker or interactor is called. Default: testlib with testlib.h, cms with the IOI's, else heng.
    #[arg(long, value_parser = one_of::<Convention>(&Convention::ALL.map(Convention::as_str)))]
    convention: Option<Convention>,
    /// Arguments of the ICPC comparison or validator, such as 'float_tolerance 1e-6'.
    #[arg(long, value_name = "WORDS", allow_hyphen_values = true)]
    arguments: Option<String>,
    /// Keep the test data byte for byte. Default: text files lose a byte order mark, and CRLF becomes LF.
    #[arg(long)]
    keep_bytes: bool,
    /// Do not compare the file that a testlib interactor writes with the answer.
    #[arg(long)]
    ignore_interactor_file: bool,
    /// How the files are arranged; pairs ignores all files of settings. Default: what the files show.
    #[arg(long, value_parser = one_of::<Layout>(&Layout::ALL.map(Layout::as_str)))]
    layout: Option<Layout>,
    /// The problem's title. Default: the package's.
    #[arg(long, value_name = "TEXT")]
    name: Option<String>,
    /// The cases whose data submitters may see, such as '1,2,small/*', or none. Default: the package's, or those whose
    /// name or folder begins with "sample".
    #[arg(long, value_name = "CASES")]
    samples: Option<String>,
    /// Submitters may see the data of all cases.
    #[arg(long)]
    open: bool,
    /// 100 gives each case a share, 'easy/*=30,hard/*=70' makes groups that count only as a whole, and none makes the
    /// problem pass-fail. Default: the package's.
    #[arg(long)]
    points: Option<String>,
    /// Which numbers the checker or interactor reports. For testlib, fraction, percent or points is the unit of quitp.
    /// Default: the package's, and pc_only or icpc for pairs with points.
    #[arg(long, value_name = "UNIT")]
    #[arg(value_parser = one_of::<CheckerPoints>(&CheckerPoints::ALL.map(CheckerPoints::as_str)))]
    checker_points: Option<CheckerPoints>,
    /// The languages that submissions may have, such as c,cpp, or all. Default: the package's. With drivers, only their
    /// languages are possible.
    #[arg(long, value_name = "NAMES")]
    languages: Option<String>,
    /// The name of the submission's file beside included files, without extension. Default: solution, or the name of a
    /// CMS task.
    #[arg(long, value_name = "NAME")]
    submission_name: Option<String>,
    /// Runs get the included files, and can print them. Default: true for pairs, false for a package.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    include_in_runs: Option<bool>,
    /// Take the options that are not given from the current version.
    #[arg(long)]
    keep_options: bool,
    /// Only show the warnings and changes.
    #[arg(long)]
    dry_run: bool,
    /// The largest size of the test data as a zip; unpacked it may have four times as much.
    #[arg(long, value_name = "BYTES", env = "JUDGE_RELAY_UPLOAD_BYTES", default_value_t = 256 << 20,
          value_parser = clap::value_parser!(u64).range(1 << 20..=2 << 30))]
    upload_bytes: u64,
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
            keep_bytes: self.keep_bytes.then_some(true),
            ignore_interactor_file: self.ignore_interactor_file.then_some(true),
            layout: self.layout,
            name: self.name.clone(),
            samples: self.samples.clone(),
            open: self.open.then_some(true),
            points: self.points.clone(),
            checker_points: self.checker_points,
            languages: self.languages.clone(),
            submission_name: self.submission_name.clone(),
            include_in_runs: self.include_in_runs,
        }
    }
}

pub(super) async fn upload(session: Session<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
    let uploaded = async {
        let mut options = arguments.options();
        if arguments.keep_options {
            options = previous_options::keep(session, &arguments.id, options).await?;
        }
        let upload = Upload::begin(session, &arguments.id, options)?.dry_run(arguments.dry_run);
        upload.finish(session, Input::Local(arguments.path.clone()), arguments.upload_bytes, ()).await
    };
    let mut uploaded = match uploaded.await {
        Ok(uploaded) if !uploaded.dry_run && uploaded.current.has_jury_program() => uploaded,
        other => return output(session, other),
    };
    // The version is stored, so nothing here may fail the command.
    let of_compiler = compile_checker(session, &arguments.id).await.unwrap_or_else(|_| {
        let verify = shell::command_on("problems verify", &arguments.id, session.tenant);
        vec![format!("the checker or interactor was not compiled; try it with `{verify}`")]
    });
    let mut text = text(session.tenant, &uploaded);
    text.extend(of_compiler.iter().map(|warning| format!("\nwarning: {}", warning.replace('\n', "\n    "))));
    uploaded.warnings.extend(of_compiler);
    Ok(CommandOutput::of(&uploaded, text, true))
}

/// The output of a command that may add a version.
pub(super) fn output(session: Session<'_>, uploaded: Outcome<UploadedProblem>) -> Outcome<CommandOutput> {
    match uploaded {
        Ok(uploaded) => Ok(CommandOutput::of(&uploaded, text(session.tenant, &uploaded), true)),
        Err(OperationError::Invalid(problems)) if problems.iter().all(|problem| problem.path == WHOLE_UPLOAD) => {
            Ok(refused(problems.into_iter().map(|problem| problem.rule).collect::<Vec<_>>().join("; ")))
        }
        Err(error) => Err(error),
    }
}

fn text(tenant: &str, uploaded: &UploadedProblem) -> String {
    let UploadedProblem { current, changed, dry_run, changes, warnings, outdated_verdicts, .. } = uploaded;
    let (id, number) = (visible::line(&current.problem_id), current.version);
    let mut lines = vec![match changed {
        true if *dry_run => format!("Dry run: problem {id} would get version {number}."),
        true => format!("Problem {id} now has version {number}."),
        false => format!("Nothing changed: version {number} of problem {id} has this content."),
    }];
    lines.push(describe(tenant, current));
    lines.extend(describe_changes(changes));
    lines.extend(warnings.iter().map(|warning| format!("warning: {}", visible::line(warning))));
    if !dry_run && !current.drivers.is_empty() && current.solution_count > 0 {
        let verify = shell::command_on("problems verify", &current.problem_id, tenant);
        lines.push(format!("Before anybody submits, test the drivers with `{}`.", visible::line(&verify)));
    }
    lines.extend(outdated_verdicts.and_then(|count| offer_comparison(tenant, &current.problem_id, count)));
    lines.join("\n")
}
