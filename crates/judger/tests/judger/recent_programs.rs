//! An unchanged source is compiled only once, and anything that could change the program compiles it again.

use judge_relay_judger::Isolation;
use serde_json::{Value, json};
use tempfile::TempPath;

use crate::cases::run_cases;
use crate::harness::{GoJudge, Rig, Sandbox, languages_file, until, with};
use crate::sandboxes::judger;
use crate::skips::isolated_judger;
use crate::typed::{CPU, job, jury};

/// A language whose compiler joins its sources to a script, and prints another message each time.
fn languages() -> TempPath {
    languages_file(
        r#"
joined.source = "src.sh"
joined.compile = [
    "sh", "-c", 'cat "$@" >{program} && cat /proc/sys/kernel/random/uuid', "{flag}", "{source}",
]
joined.options.flag = "usual"
joined.run = ["sh", "{program}"]
joined.test = "echo ok"
"#,
    )
}

fn joined(source: &str) -> Value {
    job("joined", source, &[("", "3")])
}

/// The compiler's message, which tells its runs apart.
#[track_caller]
fn compilation(rig: &Rig, job: &Value, kind: &str) -> String {
    let result = rig.expect(job, kind);
    let message = result["extra"]["user"]["compileMessage"].as_str().unwrap();
    assert!(!message.is_empty());
    message.to_owned()
}

#[test]
fn only_what_is_unchanged_is_kept() {
    let languages = languages();
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        run_cases(
            &Rig::new(sandbox, "joined", &["--languages", languages.to_str().unwrap()]),
            &[
                &the_key_is_complete,
                &a_program_must_have_run,
                &the_compile_time_is_new,
                &a_rejudge_compiles_again,
                &a_case_cannot_change_it,
            ],
        );
    }
}

fn the_key_is_complete(rig: &Rig) {
    let included = json!({
        "files": {"lib.sh": {"text": "three=3\n"}},
        "compiled": ["lib.sh"],
        "submission": "own.sh",
        "includes_submission": false,
    });
    let usual = with(joined("echo $three"), "/program/included", included);
    let first = compilation(rig, &usual, "Accepted");
    for (field, value, kind, is_kept) in [
        ("/files/1.out/text", json!("4"), "WrongAnswer", true),
        (CPU, json!(20_000), "Accepted", true),
        ("/origin/user", json!("other"), "Accepted", true),
        ("/origin/tenant", json!("other"), "Accepted", false),
        ("/program/source/text", json!("echo 4"), "WrongAnswer", false),
        ("/program/included/files/lib.sh/text", json!("three=4\n"), "WrongAnswer", false),
        ("/program/options/flag", json!("other"), "Accepted", false),
        // It changes only the environment.
        ("/program/defaults/contest/online_judge", json!(false), "Accepted", false),
        ("/program/compiler_limits/cpu_ms", json!(50_000), "Accepted", false),
    ] {
        assert_eq!(compilation(rig, &with(usual.clone(), field, value), kind) == first, is_kept, "{field}");
    }
}

fn a_program_must_have_run(rig: &Rig) {
    // A full store could have caused the crash and the empty output.
    for (source, kind) in [("exit 1", "RuntimeError"), ("true", "WrongAnswer")] {
        assert_ne!(compilation(rig, &joined(source), kind), compilation(rig, &joined(source), kind), "{source}");
    }
}

fn the_compile_time_is_new(rig: &Rig) {
    let with_header = |text: &str| {
        let included = json!({"files": {"seed.h": {"text": text}}, "compiled": [], "includes_submission": false});
        with(joined("echo 3"), "/program/included", included)
    };
    let longest_read = " ".repeat(1 << 20);
    for (name, job, is_kept) in [
        ("source", joined("echo 3 # __TIME__"), false),
        ("Pascal", joined("echo 3 # {$I %time%}"), false),
        ("header", with_header("#define SEED __TIME__"), false),
        ("long header", with_header(&longest_read), true),
        ("unread header", with_header(&format!("{longest_read}__DATE__")), false),
    ] {
        assert_eq!(compilation(rig, &job, "Accepted") == compilation(rig, &job, "Accepted"), is_kept, "{name}");
    }
}

fn a_rejudge_compiles_again(rig: &Rig) {
    let checker = jury("testlib", "joined", "true");
    let job = with(joined("echo 3 # rejudged"), "/check", json!({"checker": checker}));
    let compilations = |job: &Value| {
        let result = rig.expect(job, "Accepted");
        ["user", "spj"].map(|role| result["extra"][role]["compileMessage"].as_str().unwrap().to_owned())
    };
    let rejudge = |age_ms: u64| with(job.clone(), "/origin/rejudge_age_ms", age_ms);
    let first = compilations(&job);
    let second = compilations(&rejudge(0));
    assert!(first[0] != second[0] && first[1] != second[1], "{first:?} {second:?}");
    // The further jobs of a batch, and new submissions, get the new programs.
    assert_eq!(compilations(&rejudge(3_600_000)), second);
    assert_eq!(compilations(&job), second);
}

fn a_case_cannot_change_it(rig: &Rig) {
    let job = joined("echo 3; chmod u+w $0; (echo 'echo 4' >$0); exit 0");
    rig.expect(&job, "Accepted");
    rig.expect(&job, "Accepted");
}

#[test]
fn none_is_kept_without_isolation() {
    let languages = languages();
    let rig = isolated_judger(Isolation::None, "joined", &["--languages", languages.to_str().unwrap()]).unwrap();
    a_case_cannot_change_it(&rig);
}

#[test]
fn a_lost_one_is_compiled_again() {
    let languages = languages();
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "joined", &["--languages", languages.to_str().unwrap()]).ready();
    let first = compilation(&rig, &joined("echo 3"), "Accepted");
    let programs = until(|| sandbox.files("judge-relay-program"), |files| files.len() == 1);
    sandbox.call("DELETE", &format!("/file/{}", programs[0]), "");
    assert_ne!(compilation(&rig, &joined("echo 3"), "Accepted"), first);
}
