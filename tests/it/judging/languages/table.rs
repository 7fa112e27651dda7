//! The table of built-in languages, against the lists that cannot be derived from it.

use std::collections::BTreeSet;

use judge_relay_judging::languages::{BUILT_IN_LANGUAGES, canonical_language, language_of_extension};
use judge_relay_protocol::heng::request::Program;
use serde_json::json;

use crate::harness::database::TestDatabase;

const COMMANDS: &str = include_str!("../../../../crates/judger/src/languages/built_in.toml");
const PROGRAMS: &str = include_str!("../../../../scripts/programs.toml");
const MANUAL: &str = include_str!("../../../../docs/reference/languages.md");

/// The first parts of the names of a TOML file's tables. `plaintext` is left out, since it is no programming language.
fn languages_in(toml: &str) -> BTreeSet<&str> {
    let headers = toml.lines().filter_map(|line| line.strip_prefix('[')?.strip_suffix(']'));
    headers.filter_map(|header| header.split('.').next()).filter(|name| *name != "plaintext").collect()
}

fn aliases_in_judger(name: &str) -> Vec<&'static str> {
    let (_, rest) = COMMANDS.split_once(&format!("\n[{name}]\n")).unwrap();
    let mut table = rest.lines().take_while(|line| !line.starts_with('['));
    let list = table.find_map(|line| line.strip_prefix("aliases = ")).unwrap_or("[]");
    serde_json::from_str(list).unwrap()
}

async fn assert_sql_agrees(database: &TestDatabase, name: &str) {
    let taken = json!([canonical_language(name)]);
    let request = json!({"language": name});
    let is_taken = database.row(&format!("select refusing_languages('{taken}', '{request}') is null")).await;
    assert_eq!(is_taken, "t", "built_in_language() does not read {name} as {taken}; replace it in a migration");
}

#[tokio::test]
async fn all_lists_agree() {
    let names: BTreeSet<&str> = BUILT_IN_LANGUAGES.iter().map(|language| language.name).collect();
    assert_eq!(languages_in(COMMANDS), names, "built_in.toml and BUILT_IN_LANGUAGES differ");
    assert_eq!(languages_in(PROGRAMS), names, "scripts/programs.toml and BUILT_IN_LANGUAGES differ");

    let database = TestDatabase::fresh().await;
    for language in BUILT_IN_LANGUAGES {
        let name = language.name;
        assert!(language.extension.starts_with(char::is_alphabetic), "{name} needs an extension, without the dot");
        assert_eq!(aliases_in_judger(name), language.aliases, "built_in.toml has other aliases for {name}");
        let row = MANUAL.lines().find(|line| line.starts_with(&format!("| `{name}`"))).unwrap_or_default();
        for spelling in language.names() {
            assert!(
                row.contains(&format!("`{spelling}`")),
                "the table in docs/reference/languages.md lacks {spelling}"
            );
            assert_sql_agrees(&database, &spelling.to_uppercase()).await;
        }
    }

    // The function must have no further alias either.
    let function = database.row("select prosrc from pg_proc where oid = 'built_in_language'::regproc").await;
    let (_, cases) = function.split_once(" case").unwrap();
    for quoted in cases.split('\'').skip(1).step_by(2) {
        assert_sql_agrees(&database, quoted).await;
    }
}

#[test]
fn an_extension_names_one_language() {
    for (extension, language) in [("c", "c"), ("C", "cpp"), ("CC", "cpp"), ("py", "python"), ("PAS", "pascal")] {
        assert_eq!(language_of_extension(extension), Some(language));
    }
    assert_eq!(language_of_extension("txt"), None);
}

#[test]
fn names_of_other_judges_get_an_extension() {
    let examples = [("C++17", "cpp"), ("c11", "c"), ("c#", "cs"), ("clang++", "cpp"), ("kt", "kt"), ("cobol", "txt")];
    for (language, extension) in examples {
        let user = json!({"source": {"type": "direct", "content": ""}, "environment": {"language": language}});
        let request = json!({"judge": {"user": user}}).to_string();
        assert_eq!(Program::of(&request).unwrap().extension, extension, "{language}");
    }
}
