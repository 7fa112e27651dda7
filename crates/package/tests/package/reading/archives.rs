//! Archives as people make them, links, damage and zip bombs.

use std::assert_matches;

use judge_relay_judging::problem::{FileHash, UploadOptions};
use judge_relay_package::{Bounds, Destination, Error, Input};
use rawzip::extra_fields::ExtraFieldId;
use serde_json::json;

use super::properties::{Files, files_of, uploaded, zip};
use super::{assert_refused, assert_warns, data, data_text, read, read_both};

const PAIRS: &str = "@tests/测试.in\n1 2\n@tests/测试.out\n3\n@submissions/accepted/a.py\n# 求两个整数的和\npass\n";
const PACKAGE: &str = "@problem.yaml\nvalidation: custom\nlimits:\n  memory: 99\n@.timelimit\n3\n@data/secret/测试.in\n1 2\n\
                       @data/secret/测试.ans\n3\n@output_validators/v.cc\n#include \"v.h\"\n@output_validators/v.h\nint i;\n";

fn gbk(text: &str) -> Vec<u8> {
    let known: [(char, [u8; 2]); 9] = [
        ('测', *b"\xb2\xe2"),
        ('试', *b"\xca\xd4"),
        ('求', *b"\xc7\xf3"),
        ('两', *b"\xc1\xbd"),
        ('个', *b"\xb8\xf6"),
        ('整', *b"\xd5\xfb"),
        ('数', *b"\xca\xfd"),
        ('的', *b"\xb5\xc4"),
        ('和', *b"\xba\xcd"),
    ];
    let bytes = |c: char| known.iter().find(|(one, _)| *one == c).map_or(vec![c as u8], |(_, pair)| pair.to_vec());
    text.chars().flat_map(bytes).collect()
}

fn refusal(zip: &[u8], bounds: &Bounds) -> Error {
    uploaded(zip, &UploadOptions::default(), bounds).unwrap_err()
}

#[test]
fn every_way_to_pack_a_problem_gives_the_same_definition() {
    for plain in [PAIRS, PACKAGE] {
        let changed = |path: fn(&str) -> String, content: fn(&str) -> Vec<u8>| -> Files {
            let text = |bytes| String::from_utf8(bytes).unwrap();
            let files = files_of(plain.as_bytes()).into_iter();
            files.map(|(name, bytes)| (path(&text(name)).into_bytes(), content(&text(bytes)))).collect()
        };
        let upper_case = |path: &str| match path.rsplit_once('.') {
            Some((stem, extension)) if !stem.is_empty() => format!("{stem}.{}", extension.to_uppercase()),
            _ => path.to_owned(),
        };
        let utf_16 = |text: &str| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let litter = files_of(b"@__MACOSX/a/._9.in\n@.DS_Store\n@a/b/.git/9.in\n@Thumbs.db\n");
        let variants = [
            [changed(|path| format!("a/b/{path}"), |text| text.into()), litter].concat(),
            changed(|path| format!("top/{path}").replace('/', "\\"), |text| text.into()),
            changed(upper_case, |text| text.into()),
            changed(|path| format!("./{path}"), |text| text.replace('\n', "\r\n").into()),
            changed(str::to_owned, |text| format!("\u{feff}{text}").into()),
            changed(str::to_owned, utf_16),
            files_of(&gbk(plain)),
            files_of(plain.as_bytes()).into_iter().rev().collect(),
        ];
        let expected = read(plain).definition;
        for (number, files) in variants.iter().enumerate() {
            assert_eq!(read_both(files, json!({"encoding": "gbk"})).unwrap().definition, expected, "variant {number}");
        }
    }
    assert_eq!(read("@e\u{301}.in\n@\u{e9}.out\n").definition.cases, ["é"]);
}

#[test]
fn the_second_byte_of_a_chinese_character_is_no_backslash() {
    let files = files_of(b"@top\\\xd5\x5c.in\n@top\\\xd5\x5c.out\n");
    assert_eq!(read_both(&files, json!({"encoding": "gbk"})).unwrap().definition.cases, ["誠"]);
}

