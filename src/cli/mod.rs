//! The command line: one verb, one file. `--help` of each teaches it; nothing here knows how the work is done.

#[macro_use]
mod output;

mod actors;
mod audit;
mod bench;
mod cancel;
mod conditions;
mod data_loss;
mod dead_letters;
mod demo;
mod drill;
mod events;
mod exclusions;
mod fake_controller;
mod known_server;
mod lanes;
mod migrate;
mod operation;
mod outbox;
mod quarantine;
mod redrive;
mod rejudge;
mod serve;
mod statistics;
mod status;
mod streams;
mod submissions;
mod tokens;

use std::process::ExitCode;

use clap::{CommandFactory, Parser, Subcommand};

/// Delivers the submissions of an online judge to heng-controller and applies each verdict exactly once.
#[derive(Parser)]
#[command(name = "judge-relay", version, about, after_help = "Try it without any configuration: judge-relay demo")]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run the service. Configured by environment variables only; see `serve --help` for all of them.
    #[command(after_long_help = serve::variables_help())]
    Serve,
    /// Apply pending database migrations and exit. Needs DATABASE_URL only; several at once wait for each other.
    Migrate(migrate::Arguments),
    /// See whether anything needs a person, what to do about it, and where all submissions are.
    Status(status::Arguments),
    /// See submissions: lists, counts, what is at hand, and where one is and what happened to it.
    Submissions(submissions::Arguments),
    /// Send parked submissions again: same generation, fresh budget.
    Redrive(redrive::Arguments),
    /// Have submissions judged anew, one by one or many by one command.
    Rejudge(rejudge::Arguments),
    /// Withdraw submissions, or rejudges of them, before their verdict.
    Cancel(cancel::Arguments),
    /// Take judged submissions out of the counters and of first to solve. Their verdicts and history stay.
    Exclude(exclusions::Arguments),
    /// Count excluded submissions again.
    Include(exclusions::Arguments),
    /// See what waits for a person, by cause or one by one, and dismiss what nothing waits for.
    DeadLetters(dead_letters::Arguments),
    /// See outbox rows that can never be published as they are and what they block; repair or skip them.
    Quarantine(quarantine::Arguments),
    /// See what waits to be published, how much and which rows.
    Outbox(outbox::Arguments),
    /// See the Redis streams: length, who reads them, who is behind.
    Streams(streams::StreamArguments),
    /// Send published events to consumers again.
    Events(events::Arguments),
    /// See lanes, pause and resume them, change their weight, cap or reserve.
    Lanes(lanes::Arguments),
    /// See the actors of every running process, restart them, or make them fail to rehearse it.
    Actors(actors::Arguments),
    /// See the processes of the service, living and dead.
    Instances(streams::InstanceArguments),
    /// See what PostgreSQL has lost in a failover or restore, or accept an outdated server.
    DataLoss(data_loss::Arguments),
    /// See who did what by hand.
    Audit(audit::Arguments),
    /// See, make, replace and revoke bearer tokens.
    Tokens(tokens::Arguments),
    /// See how many submissions passed each stage of their journey, how fast, and what failed there.
    Statistics(statistics::Arguments),
    /// Print the OpenAPI document of the HTTP API.
    Openapi,
    /// Show it all at work on this machine, without any configuration.
    #[command(after_long_help = demo::HELP)]
    Demo(demo::DemoOptions),
    /// Rehearse failures on this machine, without any configuration.
    #[command(subcommand, after_long_help = drill::HELP)]
    Drill(drill::DrillCommand),
    /// Run a heng-controller that only plays judging, to try a service against.
    #[command(after_long_help = fake_controller::HELP)]
    FakeController(fake_controller::FakeControllerOptions),
    /// Measure this version on this machine, with stores and a controller of its own, beside floors of the same run.
    #[command(after_long_help = bench::HELP)]
    Bench(bench::Arguments),
}

/// Every command with its options; the manual is checked against it.
pub fn definition() -> clap::Command {
    Cli::command()
}

/// Runs the command that the command line names.
pub fn run() -> ExitCode {
    let code = execute(Cli::parse().command);
    output::failure().map_or(code, |error| fail(&format!("standard output cannot be written: {error}")))
}

fn execute(command: Command) -> ExitCode {
    match command {
        Command::Serve => serve::serve(),
        Command::Migrate(arguments) => migrate::migrate(&arguments),
        Command::Status(arguments) => status::status(&arguments),
        Command::Submissions(arguments) => submissions::submissions(&arguments),
        Command::Redrive(arguments) => redrive::redrive(&arguments),
        Command::Rejudge(arguments) => rejudge::rejudge(&arguments),
        Command::Cancel(arguments) => cancel::cancel(&arguments),
        Command::Exclude(arguments) => exclusions::change(&arguments, exclusions::Change::Exclude),
        Command::Include(arguments) => exclusions::change(&arguments, exclusions::Change::Include),
        Command::DeadLetters(arguments) => dead_letters::dead_letters(&arguments),
        Command::Quarantine(arguments) => quarantine::quarantine(&arguments),
        Command::Events(arguments) => events::events(&arguments),
        Command::Lanes(arguments) => lanes::lanes(&arguments),
        Command::Actors(arguments) => actors::actors(&arguments),
        Command::Instances(arguments) => streams::instances(&arguments),
        Command::DataLoss(arguments) => data_loss::data_loss(&arguments),
        Command::Audit(arguments) => audit::audit(&arguments),
        Command::Tokens(arguments) => tokens::tokens(&arguments),
        Command::Outbox(arguments) => outbox::outbox(&arguments),
        Command::Streams(arguments) => streams::streams(&arguments),
        Command::Statistics(arguments) => statistics::statistics(&arguments),
        Command::Openapi => print(&crate::http::document()),
        Command::Demo(options) => demo::demo(&options),
        Command::Drill(command) => drill::drill(command),
        Command::FakeController(options) => fake_controller::fake_controller(options),
        Command::Bench(arguments) => bench::bench(&arguments),
    }
}

/// Ctrl-C, or an orderly kill.
async fn asked_to_stop() {
    use tokio::signal::unix::{SignalKind, signal};
    let (Ok(mut interrupt), Ok(mut terminate)) = (signal(SignalKind::interrupt()), signal(SignalKind::terminate()))
    else {
        return std::future::pending().await;
    };
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
}

/// Editors and shells on Windows write one at the start of a UTF-8 file.
fn without_byte_order_mark(file: &[u8]) -> &[u8] {
    file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file)
}

/// Prints a document as JSON.
fn print(document: &impl serde::Serialize) -> ExitCode {
    match serde_json::to_string_pretty(document) {
        Ok(text) => {
            out!("{text}");
            ExitCode::SUCCESS
        }
        Err(error) => fail(&format!("the document cannot be printed: {error}")),
    }
}

/// Says on standard error why the command failed.
fn fail(why: &str) -> ExitCode {
    err!("judge-relay: {}", crate::visible::lines(why));
    ExitCode::FAILURE
}
