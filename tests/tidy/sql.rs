//! Rules for the `.sql` files under `src` and `crates`.

use std::path::Path;

use super::{GRADING_STORE, PRODUCT, assert_none, code, files, sources, text_of};

/// Whether this is the source file of a function, view or trigger. All other SQL files are statements of a module.
pub fn defines_an_object(path: &str) -> bool {
    let in_store: Vec<&str> = path.strip_prefix("crates/store/src/").unwrap_or_default().split('/').collect();
    matches!(in_store[..], [_, "functions" | "views" | "triggers", _])
}

fn statements() -> impl Iterator<Item = (String, String)> {
    files(PRODUCT, "sql").into_iter().filter(|(path, _)| !defines_an_object(path))
}

#[test]
fn every_sql_file_has_a_header() {
    let files = files(PRODUCT, "sql");
    assert!(files.len() > 20, "the SQL files were not found");
    let mut problems = Vec::new();
    for (path, text) in files {
        if !text.starts_with("--") {
            problems.push(format!("{path} does not begin with a comment that says what it does"));
        }
    }
    assert_none(&problems);
}

/// The compiler checks neither: a number takes whichever argument comes there, and a comment hides an unused one.
#[test]
fn parameters_are_named_and_outside_comments() {
    let follows = |text: &str, sign: char, is_next: fn(char) -> bool| {
        text.split(sign).skip(1).any(|rest| rest.starts_with(is_next))
    };
    let mut problems = Vec::new();
    for (path, text) in statements().filter(|(path, _)| !path.contains("/oracle/")) {
        for (number, line) in (1..).zip(text.lines()) {
            if follows(line, '$', |next| next.is_ascii_digit()) {
                problems.push(format!("{path}:{number}: write a parameter as {{name}}"));
            }
            if line.split_once("--").is_some_and(|(_, comment)| follows(comment, '{', char::is_alphabetic)) {
                problems.push(format!("{path}:{number}: in a comment, write a parameter as `name`"));
            }
        }
    }
    assert_none(&problems);
}

/// The number of arguments without a name. `call` begins after the opening bracket.
fn count_positional(call: &str) -> usize {
    let mut outside_brackets = String::new();
    let mut depth = 0;
    for character in call.chars() {
        depth += i32::from("([{".contains(character)) - i32::from(")]}".contains(character));
        match depth {
            ..0 => break,
            0 => outside_brackets.push(character),
            _ => {}
        }
    }
    outside_brackets.split(',').filter(|argument| !argument.contains("=>")).count()
}

/// Two arguments of one type can be swapped without an error.
#[test]
fn long_lists_go_by_name() {
    const POSITIONAL_MAX: usize = 6;
    let store = [files("crates/store/src", "sql"), sources("crates/store/src")].concat();
    let functions = store.iter().filter_map(|(path, _)| path.split_once("/functions/")?.1.strip_suffix(".sql"));
    let mut problems = Vec::new();
    for function in functions.chain(["unnest"]) {
        let advice = if function == "unnest" { "select unnest(array) as name, …" } else { "name => value" };
        for (path, text) in &store {
            for (at, opening) in text.match_indices(&format!("{function}(")) {
                let count = count_positional(&text[at + opening.len()..]);
                if count > POSITIONAL_MAX && !text[..at].ends_with("function ") {
                    problems.push(format!("{path}: {function}() gets {count} arguments by position; write `{advice}`"));
                }
            }
        }
    }
    assert_none(&problems);
}

#[test]
fn json_rows_require_their_nullable_columns() {
    // These are not just rows of a statement. Most are stored JSON, in which earlier versions left fields out.
    const NOT_ROWS: [&str; 8] = [
        "ActorSnapshot",
        "BlockedRejudges",
        "DeliveryHead",
        "Lease",
        "ReplacedPart",
        "ReportedPass",
        "Selection",
        "WebhookAttempt",
    ];
    let mut problems = Vec::new();
    for (path, text) in sources("crates/store/src crates/lab/src/sql") {
        // A struct inside `json_row!` is indented.
        for rest in text.split("\n#[derive(").skip(1) {
            let item = rest.split("\n}").next().unwrap_or_default();
            let Some((attributes, body)) = item.split_once("struct ") else { continue };
            let Some(name) = body.lines().next().and_then(|line| line.strip_suffix(" {")) else { continue };
            let is_lenient = body.matches(": Option<").count() > body.matches("Option::deserialize").count();
            if attributes.contains("Deserialize") && is_lenient && !NOT_ROWS.contains(&name) {
                problems.push(format!("{path}: declare {name} with json_row!, or list it in NOT_ROWS"));
            }
        }
    }
    assert_none(&problems);
}

#[test]
fn every_sql_file_is_in_the_store_and_is_used() {
    let modules = sources(PRODUCT);
    let mut problems = Vec::new();
    for (path, _) in statements() {
        // The oracle must not use the store that it checks.
        if !["crates/store/src/", GRADING_STORE, "crates/lab/src/sql/", "crates/lab/src/drill/oracle/"]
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
