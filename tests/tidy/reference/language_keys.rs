//! The page of the languages file's keys, from the doc comments of the struct that the file is read into.

use super::markdown::table;
use crate::text_of;

const SOURCE: &str = "crates/judger/src/languages/table.rs";

const INTRODUCTION: &str = "\
Each section of the [languages file](languages.md#add-or-change-a-language) defines or changes one language, using the
keys below. Commands can contain [placeholders](languages.md#keys-of-the-languages-file).";

pub fn blocks() -> Vec<String> {
    let source = text_of(SOURCE);
    let (_, fields) = source.split_once("pub struct Table {\n").expect("the struct of a language's keys");
    let mut rows = Vec::new();
    let mut comment = Vec::new();
    for line in fields.lines().take_while(|line| *line != "}").map(str::trim) {
        if let Some(text) = line.strip_prefix("/// ") {
            comment.push(text);
        } else if let Some((key, _)) = line.strip_prefix("pub ").and_then(|field| field.split_once(':')) {
            assert!(!comment.is_empty(), "{SOURCE}: describe the {key} key in a doc comment");
            rows.push([format!("`{key}`"), comment.join(" ")]);
            comment.clear();
        }
    }
    vec!["# Language keys".to_owned(), INTRODUCTION.to_owned(), table(["Key", "Meaning"], rows)]
}
