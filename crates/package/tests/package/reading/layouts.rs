//! Which layout is chosen, and that no settings or checkers are lost unnoticed.

use judge_relay_judging::problem::Convention;
use serde_json::json;

use super::{assert_refused, assert_warns, cases, read, read_after, read_with};

#[test]
fn unread_files_refuse_unless_options_say_how_to_judge() {
    let pair = cases("1");
    for (name, content) in [
        ("problem.conf", ""),
        ("init.yml", ""),
        ("data.yml", ""),
        ("config.yml", "1.in:\n  timeLimit: 1000"),
        ("info", "{\"spj\": true}"),
        ("all.xml", "<fps>"),
        ("src/Checker.cpp", ""),
        ("spj_cpp.cpp", ""),
        ("check.dpr", ""),
        ("interactor.py", ""),
        ("talk.cpp", "registerInteraction(argc, argv);"),
        ("checker/main.py", ""),
        ("grader.cpp", ""),
    ] {
        let files = format!("{pair}@{name}\n{content}\n");
        assert_refused(&files, json!({}), name);
        assert_refused(&files, json!({"time_limit_ms": 500}), name);
        for fields in [json!({"comparison": "heng"}), json!({"layout": "pairs"})] {
            let package = read_with(&files, fields.clone());
            assert_eq!(package.definition, read_with(&pair, fields).definition);
            assert_warns(&package, name);
        }
    }
    assert_refused("@task.yaml\n@input/input0.txt\n@output/output0.txt\n", json!({"time_limit_ms": 500}), "CMS");
    assert_refused(&format!("{pair}@.timelimit\n3"), json!({}), ".timelimit");
    read_with(&format!("{pair}@.timelimit\n3"), json!({"time_limit_ms": 500}));
    read(&format!("{pair}@info\n{{\"spj\": false}}\n@checker.md\n@submissions/accepted/check.py\n"));
}

#[test]
fn a_package_is_only_read_as_pairs_on_request() {
    let with_time = json!({"time_limit_ms": 500});
    let files = format!("@config.yaml\nmemory: 2g\n{}", cases("1"));
    assert_eq!(read_after(&read(&cases("1")), &files, with_time.clone()).definition.limits.memory_mib, 2048);
    assert_eq!(read_with(&files, json!({"layout": "pairs"})).definition.limits.memory_mib, 256);
    assert_refused(&files.replace("memory: 2g", "checker_type: lemon"), with_time, "checker type lemon");
}

#[test]
fn a_package_names_what_it_leaves() {
    let bare = cases("data/secret/1");
    let package = format!("{bare}@problem.yaml\nlimits: {{output: 256}}\n");
    assert_eq!(read(&package).definition.limits.output_mib, 128);
    assert_warns(&read(&format!("{package}{}", cases("data/more/1"))), "does not use them: data/more/1.in");
    assert_refused(&format!("@problem.yaml\n{}", cases("data/sample/1 data/Secret/1")), json!({}), "data/Secret/1.in");
    assert_refused(&format!("{package}@data/secret/in2.txt\n@data/secret/out2.txt\n"), json!({}), "like secret cases");
    read(&format!("{package}{}@data/secret/2-in.desc\n@data/secret/2-out.desc\n", cases("data/secret/2-in")));
    assert_refused(&format!("{package}@executables/compare/run\n"), json!({}), "executables/compare/run");
    for (name, content) in [("check", "#!/usr/bin/env bash"), ("checker/main.cpp", "")] {
        assert_warns(&read(&format!("{package}@{name}\n{content}")), &format!("not used: {name}"));
        assert_refused(&format!("{bare}@{name}\n{content}"), json!({}), name);
    }
}

#[test]
fn icpc_without_settings() {
    let files = cases("p/data/sample/1 p/data/secret/1");
    assert_eq!(read(&files).definition.judging.convention(), Convention::Icpc);
    assert_eq!(read(&files.replace(".ans", ".out")).definition.judging.convention(), Convention::Heng);
    assert_refused(&format!("{files}@p/output_validators/v.cc\n"), json!({}), "doesn't declare a validator");
    assert_refused(&format!("{files}@p/check.cc\n"), json!({"time_limit_ms": 500}), "check.cc looks like a checker");
    assert_refused(&format!("@problem.yaml\n@generators/g.py\n{}", cases("data/sample/1")), json!({}), "generators/");
}
