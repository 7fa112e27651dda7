//! Each isolation that this machine offers gives the same verdicts, and keeps a careless program from doing harm.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixListener;

use judge_relay_judger::{Isolation, check_local_sandbox};
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};
use serde_json::json;

use crate::harness::{Rig, Sandbox, TOKEN, until, with};
use crate::scheduling::withdraw;
use crate::typed::{CPU, job, jury, obeying, three};

#[expect(clippy::print_stdout, reason = "the output of a failed test must name the isolation")]
fn rigs(isolations: &[Isolation], languages: &str) -> impl Iterator<Item = Rig> {
    let offered = isolations.iter().filter(|isolation| check_local_sandbox(&[**isolation]).is_ok());
    offered.map(|isolation| {
        println!("isolation: {isolation}");
        Rig::new(Sandbox::Local, languages, &["--isolation", &isolation.to_string()])
    })
}

pub fn is_running(marker: &str) -> bool {
    let mut processes = fs::read_dir("/proc").unwrap().flatten();
    processes.any(|process| fs::read_to_string(process.path().join("cmdline")).is_ok_and(|line| line.contains(marker)))
}

#[test]
fn verdicts_are_the_same() {
    let table = [
        ("print(3)", "Accepted"),
        ("open('/dev/stdin').read(); open('/dev/stdout', 'w').write('3')", "Accepted"),
        ("import shutil; os.mkdir('a'); shutil.copy('src.py', 'b'); shutil.move('b', 'a'); print(3)", "Accepted"),
        ("print(4)", "WrongAnswer"),
        ("os.kill(0, 15)", "RuntimeError"),
        ("open('src.py', 'w'); print(3)", "RuntimeError"),
        ("numbers = [1] * 30_000_000", "MemoryLimitExceeded"),
        ("os.fork(); numbers = [1] * 6_000_000; time.sleep(99)", "MemoryLimitExceeded"),
        ("while True: print('a' * 9999)", "OutpuLimitExceeded"),
    ];
    let validator = jury("icpc", "import sys; open(sys.argv[3] + 'judgemessage.txt', 'x').write('odd'); exit(43)");
    for rig in rigs(Isolation::ANY, "c,python") {
        rig.expect(&obeying(&table.map(|row| (row.0, "3"))), &table.map(|row| row.1).join(" "));
        rig.expect(&with(job("c", "int main() { for (;;); }", &[("", "")]), CPU, 100), "TimeLimitExceeded");
        rig.expect_message(&with(three("print(3)"), "/check", json!({"checker": validator})), "WrongAnswer", "odd");
    }
}

#[test]
fn the_machine_is_out_of_reach() {
    let folder = tempfile::tempdir().unwrap();
    let notes = folder.path().join("notes");
    fs::write(&notes, "private").unwrap();
    fs::set_permissions(&notes, fs::Permissions::from_mode(0o600)).unwrap();
    let socket = folder.path().join("socket");
    let _store = UnixListener::bind(&socket).unwrap();
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    // Each is what a program does that was written for its author's computer.
    let mistakes = [
        format!("open({notes:?}).read()"),
        format!("open({notes:?}, 'w')"),
        format!("os.chmod({notes:?}, 0o644); os.remove({notes:?})"),
        format!("os.listdir({:?})", folder.path()),
        format!("import socket; socket.socket(socket.AF_UNIX).connect({socket:?})"),
        format!("import socket; socket.socket().connect(('127.0.0.1', {}))", server.local_addr().unwrap().port()),
        "os.chmod('src.py', 0o700); open('src.py', 'w')".to_owned(),
    ];
    let source = "import os\ntry: exec(input())\nexcept OSError: print('refused')";
    let cases = mistakes.each_ref().map(|mistake| (mistake.as_str(), "refused"));
    for rig in rigs(Isolation::DEFAULT, "python") {
        rig.expect(&job("python", source, &cases), &cases.map(|_| "Accepted").join(" "));
        assert_eq!(notes.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }
}

#[test]
fn no_process_stays_behind() {
    let seconds = format!("999.{}", std::process::id());
    let forgets_child = format!("import subprocess; subprocess.Popen(['sleep', '{seconds}'], start_new_session=True)");
    for rig in rigs(Isolation::ANY, "python") {
        rig.expect(&obeying(&[(&forgets_child, "")]), "Accepted");
        assert!(!is_running(&seconds));

        let waiting = rig.submit(&with(obeying(&[(&format!("{forgets_child}.wait()"), "")]), CPU, 60_000));
        until(|| is_running(&seconds).then_some(()));
        withdraw(&rig, waiting);
        until(|| (!is_running(&seconds)).then_some(()));
    }
}

/// From now on, this thread and what it starts see a kernel that lacks the system call.
fn remove_from_kernel(call: libc::c_long) {
    let missing = SeccompAction::Errno(libc::ENOSYS as u32);
    let architecture = std::env::consts::ARCH.try_into().unwrap();
    let filter = SeccompFilter::new([(call, Vec::new())].into(), SeccompAction::Allow, missing, architecture).unwrap();
    seccompiler::apply_filter(&BpfProgram::try_from(filter).unwrap()).unwrap();
}

#[test]
fn the_best_that_works_is_taken() {
    let on_poorer_kernels = || {
        let has_landlock =
            landlock::RulesetAttr::handle_access(landlock::Ruleset::default(), landlock::AccessFs::Execute)
                .and_then(landlock::Ruleset::create)
                .is_ok_and(|ruleset| Option::<std::os::fd::OwnedFd>::from(ruleset).is_some());
        remove_from_kernel(libc::SYS_mount);
        assert_eq!(check_local_sandbox(Isolation::DEFAULT).ok(), has_landlock.then_some(Isolation::Landlock));

        remove_from_kernel(libc::SYS_landlock_create_ruleset);
        assert_eq!(check_local_sandbox(Isolation::ANY), Ok(Isolation::None));
        let refusal = Rig::start(&["--sandbox", "local", "--isolation", "bubblewrap,landlock"], TOKEN).err().unwrap();
        assert!(refusal.contains("no Landlock") && refusal.contains("JUDGER_ISOLATION=none"), "{refusal}");
    };
    std::thread::spawn(on_poorer_kernels).join().unwrap();
}
