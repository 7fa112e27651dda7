//! Why a judge refuses a job with 400. Our judger sends a code, so only other judges' messages are searched.

use crate::named_enum;

/// The header with the [`RefusalCode`].
pub const REFUSAL_HEADER: &str = "x-judger-refusal";
/// A replica of 0.6.0 knows no codes. It needs these words in the refusal of a language that the judger does not know.
pub const UNKNOWN_LANGUAGE: &str = "is unknown to the judger";
/// It needs these if the language is [unused](crate::judger_status::KnownLanguage::is_unused).
pub const UNUSED_LANGUAGE: &str = "is not installed in any sandbox";

named_enum! {
    pub enum RefusalCode {
        /// The judger does not know the language, or it is optional and not installed.
        LanguageNotOffered = "language_not_offered",
        /// Only the callback URLs are invalid, so the service is at fault.
        CallbackUrls = "callback_urls",
        /// Any other reason, or a code that only a newer version knows.
        Invalid = "invalid",
    }
}

impl RefusalCode {
    /// For heng-controller and judgers of 0.6.0, which send no code. `fields` are the messages in the body.
    pub(super) fn from_text(body: &str, fields: &[String]) -> RefusalCode {
        if !fields.is_empty() && fields.iter().all(|field| field.starts_with("callbackUrls.")) {
            RefusalCode::CallbackUrls
        } else if body.contains(UNKNOWN_LANGUAGE) || body.contains(UNUSED_LANGUAGE) {
            RefusalCode::LanguageNotOffered
        } else {
            RefusalCode::Invalid
        }
    }
}
