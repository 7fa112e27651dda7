//! Compiles the watcher of the local sandbox into an object file, which the judger embeds and links at its start.
//!
//! A static program made here would put the C library, with its licence and its flaws, into every release.

use std::env;
use std::error::Error;
use std::path::Path;
use std::process::Command;

const FOLDER: &str = "src/sandbox/local/watcher";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed={FOLDER}");
    println!("cargo:rerun-if-env-changed=CC");
    // In a cross build, the linker is the target's C compiler.
    let compiler = env::var("CC").or_else(|_| env::var("RUSTC_LINKER")).unwrap_or_else(|_| "cc".to_owned());
    let object = Path::new(&env::var("OUT_DIR")?).join("watcher.o");
    // The shell splits a value such as `ccache gcc`. -fPIE suits both a static and a dynamic link.
    let script = format!(r#"{compiler} -c -fPIE -o "$0" {FOLDER}/main.c"#);
    if !Command::new("sh").arg("-c").arg(script).arg(object).status()?.success() {
        return Err(format!("{compiler} cannot compile the watcher; install gcc, or name a C compiler in CC").into());
    }
    Ok(())
}
