//! What a rejudge batch itself changes: limits, programs and test data, or the version of a problem.

use judge_relay_store::operator::rejudge_batches::replacements::{ReplacedPart, ReplacedVersion, Replacements};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::{Label as L, fill};
use crate::pages::problem_changes;
use crate::parts::{number, verbatim};

const MIB: f64 = 1_048_576.0;

/// Nothing, if the batch judges the same requests again.
pub(super) fn section(context: &PageContext, Replacements { parts, versions }: &Replacements) -> Markup {
    // The type follows from the checker or interactor.
    let parts: Vec<&ReplacedPart> = parts.iter().filter(|part| part.name != "judge.type").collect();
    html! { @if !parts.is_empty() || !versions.is_empty() {
        section.sheet #replacements data-key="replacements" {
            h2 { (context.label(L::WhatBatchChanges)) }
            dl.facts {
                @for step in versions { (version(context, step)) }
                @for same in parts.chunk_by(|one, other| subject(one) == subject(other)) { div {
                    dt { (context.label(subject(same[0]))) }
                    @for part in same { dd { (described(context, part)) } }
                } }
            }
        }
    } }
}

fn subject(part: &ReplacedPart) -> L {
    match part.name.split('.').nth(1) {
        None => L::TestData,
        Some("spj") => L::ProblemChecker,
        Some("interactor") => L::ProblemInteractor,
        Some(_) => L::SubmittedProgram,
    }
}

fn described(context: &PageContext, part: &ReplacedPart) -> String {
    let limit = part.limit.unwrap_or_default();
    let mebibytes = || format!("{}", (limit as f64 / MIB * 100.0).round() / 100.0);
    let replaced = || context.label(L::IsReplaced).to_owned();
    let (label, value) = match part.name.rsplit('.').next().unwrap_or_default() {
        "cpuTime" => (L::ProblemTimeLimit, number(limit)),
        "memory" => (L::ProblemMemoryLimit, mebibytes()),
        "output" => (L::ProblemOutputLimit, mebibytes()),
        "message" => (L::MessageLimit, number(limit)),
        "source" => (L::SourceCode, replaced()),
        "environment" => (L::ProgramLanguage, replaced()),
        "test" => (L::ListOfCases, replaced()),
        "data" => (L::UploadZip, replaced()),
        _ => (L::TestFiles, replaced()),
    };
    let text = fill(context.label(L::ConditionAndValue), &[context.label(label), &value]);
    if part.name.contains(".compiler.") { format!("{} · {text}", context.label(L::Compiler)) } else { text }
}

fn version(context: &PageContext, ReplacedVersion { problem_id, before, after, changes }: &ReplacedVersion) -> Markup {
    let [old, new] = [before, after].map(|one| {
        html! { a href=(context.to(&format!("problems/{}", one.id))) { (context.label(L::Version)) " " (one.version) } }
    });
    html! { div {
        dt { (context.label(L::Problem)) " " (verbatim(problem_id)) }
        dd { (old) " → " (new) }
        @if let Some(changes) = changes { dd { (problem_changes::list(context, changes, &[])) } }
    } }
}
