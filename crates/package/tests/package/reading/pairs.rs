//! The plain layout, and the uploader's options.

use std::fs;

use judge_relay_judging::problem::{AfterInteractor, Convention, Definition, FileHash, Judging};
use judge_relay_package::{Bounds, Input, Package};
use serde_json::json;

use super::properties::{files_of, uploaded, zip};
use super::{
    assert_refused, assert_warns, cases, data_text, folder, groups, jury_source, options, read, read_both,
    read_for_heng, read_with,
};

const PAIR: &str = "@1.in\n@1.out\n";

#[test]
fn cases_are_in_natural_order_under_short_names() {
    let package = read("@t/10.in\nc\n@t/10.ans\nC\n@t/2.in\nb\n@t/2.out\nB\n@t/01.in\n@t/01.out\n@t/a.out\n@std.cpp\n");
    assert_eq!(package.definition.cases, ["01", "2", "10"]);
    assert_eq!(data_text(&package), "@1.in\n@1.out\n@2.in\nb\n@2.out\nB\n@3.in\nc\n@3.out\nC\n");
    assert_warns(&package, "not used: std.cpp, t/a.out");
    assert_warns(&package, "no time limit");
    let names = ["a2/9", "a2/10", "A10/1", "b", "b99999999999999999999999", "b100000000000000000000000"];
    assert_eq!(read(&names.map(|name| format!("@{name}.in\n@{name}.out\n")).concat()).definition.cases, names);
}

/// Stored definitions must open for ever.
#[test]
fn the_definition_keeps_its_json() {
    let files = "@1.in\n@1.out\n@c.py\npass\n@submissions/accepted/A.java\nclass A {}\n@submissions/accepted/a.hs\n";
    let fields = json!({
        "time_limit_ms": 500, "memory_limit_mib": 32, "time_factors": "Java=2, py3=3.5, c=1", "policy": "fuse",
        "checker": "c.py", "convention": "icpc", "arguments": " a  b",
    });
    let package = read_with(files, fields);
    let stored = json!({
        "limits": {"time_ms": 500, "memory_mib": 32, "output_mib": 64},
        "time_percent": {"c": 100, "java": 200, "python": 350},
        "policy": "fuse",
        "cases": ["1"],
        "data": package.definition.data,
        "judging": {"checker": {
            "convention": "icpc",
            "program": {"language": "python", "options": {}, "source": FileHash::of(b"pass\n")},
            "arguments": ["a", "b"],
        }},
        "solutions": [{
            "path": "accepted/A.java",
            "label": "accepted",
            "program": {"language": "java", "options": {"className": "A"}, "source": FileHash::of(b"class A {}\n")},
        }],
        "skipped_solutions": [{"path": "accepted/a.hs", "reason": "its language is not supported"}],
    });
    assert_eq!(json!(package.definition), stored);
    assert_eq!(serde_json::from_value::<Definition>(stored).unwrap(), package.definition);
    assert_eq!(package.warnings, [""; 0]);
}

#[test]
fn hand_ins_get_their_command() {
    let moodle = "@A_1_assignsubmission_file/1.in\n@A_1_assignsubmission_file/1.out\n@B_2_assignsubmission_file/a.py\n";
    for download in [moodle, "@leeann_101_9001_a.py\n", "@Lab_alee_attempt_2030-01-31-10-00-00_a.py\n"] {
        assert_refused(download, json!({}), "judge-relay submissions submit");
    }
}

#[test]
fn incomplete_cases_are_refused_by_name() {
    assert_refused("@1.in\n@1.out\n@sub/2.in\n", json!({}), "the answer is missing for sub/2.in");
    assert_refused("@1.in\n@1.out\n@1.ans\n", json!({}), "1.in has two answers");
    assert_refused("@input1.txt\n@result1.txt\n", json!({}), "found input1.txt, result1.txt");
    assert_refused("", json!({}), "found no file");
    let many: String = (0..=2_000).map(|n| format!("@{n}.in\n@{n}.out\n")).collect();
    assert_refused(&many, json!({}), "there are 2001 cases");
}

