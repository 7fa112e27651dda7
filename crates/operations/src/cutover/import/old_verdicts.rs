//! The files of the `cutover` commands. They have the columns and values of an import, so one export and one set of options serve all.

use chrono::DateTime;
use judge_relay_store::cutover::comparison::{OldVerdict, old_verdict_name};
use judge_relay_tabular::{Column, Row, TableOptions};

use super::rows::{VERDICT_NAMES, Values};
use super::{COLUMNS, scores};

/// The import's columns for a list of submissions: none is required.
pub const ID_COLUMNS: &[Column] = &relaxed(Column::optional("verdict", VERDICT_NAMES));
/// The same for a list of verdicts.
pub const VERDICT_COLUMNS: &[Column] = &relaxed(Column::required("verdict", VERDICT_NAMES));

const fn relaxed(verdict: Column) -> [Column; COLUMNS.len()] {
    let (mut columns, mut at) = ([verdict; COLUMNS.len()], 0);
    while at < columns.len() {
        if !matches!(COLUMNS[at].name.as_bytes(), b"verdict") {
            columns[at] = COLUMNS[at];
            columns[at].required = false;
        }
        at += 1;
    }
    columns
}

/// The key of a row's submission, or else its external id. Exactly one of them is there.
pub fn identity(row: &Row, options: &TableOptions) -> Result<(Option<String>, Option<String>), String> {
    let mut values = Values::of(row, options);
    let identity = read_identity(row, &mut values);
    values.checked(identity)
}

fn read_identity(row: &Row, values: &mut Values<'_>) -> (Option<String>, Option<String>) {
    match (row.get("idempotency_key"), row.get("external_id")) {
        (Some(_), _) => (values.key(None), None),
        (None, Some(_)) => (None, values.id("external_id")),
        (None, None) => (
            None,
            values.report("needs an external_id or an idempotency_key; --column names another column".to_owned()),
        ),
    }
}

/// The result in a row; none if the old pipeline has not judged it. An unusable score is left out.
pub fn read(row: &Row, options: &TableOptions) -> Result<Option<OldVerdict>, String> {
    let mut values = Values::of(row, options);
    let (idempotency_key, external_id) = read_identity(row, &mut values);
    let verdict = values.status().and_then(old_verdict_name).map(|verdict| OldVerdict {
        idempotency_key,
        external_id,
        verdict: verdict.to_owned(),
        score: scores::points(row, "score", None).unwrap_or_default(),
        time_ms: values.milliseconds("time_ms"),
        memory_bytes: values.memory_bytes(),
        judged_at: values.judged_at(DateTime::UNIX_EPOCH),
    });
    values.checked(verdict)
}
