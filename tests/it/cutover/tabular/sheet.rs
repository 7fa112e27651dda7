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
        assert_eq!(Sheet::read(&bytes[..]).unwrap().to_csv(), format!("{BOM}{CSV}"), "{}", bytes.escape_ascii());
    }
}

#[test]
fn damage_is_refused_with_its_line() {
    let long_row = format!("1,2,3,{}\n", "x".repeat(5 << 20));
    for (row, why) in [
        (&b"1,2,3,4,5\n"[..], "line 5 has 5 cells"),
        (&b"1,\"Ann,3,4\n2,\"Bob\",3,4\n"[..], "line 5 has a quote"),
        (&b"1,\xff,3,4\n"[..], "line 5 has bytes"),
        (long_row.as_bytes(), "line 5 is longer"),
    ] {
        let message = Sheet::read(&[CSV.as_bytes(), row].concat()[..]).unwrap_err().to_string();
        assert!(message.contains(why), "{message}");
    }
    assert!(Sheet::read(&b""[..]).unwrap_err().to_string().contains("no header"));
}
