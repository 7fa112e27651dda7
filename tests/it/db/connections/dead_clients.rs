//! The session settings with which PostgreSQL frees the connections of a dead replica.

use diesel::dsl::sql;
use diesel::sql_types::Text;
use diesel_async::RunQueryDsl;
use judge_relay_lab::stores::PrivatePostgres;
use judge_relay_store::db::connect::Connector;

use super::{connect, on_loopback, port_of};
use crate::harness::database::rows;

/// PostgreSQL reads the TCP settings back from its socket.
const SETTINGS: &str =
    "concat_ws(' ', current_setting('tcp_keepalives_idle'), current_setting('tcp_keepalives_interval'),
    current_setting('tcp_keepalives_count'), current_setting('tcp_user_timeout'),
    current_setting('client_connection_check_interval'))";

#[tokio::test]
async fn a_plain_role_gets_them_unless_the_url_differs() {
    let postgres = PrivatePostgres::start(&on_loopback()).unwrap();
    rows(&connect(&postgres.url()).await, "create role plain login password 'p'").await;
    let url = format!("postgres://plain:p@127.0.0.1:{}/postgres?connect_timeout=60", port_of(&postgres.url()));
    for (options, expected) in [("", "10 10 3 40000 10s"), ("-ctcp_user_timeout%3D9000", "10 10 3 9000 10s")] {
        let mut session = Connector::new(&format!("{url}&options={options}")).unwrap().single().await.unwrap();
        let settings: String = diesel::select(sql::<Text>(SETTINGS)).get_result(&mut *session).await.unwrap();
        assert_eq!(settings, expected);
    }
}
