//! A PostgreSQL primary with two streaming standbys, and what a failover manager or an operator does to them.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, ensure};
use tokio::time::sleep;
use url::{Position, Url};

use super::Failure;
use super::environment::{FailoverEnvironment, LAG};
use crate::drill::oracle::status::Part;
use crate::drill::oracle::{Database, ask};
use crate::drill::report::DrillReport;
use crate::drill::run::DrillParameters;
use crate::drill::waiting::until;
use crate::stores::{Listen, PrivatePostgres, PrivateRedis, StoreOptions};
use crate::tcp_proxy::TcpProxy;

/// The time that a failover manager takes to act.
const NOTICE_AFTER: Duration = Duration::from_secs(5);
/// The standby that is stopped to serve as a physical backup.
const BACKUP: usize = 2;
/// Changes when the service writes to a server.
const CONTENTS: &str =
    "select concat_ws(' ', count(*), count(verdict), (select max(heartbeat_at) from instances)) from submissions";

struct Cluster {
    /// The first is the primary at the start.
    servers: Vec<PrivatePostgres>,
    /// Leads to the first.
    tcp_proxy: TcpProxy,
}

pub(super) async fn run(failure: Failure, parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let is_synchronous = matches!(failure, Failure::Killed | Failure::Hanging | Failure::Silent);
    let (mut cluster, redis) = (Cluster::start(is_synchronous).await?, PrivateRedis::start(&StoreOptions::durable())?);
    let (direct, through_proxy) = (cluster.url(false)?, cluster.url(true)?);
    let has_proxy = |replica| failure == Failure::Silent || failure == Failure::Split && replica == 0;
    let url = |replica| if has_proxy(replica) { through_proxy.clone() } else { direct.clone() };
    let environment = FailoverEnvironment::start(parameters, Part::Postgres, url, &redis.url()).await?;
    let primary = environment.under_load(failure, cluster.play(failure, &environment, &redis.url())).await?;
    if is_synchronous || matches!(failure, Failure::Returns | Failure::PromotedStandby | Failure::ForgottenStandby) {
        environment.reports_no_loss().await?;
    } else {
        environment.repeat_lost_requests().await?;
    }
    environment.finish(&cluster.servers[primary].url(), &redis.url()).await
}

impl Cluster {
    async fn start(is_synchronous: bool) -> anyhow::Result<Cluster> {
        let options = StoreOptions::disposable()
            .listen(Listen::Loopback)
            .setting("wal_keep_size", "256MB")
            .setting("wal_retrieve_retry_interval", "200ms")
            .setting("synchronous_standby_names", if is_synchronous { "ANY 1 (*)" } else { "" });
        let primary = PrivatePostgres::start(&options)?;
        let (first, second) = (primary.start_standby()?, primary.start_standby()?);
        let (tcp_proxy, _) = TcpProxy::before_postgresql(&primary.url()).await?;
        Ok(Cluster { servers: vec![primary, first, second], tcp_proxy })
    }

    /// Names all three servers.
    fn url(&self, through_proxy: bool) -> anyhow::Result<String> {
        let urls = self.servers.iter().map(|server| Url::parse(&server.url())).collect::<Result<Vec<_>, _>>()?;
        let mut hosts: Vec<_> =
            urls.iter().map(|url| url[Position::BeforeHost..Position::AfterPort].to_owned()).collect();
        if through_proxy {
            hosts[0] = self.tcp_proxy.address().to_string();
        }
        Ok(format!("{}{}{}", &urls[0][..Position::BeforeHost], hosts.join(","), urls[0].path()))
    }

    /// Returns which server is the primary in the end.
    async fn play(
        &mut self,
        failure: Failure,
        environment: &FailoverEnvironment<'_>,
        redis_url: &str,
    ) -> anyhow::Result<usize> {
        match failure {
            Failure::Killed => self.servers[0].kill()?,
            Failure::Hanging => self.servers[0].freeze()?,
            Failure::Silent => self.tcp_proxy.hang_and_refuse(),
            Failure::Split => self.tcp_proxy.cut(),
            // Gracefully, so that the standbys have everything.
            Failure::Returns => self.servers[0].stop()?,
            Failure::Lagging => {
                self.servers[1..].iter().try_for_each(|standby| standby.follow(None))?;
                sleep(LAG).await;
                self.servers[0].kill()?;
            }
            Failure::Restored | Failure::RestoredOlderTimeline => {
                return self.restore(failure, environment, redis_url).await;
            }
            Failure::PromotedStandby => return self.try_out_standby(environment).await,
            Failure::ForgottenStandby => return self.restart_beside_copy(environment).await,
        }
        sleep(NOTICE_AFTER).await;
        if failure == Failure::Silent {
            environment.reports("postgres_unreachable").await?;
        }
        let primary = self.promote(&[1, 2]).await?;
        environment.recovers(&self.servers[primary].url()).await?;
        if failure == Failure::Returns {
            self.old_primary_returns(primary, environment).await?;
        }
        Ok(primary)
    }