#[test]
fn line_ends_are_converted_across_chunks_but_never_in_binary_or_kept_data() {
    let pair = |input: &[u8]| vec![(b"1.in".to_vec(), input.to_vec()), (b"1.out".to_vec(), Vec::new())];
    let packed = |input: &[u8], fields| read_both(&pair(input), fields).unwrap();
    // Lines of an odd length, so that some chunk ends between CR and LF.
    let unix: String = (0..70_000).map(|n| format!("{:03}\n", n * 7919 % 997)).collect();
    let windows = packed(unix.replace('\n', "\r\n").as_bytes(), json!({}));
    assert_eq!(windows.definition, packed(unix.as_bytes(), json!({})).definition);
    assert_warns(&windows, "converted in 1.in");
    for (input, fields) in
        [(&b"a\nb\r"[..], json!({})), (b"\0\r\n", json!({})), (b"\xef\xbb\xbfa\r\n", json!({"keep_bytes": true}))]
    {
        assert_eq!(data(&packed(input, fields))[0].1, input);
    }
}

#[test]
fn links_are_followed_inside_the_problem_only() {
    let package = read("@a/1.in\nx\n@a/1.out -> ../b/1.in\n@b -> a\n@c/2.in -> ../b/./1.out\n@c/2.out\ny\n");
    assert_eq!(package.definition.cases, ["a/1", "b/1", "c/2"]);
    assert_eq!(data_text(&package), "@1.in\nx\n@1.out\nx\n@2.in\nx\n@2.out\nx\n@3.in\nx\n@3.out\ny\n");
    for (links, expected) in [
        ("@1.out -> ../1.in", "the link 1.out leads out"),
        ("@1.out -> /1.in", "the link 1.out leads out"),
        ("@1.out -> gone", "leads to gone, which is missing"),
        ("@1.out -> 1.out", "loop"),
        ("@a/up -> ..", "loop"),
        ("@a/x -> ../b\n@b/y -> ../a", "loop"),
    ] {
        assert_refused(&format!("@1.in\n{links}\n"), json!({}), expected);
    }
    let doubling: String = (0..20).map(|n| format!("@{n}/a -> ../{0}\n@{n}/b -> ../{0}\n", n + 1)).collect();
    assert_refused(&format!("{doubling}@20/1.in\n"), json!({}), "more than 20000 files");
}

#[test]
fn odd_and_damaged_archives_are_refused_with_the_cause() {
    let of = |notation: &str| zip(&files_of(notation.as_bytes()));
    let sound = of("@1.in\ncontent\n@1.out\n");
    let header = sound.windows(4).position(|part| part == b"PK\x01\x02").unwrap();
    let changed = |at: usize, byte: u8| [&sound[..at], &[byte], &sound[at + 1..]].concat();
    for (zip, expected) in [
        (Vec::new(), "not a zip"),
        (sound[..header].to_vec(), "cut short"),
        (b"Rar!\x1a\x07\x01\x00".to_vec(), "packed with RAR"),
        (changed(sound.windows(7).position(|part| part == b"content").unwrap(), b'C'), "1.in cannot be read"),
        (changed(header + 8, 1), "1.in is encrypted"),
        (changed(header + 10, 14), "with the method Deflate"),
        // It states a smaller size than it has.
        (changed(header + 24, 1), "1.in cannot be read"),
        (of("@../1.in\n"), "leaves its folder"),
        (of("@1.in\n@./1.in\n"), "1.in is there twice"),
        (of("@1.in\n@1.IN\n"), "is there twice"),
        (of("@a\0b.in\n"), "control character"),
        (of(&format!("@{}.in\n", "a".repeat(400))), "more than 400 bytes"),
        (of("@a/problem.yaml\n@b/problem.yaml\n"), "several problems, in a/, b/"),
    ] {
        let error = refusal(&zip, &Bounds::default());
        assert!(matches!(&error, Error::Refused(message) if message.contains(expected)), "{expected}: {error:?}");
    }
}

