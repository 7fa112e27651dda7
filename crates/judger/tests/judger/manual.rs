//! The manual against the judger: the variables of its flags, its metrics and the example of a languages file.

use std::collections::BTreeSet;
use std::fs;

use clap::CommandFactory;
use judge_relay_judger::Options;

use crate::digests::copying;
use crate::harness::{GoJudge, Rig, Sandbox, TOKEN, by_url, plain, program, sum, until, with};

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");

fn text_of(file: &str) -> String {
    fs::read_to_string(format!("{DOCS}/{file}")).unwrap()
}

/// The first cell of each row of the table with this heading, without backticks.
fn first_column(page: &str, heading: &str) -> Vec<String> {
    let text = text_of(page).replace('`', "");
    let rows = text.lines().skip_while(|line| !line.starts_with(&format!("| {heading} |"))).skip(2);
    rows.take_while(|row| !row.is_empty()).map(|row| row.split('|').nth(1).unwrap().trim().to_owned()).collect()
}

#[test]
fn every_flag_is_also_a_variable() {
    for argument in Options::command().get_arguments() {
        let name = argument.get_long().unwrap();
        assert_eq!(argument.get_env().unwrap(), &*format!("JUDGER_{}", name.to_uppercase().replace('-', "_")));
    }
}

#[test]
fn every_metric_is_listed() {
    let sandbox = GoJudge::start();
    let flags = ["--sandbox", &sandbox.url(), "--only-languages", "plaintext,shell", "--download-allow", "loopback"];
    let rig = Rig::start(&flags, TOKEN).unwrap();
    rig.expect(&copying("cat"), "Accepted");
    rig.expect(&with(plain(), "/judge/user/source", by_url(&rig.web.file("/source", "3"))), "Accepted");
    // A job is repeated.
    sandbox.server.hang(true);
    let job = rig.submit(&plain());
    until(|| rig.status(), |status| status.running == 1);
    let address = sandbox.address;
    drop(sandbox);
    until(|| rig.get("/metrics").body, |metrics| metrics.contains("repeats_total"));
    let _returned = GoJudge::at(address, Default::default());
    rig.result(job);

    let metrics = rig.get("/metrics").body;
    let served = metrics.lines().filter_map(|line| line.strip_prefix("# TYPE judge_relay_judger_")?.split(' ').next());
    let listed = first_column("operating/monitoring.md", "Judger metric");
    assert_eq!(served.collect::<BTreeSet<_>>(), listed.iter().map(String::as_str).collect());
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
