//! The reader of exported tables. Its fixtures are also the corpus of the fuzz target `table`.

mod no_row_vanishes;
mod properties;
mod sheet;
#[path = "../../../../fuzz/src/table.rs"]
mod table;
mod values;

use std::fs;

use clap::Parser;
use judge_relay_tabular::{Column, Reader, Row, TableOptions, csv_line};

const COLUMNS: &[Column] =
    &[Column::required("id", &["number"]), Column::optional("name", &["user.name"]), Column::optional("at", &[])];

fn options(arguments: &str) -> TableOptions {
    #[derive(Parser)]
    struct Command {
        #[command(flatten)]
        options: TableOptions,
    }
    Command::try_parse_from(["test"].into_iter().chain(arguments.split_whitespace())).unwrap().options
}

fn read(file: impl AsRef<[u8]>, arguments: &str) -> Result<Vec<Row>, judge_relay_tabular::Error> {
    Reader::new(file.as_ref(), COLUMNS, &options(arguments))?.collect()
}

/// Each row as its line, and its id and name or its problem.
fn shown(file: impl AsRef<[u8]>, arguments: &str) -> Vec<String> {
    let show = |row: Row| match &row.problem {
        Some(problem) => format!("{} {}", row.line, problem.split([';', ':']).next().unwrap()),
        None => format!("{} {} {}", row.line, row.get("id").unwrap_or("∅"), row.get("name").unwrap_or("∅")),
    };
    read(file, arguments).unwrap().into_iter().map(show).collect()
}

fn fixtures() -> Vec<(String, Vec<u8>)> {
    let files = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/fuzz/corpus/table")).unwrap().map(Result::unwrap);
    let mut all: Vec<_> =
        files.map(|file| (file.file_name().into_string().unwrap(), fs::read(file.path()).unwrap())).collect();
    all.sort();
    assert!(all.len() > 10);
    all
}

#[test]
fn every_tool_s_export_has_the_same_rows() {
    let utc = options("--time-zone UTC");
    // The fuzzer's findings have no extension.
    for (file, bytes) in fixtures().into_iter().filter(|(file, _)| file.contains('.')) {
        let show = |row: Row| {
            assert_eq!(row.problem, None, "{file}");
            let at = utc.time(row.get("at").unwrap()).unwrap();
            format!("{} {} {at}", row.get("id").unwrap(), row.get("name").unwrap_or("∅"))
        };
        let arguments = match &*file {
            "excel-chinese.csv" => "--encoding gbk",
            "excel-german.csv" => "--encoding windows-1252",
            "utf16-without-mark.csv" => "--encoding utf-16be",
            _ => "",
        };
        let rows: Vec<String> = read(bytes, arguments).expect(&file).into_iter().map(show).collect();
        let name = if file.contains("chinese") { "张三" } else { "José Müller" };
        assert_eq!(rows, [&*format!("7 {name} 2024-03-15 14:05:00 UTC"), "8 ∅ 2024-04-20 09:30:00 UTC"], "{file}");
    }
}

#[test]
fn an_unusable_file_names_the_fix() {
    for (file, arguments, fix) in [
        ("PK\x03\x04", "", "CSV UTF-8"),
        ("i\0d\0\n\0", "", "--encoding utf-16le"),
        ("1,ann\n", "", "--header"),
        ("key;name\n", "", "lacks id; it has \"key\", \"name\""),
        ("id,name\n", "--column at=when", "lacks when"),
        ("{\"id\": 1, \"whenever\": 2}", "--column at=when", "no field \"when\""),
        ("id,name\n", "--column when=at", "one of id, name, at"),
        ("id,name\n", "--none when=0", "--none: \"when\""),
        ("id,name,ID\n", "", "two columns"),
        ("id\tname\n1\tLAB\\nick\n", "", "--escapes"),
    ] {
        let error = read(file, arguments).unwrap_err().to_string();
        assert!(error.contains(fix), "{error}");
    }
    assert!(["", "\u{feff}\r\n", "[]", "id\n"].iter().all(|file| shown(file, "").is_empty()));
}

