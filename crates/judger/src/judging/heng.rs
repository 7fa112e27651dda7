//! The convention `heng`, in which a checker or interactor that exits with 0 rules by the start of its message.

use judge_relay_judging::job::result::Kind;

use super::rulings::{Ruling, of_failed_jury};
use super::testlib::{FAIL, OK, UNEXPECTED_END, WRONG_FORMAT};
use crate::sandbox::End;

/// For a checker that accepts by its exit code alone, as those of HUSTOJ and QingdaoU do.
const EXIT_WITHOUT_OK: &str = "the checker or interactor exited with 0 and did not print `ok` first, which the \
    convention heng takes as a wrong answer. To accept, it must print `ok`. Its arguments are the input, the \
    program's output and the answer, in this order.";
pub const SILENT_EXIT: &str = "It printed nothing, which the convention heng doesn't allow. To accept, it must print \
    `ok`. If its exit code is its answer, upload the problem with the convention testlib.";
const NO_RULING: &str = "Its message isn't a ruling under the convention heng. Start the message with the word `ok` \
    to accept or `wrong` to reject. If its exit code is its answer, upload the problem with the convention testlib.";
const ACCEPTANCES: [&str; 4] = ["ok", "okay", "ac", "accepted"];
/// A word that begins like this rejects, such as `failed`, `partially` or `WrongAnswer`.
const REJECTION_STEMS: [&str; 6] = ["wrong", "incorrect", "fail", "partial", "points", "unexpected"];
/// Chinese and Japanese start here. They put no space after a word.
const FIRST_CJK_CHARACTER: char = '\u{2e80}';

/// `streams` are the outputs that make up `message`, which has nothing between them.
pub fn by_first_word(end: End, streams: &[String], message: String) -> Ruling {
    let first = streams.iter().map(|text| text.trim()).find(|text| !text.is_empty()).unwrap_or_default();
    let is_in_word = |one: char| (one.is_alphanumeric() || one == '_') && one < FIRST_CJK_CHARACTER;
    let word = first.chars().take_while(|one| is_in_word(*one)).collect::<String>().to_ascii_lowercase();
    let rejects = matches!(&*word, "wa" | "pe") || REJECTION_STEMS.iter().any(|stem| word.starts_with(stem));
    match end {
        End::Exited(OK) if ACCEPTANCES.contains(&&*word) => Ruling::new(Kind::Accepted, message),
        End::Exited(OK) if !rejects => of_failed_jury(end, NO_RULING),
        _ => rejection(end, word == "pe", message),
    }
}

/// heng's own rule, for the long form and for versions that were stored without whole words.
pub fn by_first_letters(end: End, message: String) -> Ruling {
    let begins = |word: &str| message.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word));
    let rejects = begins("wa") || REJECTION_STEMS.into_iter().any(begins) || message.eq_ignore_ascii_case("pe");
    match end {
        End::Exited(OK) if begins("ok") || begins("ac") => Ruling::new(Kind::Accepted, message),
        End::Exited(OK) if !rejects => {
            Ruling::new(Kind::WrongAnswer, format!("{message}\n{EXIT_WITHOUT_OK}").trim_start())
        }
        _ => rejection(end, begins("pe"), message),
    }
}

fn rejection(end: End, says_presentation: bool, message: String) -> Ruling {
    match end {
        End::Exited(WRONG_FORMAT) if says_presentation => Ruling::new(Kind::PresentationError, message),
        End::Exited(code @ OK..=UNEXPECTED_END) if code != FAIL => Ruling::new(Kind::WrongAnswer, message),
        _ => of_failed_jury(end, ""),
    }
}

#[cfg(test)]
mod tests {
    use Kind::{Accepted, PresentationError, SystemRuntimeError as Failure, WrongAnswer};

    use super::*;

    #[test]
    fn whole_words_rule_where_first_letters_guess() {
        for (code, messages, by_word, by_letters) in [
            (0, "ok|OK.|Okay|AC|Accepted!|ok 3 numbers|ok, 3|OK通过", Accepted, Accepted),
            (0, "Actual 0, expected 4|accuracy too low|okänt svar|ok_count=0|ac1 differs", Failure, Accepted),
            (0, "Correct|No|1|正确|not ok|[ok]|Warning: deprecated|Walk is valid", Failure, WrongAnswer),
            (0, "WA|wa: 3|PE|wrong answer|WrongAnswer|WRONG_ANSWER|Incorrect|FAILED", WrongAnswer, WrongAnswer),
            (0, "partially correct|points 0.5|unexpected eof", WrongAnswer, WrongAnswer),
            (1, "ok|Actual 0|pe|", WrongAnswer, WrongAnswer),
            (2, "PE|pe: two spaces", PresentationError, PresentationError),
            (2, "Permutation is too short", WrongAnswer, PresentationError),
            (3, "ok|wrong", Failure, Failure),
            (9, "ok|wrong", Failure, Failure),
        ] {
            let end = End::Exited(code);
            for message in messages.split('|').map(str::to_owned) {
                assert_eq!(by_first_letters(end, message.clone()).kind, by_letters, "{message}");
                let streams = [message.clone()];
                assert_eq!(by_first_word(end, &streams, message).kind, by_word, "{streams:?}");
            }
        }
    }

    #[test]
    fn a_word_ends_with_its_stream() {
        for (streams, kind) in [(["ok", "read 3"], Accepted), (["\n", " ok"], Accepted), (["read 3", "ok"], Failure)] {
            let ruling = by_first_word(End::Exited(OK), &streams.map(str::to_owned), streams.concat());
            assert_eq!(ruling.kind, kind, "{streams:?}");
        }
    }
}
