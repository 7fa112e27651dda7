//! The drill `user-changes`: a command dies halfway through a user's submissions, and so does the replica that takes over.

use std::io::Write;
use std::os::unix::process::ExitStatusExt;
use std::time::Instant;

use anyhow::ensure;
use judge_relay_base::kill_point::{self, KillPoint};

use super::context::{Context, body};
use crate::drill::waiting::PATIENCE;
use crate::stores::ends_with_owner;

/// The fewest submissions with which work remains after both deaths. A step changes 500.
const SUBMISSIONS_MIN: usize = 1_100;
const DISQUALIFY: [&str; 3] = ["disqualify", "--user", "cheat"];
const REINSTATE: [&str; 3] = ["reinstate", "--user", "cheat"];
const ERASE: [&str; 4] = ["erase", "--user", "cheat", "--confirm"];
/// The user's stored submissions, those of them that count, the user's counter, and the events of the submissions.
const COUNTS: &str = "
    select format('%s %s %s %s', count(*), count(*) - count(excluded_at),
                  (select coalesce(sum(submits), 0) from user_stats_now where user_id = 'cheat'),
                  coalesce(sum(last_sequence), 0))
    from submissions where user_id = 'cheat'";

/// The command that is killed.
#[derive(Clone, Copy, Debug)]
pub(super) enum Change {
    Disqualify,
    Reinstate,
    Erase,
}

pub(super) async fn play(context: &Context<'_>, change: Change) -> anyhow::Result<()> {
    let count = context.parameters.size.count.max(SUBMISSIONS_MIN);
    let bystander = context.submit([body("p", "default", "accepted")]).await?;
    context.settle(bystander.len(), 0).await?;
    import(context, count).await?;
    let (arguments, expected) = match change {
        Change::Disqualify => (&DISQUALIFY[..], format!("{count} 0 0 {count}")),
        Change::Reinstate => {
            operate(context, &DISQUALIFY, None).await?;
            (&REINSTATE[..], format!("{count} {count} {count} {}", 2 * count))
        }
        Change::Erase => (&ERASE[..], "0 0 0 0".to_owned()),
    };

    let (point, place) = KillPoint::UserChanging.names();
    let replicas = &context.environment.replicas;
    for number in 0..replicas.count() {
        replicas.lock(number).await?.terminate().await?;
    }
    operate(context, arguments, Some(format!("{point}:1"))).await?;
    context.record.fault(&format!("the command dies {place}")).await?;
    let mut replica = replicas.lock(0).await?;
    replica.set(kill_point::VARIABLE, Some(format!("{point}:2")));
    replica.start()?;
    replica.set(kill_point::VARIABLE, None);
    ensure!(replica.until_killed(PATIENCE).await?, "no replica took over");
    drop(replica);
    context.record.fault(&format!("a replica dies {place}")).await?;
    ensure!(context.sql(COUNTS).await? != [&*expected], "the change was finished before the replica died");

    let began = Instant::now();
    replicas.start_dead().await?;
    let is_finished =
        async || context.sql("select id from unfinished_user_changes").await.ok()?.is_empty().then_some(());
    context.until("the end of the change", is_finished).await?;
    context.record.figure("time from the restart to the end of the change", began.elapsed().as_secs_f64(), "s");
    let found = context.sql(COUNTS).await?;
    ensure!(
        found == [&*expected],
        "the user's submissions, counted ones, counter and events are {found:?}, not {expected}"
    );
    // The oracle's model knows neither imports nor exclusions, so it gets what's left without this user.
    operate(context, &ERASE, None).await
}

/// Imported submissions have no job, so the oracle doesn't miss them after the erasure.
async fn import(context: &Context<'_>, count: usize) -> anyhow::Result<()> {
    let mut file = tempfile::NamedTempFile::new()?;
    writeln!(file, "id,user_id,problem_id,verdict,submitted_at")?;
    for number in 0..count {
        writeln!(file, "{number},cheat,p,accepted,{}", 1_700_000_000 + number)?;
    }
    operate(context, &["submissions", "import", &file.path().to_string_lossy()], None).await
}

/// Runs a command, which must die at the kill point if there is one, and otherwise succeed.
async fn operate(context: &Context<'_>, arguments: &[&str], death: Option<String>) -> anyhow::Result<()> {
    let mut command = ends_with_owner(&std::env::current_exe()?)?;
    command.args(arguments).envs(death.as_ref().map(|death| (kill_point::VARIABLE, death)));
    command.env("DATABASE_URL", context.environment.with_postgres(|postgres| Ok(postgres.url())).await?);
    command.env("REDIS_URL", &context.environment.redis_url);
    let output = tokio::task::spawn_blocking(move || command.output()).await??;
    let is_expected = if death.is_some() { output.status.signal() == Some(9) } else { output.status.success() };
    ensure!(is_expected, "{arguments:?} ended with {}: {}", output.status, String::from_utf8_lossy(&output.stderr));
    Ok(())
}
