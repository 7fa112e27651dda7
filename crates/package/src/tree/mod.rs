//! The files of a folder or zip by path, without the traces of how they were packed.
//!
//! Paths have `/`, are in Unicode's composed form and have extensions in lower case. Hidden files are
//! gone, and links are resolved. A path is only a key: nothing is ever written to it.

mod links;
pub mod listing;
mod names;
pub mod tar_listing;
pub mod text_links;
pub mod unpack;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::ops::Bound;
use std::rc::Rc;

use flate2::read::DeflateDecoder;
use judge_relay_judging::encoding::Encoding;
use rawzip::{CompressionMethod, FileReader, ZipArchive};
use unicode_normalization::UnicodeNormalization;

use self::listing::{Content, Entry, FileLocation, Listing};
use crate::outside::{self, Programs};
use crate::source_text::SourceText;
use crate::{Error, Input, refuse};

/// The most files and folders, counting those that a link to a folder repeats.
const ENTRIES_MAX: usize = 20_000;
const PATH_BYTES_MAX: usize = 400;
const HEAD_BYTES: u64 = 16 << 10;

/// A path that is not listed, and reads as an empty file.
pub const EMPTY_FILE: &str = "/dev/null";

/// A folder with one of these is an ICPC package.
pub const PACKAGE_FILES: [&str; 2] = ["problem.yaml", "domjudge-problem.ini"];

pub struct Tree {
    zip: Option<Rc<ZipArchive<FileReader>>>,
    files: BTreeMap<String, Content>,
    /// The extensions that were not in lower case, by the path with [`Tree::top`].
    extensions: Rc<BTreeMap<String, String>>,
    /// The folders above the problem, each with its `/`.
    pub top: String,
    /// Whether options may name other files of this machine.
    pub is_local: bool,
    /// The programs from elsewhere that came with the zip.
    pub outside: Rc<Programs>,
    /// The encoding of the names and texts that aren't UTF-8.
    pub encoding: Option<Encoding>,
}

impl Tree {
    pub fn open(input: Input, encoding: Option<Encoding>) -> Result<Tree, Error> {
        let is_local = matches!(input, Input::Local(_));
        let listing = listing::list(input, encoding)?;
        let sent = listing.entries.iter().find(|(name, _)| name == outside::FILE).cloned();
        let mut tree = Tree { is_local, ..Tree::of(listing, encoding)? };
        if let Some((name, Entry::File(content))) = sent {
            tree.outside = Rc::new(outside::parse(&tree.bytes(&name, &content, outside::BYTES_MAX)?)?);
        }
        Ok(tree)
    }

    pub fn of(Listing { zip, entries, .. }: Listing, encoding: Option<Encoding>) -> Result<Tree, Error> {
        let mut tree = Tree {
            zip: zip.map(Rc::new),
            files: BTreeMap::new(),
            extensions: Rc::default(),
            top: String::new(),
            is_local: false,
            outside: Rc::default(),
            encoding,
        };
        let (mut files, mut links) = (BTreeMap::new(), BTreeMap::new());
        for (name, entry) in entries {
            let Some(path) = clean(&name)? else { continue };
            if files.contains_key(&path) || links.contains_key(&path) {
                refuse!("{path} is there twice; keep one");
            }
            let target = match entry {
                Entry::File(content) => {
                    files.insert(path, content);
                    continue;
                }
                Entry::Link(target) => target,
                Entry::ZippedLink(content) => tree.bytes(&path, &content, PATH_BYTES_MAX)?,
            };
            let target = str::from_utf8(&target)
                .ok()
                .map(str::to_owned)
                .or_else(|| names::decode(&target, encoding))
                .unwrap_or_else(|| names::escaped(&target));
            links.insert(path, target.nfc().collect());
        }
        for (path, content) in links::resolve(files, &links)? {
            let plain = with_plain_extension(&path);
            if plain != path {
                Rc::make_mut(&mut tree.extensions).insert(plain.clone(), split_extension(&path).1.to_owned());
            }
            if tree.files.insert(plain, content).is_some() {
                refuse!("{path} is there twice, with the extension in upper and in lower case; keep one");
            }
        }
        Ok(tree)
    }

    /// The files below `folder`, by their paths from there.
    pub fn within(&self, folder: &str) -> Tree {
        let files =
            below(&self.files, folder).map(|(path, content)| (path[folder.len()..].to_owned(), content.clone()));
        Tree { top: format!("{}{folder}", self.top), ..self.with_files(files.collect()) }
    }

