//! The claims in `tests/guarantees.md` against the drills and tests that they name. Only a reader can tell whether a
//! test shows what its row says.

use judge_relay_lab::drill::DRILLS;

use super::pages::quoted;
use super::test_paths::{is_a_test, is_slow};
use super::{assert_none, text_of};

#[test]
fn every_claim_names_drills_and_tests_that_exist_and_every_drill_is_named() {
    let page = text_of("tests/guarantees.md");
    let mut problems = Vec::new();
    for name in quoted(&page) {
        let exists = match name.strip_prefix("drill ") {
            Some(drill) => DRILLS.iter().any(|known| known.name == drill),
            None => !name.contains("::") || name.ends_with("::") || is_a_test(name),
        };
        if !exists {
            problems.push(format!("there is no {name}"));
        }
    }
    let is_named = |name: &str| quoted(&page).any(|quoted| quoted.strip_prefix("drill ") == Some(name));
    problems.extend(
        DRILLS.iter().filter(|drill| !is_named(drill.name)).map(|drill| format!("no claim names {}", drill.name)),
    );
    let guaranteed = page.split("\n## ").find(|section| section.starts_with("The service\n")).expect("the section");
    let claims: Vec<&str> = guaranteed.lines().filter(|line| line.starts_with("| ")).skip(1).collect();
    assert!(claims.len() > 10, "only {} claims were found", claims.len());
    let bare = claims.iter().filter(|claim| !claim.contains('`'));
    problems.extend(bare.map(|claim| format!("nothing shows: {claim}")));
    assert_none(&problems);
}

#[test]
fn the_main_test_of_every_guarantee_always_runs() {
    assert!(is_slow("it::recovery::interleaving::promises_are_kept_at_every_cut_point"));
    assert!(is_system_test("it::process::up::open_submissions_survive_a_kill_of_everything"));
    let page = text_of("tests/guarantees.md");
    let guarantees = page.split("\n## ").find(|section| section.starts_with("The service\n")).expect("the section");
    let tests: Vec<&str> = quoted(guarantees).filter(|name| name.contains("::")).collect();
    assert!(tests.len() > 20, "only {} tests were found", tests.len());
    let left_out = tests.into_iter().filter(|test| is_slow(test) || is_system_test(test));
    assert_none(&left_out.map(|test| format!("scripts/test leaves out {test}")).collect::<Vec<_>>());
}

/// Whether `scripts/test` leaves this test to `--system`. The runners see its path without the name of its binary.
fn is_system_test(test: &str) -> bool {
    let (_binary, name) = test.split_once("::").expect("a path");
    let list = text_of(".config/system-tests.txt");
    !name.contains("::tests::") && list.lines().any(|line| !line.is_empty() && name.starts_with(line))
}
