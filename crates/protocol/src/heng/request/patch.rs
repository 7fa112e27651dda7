//! What a rejudge may change of a stored request: test data and limits, never the program that is judged.
//!
//! Not a general patch language: each field that is given replaces the request's own as a whole.

use super::super::json::{Object, Problem, Text, Value, canonical, parse, stringify};
use super::intake::JudgeRequest;

/// Fields that replace the request's field of the same name.
const WHOLE: [&str; 3] = ["data", "dynamicFiles", "test"];
/// The field whose own fields replace the limits of the judge's programs.
const LIMITS: &str = "limits";
/// The programs that have limits.
const PROGRAMS: [&str; 3] = ["user", "spj", "interactor"];

/// A patch that is well-formed; whether it fits a request is seen when it is applied.
#[derive(Clone, Debug, PartialEq)]
pub struct Patch {
    /// Its canonical text: what is stored.
    pub text: String,
    value: Value,
}

impl Patch {
    /// Reads a patch; lists everything that is wrong with its form.
    pub fn parse(bytes: &[u8]) -> Result<Patch, Vec<Problem>> {
        let (value, text) = canonical(bytes)?;
        let mut problems = Vec::new();
        match value.as_object() {
            None => problems.push(Problem::new("$", "must be an object")),
            Some(fields) if fields.is_empty() => {
                problems.push(Problem::new("$", "must change something: data, dynamicFiles, test or limits"));
            }
            Some(fields) => {
                let known = [&WHOLE[..], &[LIMITS]].concat();
                problems.extend(unknown_fields(fields, "$", &known));
            }
        }
        match value.get(LIMITS) {
            None => {}
            Some(Value::Object(programs)) if !programs.is_empty() => {
                problems.extend(unknown_fields(programs, "$.limits", &PROGRAMS));
            }
            Some(_) => problems.push(Problem::new("$.limits", "must be an object with user, spj or interactor")),
        }
        if problems.is_empty() { Ok(Patch { text, value }) } else { Err(problems) }
    }

    /// Its text with sorted fields: equal for all ways of writing one patch.
    pub fn sorted(&self) -> String {
        let mut value = self.value.clone();
        value.sort_fields();
        stringify(&value)
    }

    /// The parts of a request that it replaces: fields such as `test`, and programs such as `user` for their limits.
    pub fn parts(&self) -> Vec<&'static str> {
        let fields = WHOLE.into_iter().filter(|name| self.value.get(name).is_some());
        let has_limit = |program: &&str| self.value.get(LIMITS).is_some_and(|limits| limits.get(program).is_some());
        fields.chain(PROGRAMS.into_iter().filter(has_limit)).collect()
    }

    /// The request of `text` with what the patch changes, checked as at intake. Paths of problems are the patch's own where it is
    /// the patch that breaks a rule.
    pub fn apply(&self, text: &str) -> Result<JudgeRequest, Vec<Problem>> {
        self.apply_parts(text, &self.parts())
    }

    /// The same with only some of its [`parts`](Self::parts).
    pub fn apply_parts(&self, text: &str, parts: &[&str]) -> Result<JudgeRequest, Vec<Problem>> {
        let request = parse(text.as_bytes()).ok().and_then(|value| value.as_object().cloned());
        let mut request = request.ok_or_else(|| vec![Problem::new("$", "the stored request is no JSON object")])?;
        for name in WHOLE {
            if let Some(value) = self.value.get(name).filter(|_| parts.contains(&name)) {
                request = with_field(&request, name, value.clone());
            }
        }
        if let Some(limits) = self.value.get(LIMITS).and_then(Value::as_object) {
            let judge = patched_judge(request.get("judge").and_then(Value::as_object), limits, parts)?;
            request = with_field(&request, "judge", Value::Object(judge));
        }
        let problems = |problems: Vec<Problem>| problems.into_iter().map(in_the_patch).collect();
        JudgeRequest::parse(stringify(&Value::Object(request)).as_bytes()).map_err(problems)
    }
}

fn unknown_fields(fields: &Object, path: &str, known: &[&str]) -> Vec<Problem> {
    let is_known = |name: &Text| name.as_str().is_some_and(|name| known.contains(&name));
    let unknown = fields.iter().map(|(name, _)| name).filter(|name| !is_known(name));
    let rule = format!("takes {} only", known.join(", "));
    let problem = |name: &Text| {
        let shown: String = name.to_lossy().chars().take(64).collect();
        Problem::new(path, format!("{rule}; {shown:?} cannot be changed"))
    };
    // One is enough to say what it takes.
    unknown.take(20).map(problem).collect()
}

fn patched_judge(judge: Option<&Object>, limits: &Object, parts: &[&str]) -> Result<Object, Vec<Problem>> {
    let mut patched = judge.cloned().unwrap_or_default();
    let mut problems = Vec::new();
    for program in PROGRAMS {
        let Some(limit) = limits.get(program).filter(|_| parts.contains(&program)) else { continue };
        match patched.get(program).and_then(Value::as_object) {
            Some(executable) => {
                let executable = with_field(executable, "limit", limit.clone());
                patched = with_field(&patched, program, Value::Object(executable));
            }
            None => problems
                .push(Problem::new(format!("$.limits.{program}"), format!("the request has no judge.{program}"))),
        }
    }
    if problems.is_empty() { Ok(patched) } else { Err(problems) }
}