#[test]
fn wrong_options_are_refused_by_name() {
    for (fields, expected) in [
        (json!({"time_limit_ms": 2}), "time_limit_ms must be from 200 to 60000"),
        (json!({"memory_limit_mib": 4096}), "memory_limit_mib must be"),
        (json!({"output_limit_mib": 0}), "output_limit_mib must be"),
        (json!({"time_factors": "java"}), "time_factors must look like"),
        (json!({"time_factors": "java=NaN"}), "time_factors must look like"),
        (json!({"time_factors": "py=2,python=3"}), "names python twice"),
        (json!({"time_factors": "java=40"}), "gives java 80000 ms"),
        (json!({"comparison": "testlib"}), "must be heng, icpc or cms"),
        (json!({"checker": "a.py", "ignore_interactor_file": true}), "only one of"),
        (json!({"samples": "2"}), "matches no case; the cases are 1"),
        (json!({"points": "-1"}), "points must be a number"),
        (json!({"points": "many"}), "points must look like"),
        (json!({"points": "1=5,1=6"}), "is there twice"),
        (json!({"name": "a\0"}), "U+0000"),
        (json!({"layout": "polygon"}), "do not have the layout polygon"),
        (json!({"checker": "a.py", "comparison": "icpc"}), "only one of"),
        (json!({"convention": "icpc"}), "needs the option checker"),
        (json!({"arguments": "case_sensitive"}), "only the ICPC rules"),
        (json!({"comparison": "icpc", "arguments": "fuzzy"}), "fuzzy"),
        (json!({"checker": "nowhere.cpp"}), "nowhere.cpp is not among the files"),
        (json!({"checker": "1.in"}), "must be a source in"),
    ] {
        assert_refused(PAIR, fields, expected);
    }
}

#[test]
fn a_checker_gets_its_headers_and_else_the_judges_testlib() {
    let checker = "@top/1.in\n@top/1.out\n@top/Check.CPP\n#include <testlib.h>\nmain\n";
    let package = read_with(checker, json!({"checker": "top\\Check.CPP"}));
    let Judging::Checker(jury) = &package.definition.judging else { panic!("{package:?}") };
    assert_eq!(json!([jury.convention, jury.program.options]), json!(["testlib", {"testlib": true}]));
    assert_eq!(jury_source(&package), "#include \"testlib.h\"\nmain\n");

    let package = read_with(&format!("{checker}@top/testlib.h\nlibrary\n"), json!({"interactor": "Check.cpp"}));
    assert!(matches!(&package.definition.judging, Judging::Interactor(jury) if jury.program.options.is_empty()));
    assert_eq!(jury_source(&package), "library\n\nmain\n");
}

#[test]
fn only_the_command_line_may_name_a_checker_elsewhere() {
    let (pair, elsewhere) = (files_of(PAIR.as_bytes()), folder(&files_of(b"@c.cc\n#include \"c.h\"\n@c.h\nheader\n")));
    let options = options(json!({"checker": elsewhere.path().join("c.cc")}));
    let path = elsewhere.path().join("problem.zip");
    fs::write(&path, zip(&pair)).unwrap();
    let local =
        judge_relay_package::read(Input::Local(path), &options, &Bounds::default(), &Default::default()).unwrap();
    assert_eq!(jury_source(&local), "header\n\n");
    let refusal = uploaded(&zip(&pair), &options, &Bounds::default()).unwrap_err().to_string();
    assert!(refusal.contains("is not among the files"), "{refusal}");
}

#[test]
fn a_default_output_limit_grows_with_the_answers() {
    let mut files = files_of(b"@problem.yaml\n@data/secret/1.in\n@data/secret/1.ans\n");
    files[2].1 = vec![b'7'; 5 << 20];
    assert_eq!(read_both(&files, json!({})).unwrap().definition.limits.output_mib, 10);
    let rejection = read_both(&files, json!({"output_limit_mib": 4})).unwrap_err().to_string();
    assert!(rejection.contains("more than the output limit of 4 MiB"), "{rejection}");
    files.extend(files_of(b"@output_validator/v.py\n"));
    assert_warns(&read_both(&files, json!({"output_limit_mib": 4})).unwrap(), "more than the output limit of 4 MiB");
}

