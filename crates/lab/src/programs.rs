//! Real programs with their right verdicts, for the demo, a drill and a benchmark. Their task is to add two numbers.

use judge_relay_protocol::Verdict;
use serde_json::{Value, json};

const MIB: u64 = 1 << 20;

/// A submitted program.
#[derive(Clone, Copy, Debug)]
pub struct Program {
    /// What it does, for people.
    pub what: &'static str,
    pub language: &'static str,
    pub verdict: Verdict,
    pub source: &'static str,
    problem: Problem,
}

/// How a problem differs from the usual one.
#[derive(Clone, Copy, Debug)]
enum Problem {
    Usual,
    /// It has this checker, in Python.
    Special(&'static str),
    /// It has this interactor, in Python.
    Interactive(&'static str),
    /// This limit of the compiler has this value.
    CompilerLimit(&'static str, u64),
}

const fn program(what: &'static str, language: &'static str, verdict: Verdict, source: &'static str) -> Program {
    Program { what, language, verdict, source, problem: Problem::Usual }
}

/// A correct program that needs almost no time.
pub const TRIVIAL: Program = program(
    "adds the numbers",
    "c",
    Verdict::Accepted,
    r#"#include <stdio.h>
int main(void) { long a, b; scanf("%ld %ld", &a, &b); printf("%ld\n", a + b); }"#,
);

/// A correct program in one line of Python.
pub const ONE_LINE: Program =
    program("adds the numbers", "python", Verdict::Accepted, "print(sum(map(int, input().split())))");

/// Programs in C and Python that take at most their time limit.
pub const QUICK: [Program; 7] = [
    TRIVIAL,
    ONE_LINE,
    program("subtracts them", "python", Verdict::WrongAnswer, "a, b = map(int, input().split())\nprint(a - b)"),
    program("indents the sum", "python", Verdict::PresentationError, "print(' ', sum(map(int, input().split())))"),
    program("loops for ever", "c", Verdict::TimeLimitExceeded, "int main(void) { for (;;) {} }"),
    program(
        "follows a null pointer",
        "c",
        Verdict::RuntimeError,
        "int *volatile sum;\nint main(void) { return *sum; }",
    ),
    program("lacks a semicolon", "c", Verdict::CompileError, "int main(void) { return 0 }"),
];

/// It holds its slot until the wall limit of each case.
pub const SLEEPER: Program = program("sleeps", "python", Verdict::TimeLimitExceeded, "import time\ntime.sleep(60)");

/// Ordinary mistakes that look like faults of a sandbox, or take long.
pub const MISTAKES: [Program; 5] = [
    SLEEPER,
    program("exits with 137", "python", Verdict::RuntimeError, "exit(137)"),
    program("prints nothing", "python", Verdict::WrongAnswer, "input()"),
    program("loops for ever", "python", Verdict::TimeLimitExceeded, "while True: pass"),
    program("starts 200 threads", "python", Verdict::RuntimeError, MANY_THREADS),
];

const MANY_THREADS: &str = "\
import _thread, time
for _ in range(200):
    _thread.start_new_thread(time.sleep, (60,))
time.sleep(60)";

const HEAVY_HEADER: &str =
    "#include <regex>\nint main() { return std::regex_match(\"1 2\", std::regex(\"[0-9 ]+\")); }";

const CHECKER: &str = "\
import os
is_close = abs(float(input()) - float(os.fdopen(4).read())) < 1e-6
print('ok' if is_close else 'wrong sum')
exit(0 if is_close else 1)";

const INTERACTOR: &str = "\
import os, sys
print(os.fdopen(3).read().strip(), flush=True)
is_right = input() == os.fdopen(4).read().strip()
print('ok' if is_right else 'wrong sum', file=sys.stderr)
exit(0 if is_right else 1)";

/// With [`QUICK`], these cover every verdict and every type of problem.
pub const FURTHER: [Program; 8] = [
    program(
        "adds the numbers",
        "cpp",
        Verdict::Accepted,
        "#include <iostream>\nint main() { long a, b; std::cin >> a >> b; std::cout << a + b << '\\n'; }",
    ),
    program(
        "fills 256 MiB",
        "c",
        Verdict::MemoryLimitExceeded,
        "volatile char table[256 << 20];\nint main(void) { for (int i = 0; i < 256 << 20; i += 4096) table[i] = 1; }",
    ),
    program(
        "prints 8 MiB",
        "c",
        Verdict::OutputLimitExceeded,
        "#include <stdio.h>\nint main(void) { for (int i = 0; i < 1 << 20; i++) puts(\"tracing\"); }",
    ),
    Program {
        problem: Problem::CompilerLimit("cpuTime", 200),
        ..program("has 0.2 s for <regex>", "cpp", Verdict::CompileTimeLimitExceeded, HEAVY_HEADER)
    },
    Program {
        problem: Problem::CompilerLimit("memory", 48 * MIB),
        ..program("has 48 MiB for <regex>", "cpp", Verdict::CompileMemoryLimitExceeded, HEAVY_HEADER)
    },
    Program {
        problem: Problem::CompilerLimit("output", 4 * MIB),
        ..program(
            "makes a binary of 8 MiB",
            "c",
            Verdict::CompileFileLimitExceeded,
            "char table[8 << 20] = {1};\nint main(int count, char **values) { return table[count]; }",
        )
    },
    Program {
        problem: Problem::Special(CHECKER),
        ..program("prints 3.0 for a checker", "python", Verdict::Accepted, "print(sum(map(float, input().split())))")
    },
    Program { problem: Problem::Interactive(INTERACTOR), what: "answers an interactor", ..ONE_LINE },
];

impl Program {
    /// Its judge request. A comment in the source names the right verdict, which the drills' oracle checks.
    pub fn request(&self, cases: usize) -> Value {
        let comment = if self.language == "python" { "#" } else { "//" };
        let source = format!("{}\n{comment} verdict: {}\n", self.source, self.verdict);
        let mut judge = json!({ "type": "normal", "user": executable(self.language, &source, 500) });
        let mut add = |kind: &str, field: &str, source| {
            judge["type"] = json!(kind);
            judge[field] = executable("python", source, 5_000);
        };
        match self.problem {
            Problem::Usual => {}
            Problem::Special(source) => add("special", "spj", source),
            Problem::Interactive(source) => add("interactive", "interactor", source),
            Problem::CompilerLimit(name, value) => judge["user"]["limit"]["compiler"][name] = json!(value),
        }
        let file =
            |name, content| json!({ "type": "remote", "name": name, "file": { "type": "direct", "content": content } });
        let files = (1..=cases).flat_map(|case| {
            [file(format!("{case}.in"), format!("{case} 2\n")), file(format!("{case}.out"), format!("{}\n", case + 2))]
        });
        let case = |case| json!({ "input": format!("{case}.in"), "output": format!("{case}.out") });
        json!({
            "judge": judge,
            "dynamicFiles": files.collect::<Vec<_>>(),
            "test": { "cases": (1..=cases).map(case).collect::<Vec<_>>(), "policy": "fuse" },
        })
    }
}

fn executable(language: &str, source: &str, cpu_ms: u32) -> Value {
    json!({
        "source": { "type": "direct", "content": source },
        "environment": { "language": language, "system": "Linux", "arch": "x64", "options": {} },
        "limit": {
            "runtime": { "memory": 64 * MIB, "cpuTime": cpu_ms, "output": 4 * MIB },
            "compiler": { "memory": 512 * MIB, "cpuTime": 10_000, "output": 64 * MIB, "message": 65_536 },
        },
    })
}

#[cfg(test)]
mod tests {
    use judge_relay_protocol::heng::request::JudgeRequest;

    use super::*;

    #[test]
    fn every_request_is_valid_and_every_verdict_has_a_program() {
        let all = || QUICK.iter().chain(&FURTHER);
        for program in all() {
            assert!(JudgeRequest::parse(program.request(2).to_string().as_bytes()).is_ok(), "{program:?}");
        }
        for verdict in Verdict::ALL {
            assert!(all().any(|program| program.verdict == verdict), "{verdict}");
        }
    }
}
