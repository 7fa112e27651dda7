//! Sandboxes that die, hang, lack a language or must not be used, and the files that stay in them.

use std::collections::BTreeSet;
use std::{fs, thread};

use judge_relay_judger::stand_in::{Impairment, Traits};
use judge_relay_protocol::judger_status::SandboxStatus;
use serde_json::Value;
use tempfile::NamedTempFile;

use crate::harness::{
    GoJudge, Rig, Sandbox, TOKEN, kinds_of, languages_file, plain, program, request, special, sum, until, with,
};
use crate::typed::{CPU, SLEEP, job, three};

pub fn judger(sandboxes: &[&GoJudge], languages: &str, flags: &[&str]) -> Rig {
    let urls = sandboxes.iter().map(|sandbox| sandbox.url()).collect::<Vec<_>>().join(",");
    Rig::start(&[&["--sandbox", &urls, "--only-languages", languages, "--slots", "1"], flags].concat(), TOKEN).unwrap()
}

pub fn until_working(rig: &Rig, count: usize) {
    until(|| rig.status().sandboxes, |all| all.iter().filter(|one| one.fault.is_none()).count() == count);
}

pub fn until_fault(rig: &Rig, text: &str) {
    until(|| rig.status().sandboxes.pop()?.fault, |fault| fault.as_ref().is_some_and(|fault| fault.contains(text)));
}

pub fn slow() -> Value {
    sum(program("shell", "sleep 1; echo 3"))
}

#[test]
fn sandboxes_that_end_together_cost_one_try() {
    let mut all = Vec::from([(); 5].map(|()| GoJudge::start()));
    let rig = judger(&Vec::from_iter(&all), "shell", &["--drain-ms", "0"]);
    until_working(&rig, all.len());
    rig.submit(&with(three(SLEEP), CPU, 60_000));
    let busy = until(|| rig.status().sandboxes.into_iter().find(|one| one.load > 0), Option::is_some).unwrap();
    // The job's sandbox ends last, so the job reaches no other.
    all.sort_by_key(|sandbox| sandbox.address.to_string() == busy.name);
    drop(all);
    until_working(&rig, 0);
    until(|| rig.status(), |status| status.queued == 1);
}

#[test]
fn the_jobs_of_a_hung_sandbox_are_repeated_elsewhere_and_it_is_used_again() {
    let (hanging, other) = (GoJudge::start(), GoJudge::start());
    let rig = judger(&[&hanging, &other], "shell", &[]);
    until_working(&rig, 2);
    let jobs = [rig.submit(&slow()), rig.submit(&slow())];
    hanging.server.hang(true);
    assert_eq!(jobs.map(|job| kinds_of(&rig.result(job))), ["Accepted"; 2]);
    until_working(&rig, 1);
    hanging.server.hang(false);
    until_working(&rig, 2);
}

#[test]
fn a_sandbox_that_answers_runs_is_not_silent() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "shell", &[]).ready();
    sandbox.server.impair(Some(Impairment::SlowChecks));
    let address = sandbox.address;
    let slow_check = thread::spawn(move || crate::web::call(address, "GET", "/config", &[], ""));
    while !slow_check.is_finished() {
        rig.submit(&three("sleep 0.5; echo 3"));
        let status = until(|| rig.status(), |status| status.running == 0);
        assert_eq!(status.sandboxes[0].fault, None);
    }
}

#[test]
fn an_unsafe_go_judge_gets_no_jobs_unless_that_is_allowed() {
    let any_port = "127.0.0.1:0".parse().unwrap();
    for (traits, fault) in [
        (Traits { lacks_cgroups: true, ..Traits::default() }, "no cgroups"),
        (Traits { has_symlink_fault: true, ..Traits::default() }, "symbolic links"),
    ] {
        let sandbox = GoJudge::at(any_port, traits);
        let rig = judger(&[&sandbox], "plaintext", &[]);
        until_fault(&rig, fault);
        rig.submit(&plain());
        assert_eq!(rig.status().queued, 1);
        judger(&[&sandbox], "plaintext", &["--allow-unsafe-go-judge"]).expect(&plain(), "Accepted");
    }
    let sandbox = GoJudge::at(any_port, Traits { token: Some("another".to_owned()), ..Traits::default() });
    until_fault(&judger(&[&sandbox], "plaintext", &[]), "JUDGER_SANDBOX_TOKEN");
}

