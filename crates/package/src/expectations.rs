//! Reads `submissions.yaml`, in which an ICPC package says what it expects of the solutions that match each pattern.

use judge_relay_judging::problem::scoring::Points;
use judge_relay_judging::problem::{Expectation, Label};
use regex_lite::{Regex, RegexBuilder};

use crate::tree::Tree;
use crate::yaml::Settings;
use crate::{Error, groups, refuse};

const PATH: &str = "submissions/submissions.yaml";
const HARMLESS_KEYS: &str = "authors model_solution";
const VERDICTS: [(&str, Label); 4] = [
    ("AC", Label::Accepted),
    ("WA", Label::WrongAnswer),
    ("TLE", Label::TimeLimitExceeded),
    ("RTE", Label::RunTimeError),
];
/// For the compiled form of a pattern.
const PATTERN_BYTES_MAX: usize = 16 << 10;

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
    permitted: Option<Vec<Label>>,
    required: Option<Vec<Label>>,
    score: Option<(Points, Points)>,
    is_python_2: bool,
}

impl Expectations {
    pub fn read(tree: &Tree) -> Result<Expectations, Error> {
        let mut file = Settings::read(tree, PATH)?;
        file.prefix.clear();
        let mut all = Expectations::default();
        for pattern in Vec::from_iter(file.fields.keys().cloned()) {
            let mut settings = file.inner(&pattern)?;
            all.entries.push(Entry {
                names: names_matching(&pattern)?,
                pattern,
                permitted: verdicts(&mut settings, "permitted")?,
                required: verdicts(&mut settings, "required")?,
                score: score(&mut settings)?,
                is_python_2: settings.text("language")?.is_some_and(|language| language == "python2"),
            });
            // These keys also matter when they're false, as `use_for_time_limit` usually is.
            let others = settings.fields.keys().filter(|key| !HARMLESS_KEYS.split(' ').any(|known| known == *key));
            all.unchecked.extend(others.map(|key| format!("{:.200}", settings.place(key))));
        }
        Ok(all)
    }

    pub fn is_python_2(&self, name: &str) -> bool {
        self.entries.iter().any(|entry| entry.is_python_2 && entry.names.is_match(name))
    }

    /// `None` if the file expects nothing of the solution with this name, which is in `folder`.
    pub fn of(&self, folder: &str, name: &str) -> Option<Expectation> {
        let expects = |entry: &&Entry| entry.permitted.is_some() || entry.required.is_some() || entry.score.is_some();
        let matching = Vec::from_iter(self.entries.iter().filter(expects).filter(|entry| entry.names.is_match(name)));
        if matching.is_empty() {
            return None;
        }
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
        Some(expectation)
    }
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
