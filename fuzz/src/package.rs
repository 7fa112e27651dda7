//! The properties of the reader of problems.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs;
use std::io::Write;
use std::os::unix::ffi::OsStrExt;
use std::time::SystemTime;

use judge_relay_judging::problem::{Definition, Details, FileHash, UploadOptions};
use judge_relay_package::{Bounds, Destination, Error, Input, Package, read, write_zip};

/// The paths and contents of files. A path `link -> target` stands for a symbolic link.
pub type Files = Vec<(Vec<u8>, Vec<u8>)>;

/// In this notation, which survives changes better than a zip, each line `@path` begins a file.
pub fn files_of(notation: &[u8]) -> Files {
    let mut files = Files::new();
    for line in notation.split_inclusive(|byte| *byte == b'\n') {
        match (line.strip_prefix(b"@"), files.last_mut()) {
            (Some(path), _) => files.push((path.trim_ascii().to_vec(), Vec::new())),
            (None, Some((_, content))) => content.extend(line),
            (None, None) => {}
        }
    }
    files
}

/// A zip without compression, whose names are exactly these bytes.
pub fn zip(files: &Files) -> Vec<u8> {
    let mut zip = rawzip::ZipArchiveWriter::new(Vec::new());
    for (path, content) in files {
        let (path, content, mode) = match path.windows(4).position(|part| part == b" -> ") {
            Some(at) => (&path[..at], &path[at + 4..], 0o120_777),
            None => (&path[..], &content[..], 0o100_644),
        };
        let entry = zip.new_file(rawzip::path::EntryPath::verbatim(path)).unix_permissions(mode);
        let (mut entry, config) = entry.start().expect("a header");
        let mut writer = config.wrap(&mut entry);
        writer.write_all(content).expect("memory");
        let (_, descriptor) = writer.finish().expect("memory");
        entry.finish(descriptor).expect("memory");
    }
    zip.finish().expect("memory")
}

/// A temporary folder with these files.
pub fn folder(files: &Files) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (path, content) in files {
        let link = str::from_utf8(path).ok().and_then(|path| path.split_once(" -> "));
        let path = folder.path().join(OsStr::from_bytes(link.map_or(&path[..], |(link, _)| link.as_bytes())));
        fs::create_dir_all(path.parent().expect("a parent")).expect("room for it");
        match link {
            Some((_, target)) => std::os::unix::fs::symlink(target, path).expect("room for it"),
            None => fs::write(path, content).expect("room for it"),
        }
    }
    folder
}

pub fn file_with(content: &[u8]) -> fs::File {
    let mut file = tempfile::tempfile().expect("a temporary file");
    file.write_all(content).expect("room for it");
    file
}

pub fn uploaded(zip: &[u8], options: &UploadOptions, bounds: &Bounds) -> Result<Package, Error> {
    read(Input::Uploaded(file_with(zip)), options, bounds, &Destination::default())
}

/// The zip that a download of this package gives.
pub fn downloaded(package: &Package) -> Vec<u8> {
    let files: BTreeMap<_, _> = package.files.iter().map(|file| (file.hash, content(package, file.hash))).collect();
    let data = file_with(&files[&package.definition.data]);
    let mut zip = Vec::new();
    write_zip(&package.definition, &package.details, data, &files, SystemTime::now(), &mut zip).expect("a zip");
    zip
}

/// A download uploads to the same version.
pub fn check_download(package: &Package) {
    let again = uploaded(&downloaded(package), &UploadOptions::default(), &Bounds::default()).expect("our own zip");
    assert_eq!(again.definition, package.definition);
    let Details { options, stated, .. } = package.details.clone();
    assert_eq!(Details { options, stated, ..again.details }, package.details);
}

pub fn content(package: &Package, hash: FileHash) -> Vec<u8> {
    let file = package.files.iter().find(|file| file.hash == hash).expect("the file is listed");
    let mut bytes = vec![0; file.size as usize];
    package.read_at(file, 0, &mut bytes).expect("it can be read");
    bytes
}

/// Any upload is refused, or gives a definition that PostgreSQL can store, with exactly the files that it names.
pub fn package(data: &[u8]) {
    let bytes = if data.starts_with(b"PK") { data.to_vec() } else { zip(&files_of(data)) };
    let bounds = Bounds { packed_bytes: 1 << 20, unpacked_bytes: 1 << 20 };
    let package = match uploaded(&bytes, &UploadOptions::default(), &bounds) {
        Err(Error::Refused(_) | Error::TooLarge(_)) => return,
        other => other.expect("bad input is not a fault of the service"),
    };
    let json = serde_json::to_string(&package.definition).expect("JSON");
    assert!(!json.replace("\\\\", "").contains("\\u0000") && !package.definition.cases.is_empty(), "{json}");
    assert_eq!(serde_json::from_str::<Definition>(&json).expect("our own JSON"), package.definition);
    check_download(&package);
    let named = package.definition.files();
    assert_eq!(package.files.len(), named.len());
    assert_eq!(named.iter().map(|hash| FileHash::of(&content(&package, *hash))).collect::<BTreeSet<_>>(), named);
}
