//! What other tools need of the repository: `cargo install`, generators that read the OpenAPI document, and licence audits.

use std::collections::BTreeMap;
use std::process::Command;

use super::{PRODUCT, assert_none, code, sources, text_of};

/// Otherwise `cargo install --git URL` asks for a package name.
#[test]
fn only_one_package_has_a_binary() {
    assert!(!text_of("fuzz/Cargo.toml").contains("[[bin]]"));
    assert!(sources("fuzz/src").iter().all(|(path, _)| !path.ends_with("/main.rs") && !path.contains("/bin/")));
}

#[test]
fn the_image_the_chart_and_the_clients_have_the_version_of_the_binary() {
    for (file, before) in [
        ("Dockerfile", "image.version=\""),
        ("compose.yaml", "judge-relay:"),
        ("compose.yaml", "judge-relay-sandbox:"),
        ("deploy/chart/Chart.yaml", "\nversion: "),
        ("deploy/chart/Chart.yaml", "\nappVersion: "),
        ("deploy/chart/values.yaml", "judge-relay:"),
        ("deploy/chart/values.yaml", "judge-relay-sandbox:"),
        ("docs/operating/deployment.md", "judge-relay:"),
        ("docs/operating/deployment.md", "judge-relay-sandbox:"),
        ("docs/operating/judges.md", "judge-relay-sandbox:"),
        ("clients/python/pyproject.toml", "\nversion = \""),
        ("clients/typescript/package.json", "\"version\": \""),
    ] {
        let expected = format!("{before}{}", env!("CARGO_PKG_VERSION"));
        assert!(text_of(file).contains(&expected), "{file} lacks {expected:?}");
    }
}

/// Of two types with one name, utoipa silently keeps one.
#[test]
fn every_schema_has_a_name_of_its_own() {
    let (mut files, mut problems) = (BTreeMap::new(), Vec::new());
    for (path, text) in sources(PRODUCT) {
        let mut is_schema = false;
        for (_, line) in code(&text) {
            is_schema |= line.contains("ToSchema") && !line.starts_with("use ");
            // A macro's schema gets its name where the macro is used.
            is_schema |= line.starts_with("page! {");
            is_schema &= !line.contains("struct $name");
            let named = ["(as = ", "struct ", "enum "].iter().find_map(|before| line.split_once(before));
            if let Some((_, rest)) = named.filter(|_| is_schema) {
                is_schema = false;
                let name: String = rest.chars().take_while(char::is_ascii_alphanumeric).collect();
                if let Some(other) = files.insert(name.clone(), path.clone()) {
                    problems
                        .push(format!("{path} and {other} both have a schema {name}: add #[schema(as = …)] to one"));
                }
            }
        }
    }
    assert!(files.len() > 100, "the schemas were not found");
    assert_none(&problems);
}

#[test]
fn the_licence_check_evaluates_expressions() {
    for (licence, is_allowed) in [
        (Some("GPL-3.0-only OR MIT"), true),
        (Some("(GPL-3.0-only OR MIT) AND (ISC)"), true),
        (Some("Apache-2.0 / MIT"), true),
        (Some("(MIT OR Apache-2.0) AND GPL-3.0-only"), false),
        (Some("MIT AND (SSPL-1.0 OR (ISC AND GPL-3.0-only))"), false),
        (Some("MIT-advertising"), false),
        (None, false),
    ] {
        let metadata = serde_json::json!({"packages": [{"name": "a", "version": "1", "license": licence}]}).to_string();
        let output =
            Command::new("bash").args(["-c", r#"scripts/licences check - <<<"$0""#, &metadata]).output().expect("bash");
        assert_eq!(output.status.code(), Some(i32::from(!is_allowed)), "{licence:?}: {output:?}");
    }
}

#[test]
fn the_image_gets_our_licences_and_the_notices_of_what_is_linked() {
    let output = Command::new("scripts/licences").arg("notices").output().expect("the script");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let notices = String::from_utf8_lossy(&output.stdout);
    assert!(
        notices.contains("==== tokio ")
            && notices.contains("Tokio Contributors")
            && !notices.contains("==== proptest ")
    );
    for file in ["LICENSE-MIT", "LICENSE-APACHE", "scripts/licences"] {
        assert!(!text_of(file).is_empty() && text_of("Dockerfile").contains(file), "{file}");
        assert!(text_of(".dockerignore").contains(&format!("!{file}\n")), "{file}");
    }
}

#[test]
fn the_man_pages_have_variables_but_no_values() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    command.arg("man-pages").arg(folder.path()).env("JUDGE_RELAY_DATA", "/home/builder");
    assert!(command.status().expect("the program").success());
    let page = std::fs::read_to_string(folder.path().join("judge-relay-up.1")).expect("the page that the unit names");
    assert!(page.contains("JUDGE_RELAY_DATA") && !page.contains("builder"), "{page}");
}
