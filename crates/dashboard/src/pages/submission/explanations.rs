//! Why a case has its result: input, expected and received output side by side, and the first difference.
//! The failure of a checker is shown in the same way.

use judge_relay_api::report::ReportedCase;
use judge_relay_base::visible::is_invisible;
use judge_relay_judging::job::result::{CheckerFailure, Difference, Excerpt, Explanation, ProblemProgram};
use judge_relay_judging::problem::case_title;
use maud::{Markup, html};
use uuid::Uuid;

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::pages::problem_case;
use crate::parts::{badge, verbatim};

/// `cases` may lack the explained one, if the report was truncated. `version` is that of the uploaded problem.
pub(super) fn section(
    context: &PageContext,
    explanation: &Explanation,
    cases: &[ReportedCase],
    version: Option<Uuid>,
) -> Markup {
    let case = explanation.case.checked_sub(1).and_then(|index| cases.get(index));
    let name = case.and_then(|case| case.name.as_deref());
    let wrong_line = explanation.difference.as_ref().map(|difference| difference.line);
    let data = |title, excerpt: &Excerpt, wrong_line| {
        pane(context, title, L::OnlyItsBeginning, excerpt, &lines(&excerpt.text, wrong_line))
    };
    let errors = &explanation.error_output;
    // A comparison gives the difference instead, and other verdicts have the judger's own message.
    let is_rejected = |case: &&ReportedCase| matches!(case.verdict, "wrong_answer" | "presentation_error");
    let of_checker = case.filter(is_rejected).and_then(super::cases::message).filter(|_| wrong_line.is_none());
    html! {
        section.sheet.explanation data-key={ "explanation-" (explanation.case) } {
            h2 {
                (context.label(L::ExplainedCase)) " "
                (problem_case::link(context, version, explanation.case, name)) " "
                @if let Some(case) = case { (badge(context, case.verdict)) " " }
                small {
                    @if let Some(code) = explanation.exit_code { (context.label(L::EndedWithCode)) " " (code) }
                    @if let Some(name) = &explanation.signal { (context.label(L::EndedBySignal)) " " (verbatim(name)) }
                }
                @if !explanation.public { " " span.badge.warn { (context.label(L::SecretCase)) } }
            }
            @if let Some(difference) = &explanation.difference { (first_difference(context, difference)) }
            @if let Some(message) = of_checker {
                div.error-output.checker-message {
                    h3 { (context.label(L::MessageOfChecker)) }
                    div.scroll.capped { pre.code translate="no" { (marked(message, " \t\n")) } }
                }
            }
            div.excerpts {
                (data(L::ExcerptOfInput, &explanation.input, None))
                @if let Some(expected) = &explanation.expected { (data(L::ExcerptOfExpected, expected, None)) }
                @if let Some(output) = &explanation.output { (data(L::ExcerptOfReceived, output, wrong_line)) }
            }
            @if explanation.input_lacks_line_end() { p.quiet { (context.label(L::InputLacksLineEnd)) } }
            @if !errors.text.is_empty() {
                (pane(context, L::ExcerptOfErrors, L::OnlyAPart, errors, &marked(&errors.text, " \t\n")))
            }
        }
    }
}

/// Why a problem's checker, interactor or driver has failed, with the output that it was given.
pub(in crate::pages) fn checker_failure(context: &PageContext, failure: Option<&CheckerFailure>) -> Markup {
    let Some(CheckerFailure { program, message, error_output, case }) = failure else { return html! {} };
    let title = match program {
        ProblemProgram::Checker => L::CheckerHasFailed,
        ProblemProgram::Interactor => L::InteractorHasFailed,
        ProblemProgram::Manager => L::ManagerHasFailed,
        ProblemProgram::Grader => L::GraderHasFailed,
        ProblemProgram::Driver => L::DriverHasFailed,
    };
    let data =
        |title, excerpt: &Excerpt| pane(context, title, L::OnlyItsBeginning, excerpt, &lines(&excerpt.text, None));
    let errors = marked(&error_output.text, " \t\n");
    html! {
        section.sheet.explanation #checker-failure data-key="checker-failure" {
            h2 {
                (context.label(title)) " "
                @if let Some(case) = case {
                    @let name = case_title(case.number, Some(&case.name));
                    small { (context.label(L::ExplainedCase)) " " (verbatim(&name)) } " "
                }
                span.badge.warn { (context.label(L::SecretCase)) }
            }
            p lang="en" { (verbatim(message)) }
            div.error-output.from-end[case.is_some()] {
                (pane(context, L::ItsErrorOutput, L::OnlyItsEnd, error_output, &errors))
            }
            @if let Some(case) = case {
                @if !case.checker_output.text.is_empty() { (data(L::ItsOutput, &case.checker_output)) }
                div.excerpts {
                    @if let Some(output) = &case.output { (data(L::OutputOfSubmitted, output)) }
                    (data(L::ExcerptOfInput, &case.input))
                    @if let Some(expected) = &case.expected { (data(L::ExcerptOfExpected, expected)) }
                }
            }
        }
    }
}