    /// The same files, of which those in `links` are links to these targets, and those in `names` get these paths.
    pub fn corrected<'a>(
        &self,
        links: &BTreeMap<String, String>,
        names: impl Iterator<Item = (&'a str, &'a str)>,
    ) -> Result<Tree, Error> {
        let mut files = self.files.clone();
        files.retain(|path, _| !links.contains_key(path));
        let mut files = links::resolve(files, links)?;
        for (old, new) in names {
            if let Some(content) = files.remove(old) {
                files.insert(new.to_owned(), content);
            }
        }
        Ok(self.with_files(files))
    }

    fn with_files(&self, files: BTreeMap<String, Content>) -> Tree {
        Tree {
            zip: self.zip.clone(),
            files,
            extensions: Rc::clone(&self.extensions),
            top: self.top.clone(),
            is_local: self.is_local,
            outside: Rc::clone(&self.outside),
            encoding: self.encoding,
        }
    }

    /// The path with its extension as the uploader wrote it.
    pub fn spelling(&self, path: &str) -> String {
        match self.extensions.get(&format!("{}{path}", self.top)) {
            Some(extension) => format!("{}.{extension}", split_extension(path).0),
            None => path.to_owned(),
        }
    }

    /// Refuses the broken links among the paths that matter. Such a link may stand for a whole folder.
    pub fn check_links(&self, matters: impl Fn(&str) -> bool) -> Result<(), Error> {
        match self.below("").filter(|path| matters(path)).find_map(|path| self.broken_link(path)) {
            Some(message) => refuse!("{message}"),
            None => Ok(()),
        }
    }

    /// The message for a link that cannot be followed.
    pub fn broken_link(&self, path: &str) -> Option<&str> {
        match &self.files.get(path)?.location {
            FileLocation::BrokenLink(message) => Some(message),
            _ => None,
        }
    }

    /// A number that a file shares with the links to it.
    pub fn id(&self, path: &str) -> Result<usize, Error> {
        Ok(self.content(path)?.id)
    }

    /// The start of a file, to tell its format. It is empty if the file cannot be read.
    pub fn head(&self, path: &str) -> String {
        let mut bytes = Vec::new();
        match self.reader(path).map(|reader| reader.take(HEAD_BYTES).read_to_end(&mut bytes)) {
            Ok(Ok(_)) => Encoding::of(&bytes, None).decode_lossy(&bytes).0,
            _ => String::new(),
        }
    }

    /// The whole of a small file.
    pub fn exact_bytes(&self, path: &str, bytes_max: usize) -> Result<Vec<u8>, Error> {
        self.bytes(path, self.content(path)?, bytes_max)
    }

    /// The whole of a small file in UTF-8, unconverted.
    pub fn exact_text(&self, path: &str, bytes_max: usize) -> Result<String, Error> {
        String::from_utf8(self.exact_bytes(path, bytes_max)?).map_err(|error| unreadable(path, error))
    }

    pub fn is_icpc_package(&self) -> bool {
        PACKAGE_FILES.iter().any(|name| self.has(name))
            || ["output_validator/", "output_validators/"].iter().any(|folder| self.has_below(folder))
    }

    pub fn has(&self, path: &str) -> bool {
        self.files.contains_key(path)
    }

    pub fn has_below(&self, folder: &str) -> bool {
        self.below(folder).next().is_some()
    }

    /// The paths that begin with `folder`, which is empty or ends with `/`.
    pub fn below<'a>(&'a self, folder: &'a str) -> impl Iterator<Item = &'a str> {
        below(&self.files, folder).map(|(path, _)| path.as_str())
    }

    /// The file that a person means, who may have written `\`, `..` or the folders on top.
    pub fn find(&self, written: &str) -> Option<String> {
        let mut parts = Vec::new();
        for part in written.split(['/', '\\']) {
            match part {
                "" | "." => {}
                ".." => parts.truncate(parts.len().checked_sub(1)?),
                _ => parts.push(part),
            }
        }
        let top = format!("/{}", self.top);
        let without = |count: usize| {
            let is_top = count == 0 || top.ends_with(&format!("/{}/", parts[..count].join("/")));
            let path = with_plain_extension(&parts[count..].join("/").nfc().collect::<String>());
            (is_top && self.has(&path)).then_some(path)
        };
        (0..parts.len()).find_map(without)
    }

    /// Reading the file gives no more than this, and reads no more than twice this of the zip.
    pub fn size(&self, path: &str) -> u64 {
        self.files.get(path).map_or(0, |content| content.size)
    }

    pub fn reader(&self, path: &str) -> Result<Box<dyn Read + '_>, Error> {
        if path == EMPTY_FILE {
            return Ok(Box::new(std::io::empty()));
        }
        reader_of(self.zip.as_deref(), path, self.content(path)?)
    }

    /// The whole of a small source or settings file. Only its comments may have invalid bytes.
    pub fn text(&self, path: &str, bytes_max: usize) -> Result<String, Error> {
        Ok(self.source(path, bytes_max)?.check()?.normalized())
    }

    /// The same, for a caller that can cope with invalid bytes.
    pub fn source(&self, path: &str, bytes_max: usize) -> Result<SourceText, Error> {
        Ok(SourceText::decode(path, &self.exact_bytes(path, bytes_max)?, self.encoding))
    }

    fn content(&self, path: &str) -> Result<&Content, Error> {
        self.files.get(path).ok_or_else(|| unreadable(path, "it does not exist"))
    }

    fn bytes(&self, path: &str, content: &Content, bytes_max: usize) -> Result<Vec<u8>, Error> {
        if content.size > bytes_max as u64 {
            refuse!("{path} must have at most {bytes_max} bytes");
        }
        let mut bytes = Vec::new();
        reader_of(self.zip.as_deref(), path, content)?
            .read_to_end(&mut bytes)
            .map_err(|error| unreadable(path, error))?;
        Ok(bytes)
    }
}

