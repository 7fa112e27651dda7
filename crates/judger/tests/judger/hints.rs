//! A beginner's mistake that the verdict does not explain gets a note, and keeps its verdict.

use crate::harness::{Rig, Sandbox};
use crate::typed::job;

#[test]
fn a_hint_comes_with_the_verdict_that_it_explains() {
    let rig = Rig::new(Sandbox::Local, "c,python", &[]);
    let void_main = |body| format!("#include <stdio.h>\n#include <stdlib.h>\nvoid main() {{ {body} }}");
    for (language, source, kind, hint) in [
        ("c", void_main(r#"printf("%d\n", 6);"#).as_str(), "RuntimeError", Some("main must return int")),
        ("c", void_main(r#"puts("7"); exit(0);"#).as_str(), "WrongAnswer", None),
        ("c", void_main("abort();").as_str(), "RuntimeError", None),
        ("python", "print(3 * int(input('Number: ')))", "WrongAnswer", Some("prompt")),
        ("python", "print(3 * int(input(' ')))", "PresentationError", Some("prompt")),
        ("python", "input('6')", "Accepted", None),
        ("python", "input('Number: ') / 0", "RuntimeError", None),
    ] {
        let result = rig.expect(&job(language, source, &[("2", "6")]), kind);
        let message = result["extra"]["user"]["compileMessage"].as_str().unwrap_or_default();
        assert!(hint.map_or(message.is_empty(), |hint| message.contains(hint)), "{source}: {message}");
    }
    let asks = "print(int(input('Number: ')) + 4)";
    let cases = [("2", "Number: 6"), ("3", "Number: 9")];
    for (cases, kinds) in [(&cases[1..], "WrongAnswer"), (&cases[..], "Accepted WrongAnswer")] {
        let result = rig.expect(&job("python", asks, cases), kinds);
        assert!(!result.to_string().contains("prompt"), "{result}");
    }
}
