//! Builds heng's request for one attempt from a problem's definition and a submission in the short form.

use judge_relay_judging::coding_declaration;
use judge_relay_judging::languages::{canonical_language, extension_of};
use judge_relay_judging::problem::stored::{
    LANGUAGE_CHARACTERS_MAX, LanguageOptions, OPTIONS_BYTES_MAX, StoredRequest,
};
use judge_relay_judging::problem::{
    COMPILE_MS, Convention, Definition, FileHash, JURY_MS, Judging, JuryProgram, MIB, TIME_MS, case_files, icpc,
};
use judge_relay_judging::site_languages::SiteLanguages;
use serde_json::{Value, json};

use crate::callback_url::FILE_URL_BYTES_MAX;
use crate::heng::request::{JudgeRequest, JudgeType, REQUEST_BYTES_MAX, RequestFacts};

/// The canonical text without callback URLs. `url` gives the address of a file. The error is a message for operators.
pub fn build(
    definition: &Definition,
    submission: &StoredRequest,
    url: impl Fn(FileHash) -> String,
) -> Result<String, String> {
    let StoredRequest { language, options, source, .. } = submission;
    let has_declaration = coding_declaration::applies_to(extension_of(&canonical_language(language)));
    let corrected = if has_declaration { coding_declaration::corrected(source) } else { None };
    let source = corrected.as_ref().unwrap_or(source);
    // Only our judger has a languages file.
    let time_ms = SiteLanguages::default().time_ms(definition, language);
    let request = request(definition, (language, options, source), time_ms, &url);
    let text = request.to_string();
    if text.len() > REQUEST_BYTES_MAX {
        // A rejudge may move a submission to a version with more cases.
        let (bytes, room) = (submission.source_bytes(), source_room(definition));
        return Err(format!(
            "the source has {bytes} bytes, but this version of the problem leaves room for {room}; use the current \
             judge-relay judger, or upload the problem with fewer cases"
        ));
    }
    JudgeRequest::read(&text)
        .map(|request| request.text)
        .map_err(|problem| format!("the request is invalid: {problem}"))
}

/// What scheduling needs to know, for any language: the time is that of the problem's largest factor. The site's
/// factors need no allowance, because our judger's updates renew a job's deadline.
pub fn facts(definition: &Definition) -> RequestFacts {
    let times = definition.time_percent.keys().map(|language| SiteLanguages::default().time_ms(definition, language));
    let (judge_type, compilers) = match definition.judging {
        Judging::HengComparison | Judging::IcpcComparison { .. } | Judging::CmsComparison => (JudgeType::Normal, 1),
        Judging::Checker(_) => (JudgeType::Special, 2),
        Judging::Interactor(_) | Judging::Manager { .. } => (JudgeType::Interactive, 2),
    };
    RequestFacts {
        cases: u32::try_from(definition.cases.len()).unwrap_or(u32::MAX),
        cpu_time_ms: definition.case_ms(times.fold(definition.limits.time_ms, u32::max)),
        compile_time_ms: (compilers + u32::from(definition.grader().is_some())) * COMPILE_MS,
        judge_type,
    }
}

/// The largest [`StoredRequest::source_bytes`] that fit into a request, whatever the language, its options and the service's address.
pub fn source_room(definition: &Definition) -> usize {
    let longest_url = |_| "u".repeat(FILE_URL_BYTES_MAX);
    let empty = request(definition, ("", &LanguageOptions::new(), ""), *TIME_MS.end(), &longest_url);
    REQUEST_BYTES_MAX.saturating_sub(empty.to_string().len() + LANGUAGE_CHARACTERS_MAX + OPTIONS_BYTES_MAX)
}

