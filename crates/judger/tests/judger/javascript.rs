//! Node.js reads a source as a script or as a module.

use crate::explanations::syntax_message;
use crate::harness::{Rig, Sandbox};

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
