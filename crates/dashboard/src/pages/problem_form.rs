//! The forms that upload, change and delete a problem.

use std::ops::RangeInclusive;

use judge_relay_judging::problem::scoring::ScoreMode;
use judge_relay_judging::problem::{CheckerPoints, Convention, Layout, MEMORY_MIB, OUTPUT_MIB, Policy, TIME_MS};
use judge_relay_operations::problems::previous_options::{OptionMap, option_text};
use judge_relay_operations::problems::report::ProblemVersion;
use judge_relay_store::reports::names::NameKind;
use maud::{Markup, html};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use crate::chooser;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::pages::{encoding_choice, problem_changes, scores};
use crate::parts::{on_demand, verbatim};

const TIME_FACTORS_EXAMPLE: &str = "java=2,python=3";

/// The form for the next version of this problem, or for any problem. Only operators see it. The script sends its file
/// as the body, and its other fields in the URL.
///
/// The `current` options are only listed. In the fields, they'd count as given, and so could override a rejection.
pub(super) fn upload(context: &PageContext, problem_id: Option<&str>, current: Option<&OptionMap>) -> Markup {
    let fields = Fields { context };
    let current = Vec::from_iter(current.into_iter().flatten().map(|(name, value)| option_text(name, value)));
    let keep = if problem_id.is_some() { L::UploadKeepOwnOptions } else { L::UploadKeepOptions };
    let policies = [(Policy::All.as_str(), L::All), (Policy::Fuse.as_str(), L::ProblemPolicyFuse)];
    let comparisons = [("heng", L::ComparesLines), ("icpc", L::ComparesTokens), ("cms", L::ComparesTokensByLine)];
    let score_modes = ScoreMode::ALL.map(|mode| (mode.as_str(), scores::mode_label(mode)));
    let units = CheckerPoints::ALL.map(CheckerPoints::as_str);
    let form = html! {
        form.act.stack data-method="PUT" data-url=(context.api("admin/problems/")) data-then=(context.to("problems/"))
            data-confirm=(context.label(L::UploadConfirm)) data-ask=(context.label(L::UploadEffect))
            data-uploading=(context.label(L::UploadRuns)) data-unchanged=(context.label(L::UploadChangedNothing))
            data-labels=(problem_changes::labels(context)) {
            p.quiet { (context.label(L::UploadHelp)) }
            p.quiet { (context.label(L::UploadSolutionsHelp)) }
            template data-advice-on="download of hand-ins" {
                p { a.button href=(context.to("grading")) { (context.label(L::GradeHandIns)) } }
            }
            div.grid {
                label {
                    span { (context.label(L::UploadZip)) }
                    input type="file" name="zip" accept=".zip,.kpp" required;
                }
                @if let Some(id) = problem_id { input type="hidden" name="problem_id" value=(id); } @else {
                    (chooser::often_new(context, "problem_id", NameKind::Problem))
                }
                (fields.text("name", L::Name, None))
                (fields.example("points", L::ScorePoints, "10"))
                (fields.limits())
                (fields.example("time_factors", L::ProblemTimeFactors, TIME_FACTORS_EXAMPLE))
            }
            // The checked box overrides this.
            input type="hidden" name="keep_options" value="false" data-default="false";
            label.check {
                input type="checkbox" name="keep_options" value="true" checked;
                span { (context.label(keep)) }
            }
            @if !current.is_empty() {
                p.quiet { (context.label(L::UploadCurrentOptions)) ": " (verbatim(&current.join(", "))) }
            }
            details {
                summary { (context.label(L::UploadMoreOptions)) }
                div.grid {
                    (fields.example("samples", L::ProblemSamples, "1,2,small/*"))
                    (fields.labeled_choice("comparison", L::ProblemComparison, &comparisons))
                    (fields.example("arguments", L::ProblemArguments, "float_tolerance 1e-6"))
                    (fields.text("checker", L::ProblemChecker, Some(context.label(L::ProblemPathInZip))))
                    (fields.text("interactor", L::ProblemInteractor, Some(context.label(L::ProblemPathInZip))))
                    (fields.choice("convention", L::ProblemConvention, &Convention::ALL.map(Convention::as_str)))
                    (fields.choice("checker_points", L::ProblemCheckerPoints, &units))
                    (fields.labeled_choice("score_mode", L::ScoreMode, &score_modes))
                    (fields.example("languages", L::ProblemLanguages, "c,cpp"))
                    (fields.example("submission_name", L::ProblemSubmissionName, "solution"))
                    (fields.switch("include_in_runs", L::ProblemIncludeInRuns))
                    (fields.choice("layout", L::UploadLayout, &Layout::ALL.map(Layout::as_str)))
                    (fields.labeled_choice("policy", L::ProblemPolicy, &policies))
                    (encoding_choice::field(context, true))
                    (fields.switch("open", L::ProblemIsOpen))
                    (fields.switch("keep_bytes", L::UploadKeepBytes))
                    (fields.switch("ignore_interactor_file", L::UploadIgnoreInteractorFile))
                }
                label.check {
                    input type="checkbox" name="skip_trial" value="true" data-flag="--skip-trial" data-unfolds
                        data-ask=(context.label(L::UploadUntriedEffect));
                    span { (context.label(L::UploadSkipTrial)) }
                }
            }
            div { button { (context.label(L::UploadButton)) } }
        }
    };
    on_demand(context, "upload", if problem_id.is_some() { L::UploadNextVersion } else { L::UploadProblem }, &form)
}