#[test]
fn a_host_name_stands_for_its_addresses() {
    let sandbox = GoJudge::start();
    let both = format!("http://localhost:{},{}", sandbox.address.port(), sandbox.url());
    let rig = Rig::start(&["--sandbox", &both, "--only-languages", "plaintext"], TOKEN).unwrap().ready();
    let names: Vec<_> = rig.status().sandboxes.into_iter().map(|sandbox| sandbox.name).collect();
    assert_eq!(names, [sandbox.address.to_string()]);
}

#[test]
fn a_language_that_fails_its_self_test_everywhere_is_refused_with_the_reason() {
    let broken = "c.compile = ['no-such-compiler', '{program}']\ncpp.compile = ['sh', '-c', 'echo no {program}; exit 1']\n\
                  python.test = 'print(1)'";
    let file = languages_file(broken);
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        let rig = Rig::new(sandbox, "c,cpp,python,plaintext", &["--languages", file.to_str().unwrap()]);
        rig.expect_refusal(&sum(program("c", "")), "no-such-compiler");
        rig.expect_refusal(&sum(program("cpp", "")), "the compiler exited with code 1");
        rig.expect_refusal(&special(plain(), program("python", "")), "judge.spj.environment.language python failed");
        rig.expect(&plain(), "Accepted");
        let status = rig.status().sandboxes.remove(0);
        assert_eq!(
            (status.fault, status.languages, status.failed_languages.len()),
            (None, vec!["plaintext".into()], 3)
        );
    }
}

#[test]
fn a_missing_language_counts_as_broken_only_if_it_is_expected() {
    let sandbox = GoJudge::start();
    let is_python_broken = |rig: &Rig| {
        let has_failed = |all: &Vec<SandboxStatus>| all.iter().any(|one| one.failure_of("python").is_some());
        until(|| rig.status().sandboxes, has_failed)[0].broken_languages().contains(&"python")
    };
    let all_languages = "";
    sandbox.server.impair(Some(Impairment::NoPython));
    assert!(!is_python_broken(&judger(&[&sandbox], all_languages, &[])), "never installed");
    assert!(is_python_broken(&judger(&[&sandbox], "python", &[])), "asked for");

    sandbox.server.impair(Some(Impairment::BrokenToolchains));
    assert!(is_python_broken(&judger(&[&sandbox], all_languages, &[])), "installed, but never worked");

    sandbox.server.impair(None);
    let rig = judger(&[&sandbox], all_languages, &["--drain-ms", "0"]);
    let prints = job("python", "print(3)", &[("", "3")]);
    rig.expect(&prints, "Accepted");
    sandbox.server.impair(Some(Impairment::NoPython));
    rig.submit(&prints);
    assert!(is_python_broken(&rig), "worked, and was then removed");
}

#[test]
fn a_job_that_was_accepted_before_its_language_failed_gets_no_verdict() {
    let (file, sandbox) = (NamedTempFile::new().unwrap(), GoJudge::start());
    fs::write(&file, "plaintext.run = ['false']").unwrap();
    sandbox.server.hang(true);
    let rig = judger(&[&sandbox], "plaintext", &["--languages", file.path().to_str().unwrap()]);
    let job = rig.submit(&plain());
    sandbox.server.hang(false);
    assert_eq!(kinds_of(&rig.result(job)), "SystemError");
    rig.expect_refusal(&plain(), "failed its self-test");
}

