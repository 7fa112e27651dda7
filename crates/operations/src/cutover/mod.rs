//! Moving a tenant from another pipeline: its rule, cancelled keys, and the old pipeline's verdicts.

pub mod import;

use chrono::{DateTime, Utc};
use judge_relay_store::audit::Expected;
use judge_relay_store::cutover::comparison::{self, ATTACH_MAX, Attachment, OldVerdict, old_verdict_name};
use judge_relay_store::cutover::keys::{self, CancelledKey};
use judge_relay_store::cutover::{self as store, CONTESTS_MAX, CutoverRule, RuleChange};
use judge_relay_tabular as tabular;

use crate::common::command::{Command, FieldValue, Input, Nullable, Validation};
use crate::common::fields::{Fields, id_problem};
use crate::common::json_list::first_items;
use crate::delivery::submissions::body::key_problem;
use crate::{InvalidField, OperationError, Outcome, Session, command, done};

command! {
    /// Changes to the cutover rule. Any fields that you leave out stay unchanged.
    #[schema(as = CutoverBody)]
    pub struct SetCutover {
        /// Submissions made before this time are shadows. The rule must include a percentage or a contest to switch to,
        /// and the time can't be in the future while submissions are live. To remove the time, use null. If it's still
        /// in the future, also send `percent` to confirm switching now.
        #[schema(value_type = Option<DateTime<Utc>>)]
        pub live_from: Nullable<DateTime<Utc>>,
        /// Replaces the whole list of live contests.
        #[schema(max_items = 1_000)]
        pub contests: Option<Vec<String>>,
        /// Adds these contests to the list.
        #[schema(max_items = 1_000)]
        pub add_contests: Option<Vec<String>>,
        /// Removes these contests from the list.
        #[schema(max_items = 1_000)]
        pub remove_contests: Option<Vec<String>>,
        /// The percentage of users whose submissions outside of contests are live. Contests that aren't listed are only
        /// live at 100.
        #[schema(minimum = 0, maximum = 100)]
        pub percent: Option<i32>,
        /// A list of failing verdicts, highest first, or `["leverage"]`. If the list is empty, the first failing case
        /// decides the verdict.
        pub verdict_order: Option<Vec<String>>,
        /// The values that you last read for any of the other fields. If one of them has changed since, the request is
        /// rejected with a 409.
        #[schema(value_type = Option<Object>)]
        pub expected: Option<Expected>,
    }
}

fn validate(command: SetCutover, validation: &mut Validation) -> RuleChange {
    let SetCutover {
        live_from: Nullable(live_from),
        contests,
        add_contests,
        remove_contests,
        percent,
        verdict_order,
        expected,
    } = command;
    let add_contests = add_contests.unwrap_or_default();
    let remove_contests = remove_contests.unwrap_or_default();
    validate_contests("$.contests", contests.as_deref().unwrap_or_default(), validation);
    validate_contests("$.add_contests", &add_contests, validation);
    validate_contests("$.remove_contests", &remove_contests, validation);
    if remove_contests.len() <= CONTESTS_MAX && remove_contests.iter().any(|id| add_contests.contains(id)) {
        validation.report("$.remove_contests", "must not name a contest that's also being added");
    }
    validation.range("$.percent", percent, 0, 100);
    let verdict_order = verdict_order.and_then(|names| {
        validation.parsed("$.verdict_order", store::parse_order(&names.iter().map(String::as_str).collect::<Vec<_>>()))
    });
    let change = RuleChange {
        live_from,
        contests,
        add_contests,
        remove_contests,
        percent,
        verdict_order,
        expected: Expected::default(),
    };
    if change == RuleChange::default() {
        let changes: Vec<&str> = SetCutover::FIELDS.iter().copied().filter(|name| *name != "expected").collect();
        validation.report("$", format!("must have at least one of {}", changes.join(", ")));
    }
    let expected = expected.unwrap_or_default();
    validation.expected(&expected, &["live_from", "contests", "percent", "verdict_order"]);
    RuleChange { expected, ..change }
}

fn validate_contests(path: &str, ids: &[String], validation: &mut Validation) {
    if ids.len() > CONTESTS_MAX || ids.iter().any(|id| id_problem(id).is_some()) {
        validation.report(path, format!("must be a list of at most {CONTESTS_MAX} texts, each of 1 to 128 characters"));
    }
}

