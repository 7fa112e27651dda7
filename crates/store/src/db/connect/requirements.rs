//! What is checked once, before the first session: version, encoding, pooler mode, durability and connection limits.

use uuid::Uuid;

use super::session::{Login, Purpose};
use super::{ConnectCause, ConnectError, Connector};
use crate::db::denied::is_denied;

const OLDEST_VERSION: u32 = 14;

/// What a supported server says about itself.
#[derive(Clone, Debug)]
pub struct ServerFacts {
    /// Such as 15.
    pub version: u32,
    /// A standby, or a database that is set read-only.
    pub is_read_only: bool,
    /// `fsync` is on.
    pub has_fsync: bool,
    /// How many more this role can open now, and the lowest of the limits of server, database and role. `None`: they are hidden.
    pub connections: Option<(u32, u32)>,
}

impl Connector {
    /// Sets none of our session options: behind a transaction pooler they would reach other applications.
    pub async fn check_requirements(&self) -> Result<ServerFacts, ConnectError> {
        self.learn_timelines().await;
        let (first, _) = self.login(Purpose::SINGLE).await?;
        let facts = self.limited(facts(&first)).await?;
        let has_sessions = async {
            match Login::to(self.target(), first.link.server, Purpose::SINGLE).await {
                Ok(second) => Ok(has_sessions(&first, &second).await?),
                // A transaction pooler would not have needed another server connection.
                Err(error) if error.cause == ConnectCause::TooManyConnections => Ok(true),
                Err(error) => Err(error),
            }
        };
        if self.limited(has_sessions).await? {
            return Ok(facts);
        }
        let text = "DATABASE_URL leads to a transaction pooler, which loses session options, locks and prepared statements; \
                    use pool_mode = session, or connect to PostgreSQL directly";
        Err(ConnectError::new(ConnectCause::Unsupported, text))
    }
}

async fn facts(login: &Login) -> Result<ServerFacts, ConnectError> {
    let sql = "SELECT current_setting('server_version_num')::int / 10000, current_setting('server_encoding'),
                      current_setting('fsync')::bool";
    let [version, encoding, fsync] = login.row(sql).await?;
    let version = version.parse().unwrap_or_default();
    if version < OLDEST_VERSION {
        let text = format!("DATABASE_URL leads to PostgreSQL {version}; upgrade it to {OLDEST_VERSION} or later");
        return Err(ConnectError::new(ConnectCause::Unsupported, text));
    }
    if encoding != "UTF8" {
        let text = format!(
            "DATABASE_URL leads to a database with the encoding {encoding}, but UTF-8 is required; create one with \
             `createdb --template template0 --encoding UTF8`, and move existing data with pg_dump"
        );
        return Err(ConnectError::new(ConnectCause::Unsupported, text));
    }
    let connections = match login.row(include_str!("connection_limits.sql")).await {
        Ok([allowed, free]) => free.parse().ok().zip(allowed.parse().ok()),
        Err(error) if error.code().is_some_and(|code| is_denied(code.code())) => None,
        Err(error) => return Err(error.into()),
    };
    Ok(ServerFacts { version, is_read_only: login.is_read_only, has_fsync: fsync == "t", connections })
}

/// `first` sets an option, `second` opens a transaction, `first` reads the option. A transaction pooler gives `second` the server connection
/// that was used last, so the option changes sides. One that takes its connections in turn fails the read after that.
async fn has_sessions(first: &Login, second: &Login) -> Result<bool, tokio_postgres::Error> {
    let mark = Uuid::new_v4().to_string();
    let read = "SELECT current_setting('judge_relay.pooler_check', true)";
    first.row::<0>(&format!("SET judge_relay.pooler_check = '{mark}'")).await?;
    let [seen_by_second] = match second.row(&format!("BEGIN; {read}")).await {
        // PgBouncer in statement mode.
        Err(error) if error.as_db_error().is_some_and(|error| error.message().contains("pooling")) => return Ok(false),
        other => other?,
    };
    let is_kept = seen_by_second != mark && first.row::<1>(read).await? == [&*mark];
    second.row::<0>("ROLLBACK").await?;
    Ok(is_kept && first.row::<1>(read).await? == [&*mark] && first.row::<1>(read).await? == [&*mark])
}
