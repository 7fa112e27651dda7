//! Derives a time limit from the accepted solutions.

use judge_relay_judging::problem::{Definition, Label, Limits, SkippedSolution, TIME_MS, TimeRule};
use judge_relay_judging::site_languages::SiteLanguages;
use judge_relay_protocol::Verdict;
use judge_relay_store::problems::Version;

use super::plan::{Plan, Stage};
use super::trials::Ending;

/// The rule by which to derive a limit. Pairs don't have one.
pub fn rule(version: &Version, is_requested: bool) -> Option<TimeRule> {
    let details = &version.details;
    details.time_rule.or(is_requested.then_some(TimeRule::LEGACY)).filter(|_| details.is_time_limit_guessed)
}

pub fn applied(definition: &Definition, time_ms: u32) -> Definition {
    Definition { limits: Limits { time_ms, ..definition.limits }, ..definition.clone() }
}

/// The limit, or why there is none. `None` if none is wanted, or while accepted solutions are judged.
pub fn derived(plan: &Plan, definition: &Definition) -> Option<Result<u32, String>> {
    let accepted: Vec<&Ending> =
        plan.in_stage(Stage::Measure).map(|entry| entry.ending.as_ref()).collect::<Option<_>>()?;
    Some(derive(definition, &plan.site, plan.time_rule?, &accepted))
}

/// A solution's time counts divided by the factor of its language.
fn derive(definition: &Definition, site: &SiteLanguages, rule: TimeRule, accepted: &[&Ending]) -> Result<u32, String> {
    if definition.skipped_solutions.iter().any(|skipped| skipped.path == SkippedSolution::TIME_LIMIT_KEY) {
        return Err("we can't follow use_for_time_limit in submissions.yaml; state the limit".to_owned());
    }
    let mut models = definition.solutions.iter().filter(|solution| solution.label == Label::Accepted).peekable();
    if models.peek().is_some() && models.all(|model| !model.bounds_time_limit()) {
        return Err("submissions.yaml doesn't let any accepted solution count; state the limit".to_owned());
    }
    let mut trials = accepted.iter().map(|ending| &ending.trial);
    if let Some(open) = trials.find(|trial| matches!(trial.verdict, None | Some(Verdict::TimeLimitExceeded))) {
        return Err(format!("{} did not finish", open.path));
    }
    let base_ms = |Ending { trial, .. }: &Ending| {
        let percent = site.time_percent(definition, &trial.language).max(1);
        u32::try_from(trial.time_ms.unwrap_or(0)).unwrap_or(u32::MAX).saturating_mul(100).div_ceil(percent)
    };
    let passed = accepted.iter().copied().filter(|ending| ending.has_passed_all_cases);
    let slowest = passed.map(base_ms).max().ok_or("no accepted solution passed")?;
    let time_ms = rule.limit_ms(slowest);
    let longest = time_ms * u64::from(definition.time_percent.values().copied().fold(100, u32::max)) / 100;
    match u32::try_from(time_ms) {
        Ok(time_ms) if longest <= u64::from(*TIME_MS.end()) => Ok(time_ms),
        _ => Err(format!("it would be {longest} ms, and may be {}; state one, or verify with PyPy", TIME_MS.end())),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn exempt_solutions_are_not_said_to_have_failed() {
        let hash = "0".repeat(64);
        let definition = json!({
            "limits": {"time_ms": 1000, "memory_mib": 64, "output_mib": 8}, "time_percent": {}, "policy": "all",
            "cases": ["1"], "data": hash, "judging": "heng_comparison", "skipped_solutions": [],
            "solutions": [{
                "path": "accepted/a.c", "label": "accepted",
                "program": {"language": "c", "options": {}, "source": hash},
                "expectation": {"permitted": ["accepted"], "required": [], "score": null, "is_untimed": true},
            }],
        });
        let definition: Definition = serde_json::from_value(definition).unwrap();
        let reason = derive(&definition, &SiteLanguages::default(), TimeRule::LEGACY, &[]).unwrap_err();
        assert!(reason.starts_with("submissions.yaml"), "{reason}");
    }
}