#[test]
fn testlib_is_the_default_for_the_judger() {
    let files = format!("{PAIR}@talk.cpp\n#include \"testlib.h\"\n");
    let rules = |package: Package| (package.definition.judging.convention(), package.definition.after_interactor);
    let talk = json!({"interactor": "talk.cpp"});
    assert_eq!(rules(read_with(&files, talk.clone())), (Convention::Testlib, Some(AfterInteractor::Comparison)));
    assert_eq!(rules(read_for_heng(&files, talk.clone())), (Convention::Heng, None));
    assert_warns(&read_with(&files, talk), "is compared with the answer");
    let ignoring = json!({"interactor": "talk.cpp", "ignore_interactor_file": true});
    assert_eq!(rules(read_with(&files, ignoring)), (Convention::Testlib, None));
    let chosen = json!({"interactor": "talk.cpp", "convention": "heng"});
    assert_eq!(rules(read_with(&files, chosen)), (Convention::Heng, None));
}

#[test]
fn a_checker_follows_an_interactor() {
    let files = format!("{PAIR}@talk.py\ntalk\n@check.py\ncheck\n");
    let mut fields = json!({"interactor": "talk.py", "checker": "check.py"});
    let package = read_with(&files, fields.clone());
    assert_eq!(jury_source(&package), "talk\n");
    let Some(AfterInteractor::Checker(checker)) = &package.definition.after_interactor else { panic!("{package:?}") };
    assert_eq!(checker.program.source, FileHash::of(b"check\n"));
    assert_refused(&files, json!({"interactor": "talk.py"}), "check.py looks like a checker");
    fields["convention"] = json!("icpc");
    assert_refused(&files, fields, "writes no file for a checker");
}

#[test]
fn samples_by_name_or_option() {
    let samples = |names, fields| Vec::from_iter(read_with(&cases(names), fields).details.samples);
    let names = "1 resample Sample1 samples/1";
    assert_eq!(samples(names, json!({})), [0, 1]);
    assert_eq!(samples(names, json!({"samples": "1, r*e"})), [0, 1]);
    assert!(samples(names, json!({"samples": "none"})).is_empty());
    assert!(samples("sample-sort/1 sample-sort/2", json!({})).is_empty(), "that is the problem's name");
    for name in ["sample/1", "sample_big", "samples2-a", "a/sample.01"] {
        assert_eq!(samples(name, json!({})), [0], "{name}");
    }
    assert!(samples("sampled_big sampler/1 samplesize big_sample", json!({})).is_empty());
    assert!(!read(PAIR).details.is_open && read_with(PAIR, json!({"open": true})).details.is_open);
}

#[test]
fn points_by_option() {
    let files = cases("easy/1 easy/2 hard/1 sample");
    let groups = |points| groups(&read_with(&files, json!({"points": points})));
    assert_eq!(groups("7.5"), ["sample 0 each [0] []", "tests 7.5 each [1, 2, 3] []"]);
    assert_eq!(groups("easy/*=30,*=70"), ["easy 30 all [1, 2] []", "* 70 all [0, 1, 2, 3] []"]);
    assert_refused(&files, json!({"points": "easy/*=30"}), "leaves out the cases hard/1");
}

#[test]
fn other_names_of_pairs() {
    for (input, answer) in [
        ("input/input#.txt", "output/output#.txt"),
        ("in/main_#.txt", "out/main_#.txt"),
        ("input/#.in", "output/#.ans"),
        ("#/input.txt", "#/output.txt"),
        ("I.#", "O.#"),
        ("a.in.#", "a.out.#"),
        ("tests/#", "tests/#.a"),
        ("#.in", "#.sol"),
    ] {
        let files = ["10", "9"].map(|number| format!("@{input}\n#?\n@{answer}\n#!\n").replace('#', number)).concat();
        assert_eq!(data_text(&read(&files)), "@1.in\n9?\n@1.out\n9!\n@2.in\n10?\n@2.out\n10!\n", "{input}");
        assert_refused(&format!("{files}@{}\n", input.replace('#', "11")), json!({}), "the answer is missing");
    }
    assert_eq!(read(&format!("{PAIR}@1.sol\n")).definition.cases, ["1"]);
}