#[test]
fn programs_as_root_give_a_warning() {
    for runs_programs_as_root in [true, false] {
        let sandbox =
            GoJudge::at("127.0.0.1:0".parse().unwrap(), Traits { runs_programs_as_root, ..Traits::default() });
        let warnings = judger(&[&sandbox], "plaintext", &[]).ready().status().sandboxes.remove(0).warnings;
        assert_eq!(warnings.concat().contains("-container-cred-start"), runs_programs_as_root);
    }
}

#[test]
fn a_checker_is_compiled_once_and_again_after_the_sandbox_has_lost_it() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "c,plaintext", &[]);
    let job = special(plain(), program("c", "#include <stdio.h>\nint main() { puts(\"ok\"); }"));
    let judged_with = || {
        rig.expect(&job, "Accepted");
        until(|| sandbox.files("judge-relay-program"), |files| files.len() == 1)
    };
    let first = judged_with();
    assert_eq!(judged_with(), first);
    sandbox.call("DELETE", &format!("/file/{}", first[0]), "");
    assert_ne!(judged_with(), first);
    assert_eq!(rig.updates(3).iter().filter(|state| *state == "preparing").count(), 1);
}

fn leave_file(sandbox: &GoJudge, name: &str) {
    let form =
        format!("--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"{name}\"\r\n\r\nx\r\n--b--\r\n");
    assert_eq!(sandbox.call("POST", "/file", &form).word(), "200");
}

#[test]
fn judgers_delete_only_orphans() {
    let sandbox = GoJudge::start();
    // Room for two files.
    let rig = judger(&[&sandbox], "plaintext", &["--sandbox-cache-bytes", "131072"]);
    rig.expect(
        &request(program("plaintext", ""), &["a", "b", "c", "d"].map(|input| (input, ""))),
        &["Accepted"; 4].join(" "),
    );
    let standby = judger(&[&sandbox], "plaintext", &["--sandbox-cache-bytes", "0"]).ready();
    let uploads = || sandbox.files("judger-upload").into_iter().collect::<BTreeSet<_>>();
    let cached = until(uploads, |files| files.len() == 2);
    // Both judgers have seen the cached files before they see this orphan.
    leave_file(&sandbox, "judge-relay-output");
    leave_file(&sandbox, "foreign");
    until(|| sandbox.files("judge-relay-output"), Vec::is_empty);
    assert_eq!(uploads(), cached);
    drop((rig, standby));
    assert_eq!(sandbox.files(""), sandbox.files("foreign"));
    assert_eq!(sandbox.files("foreign").len(), 1);
}

#[test]
fn local_stands_beside_go_judge() {
    let remote = GoJudge::start();
    let both = format!("local, {}=2", remote.url());
    let flags = ["--sandbox", &both, "--slots", "1", "--only-languages", "shell", "--drain-ms", "0"];
    let rig = Rig::start(&flags, TOKEN).unwrap();
    until_working(&rig, 2);
    for _ in 0..4 {
        rig.submit(&with(three(SLEEP), CPU, 60_000));
    }
    let status = rig.status();
    let is_warned = |one: &SandboxStatus| one.warnings.concat().contains("beside its data");
    let seen: Vec<_> = status.sandboxes.iter().map(|one| (&*one.name, one.slots, one.load, is_warned(one))).collect();
    assert_eq!(seen, [(&*remote.address.to_string(), 2, 2, false), ("local", 1, 1, true)]);
    assert_eq!(status.queued, 1);
}

#[test]
fn a_slow_self_test_delays_no_other_language() {
    let languages = languages_file("heavy = { source = 'a.sh', run = ['sh', '{source}'], test = 'sleep 999' }");
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "heavy,plaintext", &["--languages", languages.to_str().unwrap()]);
    // The source of the slow test.
    until(|| sandbox.files("judger-upload"), |files| !files.is_empty());
    rig.expect(&plain(), "Accepted");
    assert_eq!(sandbox.server.runs_of("a.sh"), 0);
}