/// Changes the rule, for new keys and new results only. Returns it as it is now.
pub async fn set(session: Session<'_>, input: Input<SetCutover>) -> Outcome<CutoverRule> {
    let change = input.validated(validate)?;
    let changed = session.store(store::change(session.pool, session.tenant, &change, session.by)).await?;
    changed.map_err(|refusal| match refusal.field() {
        Some(field) => OperationError::Invalid(vec![InvalidField::new(format!("$.{field}"), refusal.to_string())]),
        None => OperationError::NotNow(refusal.to_string()),
    })
}

command! {
    /// The key to cancel.
    #[schema(as = KeyBody)]
    pub struct CancelKey {
        /// The key of the submission whose request didn't get a response.
        #[schema(min_length = 1, max_length = 255)]
        pub idempotency_key: String,
    }
}

/// Cancels an idempotency key and its open submission, even if the key has not arrived.
pub async fn cancel_key(session: Session<'_>, input: Input<CancelKey>) -> Outcome<CancelledKey> {
    let key = input.validated(|CancelKey { idempotency_key }, validation| {
        validation.check("$.idempotency_key", key_problem(&idempotency_key));
        idempotency_key
    })?;
    done(session.store(keys::cancel(session.pool, session.tenant, &key, session.by)).await?, "key")
}

command! {
    /// Results from the old pipeline.
    #[schema(as = OldVerdictsBody)]
    pub struct AttachVerdicts {
        /// 1 to 500 results. If any of them is invalid, none are stored.
        #[schema(min_items = 1, max_items = 500)]
        pub items: Vec<OldVerdict>,
    }
}

command!(impl OldVerdict { idempotency_key, external_id, verdict, score, time_ms, memory_bytes, judged_at });

/// Validates each item as it is read. The limits on items and problems bound the time and the size of the response.
impl FieldValue for Vec<OldVerdict> {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<Self> {
        let Ok((items, 1..=ATTACH_MAX)) = first_items(fields.raw(name)?, ATTACH_MAX) else {
            fields.report(name, format!("must be a list of 1 to {ATTACH_MAX} results"));
            return None;
        };
        let read = |(at, item)| {
            let path = format!("{}[{at}]", fields.path_of(name));
            let verdict =
                OldVerdict::read_at(item, &path).validated(|item, validation| validate_item(&path, item, validation));
            verdict
                .map_err(|problems| fields.report_all(problems.into_iter().take(OldVerdict::FIELDS.len()).collect()))
                .ok()
        };
        Some(items.into_iter().enumerate().filter_map(read).collect())
    }
}

/// Checks one item, and gives its verdict the stored name.
fn validate_item(path: &str, mut item: OldVerdict, validation: &mut Validation) -> OldVerdict {
    let path = |name: &str| format!("{path}.{name}");
    validation.check(&path("idempotency_key"), item.idempotency_key.as_deref().and_then(key_problem));
    validation.id(&path("external_id"), item.external_id.as_deref());
    if item.idempotency_key.is_none() && item.external_id.is_none() && !validation.is_reported(&path("idempotency_key"))
    {
        validation.report(&path("external_id"), "must be given, unless idempotency_key is");
    }
    match tabular::TableOptions::default().status(&item.verdict).ok().and_then(old_verdict_name) {
        Some(name) => name.clone_into(&mut item.verdict),
        None => validation.report(&path("verdict"), "must be a verdict such as accepted or WA, or system_error"),
    }
    for (name, amount) in [("time_ms", item.time_ms), ("memory_bytes", item.memory_bytes)] {
        if amount.is_some_and(i64::is_negative) {
            validation.report(&path(name), "must be a whole number, at least 0");
        }
    }
    item
}

/// Attaches the old pipeline's verdicts to shadow submissions. Returns the outcomes in order.
pub async fn attach(session: Session<'_>, input: Input<AttachVerdicts>) -> Outcome<Vec<Attachment>> {
    let items = input.validated(|command, _| command.items)?;
    session.store(comparison::attach(session.pool, session.tenant, &items)).await
}
