//! Collects what a person needs to understand the result of a case.

use judge_relay_judging::job::Explain;
use judge_relay_judging::job::result::{EXCERPT_BYTES, Excerpt, Explanation, GAP, RUN_EXCERPT_BYTES};

use super::cases::{CaseOutcome, CaseRun};
use super::cut;
use super::modes::alone;
use crate::job::CaseMode;
use crate::sandbox::{Command, End, ErrorOutput, SandboxError};

/// Beyond an excerpt, this many bytes are read. They complete its last character, and show that the file goes on.
pub const LOOKAHEAD: usize = 4;
/// Linux's signals from 1 on, without the prefix `SIG`.
const SIGNALS: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP \
                       TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";

impl CaseRun<'_> {
    pub async fn explain(&self, index: usize, outcome: &CaseOutcome) -> Result<Explanation, SandboxError> {
        let output_bytes = if self.job.spec.explain == Explain::Every { RUN_EXCERPT_BYTES } else { EXCERPT_BYTES };
        let mut explanation = Explanation {
            case: index + 1,
            public: self.job.spec.cases[index].is_public,
            input: readable(&self.input.beginning(EXCERPT_BYTES + LOOKAHEAD)?, EXCERPT_BYTES),
            expected: self.expected()?,
            error_output: both_ends(&outcome.run.error_output, output_bytes),
            difference: outcome.ruling.difference.clone(),
            ..Explanation::default()
        };
        if let Some(output) = &outcome.output {
            let beginning = self.runner.sandbox.get(output, (output_bytes + LOOKAHEAD) as u64).await?;
            explanation.output = Some(readable(&beginning.bytes, output_bytes));
        }
        if let Some(output) = explanation.output.as_mut().filter(|output| !output.truncated)
            && self.has_lost_output(outcome)
            && let Some(whole) = self.unbuffered_output().await
            // A program that prints something else each time keeps the output of the run that was judged.
            && whole.text.starts_with(&output.text)
        {
            *output = whole;
        }
        match outcome.run.end {
            End::Exited(code) => explanation.exit_code = Some(code),
            End::Signalled(number) => explanation.signal = Some(signal_name(number)),
            _ => {}
        }
        Ok(self.as_shown(index, explanation))
    }

    /// Puts in the texts that the job has in place of the case's files.
    fn as_shown(&self, index: usize, mut explanation: Explanation) -> Explanation {
        let spec = &self.job.spec;
        let case = &spec.cases[index];
        let shown = |name: &str| spec.shown_text(name).map(|text| readable(text.as_bytes(), EXCERPT_BYTES));
        let answer = case.answer.as_deref().and_then(shown);
        if let Some(input) = shown(&case.input) {
            // The file that an interactor writes can quote its input.
            explanation.output = None;
            explanation.difference = None;
            explanation.input = Excerpt { truncated: true, ..input };
            explanation.expected = answer.filter(|answer| !answer.text.is_empty());
        } else if answer.is_some() {
            explanation.expected = answer;
        }
        explanation
    }

    /// The beginning of the case's answer, if it has one.
    pub fn expected(&self) -> Result<Option<Excerpt>, SandboxError> {
        let Some(answer) = &self.answer else { return Ok(None) };
        Ok(Some(readable(&answer.beginning(EXCERPT_BYTES + LOOKAHEAD)?, EXCERPT_BYTES)))
    }

    /// Whether this is a user's run that a limit has ended, with output that may still have been in its buffer.
    fn has_lost_output(&self, outcome: &CaseOutcome) -> bool {
        let can_be_repeated = match self.job.mode {
            CaseMode::Alone => true,
            CaseMode::Dialogue(_) | CaseMode::Managed { .. } | CaseMode::Passes { .. } => false,
        };
        self.job.spec.explain == Explain::Every
            // An endless loop must not take twice the time in each of ten cases.
            && !self.context.has_occurred(outcome.ruling.kind)
            && can_be_repeated
            && !self.user.program.recipe.unbuffered.is_empty()
            && matches!(outcome.run.end, End::CpuLimit | End::WallLimit | End::MemoryLimit)
    }

    /// Runs the program again without its buffer. The judged run keeps that, so it is as fast as a submission.
    async fn unbuffered_output(&self) -> Option<Excerpt> {
        let input = self.runner.upload(&self.input).await.ok()?;
        let command = alone::command(self, &input);
        let environment = [command.environment, &self.user.program.recipe.unbuffered].concat();
        let [run] = self.runner.run([Command { environment: &environment, ..command }]).await.ok()?;
        let output = run.kept_file.or(run.output)?;
        let beginning = self.runner.sandbox.get(&output, (RUN_EXCERPT_BYTES + LOOKAHEAD) as u64).await.ok()?;
        Some(readable(&beginning.bytes, RUN_EXCERPT_BYTES))
    }
}

/// Java names an exception before its frames, and Python after them.
fn both_ends(ErrorOutput { text, lacks_end }: &ErrorOutput, bytes_max: usize) -> Excerpt {
    let end = end_of(text, bytes_max);
    if !end.truncated {
        return end;
    }
    let beginning = readable(text.as_bytes(), bytes_max / 2).text;
    let beginning = format!("{}\n{GAP}", beginning.strip_suffix('\n').unwrap_or(&beginning));
    let end = if *lacks_end { String::new() } else { end_of(&end.text, bytes_max - beginning.len()).text };
    Excerpt { text: beginning + &end, truncated: true }
}

pub fn end_of(text: &str, bytes_max: usize) -> Excerpt {
    let text = text.replace('\0', "\u{fffd}");
    let start = text.ceil_char_boundary(text.len().saturating_sub(bytes_max));
    Excerpt { text: text[start..].to_owned(), truncated: start > 0 }
}

/// The beginning of any bytes, as a text of at most `bytes_max` that PostgreSQL can store.
pub fn readable(bytes: &[u8], bytes_max: usize) -> Excerpt {
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(bytes_max + LOOKAHEAD)]).replace('\0', "\u{fffd}");
    Excerpt { text: cut(&text, bytes_max).to_owned(), truncated: text.len() > bytes_max }
}

fn signal_name(number: i32) -> String {
    match (1..).zip(SIGNALS.split_whitespace()).find(|(known, _)| *known == number) {
        Some((_, name)) => format!("SIG{name}"),
        None => format!("signal {number}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn excerpt(text: &str, lacks_end: bool) -> Excerpt {
        both_ends(&ErrorOutput { text: text.to_owned(), lacks_end }, EXCERPT_BYTES)
    }

    #[test]
    fn an_end_that_was_lost_is_not_made_up() {
        let text = excerpt(&format!("first{}", "x".repeat(EXCERPT_BYTES)), true).text;
        assert!(text.starts_with("first") && text.ends_with(GAP), "{text}");
    }

    #[test]
    fn a_long_error_output_loses_its_middle() {
        let whole = "x".repeat(EXCERPT_BYTES);
        assert_eq!(excerpt(&whole, false), Excerpt { text: whole, truncated: false });
        for filler in ["x", "好", "\0", "frame\n"] {
            let long = format!("first{}last", filler.repeat(EXCERPT_BYTES));
            let Excerpt { text, truncated } = excerpt(&long, false);
            assert!(
                text.starts_with("first") && text.contains(&format!("\n{GAP}")) && text.ends_with("last"),
                "{text}"
            );
            assert!(truncated && text.len() <= EXCERPT_BYTES);
        }
    }
}
