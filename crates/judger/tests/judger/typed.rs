//! Builders of jobs in the judger's own format.

use serde_json::{Map, Value, json};

pub const CPU: &str = "/program/limits/cpu_ms";
/// A program that spins reaches this CPU limit before its wall limit, even with a hundredth of a core.
pub const SPIN_LIMIT_MS: u64 = 10;
/// Commands of the shell that run until a limit ends them.
pub const SPIN: &str = "while :; do :; done";
pub const SLEEP: &str = "exec sleep 999";

pub fn program(language: &str, source: &str) -> Value {
    json!({
        "language": language,
        "options": {},
        "defaults": {"contest": {"online_judge": true}},
        "source": {"text": source},
        "limits": {"cpu_ms": 10_000, "memory_bytes": 64 << 20, "output_bytes": 4 << 20},
        "compiler_limits": {"cpu_ms": 60_000, "memory_bytes": 1 << 30, "output_bytes": 64 << 20},
        "message_bytes": 1000,
    })
}

/// A checker or interactor.
pub fn jury(convention: &str, language: &str, source: &str) -> Value {
    json!({"convention": convention, "program": program(language, source), "arguments": []})
}

/// A job with these inputs and expected outputs, in the files `1.in`, `1.out` and so on.
pub fn job(language: &str, source: &str, texts: &[(&str, &str)]) -> Value {
    let mut files = Map::new();
    let mut cases = Vec::new();
    for (number, (input, answer)) in (1..).zip(texts) {
        files.insert(format!("{number}.in"), json!({"text": input}));
        files.insert(format!("{number}.out"), json!({"text": answer}));
        cases.push(json!({
            "name": format!("secret/{number}"),
            "input": format!("{number}.in"),
            "answer": format!("{number}.out"),
            "is_sample": false,
            "is_public": false,
        }));
    }
    json!({
        "origin": {"tenant": "default", "lane": "default", "weight": 4},
        "program": program(language, source),
        "named_files": {},
        "check": "heng_comparison",
        "files": files,
        "cases": cases,
        "policy": "all",
        "groups": [],
        "explain": "failures",
    })
}

/// A shell script that must print 3.
pub fn three(source: &str) -> Value {
    job("shell", source, &[("", "3")])
}

/// A shell script that executes the input of each case, which is one line.
pub fn obeying(texts: &[(&str, &str)]) -> Value {
    job("shell", r#"read -r line; eval "$line""#, texts)
}
