//! Files as people save them: they are read if their meaning is certain, and are named otherwise.

use serde_json::json;

use super::properties::files_of;
use super::{
    assert_no_warning, assert_refused, assert_warns, cases, data_text, jury_source, read, read_both, read_with,
};

const CASE: &str = "@data/secret/1.in\n@data/secret/1.ans\n";
const SMALL: &str = "limits: {memory: 32}\n";

#[test]
fn near_misses_of_names_are_read() {
    for name in ["problem.yml", "Problem.yaml", "problem.yaml.txt", "PROBLEM.YML", "problem.yaml.yaml", "problem .yaml"]
    {
        let package = read(&format!("@top/data/secret/1.in\n@top/data/secret/1.ans\n@top/{name}\n{SMALL}"));
        assert_eq!(package.definition.limits.memory_mib, 32, "{name}");
        assert_warns(&package, &format!("top/{name} → top/problem.yaml"));
    }
    let hydro = format!("@problem.yaml\n{}@testdata/Config.yaml.txt\ntime: 3s\n", cases("testdata/1"));
    let cms = "@input/input0.txt\n@output/output0.txt\n@task.yml\nn_input: 1\ntime_limit: 3\n";
    let ini = format!("{CASE}@domjudge_problem.ini.txt\ntimelimit=3\n");
    for files in [hydro.as_str(), cms, &ini, &format!("{CASE}@.TimeLimit.txt\n3\n")] {
        assert_eq!(read(files).definition.limits.time_ms, 3000, "{files}");
    }
    let group = read(&format!("{CASE}@data/secret/testdata.yml\noutput_validator_flags: case_sensitive\n"));
    assert!(json!(group.definition.judging).to_string().contains("case_sensitive"));
}

#[test]
fn misnamed_settings_are_not_dropped() {
    let unsupported = format!("{CASE}@problem.yml\ntype: submit-answer\n{SMALL}");
    assert_refused(&unsupported, json!({"time_limit_ms": 500}), "problem.yaml: type asks for an output-only");

    let pairs = read_with(&format!("{}@problem.yml\n{SMALL}", cases("1")), json!({"layout": "pairs"}));
    assert_warns(&pairs, "problem.yml has settings, but is not read");
    assert_no_warning(&pairs, "usual names");
    assert_refused("@problem.yml\n", json!({}), "problem.yml → problem.yaml");

    for files in [cases("1"), CASE.to_owned()] {
        assert_refused(&format!("{files}@.TimeLimit\n61\n"), json!({}), ".TimeLimit");
    }
}

