//! Lists the entries of a folder or a zip, within limits, and decodes their names.

use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use judge_relay_judging::encoding::Encoding;
use rawzip::extra_fields::ExtraFieldId;
use rawzip::{CompressionMethod, FileReader, ZipArchive, ZipArchiveEntryWayfinder, ZipFileHeaderRecord};

use super::{ENTRIES_MAX, PATH_BYTES_MAX, is_hidden, names, unreadable};
use crate::{Error, Input, refuse};

pub const GZIP_MAGIC: &[u8] = b"\x1f\x8b";
/// The first bytes of the archives that are not zips.
const OTHER_ARCHIVES: [(&[u8], &str); 5] =
    [(b"Rar!", "RAR"), (b"7z\xbc\xaf", "7z"), (GZIP_MAGIC, "gzip"), (b"\xfd7zXZ", "xz"), (b"BZh", "bzip2")];

#[derive(Clone)]
pub enum Entry {
    File(Content),
    /// A symbolic link, with its target.
    Link(Vec<u8>),
    /// A symbolic link, whose content is its target.
    ZippedLink(Content),
}

#[derive(Clone)]
pub struct Content {
    pub location: FileLocation,
    pub size: u64,
    /// The number of the entry, which links to it share.
    pub id: usize,
}

#[derive(Clone)]
pub enum FileLocation {
    /// A link that cannot be followed, or another entry without content, with the message for its reader.
    BrokenLink(Rc<str>),
    Disk(Rc<Path>),
    /// An uncompressed range of a larger file.
    Part {
        file: Rc<File>,
        offset: u64,
    },
    Zip {
        wayfinder: ZipArchiveEntryWayfinder,
        method: CompressionMethod,
        is_encrypted: bool,
    },
}

/// An entry whose name is not yet decoded.
pub struct Raw {
    pub name: Vec<u8>,
    pub is_marked_utf_8: bool,
    pub entry: Entry,
}

type Zip = ZipArchive<FileReader>;

pub struct Listing {
    pub zip: Option<Zip>,
    pub entries: Vec<(String, Entry)>,
    /// The first name that can't be decoded, as [`names::escaped`] spells it.
    pub unreadable_name: Option<String>,
}

/// `encoding` is that of the names, unless they're UTF-8.
pub fn list(input: Input, encoding: Option<Encoding>) -> Result<Listing, Error> {
    let (zip, raw) = list_raw(input)?;
    Ok(with_decoded_names(zip, raw, encoding))
}

pub fn list_raw(input: Input) -> Result<(Option<Zip>, Vec<Raw>), Error> {
    match input {
        Input::Local(path) if path.is_dir() => Ok((None, list_folder(&path)?)),
        Input::Local(path) => list_zip(File::open(&path).map_err(|error| unreadable(path.display(), error))?),
        Input::Uploaded(file) => list_zip(file),
    }
}

pub fn with_decoded_names(zip: Option<Zip>, raw: Vec<Raw>, encoding: Option<Encoding>) -> Listing {
    // Some names in GBK are valid UTF-8 too, so all names decide together.
    let has_code_page = raw.iter().any(|one| !one.is_marked_utf_8 && str::from_utf8(&one.name).is_err());
    let mut unreadable_name = None;
    let mut entries = Vec::new();
    for Raw { name, is_marked_utf_8, entry } in raw {
        let as_utf_8 = str::from_utf8(&name).ok().filter(|text| text.is_ascii() || is_marked_utf_8 || !has_code_page);
        let text = as_utf_8.map(str::to_owned).or_else(|| names::decode(&name, encoding));
        if text.is_none() {
            unreadable_name.get_or_insert_with(|| names::escaped(&name));
        }
        entries.push((text.unwrap_or_else(|| names::escaped(&name)), entry));
    }
    Listing { zip, entries, unreadable_name }
}

pub fn check_limits(count: usize, name: &[u8]) -> Result<(), Error> {
    if count > ENTRIES_MAX {
        let advice = "leave out what judging does not need";
        return Err(Error::TooLarge(format!("there are more than {ENTRIES_MAX} files and folders; {advice}")));
    }
    if name.len() > PATH_BYTES_MAX {
        let start = String::from_utf8_lossy(&name[..60]);
        refuse!("the path that begins with {start:?} has more than {PATH_BYTES_MAX} bytes; shorten it");
    }
    Ok(())
}

