//! Tries an upload before it becomes the current version. Until then it's a candidate, which no submission can use.

use std::time::Duration;

use judge_relay_judging::problem::Label;
use judge_relay_store::problems::trials::{self, Room};
use judge_relay_store::problems::upload::{Addition, NewVersion};
use judge_relay_store::problems::verifications::NewVerification;
use judge_relay_store::problems::{Version, candidates};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::plan::{Plan, Requester};
use super::report::Verification;
use super::{DEFAULT_TIMEOUT_SECONDS, StartVerification, Trial};
use crate::common::retry::until;
use crate::problems::support::is_judge_running;
use crate::problems::upload::{invalid, overtaken};
use crate::{OperationError, Outcome, Session};

/// The usual wait for a trial without solutions. Many proxies end a silent request after a minute.
const TRIAL_SECONDS: u16 = 45;
/// The same with solutions. Our clients give up after ten minutes.
const VERIFY_SECONDS: u16 = 540;
/// A long wait polls less often, so that many of them don't burden PostgreSQL.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// The most solutions that a rejection describes.
const DIFFERING_MAX: usize = 5;
const NOTHING_TO_VERIFY: &str = "the option verify needs a model solution that can be judged; add one to \
                                 submissions/accepted/, or upload without that option";
const GUESSED_LIMIT: &str = "The time limit is only a guess. To set it, use the option time_limit_ms.";
const SKIP: &str = "To upload it anyway, use the option skip_trial.";

/// What must pass before an upload becomes current.
#[derive(Clone, Copy, Debug, Default)]
pub struct Demands {
    /// Its solutions must agree with their folders.
    pub verifies: bool,
    /// Its own programs aren't tried.
    pub skips_trial: bool,
    pub timeout_seconds: Option<u16>,
}

impl Demands {
    /// A verification doesn't last any longer.
    pub const TIMEOUT_SECONDS_MAX: u16 = DEFAULT_TIMEOUT_SECONDS as u16;

