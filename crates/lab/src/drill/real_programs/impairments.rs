//! One sandbox answers, but with the failures of an impaired host. None of them may become a verdict.

use anyhow::ensure;
use judge_relay_judger::stand_in::{Impairment, StandIn};

use super::{ALL_ENDED, Stages};
use crate::drill::client::Submission;
use crate::programs::QUICK;

const IMPAIRMENTS: [(Impairment, &str); 8] = [
    (Impairment::StallOnce, "a sandbox stalls during a case"),
    (Impairment::KillOnce, "a sandbox kills a program below its limit"),
    (Impairment::ColdCacheOnce, "a sandbox charges a program with its page cache"),
    (Impairment::CutOutputOnce, "a sandbox loses an output"),
    (Impairment::Overloaded, "a sandbox's host is overloaded"),
    (Impairment::LowMemory, "a sandbox's host is short of memory"),
    (Impairment::FullStore, "a sandbox's file store is full"),
    (Impairment::BrokenToolchains, "a sandbox's compilers and interpreters are broken"),
];
/// A comment in each source names its right verdict.
const WRONG_VERDICTS: &str = "select count(*) from submissions s join judge_requests r on r.submission_id = s.id
                              where s.verdict <> substring(r.body from 'verdict: ([a-z_]+)')";

impl Stages<'_> {
    pub(super) async fn impair(&self, sandbox: &StandIn) -> anyhow::Result<()> {
        let repeated = self.repeated().await?;
        for (impairment, what) in IMPAIRMENTS {
            sandbox.impair(Some(impairment));
            self.record.fault(what).await?;
            let commands = sandbox.runs_of("");
            // The first two programs are correct, so each sandbox begins with one of those.
            let batch: Vec<Submission> = (0..QUICK.len()).map(|number| self.submission("default", number)).collect();
            self.client.submit_batch(&batch).await?;
            self.until(ALL_ENDED).await?;
            ensure!(sandbox.runs_of("") > commands, "{what}, but it has run nothing");
            sandbox.impair(None);
            self.until_working_sandboxes(2).await?;
        }
        let repeated = self.repeated().await? - repeated;
        if repeated > 0.0 {
            self.record.violation(format!("an impaired sandbox made the service repeat {repeated} jobs"));
        }
        Ok(())
    }

    pub(super) async fn count_wrong_verdicts(&self) -> anyhow::Result<()> {
        let wrong = self.number(WRONG_VERDICTS).await?;
        self.record.figure("wrong verdicts", wrong, "");
        if wrong > 0.0 {
            self.record.violation(format!("{wrong} verdicts are wrong"));
        }
        Ok(())
    }
}
