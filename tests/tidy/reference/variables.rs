//! The tables of the page on configuration. The text between them is written by hand.

use judge_relay_config::{VARIABLE_GROUPS, Variable};

use super::markdown::{escaped, table};

/// The page, with the table under the heading of each group written anew.
pub fn with_new_tables(page: &str) -> String {
    let mut blocks: Vec<String> = page.trim_end().split("\n\n").map(str::to_owned).collect();
    for group in VARIABLE_GROUPS {
        let heading = format!("## {}", group.subject);
        let section = blocks.iter_mut().skip_while(|block| **block != heading).skip(1);
        let mut section = section.take_while(|block| !block.starts_with("## "));
        let Some(old) = section.find(|block| block.starts_with("| Variable |")) else {
            panic!("the page needs the heading {heading:?}, and below it a line that begins with \"| Variable |\"");
        };
        *old = table(["Variable", "Default", "Meaning"], group.variables.iter().map(row));
    }
    blocks.join("\n\n") + "\n"
}

fn row(variable: &Variable) -> [String; 3] {
    let default = match variable.default {
        None => "required".to_owned(),
        Some("") => "optional".to_owned(),
        Some(default) => format!("`{default}`"),
    };
    [format!("`{}`", variable.name), default, escaped(variable.meaning)]
}
