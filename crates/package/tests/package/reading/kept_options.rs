//! Options that an upload inherits from the current version.

use judge_relay_package::{Bounds, Destination, Input, Package};
use serde_json::{Value, json};

use super::properties::{downloaded, file_with};
use super::{assert_warns, cases, options, read_for_heng, read_with, try_into};

/// The upload after `current` keeps all of its options.
fn after(current: &Package) -> Destination {
    let kept = Some(options(json!(current.details.options)));
    Destination { current: Some((current.definition.clone(), current.details.clone())), kept, ..Destination::default() }
}

/// Uploads `old` with the options, and then `new` without them. Repeating the options must always work.
fn upload_again(old: &str, fields: Value, new: &str) -> Result<Package, String> {
    let destination = after(&read_with(old, fields.clone()));
    try_into(&destination, new, fields).unwrap();
    try_into(&destination, new, json!({})).map_err(|error| error.to_string())
}

fn icpc(settings: &str) -> String {
    format!("{}@problem.yaml\n{settings}\n", cases("data/secret/1"))
}

#[test]
fn a_kept_option_hides_no_change() {
    let checker = |source| icpc(&format!("validation: custom\n@own.py\n@output_validators/v.py\n{source}"));
    let tolerance = |value| icpc(&format!("validator_flags: float_tolerance {value}"));
    let time = |seconds| icpc(&format!("limits: {{time_limit: {seconds}}}"));
    let memory = |mib| icpc(&format!("limits: {{memory: {mib}}}"));
    let cms = |mode| include_str!("../../../../../fuzz/corpus/package/cms").replace("title: Add", mode);
    let of_case = |value| {
        icpc(&format!(
            "{}@data/secret/2.yaml\noutput_validator_args: [float_tolerance, {value}]",
            cases("data/secret/2")
        ))
    };
    let rate = |factor| format!("{}@config.yaml\ntime: 1s\ntime_limit_rate: {{java: {factor}}}\n", cases("1"));
    let subtask = |keys, names: &str| {
        let listed = Vec::from_iter(names.split(' ').map(|name| format!("{{input: {name}.in}}"))).join(", ");
        format!("{}@config.yaml\nsubtasks: [{{{keys}, cases: [{listed}]}}]\n", cases(names))
    };
    let unscored = |names| format!("{}@config.yaml\ntime: 1s\n", cases(names));
    let scored = |most| {
        icpc(&format!(
            "problem_format_version: 2025-09\ntype: scoring\n@data/secret/test_group.yaml\nmax_score: {most}"
        ))
    };
    let with_checker = format!("{}@verify.cpp\n#include \"testlib.h\"\nregisterTestlibCmd(argc, argv);\n", cases("1"));
    for (old, fields, new, expected) in [
        (time(2), json!({"time_limit_ms": 500}), time(3), "time_limit_ms=3000, but the kept option time_limit_ms=500"),
        (icpc(""), json!({"time_limit_ms": 500}), time(3), "time_limit_ms=3000, but"),
        (cms(""), json!({"score_mode": "max"}), cms("score_mode: max_subtask"), "score_mode=max_subtask, but"),
        (memory(64), json!({"memory_limit_mib": 32}), memory(128), "memory_limit_mib=128, but"),
        (checker("old"), json!({"checker": "own.py"}), checker("new"), "say checker=output_validators/v.py"),
        (icpc(""), json!({"comparison": "heng"}), checker("new"), "kept option comparison=heng"),
        (cases("1"), json!({"comparison": "icpc"}), with_checker, "say checker=verify.cpp"),
        (tolerance(1), json!({"arguments": "float_tolerance 3"}), tolerance(2), "arguments=float_tolerance 2, but"),
        (of_case(1), json!({"arguments": "case_sensitive"}), of_case(2), "arguments=float_tolerance 2, but"),
        (rate(2), json!({"time_factors": "go=2"}), rate(3), "time_factors=java=3, but"),
        (cases("1"), json!({"points": "100"}), subtask("score: 30", "1"), "points=1=30 all, but"),
        (subtask("score: 30", "1"), json!({"points": "9"}), subtask("score: 30, type: sum", "1"), "1=30 each, but"),
        (scored(30), json!({"points": "9"}), scored(40), "secret=40"),
        (scored(30), json!({"points": "9"}), icpc(""), "points=none, but"),
        (cases("1 2"), json!({"samples": "1"}), cases("1 sample"), "samples=sample, but the kept option samples=1"),
        (cases("1 sample"), json!({"samples": "1"}), cases("1 2"), "samples=none, but"),
        (icpc("name: A"), json!({"name": "C"}), icpc("name: B"), "name=B, but"),
        (icpc(""), json!({"languages": "c"}), icpc("languages: java"), "languages=java, but"),
    ] {
        let unchanged = upload_again(&old, fields.clone(), &old).unwrap();
        assert_eq!(unchanged.definition, read_with(&old, fields.clone()).definition);
        let rejection = upload_again(&old, fields, &new).unwrap_err();
        assert!(rejection.contains(expected), "{rejection}");
    }
    for (old, fields, new) in [
        (time(2), json!({"time_limit_ms": 3000}), time(3)),
        (time(2), json!({"memory_limit_mib": 32}), time(3)),
        (checker("old"), json!({"checker": "output_validators/v.py"}), checker("new")),
        (tolerance(1), json!({"comparison": "icpc"}), tolerance(2)),
        (cases("1 sample1"), json!({"samples": "sample*"}), cases("1 sample1 sample2")),
        (cases("1 sample"), json!({"samples": "1", "points": "9"}), cases("1 2 sample")),
        (unscored("1 2"), json!({"points": "9"}), unscored("1 2 3")),
        (cases("1 2"), json!({"points": "9"}), unscored("1 2")),
        (subtask("score: 10, type: sum", "1 2"), json!({"points": "9"}), subtask("score: 10, type: sum", "1 2 3")),
    ] {
        assert_eq!(upload_again(&old, fields.clone(), &new).unwrap().definition, read_with(&new, fields).definition);
    }
}

