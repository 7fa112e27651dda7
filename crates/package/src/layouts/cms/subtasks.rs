//! The number of cases of a CMS task and their points: from `task.yaml`, or else from `gen/GEN`.

use std::collections::BTreeSet;
use std::ops::Range;

use judge_relay_judging::problem::scoring::{GroupRule, Points};
use regex_lite::RegexBuilder;

use super::SETTINGS;
use crate::groups::{self, StatedGroup, Worth, parse_points};
use crate::tree::Tree;
use crate::yaml::{Settings, Yaml};
use crate::{Error, check_case_count, refuse, text, unknown_keys, unsupported};

const GEN: &str = "gen/GEN";
const GEN_BYTES_MAX: usize = 1 << 20;
const PARAMETERS: &str = "score_type_parameters";
/// Keys of a subtask that is a map. `GroupMin` has no use for a threshold.
const HARMLESS_KEYS: &str = "always_show_testcases threshold";
/// For the compiled form of a pattern of names.
const PATTERN_BYTES_MAX: usize = 64 << 10;
const DEFAULT_TOTAL: Points = Points { millionths: 100_000_000 };

#[derive(Default)]
pub struct Subtasks {
    pub case_count: usize,
    pub groups: Vec<StatedGroup>,
}

impl Subtasks {
    fn add(&mut self, worth: Worth, cases: Vec<usize>) -> Result<(), Error> {
        let name = (self.groups.len() + 1).to_string();
        self.groups.push(StatedGroup { name, worth, cases, requires: Vec::new() });
        groups::check_count(&self.groups)
    }
}

pub fn case_name(number: usize) -> String {
    format!("{number:03}")
}

pub fn read(tree: &Tree, settings: &mut Settings, warnings: &mut Vec<String>) -> Result<Subtasks, Error> {
    let Ok(count) = settings.text("n_input")?.map(|text| text.parse::<usize>()).transpose() else {
        refuse!("{} must be a whole number", settings.place("n_input"))
    };
    count.map(check_case_count).transpose()?;
    let has_score_type = settings.fields.contains_key("score_type") && settings.fields.contains_key(PARAMETERS);
    let mut subtasks = match count {
        Some(case_count) if has_score_type => by_score_type(settings, case_count, warnings)?,
        _ if tree.has(GEN) => by_generator_list(&text::with_line_feeds(&tree.text(GEN, GEN_BYTES_MAX)?), warnings)?,
        Some(case_count) => Subtasks { case_count, groups: Vec::new() },
        None => refuse!(
            "{SETTINGS} has no n_input, and there is no {GEN}, so this is no task that CMS reads; add one of them, or \
             give the option layout=pairs"
        ),
    };
    if let Some(count) = count.filter(|count| *count != subtasks.case_count) {
        refuse!("{SETTINGS}: n_input is {count}, but {GEN} has {} cases; make them agree", subtasks.case_count);
    }
    check_case_count(subtasks.case_count)?;
    let total = settings.points("total_value")?.unwrap_or(DEFAULT_TOTAL);
    let grouped: BTreeSet<usize> = subtasks.groups.iter().flat_map(|group| group.cases.iter().copied()).collect();
    let rest: Vec<usize> = (0..subtasks.case_count).filter(|case| !grouped.contains(case)).collect();
    if !rest.is_empty() {
        let points = if subtasks.groups.is_empty() { total } else { Points::default() };
        subtasks.add(Worth::Together(GroupRule::Each, points), rest)?;
    }
    Ok(subtasks)
}

fn by_generator_list(text: &str, warnings: &mut Vec<String>) -> Result<Subtasks, Error> {
    let mut subtasks = Subtasks::default();
    if let Some((number, line)) = (1..).zip(text.lines()).find(|(_, line)| is_misspelt_subtask(line)) {
        let finding = format!("{GEN}: line {number} is only a comment; a subtask begins with `# ST: 30`");
        // Among real subtasks, `# st 2` is probably a heading.
        if line.contains(':') || !text.contains("ST:") {
            refuse!("{finding}");
        }
        warnings.push(finding);
    }
    for line in text.lines() {
        let (command, comment) = line.split_once('#').unwrap_or((line, ""));
        let is_case = !command.trim().is_empty() || comment.trim_start().starts_with("COPY:");
        if let Some(points) = comment.trim_start().strip_prefix("ST:") {
            if is_case || (subtasks.groups.is_empty() && subtasks.case_count > 0) {
                refuse!("{GEN}: each case must follow a line such as `# ST: 30`, which has nothing else");
            }
            subtasks.add(Worth::Together(GroupRule::All, parse_points(&format!("{GEN}: ST"), points)?), Vec::new())?;
        } else if is_case {
            if let Some(group) = subtasks.groups.last_mut() {
                group.cases.push(subtasks.case_count);
            }
            subtasks.case_count += 1;
        }
    }
    Ok(subtasks)
}

