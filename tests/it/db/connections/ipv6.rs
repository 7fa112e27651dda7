//! A service whose stores and own address are IPv6.

use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis};

use super::{judges_one, on_loopback};
use crate::harness::app::TestApp;

#[actix::test]
async fn stores_and_callbacks_work_and_the_port_takes_both_families() {
    let postgres = PrivatePostgres::start(&on_loopback().setting("listen_addresses", "127.0.0.1,::1")).unwrap();
    let redis = PrivateRedis::start(&on_loopback().setting("bind", "127.0.0.1 ::1")).unwrap();
    let port = free_port().unwrap();
    let variables = [
        ("DATABASE_URL", &*postgres.url().replace("127.0.0.1", "[::1]")),
        ("REDIS_URL", &redis.url().replace("127.0.0.1", "[::1]")),
        ("JUDGE_RELAY_LISTEN", &format!("[::]:{port}")),
        ("BASE_URL", &format!("http://[::1]:{port}")),
    ];
    let mut service = TestApp::builder().variables(&variables).serve().await;
    service.base = format!("http://[::1]:{port}");
    judges_one(&service, &postgres.url()).await;
    // It asks over IPv4.
    service.print(&["health"]);
}
