//! The log format: time with milliseconds and zone, level, module, message.

use std::io::Write;

use crate::visible;

/// Starts logging to standard error. `RUST_LOG` replaces the default filter.
pub fn start(default_filter: &str) {
    let filter =
        crate::environment::from_process("RUST_LOG").and_then(|filter| crate::environment::clean(&filter).ok());
    let started = env_logger::Builder::new()
        .parse_filters(&with_crates(filter.as_deref().filter(|filter| !filter.is_empty()).unwrap_or(default_filter)))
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

/// Lets `judge_relay::store=debug` also select the crate `judge_relay_store`. A directive matches by prefix, so `judge_relay`
/// selects all crates anyway.
fn with_crates(filter: &str) -> String {
    let (directives, pattern) = filter.split_at(filter.find('/').unwrap_or(filter.len()));
    let mut all = directives.to_owned();
    for rest in directives.split(',').filter_map(|directive| directive.trim().strip_prefix("judge_relay::")) {
        let rest = rest.strip_prefix("http").map_or(rest.to_owned(), |rest| format!("api{rest}"));
        all.push_str(&format!(",judge_relay_{}", rest.replace("api::dashboard", "dashboard")));
    }
    all + pattern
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_may_name_a_crate_as_a_module_of_the_binary() {
        assert_eq!(with_crates(SERVICE), SERVICE);
        assert_eq!(
            with_crates("judge_relay::store::pool=debug,judge_relay::http=off/lease"),
            "judge_relay::store::pool=debug,judge_relay::http=off,judge_relay_store::pool=debug,judge_relay_api=off/lease"
        );
    }
}
