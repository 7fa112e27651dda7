//! The deadline of the results and of the exported sources.

use chrono::{DateTime, NaiveDate, Utc};
use clap::{ArgAction, Args};

#[derive(Args)]
pub(super) struct Deadline {
    /// Include only submissions that were made before this time, such as 2030-01-31T20:00:00+08:00.
    #[arg(long, visible_alias = "deadline", value_name = "TIME", value_parser = time_with_offset)]
    pub(super) to: Option<DateTime<Utc>>,
    /// Take a submission's time from the `submitted_at` in its request, if that's before its arrival. Set this to false
    /// to go by the time of arrival alone.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, default_value_t = true)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(super) trust_submitted_at: bool,
}

/// A date alone could mean the start or the end of the day, in any time zone.
fn time_with_offset(text: &str) -> Result<DateTime<Utc>, String> {
    text.parse().map_err(|_| match text.parse::<NaiveDate>().ok().and_then(|day| day.succ_opt()) {
        Some(next_day) => format!(
            "must include a time and its offset. To count that whole day, write {next_day}T00:00:00Z for UTC, or \
             {next_day}T00:00:00+08:00 with your own offset"
        ),
        None => "must be a time with its offset: 2030-01-31T20:00:00+08:00".to_owned(),
    })
}