#[test]
fn unread_settings_are_rejected_unless_they_are_leftovers() {
    let scored = "@problem.yaml\ntype: scoring\n@data/secret/testdata.yaml\n";
    let current = "@problem.yaml\ntype: scoring\nproblem_format_version: 2025-09\n@data/secret/test_group.yaml\n";
    for (files, expected) in [
        (format!("@probelm.yaml\n{SMALL}"), "probelm.yaml has settings, but is not read"),
        (format!("@problem (1).yaml\n{SMALL}"), "name it problem.yaml"),
        ("@problem.yaml\n@data/domjudge-problem.ini\n".to_owned(), "in the wrong folder"),
        ("@testdata.yaml\n".to_owned(), "testdata.yaml is not read, because it is in the wrong folder"),
        ("@data/secret/1.yml\noutput_validator_args: [a]\n".to_owned(), "data/secret/1.yml has settings"),
        ("@init.yml\n".to_owned(), "settings of DMOJ"),
        ("@Output_Validator/v.py\n".to_owned(), "these folders are not read: Output_Validator"),
        ("@data/secret/2.in.txt\n@data/secret/2.ans.txt\n".to_owned(), "must end in .in or .ans"),
        ("@data/secret/2.in.xz\n@data/secret/2.ans.xz\n".to_owned(), "rename or unpack"),
        ("@problem.yaml\nfloat_tolerance: 1e-6\n".to_owned(), "float_tolerance would have no effect"),
        ("@problem.yaml\nvalidator: float_tolerance 1e-6\n".to_owned(), "move its arguments to validator_flags"),
        ("@data/secret/2.ans\n".to_owned(), "the input is missing for data/secret/2.ans"),
        ("@problem.yaml\nvalidator_flag: a\n".to_owned(), "validator_flag would have no effect"),
        ("@problem.yaml\ntime_limit: 3\n".to_owned(), "time_limit would have no effect"),
        (format!("{scored}max_score: 30\n"), "data/secret/testdata.yaml: max_score"),
        (format!("{scored}grader_flags: mni\n"), "grader_flags mni"),
        (format!("{scored}on_reject: contine\n"), "on_reject contine"),
        (format!("{current}accept_score: 30\n"), "test_group.yaml: accept_score"),
        (format!("{current}scoring: {{points: 30}}\n"), "scoring.points"),
    ] {
        assert_refused(&format!("{CASE}{files}"), json!({}), expected);
    }
    for (files, expected) in [
        (format!("@problem.yaml\n@problem.yml\n{SMALL}"), "problem.yml is not read, because problem.yaml is beside"),
        ("@domjudge-problem.ini\n@old/domjudge-problem.ini\n".to_owned(), "in the wrong folder"),
        ("@data/generator.bash\ngrader_flags: min\n".to_owned(), "generator.bash has settings"),
        ("@problem.yaml\nvalidator: default\n".to_owned(), "no effect: problem.yaml: validator"),
        ("@timelimit.txt\n3\n".to_owned(), "name it .timelimit"),
        ("@Submissions/accepted/a.py\n".to_owned(), "these folders are not read: Submissions"),
        ("@data/sample/2.ans\n@data/secret/1.in.txt\n".to_owned(), "have no input"),
        ("@problem.yaml\nlimits: {time_multipliers: {ac: 2}}\n".to_owned(), "limits.time_multipliers.ac"),
        ("@problem.yaml\ntime_limit: 3\n@.timelimit\n3\n".to_owned(), "no effect: problem.yaml: time_limit"),
        (format!("{scored}accept_score: 30\nmax_score: 30\n"), "data/secret/testdata.yaml: max_score"),
        (format!("{scored}on_reject: first_error\n"), "on_reject first_error"),
    ] {
        assert_warns(&read(&format!("{CASE}{files}")), expected);
    }
    let hydro = "@1.in\n@1.out\n@config.yaml\nsubtasks: [{time: 3s, cases: [{input: 1.in, output: 1.out}]}]\n";
    assert_refused(&hydro.replace("output:", "outptu:"), json!({}), "subtasks[0].cases[0].outptu would have no effect");
    assert_refused(&hydro.replace("time:", "Time:"), json!({}), "subtasks[0].Time would have no effect");
    assert_refused(&format!("{hydro}@include/cpp/main.cpp\n"), json!({}), "include/ isn't used");
    assert_refused(&format!("{hydro}interactor: talk.cc\n"), json!({}), "interactor needs a type");
    assert_warns(&read(&format!("{hydro}interactor: talk.cc\ntype: default\n")), "no effect: config.yaml: interactor");
    let cms = "@input/input0.txt\n@output/output0.txt\n@task.yaml\nn_input: 1\n";
    assert_refused(&format!("{cms}@gen/GEN\n# st: 30\n1\n"), json!({}), "gen/GEN: line 1 is only a comment");
    assert_warns(&read(&format!("{cms}@gen/GEN\n# st 1\n#ST: 30\n1\n")), "gen/GEN: line 1 is only a comment");
    assert_warns(&read(&format!("{cms}@gen/GEN.txt\n#ST: 30\r1\r")), "gen/GEN.txt → gen/GEN");
}

#[test]
fn backups_and_other_files_get_no_warning() {
    let others = format!(
        "@problem.yaml.orig\n{SMALL}@problem.txt\n@problem.xml\n@attachments/problem.yml\n{SMALL}\
         @data/secret/1.yaml\nhint: a\n@generators/generators.yaml\n{SMALL}"
    );
    let package = read(&format!("{CASE}@problem.yaml\nlimits: {{time_limit: 1}}\n{others}"));
    assert_eq!(package.warnings, [""; 0]);
}

/// In this notation, `@path => target` is a file that has only the target's path, without a line end.
fn read_from_windows(notation: &str, fields: serde_json::Value) -> judge_relay_package::Package {
    let mut files = files_of(notation.as_bytes());
    for (path, content) in &mut files {
        if let Some((own, target)) = String::from_utf8(path.clone()).unwrap().split_once(" => ") {
            *path = own.into();
            *content = target.into();
        }
    }
    read_both(&files, fields).unwrap()
}

#[test]
fn links_from_windows_are_followed() {
    let files = "@problem.yaml\nvalidation: custom\n@data/sample/1.in\n4\n@data/sample/1.ans\n8\n\
                 @data/secret/1.in => ../sample/1.in\n@data/secret/1.ans => ../sample/1.ans\n\
                 @data/secret/2.in => 1.in\n@data/secret/2.ans => 1.ans\n\
                 @output_validators/v.py => ../lib/v.py\n@lib/v.py\ncheck\n";
    let package = read_from_windows(files, json!({}));
    assert_eq!(data_text(&package), "@1.in\n4\n@1.out\n8\n@2.in\n4\n@2.out\n8\n@3.in\n4\n@3.out\n8\n");
    assert_eq!(jury_source(&package), "check\n");
    assert_warns(&package, "are read as links: data/secret/1.ans");
    let kept = read_from_windows(files, json!({"keep_bytes": true}));
    assert!(data_text(&kept).contains("../sample/1.in"));
    assert_no_warning(&kept, "links");
}

