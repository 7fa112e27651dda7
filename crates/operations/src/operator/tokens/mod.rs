//! Creating, changing, rotating and revoking bearer tokens. Only their hashes are stored.

pub mod rules;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chrono::{DateTime, Utc};
pub use judge_relay_protocol::token::Role;
use judge_relay_protocol::token::grant::{Excess, Grant};
use judge_relay_protocol::token::hash_of;
use judge_relay_store::StoreError;
use judge_relay_store::audit::{self, Action, Expected};
pub use judge_relay_store::operator::tokens::WhichToken;
use judge_relay_store::operator::tokens::{
    self as store, Manager, Settings, Token, TokenChange, TokenRefusal, TokenRow,
};

use self::rules::{expiry_problem, name_problem, token_tenant_problem};
use crate::common::command::{FieldValue, Input, Nullable, Validation};
use crate::common::fields::Fields;
use crate::{OperationError, Outcome, Session, command};

/// Marks our tokens, so that a leaked one is recognised.
pub const PREFIX: &str = "jr_";

/// The name of the environment's token in the audit; no stored token may have it.
pub const ENVIRONMENT_ADMIN: &str = "environment-admin";

command! {
    /// A new token.
    pub struct NewToken {
        /// The name that's shown in lists and in the audit log. It must be unique among live tokens.
        #[schema(min_length = 1, max_length = 128)]
        pub name: String,
        /// The token's tenant. The default is the caller's tenant.
        #[schema(min_length = 1, max_length = 128)]
        pub tenant: Option<String>,
        /// The token's role.
        pub role: Role,
        /// Whether the token can control the lanes and actors, which all tenants share. If you leave this out, operator
        /// and admin tokens get this permission as long as your own token has it and there's only one tenant.
        pub shared_controls: Option<bool>,
        /// When the token expires. By default, it never does. If your own token expires, you must specify a time that
        /// isn't later than that.
        pub expires_at: Option<DateTime<Utc>>,
    }
}

command! {
    /// A token's settings. Any fields that you leave out of a request stay unchanged.
    pub struct TokenSettings {
        /// Whether the token can control the lanes and actors, which all tenants share.
        pub shared_controls: Option<bool>,
        /// When the token expires, or null if it never does.
        #[schema(value_type = Option<DateTime<Utc>>)]
        pub expires_at: Nullable<DateTime<Utc>>,
        /// The values that you last read for any of the other fields. If one of them has changed since, the request is
        /// rejected with a 409.
        #[schema(value_type = Option<Object>, write_only)]
        pub expected: Option<Expected>,
    }
}

impl FieldValue for Role {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<Role> {
        let rule = || format!("must be one of: {}", Role::ALL.map(Role::as_str).join(", "));
        fields.parsed(name, |word| Role::of(word).ok_or_else(rule))
    }
}

/// Which tokens an operator may manage.
#[derive(Clone, Copy, Debug)]
pub struct Authority {
    /// Also those of other tenants than the session's.
    pub any_tenant: bool,
    /// Also those that have the right `shared_controls`.
    pub shared_controls: bool,
    /// When the operator's own token expires.
    pub expires_at: Option<DateTime<Utc>>,
}

