//! What the demo submits: valid judge requests of every kind, each with the outcome that its source asks for.
//!
//! The same seed gives the same list. Nothing is sent from here.

use judge_relay_fake_controller::Random;
use judge_relay_protocol::Verdict;
use serde_json::{Value, json};

/// The expected outcome of a submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expected {
    /// It gets this verdict.
    Verdict(Verdict),
    /// The judge fails every time: it is parked when its attempts are spent.
    Parked,
}

/// One submission as a caller of the API makes it.
#[derive(Clone, Debug)]
pub struct Planned {
    /// Its idempotency key.
    pub key: String,
    /// The body without the key.
    pub body: Value,
    /// Its expected outcome.
    pub expected: Expected,
    /// Is its key used again?
    pub repeat: Repeat,
}

/// How often a submission is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repeat {
    /// Once, alone or in a batch.
    Never,
    /// Twice at the same moment, as an impatient client does: both must get the same id.
    SameBody,
    /// Once, and then another body with its key, which must be refused.
    OtherBody,
}

/// Verdicts and how often they come, of 100.
const VERDICTS: [(Verdict, u64); 10] = [
    (Verdict::Accepted, 52),
    (Verdict::WrongAnswer, 17),
    (Verdict::TimeLimitExceeded, 9),
    (Verdict::RuntimeError, 6),
    (Verdict::CompileError, 6),
    (Verdict::MemoryLimitExceeded, 3),
    (Verdict::PresentationError, 3),
    (Verdict::OutputLimitExceeded, 2),
    (Verdict::CompileTimeLimitExceeded, 1),
    (Verdict::CompileMemoryLimitExceeded, 1),
];

const USERS: u64 = 40;
const PROBLEMS: u64 = 12;
/// One in this many, of those that may, fails in the judge every time; this one is the first.
const PARKED_EVERY: usize = 50;
const PARKED_AT: usize = 13;
/// One in this many is sent twice.
const TWICE_EVERY: usize = 20;
/// One in this many has its key used for another body.
const OTHER_BODY_EVERY: usize = 75;

/// Names in various scripts; none may need special handling.
const NAMES: [&str; 8] = ["张三", "李四", "王小明", "佐藤", "김민수", "ada", "Łukasz", "नेहा"];

const SOURCES: [(&str, &str); 5] = [
    (
        "cpp",
        "#include <iostream>\n// 读入两个整数，输出它们的和。\nint main() { long a, b; std::cin >> a >> b; std::cout << a + b; }\n",
    ),
    (
        "cpp",
        "/* 思路：动态规划，时间复杂度 O(n²)，空间 O(n)。\n   注意边界条件：n = 0 😀 */\nint main() { return 0; }\n",
    ),
    ("c", "#include <stdio.h>\nint main(void) { puts(\"こんにちは\"); return 0; }\n"),
    ("python", "# 두 수의 합\nprint(sum(map(int, input().split())))\n"),
    (
        "java",
        "public class Main { public static void main(String[] args) { System.out.println(\"\\\"引号\\\"\\t制表\"); } }\n",
    ),
];

/// How many of `count` submissions may meet a judge that fails; the later ones must not.
pub fn with_judge_failures(count: usize) -> usize {
    count.div_ceil(2)
}

/// Makes `count` submissions; if requested, with some for which the judge fails every time.
pub fn plan(count: usize, seed: u64, hopeless: bool) -> Vec<Planned> {
    let mut random = Random::new(seed);
    let failures_end = with_judge_failures(count);
    (0..count).map(|number| planned(number, hopeless && number < failures_end, &mut random)).collect()
}

fn planned(number: usize, may_fail: bool, random: &mut Random) -> Planned {
    let fails = may_fail && number % PARKED_EVERY == PARKED_AT;
    let expected = if fails { Expected::Parked } else { Expected::Verdict(drawn(random)) };
    let repeat = match (number % TWICE_EVERY, number % OTHER_BODY_EVERY) {
        (7, _) => Repeat::SameBody,
        (_, 11) => Repeat::OtherBody,
        _ => Repeat::Never,
    };
    Planned { key: format!("demo-{number}"), body: body(number, expected, random), expected, repeat }
}

fn drawn(random: &mut Random) -> Verdict {
    let mut rest = random.below(VERDICTS.iter().map(|(_, weight)| weight).sum());
    for (verdict, weight) in VERDICTS {
        if rest < weight {
            return verdict;
        }
        rest -= weight;
    }
    Verdict::Accepted
}