#[test]
fn options_and_aliases_choose_the_columns() {
    assert_eq!(shown("number,id,name\n1,2,ann", ""), ["2 2 ann"]);
    assert_eq!(shown("id,name,run\n1,ann,2", "--column id=Run --column name="), ["2 2 ∅"]);
    assert_eq!(shown("1\ta,b\\\nc\n2\t\\N\n", "--header id,name"), ["1 1 a,b\nc", "3 2 ∅"]);
    assert_eq!(shown("id\tname\n1\tLAB\\nick", "--escapes none"), ["2 1 LAB\\nick"]);
    assert_eq!(shown(b"id~name\n1~\xc0\xee", "--separator ~ --encoding gbk"), ["2 1 李"]);
    assert_eq!(
        shown(r#"{"id":12345678901234567890123,"user":{"name":"NULL"}}"#, ""),
        ["1 12345678901234567890123 NULL"]
    );
    let sparse = r#"[{"id": 1}, {"id": 2, "by": {"\u59d3\u540d": "ann"}}]"#;
    assert_eq!(shown(sparse, "--column name=by.姓名"), ["1 1 ∅", "1 2 ann"]);
    assert_eq!(shown("id,name\nnull,null\nTotal,x", ""), ["2 null ∅", "3 Total x"]);
}

#[test]
fn json_in_a_cell_keeps_its_backslashes_however_it_was_exported() {
    let json = r#"{"source":"puts(\"a\\n\");\n"}"#;
    let escaped = json.replace('\\', "\\\\");
    for file in [
        format!("id\tname\n1\t{json}"),
        format!("id|name\n1|{json}"),
        format!("id\tname\n1\t{escaped}"),
        format!("id,name\n1,\"{}\"", escaped.replace('"', "\\\"")),
        format!("id,name,at\n1,\"{}\",\\N", json.replace('"', "\"\"")),
    ] {
        assert_eq!(shown(&file, ""), [format!("2 1 {json}")], "{file}");
    }
}

#[test]
fn a_damaged_row_takes_no_other_with_it() {
    let file = b"id,name\n1,\"ann\n2,bob\n3,\"Li, Lei\"\n4,Li, Lei\n5\n6,\xff\n7,Zo\xc3\xab\n";
    let expected = [
        "2 a quote is not closed at the end of its cell",
        "3 2 bob",
        "4 3 Li, Lei",
        "5 the row has 3 cells and the header 2",
        "6 the row has 1 cells and the header 2",
        "7 name is not valid in the file's encoding",
        "8 7 Zoë",
    ];
    assert_eq!(shown(file, "--encoding utf-8"), expected);
    let rows = shown("{\"id\":\n{\"id\":2}\n{\"id\":3,\"id\":4}\n", "");
    assert_eq!(rows, ["1 the row is not valid JSON", "2 2 ∅", "3 two columns are named \"id\""]);
}

#[test]
fn a_huge_row_is_cut_off() {
    let file = format!("id,name\n1,{}\n2,José\n", "x".repeat(5 << 20));
    assert_eq!(shown(file, ""), ["2 the row is longer than 4 MiB and was cut off", "3 2 José"]);
}

#[test]
fn a_file_in_another_encoding_is_only_read_once_that_is_named() {
    // The first name is also valid UTF-8, where it means "ѧУ".
    let file = b"id,name\n1,\xd1\xa7\xd0\xa3\n2,\xc0\xee\n";
    assert_eq!(shown(file, "--encoding gbk"), ["2 1 学校", "3 2 李"]);
    let error = Reader::new(&file[..], COLUMNS, &options("")).err().unwrap().to_string();
    assert!(error.contains("line 3 isn't valid UTF-8") && error.contains("--encoding"), "{error}");
    assert_eq!(shown("\u{feff}id,name\n1,李", "--encoding gbk"), ["2 1 李"]);
}

#[test]
fn invalid_text_beyond_the_read_ahead_also_stops_the_reading() {
    let rows = format!("1,{}\n", "x".repeat(1 << 20)).repeat(5);
    let file = [b"id,name\n", rows.as_bytes(), b"2,Jos\xe9\n"].concat();
    let error = Reader::new(&file[..], COLUMNS, &options("")).unwrap().find_map(Result::err).unwrap();
    assert!(error.to_string().contains("line 7 isn't valid UTF-8"), "{error}");
    assert_eq!(shown(file, "--encoding windows-1252")[5], "7 2 José");
}

#[test]
fn written_cells_are_no_formulas() {
    assert_eq!(csv_line(["=1+1", "@a", "'-2", "a;=b", "it's \"x\""]), "'=1+1,'@a,''-2,\"a;=b\",\"it's \"\"x\"\"\"\r\n");
}

#[test]
fn the_notes_show_the_format_and_what_was_left_out() {
    let file = b"Results\nid;name;score\n1;Jos\xe9 M\xfcller;5\n;Total;5\n";
    let mut reader = Reader::new(&file[..], COLUMNS, &options("--encoding latin1")).unwrap();
    assert_eq!(reader.by_ref().count(), 1);
    let notes = reader.notes();
    assert!(notes.ignored_columns.contains("score"), "{notes:?}");
    assert_eq!(notes.format, "cells separated by ';', windows-1252");
    assert_eq!(notes.skipped_lines, [1, 4]);
}

#[test]
fn progress_follows_the_rows_and_not_the_read_ahead() {
    let mut reader = Reader::new(&b"id\n1\n2\n"[..], COLUMNS, &TableOptions::default()).unwrap();
    assert_eq!([(); 2].map(|()| reader.next().map(|_| reader.bytes_read())), [Some(5), Some(7)]);
}
