//! `lanes`: lists, pauses and resumes lanes, and sets their weight, cap and reserve.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use judge_relay_operations::common::command::Nullable;
use judge_relay_operations::delivery::lanes::SetLane;
use judge_relay_store::delivery::lanes::{self as store, LaneReport};

use super::operation::{self, CommandOutput, Operation, table};

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = operation::HELP_ANYWHERE)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// List the lanes with their settings, their backlog and their jobs at the judge.
    List,
    /// Stop sending jobs from lanes until you resume them.
    ///
    /// Jobs that are already at the judge keep running.
    Pause {
        /// The lanes to pause.
        #[arg(required = true)]
        names: Vec<String>,
    },
    /// Resume paused lanes.
    Resume {
        /// The lanes to resume.
        #[arg(required = true)]
        names: Vec<String>,
    },
    /// Change a lane's weight, cap or reserve.
    Set(Setting),
}

#[derive(Args)]
#[group(required = true, multiple = true)]
struct Numbers {
    /// The lane's share of the jobs sent to the judge when several lanes have a backlog.
    #[arg(long, value_parser = clap::value_parser!(i32).range(1..=i64::from(store::WEIGHT_MAX)))]
    weight: Option<i32>,
    /// The maximum number of jobs that this lane can have at the judge. With `none`, only the global cap applies.
    #[arg(long, value_name = "NUMBER|none", value_parser = cap)]
    in_flight_cap: Option<Cap>,
    /// How much of the global cap to reserve for this lane.
    #[arg(long, value_parser = clap::value_parser!(i32).range(0..))]
    reserve: Option<i32>,
}

#[derive(Args)]
struct Setting {
    /// The lane to change.
    name: String,
    #[command(flatten)]
    numbers: Numbers,
}

#[derive(Clone, Copy)]
pub(super) struct Cap(pub(super) Option<i32>);

pub(super) fn cap(text: &str) -> Result<Cap, String> {
    match text.parse() {
        Ok(number) if number > 0 => Ok(Cap(Some(number))),
        _ if text == "none" => Ok(Cap(None)),
        _ => Err("must be a whole number above 0, or none".to_owned()),
    }
}

/// Runs the subcommand and shows the lanes.
pub(super) fn lanes(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate_anywhere(async |backend| {
        Ok(show(&match &arguments.verb {
            Verb::List => backend.lanes().await?,
            Verb::Pause { names } => backend.set_lanes_paused(names, true).await?,
            Verb::Resume { names } => backend.set_lanes_paused(names, false).await?,
            Verb::Set(Setting { name, numbers }) => {
                let Numbers { weight, in_flight_cap, reserve } = *numbers;
                let in_flight_cap = Nullable(in_flight_cap.map(|Cap(cap)| cap));
                backend.set_lane(name, SetLane { weight, in_flight_cap, reserve, expected: None }).await?
            }
        }))
    })
}

fn show(rows: &[LaneReport]) -> CommandOutput {
    let row = |lane: &LaneReport| {
        let cap = lane.in_flight_cap.map_or_else(|| "none".to_owned(), |cap| cap.to_string());
        let paused = if lane.paused { "paused" } else { "" };
        let numbers = [lane.reserve.to_string(), lane.waiting.to_string(), lane.in_flight.to_string()];
        let mut cells = vec![lane.name.clone(), lane.weight.to_string(), cap];
        cells.extend(numbers);
        cells.push(paused.to_owned());
        cells
    };
    let head = ["lane", "weight", "cap", "reserve", "waiting", "at the judge", "paused"];
    let text = table(&head, &rows.iter().map(row).collect::<Vec<_>>());
    CommandOutput::of(&rows, text, true)
}
