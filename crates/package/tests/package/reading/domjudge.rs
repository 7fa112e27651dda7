//! What DOMjudge adds to an ICPC package.

use judge_relay_judging::problem::Judging;
use serde_json::json;

use super::{assert_refused, assert_warns, jury_source, read};

fn package(ini: &str) -> String {
    format!("@data/secret/1.in\n@data/secret/1.ans\n@domjudge-problem.ini\n{ini}\n")
}

#[test]
fn the_ini_is_read_as_people_save_it() {
    for ini in ["name=A\rtimelimit=3\r", "TimeLimit = 3", "[problem]\r\n; a comment\r\ntimelimit='3'\r\ncolor='#fff'"] {
        let package = read(&package(ini));
        assert_eq!((package.definition.limits.time_ms, package.warnings), (3000, Vec::new()), "{ini:?}");
    }
}

#[test]
fn what_is_not_used_is_named() {
    for (ini, expected) in [
        ("time_limit=3", "domjudge-problem.ini: time_limit would have no effect"),
        ("name=A\ntimelimit: 3", "line 2 is not read"),
        ("TIMELIMIT=61", "timelimit must be a number of seconds"),
        ("name=A\rspecial_compare=float\r", "special_compare asks for"),
    ] {
        assert_refused(&package(ini), json!({}), expected);
    }
    assert_warns(&read(&package("color: red")), "line 1 is not read");
    assert_refused(&package("timelimit=3\n@.timelimit\n4"), json!({}), "state different time limits");
    assert_eq!(read(&package("timelimit=3\n@.timelimit\n3.0")).definition.limits.time_ms, 3000);
    assert_refused(&package("timelimit=61"), json!({}), "must be a number of seconds");
}

#[test]
fn an_export_brings_its_program() {
    let export =
        |key: &str, yaml: &str| package(&format!("{key}='p'\n@problem.yaml\n{yaml}\n@output_validators/p/v.cc"));
    for yaml in ["validation: custom", ""] {
        assert!(matches!(read(&export("special_compare", yaml)).definition.judging, Judging::Checker(_)));
    }
    for yaml in ["validation: custom interactive", ""] {
        assert!(matches!(read(&export("special_run", yaml)).definition.judging, Judging::Interactor(_)));
    }
    let checker = export("special_compare", "validation: custom");
    assert_refused(&checker.replace("special_compare", "special_run=x\nspecial_compare"), json!({}), "special_run");
}

fn with_build_script(commands: &str) -> String {
    let validator = "@problem.yaml\nvalidation: custom\n@output_validators/p/v.cc\nint main() {}";
    package(&format!("{validator}\n@output_validators/p/build\n#!/bin/sh\n# Compiles it; nothing else.\n{commands}"))
}

#[test]
fn a_script_that_only_compiles_gives_its_macros() {
    for (commands, macros) in [
        ("g++ -O2 -Wall -D_FORTIFY_SOURCE=2 -Wl,-z,now v.cc -o run", ""),
        ("cd \"$(dirname \"$0\")\"\ng++-12 -march=native -s -I . -I. v.cc -o run\nexit 0", ""),
        ("g++ -Wall -DDOMJUDGE -O2 v.cc -std=gnu++20 -o run", "#define DOMJUDGE 1\n"),
        ("set -e\r\nexec /usr/bin/c++ -o ./run \\\r\n  -D EPS=1e-9 -UNDEBUG *.cc", "#define EPS 1e-9\n#undef NDEBUG\n"),
        ("g++ -DNAME='\"a b\"' v.cc -o run\nchmod +x run", "#define NAME \"a b\"\n"),
    ] {
        assert_eq!(
            jury_source(&read(&with_build_script(commands))),
            format!("{macros}int main() {{}}\n"),
            "{commands}"
        );
    }
}

#[test]
fn a_script_chooses_the_standard() {
    for (flags, expected) in [("", "gnu++20"), ("-std=c++17 -std=c++11", "c++11"), ("-std=c99", "gnu++20")] {
        let judging = read(&with_build_script(&format!("g++ {flags} v.cc -o run"))).definition.judging;
        assert_eq!(judging.jury_program().unwrap().program.options["version"], expected);
    }
    assert_refused(&with_build_script("g++ -std=newest v.cc -o run"), json!({}), "can't pass -std=newest");
}

#[test]
fn any_other_script_is_rejected() {
    for (commands, expected) in [
        ("g++ -funsigned-char v.cc -o run", "can't pass -funsigned-char"),
        ("g++ -Wp,-DDOMJUDGE v.cc -o run", "can't pass -Wp,"),
        ("g++ -DLIMIT=$LIMIT v.cc -o run", "isn't a single"),
        ("g++ -I ../other v.cc -o run", "can't pass -I"),
        ("cd ../other\ng++ v.cc -o run", "isn't a single"),
        ("g++ v.cc -o other", "isn't a single"),
        ("sed -i s/1/2/ v.cc\ng++ v.cc -o run", "isn't a single"),
        ("g++ v.cc -o run\n@output_validators/p/run", "Simply removing it can let wrong programs pass"),
    ] {
        assert_refused(&with_build_script(commands), json!({}), expected);
    }
}