#[test]
fn a_kept_option_overrides_no_rejection() {
    let pair = cases("1");
    let hydro = format!("{pair}@config.yaml\ntime: 1s\n");
    let slow_case = "cases: [{input: 1.in, output: 1.ans}, {input: 1.in, time: 3s}]\n";
    let timed = icpc("limits: {time_limit: 2}");
    for (old, fields, added, expected) in [
        (&pair, json!({"time_limit_ms": 500}), "@.timelimit\n3\n", "settings of DOMjudge"),
        (&pair, json!({"comparison": "icpc"}), "@spj\n", "spj looks like a checker"),
        (&pair, json!({"points": "none"}), "@a[70].in\n@a[70].out\n", "points in the names"),
        (&hydro, json!({"time_limit_ms": 500}), slow_case, "not the same for all cases"),
        (&timed, json!({"time_limit_ms": 500}), "@.timelimit\n3\n", "different time limits"),
        (&pair, json!({"comparison": "icpc"}), "@checker.py\n", "checker.py looks like a checker"),
        (&pair, json!({"layout": "pairs"}), "@problem.conf\n", "settings of UOJ"),
        (&pair, json!({"keep_bytes": true}), "@2.in\n{\\rtf1 2}\n@2.out\n", "rich text"),
        (&pair, json!({"keep_bytes": true}), "@2.in\n\u{2212}2\n@2.out\n", "U+2212"),
        (&hydro, json!({"comparison": "icpc"}), "checker_type: lemon\n", "checker type lemon"),
    ] {
        let rejection = upload_again(old, fields, &format!("{old}{added}")).unwrap_err();
        assert!(rejection.contains(expected) && rejection.contains("were kept"), "{rejection}");
    }
    let named = format!("{pair}@checker.py\n");
    upload_again(&named, json!({"checker": "checker.py"}), &named).unwrap();
}

#[test]
fn a_repeated_option_does_not_excuse_a_kept_one() {
    let tolerance = |value| icpc(&format!("validator_flags: float_tolerance {value}"));
    let current = read_with(&tolerance(1), json!({"comparison": "icpc", "arguments": "case_sensitive"}));
    let mut destination = after(&current);
    destination.kept = Some(options(json!({"arguments": "case_sensitive"})));
    let rejection = try_into(&destination, &tolerance(2), json!({"comparison": "icpc"})).unwrap_err().to_string();
    assert!(rejection.contains("but the kept option arguments=case_sensitive"), "{rejection}");
}

fn upload_download(of: &Package, destination: &Destination) -> Package {
    let input = Input::Uploaded(file_with(&downloaded(of)));
    judge_relay_package::read(input, &options(json!({})), &Bounds::default(), destination).unwrap()
}

