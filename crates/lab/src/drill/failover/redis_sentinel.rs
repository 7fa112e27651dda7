//! A Redis master with two replicas and three Sentinels, and the ways in which the master fails.

use anyhow::{Context, ensure};
use tokio::time::sleep;
use url::{Position, Url};

use super::Failure;
use super::environment::{FailoverEnvironment, LAG};
use crate::drill::oracle::status::Part;
use crate::drill::report::DrillReport;
use crate::drill::run::DrillParameters;
use crate::drill::waiting::until;
use crate::stores::{Listen, PrivatePostgres, PrivateRedis, StoreOptions};

const NAME: &str = "main";

struct Group {
    sentinels: Vec<PrivateRedis>,
    /// The first is the master at the start.
    servers: Vec<PrivateRedis>,
    password: String,
}

pub(super) async fn run(failure: Failure, parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable())?;
    // These two need a master that takes writes without a replica.
    let mut group = Group::start(!matches!(failure, Failure::Lagging | Failure::Split)).await?;
    let environment = FailoverEnvironment::start(parameters, Part::Redis, |_| postgres.url(), &group.url()?).await?;
    let master = environment.under_load(failure, group.play(failure, &environment, &postgres.url())).await?;
    environment.reports_no_loss().await?;
    environment.finish(&postgres.url(), &group.servers[master].url()).await
}

impl Group {
    async fn start(needs_a_replica: bool) -> anyhow::Result<Group> {
        let options = StoreOptions::disposable()
            .listen(Listen::Loopback)
            .setting("repl-diskless-sync-delay", "0")
            .setting("min-replicas-to-write", if needs_a_replica { "1" } else { "0" });
        let master = PrivateRedis::start(&options)?;
        let (first, second) = (master.start_replica()?, master.start_replica()?);
        let are_online =
            async || (master.tell("INFO replication").ok()?.matches("state=online").count() == 2).then_some(());
        until("both replicas", are_online).await?;
        let sentinels = (0..3).map(|_| master.start_sentinel(NAME)).collect::<Result<Vec<_>, _>>()?;
        for sentinel in &sentinels {
            until("the Sentinels to find each other", async || says(sentinel, "INFO sentinel", "slaves=2,sentinels=3"))
                .await?;
        }
        let password = Url::parse(&master.url())?.password().context("the master has no password")?.to_owned();
        Ok(Group { sentinels, servers: vec![master, first, second], password })
    }

    fn url(&self) -> anyhow::Result<String> {
        let host = |sentinel: &PrivateRedis| {
            Ok(Url::parse(&sentinel.url())?[Position::BeforeHost..Position::AfterPort].to_owned())
        };
        let hosts = self.sentinels.iter().map(host).collect::<anyhow::Result<Vec<_>>>()?.join(",");
        Ok(format!("redis+sentinel://:{0}@{hosts}/{NAME}/0?sentinel_password={0}", self.password))
    }

    /// Returns which server is the master in the end.
    async fn play(
        &mut self,
        failure: Failure,
        environment: &FailoverEnvironment<'_>,
        database_url: &str,
    ) -> anyhow::Result<usize> {
        let mut candidates = 1..3;
        match failure {
            Failure::Killed | Failure::Returns => self.servers[0].kill()?,
            Failure::Hanging => self.servers[0].freeze()?,
            // The pause swallows the end of this conversation, too.
            Failure::Silent => drop(self.servers[0].tell("CONFIG SET maxclients 1\r\nCLIENT PAUSE 3600000 ALL")),
            // The Sentinels demote a healthy master only some seconds later.
            Failure::Split => order(&self.sentinels[..1], &format!("SENTINEL FAILOVER {NAME}"))?,
            Failure::Lagging => {
                order(&self.servers[1..], "CONFIG SET masterauth wrong\r\nCLIENT KILL TYPE master")?;
                sleep(LAG).await;
                self.servers[0].kill()?;
                order(&self.servers[1..], &format!("CONFIG SET masterauth {}", self.password))?;
            }
            Failure::PromotedStandby | Failure::ForgottenStandby => anyhow::bail!("Redis has no such variant"),
            // It is back before the Sentinels act, and the replicas copy its old data.
            Failure::Restored | Failure::RestoredOlderTimeline => {
                order(&self.servers[..1], "SAVE")?;
                sleep(LAG).await;
                self.servers[0].kill()?;
                self.servers[0].start_again()?;
                candidates = 0..3;
            }
        }
        let is_master = |number: &usize| says(&self.servers[*number], "INFO replication", "role:master").is_some();
        let master = until("a promotion", async || candidates.clone().find(is_master)).await?;
        environment.recovers(database_url).await?;
        if matches!(failure, Failure::Returns | Failure::Split) {
            self.servers[0].start_again()?;
            until("the old master's demotion", async || says(&self.servers[0], "INFO replication", "role:slave"))
                .await?;
        }
        Ok(master)
    }
}

fn says(server: &PrivateRedis, question: &str, words: &str) -> Option<()> {
    server.tell(question).ok()?.contains(words).then_some(())
}

fn order(servers: &[PrivateRedis], commands: &str) -> anyhow::Result<()> {
    for server in servers {
        let answer = server.tell(commands)?;
        ensure!(!answer.lines().any(|line| line.starts_with('-')), "Redis refuses: {answer}");
    }
    Ok(())
}
