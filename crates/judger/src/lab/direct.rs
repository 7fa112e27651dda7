//! The baseline of the benchmark: the sandbox alone, without service, queue or callbacks.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};

use crate::Options;
use crate::actors::sandbox_monitor::look_up;
use crate::job::Job;
use crate::judging::{Runner, judge};
use crate::report::Kind;
use crate::settings::Settings;
use crate::test_data::TestData;

/// Judges `request` so many times in the first sandbox, in all its slots. Returns the time without the set-up.
pub async fn judge_directly(options: &Options, request: &str, jobs: usize) -> anyhow::Result<Duration> {
    let token = judge_relay_base::environment::from_process("JUDGER_SANDBOX_TOKEN");
    let settings = Arc::new(Settings::new(options, token)?);
    let job = Job::read(&serde_json::from_str(request)?, &settings.languages).map_err(anyhow::Error::msg)?;
    let sandboxes = look_up(settings.sources.first().context("--sandbox is missing")?).await;
    let sandbox = sandboxes.into_values().next().context("--sandbox has no address")?;
    let (runner, data) = (Runner::new(sandbox, options.sandbox_cache_bytes), TestData::new(&settings));
    let judge_one = async |_| {
        let kind = judge(&job, &runner, &data, async || ()).await?.kind();
        ensure!(kind == Kind::Accepted, "a case is {kind:?}");
        Ok(())
    };
    let began = Instant::now();
    stream::iter(0..jobs).map(Ok).try_for_each_concurrent(settings.slots, judge_one).await?;
    let took = began.elapsed();
    runner.forget_files();
    runner.sandbox.check().await?;
    Ok(took)
}