#[test]
fn a_path_may_be_the_task() {
    for (files, is_named) in [
        ("@1.in => 2.in\n@1.out\nin\n@2.in\n@2.out\n", true),
        ("@1.in => ../other/1.in\n@1.out => ../other/1.out\n", true),
        ("@1.in => 2.in\n@1.out => 2.out\n@2.in => 1.in\n@2.out => 1.out\n", true),
        ("@data/secret/1.in => 2.x\n@data/secret/1.ans\n@data/secret/g => ../sample\n@data/sample/a.md\n", true),
        ("@1.in => /a/../b\n@1.out => ../\n", false),
        ("@1 => 2\n@1.a => 4\n@2 => 1\n@2.a => 2\n", false),
    ] {
        let package = read_from_windows(files, json!({}));
        let first = files.lines().next().unwrap().split_once(" => ").unwrap().1;
        assert!(data_text(&package).starts_with(&format!("@1.in\n{first}@")), "{files}");
        assert_eq!(package.warnings.concat().contains("look like symbolic links"), is_named, "{files}");
    }
}

#[test]
fn odd_data_of_a_package_is_named_and_kept() {
    // The packer reads 64 KiB at once.
    let filler = "7".repeat((64 << 10) - 1);
    for (answer, expected) in [
        ("3\r-4\n".to_owned(), Some("CR without LF")),
        (format!("{filler}\r4\n"), Some("CR without LF")),
        (format!("{filler}\u{2212}4\n"), Some("U+2212")),
        ("Größe \u{2212}4\n".to_owned(), Some("U+2212")),
        ("1\u{a0}2\n".to_owned(), Some("U+00A0")),
        ("\u{2013}4\n".to_owned(), Some("U+2013")),
        ("“你好” — 世界\n".to_owned(), None),
        ("3 -4\r".to_owned(), None),
    ] {
        let files = format!("@data/secret/1.in\n@data/secret/1.ans\n{answer}");
        let package = read_with(&files, json!({"time_limit_ms": 1000}));
        assert_eq!(data_text(&package), format!("@1.in\n@1.out\n{answer}"));
        let warning = package.warnings.concat();
        assert!(
            expected.map_or(warning.is_empty(), |text| warning.contains(text) && warning.contains("1.ans")),
            "{warning}"
        );
        assert_eq!(read_with(&files, json!({"time_limit_ms": 1000, "keep_bytes": true})).warnings, [""; 0]);
    }
}

#[test]
fn pasted_characters_in_pairs_are_rejected() {
    // The search gets 64 KiB at once.
    let filler = "7\n".repeat((32 << 10) - 2);
    for (text, expected) in [
        ("2\r3\r".to_owned(), Some("CR without LF")),
        (format!("{filler}777\r4\n"), Some("CR without LF")),
        ("1\n5 \u{2212}9\n".to_owned(), Some("line 2 of {} has the character U+2212")),
        (format!("{filler}777\u{2212}4\n"), Some("line 32767 of {} has the character U+2212")),
        (format!("ö\n{filler}\n\n\n4\u{a0}"), Some("line 32771 of {} has the character U+00A0")),
        (format!("ö{filler}\u{a0}4\n5\nsix\n"), Some("U+00A0")),
        ("1e\u{2212}9\n".to_owned(), Some("U+2212")),
        ("Größe: \u{2212}4\n".to_owned(), Some("U+2212")),
        ("x = \u{2013}4\n".to_owned(), Some("U+2013")),
        ("Hello,\u{a0}world\n".to_owned(), Some("U+00A0")),
        ("4\u{200b}\n".to_owned(), Some("U+200B")),
        ("张三\n1\u{3000}2\n".to_owned(), Some("U+3000")),
        ("“你好”\u{3000}— 世界\n".to_owned(), None),
        ("Voilà\u{a0}: 1\u{202f}000\u{a0}€\nBonjour\u{a0}!\n".to_owned(), None),
        ("a \u{2212} b ≤ 3\n".to_owned(), None),
        ("1990\u{2013}1995 \u{2013} it’s over\n".to_owned(), None),
        ("1990\u{2013}1995\n".to_owned(), None),
        ("👩\u{200d}💻 1\n".to_owned(), None),
        ("\u{feff}3\r\n-4\r".to_owned(), None),
        ("\0\r1\u{a0}".to_owned(), None),
    ] {
        for (path, other) in [("1.in", "1.out"), ("1.out", "1.in")] {
            let files = files_of(format!("@{other}\n@{path}\n{text}").as_bytes());
            let rejection = read_both(&files, json!({})).err().map(|error| error.to_string());
            assert_eq!(rejection.is_some(), expected.is_some(), "{text:.40}: {rejection:?}");
            if let Some((rejection, expected)) = rejection.zip(expected) {
                assert!(rejection.contains(&expected.replace("{}", path)) && rejection.contains(path), "{rejection}");
                read_both(&files, json!({"keep_bytes": true})).unwrap();
            }
        }
    }
    let in_code_page = read_both(&files_of(b"@1.in\n@1.out\n4\xa0\n"), json!({"encoding": "windows-1252"}));
    assert!(in_code_page.unwrap_err().to_string().contains("U+00A0"));
}

