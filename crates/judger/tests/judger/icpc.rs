//! The ICPC rules for the comparison, validators and interactors, in both sandboxes.

use serde_json::{Value, json};

use crate::harness::{Rig, Sandbox, in_both_sandboxes, plain, program, request, special, with};

in_both_sandboxes!(the_comparison, validators, interactors);

const CPU: &str = "/limit/runtime/cpuTime";

fn icpc(program: Value, arguments: Value) -> Value {
    with(program, "/environment/options", json!({"icpc": true, "arguments": arguments}))
}

fn python(source: &str) -> Value {
    program("python", source)
}

fn the_comparison(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "plaintext", &[]);
    let judged = |arguments| {
        let user = icpc(program("plaintext", "yes\n 0.333"), arguments);
        request(user, &[("", "YES 0.333"), ("", "yes 0.3333"), ("", "yes0.333")])
    };
    rig.expect(&judged(Value::Null), "Accepted WrongAnswer WrongAnswer");
    rig.expect(&judged(json!(["case_sensitive", "float_tolerance", "1e-3"])), "WrongAnswer Accepted WrongAnswer");
    rig.expect_refusal(&judged(json!(["fuzzy"])), "judge.user.environment.options.arguments must not have fuzzy");
    rig.expect_refusal(&judged(json!("case_sensitive")), "arguments must be a list of texts");
}

fn validators(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "python,plaintext", &[]);
    let reads_all = python(
        "import sys\n\
         seen = [open(file).read() for file in [*sys.argv[1:3], 0]] + sys.argv[4:]\n\
         print('noise' * 9999); print('noise' * 9999, file=sys.stderr)\n\
         open(sys.argv[3] + 'judgemessage.txt', 'x').write(str(seen))\n\
         sys.exit(42)",
    );
    let two_cases = request(program("plaintext", "u"), &[("i", "a"); 2]);
    let result = rig.expect(&special(two_cases, icpc(reads_all, json!(["$HOME", "a b"]))), "Accepted Accepted");
    assert_eq!(result["cases"][1]["extraMessage"], "['i', 'a', 'u', '$HOME', 'a b']");

    let obeys = python("import sys\nprint('ok', file=sys.stderr)\nsys.exit(int(open(sys.argv[1]).read()))");
    let codes = request(program("plaintext", ""), &[("42", ""), ("43", ""), ("0", ""), ("1", "")]);
    let result = rig.expect(
        &special(codes.clone(), icpc(obeys.clone(), json!([]))),
        "Accepted WrongAnswer SystemRuntimeError SystemRuntimeError",
    );
    assert_eq!(result["cases"][1]["extraMessage"], "ok");
    assert!(result["cases"][2]["extraMessage"].as_str().unwrap().contains("42 or 43"), "{result}");
    // The convention is never guessed.
    rig.expect(&special(codes, obeys), "SystemRuntimeError SystemRuntimeError Accepted WrongAnswer");
    rig.expect(&special(plain(), icpc(with(python("while True: pass"), CPU, 200), json!([]))), "SystemTimeLimitExceed");
}

fn interactors(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "c,python", &[]);
    let validator = python(
        "import sys\n\
         guess = sys.stdin.readline().strip()\n\
         open(sys.argv[3] + 'judgemessage.txt', 'w').write('guessed ' + guess)\n\
         print('thanks', flush=True)\n\
         sys.exit(0 if guess == 'bug' else 42 if guess == open(sys.argv[1]).read() else 43)",
    );
    let game = |main: &str| {
        let source = format!("#include <stdio.h>\nint main() {{ setbuf(stdout, 0); {main} }}");
        let request = request(with(program("c", &source), CPU, 1000), &[("7", "")]);
        with(with(request, "/judge/type", "interactive"), "/judge/interactor", icpc(validator.clone(), json!([])))
    };
    rig.expect_message(&game(r#"puts("7");"#), "Accepted", "guessed 7");
    rig.expect(&game(""), "WrongAnswer");
    // The validator rejects first. Then the program fails at the end of its input, or writes for ever.
    rig.expect_message(&game(r#"puts("6"); while (getchar() != EOF); return 1;"#), "WrongAnswer", "guessed 6");
    rig.expect_message(&game(r#"for (;;) puts("6");"#), "WrongAnswer", "guessed 6");
    // The program fails first, and the validator rejects the end of its input.
    rig.expect(&game("return 1;"), "RuntimeError");
    rig.expect(&game("for (;;);"), "TimeLimitExceeded");
    // Acceptance does not excuse a later failure, but a failure of the validator comes before all.
    rig.expect(&game(r#"puts("7"); while (getchar() != EOF); return 1;"#), "RuntimeError");
    rig.expect(&game(r#"puts("bug"); return 1;"#), "SystemRuntimeError");
}
