//! Languages and labels. The tables are in `translations`; a label that lacks a language does not compile.

pub(super) use judge_relay_operations::common::phrase::fill;

/// A text of the pages, in every language.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Label {
    english: &'static str,
    chinese: &'static str,
}

impl Label {
    /// Labels are constants, so the compiler runs these checks.
    pub(super) const fn new(english: &'static str, chinese: &'static str) -> Label {
        assert!(placeholders(english) == placeholders(chinese), "the languages have different placeholders");
        assert!(!chinese.is_ascii(), "the Chinese text is not translated");
        Label { english, chinese }
    }

    /// The text in a language.
    pub(super) const fn text(self, language: Language) -> &'static str {
        match language {
            Language::English => self.english,
            Language::Chinese => self.chinese,
        }
    }
}

const fn placeholders(text: &str) -> usize {
    let (mut bytes, mut count) = (text.as_bytes(), 0);
    while let [_, rest @ ..] = bytes {
        count += matches!(bytes, [b'{', b'}', ..]) as usize;
        bytes = rest;
    }
    count
}

/// A language of the labels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Language {
    English,
    Chinese,
}

impl Language {
    /// All of them.
    pub(super) const ALL: [Language; 2] = [Language::English, Language::Chinese];

    /// The language tag.
    pub(super) const fn word(self) -> &'static str {
        match self {
            Language::English => "en",
            Language::Chinese => "zh",
        }
    }

    /// The language's native name.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Language::English => "English",
            Language::Chinese => "中文",
        }
    }

    /// Parses a language tag.
    pub(super) fn of(word: &str) -> Option<Language> {
        Language::ALL.into_iter().find(|language| language.word() == word)
    }
}

/// The label for a value of the database or the API: states, verdicts, stages.
pub(super) fn state_label(word: &str) -> Option<Label> {
    let label = match word {
        "pending" => Label::Pending,
        "judging" => Label::Judging,
        "judged" => Label::Judged,
        "parked" => Label::Parked,
        "cancelled" => Label::Cancelled,
        "excluded" => Label::Excluded,
        "active" => Label::EndpointActive,
        "disabled" => Label::EndpointDisabled,
        "delivered" => Label::Delivered,
        "accepted" => Label::Accepted,
        "wrong_answer" => Label::WrongAnswer,
        "presentation_error" => Label::PresentationError,
        "time_limit_exceeded" => Label::TimeLimitExceeded,
        "memory_limit_exceeded" => Label::MemoryLimitExceeded,
        "output_limit_exceeded" => Label::OutputLimitExceeded,
        "runtime_error" => Label::RuntimeError,
        "compile_error" => Label::CompileError,
        "compile_time_limit_exceeded" => Label::CompileTimeLimitExceeded,
        "compile_memory_limit_exceeded" => Label::CompileMemoryLimitExceeded,
        "compile_file_limit_exceeded" => Label::CompileFileLimitExceeded,
        "system_error" => Label::SystemError,
        "partially_accepted" => Label::CutoverPartiallyAccepted,
        "applied" => Label::Applied,
        "duplicate" => Label::Repeated,
        "conflicting" => Label::Conflicting,
        "stale" => Label::Outdated,
        "future" | "unknown" => Label::OfNobody,
        "due" => Label::Due,
        "leased" => Label::Leased,
        "later" => Label::Later,
        "held" => Label::HeldForTheJudge,
        "superseded" => Label::NotNeeded,
        "sending" => Label::BeingSent,
        "waiting_in_outbox" => Label::WaitingInPostgresql,
        "waiting_for_retry" => Label::WaitingForRetry,
        "being_published" => Label::BeingPublished,
        "quarantined" => Label::Quarantine,
        "in_stream" => Label::InTheStreams,
        "being_sent" => Label::BeingSent,
        "at_controller" => Label::AtTheController,
        "answer_ambiguous" | "ambiguous" => Label::Ambiguous,
        "unheld" => Label::Unheld,
        "running" => Label::Running,
        "paused" => Label::Paused,
        "done" | "finished" => Label::Finished,
        "compared" => Label::Compared,
        "applying" => Label::BeingApplied,
        "starting" => Label::Starting,
        "backing_off" => Label::BackingOff,
        "failing" => Label::Fails,
        "draining" => Label::Draining,
        "stopped" => Label::Stopped,
        "open" => Label::Open,
        "resolved" => Label::Resolved,
        "all" => Label::All,
        _ => return None,
    };
    Some(label)
}

/// The labels that the script uses, as JSON.
pub(super) fn script_labels(language: Language) -> String {
    let words = [
        ("live", Label::Live),
        ("waiting", Label::NotLive),
        ("back", Label::GoBack),
        ("keep", Label::KeepIt),
        ("question", Label::Question),
        ("reason", Label::Reason),
        ("queued", Label::StillQueued),
        ("includeQueued", Label::IncludeQueued),
        ("outdated", Label::PageIsOutdated),
        ("close", Label::Close),
        ("matching", Label::Matching),
        ("about", Label::About),
        ("newest", Label::TheNewest),
        ("changes", Label::WillChange),
        ("scoreChanges", Label::ScoresWillChange),
        ("unchanged", Label::SameVerdictApplied),
        ("left", Label::Left),
        ("once", Label::ShownOnce),
        ("done", Label::Done),
        ("partlyDone", Label::OnlySomeWereChanged),
        ("nothingChanged", Label::NoneWasChanged),
        ("changedCount", Label::ChangedCount),
        ("changedMeanwhile", Label::OthersNoLongerMatch),
        ("failed", Label::NothingWasDone),
        ("unreachable", Label::Unreachable),
        ("choose", Label::ChooseFirst),
        ("palette", Label::PaletteTitle),
        ("paletteSubmissions", Label::PaletteSubmissions),
        ("paletteAudit", Label::PaletteAudit),
        ("paletteKeys", Label::PaletteKeys),
        ("actions", Label::Actions),
        ("search", Label::Search),
        ("browserZone", Label::UseBrowserZone),
        ("copy", Label::CopyText),
        ("copied", Label::CopiedText),
        ("copyFailed", Label::CopyFailed),
        ("loadedAt", Label::LoadedAt),
        ("polling", Label::Polling),
        ("lost", Label::ConnectionLost),
        ("sessionEnded", Label::SessionEnded),
        ("sessionEndedHelp", Label::SessionEndedHelp),
        ("signedIn", Label::SignedInAgain),
        ("signIn", Label::SignIn),
        ("token", Label::Token),
        ("field", Label::FieldNamed),
        ("fillInOne", Label::FillInOne),
    ];
    let words = words.map(|(name, label)| (name.to_owned(), label.text(language).into()));
    serde_json::Value::Object(words.into_iter().collect()).to_string()
}
