//! Times as databases, spreadsheets and programs print them. The zone and the order of day and month are never guessed.
//!
//! chrono parses the numbers and the names. We find the parts ourselves, because chrono needs one format for each
//! combination of order, punctuation and filler words, and it doesn't accept offsets such as `+8` or `GMT+5:30`.

use std::str::FromStr;

use chrono::{
    DateTime, Datelike, FixedOffset, MappedLocalTime, Month, NaiveDate, NaiveDateTime, NaiveTime, SubsecRound, Utc,
    Weekday,
};

use super::{DateOrder, NamedZone, TableOptions, is_digits, plain, quoted};

const UNKNOWN: &str = "is not a date with a time of day; write it like 2024-01-31T14:05:00+08:00";
/// The number that spreadsheets give to 1970-01-01.
const SERIAL_EPOCH: f64 = 25_569.0;

/// The zone of times that have no offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Zone {
    /// A zone of the IANA database, with its daylight saving time.
    Named(NamedZone),
    /// The same offset all year.
    Fixed(FixedOffset),
}

impl FromStr for Zone {
    type Err = &'static str;

    /// Abbreviations are refused: CST is both China and Chicago.
    fn from_str(text: &str) -> Result<Zone, Self::Err> {
        let named = || NamedZone::all().find(|zone| text.contains('/') && zone.name().eq_ignore_ascii_case(text));
        (offset(&plain(text)).map(Zone::Fixed).or_else(|| named().map(Zone::Named)))
            .ok_or("must be a zone such as Asia/Shanghai or UTC, or an offset such as +08:00")
    }
}

/// A time as it is written, with its zone if it has one.
type Written = (NaiveDateTime, Option<Zone>);

impl TableOptions {
    /// The instant that a text stands for, to the microsecond.
    pub fn time(&self, text: &str) -> Result<DateTime<Utc>, String> {
        self.instant(&plain(text.trim())).map_err(|rule| format!("{} {rule}", quoted(text)))
    }

    fn instant(&self, text: &str) -> Result<DateTime<Utc>, &'static str> {
        let (local, zone) = match text.split_once(':') {
            Some((before, _)) => calendar(text, before, self.date_order)?,
            None => numeric(text).ok_or(UNKNOWN)?,
        };
        if !(1971..=9999).contains(&local.year()) {
            return Err("must be in 1971 or later");
        }
        let mapped =
            match zone.or(self.time_zone).ok_or("has no time zone; pass --time-zone, such as Asia/Shanghai or UTC")? {
                Zone::Named(zone) => zone.instant(local),
                Zone::Fixed(offset) => local.and_local_timezone(offset).map(|at| at.to_utc()),
            };
        match mapped {
            MappedLocalTime::Single(at) => Ok(at.trunc_subsecs(6)),
            MappedLocalTime::Ambiguous(..) => Err("occurs twice, because daylight saving time ends; add its offset"),
            MappedLocalTime::None => Err("is skipped when daylight saving time starts; check the time zone"),
        }
    }
}

/// Is it a time in some zone and order?
pub(super) fn is_time(text: &str) -> bool {
    const LONGEST: usize = 64;
    if text.len() > LONGEST {
        return false;
    }
    let text = plain(text);
    match text.split_once(':') {
        Some((before, _)) => [DateOrder::Ymd, DateOrder::Dmy, DateOrder::Mdy]
            .iter()
            .any(|order| calendar(&text, before, Some(*order)).is_ok()),
        None => numeric(&text).is_some(),
    }
}

/// `z`, `utc`, `+08`, `-0500`, `gmt+5:30`.
fn offset(text: &str) -> Option<FixedOffset> {
    if matches!(text, "z" | "utc" | "gmt") {
        return FixedOffset::east_opt(0);
    }
    let signed = text.strip_prefix("utc").or(text.strip_prefix("gmt")).unwrap_or(text);
    let digits = signed.strip_prefix(['+', '-'])?;
    let joined = digits.split_at_checked(2).filter(|_| digits.len() == 4);
    let (hours, minutes) = digits.split_once(':').or(joined).unwrap_or((digits, "0"));
    let below = |text: &str, limit| text.parse().ok().filter(|number: &i32| is_digits(text) && *number < limit);
    let seconds = below(hours, 24)? * 3600 + below(minutes, 60)? * 60;
    FixedOffset::east_opt(if signed.starts_with('-') { -seconds } else { seconds })
}

