//! Times in the reader's time zone.

use std::ops::Range;

use chrono::{DateTime, FixedOffset, NaiveDateTime, TimeDelta, Utc};
use judge_relay_tabular::NamedZone;

use super::preferences::Preferences;

/// The years 2000 to 2099, whose clock changes every page carries. Outside them, the scripts use the nearest offset.
const SCRIPT_YEARS: Range<DateTime<Utc>> =
    DateTime::from_timestamp_nanos(946_684_800_000_000_000)..DateTime::from_timestamp_nanos(4_102_444_800_000_000_000);

impl Preferences {
    /// The zone's rules as JSON for time.js, because a browser's own rules may be outdated.
    pub(super) fn script_offsets(self) -> String {
        serde_json::json!(self.zone.offsets(SCRIPT_YEARS)).to_string()
    }

    /// Date, time and offset: `2030-01-31 20:00:00 UTC+8`.
    pub(super) fn time(self, at: DateTime<Utc>) -> String {
        self.time_as(at, "%Y-%m-%d %H:%M:%S")
    }

    /// A time in this format, followed by its offset.
    pub(super) fn time_as(self, at: DateTime<Utc>, format: &str) -> String {
        format!("{} {}", self.local(at).format(format), self.offset(at))
    }

    /// The time on the reader's clock.
    pub(super) fn local(self, at: DateTime<Utc>) -> DateTime<FixedOffset> {
        self.zone.local(at)
    }

    /// The zone's offset at a time. Abbreviations are ambiguous: CST is used in both China and Chicago.
    pub(super) fn offset(self, at: DateTime<Utc>) -> String {
        let minutes = self.local(at).offset().local_minus_utc() / 60;
        let sign = if minutes < 0 { '-' } else { '+' };
        match (minutes.abs() / 60, minutes.abs() % 60) {
            (0, 0) => "UTC".to_owned(),
            (hours, 0) => format!("UTC{sign}{hours}"),
            (hours, minutes) => format!("UTC{sign}{hours}:{minutes:02}"),
        }
    }
}

/// Parses the value of a form's time field. A time that a clock change repeats or skips gets the offset before the change.
pub(super) fn parse_local(text: &str, zone: NamedZone) -> Option<DateTime<Utc>> {
    let local = text.parse().or_else(|_| NaiveDateTime::parse_from_str(text, "%Y-%m-%dT%H:%M")).ok()?;
    if let Some(at) = zone.instant(local).earliest() {
        return Some(at);
    }
    let offset = *zone.local(local.checked_sub_signed(TimeDelta::days(1))?.and_utc()).offset();
    Some(local.checked_sub_offset(offset)?.and_utc())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typed_time_follows_the_current_rules_of_its_zone() {
        for (zone, typed, instant) in [
            ("America/Vancouver", "2025-12-16T00:00", "2025-12-16T08:00:00Z"),
            ("America/Vancouver", "2026-12-16T00:00", "2026-12-16T07:00:00Z"),
            ("America/Winnipeg", "2026-12-16T00:00", "2026-12-16T05:00:00Z"),
            ("Africa/Casablanca", "2026-12-16T00:00", "2026-12-16T00:00:00Z"),
            ("Asia/Calcutta", "2026-12-16T05:30:00.25", "2026-12-16T00:00:00.25Z"),
            // The first time is skipped, and the second is repeated.
            ("Europe/Berlin", "2030-03-31T02:30", "2030-03-31T01:30:00Z"),
            ("Europe/Berlin", "2030-10-27T02:30", "2030-10-27T00:30:00Z"),
            ("Asia/Shanghai", "9999-12-31T23:59", "9999-12-31T15:59:00Z"),
        ] {
            assert_eq!(parse_local(typed, zone.parse().unwrap()), Some(instant.parse().unwrap()), "{typed} in {zone}");
        }
    }

    #[test]
    fn the_scripts_get_the_offsets_that_the_server_uses() {
        assert_eq!(Preferences::DEFAULT.script_offsets(), "[[946684800,0]]");
        for name in ["America/Vancouver", "Africa/Casablanca", "Europe/Berlin", "Asia/Calcutta"] {
            let zone: NamedZone = name.parse().unwrap();
            let sent = Preferences { zone, ..Preferences::DEFAULT }.script_offsets();
            let offsets: Vec<(i64, i32)> = serde_json::from_str(&sent).unwrap();
            let around_changes = offsets.iter().skip(1).flat_map(|&(from, _)| [from - 1, from]);
            let monthly = (SCRIPT_YEARS.start.timestamp()..SCRIPT_YEARS.end.timestamp()).step_by(30 * 86_400);
            for second in around_changes.chain(monthly) {
                let (_, offset) = *offsets.iter().rfind(|&&(from, _)| from <= second).unwrap();
                let at = DateTime::from_timestamp(second, 0).unwrap();
                assert_eq!(offset, zone.local(at).offset().local_minus_utc(), "{at} in {name}");
            }
        }
    }

    #[test]
    fn every_zone_keeps_its_name_and_converts_any_time() {
        for zone in NamedZone::all() {
            assert_eq!(zone.name().parse(), Ok(zone));
            for at in [DateTime::<Utc>::MIN_UTC, DateTime::UNIX_EPOCH, DateTime::<Utc>::MAX_UTC] {
                assert_eq!(zone.local(at), at);
            }
            let at: DateTime<Utc> = "2026-12-16T00:00:00Z".parse().unwrap();
            assert_eq!(zone.instant(zone.local(at).naive_local()).single(), Some(at), "{zone:?}");
        }
        assert_eq!("UTC".parse(), Ok(NamedZone::UTC));
        for name in ["", "Factory", "Etc/Unknown", "localtime", "asia/shanghai"] {
            assert!(name.parse::<NamedZone>().is_err(), "{name}");
        }
    }
}
