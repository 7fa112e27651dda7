//! How Moodle, Canvas and Blackboard name the files in the download of an assignment.

use std::sync::LazyLock;

use regex::Regex;

pub(super) struct Platform {
    pub name: &'static str,
    /// Recognises a path. Its groups are the fields of [`PlatformPath`].
    layout: &'static str,
    /// The value of `--pattern` that takes every file.
    pub pattern: &'static str,
    /// Whether other names, such as `lee_2030_17_homework`, can fit the layout by chance.
    pub is_ambiguous: bool,
    /// Whether only [`PlatformPath::student`] tells the students apart.
    pub is_anonymous: bool,
}

static MOODLE: Platform = Platform {
    name: "Moodle",
    layout: r"^(?<prefix>(?<student_name>[^/]+?)_(?<student>\d+)_assignsubmission_)(file_(?<file_name>.+))?",
    // Moodle's number differs in each assignment, so it cannot be the user.
    pattern: r"(?<user>[^/]+?)_\d+_assignsubmission_.+",
    is_ambiguous: false,
    is_anonymous: false,
};

/// It has the layout of [`MOODLE`], so only a whole download tells the two apart.
static ANONYMOUS_MOODLE: Platform = Platform {
    name: "Moodle with anonymous marking",
    pattern: r"(?<name>[^/]+?)_(?<user>\d+)_assignsubmission_.+",
    is_anonymous: true,
    ..MOODLE
};

static BLACKBOARD: Platform = Platform {
    name: "Blackboard",
    layout: r"^(?<prefix>(?<student>[^/]+?_[^/]+?)_attempt_)((?<attempt>\d{4}-[\d-]+)_(?<file_name>.+)|\d{4}-)",
    pattern: r"[^/]+?_(?<user>[^_/]+)_attempt_\d{4}-.+",
    is_ambiguous: false,
    is_anonymous: false,
};

static ANONYMOUS_CANVAS: Platform = Platform {
    name: "Canvas with anonymous grading",
    layout: r"^(?<prefix>(LATE_)?anon_(?<student>[[:alnum:]]{5,})_)\d+_(?<file_name>.+)?",
    pattern: r"(LATE_)?anon_(?<user>[^_/]+)_\d+_.+",
    is_ambiguous: false,
    is_anonymous: true,
};

static CANVAS: Platform = Platform {
    name: "Canvas",
    layout: r"^(?<prefix>[^/]+?_(?<student>\d+)_)\d+_(?<file_name>.+)?",
    pattern: r"(?<name>[^/]+?)_(LATE_)?(?<user>\d+)_\d+_.+",
    is_ambiguous: true,
    is_anonymous: false,
};

/// Canvas comes last, because its names are the least distinctive.
static LAYOUTS: LazyLock<Vec<(&Platform, Regex)>> = LazyLock::new(|| {
    let platforms = [&MOODLE, &BLACKBOARD, &ANONYMOUS_CANVAS, &CANVAS];
    platforms.into_iter().filter_map(|platform| Some((platform, Regex::new(platform.layout).ok()?))).collect()
});

pub(super) struct PlatformPath<'a> {
    pub platform: &'static Platform,
    /// The beginning that all paths of this student share.
    pub prefix: &'a str,
    /// Differs between any two students of one download, also if they have one name.
    pub student: &'a str,
    /// Only for Moodle.
    student_name: Option<&'a str>,
    /// Only for Blackboard, whose download may have each attempt of a student.
    pub attempt: Option<&'a str>,
    /// The student's name for the file, if the platform has put its own parts before it.
    pub file_name: Option<&'a str>,
}

/// `path` is relative to the folder of the download.
pub(super) fn recognise(path: &str) -> Option<PlatformPath<'_>> {
    LAYOUTS.iter().find_map(|(platform, layout)| {
        let groups = layout.captures(path)?;
        let group = |name| groups.name(name).map(|found| found.as_str());
        Some(PlatformPath {
            platform,
            prefix: group("prefix")?,
            student: group("student")?,
            student_name: group("student_name"),
            attempt: group("attempt"),
            file_name: group("file_name"),
        })
    })
}

/// The platform that has made a download with these relative paths.
pub(super) fn of_download<'a>(paths: impl Iterator<Item = &'a str>) -> Option<&'static Platform> {
    // macOS puts a file `._NAME` beside each file.
    let known: Vec<PlatformPath<'_>> = paths.filter(|path| !path.starts_with("._")).filter_map(recognise).collect();
    if is_anonymous_moodle(&known) {
        return Some(&ANONYMOUS_MOODLE);
    }
    // A student who is called Anon does not make the download anonymous.
    let named = known.iter().find(|path| !path.platform.is_anonymous);
    named.or(known.first()).map(|path| path.platform)
}

/// Moodle then calls every student "Participant", in the teacher's language.
fn is_anonymous_moodle(paths: &[PlatformPath<'_>]) -> bool {
    let Some(first) = paths.first() else { return false };
    let Some(name) = first.student_name else { return false };
    let has_several_students = paths.iter().any(|path| path.student != first.student);
    paths.iter().all(|path| path.student_name == Some(name)) && (has_several_students || name == "Participant")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_download_is_anonymous_if_no_student_has_a_name() {
        let moodle = |student| format!("{student}_assignsubmission_file/a.py");
        for (paths, platform) in [
            (vec![moodle("._Participant_1"), moodle("Participant_1")], &ANONYMOUS_MOODLE),
            (vec![moodle("Teilnehmerin_1"), moodle("Teilnehmerin_2")], &ANONYMOUS_MOODLE),
            (vec![moodle("Ann_1"), moodle("Ann_1")], &MOODLE),
            (vec![moodle("Ann_1"), moodle("Ann_2"), moodle("Bob_3")], &MOODLE),
            (vec!["LATE_anon_x7Kp2_9001_hw_1_2_a.py".to_owned()], &ANONYMOUS_CANVAS),
            (vec!["anon_12345_9001_a.py".to_owned(), "roebob_102_9002_a.py".to_owned()], &CANVAS),
        ] {
            assert_eq!(of_download(paths.iter().map(String::as_str)).unwrap().name, platform.name, "{paths:?}");
        }
    }
}
