//! Under Landlock, no system call changes another process of the judger's user. Each call aims only at a `sleep` that
//! the test has started for it.

use std::process::{Child, Command};
use std::thread;

use judge_relay_judger::Isolation;
use libc::c_long;
use rustix::thread::{CapabilitySet, CapabilitySets, set_capabilities, set_no_new_privs};

use crate::cases::run_cases;
use crate::harness::{Rig, languages_file};
use crate::skips::isolated_judger;
use crate::typed::job;

/// Makes the call in its input. Prints the result, and whether the target has kept its settings.
const CALLER: &str = r#"
import ctypes, errno, os, struct
libc = ctypes.CDLL(None, use_errno=True)
target, ioprio_get, number = map(int, input().split())
pidfd = os.pidfd_open(target)
one_core = (1 << min(os.sched_getaffinity(0))).to_bytes(128, 'little')
queued = struct.pack('3i116x', 0, 0, -1)
byte = ctypes.create_string_buffer(1)
vector = struct.pack('2Q', ctypes.addressof(byte), 1)

def call(*arguments):
    return libc.syscall(*(ctypes.c_long(one) if isinstance(one, int) else one for one in arguments))

def settings():
    scheduling = os.sched_getaffinity(target), os.sched_getscheduler(target), os.getpriority(os.PRIO_PROCESS, target)
    return scheduling, call(ioprio_get, 1, target), open(f'/proc/{target}/limits').read()

before = settings()
result = 'done' if call(number, *eval(input())) >= 0 else errno.errorcode[ctypes.get_errno()]
print(result, settings() == before)
"#;

enum Guard {
    Ignored,
    Refused,
    Hidden,
    /// Landlock's rule for `ptrace`.
    Trace,
    /// Landlock's scope, which older kernels lack.
    Scope,
}

/// A system call, with its arguments in Python.
struct Call {
    number: c_long,
    arguments: &'static str,
    guard: Guard,
}

const fn call(number: c_long, arguments: &'static str, guard: Guard) -> Call {
    Call { number, arguments, guard }
}

/// The signal 0 only asks for the permission.
const CALLS: &[Call] = &[
    call(libc::SYS_sched_setaffinity, "target, 128, one_core", Guard::Ignored),
    call(libc::SYS_sched_setscheduler, "target, os.SCHED_BATCH, bytes(4)", Guard::Ignored),
    call(libc::SYS_sched_setattr, "target, struct.pack('2IQi28x', 48, os.SCHED_BATCH, 0, 19), 0", Guard::Ignored),
    // The kernel would refuse this priority.
    call(libc::SYS_sched_setparam, "target, struct.pack('i', 1)", Guard::Ignored),
    call(libc::SYS_setpriority, "os.PRIO_PROCESS, target, 19", Guard::Ignored),
    call(libc::SYS_ioprio_set, "1, target, 3 << 13", Guard::Ignored),
    call(libc::SYS_prlimit64, "target, 7, struct.pack('2Q', 9, 9), 0", Guard::Refused),
    call(libc::SYS_openat, "0, b'/proc/%d/oom_score_adj' % target, os.O_WRONLY", Guard::Refused),
    call(libc::SYS_process_madvise, "pidfd, vector, 1, 20, 0", Guard::Refused),
    call(libc::SYS_perf_event_open, "bytes(128), target, -1, -1, 0", Guard::Hidden),
    // It would only look up the caller's own keyring.
    call(libc::SYS_keyctl, "0, -1, 0", Guard::Hidden),
    call(libc::SYS_ptrace, "0x4206, target, 0, 0", Guard::Trace),
    call(libc::SYS_process_vm_writev, "target, vector, 1, struct.pack('2Q', 0, 1), 1, 0", Guard::Trace),
    call(libc::SYS_pidfd_getfd, "pidfd, 0, 0", Guard::Trace),
    call(libc::SYS_move_pages, "target, 0, 0, 0, 0, 0", Guard::Trace),
    call(libc::SYS_migrate_pages, "target, 2, struct.pack('Q', 1), struct.pack('Q', 1)", Guard::Trace),
    call(libc::SYS_kill, "target, 0", Guard::Scope),
    call(libc::SYS_tkill, "target, 0", Guard::Scope),
    call(libc::SYS_tgkill, "target, target, 0", Guard::Scope),
    call(libc::SYS_rt_sigqueueinfo, "target, 0, queued", Guard::Scope),
    call(libc::SYS_rt_tgsigqueueinfo, "target, target, 0, queued", Guard::Scope),
    call(libc::SYS_pidfd_send_signal, "pidfd, 0, 0, 0", Guard::Scope),
];

