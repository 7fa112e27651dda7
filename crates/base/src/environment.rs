//! The variables and the host of this process.

/// Removes whitespace, a byte order mark and pairs of quotes around a value. The error follows the variable's name.
pub fn clean(value: &str) -> Result<String, String> {
    let trimmed = |text| str::trim_matches(text, |c: char| c.is_whitespace() || matches!(c, '\u{feff}' | '\u{200b}'));
    let quotes = [('"', '"'), ('\'', '\''), ('“', '”'), ('‘', '’')];
    let mut value = trimmed(value);
    while let Some(inner) = quotes.iter().find_map(|(open, close)| value.strip_prefix(*open)?.strip_suffix(*close)) {
        value = trimmed(inner);
    }
    if value.contains(char::REPLACEMENT_CHARACTER) {
        return Err("is not UTF-8 text; save it as UTF-8".to_owned());
    }
    // A list may have one item per line.
    if value.split(',').any(|item| item.trim().contains(char::is_control)) {
        return Err("has a line break or another control character inside; write it on one line".to_owned());
    }
    Ok(value.to_owned())
}

/// A variable of this process, also one that is not UTF-8.
pub fn from_process(name: &str) -> Option<String> {
    std::env::var_os(name).map(|value| value.to_string_lossy().into_owned())
}

/// `HOSTNAME`, which containers export, or else the kernel's name of the machine.
pub fn hostname() -> String {
    let names = [std::env::var("HOSTNAME").ok(), std::fs::read_to_string("/proc/sys/kernel/hostname").ok()];
    names.iter().flatten().map(|name| name.trim()).find(|name| !name.is_empty()).unwrap_or("unknown").to_owned()
}
