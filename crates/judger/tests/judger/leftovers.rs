//! The cases of a job share a sandbox of bubblewrap, but what one leaves behind changes nothing for the next.

use judge_relay_judger::Isolation;
use serde_json::{Value, json};

use crate::cases::run_cases;
use crate::harness::{Rig, kinds_of, languages_file, until, with};
use crate::isolation::is_running;
use crate::scheduling::withdraw;
use crate::skips::isolated_judger;
use crate::typed::{CPU, job, jury, obeying};

/// Executes its input.
const OBEYS: &str = "import os, sys\nexec(sys.stdin.read())";
/// The first program of a sandbox has this process id, after the watcher.
const IS_FIRST: &str = "print(os.getpid() == 2)";

/// What a careless program leaves behind, and an expression that is true if the next program finds none of it.
struct Leftover {
    name: &'static str,
    mistake: &'static str,
    is_gone: &'static str,
}

const LEFTOVERS: &[Leftover] = &[
    Leftover { name: "file", mistake: "open('notes', 'w')", is_gone: "not os.path.exists('notes')" },
    Leftover { name: "folder in /tmp", mistake: "os.mkdir('/tmp/notes')", is_gone: "not os.path.exists('/tmp/notes')" },
    Leftover {
        name: "POSIX memory",
        mistake: "libc.shm_open(b'/m', 0o102, 0o600)",
        is_gone: "not os.listdir('/dev/shm')",
    },
    Leftover { name: "mode", mistake: "os.chmod('.', 0o555)", is_gone: "os.access('.', os.W_OK)" },
    Leftover { name: "times", mistake: "os.utime('.', (5, 5))", is_gone: "os.stat('.').st_mtime != 5" },
    Leftover {
        name: "extended attribute",
        // tmpfs has these since Linux 6.6.
        mistake: "libc.setxattr(b'.', b'user.notes', b'1', 1, 0)",
        is_gone: "'user.notes' not in os.listxattr('.')",
    },
    Leftover {
        name: "process",
        mistake: "import subprocess; subprocess.Popen(['sleep', '999'], start_new_session=True)",
        is_gone: "os.getpid() == 2 and sorted(filter(str.isdigit, os.listdir('/proc'))) == ['1', '2']",
    },
    Leftover { name: "SysV memory", mistake: "libc.shmget(7, 4096, 0o1600)", is_gone: "libc.shmget(7, 0, 0) < 0" },
    Leftover { name: "SysV semaphore", mistake: "libc.semget(7, 1, 0o1600)", is_gone: "libc.semget(7, 0, 0) < 0" },
    Leftover { name: "SysV queue", mistake: "libc.msgget(7, 0o1600)", is_gone: "libc.msgget(7, 0) < 0" },
    Leftover {
        name: "POSIX queue",
        mistake: "ctypes.CDLL('librt.so.1').mq_open(b'/q', 0o102, 0o600, None)",
        is_gone: "ctypes.CDLL('librt.so.1').mq_open(b'/q', 0) < 0",
    },
    Leftover {
        name: "used port",
        mistake: "server = socket.create_server(('127.0.0.1', 8000))\n\
                  client = socket.create_connection(('127.0.0.1', 8000))\n\
                  server.accept()[0].close()",
        is_gone: "socket.socket().bind(('127.0.0.1', 8000)) is None",
    },
    Leftover {
        name: "priority",
        mistake: "os.setpriority(os.PRIO_PROCESS, os.getppid(), 19)",
        is_gone: "os.nice(0) == priority",
    },
    Leftover {
        name: "affinity",
        mistake: "os.sched_setaffinity(os.getppid(), [min(os.sched_getaffinity(0))])",
        is_gone: "len(os.sched_getaffinity(0)) == cores",
    },
];

#[test]
fn none_reaches_the_next_case() {
    let marked = format!("marked = {{ source = '{}', run = ['sh', '{{source}}'], test = 'echo ok' }}", marker());
    let languages = languages_file(&marked);
    let flags = ["--slots", "1", "--languages", languages.to_str().unwrap()];
    let Some(rig) = isolated_judger(Isolation::Bubblewrap, "marked,python,shell", &flags) else { return };
    run_cases(
        &rig,
        &[
            &only_one_program_shares_a_sandbox,
            &a_changed_sandbox_is_discarded,
            &an_included_file_is_new,
            &each_case_is_measured_alone,
            &only_its_own_data_is_in_reach,
            &dialogues_share_a_sandbox,
            &no_sandbox_outlasts_its_turn,
        ],
    );
}

/// Is in the command line of the sandboxes of the language `marked`.
fn marker() -> String {
    format!("leftovers-{}", std::process::id())
}

