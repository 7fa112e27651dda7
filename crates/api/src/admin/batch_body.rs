//! Parses and validates the body that creates a rejudge batch.

use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_protocol::heng::request::Patch;
use judge_relay_store::rejudge::Priority;
use judge_relay_store::rejudge_batches::repeats::REPEAT_MAX;
use judge_relay_store::selection::Selection;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;

use super::selection_body::{SelectionBody, selection_of};
use super::submissions::{lane_of, patch_of};
use super::typed;

/// The default of `open_max`.
const OPEN_DEFAULT: i32 = 1_000;
/// The maximum of `open_max`.
const OPEN_MAX: i32 = 100_000;

/// A new rejudge batch.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = RejudgeBatchBody)]
pub struct BatchBody {
    /// Which submissions: all given conditions must match; at least one is required.
    pub selection: SelectionBody,
    /// Fields to replace in every request, as for a single rejudge. If the patch does not fit a request, only that item fails.
    #[schema(value_type = Option<crate::openapi::RequestPatch>)]
    pub patch: Option<Box<RawValue>>,
    /// The priority; `low` if neither this nor `lane` is given. It is never lowered for submissions that wait for their first verdict.
    pub priority: Option<Priority>,
    /// The lane to wait in, instead of a priority.
    pub lane: Option<String>,
    /// The reason, as free text.
    pub reason: Option<String>,
    /// Maximum number of the batch's rejudges in progress at once; default 1000.
    #[schema(minimum = 1, maximum = 100_000)]
    pub open_max: Option<i32>,
    /// Rejudge without changing the current verdicts. Review the differences, then apply or cancel the batch.
    pub shadow: Option<bool>,
    /// With `shadow`: judge each submission this many times, to find unstable verdicts; default 1. The last run's verdict is applied.
    #[schema(minimum = 1, maximum = 20)]
    pub repeat: Option<i32>,
    /// With a `verdict` filter: also rejudge unfinished submissions that match the other conditions, so that none is judged with the old
    /// tests. True by default if there is a `patch`.
    pub include_queued: Option<bool>,
    /// Only show which submissions would be rejudged.
    pub dry_run: Option<bool>,
}

/// The validated request.
#[derive(Debug)]
pub struct Asked {
    pub selection: Selection,
    pub patch: Option<Patch>,
    pub lane: String,
    pub reason: Option<String>,
    pub open_max: i32,
    pub is_shadow: bool,
    pub repeat: i32,
    pub include_queued: Option<bool>,
    pub dry_run: bool,
}

/// Reads the body; lists everything that is wrong with it.
pub fn checked(raw: &RawValue, lanes: &[String]) -> Result<Asked, Vec<InvalidField>> {
    let known = [
        "selection",
        "patch",
        "priority",
        "lane",
        "reason",
        "open_max",
        "shadow",
        "repeat",
        "include_queued",
        "dry_run",
    ];
    let mut fields = Fields::of(raw, "$", &known).map_err(|problem| vec![problem])?;
    let selection = selection_of(&mut fields, lanes);
    let patch = patch_of(&mut fields);
    let lane = lane_of(&mut fields, lanes);
    let reason = fields.id("reason");
    let rule = format!("must be a whole number between 1 and {OPEN_MAX}");
    let open_max: i32 = typed(&mut fields, "open_max", &rule).unwrap_or(OPEN_DEFAULT);
    if !(1..=OPEN_MAX).contains(&open_max) {
        fields.report("open_max", rule);
    }
    let is_shadow = typed(&mut fields, "shadow", "must be true or false").unwrap_or(false);
    let rule = format!("must be a whole number between 1 and {REPEAT_MAX}");
    let repeat: i32 = typed(&mut fields, "repeat", &rule).unwrap_or(1);
    if !(1..=REPEAT_MAX).contains(&repeat) {
        fields.report("repeat", rule);
    } else if repeat > 1 && !is_shadow {
        fields.report("repeat", "must be 1 unless the batch compares first; set shadow to true");
    }
    let include_queued = typed(&mut fields, "include_queued", "must be true or false");
    let dry_run = typed(&mut fields, "dry_run", "must be true or false").unwrap_or(false);
    let problems = fields.into_problems();
    match (problems.is_empty(), selection) {
        (true, Some(selection)) => {
            Ok(Asked { selection, patch, lane, reason, open_max, is_shadow, repeat, include_queued, dry_run })
        }
        _ => Err(problems),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(text: &str) -> Vec<String> {
        let raw: Box<RawValue> = serde_json::from_str(text).expect("JSON");
        let problems = checked(&raw, &["rejudge".to_owned()]).expect_err("refused");
        problems.into_iter().map(|problem| problem.path).collect()
    }

    #[test]
    fn every_problem_of_a_batch_is_listed() {
        let text = r#"{"selection":{"ids":[],"verdict":"fine","state":"lost","from":"today","more":1,"scope":{"club":"x"}},
                       "patch":{"judge":{}},"lane":"none","open_max":0,"dry_run":"yes"}"#;
        let expected = [
            "$.selection.more",
            "$.selection.ids",
            "$.selection.scope.club",
            "$.selection.verdict",
            "$.selection.state",
            "$.selection.from",
            "$.patch",
            "$.lane",
            "$.open_max",
            "$.dry_run",
        ];
        assert_eq!(refused(text), expected);
    }

    #[test]
    fn a_batch_requires_a_condition() {
        assert_eq!(refused(r#"{"selection":{}}"#), ["$.selection"]);
        assert_eq!(refused("{}"), ["$.selection"]);
    }

    #[test]
    fn a_priority_stands_for_a_lane() {
        let lanes = ["contest", "default", "rejudge"].map(str::to_owned);
        for (priority, lane) in ["high", "normal", "low"].iter().zip(&lanes) {
            let text = format!(r#"{{"selection":{{"problem_id":"p"}},"priority":"{priority}"}}"#);
            assert_eq!(checked(&RawValue::from_string(text).unwrap(), &lanes).unwrap().lane, *lane);
        }
        assert_eq!(refused(r#"{"selection":{"problem_id":"p"},"priority":"urgent"}"#), ["$.priority"]);
        assert_eq!(refused(r#"{"selection":{"problem_id":"p"},"priority":"high","lane":"rejudge"}"#), ["$.priority"]);
    }

    #[test]
    fn omitted_fields_have_defaults() {
        let raw: Box<RawValue> = serde_json::from_str(r#"{"selection":{"problem_id":"p"}}"#).expect("JSON");
        let asked = checked(&raw, &["rejudge".to_owned()]).expect("sound");
        assert_eq!((asked.lane.as_str(), asked.open_max, asked.dry_run), ("rejudge", 1_000, false));
        assert!(asked.patch.is_none() && asked.reason.is_none());
    }
}
