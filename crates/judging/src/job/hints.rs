//! The judger's hints about a submission. The student reads all of them above the compiler's message, and the teacher
//! reads some.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::named_enum;

/// Begins a hint about something that differs between the judge and the author's computer.
pub const WORKS_ELSEWHERE: &str = "the program may work on another computer, but";
/// Begins each hint in the compiler's message.
const PREFIX: &str = "Note: ";
/// Results that were stored before hints had codes mark their doubts only with these words.
const STORED_DOUBTS: [&str; 3] =
    ["the program may work on another computer, but", "left out, because the problem", "hides the library's"];

named_enum! {
    /// What a hint is about. Decisions use this, because the wording can change.
    pub enum HintCode {
        MainWithoutInt = "main_without_int",
        Prompt = "prompt",
        Toolchain = "toolchain",
        SeveralReaders = "several_readers",
        LostLines = "lost_lines",
        MissingReader = "missing_reader",
        HiddenClass = "hidden_class",
        Include = "include",
        Path = "path",
        WorkingFolder = "working_folder",
        FilesLeftOut = "files_left_out",
        MainRenamed = "main_renamed",
        PackageIgnored = "package_ignored",
        MacroUndefined = "macro_undefined",
        CompilerTimeout = "compiler_timeout",
        /// A doubt in a result that was stored without codes.
        StoredDoubt = "stored_doubt",
    }
}

impl HintCode {
    /// Whether it says that a program which wasn't accepted may still be right.
    pub fn is_doubt(self) -> bool {
        match self {
            HintCode::SeveralReaders
            | HintCode::LostLines
            | HintCode::HiddenClass
            | HintCode::Include
            | HintCode::Path
            | HintCode::FilesLeftOut
            | HintCode::CompilerTimeout
            | HintCode::StoredDoubt => true,
            HintCode::MainWithoutInt
            | HintCode::Prompt
            | HintCode::Toolchain
            | HintCode::MissingReader
            | HintCode::WorkingFolder
            | HintCode::MainRenamed
            | HintCode::PackageIgnored
            | HintCode::MacroUndefined => false,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedHint {
    pub code: HintCode,
    pub text: String,
}

impl ReportedHint {
    /// Its line in the compiler's message.
    pub fn line(&self) -> String {
        format!("{PREFIX}{}\n", self.text)
    }

    /// The hints in a judge's report.
    pub fn all_in(report: &Value) -> Vec<ReportedHint> {
        if let Some(hints) = report["hints"].as_array() {
            return hints.iter().filter_map(|hint| ReportedHint::deserialize(hint).ok()).collect();
        }
        let message = report["result"]["extra"]["user"]["compileMessage"].as_str().unwrap_or_default();
        let notes = message.lines().map_while(|line| line.strip_prefix(PREFIX));
        let doubts = notes.filter(|note| STORED_DOUBTS.iter().any(|words| note.contains(words)));
        doubts.map(|text| ReportedHint { code: HintCode::StoredDoubt, text: text.to_owned() }).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_hint_is_read_by_its_code() {
        let report = json!({"hints": [{"code": "prompt", "text": WORKS_ELSEWHERE}, {"code": "unknown", "text": ""}]});
        let prompt = ReportedHint { code: HintCode::Prompt, text: WORKS_ELSEWHERE.to_owned() };
        assert_eq!(ReportedHint::all_in(&report), [prompt]);
    }

    #[test]
    fn a_result_without_codes_keeps_its_doubts() {
        let doubt = "your a.h was left out, because the problem uses a file or module of that name.";
        let message = format!("Note: a prompt\nNote: {doubt}\nA.java:1: error: x\nNote: hides the library's\n");
        let report = json!({"result": {"extra": {"user": {"compileMessage": message}}}});
        let stored = ReportedHint { code: HintCode::StoredDoubt, text: doubt.to_owned() };
        assert_eq!(ReportedHint::all_in(&report), [stored]);
    }
}