#[test]
fn too_much_data_is_refused() {
    let bounds = Bounds { packed_bytes: 1000, unpacked_bytes: 4000 };
    let cases = |count: u8, content: fn(u8) -> Vec<u8>| {
        let case = |n| [(format!("{n}.in").into_bytes(), content(n)), (format!("{n}.out").into_bytes(), Vec::new())];
        zip(&(0..count).flat_map(case).collect())
    };
    let random = |n: u8| (0..20).flat_map(|part| FileHash::of(&[n, part]).0).collect();
    let hidden = zip(&(0..=20_000).map(|n| (format!(".{n}").into_bytes(), Vec::new())).collect());
    for (zip, expected) in [
        (cases(1, |_| vec![0; 1001]), "0.in has more than 1000 bytes"),
        (cases(5, |_| vec![0; 1000]), "has more than 4000 bytes"),
        (cases(2, random), "more than 1000 bytes as a zip"),
        (hidden, "more than 20000 files"),
    ] {
        let error = refusal(&zip, &bounds);
        assert!(matches!(&error, Error::TooLarge(message) if message.contains(expected)), "{expected}: {error:?}");
    }
    uploaded(&cases(3, |_| vec![0; 1000]), &UploadOptions::default(), &bounds).unwrap();
}

#[test]
fn a_local_zip_has_the_same_size_limit_as_a_sent_one() {
    let zip = zip(&files_of(b"@1.in\n1\n@1.out\n1\n@notes.txt\nnot used\n"));
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, &zip).unwrap();
    let read_up_to = |packed_bytes| {
        let input = Input::Local(file.path().into());
        let bounds = Bounds { packed_bytes, ..Bounds::default() };
        judge_relay_package::read(input, &UploadOptions::default(), &bounds, &Destination::default())
    };
    read_up_to(zip.len() as u64).unwrap();
    let error = read_up_to(zip.len() as u64 - 1).unwrap_err();
    assert_matches!(&error, Error::TooLarge(message) if message.contains("upload the folder"));
}

#[test]
fn other_encodings_are_converted_or_named() {
    let packed = |answer: &[u8]| {
        let files = vec![(b"data/secret/1.in".to_vec(), Vec::new()), (b"data/secret/1.ans".to_vec(), answer.to_vec())];
        read_both(&files, json!({"time_limit_ms": 1000})).unwrap()
    };
    let marked = "\u{feff}测😀\r\n";
    let encoded: [Vec<u8>; 2] = [
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ];
    for bytes in encoded {
        assert_eq!(data_text(&packed(&bytes)), "@1.in\n@1.out\n测😀\n");
    }
    // A chunk ends within one of these characters.
    let long = "测".repeat(30_000).into_bytes();
    assert_eq!(packed(&long).warnings, [""; 0]);
    for bytes in [[long, gbk("测")].concat(), b"1\0\n\0".to_vec(), b"\xff\xfe\x01\x02\0\0".to_vec()] {
        let package = packed(&bytes);
        assert_warns(&package, "not text in UTF-8, which programs read and print: data/secret/1.ans");
        assert_eq!(data(&package)[1].1, bytes);
    }
}

