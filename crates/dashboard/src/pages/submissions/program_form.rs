//! The form that runs or submits a program. `runs.js` is the script of its file chooser and its button Run.

use judge_relay_api::error::ApiError;
use judge_relay_judging::languages::{BUILT_IN_LANGUAGES, BuiltInLanguage};
use judge_relay_operations::delivery::languages::{self, Language};
use judge_relay_store::reports::names::NameKind;
use maud::{Markup, html};

use crate::chooser;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::pages::encoding_choice;
use crate::parts::on_demand;

pub(super) async fn section(context: &PageContext, lanes: &[String]) -> Result<Markup, ApiError> {
    let languages = context.api.store(languages::list(&context.api.pool)).await?.items;
    let forms = html! {
        (short_form(context, &common_fields(context, lanes), &languages))
        details #long-form { summary { (context.label(L::SubmitLongForm)) } (long_form(context, lanes)) }
    };
    Ok(with_result(context, &forms))
}

/// The form on a problem's own page.
pub(crate) async fn for_problem(context: &PageContext, problem_id: &str) -> Result<Markup, ApiError> {
    let languages = context.api.store(languages::list(&context.api.pool)).await?.items;
    let fields = html! {
        input type="hidden" name="problem_id" value=(problem_id) data-kind="verbatim";
        (chooser::often_new(context, "user_id", NameKind::User))
    };
    Ok(with_result(context, &short_form(context, &fields, &languages)))
}

fn with_result(context: &PageContext, forms: &Markup) -> Markup {
    html! { (on_demand(context, "try", L::SubmitOne, forms)) div #run-result aria-live="polite" {} }
}

fn short_form(context: &PageContext, fields: &Markup, languages: &[Language]) -> Markup {
    html! {
        form.act.stack #program data-url=(context.api("submissions")) data-then=(context.to("submissions/")) {
            div.grid {
                (fields)
                @for (name, label) in [("scope.course", L::Course), ("scope.contest", L::Contest)] {
                    label { span { (context.label(label)) } input name=(name) maxlength="128"; }
                }
                label { span { (context.label(L::ProgramLanguage)) } (language_field(languages)) }
                label {
                    span { (context.label(L::SourceFile)) }
                    input type="file" data-source-file data-not-decoded=(context.label(L::SourceNotDecoded));
                }
                div hidden { label {
                    span { (context.label(L::Encoding)) }
                    select data-source-encoding { (encoding_choice::options(context)) }
                } }
            }
            label {
                span { (context.label(L::SourceCode)) }
                textarea name="source" required data-kind="verbatim" spellcheck="false" {}
            }
            label { span { (context.label(L::InputOfRun)) } textarea data-run-input data-path="cases" spellcheck="false" {} }
            div.bar {
                // A run needs neither a problem nor a user.
                button.plain formnovalidate data-run=(context.api("runs?wait=20")) data-page=(context.to("runs/"))
                    data-running=(context.label(L::RunGoesOn)) { (context.label(L::RunProgram)) }
                button { (context.label(L::Submit)) }
            }
        }
    }
}

/// heng-controller doesn't name its languages, so there the name is typed.
///
/// A file selects the first option with its extension. In the order of the built-in languages, that's the language that
/// a grading would choose.
fn language_field(languages: &[Language]) -> Markup {
    let mut languages = Vec::from_iter(languages);
    let place = |name: &str| BUILT_IN_LANGUAGES.iter().position(|known| known.name == name);
    languages.sort_by_key(|language| place(&language.name).unwrap_or(usize::MAX));
    html! {
        @if languages.is_empty() {
            input name="language" required maxlength="64" autocomplete="off";
        } @else {
            select name="language" translate="no" {
                @for Language { name, .. } in languages { option data-extensions=(extensions(name)) { (name) } }
            }
        }
    }
}

/// Separated by blanks.
fn extensions(language: &str) -> String {
    let all = BuiltInLanguage::named(language).map(|known| [&[known.extension][..], known.other_extensions].concat());
    all.unwrap_or_default().join(" ")
}

fn long_form(context: &PageContext, lanes: &[String]) -> Markup {
    html! {
        form.act.stack data-url=(context.api("submissions")) data-then=(context.to("submissions/")) {
            div.grid { (common_fields(context, lanes)) }
            label {
                span { (context.label(L::RequestWithout)) " " code { "callbackUrls" } }
                textarea name="request" required data-kind="json" spellcheck="false" data-not-json=(context.label(L::PatchIsNotJson)) {}
            }
            div { button { (context.label(L::Submit)) } }
        }
    }
}

fn common_fields(context: &PageContext, lanes: &[String]) -> Markup {
    html! {
        (chooser::new_or_known(context, "problem_id", NameKind::Problem))
        (chooser::often_new(context, "user_id", NameKind::User))
        label { span { (context.label(L::ExternalId)) } input name="external_id" maxlength="128" autocomplete="off"; }
        label {
            span { (context.label(L::Lane)) }
            select name="lane" translate="no" {
                option value="" { "–" }
                @for lane in lanes { option value=(lane) { (lane) } }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_python_file_finds_cpython_before_pypy() {
        let language = |name: &str| Language {
            name: name.to_owned(),
            aliases: Vec::new(),
            time_factor: 1.0,
            versions: Vec::new(),
        };
        let list = language_field(&["awk", "pypy", "python"].map(language)).into_string();
        let places = [">python<", ">pypy<", ">awk<"].map(|option| list.find(option).unwrap());
        assert!(places.is_sorted(), "{list}");
    }
}
