//! Each isolation that this machine offers keeps a careless program from doing harm.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixListener;

use judge_relay_judger::{Isolation, check_local_sandbox};
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};
use serde_json::json;

use crate::cases::run_cases;
use crate::harness::{Rig, Sandbox, TOKEN, kinds_of, until, with};
use crate::scheduling::withdraw;
use crate::skips::isolated_judger;
use crate::typed::{CPU, job, jury, obeying, three};

/// A judger for each isolation that this machine offers.
struct Judgers(Vec<(Isolation, Rig)>);

impl Judgers {
    #[expect(clippy::print_stdout, reason = "the output of a failed test must name the isolation")]
    fn with(&self, isolations: &[Isolation]) -> impl Iterator<Item = &Rig> {
        self.0.iter().filter(|(isolation, _)| isolations.contains(isolation)).map(|(isolation, rig)| {
            println!("isolation: {isolation}");
            rig
        })
    }
}

#[test]
fn each_contains_programs() {
    let start = |&isolation| Some((isolation, isolated_judger(isolation, "c,python,shell", &[])?));
    run_cases(
        &Judgers(Isolation::ANY.iter().filter_map(start).collect()),
        &[
            &a_validator_writes_its_message,
            &a_checker_without_tmp_rejects_nobody,
            &a_program_without_tmp_is_not_blamed,
            &only_compiled_uses_of_tmp_excuse_a_crash,
            &core_dumps_are_empty,
            &listed_protections_are_in_place,
            &mapped_input_is_not_memory,
            &own_files_cannot_fail_the_sandbox,
            &the_machine_is_out_of_reach,
            &no_process_stays_behind,
            &parallel_starts_share_no_file,
        ],
    );
}

pub fn is_running(marker: &str) -> bool {
    let mut processes = fs::read_dir("/proc").unwrap().flatten();
    processes.any(|process| fs::read_to_string(process.path().join("cmdline")).is_ok_and(|line| line.contains(marker)))
}

fn a_validator_writes_its_message(judgers: &Judgers) {
    let validator = jury("icpc", "shell", "set -eC; echo odd >$3judgemessage.txt; exit 43");
    for rig in judgers.with(Isolation::ANY) {
        rig.expect_message(&with(three("echo 3"), "/check", json!({"checker": validator})), "WrongAnswer", "odd");
    }
}

fn a_checker_without_tmp_rejects_nobody(judgers: &Judgers) {
    let checker = jury("testlib", "python", "open('/tmp/judge-relay-notes', 'w')");
    for rig in judgers.with(&[Isolation::Landlock]) {
        rig.expect(&with(three("echo 3"), "/check", json!({"checker": checker})), "SystemRuntimeError");
    }
}

fn a_program_without_tmp_is_not_blamed(judgers: &Judgers) {
    let c = "#include <stdio.h>\nint main(void) { FILE *file = tmpfile(); fputc(3, file); puts(\"3\"); }";
    let python = "import multiprocessing\nwith multiprocessing.Lock(): print(3)";
    for (isolation, kind) in [(Isolation::Bubblewrap, "Accepted"), (Isolation::Landlock, "SystemUnsupported")] {
        for rig in judgers.with(&[isolation]) {
            for (language, source) in [("c", c), ("python", python)] {
                let result = rig.expect(&job(language, source, &[("", "3")]), kind);
                assert_eq!(result.to_string().contains("Landlock"), kind != "Accepted", "{result}");
            }
            rig.expect(&job("python", "import multiprocessing\n1 / 0", &[("", "3")]), "RuntimeError");
            rig.expect(&job("c", "int main(void) { return 1; }", &[("", "3")]), "RuntimeError");
        }
    }
}

fn only_compiled_uses_of_tmp_excuse_a_crash(judgers: &Judgers) {
    let if_dropped = if cfg!(target_arch = "x86_64") { "RuntimeError" } else { "SystemUnsupported" };
    for rig in judgers.with(&[Isolation::Landlock]) {
        for (statements, kind) in [
            ("#ifndef ONLINE_JUDGE\nfreopen(\"/tmp/in\", \"r\", stdin);\n#endif", if_dropped),
            ("// tmpfile() or /dev/shm", if_dropped),
            ("fopen(\"/tmp/judge-relay-notes\", \"r\");", "SystemUnsupported"),
            ("char path[] = \"/tmp/\"; fopen(path, \"r\");", "SystemUnsupported"),
            ("fopen(\"/tmp\", \"r\");", "SystemUnsupported"),
        ] {
            let source = format!("#include <stdio.h>\nint main(void) {{\n{statements}\nreturn 1; }}");
            rig.expect(&job("c", &source, &[("", "3")]), kind);
        }
    }
}

fn core_dumps_are_empty(judgers: &Judgers) {
    for rig in judgers.with(Isolation::ANY) {
        rig.expect(&obeying(&[("cat /proc/self/coredump_filter", "00000000")]), "Accepted");
    }
}

