//! One entry of the status.

use serde::Serialize;
use utoipa::ToSchema;

use super::{Harm, StatusText, Subject};
use crate::common::phrase::{Argument, Phrase};

/// A problem that an operator should know about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Problem)]
pub struct Notice {
    /// True if it keeps submissions from getting verdicts; otherwise it is informational.
    pub urgent: bool,
    /// The description.
    pub text: String,
    /// The recommended action.
    pub advice: &'static str,
    /// Names the kind of problem for programs, such as `data_loss`, `lane_paused` or `redis_full`. It is stable.
    pub code: String,
    /// The error of the store; only for the environment's administrator.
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
    pub advice_key: StatusText,
    /// The page with details, below `/dashboard/`.
    #[serde(skip)]
    pub page: Option<String>,
    /// Decides its place in the list.
    #[serde(skip)]
    pub harm: Harm,
    #[serde(skip)]
    pub(super) subject: Subject,
}

impl Notice {
    pub(super) fn new(
        urgent: bool,
        code: &str,
        text: StatusText,
        values: impl IntoIterator<Item = Argument>,
        advice: StatusText,
    ) -> Notice {
        let phrase = Phrase::new(text, values);
        Notice {
            urgent,
            text: phrase.to_string(),
            advice: advice.english(),
            code: code.to_owned(),
            detail: None,
            phrase,
            cause: None,
            advice_key: advice,
            page: None,
            harm: Harm::of(text, urgent),
            subject: Subject::Service,
        }
    }

    /// A problem that is not urgent.
    pub(super) fn note(
        code: &str,
        text: StatusText,
        values: impl IntoIterator<Item = Argument>,
        advice: StatusText,
    ) -> Notice {
        Notice::new(false, code, text, values, advice)
    }

    pub(super) fn urgent(
        code: &str,
        text: StatusText,
        values: impl IntoIterator<Item = Argument>,
        advice: StatusText,
    ) -> Notice {
        Notice::new(true, code, text, values, advice)
    }

    pub(super) fn about(self, subject: Subject) -> Notice {
        Notice { subject, ..self }
    }

    pub(super) fn on(self, page: &str) -> Notice {
        Notice { page: Some(page.to_owned()), ..self }
    }
}