/// A line such as `# st: 30` or `#ST 30`.
fn is_misspelt_subtask(line: &str) -> bool {
    let Some(comment) = line.trim().strip_prefix('#').map(str::trim_start) else { return false };
    let lower = comment.to_lowercase();
    let points = lower.strip_prefix("st").map(|rest| rest.trim_start_matches([' ', ':', '=']));
    !comment.starts_with("ST:") && points.is_some_and(|points| points.parse::<f64>().is_ok())
}

fn by_score_type(settings: &mut Settings, case_count: usize, warnings: &mut Vec<String>) -> Result<Subtasks, Error> {
    let place = settings.place(PARAMETERS);
    let mut subtasks = Subtasks { case_count, groups: Vec::new() };
    match (settings.text("score_type")?.unwrap_or_default().as_str(), settings.fields.remove(PARAMETERS)) {
        ("Sum", Some(Yaml::Text { text, .. })) => {
            subtasks.add(Worth::ByCase(vec![parse_points(&place, &text)?; case_count]), (0..case_count).collect())?;
        }
        ("GroupMin", Some(Yaml::List(listed))) => {
            let mut remaining = 0..case_count;
            let mut unknown = Vec::new();
            for (number, group) in (1..).zip(listed) {
                let (points, selector) = points_and_selector(&place, group, &mut unknown)?;
                let Some(cases) = selected(&selector, &mut remaining, warnings) else {
                    refuse!("{place}: group {number} must have a count, a pattern or a list of cases that exist")
                };
                subtasks.add(Worth::Together(GroupRule::All, points), cases)?;
            }
            unknown_keys::warn(&unknown, warnings);
        }
        ("Sum" | "GroupMin", _) => return Err(malformed(&place)),
        (other, _) => return Err(unsupported(&settings.place("score_type"), &format!("scoring by {other:.40}"))),
    }
    Ok(subtasks)
}

fn malformed(place: &str) -> Error {
    Error::Refused(format!(
        "{place} must be a number for Sum, or a list such as [[30, 2], [70, 5]] or [{{max_score: 30, testcases: 2}}]"
    ))
}

/// A group is a list, or a map as task-maker writes it. Adds keys without effect to `unknown`.
fn points_and_selector(place: &str, group: Yaml, unknown: &mut Vec<String>) -> Result<(Points, Yaml), Error> {
    let parts = match group {
        Yaml::List(fields) => {
            let mut fields = fields.into_iter();
            (fields.next(), fields.next())
        }
        Yaml::Map(mut fields) => {
            let parts = (fields.remove("max_score"), fields.remove("testcases"));
            unknown.extend(Settings::new(format!("{place}: "), fields).finish(&[], HARMLESS_KEYS)?);
            parts
        }
        Yaml::Text { .. } => (None, None),
    };
    let (Some(Yaml::Text { text, .. }), Some(selector)) = parts else { return Err(malformed(place)) };
    Ok((parse_points(place, &text)?, selector))
}

/// The cases of a group. A count takes the next ones of `remaining`, which ends with the last case.
fn selected(selector: &Yaml, remaining: &mut Range<usize>, warnings: &mut Vec<String>) -> Option<Vec<usize>> {
    let all = 0..remaining.end;
    match selector {
        Yaml::Text { text, is_quoted } => {
            // With a leading zero, digits are the beginning of a name.
            let Some(count) = text.parse::<usize>().ok().filter(|count| count.to_string() == *text) else {
                return matching(text, all);
            };
            if *is_quoted {
                if let Some(cases) = matching(text, all).filter(|cases| !cases.is_empty()) {
                    return Some(cases);
                }
                warnings.push(format!(
                    "{SETTINGS}: '{count}' is a pattern that matches no case, so it is read as a count; remove its \
                     quotes, or correct it"
                ));
            }
            (count <= remaining.len()).then(|| remaining.take(count).collect())
        }
        Yaml::List(names) => {
            let number = |name: &Yaml| if let Yaml::Text { text, .. } = name { text.parse().ok() } else { None };
            names.iter().map(|name| number(name).filter(|case| all.contains(case))).collect()
        }
        Yaml::Map(_) => None,
    }
}

/// The cases whose names begin with the pattern.
fn matching(pattern: &str, all: Range<usize>) -> Option<Vec<usize>> {
    let pattern = RegexBuilder::new(&format!("^(?:{pattern})")).size_limit(PATTERN_BYTES_MAX).build().ok()?;
    Some(all.filter(|case| pattern.is_match(&case_name(*case))).collect())
}
