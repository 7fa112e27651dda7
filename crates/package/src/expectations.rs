//! Reads `submissions.yaml`, in which an ICPC package says what it expects of the solutions that match each pattern.

use judge_relay_judging::problem::scoring::Points;
use judge_relay_judging::problem::{Expectation, Label};
use regex_lite::{Regex, RegexBuilder};

use crate::tree::Tree;
use crate::yaml::{Settings, Yaml};
use crate::{Error, groups, refuse};

const PATH: &str = "submissions/submissions.yaml";
/// A file at one of these paths was meant to be read.
const WRONG_PATHS: [&str; 3] = ["submissions/submissions.yml", "submissions.yaml", "submissions.yml"];
const TIME_KEY: &str = "use_for_time_limit";
const HARMLESS_KEYS: &str = "authors model_solution";
const VERDICTS: [(&str, Label); 4] = [
    ("AC", Label::Accepted),
    ("WA", Label::WrongAnswer),
    ("TLE", Label::TimeLimitExceeded),
    ("RTE", Label::RunTimeError),
];
/// For the compiled form of a pattern.
const PATTERN_BYTES_MAX: usize = 16 << 10;
/// For all patterns with `*` or braces together. Matching takes their length times that of all solutions' names.
const WILDCARD_BYTES_MAX: usize = 1 << 10;
/// A file that can't be read is searched for [`TIME_KEY`] up to this size.
const SEARCH_BYTES_MAX: usize = 1 << 20;

#[derive(Default)]
pub struct Expectations {
    entries: Vec<Entry>,
    /// The keys that we don't follow, such as those for single groups.
    pub unchecked: Vec<String>,
}

struct Entry {
    pattern: String,
    /// It matches the names of solutions, such as `accepted/a.py`.
    names: Regex,
    /// The pattern up to its first wildcard. It rules out most names far faster than the expression.
    start: String,
    permitted: Option<Vec<Label>>,
    required: Option<Vec<Label>>,
    score: Option<(Points, Points)>,
    is_python_2: bool,
    timing: Option<Timing>,
}

/// What [`TIME_KEY`] asks for. If several patterns match, the later variant wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Timing {
    /// `false`, which earlier texts of the format have.
    Exempt,
    LowerBound,
    /// It applies to only some of the cases, or its value is unknown.
    Unsupported,
}

/// What the file says about one solution.
pub struct Expected {
    /// `None` if only its folder counts.
    pub expectation: Option<Expectation>,
    pub is_python_2: bool,
    /// It bounds the time limit in a way that we can't measure.
    pub has_unsupported_timing: bool,
}

impl Entry {
    fn matches(&self, name: &str) -> bool {
        name.starts_with(&self.start) && self.names.is_match(name)
    }

    fn has_rule(&self) -> bool {
        self.permitted.is_some() || self.required.is_some() || self.score.is_some()
    }
}

impl Expectations {
    pub fn read(tree: &Tree) -> Result<Expectations, Error> {
        if let Some(path) = WRONG_PATHS.iter().find(|path| tree.has(path) && !tree.has(PATH)) {
            refuse!("{path} has settings, but is not read; if they apply, name it {PATH}");
        }
        let mut file = Settings::read(tree, PATH)?;
        file.prefix.clear();
        let mut all = Expectations::default();
        for pattern in Vec::from_iter(file.fields.keys().cloned()) {
            let mut settings = file.inner(&pattern)?;
            let entry = Entry {
                names: names_matching(&pattern)?,
                start: pattern.trim_end_matches('/').chars().take_while(|one| !matches!(one, '*' | '{')).collect(),
                pattern,
                permitted: verdicts(&mut settings, "permitted")?,
                required: verdicts(&mut settings, "required")?,
                score: score(&mut settings)?,
                is_python_2: settings.text("language")?.is_some_and(|language| language == "python2"),
                timing: timing(&mut settings),
            };
            if entry.has_rule() || entry.is_python_2 || entry.timing.is_some() {
                all.entries.push(entry);
            }
            let others = settings.fields.keys().filter(|key| !HARMLESS_KEYS.split(' ').any(|known| known == *key));
            all.unchecked.extend(others.map(|key| format!("{:.200}", settings.place(key))));
        }
        let wildcards = all.entries.iter().filter(|entry| entry.pattern.contains(['*', '{']));
        if wildcards.map(|entry| entry.pattern.len()).sum::<usize>() > WILDCARD_BYTES_MAX {
            refuse!(
                "its patterns with * or braces have more than {WILDCARD_BYTES_MAX} bytes together; name folders or \
                 files"
            );
        }
        Ok(all)
    }

    /// Whether a file that can't be read may decide which solutions bound the time limit.
    pub fn may_have_timing(tree: &Tree) -> bool {
        let has_key = |path| tree.source(path, SEARCH_BYTES_MAX).map_or(true, |source| source.text.contains(TIME_KEY));
        WRONG_PATHS.into_iter().chain([PATH]).filter(|path| tree.has(path)).any(has_key)
    }

