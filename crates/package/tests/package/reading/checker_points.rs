//! Which numbers an upload expects from its checker.

use judge_relay_judging::problem::CheckerPoints;
use judge_relay_package::Package;
use serde_json::json;

use super::{assert_refused, assert_warns, cases, groups, read, read_after, read_for_heng, read_with};

const POLYGON: &str = include_str!("../../../../../fuzz/corpus/package/polygon");
const ICPC: &str = include_str!("../../../../../fuzz/corpus/package/test-groups");

#[test]
fn each_format_has_its_unit() {
    let icpc = format!("{ICPC}@output_validator/v.py\n");
    for (files, expected) in [
        (POLYGON, Some(CheckerPoints::Points)),
        (
            &POLYGON.replace("run-count=\"1\"", "treat-points-from-checker-as-percent='true'"),
            Some(CheckerPoints::Percent),
        ),
        (&POLYGON.replace("points=", "other="), None),
        (include_str!("../../../../../fuzz/corpus/package/hydro"), Some(CheckerPoints::Hydro)),
        (&icpc, Some(CheckerPoints::Icpc)),
        (&icpc.replace("sum", "pass-fail"), None),
        (ICPC, None),
    ] {
        assert_eq!(read(files).definition.checker_points, expected, "{files}");
    }
}

#[test]
fn points_in_a_complete_group_get_a_warning() {
    let gives_points = POLYGON.replace("@files/testlib.h", "quitp(10);\n@files/testlib.h");
    assert_warns(&read(&gives_points), "each test of the group a needs 30 points");
    let gives_percent = gives_points.replace("run-count=\"1\"", "treat-points-from-checker-as-percent='true'");
    for files in [POLYGON, &gives_percent] {
        assert!(!read(files).warnings.concat().contains("complete-group"), "{files}");
    }
}

#[test]
fn quitp_needs_a_unit_and_a_worth() {
    let files = format!("{}@chk.cpp\n#include \"testlib.h\"\n", cases("1 2"));
    let unit = |files: &str, fields| read_with(files, fields).definition.checker_points;
    assert_eq!(unit(&files, json!({"points": "10"})), Some(CheckerPoints::PcOnly));
    let files = format!("{files}quitp(1);");
    assert_eq!(unit(&files, json!({"points": "10", "checker_points": "percent"})), Some(CheckerPoints::Percent));
    assert_warns(&read(&files), "has no unit");
    assert_refused(&files, json!({"points": "10"}), "has no unit");
    assert_refused(&files, json!({"points": "1=5,2=0", "checker_points": "points"}), "the case 2 is worth none");
    assert_refused(&files, json!({"checker_points": "icpc"}), "with the convention icpc");
}

#[test]
fn a_plain_checker_needs_no_judger() {
    let for_heng = read_for_heng(POLYGON, json!({}));
    assert_eq!(for_heng.definition.checker_points, None);
    assert_eq!(read_after(&for_heng, POLYGON, json!({})).definition.checker_points, Some(CheckerPoints::Points));
    let in_header = format!("{ICPC}@output_validator/v.c\n#include \"v.h\"\n@output_validator/v.h\nf(\"score.txt\")");
    assert_eq!(read_for_heng(&in_header, json!({})).definition.checker_points, Some(CheckerPoints::Icpc));
}

#[test]
fn legacy_points_come_from_the_range() {
    let files = cases("data/secret/a/1 data/secret/b/1")
        + "@problem.yaml\ntype: scoring\nvalidation: custom score\n@output_validators/v.py\n\
           @data/testdata.yaml\nrange: 0 100\non_reject: continue\n\
           @data/secret/a/testdata.yaml\nrange: 0 30\ngrader_flags: min\n@data/secret/b/testdata.yaml\nrange: 0 70\n";
    let package = read(&files);
    assert_eq!(package.definition.checker_points, Some(CheckerPoints::IcpcLegacy));
    assert_eq!(groups(&package), ["secret/a 30 all [0] []", "secret/b 70 each [1] []"]);
    // Ranges that do not add up need the default grader.
    let in_secret = files.replace("@data/testdata", "@data/secret/testdata");
    for files in [files.replace("range: 0 70", ""), in_secret.replace("range: 0 70", ""), files.replace("70", "inf")] {
        assert_eq!(groups(&read(&files)), ["secret 100 grader [0, 1] []"], "{files}");
    }
}

#[test]
fn pass_fail_groups_expect_no_points() {
    let files = format!("{ICPC}@output_validator/v.py\n");
    let marked = |package: Package| {
        let groups = package.definition.groups.into_iter();
        Vec::from_iter(groups.filter(|group| group.is_pass_fail).map(|group| group.name))
    };
    assert_eq!(marked(read(&files)), ["secret/a"]);
    assert_eq!(marked(read(&files.replace("sum", "min"))), ["secret/a"]);
    assert!(marked(read_with(&files, json!({"checker_points": "icpc"}))).is_empty());
    assert!(marked(read_for_heng(&files, json!({}))).is_empty());
}

#[test]
fn an_unused_helper_needs_no_judger() {
    let header = "@output_validator/v.h\nvoid accept_with_score(double n) { report(\"score.txt\", n); }\n";
    for (call, expected) in [("accept()", None), ("accept_with_score(1)", Some(CheckerPoints::Icpc))] {
        let files = format!("{ICPC}{header}@output_validator/v.c\n#include \"v.h\"\n{call};");
        assert_eq!(read_for_heng(&files, json!({})).definition.checker_points, expected);
    }
}