fn request(
    definition: &Definition,
    (language, options, source): (&str, &LanguageOptions, &str),
    time_ms: u32,
    url: &impl Fn(FileHash) -> String,
) -> Value {
    // Judgers cache by the hash, so a new URL for each attempt costs no download.
    let file = |hash: FileHash| json!({"type": "url", "url": url(hash), "hashsum": hash});
    // This format can't ask for whole words, so heng's own rule applies.
    let jury = |JuryProgram { convention, program, arguments, whole_words: _ }: &JuryProgram, time_ms| {
        let options = with_rules(&program.options, (*convention == Convention::Icpc).then_some(arguments));
        executable(file(program.source), &program.language, options, limits(time_ms, 2048, 64))
    };
    let (mut judge, comparison) = match &definition.judging {
        // A problem of CMS needs typed jobs, so its request is only measured.
        Judging::HengComparison | Judging::CmsComparison => (json!({"type": "normal"}), None),
        Judging::IcpcComparison { arguments } => (json!({"type": "normal"}), Some(arguments)),
        Judging::Checker(checker) => (json!({"type": "special", "spj": jury(checker, JURY_MS)}), None),
        // heng's judger derives the wall limit from this time, and an interactor waits for the user's program.
        Judging::Interactor(interactor) | Judging::Manager { manager: interactor, .. } => {
            let time_ms = time_ms.saturating_add(JURY_MS).min(*TIME_MS.end());
            (json!({"type": "interactive", "interactor": jury(interactor, time_ms)}), None)
        }
    };
    let runtime = limits(time_ms, definition.limits.memory_mib, definition.limits.output_mib);
    let source = json!({"type": "direct", "content": source});
    judge["user"] = executable(source, language, with_rules(options, comparison), runtime);
    let cases = (0..definition.cases.len()).map(case_files);
    let cases: Vec<Value> = cases.map(|(input, output)| json!({"input": input, "output": output})).collect();
    json!({"data": file(definition.data), "judge": judge, "test": {"cases": cases, "policy": definition.policy}})
}

/// Only the problem selects the ICPC rules, never the options of a submission.
fn with_rules(options: &LanguageOptions, icpc_arguments: Option<&Vec<String>>) -> LanguageOptions {
    let mut options = options.clone();
    options.retain(|name, _| name != icpc::OPTION && name != icpc::ARGUMENTS_OPTION);
    if let Some(arguments) = icpc_arguments {
        options.insert(icpc::OPTION.to_owned(), json!(true));
        options.insert(icpc::ARGUMENTS_OPTION.to_owned(), json!(arguments));
    }
    options
}

fn executable(source: Value, language: &str, options: LanguageOptions, runtime: Value) -> Value {
    let mut compiler = limits(COMPILE_MS, 2048, 128);
    compiler["message"] = json!(10_240);
    json!({
        "source": source,
        "environment": {"language": language, "system": "Linux", "arch": "x64", "options": options},
        "limit": {"runtime": runtime, "compiler": compiler},
    })
}

fn limits(time_ms: u32, memory_mib: u32, output_mib: u32) -> Value {
    json!({"cpuTime": time_ms, "memory": u64::from(memory_mib) * MIB, "output": u64::from(output_mib) * MIB})
}

#[cfg(test)]
mod tests {
    use judge_relay_judging::problem::{CASES_MAX, Limits, Policy, Program};
    use uuid::Uuid;

    use super::*;
    use crate::callback_url::CallbackKeys;
    use crate::heng::request::CALLBACK_BASE_BYTES_MAX;

    fn definition(judging: Judging, cases: usize) -> Definition {
        Definition {
            limits: Limits { time_ms: 1000, memory_mib: 256, output_mib: 8 },
            time_percent: [("python".to_owned(), 350), ("c".to_owned(), 50)].into(),
            policy: Policy::Fuse,
            cases: vec!["secret/a name".to_owned(); cases],
            data: FileHash::of(b"zip"),
            judging,
            solutions: Vec::new(),
            skipped_solutions: Vec::new(),
            after_interactor: None,
            named_files: Default::default(),
            groups: Vec::new(),
            checker_points: None,
            languages: Default::default(),
            included: Default::default(),
            defines_eval: false,
            case_arguments: Default::default(),
            folders: None,
            passes: None,
        }
    }

    fn jury(convention: Convention) -> JuryProgram {
        let options = [("version".to_owned(), json!("gnu++20"))].into();
        let program = Program { language: "cpp".to_owned(), options, source: FileHash::of(b"jury") };
        JuryProgram {
            convention,
            program,
            arguments: vec!["strict".to_owned()],
            whole_words: convention == Convention::Heng,
        }
    }

    fn submission(language: &str, options: Value, source: &str) -> StoredRequest {
        let options = serde_json::from_value(options).expect("an object");
        StoredRequest {
            version: Uuid::nil(),
            language: language.to_owned(),
            options,
            source: source.to_owned(),
            further_files: None,
        }
    }

    fn built(definition: &Definition, submission: &StoredRequest) -> Value {
        let text = build(definition, submission, |hash| format!("http://relay.example/{hash}")).expect("valid");
        serde_json::from_str(&text).expect("JSON")
    }

