//! The drill's two programs. A real judge runs them; the fake controller reads the comment.

use anyhow::Context;
use clap::ValueEnum;
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Language {
    C,
    Cpp,
    Python,
}

impl Language {
    /// The choice among the names that the judge offers. heng-controller does not list its languages, and gets C++.
    pub(super) fn among(offered: &[&str]) -> anyhow::Result<Language> {
        let is_offered = |language: &Language| offered.is_empty() || offered.contains(&language.name());
        [Language::Cpp, Language::C, Language::Python].into_iter().find(is_offered).with_context(|| {
            format!("the drill needs cpp, c or python, but the judge offers only {}; add one", offered.join(", "))
        })
    }

    const fn name(self) -> &'static str {
        match self {
            Language::C => "c",
            Language::Cpp => "cpp",
            Language::Python => "python",
        }
    }
}

/// The judge request of the submission with this number, and its verdict. Verdicts alternate, so that a mix-up shows.
pub(super) fn request(language: Language, number: usize) -> (Value, &'static str) {
    let (operator, verdict) = if number.is_multiple_of(2) { ('+', "accepted") } else { ('-', "wrong_answer") };
    let in_c = format!(
        r#"#include <stdio.h>
int main(void) {{ int a, b; if (scanf("%d %d", &a, &b) == 2) printf("%d\n", a {operator} b); return 0; }}
// verdict: {verdict}
"#
    );
    let source = match language {
        Language::C | Language::Cpp => in_c,
        Language::Python => format!("a, b = map(int, input().split())\nprint(a {operator} b)\n# verdict: {verdict}\n"),
    };
    let file = |name: &str, content: &str| json!({ "type": "remote", "name": name, "file": { "type": "direct", "content": content } });
    let request = json!({
        "judge": {
            "type": "normal",
            "user": {
                "source": { "type": "direct", "content": source },
                "environment": { "language": language.name(), "system": "Linux", "arch": "x64", "options": {} },
                "limit": {
                    "runtime": { "memory": 128 << 20, "cpuTime": 2_000, "output": 64 << 20 },
                    "compiler": { "memory": 512 << 20, "cpuTime": 10_000, "output": 64 << 20, "message": 100 << 10 },
                },
            },
        },
        "dynamicFiles": [file("1.in", "1 2\n"), file("1.out", "3\n")],
        "test": { "cases": [{ "input": "1.in", "output": "1.out" }], "policy": "all" },
    });
    (request, verdict)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offered_language_is_chosen() {
        for (offered, chosen) in [
            (&[][..], Some(Language::Cpp)),
            (&["c", "cpp"], Some(Language::Cpp)),
            (&["java", "python"], Some(Language::Python)),
            (&["java"], None),
        ] {
            assert_eq!(Language::among(offered).ok(), chosen, "{offered:?}");
        }
    }
}
