//! Password files, which change while the service runs.

use std::fs;
use std::os::unix::fs::symlink;

use judge_relay_config::{DATABASE_URL, REDIS_URL};
use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis};
use judge_relay_store::db::connect::Connector;
use tempfile::TempDir;
use url::Url;

use super::{connect, is_refused, on_loopback, port_of, streams, until_contains};
use crate::harness::app::TestApp;
use crate::harness::database::{rows, until};

/// A file that changes as a mounted Secret of Kubernetes does: by replacing a symbolic link.
struct MountedSecret(TempDir);

impl MountedSecret {
    fn new(content: &str) -> MountedSecret {
        let secret = MountedSecret(tempfile::tempdir().unwrap());
        secret.set(content);
        secret
    }

    fn set(&self, content: &str) {
        let version = self.0.path().join(uuid::Uuid::new_v4().to_string());
        fs::write(&version, content).unwrap();
        symlink(version, self.0.path().join("next")).unwrap();
        fs::rename(self.0.path().join("next"), self.path()).unwrap();
    }

    fn path(&self) -> String {
        self.0.path().join("password").display().to_string()
    }
}

fn password_of(url: &str) -> String {
    Url::parse(url).unwrap().password().unwrap().to_owned()
}

#[actix::test]
async fn a_rotation_needs_no_restart() {
    let postgres = PrivatePostgres::start(&on_loopback()).unwrap();
    let redis = PrivateRedis::start(&on_loopback().setting("user", "relay on >hunter1 ~* +@all")).unwrap();
    let database_secret = MountedSecret::new(&format!("{}\n", password_of(&postgres.url())));
    let redis_secret = MountedSecret::new("hunter1");
    let variables = [
        // Its password becomes outdated.
        ("DATABASE_URL", &*postgres.url()),
        ("REDIS_URL", &format!("redis://relay@127.0.0.1:{}/0", port_of(&redis.url()))),
        ("JUDGE_RELAY_DATABASE_PASSWORD_FILE", &database_secret.path()),
        ("JUDGE_RELAY_REDIS_PASSWORD_FILE", &redis_secret.path()),
    ];
    let service = TestApp::builder().variables(&variables).log("judge_relay=debug").serve().await;
    let admin = connect(&postgres.url()).await;

    rows(&admin, "alter role postgres password 'hunter2 ''ß'").await;
    redis.tell("ACL SETUSER relay resetpass >hunter3").unwrap();
    database_secret.set("\u{feff}hunter2 'ß\r\n");
    redis_secret.set("hunter3\n");
    let others = "from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid()";
    rows(&admin, &format!("select pg_terminate_backend(pid) {others}")).await;
    redis.tell("CLIENT KILL USER relay").unwrap();

    until_contains("202", async || service.post_submission("one", "// verdict: ac").await.status.to_string()).await;
    until(&admin, "select verdict from submissions", "accepted").await;
    service.print(&["lanes", "list"]);
    assert!(!service.log().contains("hunter"), "{}", service.log());
}

#[tokio::test]
async fn sentinels_and_their_master_have_a_file_each() {
    let master = PrivateRedis::start(&on_loopback()).unwrap();
    let sentinel = master.start_sentinel("main").unwrap();
    let [master_secret, sentinel_secret] = ["outdated"; 2].map(MountedSecret::new);
    let streams = streams(&format!(
        "redis+sentinel://127.0.0.1:{}/main/0?password_file={}&sentinel_password_file={}",
        port_of(&sentinel.url()),
        master_secret.path(),
        sentinel_secret.path()
    ));
    let answer = async || format!("{:?}", streams.now_ms().await);
    until_contains(&format!("{}: wrong user or password", port_of(&sentinel.url())), answer).await;
    sentinel_secret.set(&password_of(&sentinel.url()));
    until_contains(&format!("{}: wrong user or password", port_of(&master.url())), answer).await;
    master_secret.set("");
    until_contains("its password file is empty", answer).await;
    master_secret.set(&password_of(&master.url()));
    until_contains("Ok(", answer).await;
}

#[actix::test]
async fn an_unusable_file_is_named() {
    let secret = MountedSecret::new("hunter2");
    let connector = Connector::new(&format!("host={} password_file={}", secret.path(), secret.path())).unwrap();
    secret.set("\n");
    assert!(connector.single().await.is_err_and(|error| error.text.contains("password file is empty")));

    for (store, url) in [(DATABASE_URL, "postgres://db/relay"), (REDIS_URL, "redis://redis")] {
        // The password stands where the path belongs.
        let problem = store.complete(&format!("{url}?password_file=hunter2")).unwrap_err();
        assert!(problem.contains("password_file that cannot be read") && !problem.contains("hunter2"), "{problem}");
    }
    for name in ["JUDGE_RELAY_DATABASE_PASSWORD_FILE", "JUDGE_RELAY_REDIS_PASSWORD_FILE"] {
        is_refused(&[(name, &secret.path())], &format!("{name} names a file that is empty")).await;
    }
}
