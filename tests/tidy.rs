//! The layout rules: what may be used where, what every actor's file must say, what the manual must list.
//! Not style: rustfmt and clippy have that.
#![allow(clippy::panic, clippy::expect_used, reason = "all of it is tests")]

#[path = "tidy/actor_jobs.rs"]
mod actor_jobs;
#[path = "tidy/advice.rs"]
mod advice;
#[path = "tidy/alerts.rs"]
mod alerts;
#[path = "tidy/boundaries.rs"]
mod boundaries;
#[path = "tidy/crate_readmes.rs"]
mod crate_readmes;
#[path = "tidy/dependencies.rs"]
mod dependencies;
#[path = "it/harness/generated.rs"]
mod generated;
#[path = "tidy/guarantees.rs"]
mod guarantees;
#[path = "tidy/logs.rs"]
mod logs;
#[path = "tidy/manual.rs"]
mod manual;
#[path = "tidy/packaging.rs"]
mod packaging;
#[path = "tidy/pages.rs"]
mod pages;
#[path = "tidy/panics.rs"]
mod panics;
#[path = "tidy/reference/mod.rs"]
mod reference;
#[path = "tidy/sql.rs"]
mod sql;
#[path = "tidy/subjects.rs"]
mod subjects;
#[path = "tidy/test_paths.rs"]
mod test_paths;
#[path = "tidy/translations.rs"]
mod translations;

use std::fs;
use std::path::Path;

/// The directories of the product's code.
const PRODUCT: &str = "src crates";

/// Grading is a layer above the store, so it has its own SQL.
const GRADING_STORE: &str = "crates/grading-operations/src/store/";

/// What may be named only in some places: the name, the places, what for.
const ONLY_IN: &[(&str, &[&str], &str)] = &[
    (
        "diesel::",
        &["crates/store/src/", "crates/schema/src/", GRADING_STORE, "crates/lab/src/sql/"],
        "SQL is spoken in the store only",
    ),
    ("diesel_async::", &["crates/store/src/", GRADING_STORE, "crates/lab/src/sql/"], "SQL is spoken in the store only"),
    // The oracle must not use the store that it judges.
    (
        "tokio_postgres::",
        &["crates/store/src/db/connect/", "crates/lab/src/drill/oracle/"],
        "connections are made in one place",
    ),
    // A module of the private stores is called redis, too. The oracle must not use the streams that it judges, and
    // the imitation of Bull is another program.
    (
        "redis::",
        &[
            "crates/stream/src/",
            "crates/stack/src/stores/",
            "crates/lab/src/drill/oracle/",
            "crates/lab/src/drill/cutover/bull.rs",
        ],
        "Redis is spoken in the streams only",
    ),
    ("bb8_redis::", &["crates/stream/src/"], "Redis is spoken in the streams only"),
    // The self-test, the health checks, `up`, the demo, the bench and the drills are clients of this service.
    (
        "trusted_client(",
        &[
            "crates/http-client/",
            "crates/controller/",
            "crates/operations/src/delivery/self_test.rs",
            "crates/commands/src/health.rs",
            "crates/commands/src/up/disposable.rs",
            "crates/stack/src/probe.rs",
        ],
        "the controller is called in one place",
    ),
    ("callbacks.keys.verify(", &["src/actors/delivery/callback_verifier/"], "CallbackVerifier checks the callbacks"),
    // The fake controller imitates another program, with its server and its client.
    (
        "hyper_util::",
        &["crates/http-client/", "crates/fake-controller/"],
        "connections to foreign hosts are made in one place",
    ),
];

/// What decisions must be free of.
const IMPURE: &[&str] =
    &["async ", "await", "tokio::", "actix::", "actix_rt::", "rand::", "Utc::now", "Instant::now", "SystemTime::now"];

const HEADER: [&str; 5] = ["//! Boundary: ", "//! Takes: ", "//! Leaves: ", "//! If it dies here: ", "//! Poison: "];

/// Path from the root of the repository, and text, of every Rust file under `directories`, which are separated by spaces.
fn sources(directories: &str) -> Vec<(String, String)> {
    files(directories, "rs")
}

/// The same for the files with this extension.
fn files(directories: &str, extension: &str) -> Vec<(String, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut found = Vec::new();
    let mut directories: Vec<_> = directories.split(' ').map(|directory| root.join(directory)).collect();
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(&directory).into_iter().flatten().flatten() {
            let path = entry.path();
            if path.is_dir() {
                directories.push(path);
            } else if path.extension().is_some_and(|found| found == extension) {
                let name = path.strip_prefix(root).expect("under the root").to_string_lossy().into_owned();
                found.push((name, fs::read_to_string(&path).expect("a readable file")));
            }
        }
    }
    found.sort();
    found
}

/// The lines that are code: no comments.
fn code(text: &str) -> impl Iterator<Item = (usize, &str)> {
    (1..).zip(text.lines()).filter(|(_, line)| !["//", "-- "].iter().any(|start| line.trim_start().starts_with(start)))
}

