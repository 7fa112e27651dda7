//! What the judge can do with a problem.

use judge_relay_judging::job::{Feature, Features};
use judge_relay_judging::problem::Definition;
use judge_relay_protocol::heng::request::of_problem;
use judge_relay_store::delivery::controller;

use super::upload::invalid;
use crate::delivery::languages::LanguageNames;
use crate::{Outcome, Session};

/// A problem must leave at least this much of heng's request for the source.
const SOURCE_ROOM_MIN: usize = 16 * 1024;

#[derive(Clone, Debug)]
pub struct Support {
    /// `None` until a replica has reached the judge.
    judge: Option<Features>,
}

impl Support {
    pub async fn read(session: Session<'_>) -> Outcome<Support> {
        Ok(Support { judge: session.store(controller::features(session.pool)).await? })
    }

    /// A judge that has not answered yet counts as having all features, so that an early upload means the same as a
    /// later one.
    pub fn features(&self) -> Features {
        self.judge.clone().unwrap_or_else(Features::all)
    }

    pub fn has_jobs(&self) -> bool {
        self.judge.is_some() && self.features().has(Feature::Jobs)
    }

    /// Refuses a problem that cannot be judged by its rules. Returns a warning if that is not known yet.
    pub fn check(&self, definition: &Definition) -> Outcome<Option<String>> {
        let room = of_problem::source_room(definition);
        if !self.has_jobs() && room < SOURCE_ROOM_MIN {
            return Err(invalid(format!(
                "its {} cases leave only {room} bytes of a request for the source; merge cases, or use `judge-relay judger`",
                definition.cases.len()
            )));
        }
        let judge = self.judge.clone().unwrap_or_default();
        // Points from a checker are named first, because no other convention or scoring would help such a problem.
        let points =
            Some(Feature::CheckerPoints).filter(|points| points.is_needed_by(definition) && !judge.has(*points));
        let Some(feature) = points.or_else(|| judge.missing_for(definition)) else { return Ok(None) };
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
            | Feature::FurtherFiles
            | Feature::IncludedFiles
            | Feature::Jars
            | Feature::Jobs
            | Feature::Managers
            | Feature::NamedFiles
            | Feature::Passes => "leave this problem out",
        };
        if judge.has(Feature::Jobs) {
            return Err(invalid(format!(
                "the problem needs {needed}, which the running judger lacks; update `judge-relay judger`, or {alternative}"
            )));
        }
        Err(invalid(format!(
            "the problem needs {needed}, which heng-controller would ignore; use `judge-relay judger`, or {alternative}"
        )))
    }
}

/// A warning for each language of the problem or its time factors that the judge does not offer.
pub async fn unknown_languages(session: Session<'_>, definition: &Definition) -> Outcome<Vec<String>> {
    let names = session.store(LanguageNames::read(session.pool)).await?;
    let warning = |name: &String| Some(format!("the option time_factors names {name}, which {}", names.flaw(name)?));
    let unoffered = |name: &String| Some(format!("the problem takes {name}, which {}", names.flaw(name)?));
    // PyPy comes with Python unasked.
    let taken = definition.languages.iter().filter(|name| *name != "pypy" || !definition.takes("python"));
    Ok(definition.time_percent.keys().filter_map(warning).chain(taken.filter_map(unoffered)).collect())
}