    pub fn timeout(self) -> Duration {
        let usual = if self.verifies { VERIFY_SECONDS } else { TRIAL_SECONDS };
        Duration::from_secs(self.timeout_seconds.unwrap_or(usual).into())
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Decision {
    Promote,
    Reject(String),
    /// The verification ended without finding anything out.
    GiveUp(String),
    /// The candidate stays, so that the next upload can resume its trial.
    Postpone,
}

/// What matters if a trial hasn't finished.
#[derive(Clone, Copy, Default)]
struct Situation {
    /// The problem doesn't exist yet, so there's no better version to keep.
    is_first: bool,
    /// An upload works without a judge. One that only restarts has had until the deadline to return.
    lacks_judge: bool,
}

/// Whether the newest verification judged what an upload's would: all solutions, with the version's limit, in CPython.
pub async fn was_verified_as_it_is(session: Session<'_>, version: &Version) -> Outcome<bool> {
    let Some(newest) = super::newest(session, version.id, false).await? else { return Ok(false) };
    Ok(has_model(&newest)
        && newest.skipped == version.definition.skipped_solutions
        && !newest.derives_time_limit
        && newest.solutions.iter().all(|trial| trial.language != "pypy"))
}

fn has_model(Verification { solutions, waiting, .. }: &Verification) -> bool {
    let mut labels = solutions.iter().map(|trial| trial.expected).chain(waiting.iter().map(|one| one.expected));
    labels.any(|label| matches!(label, Label::Accepted | Label::PartiallyAccepted))
}

/// Stores the candidate, and starts or resumes its verification. `version` has the number that it would get.
pub async fn enter(session: Session<'_>, version: Version, demands: Demands) -> Outcome<Uuid> {
    let id = session.store(trials::add_variant(session.pool, &version, &version.definition, session.by)).await?;
    let version = Version { id, ..version };
    let is_checker_only = !demands.verifies;
    // The few short jobs of a trial mustn't wait behind a rejudge, or for its lane to be resumed.
    let lane = if is_checker_only { "default" } else { super::usual_lane(session).await? };
    let command = StartVerification { checker_only: Some(is_checker_only), ..StartVerification::default() };
    let requester = Requester::Upload { skips_trial: demands.skips_trial };
    let plan = Plan::make(session, &version, lane, &command, requester).await?;
    let new = NewVerification {
        version: &version,
        is_checker_only,
        plan: serde_json::json!(plan),
        timeout_seconds: DEFAULT_TIMEOUT_SECONDS,
        by: session.by,
    };
    session.store(candidates::enter(session.pool, new)).await
}

/// Returns the verification as soon as it has decided, or when it isn't worth waiting any longer.
pub async fn wait(session: Session<'_>, id: Uuid, demands: Demands) -> Outcome<Verification> {
    let began = Instant::now();
    let poll = async || {
        sleep((began.elapsed() / 50).min(PAUSE_MAX)).await;
        super::advance(session, id).await?;
        let (verification, room) = super::read_with_room(session, id).await?;
        let is_late = began.elapsed() >= demands.timeout();
        let is_over = is_late || matches!(room, Some(Room::LanePaused));
        Ok((is_over || decide(&verification, Situation::default()) != Decision::Postpone).then_some(verification))
    };
    match until(poll, async || ()).await {
        Err(OperationError::NotFound(_)) => Err(overtaken()),
        ended => ended,
    }
}

/// Promotes or discards the candidate, or leaves it for the next upload. Also returns the warnings for its uploader.
pub async fn conclude(
    session: Session<'_>,
    verification: Verification,
    new: NewVersion<'_>,
    is_first: bool,
) -> Outcome<(Addition, Vec<String>)> {
    let situation = Situation { is_first, lacks_judge: !is_judge_running(session).await? };
    let error = match decide(&verification, situation) {
        Decision::Postpone => {
            let reasons = verification.reason_for_wait.iter().flat_map(|reason| [" (", reason.as_str(), ")"]);
            return Err(OperationError::TrialUnfinished(
                format!(
                    "the trial of this upload hasn't finished{}, so the problem is unchanged; repeat the upload to resume it",
                    String::from_iter(reasons)
                ),
                verification.id,
            ));
        }
        Decision::Promote => {
            let addition = session.store(candidates::promote(session.pool, verification.id, new)).await?;
            return Ok((addition, warnings(verification)));
        }
        Decision::Reject(why) => invalid(why),
        Decision::GiveUp(why) => OperationError::NotNow(why),
    };
    session.store(candidates::discard(session.pool, verification.id, new)).await?;
    Err(error)
}

fn decide(verification: &Verification, Situation { is_first, lacks_judge }: Situation) -> Decision {
    let Verification { checker_only, finished, passed, faults, failure, .. } = verification;
    let rejection = |lines: Vec<String>| {
        let outcome = if is_first { "The problem wasn't created." } else { "The current version stays in use." };
        let advice = if faults.is_empty() { outcome.to_owned() } else { format!("{outcome} {SKIP}") };
        Decision::Reject(format!("{}\n{advice}", lines.join("\n")))
    };
    if !faults.is_empty() {
        rejection(faults.clone())
    } else if let Some(why) = failure.as_ref().filter(|_| !passed) {
        Decision::GiveUp(ended_early(why))
    } else if *checker_only {
        if *finished || is_first || lacks_judge { Decision::Promote } else { Decision::Postpone }
    } else if !has_model(verification) {
        rejection([NOTHING_TO_VERIFY.to_owned()].into_iter().chain(skipped(verification)).collect())
    } else if !finished {
        Decision::Postpone
    } else if *passed {
        Decision::Promote
    } else {
        rejection(failed_verification(verification))
    }
}

/// Why an upload fails whose verification has this failure.
pub fn ended_early(failure: &str) -> String {
    format!("the trial of this upload ended early, because {failure}; upload it again")
}

fn failed_verification(verification: &Verification) -> Vec<String> {
    let Verification { solutions, warnings, is_time_limit_guessed, .. } = verification;
    let differing = Vec::from_iter(solutions.iter().filter(|trial| !trial.agrees));
    let mut lines = vec![format!(
        "the verification fails, and {} of {} solutions agree with their folders; correct the problem or its solutions",
        solutions.len() - differing.len(),
        solutions.len()
    )];
    lines.extend(differing.into_iter().take(DIFFERING_MAX).map(describe));
    lines.extend(warnings.iter().cloned());
    lines.extend(is_time_limit_guessed.then(|| GUESSED_LIMIT.to_owned()));
    lines
}

fn describe(trial: &Trial) -> String {
    let mut text = format!("{} gets {}", trial.path, trial.verdict.map_or("no verdict", |verdict| verdict.as_str()));
    text.extend(trial.failing_case.as_ref().map(|case| format!(" in case {case}")));
    let details = trial.message.iter().chain(&trial.error_output);
    text.extend(details.flat_map(|detail| detail.lines()).map(|line| format!("\n    {line}")));
    text
}

fn skipped(verification: &Verification) -> impl Iterator<Item = String> {
    verification
        .skipped
        .iter()
        .filter(|solution| !solution.is_note())
        .map(|solution| format!("the solution {} was skipped: {}", solution.path, solution.reason))
}

fn warnings(verification: Verification) -> Vec<String> {
    let mut warnings = Vec::from_iter(skipped(&verification));
    if !verification.finished {
        let late = "the problem's own programs were not tried in time. Their trial continues, and the problem's page \
                    will show the result";
        warnings.push(late.to_owned());
    }
    warnings.extend(verification.warnings);
    warnings
}

#[cfg(test)]
mod tests {
    use judge_relay_judging::problem::SkippedSolution;

    use super::*;
    use crate::problems::verify::WaitingSolution;

    const USUAL: Situation = Situation { is_first: false, lacks_judge: false };
    const FIRST: Situation = Situation { is_first: true, ..USUAL };
    const WITHOUT_JUDGE: Situation = Situation { lacks_judge: true, ..USUAL };

    #[test]
    fn an_unfinished_trial_only_goes_live_if_waiting_is_pointless() {
        let trial = Verification { checker_only: true, ..Verification::default() };
        assert_eq!(decide(&trial, FIRST), Decision::Promote);
        assert_eq!(decide(&trial, WITHOUT_JUDGE), Decision::Promote);
        assert_eq!(decide(&trial, USUAL), Decision::Postpone);

        let solution = WaitingSolution { path: "a.c".to_owned(), language: "c".to_owned(), expected: Label::Accepted };
        let verification = Verification { waiting: vec![solution], ..Verification::default() };
        assert_eq!(decide(&verification, FIRST), Decision::Postpone);
        assert_eq!(decide(&verification, WITHOUT_JUDGE), Decision::Postpone);
    }

    #[test]
    fn wrong_solutions_alone_verify_nothing() {
        let wrong = WaitingSolution { path: "a.c".to_owned(), language: "c".to_owned(), expected: Label::WrongAnswer };
        let verification = Verification { waiting: vec![wrong], ..Verification::default() };
        assert!(matches!(decide(&verification, USUAL), Decision::Reject(why) if why.starts_with(NOTHING_TO_VERIFY)));
    }

    #[test]
    fn notes_about_expectations_are_not_called_solutions() {
        let paths = [SkippedSolution::EXPECTATIONS_FILE, SkippedSolution::TIME_LIMIT_KEY, "accepted/a.c"];
        let entries = paths.map(|path| SkippedSolution { path: path.to_owned(), reason: "why".to_owned() });
        let verification = Verification { skipped: entries.into(), ..Verification::default() };
        assert_eq!(Vec::from_iter(skipped(&verification)), ["the solution accepted/a.c was skipped: why"]);
    }

    #[test]
    fn a_fault_rejects_even_a_late_first_upload() {
        let trial = Verification { checker_only: true, faults: vec!["a typo".to_owned()], ..Verification::default() };
        assert!(matches!(decide(&trial, FIRST), Decision::Reject(why) if why.starts_with("a typo\n")));
    }
}
