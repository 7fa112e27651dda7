//! How an output validator or an interactor of an ICPC package is called, and how it rules.

use judge_relay_judging::job::result::Kind;
use judge_relay_judging::problem::CheckerPoints;
use judge_relay_judging::problem::credit::{Reported, Scale};
use judge_relay_judging::problem::scoring::Points;

use super::cases::{ANSWER, CaseRun, INPUT};
use super::checker_failure::FailedJury;
use super::compiler::Executable;
use super::cut;
use super::explanation::readable;
use super::modes::passes::{self, NextPass};
use super::rulings::{self, MESSAGE_BYTES, Ruling};
use crate::job::AdmittedProgram;
use crate::sandbox::{Command, Descriptor, End, File, Outcome};

pub const ACCEPTED: End = End::Exited(42);
pub const REJECTED: End = End::Exited(43);
/// How much of the beginning of a validator's error output is kept.
pub const ERROR_BYTES: usize = 32 << 10;
/// The working folder, which is new for each run.
const FEEDBACK_FOLDER: &str = "./";
/// How much of a file with points [`WRAPPER`] copies.
const NUMBER_BYTES: usize = 400;
/// On descriptor 4, this line separates our notes from the text of the file with that name.
const TEAM_MESSAGE: &str = "teammessage.txt";

/// Precedes [`WRAPPER`] in a problem with one pass.
const ONE_PASS: &str = "after_jury() { :; };";

/// Runs the validator, and copies its message to descriptor 3. Descriptor 4 gets a line for each file with points,
/// and for the input of a further pass, and finally the team message. The function `after_jury` must end in the feedback folder.
///
/// After a rejection, it writes to descriptor 4 if the user's program still runs: no sandbox tells who ended first. The shell keeps
/// both pipes open meanwhile, so the program cannot fail because the validator has left. A program that ends within 0.1 s counts as
/// the first, which gives a wrong answer followed by a crash the same kind each time. `dd` then finds the end of the input without
/// waiting, so a busy host cannot hide it.
const WRAPPER: &str = concat!(
    r#"run_jury() { exec "$@" 3>&- 4>&-; };"#,
    include_str!("hold_output.sh"),
    r#"
after_jury
[ -s judgemessage.txt ] && head -c 1024 judgemessage.txt >&3
for name in score.txt score_multiplier.txt; do
    [ -f $name ] && echo "$name $(head -c 400 $name | tr '\n' ' ')" >&4
done
[ $code = 42 ] && [ -e nextpass.in ] && echo "nextpass.in $(wc -c <nextpass.in)" >&4
if [ $code = 43 ]; then
    timeout 0.1 cat >/dev/null
    [ "$(dd iflag=nonblock count=1 2>/dev/null && echo end)" = end ] || echo running >&4
fi
[ -s teammessage.txt ] && { echo teammessage.txt; head -c 1028 teammessage.txt; } >&4
exit $code"#
);

pub fn command<'a>(
    case: &'a CaseRun<'_>,
    validator: &'a Executable<'_>,
    [from_user, to_user]: [Descriptor<'a>; 2],
    input: &'a File,
    answer: &'a File,
) -> Command<'a> {
    let message = Descriptor::Message(MESSAGE_BYTES);
    let errors = Descriptor::Message(ERROR_BYTES);
    let notes = Descriptor::Message(2 * MESSAGE_BYTES);
    let mut command = validator.command(vec![from_user, to_user, errors, message, notes], case.conditions.extra_time);
    command.files.extend([(INPUT, input), (ANSWER, answer)]);
    let (folder, before) = if validator.program.has_passes {
        passes::keep_feedback(case, &mut command);
        (passes::FEEDBACK_FOLDER, passes::BEFORE_VALIDATOR)
    } else {
        (FEEDBACK_FOLDER, ONE_PASS)
    };
    command.arguments.extend([INPUT, ANSWER, folder].map(str::to_owned));
    command.arguments.extend(validator.program.arguments.iter().chain(&case.spec.arguments).cloned());
    command.inside_script(&format!("{before}{WRAPPER}"))
}

/// Whether an interactor's ruling comes before a failure of the user's program: it rejected first, or failed itself.
pub fn has_ended_first(interactor: &Outcome, ruling: &Ruling) -> bool {
    match interactor.end {
        _ if next_input(interactor).is_some() => ruling.next_pass.is_none(),
        ACCEPTED => false,
        REJECTED => notes(interactor).any(|note| note == "running"),
        _ => true,
    }
}

