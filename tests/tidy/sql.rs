//! Rules for the `.sql` files under `src` and `crates`.

use std::collections::BTreeSet;
use std::path::Path;

use super::{PRODUCT, assert_none, code, files, sources, text_of};

/// The numbers of the `$n` in a text.
fn parameters(text: &str) -> BTreeSet<u32> {
    let number = |rest: &str| rest.split(|character: char| !character.is_ascii_digit()).next()?.parse().ok();
    text.split('$').skip(1).filter_map(number).collect()
}

/// The parameters that a header names, singly or in a range such as `$1 to $8`.
fn described(header: &str) -> BTreeSet<u32> {
    let mut numbers = parameters(header);
    let words: Vec<&str> = header.split_whitespace().filter(|word| *word != "--").collect();
    for range in words.windows(3).filter(|words| words[1] == "to") {
        if let (Some(first), Some(last)) = (parameters(range[0]).pop_first(), parameters(range[2]).pop_first()) {
            numbers.extend(first..=last);
        }
    }
    numbers
}

#[test]
fn every_sql_file_has_a_header_that_names_its_parameters() {
    let files = files(PRODUCT, "sql");
    assert!(files.len() > 20, "the SQL files were not found");
    let mut problems = Vec::new();
    for (path, text) in files {
        let header: String = text.lines().take_while(|line| line.starts_with("--")).collect::<Vec<_>>().join(" ");
        if header.is_empty() {
            problems.push(format!("{path} does not begin with a comment that says what it does"));
        }
        for number in parameters(&text).difference(&described(&header)) {
            problems.push(format!("{path}: the header does not describe ${number}"));
        }
    }
    assert_none(&problems);
}

#[test]
fn every_sql_file_is_in_the_store_and_is_used() {
    let modules = sources(PRODUCT);
    let mut problems = Vec::new();
    for (path, _) in files(PRODUCT, "sql") {
        // The oracle must not use the store that it checks.
        if !["crates/store/src/", "crates/lab/src/sql/", "crates/lab/src/drill/oracle/"]
            .iter()
            .any(|place| path.starts_with(place))
        {
            problems.push(format!("{path}: SQL belongs in crates/store/src"));
        }
        let is_used = modules.iter().any(|(module, text)| {
            let relative = Path::new(&path).strip_prefix(Path::new(module).parent().expect("a directory"));
            relative.is_ok_and(|relative| text.contains(&format!("\"{}\"", relative.display())))
        });
        if !is_used {
            problems.push(format!("{path}: no module includes it"));
        }
    }
    assert_none(&problems);
}

#[test]
fn no_sql_file_listens_or_notifies() {
    let mut problems = Vec::new();
    for (path, text) in files(PRODUCT, "sql") {
        let text = text.to_lowercase();
        let found = code(&text).filter(|(_, line)| matches!(line.split_whitespace().next(), Some("listen" | "notify")));
        problems.extend(found.map(|(number, _)| format!("{path}:{number}: the service polls instead")));
    }
    assert_none(&problems);
}

#[test]
fn the_image_build_gets_all_of_src() {
    assert!(text_of("Dockerfile").lines().any(|line| line == "COPY src src"));
    assert!(text_of("Dockerfile").lines().any(|line| line == "COPY crates crates"));
    let ignore = text_of(".dockerignore");
    let from_src: Vec<&str> = ignore.lines().skip_while(|line| *line != "!crates").collect();
    assert!(from_src.contains(&"!src"), ".dockerignore must include crates, then src");
    let excludes = |line: &&str| !line.is_empty() && !line.starts_with(['!', '#']);
    assert!(!from_src.iter().any(excludes), "a pattern after !crates could exclude the .sql files");
}
