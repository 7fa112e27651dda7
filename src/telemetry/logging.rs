//! The log format: time with milliseconds and zone, level, module, message.

use std::io::Write;

use crate::visible;

/// Starts logging to standard error. `RUST_LOG` sets the filter; the default is `warn` for libraries and `info` for this crate.
pub fn start(default_filter: &str) {
    let filter = crate::config::from_process("RUST_LOG").and_then(|filter| crate::config::clean(&filter).ok());
    let started = env_logger::Builder::new()
        .parse_filters(filter.as_deref().filter(|filter| !filter.is_empty()).unwrap_or(default_filter))
        .format(|out, record| {
            let time = crate::clock::now().format("%Y-%m-%dT%H:%M:%S%.3fZ");
            let message = visible::line(&record.args().to_string());
            writeln!(out, "{time} {:5} {}: {message}", record.level(), record.target())
        })
        .try_init();
    match started {
        Ok(()) => escape_panics(),
        Err(_) => log::debug!("logging was started before"),
    }
}

/// A panic message can quote foreign text, which the default hook would print as it is.
fn escape_panics() {
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| match panic.payload_as_str() {
        Some(message) if visible::line(message) != message => log::error!("{panic}"),
        _ => default_hook(panic),
    }));
}

/// What `serve` logs unless `RUST_LOG` says otherwise.
pub const SERVICE: &str = "warn,judge_relay=info";
