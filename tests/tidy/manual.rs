//! The manual against the code: its links, paths and routes. `tests/examples.rs` checks its examples.

use std::path::Path;

use judge_relay_config::known_variables;

use super::crate_readmes::readmes;
use super::pages::{pages, prose, quoted};
use super::{PRODUCT, assert_none, files, sources, text_of};

/// The number or range in front of the first "verdicts a second".
fn throughput(text: &str) -> Vec<&str> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let is_unit = |three: &[&str]| three[..2] == ["verdicts", "a"] && three[2].starts_with("second");
    let unit_at = words.windows(3).position(is_unit).expect("a figure of verdicts a second");
    let is_of_figure = |word: &&str| *word == "to" || word.starts_with(|first: char| first.is_ascii_digit());
    let figure_at = words[..unit_at].iter().rposition(|word| !is_of_figure(word)).map_or(0, |before| before + 1);
    assert!(figure_at < unit_at, "no number is in front of the verdicts a second");
    words[figure_at..unit_at].to_vec()
}

#[test]
fn the_readme_has_the_measured_throughput() {
    let page = text_of("docs/operating/performance.md");
    let (_, section) = page.split_once("\n## The service alone\n").expect("the section");
    assert_eq!(throughput(&text_of("README.md")), throughput(section));
}

/// The anchors that GitHub gives to a page's headings.
fn anchors(page: &str) -> impl Iterator<Item = String> {
    prose(page).filter(|line| line.starts_with('#')).map(|heading| {
        let words = heading.trim_start_matches(['#', ' ']).to_lowercase().replace(' ', "-");
        words.replace(|c: char| !c.is_alphanumeric() && c != '-' && c != '_', "")
    })
}

#[test]
fn the_index_and_the_book_list_every_page() {
    let index = text_of("docs/README.md");
    let summary = text_of("book/SUMMARY.md");
    let mut problems = Vec::new();
    for (path, text) in pages() {
        let from_index = path.strip_prefix("docs/").map_or_else(|| format!("../{path}"), str::to_owned);
        if path != "docs/README.md" && !index.contains(&format!("]({from_index})")) {
            problems.push(format!("docs/README.md has no link to {path}"));
        }
        let title = text.lines().next().unwrap_or_default().trim_start_matches("# ");
        let entry = format!("[{title}]({path})");
        if !summary.contains(&entry) {
            problems.push(format!("book/SUMMARY.md lacks {entry}"));
        }
    }
    assert_none(&problems);
}

/// A link may lead to any file in the repository. In the book, `scripts/book-links` turns links to sources into paths.
#[test]
fn links_lead_to_files_and_headings() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut problems = Vec::new();
    for (path, text) in pages().into_iter().chain(readmes()) {
        let links = prose(&text).flat_map(|line| line.split("](").skip(1)).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.starts_with("https://")) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { root.join(&path) } else { root.join(&path).with_file_name(file) };
            let has_anchor = || anchors(&text_of(&target.to_string_lossy())).any(|known| known == anchor);
            if !(target.is_file() && (anchor.is_empty() || has_anchor())) {
                problems.push(format!("{path}: {link} doesn't lead to a file or heading"));
            }
        }
    }
    assert_none(&problems);
}

#[test]
fn pages_that_messages_name_exist() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let deployed = ["yaml", "service"].into_iter().flat_map(|extension| files("deploy", extension));
    let mut problems = Vec::new();
    for (path, text) in sources(PRODUCT).into_iter().chain(files(PRODUCT, "toml")).chain(deployed) {
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"/.-".contains(c));
        let named = words.filter_map(|word| word.trim_end_matches('.').get(word.find("docs/")?..));
        let missing = named.filter(|page| page.ends_with(".md") && !root.join(page).exists());
        problems.extend(missing.map(|page| format!("{path}: there is no {page}")));
    }
    assert_none(&problems);
}

#[test]
fn files_routes_and_variables_in_the_text_exist() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let endpoints = judge_relay_api::endpoints();
    let exists = |code: &str| {
        let first = code.split([' ', '=']).next().unwrap_or_default();
        if ["src/", "crates/", "tests/", "docs/", "deploy/", "scripts/", "fuzz/"]
            .iter()
            .any(|top| first.starts_with(top))
        {
            root.join(first).exists()
        } else if first.starts_with("JUDGE_RELAY_") || first.starts_with("HENG_") {
            [judge_relay_stack::DATA_VARIABLE, judge_relay_config::URL_VARIABLE, judge_relay_config::TOKEN_VARIABLE]
                .contains(&first)
                || judge_relay_config::up::VARIABLES.contains(&first)
                || known_variables().any(|variable| variable.name == first)
        } else if let Some((method, path)) = code.split_once(' ').filter(|(_, path)| path.starts_with("/v1/")) {
            endpoints.iter().any(|known| known.method == method && path.split('?').next() == Some(&known.path))
        } else {
            true
        }
    };
    assert!(!exists("src/nothing.rs") && !exists("JUDGE_RELAY_NOTHING=1") && !exists("PUT /v1/status"));
    let mut problems = Vec::new();
    for (path, text) in pages().into_iter().chain(readmes()) {
        // A crate's README can also name a file by its path within the crate.
        let is_in_crate = |code: &str| path.starts_with("crates/") && root.join(&path).with_file_name(code).exists();
        // The changelog has to name the variables that a release removes.
        let may_be_gone = |code: &str| path == "CHANGELOG.md" && code.starts_with("JUDGE_RELAY_");
        let missing = quoted(&text).filter(|code| !exists(code) && !is_in_crate(code) && !may_be_gone(code));
        problems.extend(missing.map(|code| format!("{path}: there is no {code}")));
    }
    assert_none(&problems);
}

#[test]
fn consumers_of_every_kind_get_the_same_rule_for_duplicates() {
    for page in ["guides/cdc", "guides/events", "guides/own-events", "guides/webhooks", "operating/operations"] {
        let text = text_of(&format!("docs/{page}.md"));
        assert!(text.contains("#apply-each-event-once)"), "docs/{page}.md does not link to the rule");
        assert!(
            !["Keep ids", "Keep the ids", "Keep an id"].iter().any(|own| text.contains(own)),
            "docs/{page}.md has its own"
        );
    }
}