#[test]
fn a_valid_unicode_path_replaces_the_name() {
    const PLAIN: &str = "Egl_.py";
    let field = |version: u8, of: &str, path: &[u8]| {
        [&[version][..], &rawzip::crc32(of.as_bytes()).to_le_bytes(), path].concat()
    };
    for (field, expected) in [
        (field(1, PLAIN, "Eglė.py".as_bytes()), "Eglė.py"),
        (field(1, "renamed since", b"other.py"), PLAIN),
        (field(2, PLAIN, b"other.py"), PLAIN),
        (field(1, PLAIN, b"\xff.py"), PLAIN),
        (field(1, PLAIN, &[b'a'; 2000]), PLAIN),
        (field(1, PLAIN, b""), PLAIN),
        (vec![1], PLAIN),
    ] {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut zip = rawzip::ZipArchiveWriter::new(file.as_file());
        let builder =
            zip.new_file(PLAIN).extra_field(ExtraFieldId::INFO_ZIP_UNICODE_PATH, &field, rawzip::Header::CENTRAL);
        let (mut entry, config) = builder.unwrap().start().unwrap();
        let descriptor = config.wrap(&mut entry).finish().unwrap().1;
        entry.finish(descriptor).unwrap();
        zip.finish().unwrap();
        assert_eq!(judge_relay_package::Archive::entries(file.path(), None).unwrap(), [expected]);
    }
}

#[test]
fn a_students_archive_is_read_up_to_its_limit() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::File::create(folder.path().join("large")).unwrap().set_len(32 << 20).unwrap();
    std::fs::write(folder.path().join("small"), "1").unwrap();
    let mut archive = judge_relay_package::Archive::open(folder.path(), None).unwrap();
    assert!(archive.read("large", 1).is_err(), "a file that is refused counts for nothing");
    for _ in 0..8 {
        assert!(archive.read("large", usize::MAX).is_ok());
    }
    assert!(matches!(archive.read("small", usize::MAX), Err(judge_relay_package::Error::TooLarge(_))));
}

#[test]
fn a_download_is_unpacked_only_into_its_folder() {
    let unpack = |files: &[(&str, &str)]| {
        let folder = tempfile::tempdir().unwrap();
        let zip = folder.path().join("all.zip");
        let files = files.iter().map(|(path, text)| (path.as_bytes().to_vec(), text.as_bytes().to_vec())).collect();
        std::fs::write(&zip, super::zip(&files)).unwrap();
        let unpacked = judge_relay_package::unpack(Input::Local(zip), &folder.path().join("files"), 4, |_| 3, None);
        unpacked.map(|()| folder).map_err(|error| error.to_string())
    };
    let folder = unpack(&[(". Ann/a.py", "1"), (". Ann/a.PY", "2"), ("bob\\a.py", "34")]).unwrap();
    for (path, text) in [(". Ann/a.py", "1"), (". Ann/a.PY", "2"), ("bob/a.py", "34")] {
        assert_eq!(std::fs::read_to_string(folder.path().join("files").join(path)).unwrap(), text);
    }
    assert!(unpack(&[("./", ""), ("week2/cem/", "")]).unwrap().path().join("files/week2/cem").is_dir());
    assert!(unpack(&[("../cem/", "")]).unwrap_err().contains("leaves its folder"));
    assert!(unpack(&[("a.py", "123"), ("b.py", "45")]).unwrap_err().contains("more than"));
    assert_eq!(std::fs::read(unpack(&[("a.py", "12345")]).unwrap().path().join("files/a.py")).unwrap(), b"123");
    let nested = Vec::from_iter((0..1_001).map(|number| format!("{number}/{}a.py", "a/".repeat(19))));
    assert!(unpack(&Vec::from_iter(nested.iter().map(|path| (&**path, "")))).unwrap_err().contains("20000 folders"));
    assert!(unpack(&[("a.py", "1"), ("a.py", "2")]).unwrap_err().contains("a.py: File exists"));
    assert!(unpack(&[("xx/a.py", "1"), ("xx", "2")]).unwrap_err().contains("xx: File exists"));

    let bytes = super::zip(&vec![(b"../a.py".to_vec(), b"1".to_vec())]);
    let zip = folder.path().join("all.zip");
    std::fs::write(&zip, bytes).unwrap();
    let refused =
        judge_relay_package::unpack(Input::Local(zip), &folder.path().join("files"), 4, |_| 3, None).unwrap_err();
    assert!(refused.to_string().contains("leaves its folder") && !folder.path().join("a.py").exists());
}
