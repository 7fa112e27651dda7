//! `problems list` and `problems show`, and the texts that an upload shares with them.

use judge_relay_base::visible;
use judge_relay_judging::problem::difference::Change;
use judge_relay_judging::problem::scoring::ScoreMode;
use judge_relay_operations::Outcome;
use judge_relay_operations::common::shell::{self, option};
use judge_relay_operations::problems::report::{Checks, ProblemGroup, ProblemVersion};
use judge_relay_store::reports::selection::Count;

use crate::backend::Backend;
use crate::conditions::named;
use crate::operation::{CommandOutput, table, time};

/// Names of cases in the text; the JSON has all.
const CASES_SHOWN: usize = 20;

pub(super) async fn list(backend: Backend<'_>, search: &str) -> Outcome<CommandOutput> {
    let mut page = backend.problems(search, None).await?;
    let mut all = page.items;
    while let Some(after) = page.next {
        page = backend.problems(search, Some(&after)).await?;
        all.extend(page.items);
    }
    let text = match all.is_empty() {
        true if !search.is_empty() => "No problem has these words in its id or name.".to_owned(),
        true => {
            let upload = shell::command("problems upload ID FOLDER_OR_ZIP", backend.tenant());
            format!("No problems. Add one with `{upload}`.")
        }
        false => versions_table(&all),
    };
    Ok(CommandOutput::of(&all, text, true))
}

pub(super) async fn show(backend: Backend<'_>, id: &str, number: Option<i32>) -> Outcome<CommandOutput> {
    let missing = match number {
        Some(number) => format!("problem {id} has no version {number}; it may have expired"),
        None => format!(
            "there is no problem {id}; `{}` shows the problems",
            shell::command("problems list", backend.tenant())
        ),
    };
    let report = backend.problem(id, number).await.map_err(|error| error.if_missing(missing))?;
    let mut lines = vec![
        format!("Problem {}, version {}", visible::line(id), report.shown.version),
        describe(backend.tenant(), &report.shown),
        format!("case names:   {}", case_names(&report.cases)),
    ];
    lines.extend(describe_checks(&report.shown, report.checks));
    lines.extend(describe_changes(&report.changes));
    lines.push(format!("\n{}", versions_table(&report.versions)));
    lines.extend(offer_comparison(backend.tenant(), id, report.outdated_verdicts));
    Ok(CommandOutput::of(&report, lines.join("\n"), true))
}

fn case_names(names: &[String]) -> String {
    let more = if names.len() > CASES_SHOWN { ", …" } else { "" };
    format!("{}{more}", visible::line(&names[..names.len().min(CASES_SHOWN)].join(", ")))
}

fn judging(version: &ProblemVersion) -> String {
    let mut text = format!("{} ({})", version.judging, version.convention);
    text.extend(version.arguments.iter().map(|argument| format!(" {argument}")));
    text.extend(version.after_interactor.as_ref().map(|after| format!(", then a {after} of its file")));
    text.extend(version.processes.map(|count| format!(", processes: {count}")));
    text.extend(version.passes.map(|most| format!(", up to {most} passes")));
    text.extend(version.has_grader.then_some(", then a grader"));
    text
}

fn versions_table(versions: &[ProblemVersion]) -> String {
    let row = |version: &ProblemVersion| {
        vec![
            named(&version.problem_id, version.name.as_deref()),
            version.version.to_string(),
            version.case_count.to_string(),
            format!("{} ms", version.time_limit_ms),
            format!("{} MiB", version.memory_limit_mib),
            judging(version),
            time(version.created_at),
            version.created_by.clone(),
        ]
    };
    let head = ["problem", "version", "cases", "time", "memory", "judged by", "uploaded", "by"];
    table(&head, &versions.iter().map(row).collect::<Vec<_>>())
}

