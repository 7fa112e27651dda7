//! `tokens`: creates, rotates, lists and revokes bearer tokens.

use std::process::ExitCode;

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand, ValueEnum};
use judge_relay_operations::common::command::Nullable;
use judge_relay_operations::common::fields::parse_time;
use judge_relay_operations::operator::tokens::rules::{expiry_problem, name_problem};
use judge_relay_operations::operator::tokens::{self, Authority, NewToken, Role, TokenSettings, WhichToken};
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_store::operator::tokens::{self as store, Token, TokenReport};

use super::operation::{self, CommandOutput, Operation, table, time};
use super::values::with_midnight;

/// Whoever has the database's URL has every right, but names the tenant.
const AUTHORITY: Authority = Authority { any_tenant: false, shared_controls: true, expires_at: None };

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// List the tenant's active tokens and when each was last used.
    List,
    /// Create a token for the tenant. The token is shown only once.
    #[command(visible_alias = "create")]
    Make {
        /// The name to show in lists and in the audit log.
        #[arg(value_parser = name)]
        name: String,
        /// The token's role.
        #[arg(long, value_enum)]
        role: RoleName,
        #[command(flatten)]
        options: Options,
    },
    /// Change when a token expires or whether it can control lanes and actors.
    #[command(mut_group("Options", |group| group.required(true)))]
    Set {
        /// The token's name.
        name: String,
        #[command(flatten)]
        options: Options,
    },
    /// Create a second token with the same name, tenant, role and settings.
    ///
    /// Both tokens are valid until you revoke one of them.
    Rotate {
        /// The token's name.
        name: String,
    },
    /// Revoke a token.
    ///
    /// After a rotation, two tokens have the same name, and you have to choose one with --older or --newer.
    #[command(visible_alias = "delete")]
    Revoke {
        /// The token's name.
        name: String,
        /// Revoke the older of the two tokens, which completes the rotation.
        #[arg(long)]
        older: bool,
        /// Revoke the newer of the two tokens, which undoes the rotation.
        #[arg(long, conflicts_with = "older")]
        newer: bool,
    },
}

#[derive(Args)]
struct Options {
    /// Whether the token can control the lanes and actors that all tenants share. New operator and admin tokens get
    /// this permission by default as long as there's only one tenant.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    shared_controls: Option<bool>,
    /// When the token expires, such as 2030-01-31 or 2030-01-31T12:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = parse_expiry)]
    expires_at: Option<DateTime<Utc>>,
    /// Make the token valid indefinitely. This is the default for a new token.
    #[arg(long, conflicts_with = "expires_at")]
    no_expiry: bool,
}

#[derive(Clone, Copy, ValueEnum)]
enum RoleName {
    /// For your site's backend, which submits programs and reads its submissions.
    Client,
    /// Can read submissions and the state of the service.
    Viewer,
    /// Can do everything a viewer can, and also take action.
    Operator,
    /// Can do everything an operator can, and also manage tokens.
    Admin,
}

impl From<RoleName> for Role {
    fn from(word: RoleName) -> Role {
        match word {
            RoleName::Client => Role::Client,
            RoleName::Viewer => Role::Viewer,
            RoleName::Operator => Role::Operator,
            RoleName::Admin => Role::Admin,
        }
    }
}

fn name(text: &str) -> Result<String, String> {
    name_problem(text).map_or_else(|| Ok(text.to_owned()), |rule| Err(rule.to_owned()))
}

fn parse_expiry(text: &str) -> Result<DateTime<Utc>, &'static str> {
    parse_time(&with_midnight(text)).and_then(|at| expiry_problem(at).map_or(Ok(at), Err))
}

/// Runs the subcommand.
pub(super) fn tokens(Arguments { operation, verb }: &Arguments) -> ExitCode {
    match verb {
        // The first token creates its tenant.
        Verb::Make { .. } => operation.operate_for_any_tenant(async |session| run(session, verb).await),
        _ => operation.operate(async |session| run(session, verb).await),
    }
}

async fn run(session: Session<'_>, verb: &Verb) -> Outcome<CommandOutput> {
    let tenant = session.tenant;
    let missing = |error: OperationError, name| error.if_missing(format!("tenant {tenant} has no live token {name}"));
    Ok(match verb {
        Verb::List => {
            let rows = store::list(session.pool, tenant).await?;
            CommandOutput::of(&rows, token_table(&rows), true)
        }
        Verb::Make { name, role, options } => {
            let Options { shared_controls, expires_at, .. } = *options;
            let new = NewToken { name: name.clone(), tenant: None, role: (*role).into(), shared_controls, expires_at };
            made(&tokens::create(session, AUTHORITY, new.into()).await?)
        }
        Verb::Set { name, options } => {
            let Options { shared_controls, expires_at, no_expiry } = *options;
            let expires_at = Nullable((no_expiry || expires_at.is_some()).then_some(expires_at));
            let input = TokenSettings { shared_controls, expires_at, expected: None }.into();
            let token = tokens::set(session, AUTHORITY, name, input).await.map_err(|error| missing(error, name))?;
            CommandOutput::of(&token, described(&token), true)
        }
        Verb::Rotate { name } => {
            made(&tokens::rotate(session, AUTHORITY, name).await.map_err(|error| missing(error, name))?)
        }
        Verb::Revoke { name, older, newer } => {
            let which = match (older, newer) {
                (true, _) => WhichToken::Older,
                (_, true) => WhichToken::Newer,
                _ => WhichToken::Only,
            };
            tokens::revoke(session, AUTHORITY, name, which).await.map_err(|error| missing(error, name))?;
            let text = format!("revoked; replicas that have cached {name} may accept it for up to ten more seconds");
            CommandOutput::of(&serde_json::json!({ "name": name, "outcome": "revoked" }), text, true)
        }
    })
}

fn made((token, secret): &(Token, String)) -> CommandOutput {
    let mut said = CommandOutput::of(token, format!("{secret}\n\nIt is shown only once: {}", described(token)), true);
    said.json["token"] = secret.as_str().into();
    said
}

fn described(token: &Token) -> String {
    let (right, expiry) = (yes_or_no(token.shared_controls), expiry(token.expires_at));
    format!("role {}, tenant {}.\nShared controls: {right}. Expires: {expiry}.", token.role, token.tenant)
}

fn expiry(at: Option<DateTime<Utc>>) -> String {
    at.map_or_else(|| "never".to_owned(), time)
}

fn yes_or_no(value: bool) -> &'static str {
    if value { "yes" } else { "no" }
}

fn token_table(rows: &[TokenReport]) -> String {
    let row = |row: &TokenReport| {
        let used = row.last_used_at.map_or_else(|| "never".to_owned(), time);
        let mut cells = vec![row.name.clone(), row.role.to_string(), time(row.created_at), used];
        cells.extend([expiry(row.expires_at), yes_or_no(row.shared_controls).to_owned()]);
        cells.push(if row.is_replaced { "has a successor: revoke it with --older" } else { "" }.to_owned());
        cells
    };
    table(
        &["name", "role", "made", "last used", "expires", "shared controls", ""],
        &rows.iter().map(row).collect::<Vec<_>>(),
    )
}
