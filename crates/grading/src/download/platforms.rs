//! How Moodle, Canvas and Blackboard name the files in the download of an assignment.

use std::sync::LazyLock;

use clap::ValueEnum;
use regex::Regex;

/// Canvas's mark for late work.
const LATE: &str = "LATE_";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Platform {
    Moodle,
    Canvas,
    Blackboard,
}

impl Platform {
    /// The value of `--platform`.
    pub fn option(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
    }

    pub fn of_option(value: &str) -> Option<Platform> {
        let ignores_case = true;
        Platform::from_str(value, ignores_case).ok()
    }

    /// A path in a download.
    pub fn example(self) -> &'static str {
        match self {
            Platform::Moodle => "Ann Lee_51_assignsubmission_file/median.py",
            Platform::Canvas => "leeann_101_9001_median.py",
            Platform::Blackboard => "Week 1_alee_attempt_2030-01-31-10-00-00_median.py",
        }
    }

    /// `None` also for a path of another platform.
    pub fn recognise(self, path: &str) -> Option<PlatformPath<'_>> {
        readings(path).find(|known| known.layout.platform == self)
    }
}

/// One way in which a platform names the files.
#[derive(Debug)]
pub struct Layout {
    pub platform: Platform,
    pub name: &'static str,
    /// Recognises a path. Its groups are the fields of [`PlatformPath`].
    regex: &'static str,
    /// The value of `--pattern` that takes every file.
    pub pattern: &'static str,
    /// Whether other names, such as `lee_2030_17_homework`, can fit the regex by chance.
    pub is_ambiguous: bool,
    /// Whether only [`PlatformPath::student`] tells the students apart.
    pub is_anonymous: bool,
}

pub static MOODLE: Layout = Layout {
    platform: Platform::Moodle,
    name: "Moodle",
    regex: r"^(?<prefix>(?<student_name>[^/]+?)_(?<student>\d+)_assignsubmission_)(file_(?<file_name>.+))?",
    // Moodle's number differs in each assignment, so it cannot be the user.
    pattern: r"(?<user>[^/]+?)_\d+_assignsubmission_.+",
    is_ambiguous: false,
    is_anonymous: false,
};

/// It has the regex of [`MOODLE`], so only a whole download tells the two apart.
static ANONYMOUS_MOODLE: Layout = Layout {
    name: "Moodle with anonymous marking",
    pattern: r"(?<name>[^/]+?)_(?<user>\d+)_assignsubmission_.+",
    is_anonymous: true,
    ..MOODLE
};

static BLACKBOARD: Layout = Layout {
    platform: Platform::Blackboard,
    name: "Blackboard",
    regex: r"^(?<prefix>(?<student>[^/]+?_[^/]+?)_attempt_)((?<attempt>\d{4}-[\d-]+)_(?<file_name>.+)|\d{4}-)",
    pattern: r"[^/]+?_(?<user>[^_/]+)_attempt_\d{4}-.+",
    is_ambiguous: false,
    is_anonymous: false,
};

/// Blackboard translates the word "attempt", so only the whole time tells such a path.
static TRANSLATED_BLACKBOARD: Layout = Layout {
    regex: r"^(?<prefix>(?<student>[^/]+?_[^/]+?)_[^_/\d]+_)(?<attempt>\d{4}(-\d\d){5})(_(?<file_name>.+)|\.txt$)",
    pattern: r"[^/]+?_(?<user>[^_/]+)_[^_/\d]+_\d{4}(-\d\d){5}.+",
    ..BLACKBOARD
};

static ANONYMOUS_CANVAS: Layout = Layout {
    platform: Platform::Canvas,
    name: "Canvas with anonymous grading",
    regex: r"^(?<prefix>(LATE_)?anon_(?<student>[[:alnum:]]{5,})_)\d+_(?<file_name>.+)?",
    pattern: r"(LATE_)?anon_(?<user>[^_/]+)_\d+_.+",
    is_ambiguous: false,
    is_anonymous: true,
};

static CANVAS: Layout = Layout {
    platform: Platform::Canvas,
    name: "Canvas",
    regex: r"^(?<prefix>[^/]+?_(?<student>\d+)_)(\d+_(?<file_name>.+)?|(text|link)\.html$)",
    pattern: r"(?<name>[^/]+?)_(LATE_)?(?<user>\d+)_\d+_.+",
    is_ambiguous: true,
    is_anonymous: false,
};

/// The most distinctive names come first.
static LAYOUTS: LazyLock<Vec<(&Layout, Regex)>> = LazyLock::new(|| {
    let layouts = [&MOODLE, &BLACKBOARD, &ANONYMOUS_CANVAS, &CANVAS, &TRANSLATED_BLACKBOARD];
    layouts.into_iter().filter_map(|layout| Some((layout, Regex::new(layout.regex).ok()?))).collect()
});

pub struct PlatformPath<'a> {
    pub layout: &'static Layout,
    /// The beginning that all paths of this student share.
    pub prefix: &'a str,
    /// Differs between any two students of one download, also if they have one name.
    pub student: &'a str,
    /// Only for Moodle.
    pub student_name: Option<&'a str>,
    /// Only for Blackboard, whose download may have each attempt of a student.
    pub attempt: Option<&'a str>,
    /// The student's name for the file, if the platform has put its own parts before it.
    pub file_name: Option<&'a str>,
}