/// Is `name` used in the line as a whole word, not as the end of a longer one or of another path?
fn names(line: &str, name: &str) -> bool {
    line.match_indices(name).any(|(at, _)| {
        !line[..at].ends_with(|before: char| before.is_alphanumeric() || matches!(before, '_' | ':' | '"'))
    })
}

fn assert_none(problems: &[String]) {
    assert!(problems.is_empty(), "\n{}", problems.join("\n"));
}

#[test]
fn each_store_and_the_controller_is_spoken_to_in_one_place_only() {
    let mut problems = Vec::new();
    for (path, text) in sources(PRODUCT) {
        for (name, places, reason) in ONLY_IN {
            if places.iter().any(|place| path.starts_with(place)) {
                continue;
            }
            let used = code(&text).filter(|(_, line)| names(line, name));
            problems.extend(used.map(|(number, _)| format!("{path}:{number}: {name} {reason}")));
        }
    }
    assert_none(&problems);
}

#[test]
fn one_module_knows_the_prefixes_of_hidden_tenants() {
    const MODULE: &str = "crates/store/src/db/hidden_tenant.rs";
    // The last two would match all hidden tenants.
    const PREFIXES: [&str; 5] = ["~shadow", "~deleted", "~verify", "'~%'", "starts_with('~')"];
    let mut problems = Vec::new();
    for (path, text) in sources(PRODUCT).into_iter().chain(files(PRODUCT, "sql")) {
        // The oracle must not use the store that it checks.
        if path == MODULE || sql::defines_an_object(&path) || path.starts_with("crates/lab/src/drill/oracle/") {
            continue;
        }
        let found = code(&text).filter(|(_, line)| PREFIXES.iter().any(|prefix| line.contains(prefix)));
        problems.extend(found.map(|(number, _)| format!("{path}:{number}: use {MODULE} instead of the prefix")));
    }
    assert_none(&problems);
}

#[test]
fn decisions_are_pure() {
    let mut problems = Vec::new();
    for (path, text) in sources("crates/judging/src crates/protocol/src crates/lab/src/model") {
        for name in IMPURE {
            // Their own tests, at the end of the file, may look at a clock.
            let decisions = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            let used = code(decisions).filter(|(_, line)| names(line, name));
            problems.extend(used.map(|(number, _)| format!("{path}:{number}: no {name} where it is decided")));
        }
    }
    assert_none(&problems);
}

#[test]
fn every_module_says_what_it_is() {
    let sources = sources(PRODUCT);
    assert!(sources.len() > 20, "the sources were not found");
    let silent = sources.iter().filter(|(_, text)| !text.starts_with("//! "));
    assert_none(&silent.map(|(path, _)| format!("{path} does not begin with //!")).collect::<Vec<_>>());
}

/// The main file of an actor.
struct ActorFile {
    module: String,
    path: String,
    text: String,
}

impl ActorFile {
    /// The name that the file's header starts with.
    fn name(&self) -> &str {
        self.text.strip_prefix("//! ").and_then(|text| text.split_once(':')).map_or("", |(name, _)| name)
    }
}

/// The page about the seven actors on a submission's path.
const PATH_ACTORS: &str = "actors.md";
/// The page about all other actors.
const OTHER_ACTORS: &str = "docs/internals/other-actors.md";

/// The text under an actor's heading, up to the next heading.
fn actor_section<'a>(page: &'a str, actor: &str) -> Option<&'a str> {
    let (_, rest) = page.split_once(&format!("\n### {actor}\n"))?;
    rest.split("\n#").next()
}

/// The cells of a page's first table, row by row, without the header.
fn first_table(page: &str) -> Vec<Vec<&str>> {
    let lines = page.lines().skip_while(|line| !line.starts_with('|')).take_while(|line| line.starts_with('|'));
    lines.skip(2).map(|line| line.trim_matches('|').split('|').map(str::trim).collect()).collect()
}

fn actor_files() -> Vec<ActorFile> {
    let of_api = sources("crates/api/src/shared").into_iter().filter(|(_, text)| text.contains("Policy::new("));
    let as_actor = |(path, text): (String, String)| {
        let file = path.replace("crates/judger/src/actors/", "judger/").replace("crates/api/src/", "");
        let file = file.trim_start_matches("src/actors/").trim_end_matches(".rs").trim_end_matches("/mod");
        // An actor is `group/name.rs` or `group/name/mod.rs`; the other files in its directory are its parts.
        let [_group, module] = file.split('/').collect::<Vec<_>>()[..] else { return None };
        Some(ActorFile { module: module.to_owned(), path, text })
    };
    sources("src/actors crates/judger/src/actors").into_iter().chain(of_api).filter_map(as_actor).collect()
}