/// The size of `nextpass.in`, as a text, if the validator accepted and left that file. As in DOMjudge, the file means
/// nothing after a rejection, because many validators create it before they read the output.
fn next_input(validator: &Outcome) -> Option<&str> {
    notes(validator).find_map(|note| note.strip_prefix("nextpass.in")).map(str::trim)
}

/// The lines of descriptor 4, up to the team message.
fn notes(outcome: &Outcome) -> impl Iterator<Item = &str> {
    outcome.messages.last().map_or("", String::as_str).lines().take_while(|line| *line != TEAM_MESSAGE)
}

fn team_message(outcome: &Outcome) -> String {
    let lines = outcome.messages.last().map_or("", String::as_str).split_inclusive('\n');
    let text: String = lines.skip(notes(outcome).count() + 1).collect();
    readable(text.trim_end().as_bytes(), MESSAGE_BYTES).text
}

/// A file without a number, or one that may have been cut, counts as out of range.
fn reported(note: &str) -> Option<Reported> {
    let (name, text) = note.split_once(' ')?;
    let number = text.trim().parse().ok().filter(|_| text.len() < NUMBER_BYTES).unwrap_or(f64::NAN);
    match name {
        "score.txt" => Some(Reported::IcpcScore(number)),
        "score_multiplier.txt" => Some(Reported::IcpcMultiplier(number)),
        _ => None,
    }
}

pub fn ruling(validator: &AdmittedProgram, outcome: &Outcome, scale: Scale) -> Ruling {
    let ruling = decide(validator, outcome, scale);
    if rulings::is_judge_failure(ruling.kind) {
        ruling
    } else {
        Ruling { team_message: team_message(outcome), ..ruling }
    }
}

fn decide(validator: &AdmittedProgram, outcome: &Outcome, scale: Scale) -> Ruling {
    let text = |number: usize| outcome.messages.get(number).map_or("", |text| cut(text, MESSAGE_BYTES).trim());
    let errors = text(0);
    let message = text(1);
    let either = if message.is_empty() { errors } else { message };
    let has_worth = scale.worth > Points::default() || scale.is_for_grader;
    let numbers: Vec<Reported> = notes(outcome).filter_map(reported).filter(|_| has_worth).collect();
    let failed = |rule| rulings::of_failed_jury(outcome.end, rule);
    if let Some(size) = next_input(outcome) {
        return match size.parse() {
            // Only this shows that a problem which DOMjudge has exported has several passes.
            _ if !validator.has_passes => failed(
                "It wrote nextpass.in, but the problem has only one pass. Add multi-pass to the type in problem.yaml.",
            ),
            Ok(input_bytes) => {
                let validator = Box::new(FailedJury::of(validator, outcome));
                Ruling {
                    next_pass: Some(NextPass { input_bytes, feedback: None, validator }),
                    ..Ruling::new(Kind::Accepted, either)
                }
            }
            Err(_) => failed("Its nextpass.in must be a file."),
        };
    }
    match (outcome.end, &numbers[..]) {
        (ACCEPTED, []) if has_worth && scale.expected == Some(CheckerPoints::IcpcLegacy) => {
            failed("It must write score.txt when it accepts.")
        }
        (ACCEPTED, []) => Ruling::new(Kind::Accepted, either),
        (ACCEPTED, [Reported::IcpcScore(number)])
            if scale.is_for_grader && scale.expected.is_some() && number.is_finite() =>
        {
            let message = format!("the validator gives {number}. {either}");
            Ruling { number: Some(*number), ..Ruling::new(Kind::Accepted, message.trim_end()) }
        }
        (ACCEPTED, _) if scale.is_for_grader => {
            failed("It may write only a number to score.txt, and only with `validation: custom score`.")
        }
        (ACCEPTED, [number]) => rulings::of_number(*number, scale, either),
        (ACCEPTED, _) => failed("It must write only one of score.txt and score_multiplier.txt."),
        (REJECTED, [Reported::IcpcScore(number) | Reported::IcpcMultiplier(number), ..])
            if *number > 0.0 && scale.expected == Some(CheckerPoints::Icpc) =>
        {
            failed("It must give no points when it rejects.")
        }
        (REJECTED, _) => Ruling::new(Kind::WrongAnswer, either),
        _ => failed("It must exit with 42 or 43."),
    }
}
