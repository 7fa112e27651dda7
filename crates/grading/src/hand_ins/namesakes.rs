//! Moodle's users are names, because its numbers differ in each assignment. Students of one name need the number too.

use std::collections::{BTreeMap, BTreeSet};

use unicode_normalization::UnicodeNormalization;

use crate::download::platforms::{self, Platform};

/// Moodle leaves these signs of a name out of a path.
const NOT_IN_PATHS: [char; 10] = ['&', '<', '>', '"', '`', '|', '\'', ':', '\\', '/'];

/// The numbers of the students who share their name with another.
#[derive(Default)]
pub(super) struct Namesakes(BTreeSet<u64>);

impl Namesakes {
    /// `paths` are those of the download. `enrolled` has the names of the worksheet by their numbers.
    pub fn find(paths: &[String], enrolled: &BTreeMap<u64, &str>) -> Namesakes {
        let layout = platforms::of_download(paths.iter().map(String::as_str));
        if layout.is_none_or(|layout| layout.is_anonymous && !have_real_names(paths, enrolled)) {
            return Namesakes::default();
        }
        let in_worksheet = enrolled.iter().map(|(number, name)| (*number, as_in_path(name)));
        let known = paths.iter().filter_map(|path| Platform::Moodle.recognise(path));
        let in_download = known.filter_map(|path| Some((path.number()?, path.student_name?.to_owned())));
        // The name in the download counts, so a teacher can still tell namesakes apart by renaming one.
        let names: BTreeMap<u64, String> = in_worksheet.chain(in_download).collect();
        let mut by_name: BTreeMap<String, Vec<u64>> = BTreeMap::new();
        for (number, name) in names {
            by_name.entry(name).or_default().push(number);
        }
        Namesakes(by_name.into_values().filter(|numbers| numbers.len() > 1).flatten().collect())
    }

    /// The user's id, for the text that a pattern has captured in this path.
    pub fn user(&self, captured: &str, path: &str) -> String {
        let known = Platform::Moodle.recognise(path).filter(|known| known.student_name == Some(captured));
        match known.and_then(|known| known.number()).filter(|number| self.0.contains(number)) {
            Some(number) => format!("{captured} ({number})"),
            None => captured.to_owned(),
        }
    }
}

/// Whether the worksheet has a name of these paths. Otherwise a download of only two namesakes looks anonymous.
pub fn have_real_names(paths: &[String], enrolled: &BTreeMap<u64, &str>) -> bool {
    paths.iter().filter_map(|path| Platform::Moodle.recognise(path)).any(|path| {
        let in_row = path.number().and_then(|number| enrolled.get(&number));
        in_row.is_some_and(|name| Some(as_in_path(name).as_str()) == path.student_name)
    })
}

fn as_in_path(name: &str) -> String {
    name.replace('_', " ").replace(NOT_IN_PATHS, "").nfc().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_namesakes_get_their_number() {
        let students = [("Ann", 1), ("Ann", 2), ("Zoë OHara", 3), ("Bob", 5), ("Bob B", 6), ("Cy", 7), ("Cy", 7)];
        let paths = students.map(|(name, number)| format!("{name}_{number}_assignsubmission_file/a.py"));
        let enrolled = [(4, "Zoe\u{308} O'Hara"), (5, "Bob"), (6, "Bob"), (7, "Cy")];
        let namesakes = Namesakes::find(&paths, &enrolled.into());
        let users = Vec::from_iter(students.iter().zip(&paths).map(|((name, _), path)| namesakes.user(name, path)));
        assert_eq!(users, ["Ann (1)", "Ann (2)", "Zoë OHara (3)", "Bob", "Bob B", "Cy", "Cy"]);
        assert_eq!(namesakes.user("1", &paths[0]), "1");
    }
}
