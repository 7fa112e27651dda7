//! Writes the files of a zip into a folder. Unlike a `Tree`, it keeps hidden files and the spelling of each path.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use judge_relay_judging::encoding::Encoding;

use super::listing::{self, Entry, Listing};
use super::{ENTRIES_MAX, reader_of};
use crate::{Error, Input, refuse};

/// Creates only plain files and folders, and only below `folder`, which must be empty. `needed_bytes`
/// says after how many bytes the file of a name is cut off. `encoding` is that of the names, unless they're UTF-8.
pub fn unpack(
    zip: Input,
    folder: &Path,
    bytes_max: u64,
    needed_bytes: fn(&str) -> u64,
    encoding: Option<Encoding>,
) -> Result<(), Error> {
    let Listing { zip, entries, unreadable_name } = listing::list(zip, encoding)?;
    if let Some(name) = unreadable_name {
        return Err(Error::UnreadableName(name));
    }
    let mut files = Vec::new();
    let mut bytes: u64 = 0;
    for (name, entry) in &entries {
        let content = match entry {
            _ if name.ends_with(['/', '\\']) => None,
            Entry::File(content) => Some(content),
            _ => refuse!("{name} is a link"),
        };
        let parts: Vec<&str> = name.split(['/', '\\']).filter(|part| !matches!(*part, "" | ".")).collect();
        if (parts.is_empty() && content.is_some()) || parts.contains(&"..") {
            refuse!("the path {name:?} leaves its folder");
        }
        bytes = bytes.saturating_add(content.map_or(0, |content| content.size.min(needed_bytes(name))));
        files.push((name, folder.join(PathBuf::from_iter(parts)), content));
    }
    if bytes > bytes_max {
        return Err(Error::TooLarge(format!("its files have more than {} MiB", bytes_max >> 20)));
    }
    let mut folders = 0;
    for (name, file, content) in files {
        let own_folder = if content.is_some() { file.parent().unwrap_or(folder) } else { &file };
        // A zip need not list its folders, and each takes room on the disk.
        folders += own_folder.ancestors().take_while(|folder| !folder.exists()).count();
        if folders > ENTRIES_MAX {
            return Err(Error::TooLarge(format!("it has more than {ENTRIES_MAX} folders")));
        }
        let mut written = fs::create_dir_all(own_folder);
        if let Some(content) = content {
            let mut reader = reader_of(zip.as_ref(), name, content)?.take(needed_bytes(name));
            written = written.and_then(|()| io::copy(&mut reader, &mut File::create_new(&file)?).map(drop));
        }
        if let Err(error) = written {
            if error.kind() == io::ErrorKind::StorageFull {
                return Err(Error::Io(error));
            }
            refuse!("{name}: {error}");
        }
    }
    Ok(())
}