fn list_zip(file: File) -> Result<(Option<Zip>, Vec<Raw>), Error> {
    let mut start = vec![0; 4096];
    let length = file.read_at(&mut start, 0).unwrap_or(0);
    start.truncate(length);
    if let Some((_, kind)) = OTHER_ARCHIVES.iter().find(|(magic, _)| start.starts_with(magic)) {
        refuse!("the file is packed with {kind}; unpack it, and make a zip");
    }
    // One header with the longest name, extra field and comment fits.
    let mut buffer = vec![0; 256 << 10];
    let Ok(zip) = ZipArchive::from_file(file, &mut buffer) else {
        if String::from_utf8_lossy(&start).contains("<fps") {
            refuse!("the file is in the format FPS, which is not supported; upload each problem's tests as pairs");
        }
        refuse!("the file is not a zip, or it was cut short")
    };
    let (mut entries, mut raw) = (zip.entries(&mut buffer), Vec::new());
    while let Some(header) = entries.next_entry().map_err(|error| unreadable("the zip", error))? {
        let mut name: Vec<u8> = header.file_path().as_ref().to_vec();
        check_limits(raw.len() + 1, &name)?;
        let unicode_path = unicode_path(&header);
        if let Some(path) = &unicode_path {
            name.clone_from(path);
        }
        // Some programs mark a folder only by its mode.
        if header.mode().value() & 0o170_000 == 0o040_000 {
            name.push(b'/');
        }
        let (wayfinder, method, flags) = (header.wayfinder(), header.compression_method(), header.flags());
        let content = Content {
            location: FileLocation::Zip { wayfinder, method, is_encrypted: flags.is_encrypted() },
            // Much compressed data can unpack to nothing, and any number of entries can share it.
            size: header.uncompressed_size_hint().max(header.compressed_size_hint() / 2),
            id: raw.len(),
        };
        let entry = if header.mode().is_symlink() { Entry::ZippedLink(content) } else { Entry::File(content) };
        raw.push(Raw { name, is_marked_utf_8: flags.is_utf8() || unicode_path.is_some(), entry });
    }
    Ok((Some(zip), raw))
}

/// WinRAR and others write the name in a code page, and add it in UTF-8 as the extra field Unicode Path. The field
/// has the checksum of the plain name, so it's void once another program has renamed the entry.
fn unicode_path(header: &ZipFileHeaderRecord<'_>) -> Option<Vec<u8>> {
    const VERSION: u8 = 1;
    /// A byte of a code page takes up to three in UTF-8.
    const BYTES_MAX: usize = 3 * PATH_BYTES_MAX;
    let (_, field) = header.extra_fields().find(|(id, _)| *id == ExtraFieldId::INFO_ZIP_UNICODE_PATH)?;
    let checksum = rawzip::crc32(header.file_path().as_ref()).to_le_bytes();
    let path = field.strip_prefix(&[VERSION])?.strip_prefix(&checksum)?;
    ((1..=BYTES_MAX).contains(&path.len()) && str::from_utf8(path).is_ok()).then(|| path.to_vec())
}

fn list_folder(top: &Path) -> Result<Vec<Raw>, Error> {
    let (mut raw, mut folders, mut count) = (Vec::new(), vec![PathBuf::new()], 0);
    while let Some(folder) = folders.pop() {
        let failed = |error: std::io::Error| unreadable(top.join(&folder).display(), error);
        for found in fs::read_dir(top.join(&folder)).map_err(failed)? {
            let found = found.map_err(failed)?;
            if found.file_name().to_str().is_some_and(is_hidden) {
                continue;
            }
            let path = folder.join(found.file_name());
            count += 1;
            check_limits(count, path.as_os_str().as_bytes())?;
            // This does not follow links.
            let metadata = found.metadata().map_err(failed)?;
            let entry = if metadata.is_dir() {
                folders.push(path);
                continue;
            } else if metadata.is_symlink() {
                Entry::Link(fs::read_link(found.path()).map_err(failed)?.as_os_str().as_bytes().to_vec())
            } else if metadata.is_file() {
                Entry::File(Content {
                    location: FileLocation::Disk(found.path().into()),
                    size: metadata.len(),
                    id: raw.len(),
                })
            } else {
                refuse!("{} is not a regular file; remove it", path.display());
            };
            raw.push(Raw { name: path.as_os_str().as_bytes().to_vec(), is_marked_utf_8: false, entry });
        }
    }
    Ok(raw)
}
