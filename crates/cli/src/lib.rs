//! The operator commands. See this crate's README.md.

#[macro_use]
pub mod output;

mod actors;
mod archive;
mod audit;
mod backend;
mod bulk;
mod cancel;
mod conditions;
mod confirmation;
mod cutover;
mod data_loss;
mod database;
mod dead_letters;
mod deadline;
mod details;
mod disqualifications;
mod erase;
mod events;
mod exclusions;
mod gradings;
mod import;
mod lanes;
mod languages;
mod migrate;
mod operation;
mod outbox;
mod outdated_server;
mod problems;
mod quarantine;
mod readers;
mod redrive;
mod refusal;
mod rejudge;
mod rejudge_wait;
mod results;
mod run;
mod scores;
mod service;
mod source_file;
mod sources;
mod statistics;
mod status;
mod streams;
mod submissions;
mod submit;
mod submit_folder;
mod tokens;
mod values;
mod waiting;
mod webhooks;

use std::process::ExitCode;

use clap::Subcommand;

use self::output::{fail, print};
pub use self::service::address::is_set as has_service_url;

/// The folder of the package and of the systemd unit.
pub const SYSTEM_FOLDER: &str = "/var/lib/judge-relay";

#[derive(Subcommand)]
pub enum OperatorCommand {
    /// Apply pending database migrations and exit.
    ///
    /// This command needs only DATABASE_URL. If you run it several times concurrently, the runs wait for each other.
    Migrate(migrate::Arguments),
    /// Show what needs your attention, how to fix it, and the submission counts.
    Status(status::Arguments),
    /// List, count, find, show, create and import submissions.
    Submissions(submissions::Arguments),
    /// Show who solved what in a contest, a course or the whole tenant.
    Results(results::Arguments),
    /// List the stored gradings, and get their grades and feedback.
    Gradings(gradings::Arguments),
    /// Export the source code for a problem, contest or course as a zip.
    Sources(sources::Arguments),
    /// Upload, list, show and verify problems.
    Problems(problems::Arguments),
    /// Run a program on your own input or a problem's samples and show its output.
    Run(run::Arguments),
    /// List the languages that are currently available, with their versions.
    Languages(languages::Arguments),
    /// Retry parked submissions.
    ///
    /// Each submission keeps its generation and gets a fresh set of attempts.
    Redrive(redrive::Arguments),
    /// Rejudge a single submission or a batch.
    Rejudge(rejudge::Arguments),
    /// Cancel submissions or their rejudges before they get a verdict.
    Cancel(cancel::Arguments),
    /// Stop counting submissions.
    ///
    /// Excluded submissions are left out of the counters and can't be the first to solve a problem. They keep their
    /// verdicts and history.
    Exclude(exclusions::Arguments),
    /// Start counting excluded submissions again.
    Include(exclusions::Arguments),
    /// Stop counting a user's submissions, including future ones.
    Disqualify(disqualifications::Arguments),
    /// Lift a disqualification.
    ///
    /// Specify the same contest or course as when you disqualified the user. Submissions that you excluded with
    /// `exclude` stay excluded.
    Reinstate(disqualifications::Arguments),
    /// List the disqualified users.
    Disqualifications(disqualifications::ListArguments),
    /// Erase a user's submissions, results, counters and name.
    ///
    /// You can't stop an erasure once it has begun. If you interrupt the command, the service finishes it.
    Erase(erase::Arguments),
    /// Migrate a site from another pipeline: shadow, compare, go live or roll back.
    Cutover(cutover::Arguments),
    /// List, group, show and dismiss dead letters.
    DeadLetters(dead_letters::Arguments),
    /// List, repair or skip outbox rows that can't be published.
    Quarantine(quarantine::Arguments),
    /// Verify the archive of expired history, or turn archiving off.
    Archive(archive::Arguments),
    /// Count and list the rows that are waiting to be published.
    Outbox(outbox::Arguments),
    /// List the event feed's named readers and their lag, or forget a reader.
    Readers(readers::Arguments),
    /// Show the Redis streams with their length, consumers and lag.
    Streams(streams::StreamArguments),
    /// Resend published events to consumers.
    Events(events::Arguments),
    /// List, pause and resume lanes, or change their weight, cap or reserve.
    Lanes(lanes::Arguments),
    /// List or restart the actors in every running process, or inject a failure.
    Actors(actors::Arguments),
    /// List the live and dead replicas.
    Instances(streams::InstanceArguments),
    /// Show what PostgreSQL lost in a failover or restore, or accept an outdated server.
    DataLoss(data_loss::Arguments),
    /// Declare whether a restored or moved database is the original or a copy.
    Database(database::Arguments),
    /// Show the audit log of operator actions.
    Audit(audit::Arguments),
    /// List, create, rotate and revoke bearer tokens.
    Tokens(tokens::Arguments),
    /// Manage webhook endpoints, and inspect or resend their deliveries.
    Webhooks(webhooks::Arguments),
    /// Show throughput, latency and failures for each processing stage.
    Statistics(statistics::Arguments),
}

