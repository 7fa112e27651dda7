//! Files that a test generates and that are committed.

use std::fs;
use std::path::Path;

/// Compares the file with what was generated, or writes it if `TEST_UPDATE` is set. `update` is the command for that.
pub fn assert_current(path: &str, generated: &str, update: &str) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    if std::env::var_os("TEST_UPDATE").is_some() {
        fs::write(&file, generated).expect("a writable file");
    }
    let written = fs::read_to_string(&file).unwrap_or_default();
    let first_difference = written.lines().zip(generated.lines()).find(|(one, other)| one != other);
    assert!(written == generated, "{path} is outdated: {first_difference:?}. Run {update}");
}
