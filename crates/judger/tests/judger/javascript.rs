//! Node.js reads a source as a script or as a module.

use crate::explanations::syntax_message;
use crate::harness::{Rig, Sandbox};

#[test]
fn syntax_errors() {
    let rig = Rig::new(Sandbox::Local, "javascript", &[]);
    for source in ["if (answer {", "import answer from;"] {
        let text = syntax_message(&rig, "javascript", source).unwrap_or_default();
        assert!(text.contains("SyntaxError") && text.contains("answer"), "{source}: {text}");
    }
    assert_eq!(syntax_message(&rig, "javascript", "import fs from 'fs';\nfs.missing();"), None);
}
