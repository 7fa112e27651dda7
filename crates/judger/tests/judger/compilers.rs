//! How often a failing source is compiled, and what counts as a killed compiler.

use serde_json::{Value, json};

use crate::harness::{GoJudge, languages_file, with};
use crate::sandboxes::judger;
use crate::typed::job;

/// The flag `-O0` tells its compilations from those of the known good program.
fn unoptimised(language: &str, source: &str) -> Value {
    with(job(language, source, &[("", "")]), "/program/options", json!({"o2": false}))
}

#[test]
fn retries_are_few() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "cpp", &[]).ready();
    let opens_file = "#ifndef ONLINE_JUDGE\nfreopen(\"in\", \"r\", stdin);\n#endif";
    for (body, kind, compilations, has_note) in [
        (&*format!("{opens_file}\nreturn 0"), "CompileError", 3, false),
        (&format!("{opens_file}\nint concept;"), "Accepted", 2, false),
        ("bool seen = false; seen++;", "Accepted", 4, false),
        ("#ifdef ONLINE_JUDGE\nmistake\n#endif", "Accepted", 3, true),
    ] {
        let result = rig.expect(&unoptimised("cpp", &format!("int main() {{\n{body}\n}}")), kind);
        // A sandbox that responds late gets the same commands again, and that is no retry.
        let commands = sandbox.server.take_commands("-O0");
        assert_eq!(commands.len(), compilations, "{body}: {commands:#?}");
        assert_eq!(result["extra"].to_string().contains("only without ONLINE_JUDGE"), has_note, "{result}");
    }
}

#[test]
fn a_time_out_gets_no_other_flags() {
    let compiler = "while grep -q endless {source}; do :; done; gcc --std={version} {o2} {source} -o {program}";
    let languages = languages_file(&format!("c.compile = ['sh', '-c', '{compiler}']"));
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "c", &["--languages", languages.to_str().unwrap()]).ready();
    let endless = with(unoptimised("c", "endless"), "/program/compiler_limits/cpu_ms", 200);
    let result = rig.expect(&endless, "CompileTimeLimitExceeded");
    assert!(result["extra"].to_string().contains("did not finish within its limit of 0.2 s"), "{result}");
    assert_eq!(sandbox.server.runs_of("c99 -O0"), 0);
}

#[test]
fn a_retry_that_times_out_is_noted() {
    let compiler = "while [ {version}{o2} = c99-O0 ]; do :; done; gcc {source} -o {program}";
    let languages = languages_file(&format!("c.compile = ['sh', '-c', '{compiler}']"));
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "c", &["--languages", languages.to_str().unwrap()]).ready();
    let job = with(unoptimised("c", "#error nougat"), "/program/compiler_limits/cpu_ms", 1000);
    let message = rig.expect(&job, "CompileError")["extra"].to_string();
    assert!(message.contains("did not finish") && message.contains("nougat"), "{message}");
}

#[test]
fn only_a_real_kill_counts_as_one() {
    let languages = languages_file(
        r#"c.compile = ["sh", "-c", '''
        grep -q kill_compiler {source} && { sh -c 'kill -9 $$'; exit; }
        gcc -wrapper 'sh,-c,grep -q kill_pass {source} && kill -9 $$; exec "$@",sh' {source} -o {program}''']"#,
    );
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "c", &["--languages", languages.to_str().unwrap()]).ready();
    for (source, memory_checks) in [
        ("kill_compiler", 1),
        ("kill_pass", 1),
        ("#error signal: 9", 0),
        ("#error gcc: fatal error: Killed signal terminated program cc1", 0),
    ] {
        let before = sandbox.server.runs_of("dd if=");
        rig.expect(&job("c", source, &[("", "")]), "CompileError");
        assert_eq!(sandbox.server.runs_of("dd if=") - before, memory_checks, "{source}");
    }
}
