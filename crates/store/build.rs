//! Writes the list of migrations that `migrations::ALL` embeds.

use std::error::Error;
use std::path::Path;
use std::{env, fs};

const FOLDER: &str = "../../migrations";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed={FOLDER}");
    let mut items = Vec::new();
    for entry in fs::read_dir(FOLDER)? {
        let entry = entry?;
        if entry.path().is_dir() {
            let sql = fs::read_to_string(entry.path().join("up.sql"))?;
            items.push(format!("Migration {{ name: {:?}, sql: {sql:?} }}", entry.file_name()));
        }
    }
    items.sort();
    fs::write(Path::new(&env::var("OUT_DIR")?).join("migrations.rs"), format!("&[{}]", items.join(",\n")))?;
    Ok(())
}
