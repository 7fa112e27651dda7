//! What a caller sends to make a batch of rejudges, checked completely. It stores nothing.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;

use super::super::error::InvalidField;
use super::super::fields::Fields;
use super::selection_body::{SelectionBody, selection_of};
use super::submissions::{lane_of, patch_of};
use super::typed;
use crate::protocol::heng::request::Patch;
use crate::store::rejudge::Priority;
use crate::store::selection::Selection;

/// Open generations of a batch unless another number is given.
const OPEN_DEFAULT: i32 = 1_000;
/// The largest number that can be given.
const OPEN_MAX: i32 = 100_000;

/// A batch to be made, for the documentation.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = RejudgeBatchBody)]
pub struct BatchBody {
    /// Which submissions: all conditions that are given must hold, and at least one must be given.
    pub selection: SelectionBody,
    /// Members of every request to be replaced, as for a single rejudge. A request that it does not fit fails alone.
    #[schema(value_type = Option<crate::http::openapi::RequestPatch>)]
    pub patch: Option<Box<RawValue>>,
    /// How urgent it is; `low` if neither this nor `lane` is given. Submissions that still wait for their first verdict are never moved back.
    pub priority: Option<Priority>,
    /// The lane to wait in, instead of a priority.
    pub lane: Option<String>,
    /// Why, for people.
    pub reason: Option<String>,
    /// At most this many of its generations are open at once; 1000 if it is not given.
    #[schema(minimum = 1, maximum = 100_000)]
    pub open_max: Option<i32>,
    /// Judge again without touching what stands; then look at the differences, and apply or cancel the batch.
    pub shadow: Option<bool>,
    /// With a `verdict` filter: also rejudge unfinished submissions that match the other conditions, so that none is judged with the old
    /// tests. True by default if there is a `patch`.
    pub include_queued: Option<bool>,
    /// Only say how many and which would be rejudged.
    pub dry_run: Option<bool>,
}

/// What was asked for.
#[derive(Debug)]
pub(super) struct Asked {
    pub selection: Selection,
    pub patch: Option<Patch>,
    pub lane: String,
    pub reason: Option<String>,
    pub open_max: i32,
    pub is_shadow: bool,
    pub include_queued: Option<bool>,
    pub dry_run: bool,
}

/// Reads the body; lists everything that is wrong with it.
pub(super) fn checked(raw: &RawValue, lanes: &[String]) -> Result<Asked, Vec<InvalidField>> {
    let known = ["selection", "patch", "priority", "lane", "reason", "open_max", "shadow", "include_queued", "dry_run"];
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
    let include_queued = typed(&mut fields, "include_queued", "must be true or false");
    let dry_run = typed(&mut fields, "dry_run", "must be true or false").unwrap_or(false);
    let problems = fields.into_problems();
    match (problems.is_empty(), selection) {
        (true, Some(selection)) => {
            Ok(Asked { selection, patch, lane, reason, open_max, is_shadow, include_queued, dry_run })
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
    fn a_batch_over_everything_must_be_asked_for_in_some_words() {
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
    fn what_is_not_said_has_its_default() {
        let raw: Box<RawValue> = serde_json::from_str(r#"{"selection":{"problem_id":"p"}}"#).expect("JSON");
        let asked = checked(&raw, &["rejudge".to_owned()]).expect("sound");
        assert_eq!((asked.lane.as_str(), asked.open_max, asked.dry_run), ("rejudge", 1_000, false));
        assert!(asked.patch.is_none() && asked.reason.is_none());
    }
}