#[test]
fn every_actor_has_a_complete_header() {
    let mut problems = Vec::new();
    for actor in actor_files() {
        let ActorFile { module, path, text } = &actor;
        let header: Vec<&str> = text.lines().take_while(|line| line.starts_with("//!")).collect();
        let missing = HEADER.iter().filter(|start| header.iter().filter(|line| line.starts_with(**start)).count() != 1);
        problems.extend(missing.map(|start| format!("{path} has no single line \"{start}…\"")));
        if actor.name().to_lowercase() != module.replace('_', "") {
            problems.push(format!("{path} begins with the name {:?}", actor.name()));
        }
    }
    assert_none(&problems);
}

#[test]
fn every_actor_has_one_section_in_the_manual() {
    let pages = text_of(PATH_ACTORS) + &text_of(OTHER_ACTORS);
    // A heading of one word names an actor.
    let headings = pages.lines().filter_map(|line| line.strip_prefix("### "));
    let sections: Vec<&str> = headings.filter(|heading| !heading.contains(' ')).collect();
    let actors = actor_files();
    let mut problems = Vec::new();
    for name in actors.iter().map(ActorFile::name) {
        if sections.iter().filter(|section| **section == name).count() != 1 {
            problems.push(format!("{name} needs exactly one section, in {PATH_ACTORS} or {OTHER_ACTORS}"));
        }
    }
    for section in sections {
        if !actors.iter().any(|actor| actor.name() == section) {
            problems.push(format!("the manual has a section on {section}, but there's no such actor"));
        }
    }
    assert_none(&problems);
}

#[test]
fn the_rules_find_what_they_are_for() {
    assert!(names("use diesel::prelude::*;", "diesel::") && names("    redis::cmd(name)", "redis::"));
    assert!(!names("use self::redis::PrivateRedis;", "redis::") && !names("bb8_redis::x", "redis::"));
    assert_eq!(code("// diesel::\nlet x = 1;\n").collect::<Vec<_>>(), [(2, "let x = 1;")]);
}

fn text_of(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).expect("a readable file")
}

/// Texts of this code that a line must not have, under `directory`, comments left out.
fn absent(directory: &str, texts: &[&str], why: &str) -> Vec<String> {
    let mut problems = Vec::new();
    for (path, text) in sources(directory).into_iter().chain(files(directory, "sql")) {
        for (number, line) in code(&text) {
            let line = line.to_lowercase();
            let found = texts.iter().filter(|text| line.contains(**text));
            problems.extend(found.map(|text| format!("{path}:{number}: {text:?}: {why}")));
        }
    }
    problems
}

#[test]
fn stored_times_are_the_databases_and_nobody_waits_for_a_notification() {
    let other_clocks =
        [" now()", "(now()", "current_timestamp", "statement_timestamp", "localtime", "utc::now", "dsl::now"];
    let mut problems = absent("crates/store/src", &other_clocks, "stored times are clock_timestamp()");
    problems.extend(absent(PRODUCT, &["pg_notify", "\"notify", "\"listen "], "the poll needs no notification"));
    for migration in
        fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("migrations")).expect("migrations").flatten()
    {
        let text = fs::read_to_string(migration.path().join("up.sql")).expect("a readable file").to_lowercase();
        let sql = text.lines().filter(|line| !line.trim_start().starts_with("--"));
        let bad = sql.filter(|line| other_clocks.iter().chain(&["notify"]).any(|text| line.contains(text)));
        problems.extend(bad.map(|line| format!("{:?}: {line}", migration.file_name())));
    }
    assert_none(&problems);
}

#[test]
fn no_work_stream_is_trimmed() {
    assert_none(&absent("crates/stream/src", &["maxlen"], "what nobody has acked would be lost"));
    let trims = code(&text_of("crates/stream/src/scripts.rs")).filter(|(_, line)| line.contains("XTRIM")).count();
    assert_eq!(trims, 2, "events are trimmed by age and for memory, and nothing else is trimmed");
}

#[test]
fn no_read_of_a_stream_blocks() {
    assert_none(&absent(
        "crates/stream/src",
        &[".block(", "'block'", "\"block\""],
        "others wait for the same connection",
    ));
}

#[test]
fn no_unit_test_is_skipped() {
    const ATTRIBUTES: [&str; 4] = ["#[test]", "#[cfg(test)]", "#[tokio::test", "#[actix::test"];
    let mut problems = Vec::new();
    for (path, text) in files("crates", "toml") {
        if text.lines().any(|line| line == "test = false") {
            let why = format!("it never runs, because {path} has test = false; move it to tests/it");
            problems.extend(absent(&path.replace("Cargo.toml", "src"), &ATTRIBUTES, &why));
        }
    }
    assert_none(&problems);
}

#[test]
fn the_judger_starts_children_in_one_place() {
    for (path, text) in sources("crates/judger/src") {
        let starts = [".spawn()", ".output()", ".status()"].iter().any(|call| text.contains(call));
        let has_own_start = starts && text.contains("process::") && !path.ends_with("local/children.rs");
        assert!(!has_own_start, "{path} must use children.rs, or its child may inherit the files of a case");
    }
}
