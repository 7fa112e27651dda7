//! Replaces symbolic links with the files that they lead to. Only the listed entries are consulted, never the disk.

use std::collections::BTreeMap;

use super::listing::{Content, FileLocation};
use super::{ENTRIES_MAX, PATH_BYTES_MAX, below};
use crate::{Error, refuse};

/// More links in a row than this count as a loop.
const HOPS_MAX: usize = 16;

type Files = BTreeMap<String, Content>;

/// `links` has the target of each link. A link that cannot be followed becomes a file that cannot be read.
pub fn resolve(mut files: Files, links: &BTreeMap<String, String>) -> Result<Files, Error> {
    // Each link that is still to be followed: the path under which it appears, and its own.
    let mut open: Vec<(String, &String)> = links.keys().map(|link| (link.clone(), link)).collect();
    let (mut copies, mut count) = (Vec::new(), files.len() + links.len());
    while let Some((shown, link)) = open.pop() {
        let target = match follow(link, links) {
            Ok(target) => target,
            Err(error) => {
                copies.push((shown, broken(error.to_string())));
                continue;
            }
        };
        if let Some(content) = files.get(&target) {
            copies.push((shown, content.clone()));
            continue;
        }
        let (folder, before) = (format!("{target}/"), copies.len() + open.len());
        if target.is_empty() || link.starts_with(&folder) || shown.len() > PATH_BYTES_MAX {
            copies.push((shown, broken(format!("the link {link} is part of a loop; replace it with a copy"))));
            continue;
        }
        let moved = |path: &str| format!("{shown}/{}", &path[folder.len()..]);
        copies.extend(below(&files, &folder).map(|(path, content)| (moved(path), content.clone())));
        open.extend(below(links, &folder).map(|(path, _)| (moved(path), path)));
        match copies.len() + open.len() - before {
            0 => {
                let message = format!("the link {link} leads to {target}, which is missing; add it");
                copies.push((shown, broken(message)));
            }
            added => count += added,
        }
        if count > ENTRIES_MAX {
            return Err(Error::TooLarge(format!("the link {link} makes more than {ENTRIES_MAX} files; remove it")));
        }
    }
    files.extend(copies);
    Ok(files)
}

pub fn broken(message: String) -> Content {
    Content { location: FileLocation::BrokenLink(message.into()), size: 0, id: usize::MAX }
}

/// The path without links at which `link` ends.
fn follow(link: &str, links: &BTreeMap<String, String>) -> Result<String, Error> {
    let outside = || Error::Refused(format!("the link {link} leads out of the problem; replace it with a copy"));
    let (mut rest, mut path, mut hops) = (link.rsplit('/').collect::<Vec<_>>(), String::new(), 0);
    while let Some(part) = rest.pop() {
        let parent = path.len();
        match part {
            "" | "." => continue,
            ".." if path.is_empty() => return Err(outside()),
            ".." => path.truncate(path.rfind('/').unwrap_or(0)),
            _ => path.extend([if parent == 0 { "" } else { "/" }, part]),
        }
        if let Some(target) = links.get(&path) {
            hops += 1;
            if hops > HOPS_MAX {
                refuse!("the link {link} is part of a loop; replace it with a copy");
            }
            if target.starts_with('/') {
                return Err(outside());
            }
            path.truncate(parent);
            rest.extend(target.rsplit('/'));
        }
    }
    Ok(path)
}
