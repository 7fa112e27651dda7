//! Gets the end of a long error output. go-judge keeps only the beginning, so the run is repeated with a filter.

use super::GoJudge;
use crate::sandbox::{Command, Descriptor, End, LOG_PART_BYTES, Outcome, Pipes, SandboxError};

/// With this exit code, testlib gives the points at the end of its log.
const POINTS_IN_LOG: End = End::Exited(7);

impl GoJudge {
    pub(super) async fn run_with_error_ends(&self, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        let mut outcomes = self.run_with_signals(commands).await?;
        // A log decides together with the exit code, so both must come from the same run.
        if let Some(filtered) = with_filters(commands, &outcomes, log_filter) {
            let is_dialogue = commands.len() > 1;
            let repeated = self.run_with_signals(&filtered).await?;
            for ((command, outcome), again) in commands.iter().zip(&mut outcomes).zip(repeated) {
                // A failure in the first dialogue stands.
                if !is_dialogue || again.end == outcome.end || !has_failed(command.descriptors[2], outcome.end) {
                    *outcome = again;
                }
            }
        }
        // A program that has crashed gets no second chance. This run only finds the cause. With direct pipes, the
        // crash does not count.
        if commands.iter().all(|command| command.pipes == Pipes::Drained)
            && let Some(filtered) = with_filters(commands, &outcomes, crash_filter)
        {
            for (outcome, again) in outcomes.iter_mut().zip(self.run_with_signals(&filtered).await?) {
                outcome.error_output = again.error_output;
            }
        }
        Ok(outcomes)
    }
}

fn has_failed(errors: Descriptor<'_>, end: End) -> bool {
    !matches!((errors, end), (_, End::Exited(0)) | (Descriptor::Log, POINTS_IN_LOG))
}

fn log_filter(errors: Descriptor<'_>, end: End) -> Option<String> {
    match (errors, end) {
        (Descriptor::Log, End::Exited(_)) => Some(both_ends(LOG_PART_BYTES)),
        _ => None,
    }
}

fn crash_filter(errors: Descriptor<'_>, end: End) -> Option<String> {
    match errors {
        Descriptor::ErrorOutput(bytes) if end.is_crash() => Some(both_ends(bytes / 2)),
        _ => None,
    }
}

fn both_ends(bytes_each: usize) -> String {
    format!("head -c {bytes_each}; tail -c {bytes_each}")
}

/// The commands for the repeated run, or `None` if no command needs a filter.
fn with_filters<'a>(
    commands: &[Command<'a>],
    outcomes: &[Outcome],
    filter_for: fn(Descriptor<'_>, End) -> Option<String>,
) -> Option<Vec<Command<'a>>> {
    let mut filtered = None;
    for (index, (command, outcome)) in commands.iter().zip(outcomes).enumerate() {
        if outcome.error_output.lacks_end
            && let Some(filter) = filter_for(command.descriptors[2], outcome.end)
        {
            let all = filtered.get_or_insert_with(|| commands.to_vec());
            all[index] = command.clone().inside_script(&script(&filter));
        }
    }
    filtered
}

/// Sends the command's error output through the filter. Its output passes by on descriptor 5, and its exit code on 6.
/// The code is missing only if the shell was killed.
fn script(filter: &str) -> String {
    format!(
        r#"run() {{ (exec "$@" 2>&1 >&5 5>&- 6>&-); echo $? >&6; }}
filter() {{ {filter}; }}
exec 5>&1
code=$(exec 6>&1; run "$@" 2>/dev/null | filter >&2)
exit "${{code:-137}}""#
    )
}
