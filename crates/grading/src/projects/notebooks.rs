//! Tells a script's own notebook from another one. The names don't, because the script may be the starter code, or an
//! older export.

use std::collections::BTreeSet;

use judge_relay_judging::tokenizer::{self, Token};
use serde::Deserialize;

#[derive(Deserialize)]
struct Notebook {
    cells: Vec<Cell>,
}

#[derive(Deserialize)]
struct Cell {
    cell_type: String,
    source: Source,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Source {
    Whole(String),
    Lines(Vec<String>),
}

/// The lines of code of each judged file.
pub(super) struct Scripts(BTreeSet<Vec<String>>);

impl Scripts {
    pub fn of<'a>(texts: impl IntoIterator<Item = &'a String>) -> Scripts {
        Scripts(texts.into_iter().map(|text| lines_of_code(text)).collect())
    }

    /// Whether the notebook has no code, or the same code as one of the scripts.
    pub fn cover(&self, notebook: &str) -> bool {
        let Ok(Notebook { cells }) = serde_json::from_str(notebook) else { return false };
        let code_of = |cell: Cell| match cell.source {
            Source::Whole(text) => lines_of_code(&text),
            Source::Lines(lines) => lines_of_code(&lines.concat()),
        };
        let mut code = Vec::from_iter(cells.into_iter().filter(|cell| cell.cell_type == "code").flat_map(code_of));
        // These are commands for Jupyter. A script that still has them fails because of its export.
        code.retain(|line| !line.starts_with(['%', '!']));
        code.is_empty() || self.0.contains(&code)
    }
}

/// An export turns the notebook's prose into comments, or into strings that stand alone.
fn lines_of_code(source: &str) -> Vec<String> {
    let is_prose =
        |token: &Token<'_>| token.is_text_block() && (token.start == 0 || source[..token.start].ends_with('\n'));
    let code = tokenizer::rewrite("python", source, |token| if is_prose(token) { "" } else { token.text });
    code.lines().map(str::trim_end).filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_same_code_is_an_export() {
        let notebook = json!({"cells": [
            {"cell_type": "markdown", "source": "Twice"},
            {"cell_type": "code", "source": ["%matplotlib inline\n", "n = input()"]},
            {"cell_type": "code", "source": "if n:\n    print(n + '#')"},
        ]});
        for (script, is_export) in [
            ("n = input()\r\nif n:\r\n    print(n + '#')\r\n", true),
            ("#!/usr/bin/env python\n# Twice\n\n# In[1]:\nn = input()\n\n# In[2]:\nif n:\n    print(n + '#')", true),
            ("\"\"\"a.ipynb\n\nTwice\n\"\"\"\nn = input()\n\"\"\"More\"\"\"\nif n:\n    print(n + '#')", true),
            ("n = input()\n# TODO", false),
            ("n = input()\nif n:\n    print(n + '#!')", false),
            ("n = input()\nif n:\nprint(n + '#')", false),
            ("%matplotlib inline\nn = input()\nif n:\n    print(n + '#')", false),
        ] {
            assert_eq!(Scripts::of(&[script.to_owned()]).cover(&notebook.to_string()), is_export, "{script}");
        }
    }

    #[test]
    fn only_a_readable_notebook_is_known_to_have_no_code() {
        assert!(Scripts::of([]).cover(r#"{"cells": [{"cell_type": "markdown", "source": "print(1)"}]}"#));
        assert!(!Scripts::of([]).cover(r#"{"cells": [{"cell_type": "code", "sou"#));
    }
}