fn python(cases: &[(&str, &str)]) -> Value {
    job("python", OBEYS, cases)
}

fn only_one_program_shares_a_sandbox(rig: &Rig) {
    let job = python(&[(IS_FIRST, "True"), (IS_FIRST, "False"), (IS_FIRST, "False")]);
    rig.expect(&job, "Accepted Accepted Accepted");
    rig.expect(&job, "Accepted Accepted Accepted");
    let checker = jury("testlib", "shell", "[ $$ = 2 ] && grep -f$3 $2");
    rig.expect(&with(job, "/check", json!({"checker": checker})), "Accepted Accepted Accepted");
}

fn a_changed_sandbox_is_discarded(rig: &Rig) {
    let setup = format!(
        "import ctypes, socket\nlibc = ctypes.CDLL(None)\npriority = {}\ncores = {}\n",
        rustix::process::getpriority_process(None).unwrap(),
        rustix::thread::sched_getaffinity(None).unwrap().count(),
    );
    let is_found = |leftover: &&Leftover| {
        let mistake = format!("{setup}{}", leftover.mistake);
        let look = format!("{setup}print({})", leftover.is_gone);
        kinds_of(&rig.result(rig.submit(&python(&[(&mistake, ""), (&look, "True")])))) != "Accepted Accepted"
    };
    let found: Vec<&str> = LEFTOVERS.iter().filter(is_found).map(|leftover| leftover.name).collect();
    assert!(found.is_empty(), "the next case has found: {found:?}");
}

/// A write through a mapping changes no time of the file.
fn an_included_file_is_new(rig: &Rig) {
    let changes = "import mmap\nfile = open('data', 'r+b')\ndata = mmap.mmap(file.fileno(), 0)\n\
                   print(data[:1].decode())\ndata[:1] = b'4'";
    let included = json!({"files": {"data": {"text": "3"}}, "compiled": [], "includes_submission": false});
    rig.expect(&with(python(&[(changes, "3"); 2]), "/program/included", included), "Accepted Accepted");
}

fn each_case_is_measured_alone(rig: &Rig) {
    let is_greedy = "import time\ntable = b'x' * (40 << 20)\nprint('debug', file=sys.stderr)\n\
                     while time.process_time() < 0.5: pass";
    let job = with(python(&[(is_greedy, ""), (IS_FIRST, "False")]), "/explain", "every");
    let finish = rig.finish(rig.submit(&job));
    assert_eq!(kinds_of(&finish["result"]), "Accepted Accepted");
    let figure = |case: usize, name: &str| finish["result"]["cases"][case][name].as_u64().unwrap();
    assert!(figure(0, "memory") > 40 << 20 && figure(1, "memory") < 30 << 20, "{finish}");
    assert!(figure(0, "time") >= 500 && figure(1, "time") < figure(0, "time"), "{finish}");
    assert_eq!(finish["explanations"][1]["error_output"]["text"], "");
}

fn only_its_own_data_is_in_reach(rig: &Rig) {
    let lists_inputs = "print(os.getpid() > 2, [name for name in '01234' if os.path.exists('/inputs/' + name)])\n\
                        print('lists_inputs' in open('/inputs/0').read())";
    let lists_descriptors = "print(os.getpid() > 2, [n for n in range(99) if os.path.exists('/proc/self/' f'fd/{n}')])";
    let cases =
        [("print('first')", "first"), (lists_inputs, "True ['0']\nTrue"), (lists_descriptors, "True [0, 1, 2]")];
    rig.expect(&python(&cases), "Accepted Accepted Accepted");
}

fn dialogues_share_a_sandbox(rig: &Rig) {
    let interactor = jury("testlib", "shell", "[ $$ = 2 ] && cat $1 && read -r heard && grep -qx $heard $3");
    let is_first = "[ $$ = 2 ] && echo first || echo later\n";
    let job = with(obeying(&[(is_first, "first"), (is_first, "later")]), "/interactor", interactor);
    rig.expect(&with(job, "/check", "none"), "Accepted Accepted");
}

fn no_sandbox_outlasts_its_turn(rig: &Rig) {
    let has_sandbox = || is_running(&marker());
    rig.expect(&job("marked", "true", &[("", ""); 2]), "Accepted Accepted");
    until(has_sandbox, |has| !has);

    // Between two of these cases, the other job gets the slot and holds it.
    let paused = rig.submit(&job("marked", "sleep 1", &[("", ""); 500]));
    until(has_sandbox, |has| *has);
    let other = with(python(&[("import time; time.sleep(999)", "")]), CPU, 60_000);
    let holder = rig.submit(&with(other, "/origin/lane", "other"));
    until(has_sandbox, |has| !has);
    withdraw(rig, paused);
    withdraw(rig, holder);
}