#[test]
fn samples_come_first() {
    let files = cases("1 2 sample1");
    assert_eq!(read(&files).definition.cases, ["sample1", "1", "2"]);
    let chosen = read_with(&files, json!({"samples": "2", "points": "10"}));
    assert_eq!(chosen.definition.cases, ["2", "1", "sample1"]);
    assert_eq!(groups(&chosen), ["sample 0 each [0] []", "tests 10 each [1, 2] []"]);
    assert!(data_text(&chosen).starts_with("@1.in\n2\n"));
    assert_eq!(read(&format!("{files}@config.yaml\ntime: 1s")).definition.cases, ["1", "2", "sample1"]);
}

#[test]
fn cases_named_in_two_ways() {
    let package =
        read(&format!("{PAIR}@input2.txt\n@output2.txt\n@input.txt\n@output.txt\n@1\n@brute2\n@brute2.out\n"));
    assert_eq!(package.definition.cases, ["1", "input2"]);
    assert_warns(&package, "not used: 1, brute2, brute2.out, input.txt");
}

#[test]
fn a_lost_case_or_driver_is_rejected() {
    for (files, expected) in [
        ("@2.out\n", "the input is missing for 2.out"),
        ("@2.in.txt\n@2.ans.txt\n", "must end in .in or .ans"),
        ("@big.in.gz\n@big.out.gz\n", "rename or unpack"),
        ("@include/main.py\n", "wouldn't get include/main.py"),
        ("@include/pyhton/main.py\n", "wouldn't get include/pyhton/main.py"),
    ] {
        assert_refused(&format!("{PAIR}{files}"), json!({"comparison": "icpc"}), expected);
        assert_warns(&read_with(&format!("{PAIR}{files}"), json!({"layout": "pairs"})), expected);
    }
    read(&format!("{PAIR}@a.out\n@1.in.gz\n@include/testlib.h\n"));
}

#[test]
fn a_lone_testlib_checker_is_used() {
    let files = format!("{PAIR}@src/chk.cpp\n#include \"testlib.h\"\n@src/chk.exe\n@talk.py\n");
    for fields in [json!({}), json!({"time_limit_ms": 500})] {
        assert_eq!(read_with(&files, fields).definition.judging.convention(), Convention::Testlib);
    }
    for fields in [json!({"layout": "pairs"}), json!({"comparison": "heng"})] {
        assert_eq!(read_with(&files, fields).definition.judging, Judging::HengComparison);
    }
    let after = read_with(&files, json!({"interactor": "talk.py"})).definition.after_interactor;
    assert!(matches!(after, Some(AfterInteractor::Checker(_))));
    assert_refused(&format!("{files}@check.cpp\n"), json!({}), "looks like a checker");
}

#[test]
fn decimals_without_a_tolerance() {
    let warns = |answer, fields| read_with(&format!("{PAIR}{answer}"), fields).warnings.concat().contains("decimals");
    assert!(warns("1 -0.333333", json!({})));
    assert!(!warns("2.50 10.0.0.1 a.jpeg", json!({})));
    assert!(!warns("0.333333", json!({"comparison": "icpc", "arguments": "float_tolerance 1e-4"})));
}

#[test]
fn an_input_without_its_last_line_end() {
    let warnings = |input: &[u8], fields| {
        let mut files = files_of(b"@talk.py\n");
        files.extend([(b"1.in".to_vec(), input.to_vec()), (b"1.out".to_vec(), b"9".to_vec())]);
        let package = read_both(&files, fields).unwrap();
        assert_eq!(super::data(&package)[0].1, input);
        package.warnings.concat()
    };
    let whole_chunk = vec![b'7'; 64 << 10];
    for input in [&b"green tea"[..], b"1\n2", &whole_chunk] {
        assert!(warnings(input, json!({})).contains("these cases lacks its last line end: 1."));
    }
    for (input, fields) in [
        (&b"green tea\n"[..], json!({})),
        (b"", json!({})),
        (b"\0\0\0\xff", json!({})),
        (b"green tea", json!({"keep_bytes": true})),
        (b"green tea", json!({"interactor": "talk.py"})),
    ] {
        assert!(!warnings(input, fields).contains("last line end"), "{input:?}");
    }
}