    #[test]
    fn a_request_has_the_files_by_hash_and_the_time_of_its_language() {
        let definition = definition(Judging::Interactor(jury(Convention::Icpc)), 2);
        for (language, time_ms) in [("Py3", 3500), ("c", 500), ("java", 1000)] {
            let request = built(&definition, &submission(language, json!({}), "source"));
            let runtime = json!({"cpuTime": time_ms, "memory": 256 << 20, "output": 8 << 20});
            assert_eq!(request["judge"]["user"]["limit"]["runtime"], runtime);
            assert_eq!(request["judge"]["interactor"]["limit"]["runtime"]["cpuTime"], time_ms + JURY_MS);
            let hash = definition.data;
            let data = json!({"type": "url", "url": format!("http://relay.example/{hash}"), "hashsum": hash});
            assert_eq!(request["data"], data);
            let cases = json!([{"input": "1.in", "output": "1.out"}, {"input": "2.in", "output": "2.out"}]);
            assert_eq!(request["test"], json!({"cases": cases, "policy": "fuse"}));
        }
        let RequestFacts { cases, cpu_time_ms, .. } = facts(&definition);
        assert_eq!((cases, cpu_time_ms), (2, 3500));
    }

    #[test]
    fn a_script_declares_utf_8() {
        for (language, name) in [("Py3", "utf-8"), ("ruby", "utf-8"), ("plaintext", "gbk")] {
            let submission = submission(language, json!({}), "# coding=gbk\n好");
            let request = built(&definition(Judging::HengComparison, 1), &submission);
            assert_eq!(request["judge"]["user"]["source"]["content"], format!("# coding={name}\n好"));
        }
    }

    #[test]
    fn a_deadline_allows_for_all_passes_and_processes() {
        let with_passes = Definition { passes: Some(26), ..definition(Judging::Checker(jury(Convention::Icpc)), 1) };
        assert_eq!(facts(&with_passes).cpu_time_ms, 26 * 3500);
        let managed = definition(Judging::Manager { manager: jury(Convention::Cms), processes: 64 }, 1);
        assert_eq!(facts(&managed).cpu_time_ms, 3500 + 6400);
    }

    #[test]
    fn only_the_problem_selects_the_rules() {
        let lenient = json!({"icpc": true, "arguments": "float_tolerance", "className": "A"});
        let options = |judging, role: &str| {
            let mut request = built(&definition(judging, 1), &submission("java", lenient.clone(), ""));
            request["judge"][role]["environment"]["options"].take()
        };
        assert_eq!(options(Judging::HengComparison, "user"), json!({"className": "A"}));
        assert_eq!(
            options(Judging::IcpcComparison { arguments: Vec::new() }, "user"),
            json!({"icpc": true, "arguments": [], "className": "A"})
        );
        assert_eq!(options(Judging::Checker(jury(Convention::Heng)), "spj"), json!({"version": "gnu++20"}));
        assert_eq!(
            options(Judging::Checker(jury(Convention::Icpc)), "spj"),
            json!({"icpc": true, "arguments": ["strict"], "version": "gnu++20"})
        );
    }

    #[test]
    fn the_largest_source_fits_beside_the_longest_of_everything_else() {
        let keys = CallbackKeys::parse("k:0123456789abcdef0123456789abcdef").expect("keys");
        let base = format!("{:p<CALLBACK_BASE_BYTES_MAX$}", "http://relay.example/");
        let url = |hash| keys.file_url(&base, Uuid::max(), hash, i64::MAX);
        let options = json!({"a": "o".repeat(OPTIONS_BYTES_MAX - r#"{"a":""}"#.len())});
        let comparison = Judging::IcpcComparison { arguments: vec!["case_sensitive".to_owned()] };
        for judging in [Judging::HengComparison, comparison, Judging::Interactor(jury(Convention::Icpc))] {
            let definition = definition(judging, CASES_MAX);
            let room = source_room(&definition);
            let with = |bytes| submission(&"l".repeat(LANGUAGE_CHARACTERS_MAX), options.clone(), &"s".repeat(bytes));
            assert!(room > 16 << 10, "{room}");
            assert_eq!(build(&definition, &with(room), url).err(), None);
            assert!(build(&definition, &with(room + 16), url).is_err_and(|why| why.contains(&format!("for {room};"))));
        }
    }
}
