//! Accepts a large output without fetching it, if its SHA-256 is that of the answer or of an output that the judger has
//! accepted before. A digest never rejects: in every other case, the output is fetched and compared.

mod accepted;

use std::cell::Cell;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::{Duration, Instant};

pub use accepted::AcceptedOutputs;
use accepted::{Digest, Question};
use judge_relay_judging::job::Limits;
use sha2::{Digest as _, Sha256};

use crate::content::Content;
use crate::metrics::Counter;
use crate::sandbox::Descriptor::{Discard, Message, Read};
use crate::sandbox::{Command, End, File, Sandbox, SandboxError};

/// With a smaller answer, a further command costs more than the transfer.
const ANSWER_BYTES_MIN: u64 = 256 << 10;
const PROGRAM: &str = "sha256sum";
/// The memory may include the file's page cache.
const LIMITS: Limits = Limits { cpu_ms: 10_000, memory_bytes: 512 << 20, output_bytes: 1 << 20 };
const LINE_BYTES_MAX: usize = 128;
/// A sandbox in which the program has failed is not asked again for this long. A warning is logged.
const PAUSE: Duration = Duration::from_secs(60);

/// The digests of one remote sandbox.
pub struct Digests {
    name: String,
    sandbox: Arc<dyn Sandbox>,
    accepted: Arc<AcceptedOutputs>,
    /// `None` if the program has worked since.
    failed_at: Cell<Option<Instant>>,
}

/// What a digest has shown of an output.
pub enum Recognition {
    Accepted,
    /// The sandbox was not asked, or has not told.
    NoDigest,
    Unknown {
        accepted: Arc<AcceptedOutputs>,
        question: Question,
    },
}

impl Digests {
    pub fn new(name: String, sandbox: Arc<dyn Sandbox>, accepted: Arc<AcceptedOutputs>) -> Digests {
        Digests { name, sandbox, accepted, failed_at: Cell::new(None) }
    }

    /// For the output of a program that has ended well. `comparison` must show all that decides beside the two files.
    pub async fn recognise(
        &self,
        output: &File,
        tenant: &str,
        answer: &Content,
        comparison: impl Debug,
    ) -> Recognition {
        if answer.size < ANSWER_BYTES_MIN || self.failed_at.get().is_some_and(|at| at.elapsed() < PAUSE) {
            return Recognition::NoDigest;
        }
        let question =
            Question { tenant: tenant.to_owned(), answer: answer.hash.clone(), comparison: format!("{comparison:?}") };
        let (outcome, recognition) = match self.ask(output).await {
            None => ("failed", Recognition::NoDigest),
            Some(told) if hex::encode(told) == answer.hash => ("answer", Recognition::Accepted),
            Some(told) if self.accepted.contains(&question, told) => ("remembered", Recognition::Accepted),
            Some(_) => ("unknown", Recognition::Unknown { accepted: Arc::clone(&self.accepted), question }),
        };
        Counter::Digests.count(outcome);
        recognition
    }

    async fn ask(&self, output: &File) -> Option<Digest> {
        let descriptors = vec![Read(output), Message(LINE_BYTES_MAX), Discard];
        let command = Command::new(vec![PROGRAM.to_owned()], descriptors, LIMITS.into());
        let told = match self.sandbox.run(&[Command { may_use_signals: false, ..command }]).await {
            Ok(mut outcomes) => {
                let outcome = outcomes.pop()?;
                match outcome.end {
                    End::Exited(0) => digest_in(&outcome.messages.concat()).ok_or("it printed no digest".to_owned()),
                    end => Err(format!("it {end}")),
                }
            }
            Err(SandboxError::NotStarted(why)) => Err(why),
            // The fetch meets a fault of the sandbox too, and reports it.
            Err(_) => return None,
        };
        let failed_before = self.failed_at.replace(told.is_err().then(Instant::now));
        if let (Err(why), None) = (&told, failed_before) {
            let name = &self.name;
            log::warn!(
                "sandbox {name} must send all large outputs, because {PROGRAM} is missing or fails there: {why}"
            );
        }
        told.ok()
    }
}

impl Recognition {
    /// Takes the fetched output, which the comparison has accepted. Blocks.
    pub fn remember(self, output: &[u8]) {
        if let Recognition::Unknown { accepted, question } = self {
            accepted.add(&question, || Sha256::digest(output).into());
        }
    }
}

fn digest_in(line: &str) -> Option<Digest> {
    hex::decode(line.split_whitespace().next()?).ok()?.try_into().ok()
}
