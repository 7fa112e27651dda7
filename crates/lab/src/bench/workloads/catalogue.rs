//! The workloads: a program each, with the cases of its problem.

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

/// A large input repeats this many numbers, so that it is quick to pack and to upload.
const DISTINCT_NUMBERS: usize = 2_000;

pub struct Workload {
    /// The id of its problem, and a part of its figure's id.
    pub id: &'static str,
    pub title: &'static str,
    pub language: Language,
    pub source: &'static str,
    /// If it does, it is correct.
    pub compiles: bool,
    /// Whether its first submission makes the judger precompile a header or a class archive.
    pub precompiles: bool,
    /// Otherwise each submission has a source that the judger has never compiled.
    pub repeats_source: bool,
    pub cases: usize,
    /// Makes the case with this index.
    pub case: fn(usize) -> Case,
    pub check: Check,
}

pub struct Case {
    pub input: String,
    pub answer: String,
}

/// How the output is checked. The sources are in C.
#[derive(Clone, Copy)]
pub enum Check {
    Comparison,
    Checker(&'static str),
    Interactor(&'static str),
}

/// The baseline's commands, with those flags of the judger that affect speed.
pub struct Language {
    pub name: &'static str,
    pub file: &'static str,
    /// Begins a comment.
    pub comment: &'static str,
    pub compile: Option<&'static str>,
    pub run: &'static str,
}

const C: Language = Language {
    name: "c",
    file: "src.c",
    comment: "//",
    compile: Some("gcc --std=gnu17 -O2 -static -o program src.c -lm"),
    run: "./program",
};
const CPP: Language = Language {
    name: "cpp",
    file: "src.cpp",
    comment: "//",
    compile: Some("g++ --std=gnu++20 -O2 -static -o program src.cpp -lm"),
    run: "./program",
};
const JAVA: Language = Language {
    name: "java",
    file: "Main.java",
    comment: "//",
    compile: Some("javac -J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 -J-XX:-UsePerfData Main.java"),
    run: "java -XX:+UseSerialGC -XX:-UsePerfData -Xms272m -Xmx272m Main",
};
const PYTHON: Language =
    Language { name: "python", file: "src.py", comment: "#", compile: None, run: "python3 src.py" };

const SMALL: Workload = Workload {
    id: "small",
    title: "C++, 20 small cases",
    language: CPP,
    source: include_str!("programs/sort.cpp"),
    compiles: true,
    precompiles: false,
    repeats_source: false,
    cases: 20,
    case: |index| sorting(200, index),
    check: Check::Comparison,
};
const LARGE: Workload = Workload {
    id: "large",
    title: "C++, 30 cases of 5 to 10 MB",
    cases: 30,
    case: |index| sorting(500_000 + 17_000 * index, index),
    ..SMALL
};
const TINY: Workload = Workload {
    id: "tiny",
    title: "C, 100 tiny cases",
    language: C,
    source: include_str!("programs/successor.c"),
    cases: 100,
    case: |index| Case { input: format!("{}\n", index + 1), answer: format!("{}\n", index + 2) },
    ..SMALL
};

pub const WORKLOADS: &[Workload] = &[
    Workload { precompiles: true, ..SMALL },
    Workload { id: "same_source", title: "the same source again", repeats_source: true, ..SMALL },
    Workload {
        id: "syntax_error",
        title: "C++ with a syntax error",
        source: concat!(include_str!("programs/sort.cpp"), "int lacks_semicolon\n"),
        compiles: false,
        precompiles: true,
        ..SMALL
    },
    LARGE,
    Workload {
        id: "checker",
        title: "the same with a checker",
        check: Check::Checker(include_str!("programs/checker.c")),
        ..LARGE
    },
    TINY,
    Workload {
        id: "slow",
        title: "C++, 20 cases of 0.3 s",
        source: include_str!("programs/slow_successor.cpp"),
        case: TINY.case,
        ..SMALL
    },
    Workload {
        id: "java",
        title: "Java, 20 small cases",
        language: JAVA,
        source: include_str!("programs/Main.java"),
        precompiles: true,
        ..SMALL
    },
    Workload {
        id: "python",
        title: "Python, 20 small cases",
        language: PYTHON,
        source: "input()\nfor number in sorted(map(int, input().split()))[::3]:\n    print(number)\n",
        ..SMALL
    },
    Workload {
        id: "interactive",
        title: "C, dialogues of 20,000 and 100,000 questions",
        cases: 2,
        case: |index| Case { input: format!("{}\n", 20_000 + 80_000 * index), answer: "0\n".to_owned() },
        check: Check::Interactor(include_str!("programs/interactor.c")),
        ..TINY
    },
];

/// Half of a class hands in each of these.
pub const CLASS: &[Workload] = &[
    Workload { id: "class", cases: 10, ..TINY },
    Workload { id: "class", cases: 10, language: PYTHON, source: "print(int(input()) + 1)\n", ..TINY },
];

const SMALL_JOB: Workload = Workload {
    id: "small_job",
    language: PYTHON,
    source: concat!(include_str!("programs/span.py"), "print('passed')\n"),
    cases: 1,
    case: |_| Case { input: String::new(), answer: "passed\n".to_owned() },
    ..SMALL
};
const FAILING_SMALL_JOB: Workload =
    Workload { source: concat!(include_str!("programs/span.py"), "assert span([1, 2]) == (2, 1)\n"), ..SMALL_JOB };

/// Half of the small jobs are each of these, with this verdict.
pub const SMALL_JOBS: &[(Workload, &str)] = &[(SMALL_JOB, "accepted"), (FAILING_SMALL_JOB, "runtime_error")];

/// So many numbers of nine digits. The answer is every third of them, in order.
fn sorting(count: usize, seed: usize) -> Case {
    let mut random = SmallRng::seed_from_u64(seed as u64);
    let distinct: Vec<u32> = (0..DISTINCT_NUMBERS).map(|_| random.random_range(100_000_000..1_000_000_000)).collect();
    let mut numbers: Vec<u32> = distinct.into_iter().cycle().take(count).collect();
    let input = format!("{count}\n{}\n", numbers.iter().map(u32::to_string).collect::<Vec<_>>().join(" "));
    numbers.sort_unstable();
    Case { input, answer: numbers.iter().step_by(3).map(|number| number.to_string() + "\n").collect() }
}
