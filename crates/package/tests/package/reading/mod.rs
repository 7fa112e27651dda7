//! Problems as folders and zips: how they are read. Files are written as in `properties::files_of`.

mod archives;
mod checker_points;
mod cms;
mod domjudge;
mod download;
mod encodings;
mod expectations;
mod hydro;
mod icpc;
mod icpc_scoring;
mod included;
mod ioi;
mod kept_options;
mod layouts;
mod line_markers;
mod misread;
mod pairs;
mod polygon;
#[path = "../../../../../fuzz/src/package.rs"]
#[expect(dead_code, reason = "only the fuzzer and the corpus test call `package`")]
mod properties;
mod tar_files;
mod whole_words;

use std::io::Read;

use judge_relay_judging::problem::UploadOptions;
use judge_relay_package::{Bounds, Destination, Error, Input, Package};
use serde_json::{Value, json};

use self::properties::{Files, content, files_of, folder, uploaded, zip};

fn options(fields: Value) -> UploadOptions {
    serde_json::from_value(fields).unwrap()
}

/// Reads the files as a folder and as a zip, which must agree with each other and with a download.
fn read_both(files: &Files, fields: Value) -> Result<Package, Error> {
    let (options, bounds, folder) = (options(fields), Bounds::default(), folder(files));
    let local =
        judge_relay_package::read(Input::Local(folder.path().into()), &options, &bounds, &Destination::default());
    let zipped = uploaded(&zip(files), &options, &bounds);
    match (&local, &zipped) {
        (Ok(local), Ok(zipped)) => {
            assert_eq!((&local.definition, &local.warnings), (&zipped.definition, &zipped.warnings));
            assert_eq!(local.details, zipped.details);
            properties::check_download(zipped);
        }
        (Err(local), Err(zipped)) => assert_eq!(local.to_string(), zipped.to_string()),
        _ => panic!("the folder gives {local:?}, and the zip {zipped:?}"),
    }
    zipped
}

fn read_with(notation: &str, fields: Value) -> Package {
    read_both(&files_of(notation.as_bytes()), fields).unwrap_or_else(|error| panic!("{error}, for\n{notation}"))
}

fn read(notation: &str) -> Package {
    read_with(notation, json!({}))
}

#[track_caller]
fn assert_refused(notation: &str, fields: Value, expected: &str) {
    let message = read_both(&files_of(notation.as_bytes()), fields).expect_err(notation).to_string();
    assert!(message.contains(expected), "{message:?} lacks {expected:?}, for\n{notation}");
}

#[track_caller]
fn assert_warns(package: &Package, expected: &str) {
    assert!(package.warnings.iter().any(|warning| warning.contains(expected)), "{:?}", package.warnings);
}

#[track_caller]
fn assert_no_warning(package: &Package, unexpected: &str) {
    assert!(package.warnings.iter().all(|warning| !warning.contains(unexpected)), "{:?}", package.warnings);
}

/// The names and contents in the flat zip.
fn data(package: &Package) -> Vec<(String, Vec<u8>)> {
    let archive = rawzip::ZipArchive::from_slice(content(package, package.definition.data)).unwrap();
    let mut files = Vec::new();
    for header in archive.entries().map(Result::unwrap) {
        let (entry, mut bytes) = (archive.get_entry(header.wayfinder()).unwrap(), Vec::new());
        entry.verifying_reader(flate2::read::DeflateDecoder::new(entry.data())).read_to_end(&mut bytes).unwrap();
        files.push((String::from_utf8(header.file_path().as_ref().to_vec()).unwrap(), bytes));
    }
    files
}

/// The same in the notation of the tests.
fn data_text(package: &Package) -> String {
    data(package).into_iter().map(|(name, bytes)| format!("@{name}\n{}", String::from_utf8(bytes).unwrap())).collect()
}

/// The stored source of the checker or interactor, without its line markers.
fn jury_source(package: &Package) -> String {
    marked_jury_source(package).split_inclusive('\n').filter(|line| !line.starts_with("#line ")).collect()
}

fn marked_jury_source(package: &Package) -> String {
    String::from_utf8(content(package, package.definition.judging.jury_program().unwrap().program.source)).unwrap()
}

fn read_for_heng(notation: &str, fields: Value) -> Package {
    read_into(&Destination { is_heng: true, ..Destination::default() }, notation, fields)
}

/// Reads the files as the version that follows `current`.
fn read_after(current: &Package, notation: &str, fields: Value) -> Package {
    let current = Some((current.definition.clone(), current.details.clone()));
    read_into(&Destination { current, ..Destination::default() }, notation, fields)
}

fn read_into(destination: &Destination, notation: &str, fields: Value) -> Package {
    try_into(destination, notation, fields).unwrap()
}

fn try_into(destination: &Destination, notation: &str, fields: Value) -> Result<Package, Error> {
    let input = Input::Uploaded(properties::file_with(&zip(&files_of(notation.as_bytes()))));
    judge_relay_package::read(input, &options(fields), &Bounds::default(), destination)
}

/// Cases with these names, each with an input of its own.
fn cases(names: &str) -> String {
    names.split(' ').map(|name| format!("@{name}.in\n{name}\n@{name}.ans\n")).collect()
}

/// The name, points, rule, cases and required groups of each group.
fn groups(package: &Package) -> Vec<String> {
    let groups = package.definition.groups.iter();
    groups.map(|one| format!("{} {} {} {:?} {:?}", one.name, one.points, one.rule, one.cases, one.requires)).collect()
}
