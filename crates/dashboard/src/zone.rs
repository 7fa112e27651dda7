//! Times in the reader's time zone.

use chrono::{DateTime, NaiveDateTime, Offset, TimeDelta, TimeZone, Utc};
use chrono_tz::Tz;

use super::preferences::Preferences;

impl Preferences {
    /// Date, time and offset: `2030-01-31 20:00:00 UTC+8`.
    pub(super) fn time(self, at: DateTime<Utc>) -> String {
        self.time_as(at, "%Y-%m-%d %H:%M:%S")
    }

    /// A time in this format, followed by its offset.
    pub(super) fn time_as(self, at: DateTime<Utc>, format: &str) -> String {
        format!("{} {}", self.local(at).format(format), self.offset(at))
    }

    /// The time on the reader's clock.
    pub(super) fn local(self, at: DateTime<Utc>) -> DateTime<Tz> {
        at.with_timezone(&self.zone)
    }

    /// The zone's offset at a time. Abbreviations are ambiguous: CST is used in both China and Chicago.
    pub(super) fn offset(self, at: DateTime<Utc>) -> String {
        let minutes = self.local(at).offset().fix().local_minus_utc() / 60;
        let sign = if minutes < 0 { '-' } else { '+' };
        match (minutes.abs() / 60, minutes.abs() % 60) {
            (0, 0) => "UTC".to_owned(),
            (hours, 0) => format!("UTC{sign}{hours}"),
            (hours, minutes) => format!("UTC{sign}{hours}:{minutes:02}"),
        }
    }
}

/// Parses the value of a form's time field. A time that a clock change repeats or skips gets the offset before the change.
pub(super) fn parse_local(text: &str, zone: Tz) -> Option<DateTime<Utc>> {
    let local = text.parse().or_else(|_| NaiveDateTime::parse_from_str(text, "%Y-%m-%dT%H:%M")).ok()?;
    if let Some(at) = zone.from_local_datetime(&local).earliest() {
        return Some(at.to_utc());
    }
    let offset = zone.offset_from_utc_datetime(&local.checked_sub_signed(TimeDelta::days(1))?).fix();
    Some(local.checked_sub_offset(offset)?.and_utc())
}
