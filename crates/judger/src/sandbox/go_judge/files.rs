//! Which files in a go-judge's cache the judger deletes. The cache deletes nothing by itself, and judgers share it.
//!
//! A file's name cannot say whose it is, because a run's files are named as in its working folder. So each judger keeps
//! its *claims* in the cache: a file with the ids that it holds, which it replaces at each listing.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use tokio::time::Instant;

/// The names of the judgers' files begin so, except uploads and the named output files of problems.
const PREFIX: &str = "judge-relay-";
pub const UPLOAD: &str = "judger-upload";
pub const CLAIMS: &str = "judge-relay-claims";
/// A file that nobody holds for this long is from a dead judger, or from a run whose answer was lost.
const ORPHAN_AGE: Duration = Duration::from_secs(10);
/// Claims that stay for this long are from a dead judger.
const CLAIMS_LIFE: Duration = Duration::from_secs(60);
/// The list of files grows with the cache, so not every check reads it.
const LISTING_INTERVAL: Duration = Duration::from_secs(5);

/// Ids in one server's cache.
#[derive(Default)]
pub struct Files {
    pub held: HashSet<String>,
    pub to_delete: Vec<String>,
    /// The names of the output files that problems have asked for. A cancelled run leaves such a file behind.
    pub output_names: HashSet<String>,
    own_claims: Option<String>,
    /// The judgers' files in the last listing that this one does not hold.
    unheld: HashMap<String, Unheld>,
    listed_at: Option<Instant>,
    is_closed: bool,
}

struct Unheld {
    name: String,
    /// The first listing that had it.
    since: Instant,
}

impl Unheld {
    fn is_living_claims(&self, now: Instant) -> bool {
        self.name == CLAIMS && now < self.since + CLAIMS_LIFE
    }

    /// `known_at` is a time at which no judger held it.
    fn is_orphan(&self, known_at: Instant) -> bool {
        known_at >= self.since + ORPHAN_AGE
    }
}

impl Files {
    pub fn is_listing_due(&self, now: Instant) -> bool {
        !self.is_closed && self.listed_at.is_none_or(|at| now >= at + LISTING_INTERVAL)
    }

    /// Takes the names of all files by their ids. Returns the ids of the other living judgers' claims.
    pub fn note_listing(&mut self, names: HashMap<String, String>, now: Instant) -> Vec<String> {
        let mut unheld = HashMap::new();
        for (id, name) in names {
            let is_of_judger = name.starts_with(PREFIX) || name == UPLOAD || self.output_names.contains(&name);
            if is_of_judger && !self.held.contains(&id) && self.own_claims.as_ref() != Some(&id) {
                let since = self.unheld.get(&id).map_or(now, |known| known.since);
                unheld.insert(id, Unheld { name, since });
            }
        }
        self.unheld = unheld;
        self.listed_at = Some(now);
        self.unheld.iter().filter(|(_, file)| file.is_living_claims(now)).map(|(id, _)| id.clone()).collect()
    }

    /// Takes the contents of those claims. A file that is not much older than they are may be missing from them.
    pub fn release_orphans(&mut self, claims: &[String]) {
        let Some(listed_at) = self.listed_at else { return };
        let living = self.unheld.values().filter(|file| file.is_living_claims(listed_at));
        let known_at = living.map(|file| file.since).min().unwrap_or(listed_at);
        let claimed: HashSet<&str> = claims.iter().flat_map(|ids| ids.lines()).collect();
        let is_held = |id: &String| claimed.contains(&**id) || self.held.contains(id);
        let orphans = self.unheld.extract_if(|id, file| file.is_orphan(known_at) && !is_held(id));
        self.to_delete.extend(orphans.map(|(id, _)| id));
    }

    /// The content of this judger's next claims.
    pub fn claims(&self) -> String {
        self.held.iter().flat_map(|id| [id.as_str(), "\n"]).collect()
    }

    pub fn replace_claims(&mut self, id: String) {
        self.to_delete.extend(self.own_claims.replace(id));
        if self.is_closed {
            self.close();
        }
    }

    /// Gives up the claims for good.
    pub fn close(&mut self) {
        self.is_closed = true;
        self.to_delete.extend(self.own_claims.take());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sandbox::PROGRAM;

    /// The second at which the file `x` is deleted. `neighbour` gives the id of another judger's claims at a second.
    fn deleted_at(name: &str, claimed: &str, neighbour: fn(u64) -> Option<u64>) -> Option<u64> {
        let began = Instant::now();
        let mut files = Files::default();
        (0..900).step_by(5).find(|second| {
            let mut names = HashMap::from([("x".to_owned(), name.to_owned())]);
            names.extend(neighbour(*second).map(|id| (id.to_string(), CLAIMS.to_owned())));
            let living = files.note_listing(names, began + Duration::from_secs(*second));
            files.release_orphans(&vec![claimed.to_owned(); living.len()]);
            assert!(living.iter().all(|id| !files.to_delete.contains(id)));
            files.to_delete.contains(&"x".to_owned())
        })
    }

    #[test]
    fn only_orphans_are_deleted() {
        let alone = |_| None;
        let living = Some;
        let dead_from_20 = |second: u64| Some(second.min(20));
        let frozen_until_40 = |second: u64| Some(if second < 40 { 0 } else { second });
        assert_eq!(deleted_at(UPLOAD, "", alone), Some(10));
        assert_eq!(deleted_at("foreign", "", alone), None);
        assert_eq!(deleted_at(PROGRAM, "", alone), Some(10));
        assert_eq!(deleted_at(CLAIMS, "", alone), Some(60));
        assert_eq!(deleted_at(UPLOAD, "y\n", living), Some(10));
        assert_eq!(deleted_at(UPLOAD, "y\nx\n", living), None);
        assert_eq!(deleted_at(PROGRAM, "x\n", living), None);
        assert_eq!(deleted_at(UPLOAD, "x\n", dead_from_20), Some(80));
        assert_eq!(deleted_at(UPLOAD, "", frozen_until_40), Some(40));
    }
}