#[test]
fn unusable_test_data_is_rejected() {
    let pointer = b"version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 4\n".as_slice();
    // The last character is cut by the end of a chunk.
    let long_utf_8 = format!("{}ö\n", "7".repeat((64 << 10) - 1));
    let long_code_page = [long_utf_8.as_bytes(), b"\xf6\n"].concat();
    let pair = "@1.in\n@1.out\n@include/default/words.txt\n";
    for (notation, path, content, expected) in [
        (pair, "1.in", pointer, Some("Git LFS")),
        (pair, "include/default/words.txt", pointer, Some("Git LFS")),
        (CASE, "data/secret/1.ans", pointer, Some("Git LFS")),
        (pair, "1.out", b"{\\rtf1\\ansi 3}\n", Some("rich text")),
        (pair, "1.out", b"Gr\xf6\xdfe\n", Some("UTF-8")),
        (pair, "1.out", &long_code_page, Some("UTF-8")),
        (pair, "1.out", long_utf_8.as_bytes(), None),
        (pair, "1.out", b"\xff\xfe\xf6\0", None),
        (pair, "1.out", b"\0\xf6", None),
        (pair, "1.in", b"Gr\xf6\xdfe\n", None),
        (CASE, "data/secret/1.ans", b"Gr\xf6\xdfe\n", None),
    ] {
        let mut files = files_of(notation.as_bytes());
        files.iter_mut().find(|(name, _)| name == path.as_bytes()).unwrap().1 = content.to_vec();
        let rejection = read_both(&files, json!({})).err().map(|error| error.to_string());
        assert_eq!(rejection.is_some(), expected.is_some(), "{path}: {rejection:?}");
        assert!(rejection.zip(expected).is_none_or(|(text, part)| text.contains(part) && text.contains(path)));
        read_both(&files, json!({"keep_bytes": true})).unwrap();
    }
}

#[test]
fn hoj_asks_for_a_program() {
    let with_mode = |mode| format!("{}@info\n{{\"mode\": \"{mode}\"}}\n@any.py\n", cases("1"));
    assert_refused(&with_mode("spj"), json!({}), "the checker is missing");
    assert_refused(&with_mode("interactive"), json!({}), "the interactor is missing");
    assert_no_warning(&read(&with_mode("default")), "is missing");
    assert_no_warning(&read_with(&with_mode("spj"), json!({"checker": "any.py"})), "is missing");
}

#[test]
fn a_checker_of_hustoj_is_named() {
    let files = format!("{}@config.yaml\nchecker_type: hustoj\nchecker: spj.c\n@spj.c\n", cases("1"));
    assert_refused(&files, json!({}), "takes the answer before the program's output");
    assert_warns(&read_with(&files, json!({"checker": "spj.c"})), "so without a wrapper it may accept an empty output");
}

#[test]
fn rules_of_hustoj_and_qingdaou_are_named() {
    for name in ["input.name", "output.name"] {
        let files = format!("{}@{name}\nx.txt\n", cases("1"));
        let finding = format!("{name} is a setting of HUSTOJ that is not read, so programs must use standard input");
        assert_refused(&files, json!({}), &finding);
        assert_refused(&files, json!({"time_limit_ms": 1000}), &finding);
        assert!(!read(&format!("{files}@config.yaml\nfilename: x\n")).definition.named_files.is_empty());
    }

    let scored = cases("a[70] b[30]");
    assert_refused(&scored, json!({}), "as in a[70]=70");
    assert_refused(&scored, json!({"points": "100"}), "as in a[70]=70");
    assert_no_warning(&read_with(&scored, json!({"points": "a[70]=70,b[30]=30"})), "points");

    let without_answers = "@1.in\n@info\n{\"spj\": true}\n@any.py\n";
    assert_refused(without_answers, json!({}), "QingdaoU with a checker");
    assert_refused(without_answers, json!({"checker": "any.py"}), "the answer is missing for 1.in");
}