fn body(number: usize, expected: Expected, random: &mut Random) -> Value {
    let user = random.below(USERS);
    let name = NAMES[user as usize % NAMES.len()];
    let mut body = json!({
        "problem_id": format!("{}", 1000 + random.below(PROBLEMS)),
        "user_id": format!("{name}-{user}"),
        "external_id": format!("{number}"),
        "request": request(expected, random),
    });
    let scope = match random.below(10) {
        0 | 1 => Some(json!({ "contest": "spring-open" })),
        2 => Some(json!({ "contest": "新生赛" })),
        3 | 4 => Some(json!({ "course": "algorithms-101" })),
        5 => Some(json!({ "contest": "spring-open", "course": "algorithms-101" })),
        _ => None,
    };
    if let (Some(scope), Some(fields)) = (scope, body.as_object_mut()) {
        fields.insert("scope".to_owned(), scope);
    }
    body
}

/// A judge request that heng-controller would take, of any of its three kinds.
fn request(expected: Expected, random: &mut Random) -> Value {
    let cases = 1 + random.below(8);
    let (language, source) = SOURCES[random.below(SOURCES.len() as u64) as usize];
    let comment = if language == "python" { "#" } else { "//" };
    let source = format!("{source}{comment} verdict: {}\n", directive(expected, cases, random));
    let mut judge = json!({ "user": executable(language, &source) });
    let (kind, program) = match random.below(10) {
        0 | 1 => ("special", Some("spj")),
        2 => ("interactive", Some("interactor")),
        _ => ("normal", None),
    };
    if let Some(fields) = judge.as_object_mut() {
        fields.insert("type".to_owned(), json!(kind));
        if let Some(program) = program {
            fields.insert(program.to_owned(), executable("cpp", "int main() { /* 检查输出 */ return 0; }\n"));
        }
    }
    let case = |number: u64| json!({ "input": format!("{number}.in"), "output": format!("{number}.out") });
    let file = |name: String, content: String| json!({ "type": "remote", "name": name, "file": { "type": "direct", "content": content } });
    let files = (1..=cases).flat_map(|number| {
        [
            file(format!("{number}.in"), format!("{number} {number}\n")),
            file(format!("{number}.out"), format!("{}\n", 2 * number)),
        ]
    });
    json!({
        "judge": judge,
        "dynamicFiles": files.collect::<Vec<_>>(),
        "test": {
            "cases": (1..=cases).map(case).collect::<Vec<_>>(),
            "policy": if random.happens(0.5) { "all" } else { "fuse" },
        },
    })
}

/// What the source asks the controller to find, and how long it takes.
fn directive(expected: Expected, cases: u64, random: &mut Random) -> String {
    let slow = random.below(120);
    match expected {
        Expected::Parked => format!("system_error, slow {slow}ms"),
        Expected::Verdict(verdict) if verdict.is_eligible() && verdict != Verdict::Accepted => {
            format!("{verdict}, case {}, slow {slow}ms", 1 + random.below(cases))
        }
        Expected::Verdict(verdict) => format!("{verdict}, slow {slow}ms"),
    }
}

fn executable(language: &str, source: &str) -> Value {
    json!({
        "source": { "type": "direct", "content": source },
        "environment": { "language": language, "system": "Linux", "arch": "x64", "options": {} },
        "limit": {
            "runtime": { "memory": 268_435_456, "cpuTime": 1000, "output": 67_108_864 },
            "compiler": { "memory": 536_870_912, "cpuTime": 10_000, "output": 67_108_864, "message": 65_536 },
        },
    })
}

#[cfg(test)]
mod tests {
    use judge_relay_protocol::heng::request::{JudgeRequest, JudgeType};

    use super::*;

    #[test]
    fn every_request_is_one_that_the_controller_takes_and_all_three_kinds_come() {
        let mut kinds = Vec::new();
        for planned in plan(300, 1, true) {
            let text = planned.body["request"].to_string();
            let request = JudgeRequest::parse(text.as_bytes()).unwrap();
            if !kinds.contains(&request.facts.judge_type) {
                kinds.push(request.facts.judge_type);
            }
        }
        for kind in [JudgeType::Normal, JudgeType::Special, JudgeType::Interactive] {
            assert!(kinds.contains(&kind), "{kind:?}");
        }
    }

    #[test]
    fn a_seed_gives_one_workload_with_every_kind_of_fault() {
        let story = plan(200, 7, true);
        let bodies = |seed| plan(200, seed, true).into_iter().map(|planned| planned.body).collect::<Vec<_>>();
        assert_eq!(bodies(7), bodies(7));
        assert_ne!(bodies(7), bodies(8));
        for repeat in [Repeat::SameBody, Repeat::OtherBody] {
            assert!(story.iter().any(|planned| planned.repeat == repeat), "{repeat:?}");
        }
        let parked = |planned: &&Planned| planned.expected == Expected::Parked;
        assert_eq!(story.iter().filter(parked).count(), 2);
        assert_eq!(story.iter().skip(with_judge_failures(200)).filter(parked).count(), 0);
        assert_eq!(plan(200, 7, false).iter().filter(parked).count(), 0, "only if it is requested");
    }
}
