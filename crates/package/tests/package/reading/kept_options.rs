//! Options that an upload inherits from the current version.

use judge_relay_package::{Bounds, Destination, Input, Package};
use serde_json::{Value, json};

use super::properties::{downloaded, file_with};
use super::{cases, options, read_with, try_into};

/// The upload after `current` keeps all of its options.
fn after(current: &Package) -> Destination {
    let kept = options(json!(current.details.options));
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
        (&hydro, json!({"comparison": "icpc"}), "checker_type: lemon\n", "checker type lemon"),
    ] {
        let rejection = upload_again(old, fields, &format!("{old}{added}")).unwrap_err();
        assert!(rejection.contains(expected) && rejection.contains("were kept"), "{rejection}");
    }
    let named = format!("{pair}@checker.py\n");
    upload_again(&named, json!({"checker": "checker.py"}), &named).unwrap();
}

#[test]
fn a_download_inherits_nothing() {
    let earlier = read_with(&cases("1"), json!({"time_limit_ms": 500}));
    let current = read_with(&cases("1"), json!({"time_limit_ms": 900, "points": "10", "open": true}));
    let input = Input::Uploaded(file_with(&downloaded(&earlier)));
    let again = judge_relay_package::read(input, &options(json!({})), &Bounds::default(), &after(&current)).unwrap();
    assert_eq!((again.definition, again.details.is_open), (earlier.definition, false));
    assert_eq!(again.kept, options(json!({})));
}
