//! The options of commands that read a table.

use clap::{Args, ValueEnum};
use judge_relay_judging::encoding::Encoding;
use judge_relay_protocol::import::ForeignStatus as Status;

use super::Zone;

const HEADING: &str = "Reading the file";

/// What cannot be detected, and overrides for what can.
#[derive(Args, Clone, Debug, Default)]
#[group(id = "tabular")]
pub struct TableOptions {
    /// The time zone for times that don't specify one, such as Asia/Shanghai, UTC or +08:00.
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true, help_heading = HEADING)]
    pub time_zone: Option<Zone>,
    /// How to interpret dates such as 01/02/2024.
    #[arg(long, value_enum, value_name = "ORDER", help_heading = HEADING)]
    pub date_order: Option<DateOrder>,
    /// Read a column from a header with a different name, as in user_id=author. To ignore a column, use NAME= with
    /// nothing after it. You can specify more than one.
    #[arg(long, value_name = "NAME=HEADER", value_parser = pair, help_heading = HEADING)]
    pub column: Vec<(String, String)>,
    /// A value that means "none" in a column, as in contest_id=0. You can specify more than one.
    #[arg(long, value_name = "NAME=VALUE", value_parser = pair, help_heading = HEADING)]
    pub none: Vec<(String, String)>,
    /// The column names, if the file doesn't have a header row.
    #[arg(long, value_name = "NAME,…", value_delimiter = ',', help_heading = HEADING)]
    pub header: Vec<String>,
    /// What each status code means, as in 4=accepted,6=WA,0=pending. This overrides --status-codes.
    #[arg(long, value_name = "CODE=VERDICT,…", value_delimiter = ',', value_parser = status)]
    #[arg(allow_hyphen_values = true, help_heading = HEADING)]
    pub status: Vec<(String, Status)>,
    /// Use this online judge's numeric status codes.
    #[arg(long, value_enum, value_name = "JUDGE", help_heading = HEADING)]
    pub status_codes: Option<StatusCodes>,
    /// The encoding to use if the file doesn't have a byte order mark, such as gbk or windows-1252 [default: utf-8]
    #[arg(long, help_heading = HEADING)]
    pub encoding: Option<Encoding>,
    /// The character that separates cells, or `tab` [default: detected]
    #[arg(long, value_parser = separator, help_heading = HEADING)]
    pub separator: Option<u8>,
    /// What a backslash in a cell means [default: detected]
    #[arg(long, value_enum, help_heading = HEADING)]
    pub escapes: Option<Escapes>,
    /// What a quote at the start of a cell means [default: detected]
    #[arg(long, value_enum, help_heading = HEADING)]
    pub quotes: Option<Quotes>,
    /// Accept IDs even if they look like numbers that a spreadsheet has reformatted, such as 12.0 or 1.2E+15.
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
    /// It's an ordinary character, as in CSV, spreadsheets and mysql --raw.
    None,
    /// It escapes the next character, as in mysql -B, INTO OUTFILE and PostgreSQL's text format.
    Backslash,
}

/// The meaning of a double quote at the start of a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Quotes {
    /// It's an ordinary character, as in mysql -B, psql and PostgreSQL's text format.
    None,
    /// It starts a quoted cell, even if lines inside the cell look like rows.
    Csv,
}

/// An online judge whose numeric status codes are built in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum StatusCodes {
    /// Leverage, where 0 is accepted, 1 is wrong answer, and so on.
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

fn separator(text: &str) -> Result<u8, &'static str> {
    match text.as_bytes() {
        b"tab" | b"\\t" => Ok(b'\t'),
        [byte] if super::cells::can_separate(*byte) => Ok(*byte),
        _ => Err("must be `tab` or one punctuation character, such as ';'"),
    }
}
