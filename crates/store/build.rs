//! Rebuilds the crate when a migration is added: the compiler sees only the files that are already embedded.

fn main() {
    println!("cargo:rerun-if-changed=../../migrations");
}