/// The rules of a version, one on each line.
pub(super) fn describe(tenant: &str, version: &ProblemVersion) -> String {
    let ProblemVersion { case_count, policy, time_limit_ms, memory_limit_mib, output_limit_mib, .. } = version;
    let time = format!("{time_limit_ms} ms{}", if version.time_limit_guessed { " (a guess)" } else { "" });
    let mut lines = vec![
        format!("cases:        {case_count}, policy {policy}"),
        format!("limits:       {time}, {memory_limit_mib} MiB of memory, {output_limit_mib} MiB of output"),
        format!("judged by:    {}", judging(version)),
    ];
    if let Some(name) = &version.name {
        lines.insert(0, format!("name:         {}", visible::line(name)));
    }
    let samples = if version.samples.is_empty() { "none".to_owned() } else { case_names(&version.samples) };
    lines.push(format!("samples:      {samples}{}", if version.open { "; submitters may see all cases" } else { "" }));
    lines.extend(version.input_file.as_ref().map(|name| format!("input file:   {name}")));
    lines.extend(version.output_file.as_ref().map(|name| format!("output file:  {name}")));
    lines.extend(version.max_score.map(|points| format!("points:       {points}")));
    for ProblemGroup { name, points, rule, case_count, requires } in &version.groups {
        let requires = if requires.is_empty() { String::new() } else { format!(", requires {}", case_names(requires)) };
        lines.push(format!("  {}: {points}, rule {rule}, cases: {case_count}{requires}", visible::line(name)));
    }
    lines.extend(version.checker_points.map(|unit| format!("  from the checker or interactor: {unit}")));
    if version.score_mode == ScoreMode::MaxSubtask {
        lines.push("score mode:   max_subtask, which adds up a user's best result for each group".to_owned());
    }
    if !version.languages.is_empty() {
        lines.push(format!("languages:    {}", version.languages.join(", ")));
    }
    if !version.included_files.is_empty() {
        let runs = if version.include_in_runs { "runs get them too" } else { "runs that need them are refused" };
        lines.push(format!("included:     {}; {runs}", case_names(&version.included_files)));
    }
    lines.extend(version.drivers.iter().map(|(language, driver)| format!("  driver for {language}: {driver}")));
    if !version.time_factors.is_empty() {
        lines.push(format!("time factors: {}", version.time_factors_text()));
    }
    if version.solution_count > 0 {
        let verify = shell::command_on("problems verify", &version.problem_id, tenant);
        lines.push(format!("solutions:    {}, for `{}`", version.solution_count, visible::line(&verify)));
    }
    lines.join("\n")
}

/// Whether its programs were tried and its solutions verified, as far as it has any.
pub(super) fn describe_checks(version: &ProblemVersion, checks: Checks) -> Option<String> {
    let trial = checks.tried.map(|tried| if tried { "programs tried" } else { "programs untried" });
    let verification = match checks.verified {
        _ if version.solution_count == 0 => None,
        Some(true) => Some("verification passed"),
        Some(false) => Some("verification failed"),
        None => Some("not verified"),
    };
    let parts = Vec::from_iter(trial.into_iter().chain(verification));
    (!parts.is_empty()).then(|| format!("checks:       {}", parts.join(", ")))
}

/// The difference from the version before, one change on each line.
pub(super) fn describe_changes(changes: &[Change]) -> Option<String> {
    let lines: Vec<String> = changes.iter().map(|change| visible::line(&change.to_string())).collect();
    (!lines.is_empty()).then(|| format!("changes:      {}", lines.join("\n              ")))
}

/// How many verdicts are outdated, and the command that compares them.
pub(super) fn offer_comparison(tenant: &str, problem_id: &str, outdated: Count) -> Option<String> {
    if outdated.count == 0 && !outdated.is_exact {
        return Some("Verdicts from older versions: not counted, because it takes too long.".to_owned());
    }
    let (more, problem) = (if outdated.is_exact { "" } else { "+" }, option("problem", problem_id));
    let tenant = shell::tenant_option(tenant).map(|option| format!(" {option}")).unwrap_or_default();
    (outdated.count > 0).then(|| {
        format!(
            "Verdicts from older versions: {}{more}. To see which would change, fill in the reason and run:\n  \
             judge-relay rejudge batch{tenant} {problem} --outdated --shadow --reason REASON",
            outdated.count
        )
    })
}