/// The form for a corrected version, which keeps the problem's options and leaves the page as it is. A script fills in
/// the problem's id.
pub(super) fn correction(context: &PageContext) -> Markup {
    let fields = Fields { context };
    html! {
        form.act.bar #correction data-method="PUT" data-url=(context.api("admin/problems/")) data-stays
            data-confirm=(context.label(L::UploadConfirm)) data-ask=(context.label(L::CorrectionEffect))
            data-uploading=(context.label(L::UploadRuns)) data-unchanged=(context.label(L::UploadChangedNothing))
            data-labels=(problem_changes::labels(context)) {
            input #correction-problem type="hidden" name="problem_id";
            label.grow {
                span { (context.label(L::CorrectedProblem)) }
                input type="file" name="zip" accept=".zip,.kpp" required;
            }
            (fields.number("time_limit_ms", L::ProblemTimeLimit, TIME_MS))
            button.plain { (context.label(L::UploadCorrection)) }
        }
    }
}

/// The form that changes the limits. Its numbers start empty, so that only those that are typed become options.
pub(super) fn limits(context: &PageContext, current: &ProblemVersion) -> Markup {
    let fields = Fields { context };
    let has_factors = !current.time_factors.is_empty();
    html! { details.sheet #limits {
        summary { (context.label(L::ProblemSetLimits)) }
        form.act.stack data-method="PATCH" data-url=(route(context, current, "")) data-then=(context.to("problems/"))
            data-confirm=(context.label(L::ProblemSetLimits)) data-ask=(context.label(L::UploadEffect))
            data-unchanged=(context.label(L::UploadChangedNothing))
            data-only-changes=(context.label(L::NothingToSave)) {
            p.quiet { (context.label(L::ProblemSetLimitsHelp)) }
            div.grid {
                (fields.limits())
                label data-stored {
                    span { (context.label(L::ProblemTimeFactors)) }
                    input name="time_factors" value=(current.time_factors_text())
                        placeholder=(context.named(L::ForExample, TIME_FACTORS_EXAMPLE))
                        data-empty=[has_factors.then_some(r#""""#)] autocomplete="off" translate="no";
                }
            }
            div { button { (context.label(L::Save)) } }
        }
    } }
}

pub(super) fn download(context: &PageContext, version: &ProblemVersion) -> Markup {
    let address = route(context, version, &format!("/zip?version={}", version.version));
    html! { a href=(address) download { (context.label(L::ProblemDownload)) } }
}

pub(super) fn restore(context: &PageContext, version: &ProblemVersion) -> Markup {
    let label = context.named(L::ProblemRestore, &version.version.to_string());
    html! {
        form.act data-url=(route(context, version, &format!("/versions/{}:restore", version.version)))
            data-then=(context.to("problems/")) data-confirm=(label) data-ask=(context.label(L::UploadEffect))
            data-unchanged=(context.label(L::UploadChangedNothing)) { button.plain { (label) } }
    }
}

pub(super) fn delete(context: &PageContext, version: &ProblemVersion) -> Markup {
    html! {
        form.act data-method="DELETE" data-url=(route(context, version, "")) data-then=(context.to("problems"))
            data-confirm=(context.named(L::ProblemDeleteNamed, &version.problem_id))
            data-ask=(context.label(L::ProblemDeleteEffect)) { button.danger { (context.label(L::ProblemDelete)) } }
    }
}

/// The address of a route of the version's problem.
pub(super) fn route(context: &PageContext, version: &ProblemVersion, rest: &str) -> String {
    context.api(&format!("admin/problems/{}{rest}", utf8_percent_encode(&version.problem_id, NON_ALPHANUMERIC)))
}

/// Fields for options. They start empty, which leaves an option out.
struct Fields<'a> {
    context: &'a PageContext,
}

impl Fields<'_> {
    fn limits(&self) -> Markup {
        html! {
            (self.number("time_limit_ms", L::ProblemTimeLimit, TIME_MS))
            (self.number("memory_limit_mib", L::ProblemMemoryLimit, MEMORY_MIB))
            (self.number("output_limit_mib", L::ProblemOutputLimit, OUTPUT_MIB))
        }
    }

    fn number(&self, name: &str, label: L, range: RangeInclusive<u32>) -> Markup {
        html! { label {
            span { (self.context.label(label)) }
            input type="number" name=(name) min=(range.start()) max=(range.end()) data-kind="number";
        } }
    }

    /// A bare example would look like a default.
    fn example(&self, name: &str, label: L, example: &str) -> Markup {
        self.text(name, label, Some(&self.context.named(L::ForExample, example)))
    }

    fn text(&self, name: &str, label: L, hint: Option<&str>) -> Markup {
        html! { label {
            span { (self.context.label(label)) }
            input name=(name) placeholder=[hint] autocomplete="off" translate="no";
        } }
    }

    fn choice(&self, name: &str, label: L, words: &[&str]) -> Markup {
        html! { label { span { (self.context.label(label)) } select name=(name) translate="no" {
            option value="" { "–" }
            @for word in words { option value=(word) { (word) } }
        } } }
    }

    fn labeled_choice(&self, name: &str, label: L, options: &[(&str, L)]) -> Markup {
        html! { label { span { (self.context.label(label)) } select name=(name) {
            option value="" { "–" }
            @for (word, label) in options { option value=(word) { (self.context.label(*label)) } }
        } } }
    }

    /// Unlike a checkbox, this can either leave a kept option as it is or turn it off.
    fn switch(&self, name: &str, label: L) -> Markup {
        self.labeled_choice(name, label, &[("true", L::OptionOn), ("false", L::OptionOff)])
    }
}
