//! The zones of the IANA database, for imported files and for the dashboard.
//!
//! The rules are built into the binary and never read from the host, so that all replicas agree on a deadline.

use std::ops::Range;
use std::str::FromStr;
use std::sync::LazyLock;

use chrono::{DateTime, FixedOffset, MappedLocalTime, NaiveDateTime, TimeDelta, Utc};
use jiff::Timestamp;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone, TimeZoneDatabase};

static DATABASE: LazyLock<TimeZoneDatabase> = LazyLock::new(TimeZoneDatabase::bundled);
/// `Factory` is the database's placeholder for a zone that hasn't been set.
static NAMES: LazyLock<Vec<String>> = LazyLock::new(|| {
    let mut names: Vec<String> =
        DATABASE.available().map(|name| name.as_str().to_owned()).filter(|name| name != "Factory").collect();
    names.sort_unstable();
    names
});

/// A time zone, such as `Asia/Shanghai`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NamedZone(&'static str);

/// No zone has exactly this name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownZone;

impl FromStr for NamedZone {
    type Err = UnknownZone;

    fn from_str(name: &str) -> Result<NamedZone, UnknownZone> {
        NamedZone::all().find(|zone| zone.0 == name).ok_or(UnknownZone)
    }
}

impl NamedZone {
    /// Coordinated Universal Time.
    pub const UTC: NamedZone = NamedZone("UTC");

    /// All zones and their aliases, sorted by name.
    pub fn all() -> impl Iterator<Item = NamedZone> {
        NAMES.iter().map(|name| NamedZone(name.as_str()))
    }

    /// Its name. An alias keeps its own.
    pub const fn name(self) -> &'static str {
        self.0
    }

    /// What this zone's clocks show at an instant.
    pub fn local(self, at: DateTime<Utc>) -> DateTime<FixedOffset> {
        let offset = FixedOffset::east_opt(self.rules().to_offset(timestamp(at)).seconds());
        offset.map_or_else(|| at.fixed_offset(), |offset| at.with_timezone(&offset))
    }

    /// When this zone's clocks show a time. A clock change can skip that time or repeat it.
    pub fn instant(self, local: NaiveDateTime) -> MappedLocalTime<DateTime<Utc>> {
        let as_utc = local.and_utc();
        let with = |offset: Offset| as_utc.checked_sub_signed(TimeDelta::seconds(offset.seconds().into()));
        let found = match self.rules().to_ambiguous_timestamp(Offset::UTC.to_datetime(timestamp(as_utc))).offset() {
            AmbiguousOffset::Unambiguous { offset } => with(offset).map(MappedLocalTime::Single),
            AmbiguousOffset::Fold { before, after } => {
                with(before).zip(with(after)).map(|(first, second)| MappedLocalTime::Ambiguous(first, second))
            }
            AmbiguousOffset::Gap { .. } => None,
        };
        found.unwrap_or(MappedLocalTime::None)
    }

    /// The offset at the start of a period and after each clock change in it, as pairs of Unix time and offset in seconds.
    pub fn offsets(self, period: Range<DateTime<Utc>>) -> Vec<(i64, i32)> {
        let (rules, start, end) = (self.rules(), timestamp(period.start), timestamp(period.end));
        let mut offsets = vec![(start.as_second(), rules.to_offset(start).seconds())];
        let changes = rules.following(start).take_while(|change| change.timestamp() < end);
        offsets.extend(changes.map(|change| (change.timestamp().as_second(), change.offset().seconds())));
        offsets
    }

    /// The database parses each zone only once.
    fn rules(self) -> TimeZone {
        DATABASE.get(self.0).unwrap_or(TimeZone::UTC)
    }
}

/// chrono's years go beyond jiff's. Such a time gets the offset of the nearest one that jiff supports.
fn timestamp(at: DateTime<Utc>) -> Timestamp {
    let second = at.timestamp();
    Timestamp::from_second(second).unwrap_or(if second < 0 { Timestamp::MIN } else { Timestamp::MAX })
}
