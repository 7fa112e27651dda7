//! A real PgBouncer with its default settings.

use std::process::{Child, Command, Stdio};

use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::PrivatePostgres;

use super::{connect, is_refused, judges_one, on_loopback, port_of, until_contains};
use crate::harness::app::TestApp;
use crate::harness::command::run_on;
use crate::harness::database::rows;

struct PgBouncer {
    process: Child,
    url: String,
}

impl PgBouncer {
    async fn before(postgres: &PrivatePostgres, settings: &str) -> PgBouncer {
        let (port, direct) = (free_port().unwrap(), postgres.url());
        let file = tempfile::NamedTempFile::new().unwrap();
        let text = format!(
            "[databases]\npostgres = host=127.0.0.1 port={} user=postgres password={}\n\
             [pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\nauth_type = any\n{settings}\n{}\n",
            port_of(&direct),
            url::Url::parse(&direct).unwrap().password().unwrap(),
            if rustix::process::geteuid().is_root() { "user = nobody" } else { "" },
        );
        std::fs::write(&file, text).unwrap();
        let path = format!("{}:/usr/sbin", std::env::var("PATH").unwrap());
        let process = Command::new("pgbouncer").env("PATH", path).arg(file.path()).stderr(Stdio::null()).spawn();
        let process = process.expect("PgBouncer is installed; see scripts/install --system");
        let pooler = PgBouncer { process, url: format!("postgres://postgres@127.0.0.1:{port}/postgres") };
        until_contains("Ok", async || format!("{:?}", std::net::TcpStream::connect(("127.0.0.1", port)))).await;
        pooler
    }
}

impl Drop for PgBouncer {
    fn drop(&mut self) {
        self.process.kill().ok();
        self.process.wait().ok();
    }
}

#[actix::test]
async fn session_pooling_works_with_the_options_of_the_url() {
    let postgres = PrivatePostgres::start(&on_loopback()).unwrap();
    rows(&connect(&postgres.url()).await, "create schema relay").await;
    let pooler = PgBouncer::before(&postgres, "pool_mode = session").await;
    let url = format!("{}?options=-c%20search_path%3Drelay,%5C%20public%20--work-mem=5MB", pooler.url);
    let service = TestApp::builder().database_url(&url).log("info").serve().await;
    judges_one(&service, &format!("{}?options=-csearch_path=relay", postgres.url())).await;
}

#[actix::test]
async fn transaction_pooling_is_refused_and_leaves_no_options_to_other_applications() {
    let postgres = PrivatePostgres::start(&on_loopback()).unwrap();
    for settings in
        ["transaction", "transaction\nserver_round_robin = 1", "transaction\ndefault_pool_size = 1", "statement"]
    {
        let pooler = PgBouncer::before(&postgres, &format!("pool_mode = {settings}")).await;
        let (one, other) = (connect(&pooler.url).await, connect(&pooler.url).await);
        if settings.contains("round_robin") {
            // Two server connections to take in turn.
            for (client, sql) in [(&one, "begin"), (&other, "select 1"), (&one, "commit")] {
                rows(client, sql).await;
            }
        }
        is_refused(&[("DATABASE_URL", &pooler.url)], "transaction pooler").await;
        for command in [&["migrate"][..], &["lanes", "list"]] {
            let output = run_on(&pooler.url, command);
            assert!(String::from_utf8_lossy(&output.stderr).contains("transaction pooler"), "{settings}: {output:?}");
        }
        assert_eq!(rows(&one, "show enable_seqscan").await, ["on"]);
    }
}

#[actix::test]
async fn a_full_pooler_is_named_and_judging_goes_on() {
    for limit in ["default_pool_size = 7", "max_client_conn = 7"] {
        let postgres = PrivatePostgres::start(&on_loopback()).unwrap();
        let pooler = PgBouncer::before(&postgres, &format!("pool_mode = session\n{limit}")).await;
        let service = TestApp::builder().database_url(&pooler.url).serve().await;
        judges_one(&service, &postgres.url()).await;
        let status = String::from_utf8(run_on(&pooler.url, &["status"]).stdout).unwrap();
        assert!(status.contains("The status can't be read: PostgreSQL or its pooler"), "{limit}: {status}");
    }
}