    /// Promotes the standby that has received most; with `ANY 1` only that one is sure to have every commit.
    async fn promote(&self, standbys: &[usize]) -> anyhow::Result<usize> {
        let mut positions = Vec::new();
        for &number in standbys {
            self.servers[number].follow(None)?;
            let sql = "select pg_last_wal_receive_lsn() - '0/0' where not exists (select from pg_stat_wal_receiver)";
            let standby = Database::new(&self.servers[number].url());
            let look = async || standby.ask(sql).await.ok()?.pop()?.parse::<u64>().ok();
            positions.push((until("a standby to stop receiving", look).await?, number));
        }
        let (_, chosen) = positions.into_iter().max().context("there is no standby")?;
        let primary = &self.servers[chosen];
        ensure!(ask(&primary.url(), "select pg_promote()").await? == ["t"], "the standby was not promoted");
        for &other in standbys.iter().filter(|other| **other != chosen) {
            self.servers[other].follow(Some(primary))?;
        }
        Ok(chosen)
    }

    /// New processes meet it first, and then it is the only primary for a while.
    async fn old_primary_returns(
        &mut self,
        primary: usize,
        environment: &FailoverEnvironment<'_>,
    ) -> anyhow::Result<()> {
        self.servers[0].start_again()?;
        let old = self.servers[0].url();
        let before = ask(&old, CONTENTS).await?;
        environment.restart_replicas().await?;
        self.servers[primary].stop()?;
        environment.reports("outdated_server").await?;
        self.servers[primary].start_again()?;
        let after = ask(&old, CONTENTS).await?;
        ensure!(before == after, "the old primary was written to: {before:?} became {after:?}");
        Ok(())
    }

    /// Running and new processes must report the promoted standby, and stay with the primary.
    async fn try_out_standby(&self, environment: &FailoverEnvironment<'_>) -> anyhow::Result<usize> {
        let promoted = self.servers[self.promote(&[1]).await?].url();
        let before = ask(&promoted, CONTENTS).await?;
        environment.reports("several_primaries").await?;
        environment.restart_replicas().await?;
        environment.recovers(&self.servers[0].url()).await?;
        let after = ask(&promoted, CONTENTS).await?;
        ensure!(before == after, "the promoted standby was written to: {before:?} became {after:?}");
        Ok(0)
    }

    /// The replicas must wait for the primary, also those that know of the bar only from Redis.
    async fn restart_beside_copy(&mut self, environment: &FailoverEnvironment<'_>) -> anyhow::Result<usize> {
        let promoted = self.servers[self.promote(&[1]).await?].url();
        let before = ask(&promoted, CONTENTS).await?;
        environment.reports("server_barred").await?;
        environment.restart_replicas().await?;
        self.servers[0].stop()?;
        environment.reports("postgres_unreachable").await?;
        sleep(NOTICE_AFTER).await;
        self.servers[0].start_again()?;
        let after = ask(&promoted, CONTENTS).await?;
        ensure!(before == after, "the promoted standby was written to: {before:?} became {after:?}");
        environment.recovers(&self.servers[0].url()).await?;
        Ok(0)
    }

    async fn restore(
        &mut self,
        failure: Failure,
        environment: &FailoverEnvironment<'_>,
        redis_url: &str,
    ) -> anyhow::Result<usize> {
        self.servers[BACKUP].stop()?;
        sleep(LAG).await;
        self.servers[0].stop()?;
        if failure == Failure::RestoredOlderTimeline {
            self.promote(&[1]).await?;
            environment.recovers(&self.servers[1].url()).await?;
            sleep(LAG).await;
        }
        self.servers[1].kill()?;
        self.servers[BACKUP].start_as_primary()?;
        if failure == Failure::RestoredOlderTimeline {
            environment.reports("outdated_server").await?;
            let mut accept = Command::new(std::env::current_exe()?);
            accept.args(["data-loss", "accept-server", "--reason", "drill"]);
            accept.env_clear().env("DATABASE_URL", self.url(false)?).env("REDIS_URL", redis_url);
            let output = tokio::task::spawn_blocking(move || accept.output()).await??;
            ensure!(output.status.success(), "the server was not accepted: {output:?}");
        }
        environment.recovers(&self.servers[BACKUP].url()).await?;
        Ok(BACKUP)
    }
}