impl PlatformPath<'_> {
    /// The student's number in the gradebook of Moodle or Canvas.
    pub fn number(&self) -> Option<u64> {
        self.student.parse().ok()
    }

    pub fn is_late(&self) -> bool {
        self.layout.platform == Platform::Canvas && self.prefix.contains(LATE)
    }

    /// The student's name and number. Two owners of one number show that it is not a student's number.
    pub fn owner(&self) -> String {
        self.prefix.replace(LATE, "").trim_end_matches('_').to_owned()
    }
}

/// `path` is relative to the folder of the download.
pub fn recognise(path: &str) -> Option<PlatformPath<'_>> {
    readings(path).next()
}

/// Like [`recognise`], for a path in which a pattern has found this user.
pub fn recognise_for<'a>(user: &str, path: &'a str) -> Option<PlatformPath<'a>> {
    readings(path).min_by_key(|known| !known.student.ends_with(user))
}

/// A path such as `CS_101_20301_poging_…` fits both Canvas and Blackboard.
fn readings(path: &str) -> impl Iterator<Item = PlatformPath<'_>> {
    let mut all = LAYOUTS.iter().filter_map(move |(layout, regex)| {
        let groups = regex.captures(path)?;
        let group = |name| groups.name(name).map(|found| found.as_str());
        Some(PlatformPath {
            layout,
            prefix: group("prefix")?,
            student: group("student")?,
            student_name: group("student_name"),
            attempt: group("attempt"),
            file_name: group("file_name"),
        })
    });
    std::iter::successors(all.next(), move |last| if last.layout.is_ambiguous { all.next() } else { None })
}

/// A layout that reads the platform's gradebook in the same way as that of the download did.
pub fn layout(platform: Platform, is_anonymous: bool) -> Option<&'static Layout> {
    let mut all = LAYOUTS.iter().map(|(layout, _)| *layout).chain([&ANONYMOUS_MOODLE]);
    all.find(|layout| layout.platform == platform && layout.is_anonymous == is_anonymous)
}

/// The platform that explains most of these relative paths. Canvas loses a tie, because its names are ambiguous.
pub fn likeliest(paths: &[String]) -> Option<Platform> {
    let fitting = |platform: &Platform| paths.iter().filter(|path| platform.recognise(path).is_some()).count();
    let best = [Platform::Canvas, Platform::Blackboard, Platform::Moodle].into_iter().max_by_key(fitting);
    best.filter(|platform| fitting(platform) > 0)
}

/// The layout of a download with these relative paths.
pub fn of_download<'a>(paths: impl Iterator<Item = &'a str>) -> Option<&'static Layout> {
    // macOS puts a file `._NAME` beside each file.
    let known: Vec<PlatformPath<'_>> = paths.filter(|path| !path.starts_with("._")).filter_map(recognise).collect();
    of_paths(&known)
}

pub fn of_paths(known: &[PlatformPath<'_>]) -> Option<&'static Layout> {
    if is_anonymous_moodle(known) {
        return Some(&ANONYMOUS_MOODLE);
    }
    // A student who is called Anon does not make the download anonymous.
    let named = known.iter().find(|path| !path.layout.is_anonymous);
    named.or(known.first()).map(|path| path.layout)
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
    fn a_path_tells_its_student() {
        for (path, platform, student) in [
            ("Week 1_alee_poging_2030-01-31-10-00-00.txt", Platform::Blackboard, "Week 1_alee"),
            ("CS_101_20301_försök_2030-01-31-10-00-00_a.py", Platform::Blackboard, "CS_101_20301"),
            ("leeann_42_9001_Screenshot_2030-01-31-10-00-00_1.png", Platform::Canvas, "42"),
            ("leeann_7_text.html", Platform::Canvas, "7"),
        ] {
            assert_eq!(platform.recognise(path).map(|known| known.student), Some(student), "{path}");
            let is_ambiguous = path.contains("Screenshot");
            assert!(is_ambiguous || likeliest(&[path.to_owned(), "notes.txt".to_owned()]) == Some(platform), "{path}");
            assert_eq!(recognise_for(student.rsplit('_').next().unwrap(), path).unwrap().student, student);
        }
    }

    #[test]
    fn a_download_is_anonymous_if_no_student_has_a_name() {
        let moodle = |student| format!("{student}_assignsubmission_file/a.py");
        for (paths, layout) in [
            (vec![moodle("._Participant_1"), moodle("Participant_1")], &ANONYMOUS_MOODLE),
            (vec![moodle("Teilnehmerin_1"), moodle("Teilnehmerin_2")], &ANONYMOUS_MOODLE),
            (vec![moodle("Ann_1"), moodle("Ann_1")], &MOODLE),
            (vec![moodle("Ann_1"), moodle("Ann_2"), moodle("Bob_3")], &MOODLE),
            (vec!["LATE_anon_x7Kp2_9001_hw_1_2_a.py".to_owned()], &ANONYMOUS_CANVAS),
            (vec!["anon_12345_9001_a.py".to_owned(), "roebob_102_9002_a.py".to_owned()], &CANVAS),
        ] {
            assert_eq!(of_download(paths.iter().map(String::as_str)).unwrap().name, layout.name, "{paths:?}");
        }
    }
}
