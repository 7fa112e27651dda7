//! One entry of the status.

use serde::Serialize;
use utoipa::ToSchema;

use super::code::Rule;
use super::{Harm, NoticeCode, StatusText, Subject};
use crate::common::phrase::{Argument, Phrase, Text};
use crate::common::shell;
use crate::delivery::database_disk;

/// A notice about something that an operator should know.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Problem)]
pub struct Notice {
    /// True if verdicts, events or data are at risk, which means that an operator should act now.
    pub urgent: bool,
    /// The description.
    pub text: String,
    /// The recommended action.
    pub advice: String,
    /// Identifies the kind of notice, such as `data_loss`, `lane_paused` or `redis_full`. The value is stable, so your
    /// code can rely on it.
    #[schema(value_type = String)]
    pub code: NoticeCode,
    /// The error message from the store. Only the environment's administrator can see this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
    /// The source of `text`, for other languages.
    #[serde(skip)]
    pub phrase: Phrase,
    /// What its reader may know of the cause.
    #[serde(skip)]
    pub cause: Option<Phrase>,
    /// The source of `advice`.
    #[serde(skip)]
    pub advice_phrase: Phrase,
    /// The page with details, below `/dashboard/`.
    #[serde(skip)]
    pub page: Option<String>,
    /// The tenant of that page, if it is not the reader's.
    #[serde(skip)]
    pub other_tenant: Option<String>,
    /// Decides its place in the list.
    #[serde(skip)]
    pub harm: Harm,
    #[serde(skip)]
    pub(super) explains_stall: bool,
    #[serde(skip)]
    pub(super) subject: Subject,
    #[serde(skip)]
    pub(super) stands_for: &'static [NoticeCode],
}

impl Notice {
    /// Whether it may be the reason why a submission of the reader isn't being judged.
    pub fn delays_judging(&self) -> bool {
        let is_backlog = self.code == NoticeCode::BacklogOld && self.harm != Harm::Nobody;
        let is_about_events = self.phrase.text == Text::from(StatusText::EventsStall);
        self.other_tenant.is_none() && (self.explains_stall || is_backlog && !is_about_events)
    }

    /// The sentence that follows the advice if a token isn't enough to run its commands.
    pub fn who_runs(&self) -> Option<Phrase> {
        who_runs(&self.advice_phrase)
    }

    /// The list to show when only the `current` notices could be read, which would claim too much by themselves.
    pub fn completed(mut current: Vec<Notice>, last_known: Option<Vec<Notice>>) -> Vec<Notice> {
        let mut others = last_known.unwrap_or_else(|| vec![Notice::new(NoticeCode::StatusUnknown, [])]);
        others.retain(|other| current.iter().all(|notice| notice.code != other.code));
        current.extend(others);
        ranked(current)
    }

    /// The notice with the text and the advice that are [declared](NoticeCode::english) for its code.
    pub(super) fn new(code: NoticeCode, values: impl IntoIterator<Item = Argument>) -> Notice {
        let phrase = Phrase::new(code, values);
        let advice = Phrase::new(for_this_installation(Text::Advice(code)), []);
        let Rule { is_urgent, harm, explains_stall, stands_for } = code.rule(false);
        Notice {
            urgent: is_urgent,
            text: phrase.to_string(),
            advice: in_english(&advice),
            code,
            detail: None,
            phrase,
            cause: None,
            advice_phrase: advice,
            page: None,
            other_tenant: None,
            harm,
            explains_stall,
            subject: Subject::Service,
            stands_for,
        }
    }

    /// Chooses between the two [rules](NoticeCode::rule) of a code that has a mild and a severe case.
    pub(super) fn severe_if(self, is_severe: bool) -> Notice {
        let Rule { is_urgent, harm, explains_stall, stands_for } = self.code.rule(is_severe);
        Notice { urgent: is_urgent, harm, explains_stall, stands_for, ..self }
    }

    /// Words a special case of its code, with the same values.
    pub(super) fn saying(self, text: StatusText) -> Notice {
        let phrase = Phrase::new(text, self.phrase.values);
        Notice { text: phrase.to_string(), phrase, ..self }
    }

    /// Makes its text the first value of another, and `value` the second.
    pub(super) fn within(self, text: StatusText, value: Argument) -> Notice {
        let phrase = Phrase::new(text, [Argument::Phrase(self.phrase), value]);
        Notice { text: phrase.to_string(), phrase, ..self }
    }

    pub(super) fn advising(self, advice: StatusText) -> Notice {
        let advice = Phrase::new(for_this_installation(advice.into()), []);
        Notice { advice: in_english(&advice), advice_phrase: advice, ..self }
    }

    /// Puts commands where its advice has `{}`.
    pub(super) fn with_commands(self, commands: impl IntoIterator<Item = String>) -> Notice {
        let advice = Phrase::new(self.advice_phrase.text, commands.into_iter().map(Argument::Command));
        Notice { advice: in_english(&advice), advice_phrase: advice, ..self }
    }

    /// Under `up`, advice about PostgreSQL's disk names the folder. Only administrators see its path.
    pub(super) fn about_disk(self, shows_path: bool) -> Notice {
        let Some(path) = database_disk::path_under_up() else { return self };
        let folder =
            if shows_path { Argument::verbatim(path.display()) } else { Argument::text(StatusText::DataFolder) };
        let advice = Phrase::new(StatusText::OwnDiskAdvice, [folder]);
        Notice { advice: in_english(&advice), advice_phrase: advice, ..self }
    }

    pub(super) fn about(self, subject: Subject) -> Notice {
        Notice { subject, ..self }
    }

    pub(super) fn on(self, page: &str) -> Notice {
        Notice { page: Some(page.to_owned()), ..self }
    }
}

fn in_english(advice: &Phrase) -> String {
    who_runs(advice).map_or_else(|| advice.to_string(), |who| format!("{advice} {who}"))
}

/// `up` is only named as a process. With a token, `status` would show no more than the notice that advises it.
fn who_runs(advice: &Phrase) -> Option<Phrase> {
    let text = advice.to_string();
    let mut commands = text.split('`').filter_map(|quoted| quoted.strip_prefix("judge-relay "));
    let needs_database = commands.any(|words| words == "status" || words != "up" && shell::needs_database(words));
    needs_database.then(|| Phrase::new(StatusText::NeedsDatabase, []))
}

/// Advice about the address of a part, or the network to it, does not apply if `up` runs that part.
fn for_this_installation(advice: Text) -> Text {
    use NoticeCode::*;
    let variable = match advice {
        Text::Advice(PostgresUnreachable) => "DATABASE_URL",
        Text::Advice(RedisUnreachable | RedisReadOnly) => "REDIS_URL",
        Text::Advice(ControllerUnreachable | JudgerFrozen | ControllerSilent | NothingStarts | DifferentJudgers)
        | Text::StatusText(StatusText::SilentAdvice | StatusText::JobsLinkAdvice) => "HENG_BASE_URL",
        _ => return advice,
    };
    if judge_relay_config::up::has_set(variable) { StatusText::OwnPartAdvice.into() } else { advice }
}

/// Sorts notices by their harm. With equal harm, urgent ones come first.
pub(super) fn ranked(mut notices: Vec<Notice>) -> Vec<Notice> {
    notices.sort_by_key(|notice| (notice.harm, !notice.urgent));
    notices
}