#[test]
#[ignore = "slow"]
fn a_self_test_that_hangs_frees_its_slot() {
    let folder = tempfile::tempdir().unwrap();
    let marker = folder.path().join("hangs");
    let compiler = format!("while [ -e {} ]; do sleep 0.1; done; gcc {{source}} -o {{program}}", marker.display());
    let languages = languages_file(&format!("c.compile = ['sh', '-c', '{compiler}']"));
    let flags = ["--languages", languages.to_str().unwrap(), "--isolation", "none", "--slots", "1"];
    let rig = Rig::new(Sandbox::Local, "c,plaintext", &flags);
    fs::write(&marker, "").unwrap();
    let hanging = rig.submit(&with(job("c", "int main() {}", &[("", "")]), "/program/compiler_limits/cpu_ms", 3000));
    rig.expect(&plain(), "Accepted");
    let failed = rig.status().sandboxes.remove(0).failed_languages;
    assert!(failed[0].reason.contains("self-test hangs"), "{failed:?}");
    fs::remove_file(&marker).unwrap();
    assert_eq!(kinds_of(&rig.result(hanging)), "Accepted");
}

#[test]
fn a_host_with_an_old_env_judges() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "shell", &[]).ready();
    let is_warned = |rig: &Rig| rig.status().sandboxes[0].warnings.concat().contains("coreutils");
    rig.expect(&three("exit 125"), "RuntimeError");
    assert!(sandbox.server.runs_of("--default-signal sh src.sh") > 0 && !is_warned(&rig));

    sandbox.server.impair(Some(Impairment::OldEnv));
    rig.expect(&three("echo 3"), "Accepted");
    assert!(is_warned(&rig));
    drop(rig);
    judger(&[&sandbox], "shell", &[]).ready().expect(&three("echo 3"), "Accepted");
}

#[test]
fn plain_c_needs_no_env() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "c", &[]).ready();
    for (body, kind, starts_by_env) in [("", "Accepted", 0), ("raise(15);", "RuntimeError", 1)] {
        rig.expect(&job("c", &format!("int main() {{ {body} }}"), &[("", "")]), kind);
        assert_eq!(sandbox.server.runs_of("--default-signal ./"), starts_by_env);
    }
}

#[test]
fn a_busy_program_is_started_again() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "c", &[]).ready();
    let starts = |source: &str, kind: &str| {
        let before = sandbox.server.runs_of("--default-signal ./");
        rig.expect(&job("c", &format!("#include <signal.h>\n{source}"), &[("", "")]), kind);
        sandbox.server.runs_of("--default-signal ./") - before
    };
    sandbox.server.impair(Some(Impairment::BusyProgram(4)));
    assert_eq!(starts("int main() {}", "Accepted"), 5);
    // One more is a fault of the sandbox, after which the job goes on.
    sandbox.server.impair(Some(Impairment::BusyProgram(5)));
    assert!(starts("int main() {}", "Accepted") > 5);

    let fails_with = |text: &str| format!("#include <stdio.h>\nint main() {{ fputs({text:?}, stderr); return 126; }}");
    let usual = starts(&fails_with("error"), "RuntimeError");
    assert!(starts(&fails_with("/usr/bin/env: './judge-relay-program': Text file busy"), "RuntimeError") <= usual);
}

#[test]
fn a_failed_start_is_no_exit_code() {
    let languages = languages_file("plaintext.run = ['no-such-command']");
    let rig = Rig::new(Sandbox::GoJudge, "plaintext,shell", &["--languages", languages.to_str().unwrap()]);
    rig.expect_refusal(&plain(), "cannot be started");
    for code in [2, 126, 127] {
        rig.expect_message(&three(&format!("exit {code}")), "RuntimeError", &format!("exited with code {code}"));
    }
}
