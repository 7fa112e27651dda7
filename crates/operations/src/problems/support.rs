//! What the judge can do with a problem.

use chrono::TimeDelta;
use judge_relay_judging::job::Feature;
use judge_relay_judging::problem::Definition;
use judge_relay_protocol::controller::Availability;
use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_protocol::heng::request::of_problem;
use judge_relay_store::delivery::controller::{self, CurrentModel};
use judge_relay_store::problems::languages;

use super::upload::invalid;
use crate::delivery::languages::LanguageNames;
use crate::{Outcome, Session};

/// A problem must leave at least this much of heng's request for the source.
const SOURCE_ROOM_MIN: usize = 16 * 1024;
/// With an older report, no replica is running that could pass a trial to the judge.
const REPORT_AGE_MAX: TimeDelta = TimeDelta::seconds(30);

#[derive(Clone, Debug)]
pub struct Support {
    /// `None` until a replica has reached the judge.
    judge: Option<JudgeKind>,
}

impl Support {
    pub async fn read(session: Session<'_>) -> Outcome<Support> {
        Ok(Support { judge: session.store(controller::judge(session.pool)).await? })
    }

    pub fn is_heng(&self) -> bool {
        self.judge == Some(JudgeKind::Heng)
    }

    pub fn is_judger(&self) -> bool {
        self.judge == Some(JudgeKind::Judger)
    }

    /// Refuses a problem that cannot be judged by its rules. Returns a warning if that is not known yet.
    pub fn check(&self, definition: &Definition) -> Outcome<Option<String>> {
        if self.is_judger() {
            return Ok(None);
        }
        let room = of_problem::source_room(definition);
        if room < SOURCE_ROOM_MIN {
            return Err(invalid(format!(
                "its {} cases leave only {room} bytes of a request for the source; merge cases, or use `judge-relay judger`",
                definition.cases.len()
            )));
        }
        // Points from a checker are named first, because no other convention or scoring would help such a problem.
        let points = Some(Feature::CheckerPoints).filter(|points| points.is_needed_by(definition));
        let Some(feature) = points.or_else(|| Feature::needed_by(definition)) else { return Ok(None) };
        let needed = feature.description();
        if self.judge.is_none() {
            return Ok(Some(format!(
                "no replica has reached the judge yet; this problem needs `judge-relay judger` for {needed}"
            )));
        }
        let alternative = match feature {
            Feature::Icpc => "choose heng's stricter comparison with the option comparison=heng",
            Feature::Testlib => "give either the option checker or the option interactor, with convention=heng",
            Feature::Scores => "drop the points with the option points=none",
            Feature::CheckerPoints => "use a checker that gives no points",
            Feature::Languages => "allow any language with the option languages=all",
            Feature::Graders => "give flat groups with the option points",
            // Without one of these, the problem would give other verdicts.
            Feature::CaseArguments
            | Feature::Cms
            | Feature::IncludedFiles
            | Feature::Managers
            | Feature::NamedFiles
            | Feature::Passes => "leave this problem out",
        };
        Err(invalid(format!(
            "the problem needs {needed}, which heng-controller would ignore; use `judge-relay judger`, or {alternative}"
        )))
    }
}

/// Rejects different time factors for two names of one language. A package alone shows that only for built-in names.
pub async fn check_time_factors(session: Session<'_>, definition: &Definition) -> Outcome<()> {
    let site = session.store(languages::of_site(session.pool)).await?;
    match site.conflicting_factors(definition) {
        Some((one, other)) => {
            Err(invalid(format!("the option time_factors names one language twice, as {one} and {other}; keep one")))
        }
        None => Ok(()),
    }
}

/// A warning for each language of the problem or its time factors that the judge does not offer.
pub async fn unknown_languages(session: Session<'_>, definition: &Definition) -> Outcome<Vec<String>> {
    let names = session.store(LanguageNames::read(session.pool)).await?;
    // Nothing else would reveal a mistyped factor, so it's also checked while the judge doesn't report its languages.
    let known = session.store(LanguageNames::last_known(session.pool)).await?;
    let warning = |name: &String| Some(format!("the option time_factors names {name}, which {}", known.flaw(name)?));
    let unoffered = |name: &String| Some(format!("the problem takes {name}, which {}", names.flaw(name)?));
    // PyPy comes with Python unasked.
    let taken = definition.languages.iter().filter(|name| *name != "pypy" || !definition.takes("python"));
    Ok(definition.time_percent.keys().filter_map(warning).chain(taken.filter_map(unoffered)).collect())
}

/// Whether the judge has a worker. A busy replica may be late with its report, which mustn't let an upload in untried.
pub(super) async fn is_judge_running(session: Session<'_>) -> Outcome<bool> {
    let CurrentModel { model, now } = session.store(controller::read(session.pool)).await?;
    let report = session.store(controller::report(session.pool)).await?.unwrap_or_default();
    let is_only_late = model.state() != Availability::Unreachable && now - report.at < REPORT_AGE_MAX;
    Ok(report.has_judger() && (report.is_fresh(now) || is_only_late))
}

/// A warning if a problem's own programs can't be tried now.
pub(super) async fn obstacle_to_trial(session: Session<'_>) -> Outcome<Option<String>> {
    let can_try = is_judge_running(session).await? && Support::read(session).await?.is_judger();
    let warning = "the problem's own programs were not tried: that needs a running `judge-relay judger`";
    Ok((!can_try).then(|| warning.to_owned()))
}