impl Authority {
    fn manager(self, session: Session<'_>) -> Manager<'_> {
        let tenant = (!self.any_tenant).then_some(session.tenant);
        Manager { name: session.by, tenant, shared_controls: self.shared_controls, expires_at: self.expires_at }
    }
}

fn validate(new: NewToken, own_tenant: &str, validation: &mut Validation) -> NewToken {
    validation.check("$.name", name_problem(&new.name));
    validation.check("$.tenant", token_tenant_problem(new.tenant.as_deref().unwrap_or(own_tenant)));
    if new.shared_controls == Some(true) && !new.role.operates() && !validation.is_reported("$.role") {
        validation.report("$.shared_controls", "needs the role operator or admin");
    }
    validation.check("$.expires_at", new.expires_at.and_then(expiry_problem));
    new
}

/// Creates a token, and returns it with its secret. The first token of a tenant creates the tenant.
pub async fn create(session: Session<'_>, authority: Authority, input: Input<NewToken>) -> Outcome<(Token, String)> {
    let NewToken { name, tenant, role, shared_controls, expires_at } =
        input.validated(|new, validation| validate(new, session.tenant, validation))?;
    let tenant = tenant.unwrap_or_else(|| session.tenant.to_owned());
    let (row, secret) = (TokenRow { name, tenant, role }, fresh_token());
    let grant = Grant::Create(&row.tenant, Settings { shared_controls, expires_at: Some(expires_at) });
    let (error, reason) = match authority.manager(session).decide(grant) {
        Err(excess) => (refused(TokenRefusal::Exceeds(excess)), excess.to_string()),
        Ok(settings) => {
            match session.store(store::create(session.pool, session.by, &row, settings, &hash_of(&secret))).await {
                // The only constraint that valid values can break.
                Err(OperationError::Store(StoreError::Refused(_))) => {
                    (OperationError::TokenNameTaken(row.name.clone()), "a live token already has this name".to_owned())
                }
                created => return Ok((created?, secret)),
            }
        }
    };
    let tenant = if authority.any_tenant { row.tenant.as_str() } else { session.tenant };
    let details = serde_json::json!({ "tenant": tenant, "role": role.as_str() });
    let action = Action { actor: session.by, action: store::CREATE, target: &row.name, outcome: &reason, details };
    session.store(audit::record_rejection(session.pool, &action)).await?;
    Err(error)
}

/// Changes the settings of the live tokens of a name.
pub async fn set(
    session: Session<'_>,
    authority: Authority,
    name: &str,
    input: Input<TokenSettings>,
) -> Outcome<Token> {
    let (settings, expected) = input.validated(|command, validation| {
        let TokenSettings { shared_controls, expires_at: Nullable(expires_at), expected } = command;
        validation.check("$.expires_at", expires_at.flatten().and_then(expiry_problem));
        if shared_controls.is_none() && expires_at.is_none() {
            validation.report("$", "must have at least one of shared_controls, expires_at");
        }
        let expected = expected.unwrap_or_default();
        validation.expected(&expected, &["shared_controls", "expires_at"]);
        (Settings { shared_controls, expires_at }, expected)
    })?;
    change(session, authority, name, TokenChange::Set(settings, &expected)).await
}

/// Creates a successor with the same name and settings, and returns it with its secret.
pub async fn rotate(session: Session<'_>, authority: Authority, name: &str) -> Outcome<(Token, String)> {
    let secret = fresh_token();
    Ok((change(session, authority, name, TokenChange::Rotate(&hash_of(&secret))).await?, secret))
}

/// Revokes one of the live tokens of a name.
pub async fn revoke(session: Session<'_>, authority: Authority, name: &str, which: WhichToken) -> Outcome<Token> {
    change(session, authority, name, TokenChange::Revoke(which)).await
}

async fn change(session: Session<'_>, authority: Authority, name: &str, change: TokenChange<'_>) -> Outcome<Token> {
    session.store(store::change(session.pool, authority.manager(session), name, change)).await?.map_err(refused)
}

fn refused(refusal: TokenRefusal) -> OperationError {
    match refusal {
        TokenRefusal::Missing => OperationError::NotFound("token"),
        TokenRefusal::Exceeds(Excess::OtherTenant) => {
            OperationError::Forbidden("admin of that tenant, or the administrator's token of the environment")
        }
        TokenRefusal::Exceeds(Excess::SharedControls) => OperationError::NeedsSharedControls,
        TokenRefusal::Exceeds(Excess::Outlives(own_expiry)) => OperationError::OutlivesCaller(own_expiry),
        TokenRefusal::Conflict(why) => OperationError::NotNow(why.to_owned()),
        TokenRefusal::Changed(changed) => OperationError::NotNow(changed.to_string()),
    }
}

/// Generates a token of 256 random bits. It cannot be guessed, so a single SHA-256 is enough for storing it.
pub fn fresh_token() -> String {
    format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>()))
}

#[cfg(test)]
mod tests {
    use serde_json::value::RawValue;

    use super::*;
    use crate::common::command::Command;

    #[test]
    fn tokens_are_long_recognisable_and_never_the_same() {
        let (one, other) = (fresh_token(), fresh_token());
        assert_ne!(one, other);
        assert_eq!((one.len(), other.len()), (46, 46));
        assert!(
            one.starts_with("jr_")
                && one.bytes().skip(3).all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        );
    }

    #[test]
    fn every_problem_of_a_token_is_listed() {
        let text = r#"{"name":"","tenant":"","role":"king","shared_controls":true,"more":1}"#;
        let raw: Box<RawValue> = serde_json::from_str(text).expect("JSON");
        let validated = NewToken::read(&raw).validated(|new, validation| validate(new, "own", validation));
        let problems = validated.expect_err("refused");
        let paths: Vec<String> = problems.into_iter().map(|problem| problem.path).collect();
        assert_eq!(paths, ["$.more", "$.name", "$.tenant", "$.role"]);
    }
}