/// Forms without a colon. The number of digits tells them apart.
fn numeric(text: &str) -> Option<Written> {
    if let Ok((local, rest)) = NaiveDateTime::parse_and_remainder(text, "%Y%m%dt%H%M%S%.f") {
        return Some((local, if rest.is_empty() { None } else { Some(rest.parse().ok()?) }));
    }
    // Windows PowerShell's JSON.
    let text = text.strip_prefix("/date(").and_then(|inner| inner.strip_suffix(")/")).unwrap_or(text);
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, "0"));
    if !is_digits(whole) || !is_digits(fraction) {
        return None;
    }
    let microseconds = match whole.len() {
        // Without a fraction, a spreadsheet's number is only a date.
        5 if whole != text => {
            let days = format!("{whole}.{fraction}").parse::<f64>().ok()? - SERIAL_EPOCH;
            return Some((DateTime::from_timestamp((days * 86_400.0).round() as i64, 0)?.naive_utc(), None));
        }
        14 => return Some((NaiveDateTime::parse_from_str(text, "%Y%m%d%H%M%S%.f").ok()?, None)),
        // Unix time in seconds, milliseconds, microseconds or nanoseconds.
        10 | 13 | 16 | 19 => format!("{whole}{fraction}000000")[..16].parse().ok()?,
        _ => return None,
    };
    Some((DateTime::from_timestamp_micros(microseconds)?.naive_utc(), Some(Zone::Named(NamedZone::UTC))))
}

/// A date, a time of day, and perhaps a zone. `before` is the text before the first colon.
fn calendar(text: &str, before: &str, order: Option<DateOrder>) -> Result<Written, &'static str> {
    let (day, rest) = text.split_at(before.trim_end_matches(|c: char| c.is_ascii_digit()).len());
    let (clock, rest) =
        rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && !":.,".contains(c)).unwrap_or(rest.len()));
    let mut words = rest.split_whitespace().peekable();
    let chinese = [("上午", "am"), ("下午", "pm")].into_iter().find(|(word, _)| day.contains(word));
    let half = words.next_if(|word| matches!(*word, "am" | "pm")).or(chinese.map(|(_, half)| half));
    let formats = if half.is_some() { ["%I:%M:%S%.f%p", "%I:%M%p"] } else { ["%H:%M:%S%.f", "%H:%M"] };
    let clock = clock.replace(',', ".") + half.unwrap_or_default();
    let clock = formats.iter().find_map(|format| NaiveTime::parse_from_str(&clock, format).ok()).ok_or(UNKNOWN)?;
    // Java, JavaScript and Go add the zone's name after the offset.
    let zone = words.next().and_then(|word| word.split('[').next()).map(str::parse).transpose();
    let zone = zone.map_err(|_| "has an unknown or ambiguous time zone; write an offset such as +08:00")?;
    if words.any(|word| word.contains(|c: char| c.is_ascii_digit()) || matches!(word, "am" | "pm")) {
        return Err(UNKNOWN);
    }
    Ok((date(day, order)?.and_time(clock), zone))
}

fn date(text: &str, order: Option<DateOrder>) -> Result<NaiveDate, &'static str> {
    let is_filler = |word: &str| ["", "t", "at", "年", "月", "日", "上午", "下午", "日上午", "日下午"].contains(&word);
    let words =
        text.split(|c: char| !c.is_alphabetic()).filter(|word| !is_filler(word) && word.parse::<Weekday>().is_err());
    let months: Vec<Month> = words.map(str::parse).collect::<Result<_, _>>().map_err(|_| UNKNOWN)?;
    let numbers: Vec<&str> = text.split(|c: char| !c.is_ascii_digit()).filter(|part| !part.is_empty()).collect();
    let date = match (&months[..], &numbers[..], order) {
        (&[month], &[first, last], _) => {
            let is_year_first = first.len() == 4 || last.len() < 4 && order == Some(DateOrder::Ymd);
            let (year, day) = if is_year_first { (first, last) } else { (last, first) };
            ymd(year, &month.number_from_month().to_string(), day)
        }
        ([], &[year, month, day], _) if year.len() == 4 || order == Some(DateOrder::Ymd) => ymd(year, month, day),
        ([], &[day, month, year], Some(DateOrder::Dmy)) | ([], &[month, day, year], Some(DateOrder::Mdy)) => {
            Some(ymd(year, month, day).ok_or("is not a date in the order of --date-order")?)
        }
        ([], &[_, _, year], _) if year.len() < 4 => return Err("has a short year; pass --date-order dmy, mdy or ymd"),
        ([], &[first, second, year], _) => match (ymd(year, second, first), ymd(year, first, second)) {
            (Some(one), Some(other)) if one != other => {
                return Err("may start with the day or the month; pass --date-order dmy or mdy");
            }
            (one, other) => one.or(other),
        },
        _ => None,
    };
    date.ok_or(UNKNOWN)
}

fn ymd(year: &str, month: &str, day: &str) -> Option<NaiveDate> {
    let format = if year.len() == 2 { "%y %m %d" } else { "%Y %m %d" };
    NaiveDate::parse_from_str(&format!("{year} {month} {day}"), format).ok()
}
