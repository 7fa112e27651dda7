//! Real programs get the right kinds, in the local sandbox and through the client of go-judge.

use serde_json::{Value, json};

use crate::cases::run_cases;
use crate::harness::{BUILT_IN_LANGUAGES, Rig, Sandbox, plain, program, request, special, sum, with};

const CPU: &str = "/limit/runtime/cpuTime";
const OPTIONS: &str = "/environment/options";

#[test]
fn local() {
    check(Sandbox::Local);
}

#[test]
fn go_judge() {
    check(Sandbox::GoJudge);
}

fn check(sandbox: Sandbox) {
    let testlib = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&testlib, "#define FROM_TESTLIB 3").unwrap();
    let flags = [BUILT_IN_LANGUAGES, ["--testlib", testlib.path().to_str().unwrap()]].concat();
    run_cases(
        &Rig::new(sandbox, "c,cpp,python,plaintext", &flags),
        &[
            &the_ends_of_c_programs,
            &the_ends_of_python_programs,
            &compilers_with_their_options_and_limits,
            &comparison_and_policies,
            &checkers,
            &interactors,
        ],
    );
}

fn c(main: &str) -> Value {
    program("c", &format!("#include <stdio.h>\n#include <stdlib.h>\nint main(int argc, char **argv) {{ {main} }}"))
}

fn python(source: &str) -> Value {
    program("Python3", source)
}

