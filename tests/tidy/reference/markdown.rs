//! Markdown from plain texts, such as those of `--help` and the OpenAPI document.

/// One line, in which only backticks are markup.
pub fn escaped(text: &str) -> String {
    let mut line = String::new();
    let mut is_code = false;
    for character in text.split_whitespace().collect::<Vec<_>>().join(" ").chars() {
        is_code ^= character == '`';
        if !is_code && "<[*~\\".contains(character) {
            line.push('\\');
        }
        line.push(character);
    }
    line
}

/// The text, starting with a capital letter.
pub fn capitalized(text: &str) -> String {
    let mut characters = text.chars();
    let first = characters.next().map(|first| first.to_ascii_uppercase());
    first.into_iter().chain(characters).collect()
}

/// The texts that are not empty, each ending with a full stop.
pub fn sentences(texts: &[String]) -> String {
    let texts = texts.iter().filter(|text| !text.is_empty());
    let ended = texts.map(|text| if text.ends_with(['.', '?']) { text.clone() } else { format!("{text}.") });
    ended.collect::<Vec<_>>().join(" ")
}

/// A table; nothing if it has no rows.
pub fn table<const N: usize>(head: [&str; N], rows: impl IntoIterator<Item = [String; N]>) -> String {
    let row = |cells: [String; N]| format!("\n| {} |", cells.map(|cell| cell.replace('|', "\\|")).join(" | "));
    let rows: String = rows.into_iter().map(row).collect();
    if rows.is_empty() { rows } else { format!("| {} |\n|{}{rows}", head.join(" | "), "---|".repeat(N)) }
}

#[test]
fn text_stays_text() {
    assert_eq!(escaped("easy/*=30,\n<b> `a<b`"), r"easy/\*=30, \<b> `a<b`");
    assert_eq!(table(["option"], [["`a|b`".to_owned()]]), "| option |\n|---|\n| `a\\|b` |");
}
