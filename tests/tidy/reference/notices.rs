//! The page of the notices, from the texts that the status shows.

use judge_relay_operations::reports::status::NoticeCode;

use super::markdown::{capitalized, escaped, table};

const INTRODUCTION: &str = "\
This page lists the code of each [notice](../operating/failure-modes.md#notices), with its usual text and advice. An
ellipsis (…) stands for a name, a number or a command that the status fills in. The status may also give more specific
advice for your situation.

Some codes use [different names](glossary.md#names-that-differ) than the rest of the manual. For example, `controller`
means the judge, and the `judger` in `no_judger` is a sandbox or one of heng-controller's workers.";

pub fn blocks() -> Vec<String> {
    let mut rows = NoticeCode::ALL.map(row);
    rows.sort();
    vec!["# Notices".to_owned(), INTRODUCTION.to_owned(), table(["Code", "Text", "Advice"], rows)]
}

fn row(code: NoticeCode) -> [String; 3] {
    let [text, advice] = code.english().map(|text| text.replace("{}{}", "{}").replace("{}", "…"));
    [format!("`{}`", code.as_str()), capitalized(&escaped(&text)), escaped(&advice)]
}