/// The object with this value in the field's place, or at the end.
fn with_field(object: &Object, name: &str, value: Value) -> Object {
    let mut fields: Vec<(Text, Value)> = object.iter().map(|(key, value)| (key.clone(), value.clone())).collect();
    match fields.iter_mut().find(|(key, _)| key.as_str() == Some(name)) {
        Some((_, old)) => *old = value,
        None => fields.push((Text::from(name), value)),
    }
    Object::from_fields(fields)
}

/// Where in the patch a problem of the patched request lies, if it lies there.
fn in_the_patch(problem: Problem) -> Problem {
    let path = PROGRAMS.iter().find_map(|program| {
        let inner = problem.path.strip_prefix(&format!("$.judge.{program}.limit"))?;
        Some(format!("$.{LIMITS}.{program}{inner}"))
    });
    Problem { path: path.unwrap_or(problem.path), rule: problem.rule }
}

#[cfg(test)]
mod tests {
    use super::*;

    const REQUEST: &str = concat!(
        r#"{"judge":{"type":"normal","user":{"source":{"type":"direct","content":"x"},"#,
        r#""environment":{"language":"cpp","system":"Linux","arch":"x64","options":{}},"#,
        r#""limit":{"runtime":{"memory":134217728,"cpuTime":1000,"output":67108864},"#,
        r#""compiler":{"memory":536870912,"cpuTime":10000,"output":67108864,"message":102400}}}},"#,
        r#""test":{"cases":[{"input":"in","output":"out"}],"policy":"all"}}"#
    );
    const LIMIT: &str = concat!(
        r#"{"runtime":{"memory":134217728,"cpuTime":7000,"output":67108864},"#,
        r#""compiler":{"memory":536870912,"cpuTime":10000,"output":67108864,"message":102400}}"#
    );

    fn patch(text: &str) -> Patch {
        Patch::parse(text.as_bytes()).expect("a sound patch")
    }

    fn paths(problems: Vec<Problem>) -> Vec<String> {
        problems.into_iter().map(|problem| problem.path).collect()
    }

    #[test]
    fn what_is_given_replaces_what_was_there_and_the_rest_stays_byte_for_byte() {
        assert_eq!(JudgeRequest::parse(REQUEST.as_bytes()).expect("a sound request").text, REQUEST);
        let two = r#"{ "test": {"cases":[{"input":"a","output":"b"},{"input":"c","output":"d"}],"policy":"fuse"} }"#;
        let patched = patch(two).apply(REQUEST).expect("it fits");
        let cases = r#""test":{"cases":[{"input":"a","output":"b"},{"input":"c","output":"d"}],"policy":"fuse"}}"#;
        let expected = REQUEST.split("\"test\"").next().expect("a beginning").to_owned() + cases;
        assert_eq!((patched.text, patched.facts.cases), (expected, 2));
    }

    #[test]
    fn limits_of_a_program_change_and_nothing_else_of_it() {
        let patched = patch(&format!(r#"{{"limits":{{"user":{LIMIT}}}}}"#)).apply(REQUEST).expect("it fits");
        assert_eq!(patched.text, REQUEST.replace("\"cpuTime\":1000,", "\"cpuTime\":7000,"));
        assert_eq!(patched.facts.cpu_time_ms, 7_000);
    }

    #[test]
    fn a_missing_field_is_added() {
        let files = r#"[{"type":"remote","name":"in","file":{"type":"direct","content":"1"}}]"#;
        let patched = patch(&format!(r#"{{"dynamicFiles":{files}}}"#)).apply(REQUEST).expect("it fits");
        assert_eq!(patched.text, REQUEST.strip_suffix('}').unwrap().to_owned() + ",\"dynamicFiles\":" + files + "}");
    }

    #[test]
    fn every_problem_of_the_patched_request_is_listed_where_the_patch_has_it() {
        let text = r#"{"limits":{"user":{"runtime":{"memory":1,"cpuTime":1000,"output":67108864},
                       "compiler":{"memory":536870912,"cpuTime":10000,"output":67108864,"message":102400}}},
                       "test":{"cases":{},"policy":"never"}}"#;
        let found = paths(patch(text).apply(REQUEST).expect_err("refused"));
        for path in ["$.limits.user.runtime.memory", "$.test.policy"] {
            assert!(found.iter().any(|one| one == path), "{path}: {found:?}");
        }
        let missing = patch(&format!(r#"{{"limits":{{"spj":{LIMIT}}}}}"#)).apply(REQUEST).expect_err("refused");
        assert_eq!(paths(missing), ["$.limits.spj"]);
    }

    #[test]
    fn the_program_that_is_judged_cannot_be_patched() {
        for text in [r#"{"judge":{}}"#, r#"{"limits":{"source":1}}"#, r#"{"limits":{}}"#, "{}", "[]", "{\"data\":1.5}"]
        {
            assert!(Patch::parse(text.as_bytes()).is_err(), "{text}");
        }
    }
}
