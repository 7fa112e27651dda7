//! The page of the metrics, from their declarations. A registry shows a metric with labels only once it has a value, so
//! the declarations are read from the source.

use proc_macro2::{TokenStream, TokenTree};
use syn::Lit;

use super::markdown::{escaped, table};
use crate::text_of;

const INTRODUCTION: &str = "\
This page lists each metric with its help text. [Set up monitoring](../operating/monitoring.md#metrics) explains how to
aggregate them.";

const HEAD: [&str; 3] = ["Metric", "Labels", "Meaning"];

pub fn blocks() -> Vec<String> {
    let service = of_service(&text_of("crates/base/src/telemetry/mod.rs"));
    let judger = of_judger(text_of("crates/judger/src/metrics.rs").parse().expect("Rust code"));
    vec![
        "# Metrics".to_owned(),
        INTRODUCTION.to_owned(),
        "## The service".to_owned(),
        "These names start with `judge_relay_`.".to_owned(),
        sorted_table(service),
        "## The judger".to_owned(),
        "The judger has its own `/metrics` endpoint. These names start with `judge_relay_judger_`.".to_owned(),
        sorted_table(judger),
    ]
}

fn sorted_table(mut rows: Vec<[String; 3]>) -> String {
    assert!(rows.len() > 10, "the declarations were not found: {rows:?}");
    rows.sort();
    table(HEAD, rows)
}

fn row(name: &str, labels: &str, help: &str) -> [String; 3] {
    [format!("`{name}`"), labels.to_owned(), escaped(help)]
}

/// The entries of `metrics!`. Each is a doc comment, followed by a line such as `name: Kind ["label"],`.
fn of_service(source: &str) -> Vec<[String; 3]> {
    let (_, rest) = source.split_once("\nmetrics! {\n").expect("the declarations");
    let (mut rows, mut help) = (Vec::new(), String::new());
    for line in rest.lines().take_while(|line| *line != "}").map(str::trim) {
        if let Some(comment) = line.strip_prefix("///") {
            help.push_str(comment);
        } else if let Some((name, kind)) = line.split_once(": ") {
            let labels: Vec<&str> = kind.split('"').skip(1).step_by(2).collect();
            rows.push(row(name, &labels.join(", "), &help));
            help.clear();
        }
    }
    rows
}

/// Every tuple or list of arguments that starts like `("name", &["label"], "help")`.
fn of_judger(code: TokenStream) -> Vec<[String; 3]> {
    let mut rows = Vec::new();
    for token in code {
        let TokenTree::Group(group) = token else { continue };
        let parts: Vec<TokenTree> =
            group.stream().into_iter().filter(|part| !matches!(part, TokenTree::Punct(_))).collect();
        if let [name, TokenTree::Group(labels), help] = parts.as_slice()
            && let (Some(name), Some(help)) = (literal(name), literal(help))
        {
            let labels: Vec<String> = labels.stream().into_iter().filter_map(|label| literal(&label)).collect();
            rows.push(row(&name, &labels.join(", "), &help));
        } else {
            rows.extend(of_judger(group.stream()));
        }
    }
    rows
}

/// The value of a string literal.
fn literal(token: &TokenTree) -> Option<String> {
    let TokenTree::Literal(token) = token else { return None };
    let Lit::Str(text) = Lit::new(token.clone()) else { return None };
    Some(text.value())
}
