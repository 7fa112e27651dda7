//! The settings of webhooks.

use std::path::PathBuf;
use std::time::Duration;

use judge_relay_protocol::retry::Backoff;
use judge_relay_protocol::webhook::address::{AddressPolicy, ByTenant, parse_ranges};
use judge_relay_protocol::webhook::delivery::DeliveryRules;

use super::read::{Environment, Reader};

/// How webhooks are sent.
#[derive(Clone, Debug)]
pub struct WebhookConfig {
    /// The longest time for one request.
    pub timeout: Duration,
    /// Certificate authorities beside the system's.
    pub ca_file: Option<PathBuf>,
    /// Concurrency and retries.
    pub rules: DeliveryRules,
}

pub(super) fn read(reader: &mut Reader<'_>) -> WebhookConfig {
    let ca_file = Some(reader.text("JUDGE_RELAY_WEBHOOK_CA_FILE")).filter(|path| !path.is_empty()).map(PathBuf::from);
    if let Some(Err(error)) = ca_file.as_deref().map(judge_relay_base::tls::certificates) {
        reader.problem("JUDGE_RELAY_WEBHOOK_CA_FILE", &format!("cannot be used: {error:#}"));
    }
    let rules = DeliveryRules {
        concurrency: reader.number("JUDGE_RELAY_WEBHOOK_CONCURRENCY", 1, 100),
        attempts_max: reader.number("JUDGE_RELAY_WEBHOOK_ATTEMPTS_MAX", 3, 1_000),
        backoff: Backoff {
            base: reader.duration("JUDGE_RELAY_WEBHOOK_RETRY_BASE_MS", 10, 3_600_000),
            max: reader.duration("JUDGE_RELAY_WEBHOOK_RETRY_MAX_MS", 10, 86_400_000),
        },
    };
    WebhookConfig { timeout: reader.duration("JUDGE_RELAY_WEBHOOK_TIMEOUT_MS", 100, 600_000), ca_file, rules }
}

pub(super) fn read_addresses(reader: &mut Reader<'_>) -> ByTenant<AddressPolicy> {
    let [allow, deny] = ["JUDGE_RELAY_WEBHOOK_ALLOW", "JUDGE_RELAY_WEBHOOK_DENY"].map(|name| {
        parse_ranges(&reader.text(name)).inspect_err(|rule| reader.problem(name, rule)).unwrap_or_default()
    });
    AddressPolicy::by_tenant(&allow, &deny)
}

/// The address policy alone, for the command line.
pub fn webhook_addresses(environment: &dyn Environment) -> Result<ByTenant<AddressPolicy>, String> {
    let mut reader = Reader::new(environment);
    let policy = read_addresses(&mut reader);
    reader.problems().pop().map_or(Ok(policy), Err)
}
