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
}

/// Canvas comes last, because its names are the least distinctive.
static PLATFORMS: [Platform; 3] = [
    Platform {
        name: "Moodle",
        layout: r"^(?<prefix>(?<student>[^/]+?_\d+)_assignsubmission_)",
        // Moodle's number differs in each assignment, so it cannot be the user.
        pattern: r"(?<user>[^/]+?)_\d+_assignsubmission_.+",
        is_ambiguous: false,
    },
    Platform {
        name: "Blackboard",
        layout: r"^(?<prefix>(?<student>[^/]+?_[^/]+?)_attempt_)\d{4}-",
        pattern: r"[^/]+?_(?<user>[^_/]+)_attempt_\d{4}-.+",
        is_ambiguous: false,
    },
    Platform {
        name: "Canvas",
        layout: r"^(?<prefix>[^/]+?_(?<student>\d+)_)\d+_",
        pattern: r"(?<name>[^/]+?)_(LATE_)?(?<user>\d+)_\d+_.+",
        is_ambiguous: true,
    },
];

static LAYOUTS: LazyLock<Vec<(&Platform, Regex)>> = LazyLock::new(|| {
    PLATFORMS.iter().filter_map(|platform| Some((platform, Regex::new(platform.layout).ok()?))).collect()
});

pub(super) struct PlatformPath<'a> {
    pub platform: &'static Platform,
    /// The beginning that all paths of this student share.
    pub prefix: &'a str,
    /// Differs between any two students of one download, also if they have one name.
    pub student: &'a str,
}

/// `path` is relative to the folder of the download.
pub(super) fn recognise(path: &str) -> Option<PlatformPath<'_>> {
    LAYOUTS.iter().find_map(|(platform, layout)| {
        let groups = layout.captures(path)?;
        let prefix = groups.name("prefix")?.as_str();
        let student = groups.name("student")?.as_str();
        Some(PlatformPath { platform, prefix, student })
    })
}