/// A Python expression that reads the program's own set-up, and is true if the protection is in place.
fn evidence(protection: &str) -> &'static str {
    match protection {
        "bubblewrap" => "os.getppid() == 1 and (os.getuid() != 0 or os.statvfs('/proc').f_flag & os.ST_RDONLY)",
        "landlock" => "'NoNewPrivs:\\t1' in status",
        "own_user" => "min(os.getresuid()) > 65535 and not os.getgroups() and 'CapPrm:\\t' + '0' * 16 in status",
        "read_only_input" => "not os.access('/proc/self/' + 'fd/0', os.W_OK, effective_ids=True)",
        "system_call_filter" => "'Seccomp:\\t2' in status",
        "file_limit" => "all(shutil.disk_usage(path).total < 80 << 20 for path in ['.', '/tmp', '/dev/shm'])",
        "process_limit" => "resource.getrlimit(resource.RLIMIT_NPROC) == (129, 129) or in_cgroup",
        "cgroup" => "in_cgroup",
        other => panic!("unknown protection {other}"),
    }
}

fn listed_protections_are_in_place(judgers: &Judgers) {
    let source = "import os, resource, shutil\n\
                  status = open('/proc/self/status').read()\n\
                  in_cgroup = 'judge-relay-programs' in open('/proc/self/cgroup').read()\n\
                  print(bool(eval(input())))";
    for rig in judgers.with(Isolation::DEFAULT) {
        let status = rig.status().sandboxes.remove(0);
        let cases: Vec<_> = status.protections.iter().map(|name| (evidence(name), "True")).collect();
        rig.expect(&job("python", source, &cases), &vec!["Accepted"; cases.len()].join(" "));

        let has = |name: &str| status.protections.iter().any(|listed| listed == name);
        let warns = |text| status.warnings.iter().any(|warning| warning.contains(text));
        assert!(has("system_call_filter") && has("read_only_input"), "{status:?}");
        assert_eq!(warns("Delegate=yes"), !has("cgroup"));
        assert_eq!(warns("any number of processes"), !has("process_limit"));
        assert_eq!(warns("run as root"), rustix::process::geteuid().is_root() && !has("own_user"));
    }
}

#[test]
fn a_private_toolchain_is_kept() {
    let languages = tempfile::NamedTempFile::new().unwrap();
    let only_for_us =
        format!("[plaintext]\nversion = ['sh', '-c', 'id -u | grep -x {}']", rustix::process::geteuid().as_raw());
    fs::write(&languages, only_for_us).unwrap();
    let rig = Rig::new(Sandbox::Local, "plaintext", &["--languages", languages.path().to_str().unwrap()]);
    assert_eq!(rig.status().languages[0].versions, [rustix::process::geteuid().as_raw().to_string()]);
}

fn mapped_input_is_not_memory(judgers: &Judgers) {
    let source = "#include <stdio.h>\n#include <sys/mman.h>\n#include <unistd.h>\n\
                  int main() { mmap(0, lseek(0, 0, SEEK_END), PROT_READ, MAP_SHARED | MAP_POPULATE, 0, 0);\n\
                  usleep(50000); }";
    let maps = with(job("c", source, &[(&"1".repeat(7 << 20), "")]), "/program/limits/memory_bytes", 6 << 20);
    judgers.with(Isolation::ANY).next().unwrap().expect(&maps, "Accepted");
}

fn own_files_cannot_fail_the_sandbox(judgers: &Judgers) {
    let mistakes = [
        ("umask 777; echo 3 >out", "3"),
        ("echo 3 >out; chmod 0 .", "3"),
        ("umask 477; mkdir out && true >out/a && echo 3", "3"),
    ];
    for rig in judgers.with(Isolation::ANY) {
        rig.expect(&with(obeying(&mistakes), "/named_files/output", "out"), "Accepted Accepted Accepted");
    }
}

fn the_machine_is_out_of_reach(judgers: &Judgers) {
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
        "os.chmod(0, 0o700); open('/dev/' + 'stdin', 'w')".to_owned(),
        "open('/dev/nul', 'w')".to_owned(),
    ];
    let source = "import os\ntry: exec(input())\nexcept OSError: print('refused')";
    let cases = mistakes.each_ref().map(|mistake| (mistake.as_str(), "refused"));
    for rig in judgers.with(Isolation::DEFAULT) {
        rig.expect(&job("python", source, &cases), &cases.map(|_| "Accepted").join(" "));
        assert_eq!(notes.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }
}

fn no_process_stays_behind(judgers: &Judgers) {
    let seconds = format!("999.{}", std::process::id());
    let forgets_child = format!("import subprocess; subprocess.Popen(['sleep', '{seconds}'], start_new_session=True)");
    for rig in judgers.with(Isolation::ANY) {
        rig.expect(&job("python", &forgets_child, &[("", "")]), "Accepted");
        assert!(!is_running(&seconds));

        let waiting = rig.submit(&with(job("python", &format!("{forgets_child}.wait()"), &[("", "")]), CPU, 60_000));
        until(|| is_running(&seconds), |runs| *runs);
        withdraw(rig, waiting);
        until(|| is_running(&seconds), |runs| !runs);
    }
}

fn parallel_starts_share_no_file(judgers: &Judgers) {
    let source = "#include <fcntl.h>\n\
                  int main() { for (int n = 3; n < 4096; n++) if (fcntl(n, F_GETFD) >= 0) return 1; }";
    let finds_no_file = &job("c", source, &[("", ""); 100]);
    // Each judger starts its programs from its own thread of this process.
    let jobs: Vec<u32> = judgers.with(Isolation::ANY).map(|rig| rig.submit(finds_no_file)).collect();
    for (rig, job) in judgers.with(Isolation::ANY).zip(jobs) {
        assert_eq!(kinds_of(&rig.result(job)), ["Accepted"; 100].join(" "));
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
