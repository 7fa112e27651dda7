//! Pausing lanes, and setting their weight, cap and reserve. All tenants share the lanes.

use judge_relay_store::audit::Expected;
use judge_relay_store::delivery::lanes::{self, LaneChange, LaneReport, WEIGHT_MAX};

use crate::common::command::{Input, Nullable, Validation};
use crate::{OperationError, Outcome, Session, command, done};

command! {
    /// Changes to a lane. Any fields that you leave out stay unchanged.
    #[schema(as = LaneBody)]
    pub struct SetLane {
        /// The lane's share of the dispatches while several lanes have a backlog.
        #[schema(minimum = 1, maximum = 1_000)]
        pub weight: Option<i32>,
        /// The maximum number of this lane's jobs that can be at the judge. If it's null, only the global cap applies.
        #[schema(value_type = Option<i32>, minimum = 1)]
        pub in_flight_cap: Nullable<i32>,
        /// The part of the global cap that's reserved for this lane. It can't exceed the lane's own cap, and the
        /// reserves of all lanes must add up to less than the global cap.
        #[schema(minimum = 0)]
        pub reserve: Option<i32>,
        /// The values that you last read for any of the other fields. If one of them has changed since, the request is
        /// rejected with a 409.
        #[schema(value_type = Option<Object>)]
        pub expected: Option<Expected>,
    }
}

fn validate(command: SetLane, validation: &mut Validation) -> LaneChange {
    let SetLane { weight, in_flight_cap: Nullable(in_flight_cap), reserve, expected } = command;
    validation.range("$.weight", weight, 1, WEIGHT_MAX);
    validation.range("$.in_flight_cap", in_flight_cap.flatten(), 1, i32::MAX);
    validation.range("$.reserve", reserve, 0, i32::MAX);
    let change = LaneChange { weight, in_flight_cap, reserve, ..LaneChange::default() };
    if change == LaneChange::default() {
        validation.report("$", "must have at least one of weight, in_flight_cap, reserve");
    }
    let expected = expected.unwrap_or_default();
    validation.expected(&expected, &["weight", "in_flight_cap", "reserve"]);
    LaneChange { expected, ..change }
}

/// Changes a lane's settings. Returns all lanes as they are now. `configured_cap` is the global cap, if the caller's
/// settings have one.
pub async fn set(
    session: Session<'_>,
    configured_cap: Option<usize>,
    name: &str,
    input: Input<SetLane>,
) -> Outcome<Vec<LaneReport>> {
    let settings = input.validated(validate)?;
    let global_cap = session.store(lanes::global_cap(session.pool, configured_cap)).await?;
    change(session, &[name], LaneChange { global_cap, ..settings }).await
}

/// Pauses or resumes lanes; none of them if a name is unknown. Returns all lanes as they are now.
pub async fn set_paused(session: Session<'_>, names: &[&str], paused: bool) -> Outcome<Vec<LaneReport>> {
    change(session, names, LaneChange::paused(paused)).await
}

/// The names of the lanes, in reading order.
pub async fn names(session: Session<'_>) -> Outcome<Vec<String>> {
    Ok(session.store(lanes::list(session.pool)).await?.into_iter().map(|lane| lane.name).collect())
}

/// Fails unless all these lanes exist.
pub async fn require(session: Session<'_>, chosen: &[&str]) -> Outcome<()> {
    let known = names(session).await?;
    let are_known = chosen.iter().all(|name| known.iter().any(|known| known == name));
    are_known.then_some(()).ok_or(OperationError::NoSuchName("lane", known))
}

async fn change(session: Session<'_>, chosen: &[&str], change: LaneChange) -> Outcome<Vec<LaneReport>> {
    require(session, chosen).await?;
    for name in chosen {
        done(session.store(lanes::change(session.pool, name, change.clone(), session.by)).await?, "lane")?;
    }
    session.store(lanes::report(session.pool)).await
}

#[cfg(test)]
mod tests {
    use serde_json::value::RawValue;

    use super::*;
    use crate::common::command::Command;

    fn read(text: &str) -> Result<LaneChange, Vec<String>> {
        let raw: Box<RawValue> = serde_json::from_str(text).expect("JSON");
        let paths = |problems: Vec<crate::InvalidField>| problems.into_iter().map(|problem| problem.path).collect();
        SetLane::read(&raw).validated(validate).map_err(paths)
    }

    #[test]
    fn null_removes_a_cap_and_omitted_fields_stay() {
        let none = LaneChange { in_flight_cap: Some(None), ..LaneChange::default() };
        assert_eq!(read(r#"{"in_flight_cap":null}"#), Ok(none));
        let some =
            LaneChange { weight: Some(3), in_flight_cap: Some(Some(7)), reserve: Some(0), ..LaneChange::default() };
        assert_eq!(read(r#"{"weight":3,"in_flight_cap":7,"reserve":0}"#), Ok(some));
    }

    #[test]
    fn every_problem_is_listed() {
        let bad = read(r#"{"weight":0,"in_flight_cap":0,"reserve":-1,"paused":true}"#).expect_err("refused");
        assert_eq!(bad, ["$.paused", "$.weight", "$.in_flight_cap", "$.reserve"]);
        assert_eq!(read("{}").expect_err("refused"), ["$"]);
        assert_eq!(read(r#"{"weight":"1"}"#).expect_err("refused"), ["$.weight"]);
    }
}
