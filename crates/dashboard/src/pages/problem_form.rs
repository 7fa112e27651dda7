//! The form that uploads a problem. The script sends its file as the body, and its other fields in the URL.

use std::ops::RangeInclusive;

use judge_relay_protocol::problem::{Convention, MEMORY_MIB, OUTPUT_MIB, Policy, TIME_MS};
use judge_relay_store::names::NameKind;
use maud::{Markup, html};

use crate::chooser;
use crate::context::PageContext;
use crate::labels::Label as L;

/// The form for the next version of this problem, or for any problem. Only operators see it.
pub(super) fn upload(context: &PageContext, problem_id: Option<&str>) -> Markup {
    let limit = |name: &str, label, range: RangeInclusive<u32>| {
        html! { label { span { (context.label(label)) } input type="number" name=(name) min=(range.start()) max=(range.end()); } }
    };
    let text = |name: &str, label, example: &str| {
        html! { label { span { (context.label(label)) } input name=(name) placeholder=(example) autocomplete="off" translate="no"; } }
    };
    let convention = |name: &str, label| {
        html! { label { span { (context.label(label)) } select name=(name) translate="no" {
            option value="" { "–" }
            @for convention in Convention::ALL { option value=(convention) { (convention) } }
        } } }
    };
    html! { @if context.may_operate() { details.sheet {
        summary { (context.label(if problem_id.is_some() { L::UploadNextVersion } else { L::UploadProblem })) }
        form.act.stack data-method="PUT" data-url=(context.api("admin/problems/")) data-then=(context.to("problems/"))
            data-confirm=(context.label(L::UploadConfirm)) data-ask=(context.label(L::UploadEffect))
            data-uploading=(context.label(L::UploadRuns)) data-unchanged=(context.label(L::UploadChangedNothing)) {
            p.quiet { (context.label(L::UploadHelp)) }
            div.grid {
                @if let Some(id) = problem_id { input type="hidden" name="problem_id" value=(id); } @else {
                    (chooser::new_or_known(context, "problem_id", NameKind::Problem))
                }
                label { span { (context.label(L::UploadZip)) } input type="file" name="zip" accept=".zip,.kpp" required; }
                (limit("time_limit_ms", L::ProblemTimeLimit, TIME_MS))
                (limit("memory_limit_mib", L::ProblemMemoryLimit, MEMORY_MIB))
                (limit("output_limit_mib", L::ProblemOutputLimit, OUTPUT_MIB))
                (text("time_factors", L::ProblemTimeFactors, "java=2,python=3"))
            }
            details {
                summary { (context.label(L::UploadMoreOptions)) }
                div.grid {
                    (convention("comparison", L::ProblemComparison))
                    (text("arguments", L::ProblemArguments, "float_tolerance 1e-6"))
                    (text("checker", L::ProblemChecker, context.label(L::ProblemPathInZip)))
                    (text("interactor", L::ProblemInteractor, context.label(L::ProblemPathInZip)))
                    (convention("convention", L::ProblemConvention))
                    label { span { (context.label(L::ProblemPolicy)) } select name="policy" {
                        option value="" { "–" }
                        option value=(Policy::All) { (context.label(L::All)) }
                        option value=(Policy::Fuse) { (context.label(L::ProblemPolicyFuse)) }
                    } }
                }
                label.check { input type="checkbox" name="keep_bytes" value="true"; span { (context.label(L::UploadKeepBytes)) } }
            }
            div { button { (context.label(L::UploadButton)) } }
        }
    } } }
}