fn pane(context: &PageContext, title: L, if_truncated: L, excerpt: &Excerpt, content: &Markup) -> Markup {
    html! {
        div {
            h3 { (context.label(title)) @if excerpt.truncated { " " small { (context.label(if_truncated)) } } }
            div.scroll.capped {
                @if excerpt.text.is_empty() {
                    i.quiet { (context.label(L::ExcerptIsEmpty)) }
                } @else {
                    pre.code translate="no" { (content) }
                }
            }
        }
    }
}

fn lines(text: &str, wrong_line: Option<usize>) -> Markup {
    html! {
        @for (index, line) in text.split_inclusive('\n').enumerate() {
            @if wrong_line == Some(index + 1) { mark { (marked(line, "")) } } @else { (marked(line, "")) }
        }
    }
}

fn first_difference(context: &PageContext, Difference { line, expected, received }: &Difference) -> Markup {
    let sides = [(L::ExcerptOfExpected, expected, received), (L::ExcerptOfReceived, received, expected)];
    html! {
        h3 { (context.named(L::FirstDifferenceIn, &line.to_string())) }
        div.scroll.capped { dl.first-difference {
            @for (title, own, other) in sides {
                dt { (context.label(title)) }
                dd {
                    @if let Some(own) = own {
                        (compared(own, other.as_deref().unwrap_or_default()))
                    } @else {
                        i.quiet { (context.label(L::EndOfOutput)) }
                    }
                }
            }
        } }
    }
}

/// Highlights the part of a line that is between the start and the end which it shares with another.
fn compared(line: &str, other: &str) -> Markup {
    let (start, rest) = line.split_at(common_bytes(line.chars(), other.chars()));
    let common_end = common_bytes(rest.chars().rev(), other[start.len()..].chars().rev());
    let (middle, end) = rest.split_at(rest.len() - common_end);
    html! { pre.code translate="no" { (marked(start, "")) mark { (marked(middle, "")) } (marked(end, "")) } }
}

fn common_bytes(one: impl Iterator<Item = char>, other: impl Iterator<Item = char>) -> usize {
    one.zip(other).take_while(|(one, other)| one == other).map(|(one, _)| one.len_utf8()).sum()
}

/// Shows each invisible character, except those in `plain`.
fn marked(text: &str, plain: &str) -> Markup {
    html! {
        @for character in text.chars() {
            @match character {
                _ if !is_invisible(character) || plain.contains(character) => { (character) }
                ' ' => { span data-sign="·" { " " } }
                '\t' => { span data-sign="→" { "\t" } }
                '\n' => { span data-sign="↵" { "\n" } }
                '\r' => { span.code-point { "CR" } }
                _ => { span.code-point { (format!("U+{:04X}", u32::from(character))) } }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_differing_part_is_marked() {
        for (line, other, expected) in [
            ("é1判", "é22判", "é<mark>1</mark>判"),
            ("aa", "aaa", "aa<mark></mark>"),
            ("aaa", "aa", "aa<mark>a</mark>"),
            ("<\u{200b}", "<", "&lt;<mark><span class=\"code-point\">U+200B</span></mark>"),
        ] {
            let shown = compared(line, other).into_string();
            assert!(shown.ends_with(&format!(">{expected}</pre>")), "{shown}");
        }
    }
}
