//! Node.js reads a source as a script or as a module, and leaves its sandbox as new.

use judge_relay_judger::Isolation;

use crate::explanations::syntax_message;
use crate::harness::{Rig, Sandbox};
use crate::skips::isolated_judger;
use crate::typed::job;

#[test]
fn local() {
    syntax_errors(Sandbox::Local);
}

#[test]
fn go_judge() {
    syntax_errors(Sandbox::GoJudge);
}

fn syntax_errors(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "javascript", &[]);
    for source in ["if (answer {", "import answer from;"] {
        let text = syntax_message(&rig, "javascript", source).unwrap_or_default();
        assert!(text.contains("SyntaxError") && text.contains("answer"), "{source}: {text}");
    }
    assert_eq!(syntax_message(&rig, "javascript", "import fs from 'fs';\nfs.missing();"), None);
}

#[test]
fn cases_share_a_sandbox() {
    let Some(rig) = isolated_judger(Isolation::Bubblewrap, "javascript", &["--slots", "1"]) else { return };
    let is_first = job("javascript", "console.log(process.pid === 2)", &[("", "true"), ("", "false")]);
    rig.expect(&is_first, "Accepted Accepted");
}
