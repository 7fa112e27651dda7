//! The manual against the judger: its flags, its metrics and the example of a languages file.

use std::collections::BTreeSet;
use std::fs;

use clap::CommandFactory;
use judge_relay_judger::Options;

use crate::harness::{GoJudge, Rig, Sandbox, TOKEN, by_url, plain, program, sum, with};

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");

fn text_of(file: &str) -> String {
    fs::read_to_string(format!("{DOCS}/{file}")).unwrap()
}

/// The first two cells of each row of the table with this heading, without backticks.
fn table(page: &str, heading: &str) -> Vec<(String, String)> {
    let text = text_of(page).replace('`', "");
    let rows = text.lines().skip_while(|line| !line.starts_with(&format!("| {heading} |"))).skip(2);
    let cell = |row: &str, number| row.split('|').nth(number).unwrap().trim().to_owned();
    rows.take_while(|row| !row.is_empty()).map(|row| (cell(row, 1), cell(row, 2))).collect()
}

#[test]
fn every_flag_is_listed_with_its_default_and_has_its_variable() {
    let (command, rows) = (Options::command(), table("judges.md", "flag"));
    assert_eq!(command.get_arguments().count(), rows.len());
    for (argument, (flag, default)) in command.get_arguments().zip(rows) {
        let name = argument.get_long().unwrap();
        assert_eq!(flag, format!("--{name}"));
        assert_eq!(argument.get_env().unwrap(), &*format!("JUDGER_{}", name.to_uppercase().replace('-', "_")));
        assert!(argument.get_default_values().iter().all(|value| *value == *default), "{flag}");
    }
}

#[test]
fn every_metric_is_listed() {
    let sandbox = GoJudge::start();
    let flags = ["--sandbox", &sandbox.url(), "--only-languages", "plaintext", "--download-allow", "loopback"];
    let rig = Rig::start(&flags, TOKEN).unwrap();
    rig.expect(&with(plain(), "/judge/user/source", by_url(&rig.web.file("/source", "3"))), "Accepted");
    // A job is repeated.
    sandbox.server.hang(true);
    let job = rig.submit(&plain());
    let address = sandbox.address;
    drop(sandbox);
    let _returned = GoJudge::at(address, Default::default());
    rig.result(job);

    let metrics = rig.get("/metrics").body;
    let served = metrics.lines().filter_map(|line| line.strip_prefix("# TYPE judge_relay_judger_")?.split(' ').next());
    let listed = table("monitoring.md", "judger's metric");
    assert_eq!(served.collect::<BTreeSet<_>>(), listed.iter().map(|(name, _)| name.as_str()).collect());
}

#[test]
fn the_example_adds_a_language_and_changes_one() {
    assert!(text_of("judges.md").contains(&text_of("examples/languages.toml")));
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
