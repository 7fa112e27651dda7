//! Untrusted input: the corpus of the fuzz targets, changed copies of recorded traffic, and what JavaScript itself made
//! of odd texts. Not the fuzzer: `scripts/fuzz` runs that, with the same checks.

use std::fs;
use std::path::Path;

use judge_relay_protocol::heng::json::{parse, stringify};
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::{Config, TestRng, TestRunner};

#[path = "../../../fuzz/src/checks.rs"]
mod checks;

/// Fails the test if the bytes break a rule.
type Check = fn(&[u8]);

/// Every target and its check.
const TARGETS: [(&str, Check); 8] = [
    ("callback_body", checks::callback_body),
    ("callback_url", checks::callback_url),
    ("connection_string", checks::connection_string),
    ("submit_body", checks::submit_body),
    ("stream_entry", checks::stream_entry),
    ("javascript", checks::javascript),
    ("tokenizer", checks::tokenizer),
    ("package", crate::problems::package::properties::package),
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn seeds(target: &str) -> Vec<Vec<u8>> {
    let files = fs::read_dir(root().join("fuzz/corpus").join(target)).expect("a corpus");
    files.map(|file| fs::read(file.expect("a file").path()).expect("it can be read")).collect()
}

#[test]
fn the_corpus_of_every_fuzz_target_keeps_its_rules() {
    for (target, check) in TARGETS {
        let seeds = seeds(target);
        assert!(seeds.len() >= 5, "{target} has a corpus");
        seeds.iter().for_each(|seed| check(seed));
        assert!(root().join(format!("fuzz/fuzz_targets/{target}.rs")).exists(), "{target} can be fuzzed");
    }
}

/// One change of a text: where, what is taken out, what is put in.
fn changed(seeds: &[Vec<u8>], (which, at, taken, put): &(Index, Index, usize, Vec<u8>)) -> Vec<u8> {
    let mut bytes = which.get(seeds).clone();
    let at = at.index(bytes.len() + 1);
    let end = bytes.len().min(at + taken);
    bytes.splice(at..end, put.iter().copied());
    bytes
}

#[test]
fn recorded_traffic_keeps_the_rules_however_it_is_changed() {
    let pieces = prop_oneof![
        Just(Vec::new()),
        proptest::collection::vec(any::<u8>(), 1..6),
        "[0-9eE.+-]{1,6}|null|true|\\[|\\]|\\{|\\}|,|:|\"|\\\\u[0-9a-f]{4}".prop_map(String::into_bytes),
    ];
    let changes = (any::<Index>(), any::<Index>(), 0..8_usize, pieces);
    let config = Config { cases: 1_000, failure_persistence: None, ..Config::default() };
    for (target, check) in TARGETS {
        let seeds = seeds(target);
        let mut runner = TestRunner::new_with_rng(config.clone(), TestRng::deterministic_rng(config.rng_algorithm));
        let result = runner.run(&changes, |change| {
            check(&changed(&seeds, &change));
            Ok(())
        });
        assert!(result.is_ok(), "{target}: {result:?}");
    }
}

#[test]
fn what_we_sign_is_what_javascript_prints() {
    let text = fs::read_to_string(root().join("tests/fixtures/javascript.json")).expect("the fixture");
    let recorded: Vec<(String, Option<String>)> = serde_json::from_str(&text).expect("pairs of texts");
    assert!(recorded.len() >= 400);
    for (text, printed) in recorded {
        assert_eq!(parse(text.as_bytes()).ok().map(|value| stringify(&value)), printed, "{text}");
    }
}
