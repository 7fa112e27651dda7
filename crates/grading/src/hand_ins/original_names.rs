//! What a student called a file before the platform renamed it.

use std::path::Path;
use std::sync::LazyLock;

use regex::Regex;

use super::files::Program;
use crate::download::paths::{composed, stem};
use crate::download::{platforms, zips};

/// What Canvas, Blackboard and browsers add to a name that they have seen before: `util-1.h`, `util(1).h`.
/// Canvas puts it before all extensions: `calc-1.service.js`.
const UPLOAD_NUMBER: &str =
    r"(?:-\d+|-[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}| ?\(\d+\))+((?:\.[[:alpha:]]\w*)*\.\w+)$";

/// The path of a file within its hand-in, without what the platform has put before it. `program` is any program of
/// that hand-in, and `folder` has all hand-ins.
pub fn within_hand_in(folder: &Path, program: &Program, file: &Path) -> String {
    let outer = zips::on_disk(file);
    let relative = outer.strip_prefix(folder).unwrap_or(outer);
    let name = match &program.own_folder {
        Some(own_folder) => composed(relative.strip_prefix(own_folder).unwrap_or(relative)),
        None => without_prefix(&composed(Path::new(outer.file_name().unwrap_or_default())), &program.user),
    };
    match zips::split(file) {
        Some((_, member)) => format!("{}/{}", stem(&name), composed(member)),
        None => name,
    }
}

/// If all users share one folder, a file's name begins with its user: `leeann_101_9001_util.h` or `ann-util.h`.
fn without_prefix(name: &str, user: &str) -> String {
    let of_platform = platforms::recognise_for(user, name).and_then(|known| Some((known.attempt, known.file_name?)));
    match of_platform {
        Some((Some(attempt), file_name)) => format!("{attempt}/{file_name}"),
        Some((None, file_name)) => file_name.to_owned(),
        None => {
            name.split_once(user).and_then(|(_, rest)| rest.strip_prefix(['_', '-', ' '])).unwrap_or(name).to_owned()
        }
    }
}

pub fn without_upload_number(name: &str) -> Option<String> {
    static NUMBER: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(UPLOAD_NUMBER).ok());
    NUMBER.as_ref().filter(|number| number.is_match(name)).map(|number| number.replace(name, "$1").into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_platforms_name_is_restored() {
        for (name, restored) in [
            ("leeann_LATE_101_9001_my_util-2.py", "my_util.py"),
            ("leeann_101_9001_Util-0a1b2c3d-0000-4000-8000-0123456789ab-1.java", "Util.java"),
            ("anon_x7Kp2_9001_my_util.py", "my_util.py"),
            ("Ann Lee_51_assignsubmission_file_my_util.py", "my_util.py"),
            ("Week 1_alee_attempt_2030-01-31-10-00-00_my_util(1).py", "2030-01-31-10-00-00/my_util.py"),
            ("leeann_101_9001_calc-1.service.js", "calc.service.js"),
            ("leeann_101_9001_lib-1.2.js", "lib-1.2.js"),
            ("Week 1_alee_poging_2030-01-31-10-00-00_my_util.py", "2030-01-31-10-00-00/my_util.py"),
            ("week1_ann-my_util.py", "my_util.py"),
        ] {
            let name = without_prefix(name, "ann");
            assert_eq!(without_upload_number(&name).unwrap_or(name), restored);
        }
    }
}