    /// For the solution with this name, which is in `folder`.
    pub fn of(&self, folder: &str, name: &str) -> Expected {
        let matching = Vec::from_iter(self.entries.iter().filter(|entry| entry.matches(name)));
        let timing = matching.iter().filter_map(|entry| entry.timing).max();
        let is_in_accepted = folder == Label::Accepted.as_str();
        let is_timed = timing.map_or(is_in_accepted, |timing| timing != Timing::Exempt);
        let mut expectation = Self::combined(folder, &matching);
        let passes_all = expectation.permitted == [Label::Accepted];
        expectation.is_untimed = passes_all && !is_timed;
        Expected {
            is_python_2: matching.iter().any(|entry| entry.is_python_2),
            has_unsupported_timing: timing == Some(Timing::Unsupported)
                || (timing == Some(Timing::LowerBound) && !passes_all),
            expectation: Some(expectation).filter(|one| one.is_untimed || matching.iter().any(|one| one.has_rule())),
        }
    }

    fn combined(folder: &str, matching: &[&Entry]) -> Expectation {
        let mut expectation = Expectation::of_folder(folder.parse().ok());
        // The folder's own name replaces its defaults, and any other pattern adds to them.
        if let Some(own) = matching.iter().find(|entry| entry.pattern == folder) {
            expectation.permitted = own.permitted.clone().unwrap_or(expectation.permitted);
            expectation.required.retain(|_| own.required.is_none());
        }
        for Entry { permitted, required, score, .. } in matching {
            expectation.permitted.retain(|label| permitted.as_ref().is_none_or(|labels| labels.contains(label)));
            if let Some(labels) = required.as_ref().filter(|labels| !expectation.required.contains(labels)) {
                expectation.required.push(labels.clone());
            }
            if let Some((lowest, highest)) = *score {
                let so_far = expectation.score.unwrap_or((lowest, highest));
                expectation.score = Some((lowest.max(so_far.0), highest.min(so_far.1)));
            }
        }
        expectation
    }
}

/// An upper bound only checks a limit, and never changes it. The keys of groups stay in the settings.
fn timing(settings: &mut Settings) -> Option<Timing> {
    let parse = |value: &Yaml| match value {
        Yaml::Text { text, .. } if text.is_empty() || text == "upper" => None,
        Yaml::Text { text, .. } if text == "lower" => Some(Timing::LowerBound),
        _ if value.is_off() => Some(Timing::Exempt),
        _ => Some(Timing::Unsupported),
    };
    let own = settings.fields.remove(TIME_KEY).as_ref().and_then(parse);
    let has_key = |group: &Yaml| matches!(group, Yaml::Map(keys) if keys.get(TIME_KEY).and_then(parse).is_some());
    if settings.fields.values().any(has_key) { Some(Timing::Unsupported) } else { own }
}

/// A pattern can have `*` and alternatives such as `{a,b}`. It matches a solution or its folder.
fn names_matching(pattern: &str) -> Result<Regex, Error> {
    let mut expression = String::new();
    let mut depth = 0;
    for character in pattern.trim_end_matches('/').chars() {
        depth += i32::from(character == '{') - i32::from(character == '}');
        match character {
            '*' => expression += "[^/]*",
            '{' => expression += "(?:",
            '}' => expression += ")",
            ',' if depth > 0 => expression += "|",
            other => expression += &regex_lite::escape(&other.to_string()),
        }
    }
    match RegexBuilder::new(&format!("^{expression}(?:/|$)")).size_limit(PATTERN_BYTES_MAX).build() {
        Ok(names) => Ok(names),
        Err(_) => refuse!("the pattern {pattern:.200} is too long, or its braces don't match"),
    }
}

fn verdicts(settings: &mut Settings, key: &str) -> Result<Option<Vec<Label>>, Error> {
    let Some(words) = settings.words(key)? else { return Ok(None) };
    if words.is_empty() || words.iter().any(|word| VERDICTS.iter().all(|(name, _)| name != word)) {
        refuse!("{} must list one or more of AC, WA, TLE and RTE", settings.place(key));
    }
    let listed = VERDICTS.iter().filter(|(name, _)| words.iter().any(|word| word == name));
    Ok(Some(listed.map(|(_, label)| *label).collect()))
}

fn score(settings: &mut Settings) -> Result<Option<(Points, Points)>, Error> {
    let place = settings.place("score");
    let words = settings.words("score")?.unwrap_or_default();
    match words.iter().map(|word| groups::parse_points(&place, word)).collect::<Result<Vec<_>, _>>()?[..] {
        [] => Ok(None),
        [exact] => Ok(Some((exact, exact))),
        [lowest, highest] => Ok(Some((lowest, highest))),
        _ => refuse!("{place} must be one number or two"),
    }
}
