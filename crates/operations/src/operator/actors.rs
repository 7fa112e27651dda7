//! Restarting actors and injecting failures. The commands are rows, which the Steward of each process executes.

use clap::ValueEnum;
use judge_relay_store::delivery::instances::actors::{
    self as store, ActorAction, CommandRequest, IssueOutcome, IssuedCommand,
};
use serde::Serialize;
use utoipa::ToSchema;

use crate::common::command::{FieldValue, Input};
use crate::common::fields::Fields;
use crate::{OperationError, Outcome, Session, command};

command! {
    /// The processes to restart the actor in. The body is optional.
    #[schema(as = RestartBody)]
    pub struct RestartActor {
        /// The ID or host name of the process to target. In Kubernetes, the host name is the pod's name. By default,
        /// all live processes are targeted.
        pub instance: Option<String>,
    }
}

command! {
    /// The failure to inject.
    #[schema(as = CrashBody)]
    pub struct CrashActor {
        /// `panic`, `stop` or `hang`.
        #[schema(value_type = String, example = "panic")]
        pub how: InjectedFailure,
        /// The ID or host name of the process to target. In Kubernetes, the host name is the pod's name. By default,
        /// all live processes are targeted.
        pub instance: Option<String>,
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum InjectedFailure {
    /// The actor panics.
    #[default]
    Panic,
    /// The actor stops itself.
    Stop,
    /// The actor hangs until this is detected, after JUDGE_RELAY_HANG_AFTER_MS.
    Hang,
}

impl FieldValue for InjectedFailure {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<Self> {
        fields.parsed(name, |word| Self::from_str(word, false).map_err(|_| "must be one of: panic, stop, hang"))
    }
}

/// The commands that were issued.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = OrderAnswer)]
pub struct IssuedCommands {
    /// The actor.
    pub actor: String,
    /// The requested action.
    pub what: ActorAction,
    /// One command for each target process. Each command is executed within about a second.
    pub orders: Vec<IssuedCommand>,
}

/// Restarts an actor gracefully.
pub async fn restart(session: Session<'_>, actor: &str, input: Input<RestartActor>) -> Outcome<IssuedCommands> {
    issue(session, actor, input.validated(|command, _| command.instance)?, ActorAction::Restart).await
}

/// Makes an actor fail, in processes that allow drills.
pub async fn crash(session: Session<'_>, actor: &str, input: Input<CrashActor>) -> Outcome<IssuedCommands> {
    let CrashActor { how, instance } = input.validated(|command, _| command)?;
    let action = match how {
        InjectedFailure::Panic => ActorAction::Panic,
        InjectedFailure::Stop => ActorAction::Stop,
        InjectedFailure::Hang => ActorAction::Hang,
    };
    issue(session, actor, instance, action).await
}

async fn issue(
    session: Session<'_>,
    actor: &str,
    instance: Option<String>,
    action: ActorAction,
) -> Outcome<IssuedCommands> {
    let instance = instance.as_deref();
    match session.store(store::issue(session.pool, &CommandRequest { actor, instance, action, by: session.by })).await?
    {
        IssueOutcome::Issued(orders) => Ok(IssuedCommands { actor: actor.to_owned(), what: action, orders }),
        IssueOutcome::NoSuchActor(names) => Err(OperationError::NoSuchName("actor", names)),
        IssueOutcome::Refused(why) => Err(OperationError::NotNow(why)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::value::RawValue;

    use super::*;
    use crate::common::command::Command;

    fn read<C: Command>(text: &str) -> Result<C, Vec<String>> {
        let raw: Box<RawValue> = serde_json::from_str(text).expect("JSON");
        C::read(&raw)
            .validated(|command, _| command)
            .map_err(|problems| problems.into_iter().map(|problem| problem.path).collect())
    }

    #[test]
    fn a_crash_says_how_and_a_restart_only_where() {
        assert_eq!(read::<RestartActor>(r#"{"instance":"pod-1"}"#).expect("valid").instance.as_deref(), Some("pod-1"));
        let CrashActor { how, instance } = read(r#"{"how":"hang","instance":null}"#).expect("valid");
        assert_eq!((how, instance), (InjectedFailure::Hang, None));
        for bad in [r#"{"how":"restart"}"#, r#"{"how":"explode"}"#, r#"{"how":1}"#, "{}"] {
            assert_eq!(read::<CrashActor>(bad).expect_err(bad), ["$.how"]);
        }
        assert_eq!(read::<CrashActor>(r#"{"how":"stop","instance":1}"#).expect_err("a number"), ["$.instance"]);
    }
}