#[test]
fn a_download_passes_the_options_on() {
    let fields = json!({"time_limit_ms": 500, "points": "10", "samples": "none"});
    let current = read_with(&cases("1 sample"), fields.clone());
    let edited = upload_download(&read_with(&cases("1 2 sample"), fields.clone()), &after(&current));
    assert_eq!(edited.kept, options(json!({})));
    assert_eq!(edited.warnings, [""; 0]);
    let next = try_into(&after(&edited), &cases("1 2 3 sample"), json!({})).unwrap();
    let expected = read_with(&cases("1 2 3 sample"), fields);
    assert_eq!((next.definition, next.details), (expected.definition, expected.details));
}

#[test]
fn the_settings_of_a_download_win_and_are_not_undone() {
    let files = cases("1");
    let earlier = read_with(&files, json!({"time_limit_ms": 500}));
    let current = read_with(&files, json!({"time_limit_ms": 900, "open": true, "memory_limit_mib": 256}));
    let again = upload_download(&earlier, &after(&current));
    assert_eq!((&again.definition, again.details.is_open), (&earlier.definition, false));
    assert_warns(&again, "had set: open=true, time_limit_ms=900");

    let twice = upload_download(&earlier, &after(&again));
    let rejection = try_into(&after(&twice), &files, json!({})).unwrap_err().to_string();
    assert!(rejection.contains("500 → 900 (time_limit_ms), changed open: false → true (open)"), "{rejection}");
    let mut chosen = after(&twice);
    chosen.kept = Some(options(json!({"memory_limit_mib": 256})));
    try_into(&chosen, &files, json!({"time_limit_ms": 700, "open": false})).unwrap();
    try_into(&Destination { kept: None, ..chosen }, &files, json!({})).unwrap();
}

#[test]
fn a_problem_that_began_as_a_download_keeps_its_settings() {
    let files = cases("1 sample");
    let copy = upload_download(&read_with(&files, json!({"samples": "none"})), &Destination::default());
    let rejection = try_into(&after(&copy), &files, json!({})).unwrap_err().to_string();
    assert!(rejection.contains("added sample sample (samples)"), "{rejection}");
    try_into(&after(&copy), &cases("1 2 sample"), json!({"samples": "none"})).unwrap();
}

/// Uploads `files`, and then a download that was changed to what `edited` says.
fn after_edit(files: &str, edited: &str, fields: &Value) -> Destination {
    let current = read_with(files, fields.clone());
    after(&upload_download(&read_with(edited, fields.clone()), &after(&current)))
}

#[test]
fn a_new_case_hides_no_undone_setting() {
    let graded = include_str!("../../../../../fuzz/corpus/package/graders");
    let linked = "@data/secret/a/0.in -> ../../sample/1.in\n@data/secret/a/0.ans -> ../../sample/1.ans\n";
    let other = cases("data/secret/3");
    let of_case =
        |value| icpc(&format!("{other}@data/secret/1.yaml\noutput_validator_args: [float_tolerance, {value}]\n"));
    for (files, edited, added, expected) in [
        (graded.to_owned(), graded.replace("g.py\n", "g.py\nfixed\n"), "data/secret/a/2", "changed grader"),
        (graded.to_owned(), format!("{graded}{linked}"), "data/secret/a/2", "changed group_cases"),
        (of_case(1), of_case(2), "data/secret/0", "changed case_arguments"),
    ] {
        let destination = after_edit(&files, &edited, &json!({}));
        let rejection = try_into(&destination, &(files + &cases(added)), json!({})).unwrap_err().to_string();
        assert!(rejection.contains(expected), "{rejection}");
        try_into(&destination, &(edited + &cases(added)), json!({})).unwrap();
    }
}

#[test]
fn an_edited_checker_needs_only_its_own_option() {
    let files = format!("{}@c.py\nold\n", cases("1"));
    let fields = json!({"checker": "c.py", "convention": "heng"});
    let mut destination = after_edit(&files, &files.replace("old", "new"), &fields);
    let rejection = try_into(&destination, &files, json!({})).unwrap_err().to_string();
    assert!(rejection.contains("(checker)"), "{rejection}");
    destination.kept = Some(options(json!({"convention": "heng"})));
    try_into(&destination, &files, json!({"checker": "c.py"})).unwrap();
}

#[test]
fn whole_words_are_no_setting_of_a_download() {
    let files = format!("{}@c.py\n", cases("1"));
    let fields = json!({"checker": "c.py"});
    let copy = upload_download(&read_for_heng(&files, fields.clone()), &Destination::default());
    let destination = Destination { kept: Some(options(fields)), ..after(&copy) };
    try_into(&destination, &(files + &cases("2")), json!({})).unwrap();
}