/// Runs the command.
pub fn execute(command: &OperatorCommand) -> ExitCode {
    match command {
        OperatorCommand::Migrate(arguments) => migrate::migrate(arguments),
        OperatorCommand::Status(arguments) => status::status(arguments),
        OperatorCommand::Submissions(arguments) => submissions::submissions(arguments),
        OperatorCommand::Results(arguments) => results::results(arguments),
        OperatorCommand::Gradings(arguments) => gradings::gradings(arguments),
        OperatorCommand::Sources(arguments) => sources::sources(arguments),
        OperatorCommand::Problems(arguments) => problems::problems(arguments),
        OperatorCommand::Run(arguments) => run::run(arguments),
        OperatorCommand::Languages(arguments) => languages::languages(arguments),
        OperatorCommand::Redrive(arguments) => redrive::redrive(arguments),
        OperatorCommand::Rejudge(arguments) => rejudge::rejudge(arguments),
        OperatorCommand::Cancel(arguments) => cancel::cancel(arguments),
        OperatorCommand::Exclude(arguments) => exclusions::change(arguments, exclusions::ExclusionChange::Exclude),
        OperatorCommand::Include(arguments) => exclusions::change(arguments, exclusions::ExclusionChange::Include),
        OperatorCommand::Disqualify(arguments) => disqualifications::disqualify(arguments),
        OperatorCommand::Reinstate(arguments) => disqualifications::reinstate(arguments),
        OperatorCommand::Disqualifications(arguments) => disqualifications::list(arguments),
        OperatorCommand::Erase(arguments) => erase::erase(arguments),
        OperatorCommand::Cutover(arguments) => cutover::cutover(arguments),
        OperatorCommand::DeadLetters(arguments) => dead_letters::dead_letters(arguments),
        OperatorCommand::Quarantine(arguments) => quarantine::quarantine(arguments),
        OperatorCommand::Archive(arguments) => archive::archive(arguments),
        OperatorCommand::Events(arguments) => events::events(arguments),
        OperatorCommand::Lanes(arguments) => lanes::lanes(arguments),
        OperatorCommand::Actors(arguments) => actors::actors(arguments),
        OperatorCommand::Instances(arguments) => streams::instances(arguments),
        OperatorCommand::DataLoss(arguments) => data_loss::data_loss(arguments),
        OperatorCommand::Database(arguments) => database::database(arguments),
        OperatorCommand::Audit(arguments) => audit::audit(arguments),
        OperatorCommand::Tokens(arguments) => tokens::tokens(arguments),
        OperatorCommand::Webhooks(arguments) => webhooks::webhooks(arguments),
        OperatorCommand::Outbox(arguments) => outbox::outbox(arguments),
        OperatorCommand::Readers(arguments) => readers::readers(arguments),
        OperatorCommand::Streams(arguments) => streams::streams(arguments),
        OperatorCommand::Statistics(arguments) => statistics::statistics(arguments),
    }
}

/// Waits for Ctrl-C or SIGTERM.
pub async fn asked_to_stop() {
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
pub fn without_byte_order_mark(file: &[u8]) -> &[u8] {
    file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file)
}
