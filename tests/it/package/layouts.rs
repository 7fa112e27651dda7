//! Which layout is chosen, and that no settings or checkers are lost unnoticed.

use judge_relay_protocol::problem::Convention;
use serde_json::json;

use super::{assert_refused, assert_warns, cases, read, read_for, read_with};

#[test]
fn unread_files_refuse_unless_options_state_the_rules() {
    let pair = cases("1");
    for (name, content) in [
        ("task.yaml", ""),
        ("problem.conf", ""),
        ("init.yml", ""),
        ("data.yml", ""),
        (".timelimit", "3"),
        ("config.yml", "1.in:\n  timeLimit: 1000"),
        ("info", "{\"spj\": true}"),
        ("all.xml", "<fps>"),
        ("src/Checker.cpp", ""),
        ("spj_cpp.cpp", ""),
        ("check.dpr", ""),
        ("interactor.py", ""),
        ("grader.cpp", ""),
    ] {
        let files = format!("{pair}@{name}\n{content}\n");
        assert_refused(&files, json!({}), name);
        for fields in [json!({"time_limit_ms": 500}), json!({"comparison": "heng"}), json!({"layout": "pairs"})] {
            let package = read_with(&files, fields.clone());
            assert_eq!(package.definition, read_with(&pair, fields).definition);
            assert_warns(&package, name);
        }
    }
    assert_refused("@task.yaml\n@input/input0.txt\n@output/output0.txt\n", json!({"time_limit_ms": 500}), "CMS");
    read(&format!("{pair}@info\n{{\"spj\": false}}\n@checker.md\n@submissions/accepted/check.py\n"));
}

#[test]
fn what_was_pairs_with_options_stays_pairs() {
    for (files, layout) in
        [(format!("@config.yaml\nmemory: 2g\n{}", cases("1")), "hydro"), (cases("data/secret/1"), "icpc")]
    {
        let package = read_with(&files, json!({"time_limit_ms": 500}));
        assert_eq!(package.definition.limits.memory_mib, 256);
        assert_warns(&package, &format!("layout={layout}"));
        let package = read(&files);
        assert_eq!(package.definition.limits.memory_mib, 2048);
        let mut kept = json!(package.details.options);
        kept["time_limit_ms"] = json!(500);
        assert_eq!(read_with(&files, kept).definition.limits.memory_mib, 2048, "kept options keep the layout");
    }
}

#[test]
fn icpc_without_settings() {
    let files = cases("p/data/sample/1 p/data/secret/1");
    assert_eq!(read(&files).definition.judging.convention(), Convention::Icpc);
    assert_eq!(read(&files.replace(".ans", ".out")).definition.judging.convention(), Convention::Heng);
    assert_eq!(read_for(Some(""), &files, json!({})).definition.judging.convention(), Convention::Heng);
    assert_refused(&format!("{files}@p/output_validators/v.cc\n"), json!({}), "needs a problem.yaml");
    assert_refused(&format!("{files}@p/check.cc\n"), json!({}), "check.cc looks like a checker");
    assert_refused(&format!("@problem.yaml\n@generators/g.py\n{}", cases("data/sample/1")), json!({}), "generators/");
}