pub fn reader_of<'a>(
    zip: Option<&'a ZipArchive<FileReader>>,
    path: &str,
    content: &Content,
) -> Result<Box<dyn Read + 'a>, Error> {
    match (&content.location, zip) {
        (FileLocation::BrokenLink(message), _) => refuse!("{message}"),
        (FileLocation::Disk(file), _) => {
            Ok(Box::new(File::open(file).map_err(|error| unreadable(path, error))?.take(content.size)))
        }
        (FileLocation::Part { file, offset }, _) => {
            let mut file = file.try_clone()?;
            file.seek(SeekFrom::Start(*offset))?;
            Ok(Box::new(file.take(content.size)))
        }
        (FileLocation::Zip { is_encrypted: true, .. }, _) => {
            refuse!("{path} is encrypted; make the zip without a password")
        }
        (FileLocation::Zip { wayfinder, method, .. }, Some(zip)) => {
            let entry = zip.get_entry(*wayfinder).map_err(|error| unreadable(path, error))?;
            // The verifying reader fails on a wrong checksum, and as soon as it passes the stated size.
            match *method {
                CompressionMethod::STORE => Ok(Box::new(entry.verifying_reader(entry.reader()))),
                CompressionMethod::DEFLATE => Ok(Box::new(entry.verifying_reader(DeflateDecoder::new(entry.reader())))),
                other => refuse!("{path} is compressed with method {other}; make the zip with the method Deflate"),
            }
        }
        (FileLocation::Zip { .. }, None) => Err(unreadable(path, "its zip is missing")),
    }
}

pub fn unreadable(path: impl Display, why: impl Display) -> Error {
    Error::Refused(format!("{path} cannot be read: {why}"))
}

/// The folder, which is empty or ends with `/`, and the name.
pub fn split_folder(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |at| at + 1))
}

/// The path without its extension, and the extension without its dot.
pub fn split_extension(path: &str) -> (&str, &str) {
    path.rsplit_once('.').filter(|(_, extension)| !extension.contains('/')).unwrap_or((path, ""))
}

/// The name of a file without its folder and its extension.
pub fn stem_of(path: &str) -> &str {
    split_extension(split_folder(path).1).0
}

/// The deepest folder that holds all these paths.
pub fn common_folder<'a>(paths: impl Iterator<Item = &'a str>) -> &'a str {
    let narrow = |mut common: &'a str, folder: &'a str| {
        while !folder.starts_with(common) {
            common = split_folder(common.trim_end_matches('/')).0;
        }
        common
    };
    paths.map(|path| split_folder(path).0).reduce(narrow).unwrap_or_default()
}

fn below<'a, T>(map: &'a BTreeMap<String, T>, folder: &str) -> impl Iterator<Item = (&'a String, &'a T)> {
    let from = map.range::<str, _>((Bound::Included(folder), Bound::Unbounded));
    from.take_while(move |(path, _)| path.starts_with(folder))
}

/// What file managers and version control leave behind. `.timelimit` is DOMjudge's, however it is spelt.
fn is_hidden(name: &str) -> bool {
    (name.starts_with('.') && !matches!(name.to_lowercase().as_str(), ".timelimit" | ".timelimit.txt"))
        || ["__MACOSX", "Thumbs.db", "desktop.ini", "Icon\r"].contains(&name)
}

/// `None` for a folder or a hidden file.
fn clean(name: &str) -> Result<Option<String>, Error> {
    let parts: Vec<&str> = name.split(['/', '\\']).filter(|part| !matches!(*part, "" | ".")).collect();
    if parts.contains(&"..") {
        refuse!("the path {name:?} leaves its folder; make the zip from inside the problem's folder");
    }
    if parts.is_empty() || name.ends_with(['/', '\\']) || parts.iter().any(|part| is_hidden(part)) {
        return Ok(None);
    }
    if name.contains(char::is_control) {
        refuse!("the path {name:?} has a control character; rename the file");
    }
    let path = parts.join("/");
    Ok(Some(if path.is_ascii() { path } else { path.nfc().collect() }))
}

/// `.C` stays, because it means C++.
fn with_plain_extension(path: &str) -> String {
    match split_extension(path) {
        (_, "" | "C") => path.to_owned(),
        // `.TimeLimit` is a name without an extension.
        (stem, _) if split_folder(stem).1.is_empty() => path.to_owned(),
        (stem, extension) => format!("{stem}.{}", extension.to_ascii_lowercase()),
    }
}
