//! The list of encodings, for the forms that take files.

use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;

/// What Windows uses in each region, by its standard name.
const ENCODINGS: [(&str, L); 14] = [
    ("windows-1256", L::EncodingArabic),
    ("windows-1257", L::EncodingBaltic),
    ("windows-1250", L::EncodingCentralEuropean),
    ("windows-1251", L::EncodingCyrillic),
    ("windows-1253", L::EncodingGreek),
    ("windows-1255", L::EncodingHebrew),
    ("Shift_JIS", L::EncodingJapanese),
    ("EUC-KR", L::EncodingKorean),
    ("GBK", L::EncodingSimplifiedChinese),
    ("windows-874", L::EncodingThai),
    ("Big5", L::EncodingTraditionalChinese),
    ("windows-1254", L::EncodingTurkish),
    ("windows-1258", L::EncodingVietnamese),
    ("windows-1252", L::EncodingWestern),
];

/// A field that's sent as `encoding`. If it's folded away, a message that asks for it unfolds it.
///
/// If an earlier encoding `may_be_kept`, leaving the field empty isn't the same as choosing UTF-8.
pub(super) fn field(context: &PageContext, may_be_kept: bool) -> Markup {
    html! { label {
        span { (context.label(L::Encoding)) }
        select name="encoding" data-flag="--encoding" data-unfolds {
            @if may_be_kept {
                option value="" { "–" }
                option value="UTF-8" { "UTF-8" }
                (other_than_utf_8(context))
            } @else { (options(context)) }
        }
    } }
}

pub(super) fn options(context: &PageContext) -> Markup {
    html! { option value="" { "UTF-8" } (other_than_utf_8(context)) }
}

fn other_than_utf_8(context: &PageContext) -> Markup {
    html! { @for (name, label) in ENCODINGS { option value=(name) { (context.label(label)) } } }
}
