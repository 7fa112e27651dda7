//! The options of a problem's current version, and which of them the next upload keeps.

use judge_relay_judging::problem::{Convention, Judging, UploadOptions};
use judge_relay_store::problems::Version;
use serde_json::{Map, Value, json};

use super::report::ProblemVersion;
use crate::{OperationError, Outcome};

/// Options by name. Those that were not given are left out.
pub type OptionMap = Map<String, Value>;

/// These only make sense together, so choosing another way to judge drops them all.
const JUDGING: [&str; 7] =
    ["comparison", "checker", "interactor", "convention", "arguments", "ignore_interactor_file", "checker_points"];

/// The options that a version was uploaded with. 0.2.0 stored none, so for its versions they follow from the definition.
pub(super) fn of(version: &Version) -> OptionMap {
    version.details.options.clone().unwrap_or_else(|| inferred(version))
}

fn inferred(version: &Version) -> OptionMap {
    let shown = ProblemVersion::from(version);
    let is_comparison = version.definition.judging.jury_program().is_none();
    let options = UploadOptions {
        time_limit_ms: Some(shown.time_limit_ms),
        memory_limit_mib: Some(shown.memory_limit_mib),
        output_limit_mib: Some(shown.output_limit_mib),
        time_factors: Some(shown.time_factors_text()).filter(|text| !text.is_empty()),
        policy: Some(shown.policy),
        comparison: is_comparison.then_some(shown.convention),
        arguments: Some(shown.arguments.join(" ")).filter(|text| !text.is_empty()),
        ..UploadOptions::default()
    };
    options.given()
}

/// An option's value as a parameter or a form has it.
pub fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// The options of the current version that still apply if an upload gives `options`.
pub(super) fn kept(current: &Version, options: &UploadOptions) -> Outcome<UploadOptions> {
    let number = current.number;
    let judging = &current.definition.judging;
    let names_program = options.checker.is_some() || options.interactor.is_some();
    // Only an option could give a version of 0.2.0 a program with heng's convention.
    let had_program = judging.jury_program().is_some_and(|jury| jury.convention == Convention::Heng);
    if current.details.options.is_none() && had_program && !names_program && options.comparison.is_none() {
        return Err(OperationError::NotNow(format!(
            "version {number} does not record the path of its checker or interactor; give that option again"
        )));
    }
    let is_another_way = match judging {
        Judging::Checker(_) | Judging::Interactor(_) | Judging::Manager { .. } => options.comparison.is_some(),
        _ => names_program || options.comparison.is_some_and(|rules| rules != judging.convention()),
    };
    let mut kept = of(current);
    if is_another_way {
        kept.retain(|name, _| !JUDGING.contains(&name.as_str()));
    } else if current.details.options.is_none() && names_program {
        kept.insert("convention".to_owned(), json!(judging.convention()));
    }
    let given = options.given();
    kept.retain(|name, _| !given.contains_key(name));
    serde_json::from_value(kept.into()).map_err(|_| {
        OperationError::NotNow(format!(
            "version {number} has options of a newer judge-relay; give all options again, with keep_options=false"
        ))
    })
}
