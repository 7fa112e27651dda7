//! The configuration of a service on private stores.

use judge_relay_fake_controller::Config as FakeConfig;

/// The administrator's token.
pub const ADMIN_TOKEN: &str = "demo-token-for-the-private-service-0001";
pub(crate) const CALLBACK_KEYS: &str = "demo:0123456789abcdef0123456789abcdef";

/// The variables that tie a service to its stores and its controller.
pub fn variables_for(database_url: &str, redis_url: &str, controller_url: &str, port: u16) -> Vec<(String, String)> {
    [
        ("DATABASE_URL", database_url),
        ("REDIS_URL", redis_url),
        ("HENG_BASE_URL", controller_url),
        ("HENG_AK", FakeConfig::ACCESS_KEY),
        ("HENG_SK", FakeConfig::SECRET_KEY),
        ("BASE_URL", &format!("http://127.0.0.1:{port}")),
        ("JUDGE_RELAY_LISTEN", &format!("127.0.0.1:{port}")),
        ("JUDGE_RELAY_CALLBACK_KEYS", CALLBACK_KEYS),
        ("JUDGE_RELAY_ADMIN_TOKEN", ADMIN_TOKEN),
        // Disposable stores have `fsync` off.
        ("JUDGE_RELAY_ACCEPT_FSYNC_OFF", "true"),
    ]
    .into_iter()
    .map(|(name, value)| (name.to_owned(), value.to_owned()))
    .collect()
}
