//! The version that this process reports. The binary sets it: a constant here would rebuild every crate after any edit.

use std::sync::OnceLock;

/// `debug`, or `release` for every optimised build.
pub const PROFILE: &str = env!("PROFILE");

static VERSION: OnceLock<&str> = OnceLock::new();

/// The first call counts.
pub fn set(version: &'static str) {
    VERSION.get_or_init(|| version);
}

/// The version with the id of its sources: `0.6.0+3fa9c1d2`.
pub fn get() -> &'static str {
    VERSION.get().unwrap_or(&env!("CARGO_PKG_VERSION"))
}