/// A process of this user. It has no capabilities, because those alone would protect a process of root.
struct Target(Child);

impl Target {
    fn start() -> Target {
        let without_capabilities = || {
            let none = CapabilitySet::empty();
            set_capabilities(None, CapabilitySets { effective: none, permitted: none, inheritable: none }).unwrap();
            set_no_new_privs(true).unwrap();
            Target(Command::new("sleep").arg("600").spawn().unwrap())
        };
        thread::spawn(without_capabilities).join().unwrap()
    }
}

impl Drop for Target {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

#[test]
fn landlock_protects_them() {
    // A toolchain that works only for this user keeps a judger of root from giving programs users of their own.
    let user = rustix::process::geteuid().as_raw();
    let languages = languages_file(&format!("python.version = ['sh', '-c', 'id -u | grep -x {user}']"));
    let flags = ["--languages", languages.to_str().unwrap()];
    let Some(rig) = isolated_judger(Isolation::Landlock, "c,python", &flags) else { return };
    assert!(!rig.status().sandboxes[0].protections.contains(&"own_user".to_owned()));
    run_cases(&rig, &[&no_call_changes_the_target, &a_program_may_pin_its_threads]);
}

fn no_call_changes_the_target(rig: &Rig) {
    let warns_of_signals = rig.status().sandboxes[0].warnings.concat().contains("can end this user's other processes");
    let mut failures = Vec::new();
    for Call { number, arguments, guard } in CALLS {
        let results: &[&str] = match guard {
            Guard::Ignored => &["done"],
            // A container may refuse the call first.
            Guard::Refused => &["EACCES", "EPERM"],
            Guard::Hidden => &["ENOSYS"],
            // A kernel without NUMA lacks the calls that move pages.
            Guard::Trace => &["EPERM", "ENOSYS"],
            Guard::Scope if warns_of_signals => &["done"],
            Guard::Scope => &["EPERM"],
        };
        let target = Target::start();
        let input = format!("{} {} {number}\n{arguments}\n", target.0.id(), libc::SYS_ioprio_get);
        let finish = rig.finish(rig.submit(&job("python", CALLER, &[(&input, "")])));
        let printed = finish["explanations"][0]["output"]["text"].as_str().unwrap_or_default().trim();
        if !results.iter().any(|result| printed == format!("{result} True")) {
            failures.push(format!("call {number} with {arguments}: {}", finish["explanations"]));
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

fn a_program_may_pin_its_threads(rig: &Rig) {
    let source = r#"
        #define _GNU_SOURCE
        #include <assert.h>
        #include <pthread.h>
        #include <sched.h>
        static void *work(void *nothing) { return nothing; }
        int main(void) {
            cpu_set_t cores;
            CPU_ZERO(&cores);
            CPU_SET(sched_getcpu(), &cores);
            pthread_attr_t pinned;
            pthread_t thread;
            pthread_attr_init(&pinned);
            pthread_attr_setaffinity_np(&pinned, sizeof cores, &cores);
            assert(!pthread_create(&thread, &pinned, work, 0) && !pthread_join(thread, 0));
            assert(!pthread_setaffinity_np(pthread_self(), sizeof cores, &cores));
            assert(!sched_setaffinity(0, sizeof cores, &cores));
            assert(!sched_getaffinity(0, sizeof cores, &cores) && CPU_COUNT(&cores) == 1);
        }"#;
    rig.expect(&job("c", source, &[("", "")]), "Accepted");
}
