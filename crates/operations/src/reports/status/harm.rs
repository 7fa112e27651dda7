//! How much a problem harms contestants, which decides its place in the list.

use super::{Notice, StatusText as T};

/// Whose verdicts are missing or late, worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Harm {
    /// Nothing is judged, or submissions are refused or lost.
    Everyone,
    /// Nothing is judged in a lane of live submissions.
    Lane,
    /// New submissions keep being affected.
    Many,
    /// Some submissions wait for an operator, or a little capacity is missing.
    Few,
    /// No contestant notices it yet.
    Nobody,
}

impl Harm {
    /// The usual harm of a problem with this text.
    pub(super) const fn of(text: T, is_urgent: bool) -> Harm {
        match text {
            T::SubmissionsAreRefused
            | T::DispatchWaits
            | T::DataWasLost
            | T::SeveralPrimaries
            | T::MayBeCopy
            | T::NobodyRuns
            | T::MigrationStopsService
            | T::ControllerIsUnreachable
            | T::ControllerRejects
            | T::ControllerIsSilent
            | T::JudgeFails
            | T::JudgerIsFrozen
            | T::CallbacksAreBlocked
            | T::NoJudger
            | T::NoSandbox
            | T::NothingStarts => Harm::Everyone,
            T::LaneIsPaused | T::BacklogIsStuck => Harm::Lane,
            T::BacklogIsOld | T::ReadsAreRefused => Harm::Many,
            T::DeadLettersWait
            | T::QuarantineWaits
            | T::LanguageIsUnknown
            | T::WebhookHasParked
            | T::WebhookIsPaused
            | T::JudgersAreLost
            | T::SandboxesAreLost
            | T::SandboxFails
            | T::LanguageFails
            | T::LanguageIsBusy
            | T::SystemErrors
            | T::UpdatesAreMissing
            | T::RejudgesWereCancelled
            | T::ComparisonWaits
            | T::ComparisonIsUnfinished => Harm::Few,
            _ if is_urgent => Harm::Many,
            _ => Harm::Nobody,
        }
    }
}

/// Sorts problems by their harm. With equal harm, urgent ones come first.
pub(super) fn ranked(mut problems: Vec<Notice>) -> Vec<Notice> {
    problems.sort_by_key(|problem| (problem.harm, !problem.urgent));
    problems
}
