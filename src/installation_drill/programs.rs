//! The drill's two programs. A real judge runs them; the fake controller reads the comment.

use clap::ValueEnum;
use serde_json::{Value, json};

#[derive(Clone, Copy, ValueEnum)]
pub(super) enum Language {
    C,
    Cpp,
    Python,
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
    let (language, source) = match language {
        Language::C => ("c", in_c),
        Language::Cpp => ("cpp", in_c),
        Language::Python => {
            ("python", format!("a, b = map(int, input().split())\nprint(a {operator} b)\n# verdict: {verdict}\n"))
        }
    };
    let file = |name: &str, content: &str| json!({ "type": "remote", "name": name, "file": { "type": "direct", "content": content } });
    let request = json!({
        "judge": {
            "type": "normal",
            "user": {
                "source": { "type": "direct", "content": source },
                "environment": { "language": language, "system": "Linux", "arch": "x64", "options": {} },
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
