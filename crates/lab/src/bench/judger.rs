//! Cases per second of real programs: through the service and `judge-relay judger`, and in the same sandbox called directly.

use anyhow::ensure;
use clap::Parser;
use judge_relay_judger::{Options, judge_directly};

use super::end_to_end::just_before;
use super::installation::{Installation, Plan};
use super::load::{Clients, Job};
use super::report::Figure;
use super::rounds::{Effort, Rounds};
use super::{BenchSettings, ProgressSink, TENANT};
use crate::judger::PrivateJudger;
use crate::programs::TRIVIAL;
use crate::sql::{baseline, totals};

const CASES: usize = 20;
/// The service is asked rarely, because the questions take processor time from the programs. Its own timestamps count.
const LOOK_EVERY: std::time::Duration = std::time::Duration::from_millis(500);

/// Both sides compile the program once for each submission, and use as many slots as this machine has cores.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let (count, slots) = (options.programs, std::thread::available_parallelism()?.to_string());
    let arguments = ["--sandbox", &options.sandbox, "--slots", &slots, "--only-languages", TRIVIAL.language];
    let direct = Options::try_parse_from([&["judger"], &arguments[..]].concat())?;
    let mut judger = PrivateJudger::start(std::env::current_exe()?, &arguments, None)?;
    judger.until_ready().await?;
    let mut here = Installation::without_service(Plan::default()).await?;
    here.serve(1, &[("HENG_BASE_URL", judger.base_url())]).await?;
    let request = TRIVIAL.request(CASES).to_string();
    let clients = Clients::new(&here.urls, 1, Job { request: request.clone(), lanes: Vec::new() });

    let through_service = async |round: usize| {
        let first = just_before();
        clients.submit_batch(round * count..(round + 1) * count).await?;
        let judged = async || {
            tokio::time::sleep(LOOK_EVERY).await;
            Ok(baseline::judged(&here.pool, TENANT, first).await?.judged)
        };
        here.until("verdicts", i64::try_from(count)?, judged).await?;
        Ok(Effort::of(baseline::judged(&here.pool, TENANT, first).await?.seconds))
    };
    let directly = async |_| Ok(Effort::of(judge_directly(&direct, &request, count).await?.as_secs_f64()));
    let part = ("judger", "real programs, cases", count * CASES);
    let rounds = Rounds::run(part, options, progress, through_service, directly).await?;

    let totals = totals::read(&here.pool).await?;
    let (found, wanted) = ([totals.verdicts.get("accepted").copied(), Some(totals.attempts)], count * options.rounds);
    ensure!(found == [i64::try_from(wanted).ok(); 2], "{found:?} accepted submissions and attempts, not {wanted}");
    let sandbox = if options.sandbox == "local" { "the local sandbox" } else { "go-judge" };
    let note = format!("{count} submissions in C with {CASES} cases each, {slots} slots of {sandbox}");
    Ok(vec![rounds.speed().note(note).scale(count)])
}
