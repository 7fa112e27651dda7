//! A sheet keeps its cells, however a spreadsheet has saved it.

use judge_relay_tabular::{BOM, Sheet};

const CSV: &str =
    "ID,Vollständiger Name,Note,Text\r\n007, Jörg Müller ,-,\"a;\"\"b\"\"\nc\\\"\r\n=A1,NULL,\"7,5\",\r\n";

#[test]
fn every_form_gives_the_same_cells() {
    let with = |separator: &str| CSV.replace(',', separator).replace(&format!("7{separator}5"), "7,5");
    let utf_16 = format!("{BOM}{}", with("\t")).encode_utf16().flat_map(u16::to_le_bytes).collect();
    let latin_1 = with(";").chars().map(|c| u8::try_from(c).unwrap()).collect();
    let texts = [
        format!("{BOM}{CSV}"),
        CSV.replace("\r\n", "\n"),
        CSV.replace("\r\n", "\r"),
        CSV.replace("\r\n", ",,\r\n,,,,,\r\n"),
        CSV.trim_end_matches([',', '\r', '\n']).to_owned(),
        format!("sep=;\r\nWeek 1;;;\r\n\r\n{}", with(";")),
    ];
    for bytes in texts.map(String::into_bytes).into_iter().chain([utf_16, latin_1]) {
        // Only the last form needs the name. A grading has one encoding for all of its files.
        let sheet = Sheet::read_at_most(&bytes, "windows-1252".parse().ok(), usize::MAX).unwrap();
        assert_eq!(sheet.to_csv(), format!("{BOM}{CSV}"), "{}", bytes.escape_ascii());
    }
}

#[test]
fn damage_is_refused_with_its_line() {
    let long_row = format!("1,2,3,{}\n", "x".repeat(5 << 20));
    for (row, why) in [
        (&b"1,2,3,4,5\n"[..], "line 5 has 5 cells"),
        (&b"1,\"Ann,3,4\n2,\"Bob\",3,4\n"[..], "line 5 has a quote"),
        (
            &b"1,\xff,3,4\n"[..],
            "line 5 isn't valid UTF-8; save the file as UTF-8, or name its encoding with --encoding",
        ),
        (long_row.as_bytes(), "line 5 is longer"),
    ] {
        let message = Sheet::read(&[CSV.as_bytes(), row].concat()).unwrap_err().to_string();
        assert!(message.contains(why), "{message}");
    }
    assert!(Sheet::read(b"").unwrap_err().to_string().contains("no header"));
}

#[test]
fn no_lost_or_stray_quote_swallows_a_row() {
    let texts = ["ann", "\"ann\"", "\"\nann\"", "\",ann\"", "\"ann\n\"", "\"\""];
    for (first, second) in texts.iter().flat_map(|first| texts.map(|second| (first, second))) {
        let header = "id,a,b,c,d,e\n";
        let file = format!("{header}1,{first},x,{first}\n2,x,x,x\n3,{second},x,{second}\n4,x,x,x\n");
        let has_all_rows =
            |sheet: Sheet| ["1", "2", "3", "4"].iter().all(|id| sheet.rows.iter().any(|row| row.cells[0].contains(id)));
        assert!(has_all_rows(Sheet::read(file.as_bytes()).unwrap()));
        for (before, after) in (header.len()..file.len()).map(|at| file.split_at(at)) {
            let damaged =
                [format!("{before}\"{after}"), format!("{before}{}", after.strip_prefix('"').unwrap_or(after))];
            for file in damaged {
                assert!(Sheet::read(file.as_bytes()).ok().is_none_or(has_all_rows), "{file}");
            }
        }
    }
}
