//! `tokens`: creates, rotates, lists and revokes bearer tokens.

use std::process::ExitCode;

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand, ValueEnum};
use judge_relay_operations::tokens::rules::{name_problem, parse_expiry, token_tenant_problem};
use judge_relay_operations::tokens::{Role, fresh_token};
use judge_relay_protocol::token::hash_of;
use judge_relay_store::tokens::{Change, Manager, Refusal, Settings, Token, TokenReport, TokenRow};
use judge_relay_store::{Pool, StoreError, StoreResult, tokens as store};

use super::operation::{self, CommandOutput, Operation, actor, refused, table, time};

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
    /// List the tenant's live tokens, and when each was last used.
    List,
    /// Create a token for the tenant. It is shown only once.
    Make {
        /// The name shown in lists and in the audit log.
        #[arg(value_parser = name)]
        name: String,
        /// The token's role.
        #[arg(long, value_enum)]
        role: RoleName,
        #[command(flatten)]
        options: Options,
    },
    /// Change a token's expiry date, or its right to control lanes and actors.
    #[command(mut_group("Options", |group| group.required(true)))]
    Set {
        /// The token's name.
        name: String,
        #[command(flatten)]
        options: Options,
    },
    /// Create a second token of the same name, tenant, role and settings. Both are valid until the older one is revoked.
    Rotate {
        /// The token's name.
        name: String,
    },
    /// Revoke every live token of a name.
    Revoke {
        /// The token's name.
        name: String,
        /// Only the older of two.
        #[arg(long)]
        older: bool,
    },
}

#[derive(Args)]
struct Options {
    /// May it control the lanes and actors that all tenants share? New operator and admin tokens may while only one tenant exists.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true")]
    shared_controls: Option<bool>,
    /// When it expires: 2030-01-31T12:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = parse_expiry)]
    expires_at: Option<DateTime<Utc>>,
    /// It never expires. This is the default for a new token.
    #[arg(long, conflicts_with = "expires_at")]
    no_expiry: bool,
}

impl Options {
    fn settings(&self) -> Settings {
        let expires_at = (self.no_expiry || self.expires_at.is_some()).then_some(self.expires_at);
        Settings { shared_controls: self.shared_controls, expires_at }
    }
}

#[derive(Clone, Copy, ValueEnum)]
enum RoleName {
    /// The judge's back end: submits, and reads its submissions.
    Client,
    /// Reads submissions and the service's state.
    Viewer,
    /// A viewer who may also act.
    Operator,
    /// An operator who may also manage tokens.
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

/// Runs the subcommand.
pub(super) fn tokens(arguments: &Arguments) -> ExitCode {
    let tenant = &*arguments.operation.tenant;
    let work = async |pool: &Pool| match &arguments.verb {
        Verb::List => {
            let rows = store::list(pool, tenant).await?;
            let text = token_table(&rows);
            Ok(CommandOutput::of(&rows, text, true))
        }
        Verb::Make { name, role, options } => make(pool, tenant, name, (*role).into(), options.settings()).await,
        Verb::Set { name, options } => {
            let said = |token: &Token| CommandOutput::of(token, described(token), true);
            change(pool, tenant, name, Change::Set(options.settings()), said).await
        }
        Verb::Rotate { name } => {
            let secret = fresh_token();
            change(pool, tenant, name, Change::Rotate(&hash_of(&secret)), |token| made(token, &secret)).await
        }
        Verb::Revoke { name, older } => {
            let text = format!("revoked; replicas that have cached {name} may accept it for up to ten more seconds");
            let said = CommandOutput::of(&serde_json::json!({ "name": name, "outcome": "revoked" }), text, true);
            change(pool, tenant, name, if *older { Change::RevokeOlder } else { Change::Revoke }, |_| said).await
        }
    };
    // The first token creates its tenant.
    match arguments.verb {
        Verb::Make { .. } => arguments.operation.run_for_any_tenant(work),
        _ => arguments.operation.run(work),
    }
}

async fn make(pool: &Pool, tenant: &str, name: &str, role: Role, settings: Settings) -> StoreResult<CommandOutput> {
    if let Some(rule) = token_tenant_problem(tenant) {
        return Ok(refused(format!("--tenant {rule}")));
    }
    if settings.shared_controls == Some(true) && !role.operates() {
        return Ok(refused("--shared-controls needs the role operator or admin".to_owned()));
    }
    let secret = fresh_token();
    let row = TokenRow { name: name.to_owned(), tenant: tenant.to_owned(), role };
    match store::create(pool, &actor(), &row, settings, &hash_of(&secret)).await {
        Ok(token) => Ok(made(&token, &secret)),
        Err(StoreError::Refused(_)) => Ok(refused(format!("a live token is called {name}; rotate or revoke it"))),
        Err(error) => Err(error),
    }
}

async fn change(
    pool: &Pool,
    tenant: &str,
    name: &str,
    change: Change<'_>,
    said: impl FnOnce(&Token) -> CommandOutput,
) -> StoreResult<CommandOutput> {
    let by = Manager { name: &actor(), tenant: Some(tenant), shared_controls: true };
    Ok(match store::change(pool, by, name, change).await? {
        Ok(token) => said(&token),
        Err(Refusal::Missing) => refused(format!("tenant {tenant} has no live token {name}")),
        Err(refusal) => refused(refusal.to_string()),
    })
}

fn made(token: &Token, secret: &str) -> CommandOutput {
    let mut said = CommandOutput::of(token, format!("{secret}\n\nIt is shown only once: {}", described(token)), true);
    said.json["token"] = secret.into();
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