fn the_ends_of_c_programs(rig: &Rig) {
    let mistakes = c(r#"
        int what, mib = 0;
        scanf("%d %d", &what, &mib);
        volatile char *memory = malloc(500 << 20);
        for (long at = 0; at < (long)mib << 20; at += 4096) memory[at] = 1;
        if (what == 1) *(volatile int *)0 = 1;
        if (what == 2) abort();
        if (what == 3) for (;;) puts("again and again and again and again");
        if (what == 4) for (int line = 0; line < 5 << 10; line++) printf("%1023s\n", "");
        if (what == 5) for (int line = 0; line < 5 << 10; line++) fprintf(stderr, "%1023s\n", "");
        if (what == 6) { volatile char on_stack[30 << 20]; for (int at = sizeof on_stack - 1; at > 0; at -= 4096) on_stack[at] = 1; }
        puts("3");
        return what == 7;"#);
    let inputs = ["0 40", "0 200", "1", "2", "3", "4", "5", "6", "7"];
    let result = rig.expect(
        &request(mistakes, &inputs.map(|input| (input, "3"))),
        "Accepted MemoryLimitExceeded RuntimeError RuntimeError OutpuLimitExceeded OutpuLimitExceeded Accepted Accepted \
         RuntimeError",
    );
    assert!((40 << 20..50 << 20).contains(&result["cases"][0]["memory"].as_u64().unwrap()), "{result}");
    let crash = result["cases"][2]["extraMessage"].as_str().unwrap();
    assert!(crash.starts_with("the program was ended by signal 11: invalid memory access"), "{crash}");
    assert_eq!(rig.updates(rig.last_job()), ["preparing", "judging"]);

    let result = rig.expect(&sum(with(c("for (;;);"), CPU, 200)), "TimeLimitExceeded");
    assert!(result["cases"][0]["time"].as_u64().unwrap() > 0, "{result}");
}

fn the_ends_of_python_programs(rig: &Rig) {
    let result = rig.expect(&sum(python("print(sum(map(int, input().split())))")), "Accepted");
    assert_eq!(result.get("extra"), None);
    rig.expect(&sum(python("print(3")), "RuntimeError");
    rig.expect(&sum(python("numbers = [1] * 30_000_000")), "MemoryLimitExceeded");
    rig.expect(&sum(with(python("while True: print('a' * 1000)"), CPU, 500)), "OutpuLimitExceeded");
    rig.expect(&sum(with(python("import time; time.sleep(100)"), CPU, 200)), "TimeLimitExceeded");
    // Bytes that are not UTF-8 must not be taken for the replacement character.
    rig.expect(&request(python("import os; os.write(1, b'\\xff')"), &[("", "\u{fffd}")]), "WrongAnswer");
    // A solution that was written for files finds none.
    rig.expect(&sum(python("print(open('0.out').read())")), "RuntimeError");
}

fn compilers_with_their_options_and_limits(rig: &Rig) {
    let source = "#include <cstdio>\n#include \"testlib.h\"\n#ifdef __OPTIMIZE__\n#error\n#endif\n\
                  consteval int three() { return FROM_TESTLIB; }\nint main() { std::printf(\"%d\", *new int(three())); }";
    let options = json!({"version": "c++20", "o2": false, "testlib": true, "other": [1]});
    let result = rig.expect(&sum(with(program("C++", source), OPTIONS, options)), "Accepted");
    assert!(result["extra"]["user"]["compileTime"].as_u64().unwrap() > 0, "{result}");

    let broken = c(&format!("{} x;\n", "missing".repeat(50)).repeat(50));
    let result = rig.expect(&request(broken, &[("", ""); 2]), "CompileError CompileError");
    let message = result["extra"]["user"]["compileMessage"].as_str().unwrap();
    assert!(message.contains("error") && (990..=1000).contains(&message.len()), "{message}");
    assert_eq!(rig.updates(rig.last_job()), ["preparing"]);

    let warned = c("\n#warning careful\nputs(\"3\");");
    let result = rig.expect(&sum(warned.clone()), "Accepted");
    assert!(result["extra"]["user"]["compileMessage"].as_str().unwrap().contains("careful"), "{result}");
    rig.expect(&request(warned, &[]), "");

    rig.expect(&sum(with(c(""), "/limit/compiler/memory", 4 << 20)), "CompileMemoryLimitExceed");
    let slow = "constexpr long sum(long n) { long s = 0; for (long i = 0; i < n; i++) for (long j = 0; j < n; j++) s++; return s; }\n\
                static_assert(sum(100000)); int main() {}";
    rig.expect(&sum(with(program("cpp", slow), "/limit/compiler/cpuTime", 200)), "CompileTimeLimitExceeded");
}

fn comparison_and_policies(rig: &Rig) {
    let table = [
        ("1 2 \r\n\n\n", "1 2", "Accepted"),
        ("1\t\n2\u{c}", "1\r\n2\n", "Accepted"),
        ("", "\n", "Accepted"),
        ("12\n", "1 2\n", "PresentationError"),
        (" 1\n", "1\n", "PresentationError"),
        ("1\n2\n", "1 2\n", "WrongAnswer"),
        ("\n1\n", "1\n", "WrongAnswer"),
        ("1\u{b}", "1", "WrongAnswer"),
        ("yes", "YES", "WrongAnswer"),
    ];
    let echo = c("for (int byte; (byte = getchar()) != EOF;) putchar(byte);");
    rig.expect(
        &request(echo, &table.map(|(output, expected, _)| (output, expected))),
        &table.map(|row| row.2).join(" "),
    );

    let cases = request(program("plaintext", "3"), &[("", "3"), ("", "4"), ("", "3")]);
    rig.expect(&cases, "Accepted WrongAnswer Accepted");
    let result = rig.expect(&with(cases, "/test/policy", "fuse"), "Accepted WrongAnswer Unjudged");
    assert_eq!(result["cases"][2], json!({"name": "2", "kind": "Unjudged", "time": 0, "wallTime": 0, "memory": 0}));
    rig.expect_message(&with(plain(), "/test/cases/0/output", "nothing"), "SystemError", "the file nothing");
}

fn checkers(rig: &Rig) {
    let reads_all = python("import sys\nprint('ok', [open(file).read() for file in [0, 3, 4, *sys.argv[1:]]])");
    let result = rig.expect(&special(request(program("plaintext", "u"), &[("i", "a")]), reads_all), "Accepted");
    assert_eq!(result["cases"][0]["extraMessage"], "ok ['u', 'i', 'a', 'i', 'u', 'a']");

    let obeys = c(r#"
        int code; char word[9] = "";
        fscanf(fopen(argv[1], "r"), "%d %8s", &code, word);
        if (code == 99) abort();
        fprintf(stderr, "%s%2000s", word, "");
        return code;"#);
    let inputs = ["0 OK", "0 ac", "0", "1 ok", "2 PE", "2 wrong", "8", "3 FAIL", "42 ok", "99"];
    rig.expect(
        &special(request(program("plaintext", ""), &inputs.map(|input| (input, ""))), obeys),
        "Accepted Accepted WrongAnswer WrongAnswer PresentationError WrongAnswer WrongAnswer SystemRuntimeError \
         SystemRuntimeError SystemRuntimeError",
    );
    let result = rig.expect(&special(plain(), c("int x")), "SystemCompileError");
    let failure = &rig.finish(rig.last_job())["checker_failure"];
    assert_eq!(failure["error_output"]["text"], result["extra"]["spj"]["compileMessage"]);
    assert!(result["extra"]["spj"]["compileMessage"].as_str().unwrap().contains("error"), "{result}");
    rig.expect(&special(plain(), with(python("while True: pass"), CPU, 200)), "SystemTimeLimitExceed");
    rig.expect(&special(sum(python("1 / 0")), python("print('ok')")), "RuntimeError");
}

fn interactors(rig: &Rig) {
    let interactor = c(r#"
        int secret, guess;
        fscanf(fopen(argv[1], "r"), "%d", &secret);
        for (int round = 0; round < 10 && scanf("%d", &guess) == 1; round++) {
            puts(guess < secret ? "higher" : guess > secret ? "lower" : "right");
            fflush(stdout);
            if (guess == secret) return fputs("ok", stderr), 0;
        }
        return fputs("not found", stderr), 1;"#);
    // On a busy host, a program that waits may get a multiple of this time.
    let interactor = with(interactor, CPU, 200);
    let game = |user| {
        let request = with(request(user, &[("700", "")]), "/judge/type", "interactive");
        with(request, "/judge/interactor", interactor.clone())
    };
    let bisects = "low, high = 1, 1000\nwhile True:\n  guess = (low + high) // 2\n  answer = input(f'{guess}\\n')\n  \
                   if answer == 'right': break\n  low, high = (guess + 1, high) if answer == 'higher' else (low, guess - 1)";
    rig.expect_message(&game(python(bisects)), "Accepted", "ok");
    // It leaves before the interactor answers.
    rig.expect_message(&game(python("print(3)")), "WrongAnswer", "not found");
    // It crashes, whatever the interactor says then.
    rig.expect(&game(python("1 / 0")), "RuntimeError");
    rig.expect(&game(python("input('700\\n'); 1 / 0")), "RuntimeError");
    // It reads on after the interactor has left.
    rig.expect_message(&game(with(python("while True: input('1\\n')"), CPU, 500)), "WrongAnswer", "not found");
    // It asks all its questions before it reads an answer, which fills more than one pipe in each direction.
    let echo = python("import os\nfor _ in range(50): os.write(1, os.read(0, 4096))\nos.write(2, b'ok')");
    let asks_ahead = python("import os, sys\nfor _ in range(50): os.write(1, b'?' * 4096)\nsys.stdin.read()");
    rig.expect(&with(game(asks_ahead), "/judge/interactor", echo), "Accepted");
    // Both wait, because it does not flush.
    rig.expect(&game(with(c(r#"puts("700"); getchar();"#), CPU, 200)), "TimeLimitExceeded");
}

/// The toolchain of the tests themselves. go-judge would need it in its mounts.
#[test]
fn rust_from_the_home_folder() {
    let rig = Rig::new(Sandbox::Local, "rust", &[]);
    let user = program("rust", "fn main() { let _ = async {}; println!(\"3\"); }");
    rig.expect(&sum(with(user, OPTIONS, json!({"edition": 2021}))), "Accepted");
}
