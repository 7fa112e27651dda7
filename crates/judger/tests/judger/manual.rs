//! The manual against the judger: the variables of its flags, and the example of a languages file.

use std::fs;

use clap::CommandFactory;
use judge_relay_judger::Options;

use crate::harness::{Rig, Sandbox, program, sum};

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");

fn text_of(file: &str) -> String {
    fs::read_to_string(format!("{DOCS}/{file}")).unwrap()
}

#[test]
fn every_flag_is_also_a_variable() {
    for argument in Options::command().get_arguments() {
        let name = argument.get_long().unwrap();
        assert_eq!(argument.get_env().unwrap(), &*format!("JUDGER_{}", name.to_uppercase().replace('-', "_")));
    }
}

#[test]
fn the_example_adds_a_language_and_changes_one() {
    assert!(text_of("reference/languages.md").contains(&text_of("examples/languages.toml")));
    let rig = Rig::new(Sandbox::Local, "perl,cpp", &["--languages", &format!("{DOCS}/examples/languages.toml")]);
    rig.expect(&sum(program("pl", "print 1 + 2;")), "Accepted");
    rig.expect(
        &sum(program(
            "cpp",
            "#include <cstdio>\nconsteval int three() { return 3; } int main() { printf(\"%d\", three()); }",
        )),
        "Accepted",
    );
}
