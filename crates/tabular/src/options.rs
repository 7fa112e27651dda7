//! The options of commands that read a table.

use clap::{Args, ValueEnum};
use encoding_rs::Encoding;
use judge_relay_protocol::import::ForeignStatus as Status;

use super::Zone;

const HEADING: &str = "Reading the file";

/// What cannot be detected, and overrides for what can.
#[derive(Args, Clone, Debug, Default)]
#[group(id = "tabular")]
pub struct TableOptions {
    /// The zone of times that have none: Asia/Shanghai, UTC, +08:00.
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true, help_heading = HEADING)]
    pub time_zone: Option<Zone>,
    /// How to read dates such as 01/02/2024.
    #[arg(long, value_enum, value_name = "ORDER", help_heading = HEADING)]
    pub date_order: Option<DateOrder>,
    /// Take a column from another header, as in user_id=author. NAME= ignores the column. Repeatable.
    #[arg(long, value_name = "NAME=HEADER", value_parser = pair, help_heading = HEADING)]
    pub column: Vec<(String, String)>,
    /// A value that means "none" in a column, as in contest_id=0. Repeatable.
    #[arg(long, value_name = "NAME=VALUE", value_parser = pair, help_heading = HEADING)]
    pub none: Vec<(String, String)>,
    /// The names of the columns, for a file without a header row.
    #[arg(long, value_name = "NAME,…", value_delimiter = ',', help_heading = HEADING)]
    pub header: Vec<String>,
    /// The meaning of status codes, as in 4=accepted,6=WA,0=pending. Overrides --status-codes.
    #[arg(long, value_name = "CODE=VERDICT,…", value_delimiter = ',', value_parser = status)]
    #[arg(allow_hyphen_values = true, help_heading = HEADING)]
    pub status: Vec<(String, Status)>,
    /// Use the numeric status codes of this online judge.
    #[arg(long, value_enum, value_name = "JUDGE", help_heading = HEADING)]
    pub status_codes: Option<StatusCodes>,
    /// The encoding of a file without a byte order mark: utf-8, gbk, windows-1252, … [default: detected]
    #[arg(long, value_parser = encoding, help_heading = HEADING)]
    pub encoding: Option<&'static Encoding>,
    /// The character between cells, or `tab` [default: detected]
    #[arg(long, value_parser = separator, help_heading = HEADING)]
    pub separator: Option<u8>,
    /// What a backslash in a cell means [default: detected]
    #[arg(long, value_enum, help_heading = HEADING)]
    pub escapes: Option<Escapes>,
    /// What a quote at the start of a cell means [default: detected]
    #[arg(long, value_enum, help_heading = HEADING)]
    pub quotes: Option<Quotes>,
    /// Accept ids that look like numbers that a spreadsheet has reformatted, such as 12.0 or 1.2E+15.
    #[arg(long, help_heading = HEADING)]
    pub verbatim_ids: bool,
}

/// The order of the numbers in a date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum DateOrder {
    /// Day, month, year.
    Dmy,
    /// Month, day, year.
    Mdy,
    /// Year, month, day.
    Ymd,
}

/// The meaning of a backslash in delimited text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Escapes {
    /// It is an ordinary character: CSV, spreadsheets, mysql --raw.
    None,
    /// It escapes the next character: mysql -B, INTO OUTFILE, PostgreSQL's text format.
    Backslash,
}

/// The meaning of a double quote at the start of a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Quotes {
    /// It is an ordinary character: mysql -B, psql, PostgreSQL's text format.
    None,
    /// It encloses the cell, even if lines inside the cell look like rows.
    Csv,
}

/// An online judge whose numeric status codes are built in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum StatusCodes {
    /// Leverage: 0 is accepted, 1 wrong answer, and so on.
    Leverage,
}

fn pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("must be two values joined by =")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}

fn status(text: &str) -> Result<(String, Status), String> {
    let (code, name) = pair(text)?;
    Ok((code, super::status_named(&name)?))
}

fn encoding(label: &str) -> Result<&'static Encoding, &'static str> {
    Encoding::for_label_no_replacement(label.as_bytes())
        .ok_or("must be an encoding such as utf-8, utf-16le, gbk, big5, shift_jis or windows-1252")
}

fn separator(text: &str) -> Result<u8, &'static str> {
    match text.as_bytes() {
        b"tab" | b"\\t" => Ok(b'\t'),
        [byte] if super::cells::can_separate(*byte) => Ok(*byte),
        _ => Err("must be `tab` or one punctuation character, such as ';'"),
    }
}
