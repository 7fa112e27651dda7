//! Turns the groups that a package or the option `points` states into the flat list of the definition.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use judge_relay_judging::problem::UploadOptions;
use judge_relay_judging::problem::scoring::{self, Group, GroupRule, POINTS_MAX, Points};

use crate::draft::{self, Case, Draft};
use crate::{Error, options, refuse, some_of};

const STATED_GROUPS_MAX: usize = 500;
const GROUPS_MAX: usize = 2_000;
/// For the cases and required groups that all groups list together. Each job carries these lists.
const REFERENCES_MAX: usize = 50_000;
const NAME_BYTES_MAX: usize = 512;

/// A group as a package states it.
pub struct StatedGroup {
    pub name: String,
    pub worth: Worth,
    pub cases: Vec<usize>,
    /// Names of other groups.
    pub requires: Vec<String>,
}

pub enum Worth {
    Together(GroupRule, Points),
    /// All of the points or none, whatever a checker may give in other groups.
    PassFail(Points),
    /// The points of each case.
    ByCase(Vec<Points>),
}

pub fn parse_points(place: &str, text: &str) -> Result<Points, Error> {
    match text.trim().parse::<f64>().map(Points::try_from) {
        Ok(Ok(points)) => Ok(points),
        _ => refuse!("{place} must be a number of points from 0 to {POINTS_MAX}, not {:?}", format!("{text:.40}")),
    }
}

/// Puts each group after those that it requires. Cases with unequal points become groups of one.
pub fn flatten(mut stated: Vec<StatedGroup>, cases: &[Case]) -> Result<Vec<Group>, Error> {
    check_count(&stated)?;
    let mut flat = Vec::new();
    let mut placed: BTreeMap<String, Range<usize>> = BTreeMap::new();
    while let Some(next) = stated.iter().position(|group| group.requires.iter().all(|name| placed.contains_key(name))) {
        let StatedGroup { name, worth, cases: members, requires } = stated.remove(next);
        let names: BTreeSet<String> = requires.into_iter().collect();
        let mut requires: Vec<usize> = names.iter().filter_map(|name| placed.get(name).cloned()).flatten().collect();
        requires.sort_unstable();
        let start = flat.len();
        let group = |name, rule, points, cases| Group {
            name,
            points,
            rule,
            cases,
            requires: requires.clone(),
            is_pass_fail: false,
        };
        match worth {
            Worth::Together(rule, points) => flat.push(group(name.clone(), rule, points, members)),
            Worth::PassFail(points) => {
                flat.push(Group { is_pass_fail: true, ..group(name.clone(), GroupRule::All, points, members) });
            }
            Worth::ByCase(points) if points.windows(2).all(|pair| pair[0] == pair[1]) => {
                flat.push(group(name.clone(), GroupRule::Each, points.into_iter().sum(), members));
            }
            Worth::ByCase(points) => flat.extend(members.into_iter().zip(points).map(|(case, points)| {
                group(format!("{name:.64}/{}", cases[case].name), GroupRule::All, points, vec![case])
            })),
        }
        check_size(&flat)?;
        if placed.insert(name.clone(), start..flat.len()).is_some() {
            refuse!("the group {name:.64} is there twice; give each its own name");
        }
    }
    if let Some(group) = stated.first() {
        let missing = some_of(group.requires.iter().filter(|name| !placed.contains_key(*name)).map(String::as_str));
        refuse!("the group {:.64} requires {missing:.200}, which is missing or requires it in turn", group.name);
    }
    Ok(flat)
}

/// Such as `easy=30 all, hard=70 each if easy`.
pub fn summary(groups: &[Group]) -> String {
    let summary = |Group { name, points, rule, requires, .. }: &Group| {
        let required = requires.iter().filter_map(|index| groups.get(*index));
        let required: String = required.map(|group| format!(" if {}", group.name)).collect();
        format!("{name}={points} {rule}{required}")
    };
    Vec::from_iter(groups.iter().map(summary)).join(", ")
}

pub fn check_count(stated: &[StatedGroup]) -> Result<(), Error> {
    if stated.len() > STATED_GROUPS_MAX {
        refuse!("there are {} groups, and a problem may have {STATED_GROUPS_MAX}; join some of them", stated.len());
    }
    if stated.iter().map(|group| group.requires.len()).sum::<usize>() > REFERENCES_MAX {
        refuse!("the groups may require {REFERENCES_MAX} groups together; leave out those that follow from others");
    }
    Ok(())
}

fn check_size(groups: &[Group]) -> Result<(), Error> {
    let references: usize = groups.iter().map(|group| group.cases.len() + group.requires.len()).sum();
    if groups.len() > GROUPS_MAX || references > REFERENCES_MAX {
        refuse!(
            "a problem may have {GROUPS_MAX} groups that list {REFERENCES_MAX} cases and required groups together; \
             give the cases of a group equal points"
        );
    }
    Ok(())
}

/// The value of the option `points`.
pub enum PointsOption<'a> {
    None,
    Shared(Points),
    ByPattern(Vec<(&'a str, Points)>),
}

impl<'a> PointsOption<'a> {
    pub fn parse(text: &'a str) -> Result<PointsOption<'a>, Error> {
        let points = |text| parse_points("the option points", text);
        let group = |item: &'a str| match item.rsplit_once('=') {
            Some((pattern, number)) => Ok((pattern.trim(), points(number)?)),
            None => refuse!("the option points must look like 100, or like easy/*=30,hard/*=70, or be none"),
        };
        match text {
            options::NONE => Ok(PointsOption::None),
            _ if text.trim().parse::<f64>().is_ok() => points(text).map(PointsOption::Shared),
            _ => options::items(text).map(group).collect::<Result<_, Error>>().map(PointsOption::ByPattern),
        }
    }

    fn groups(self, cases: &[Case], samples: &BTreeSet<usize>) -> Result<Vec<Group>, Error> {
        let group = |name: &str, rule, points, cases| StatedGroup {
            name: name.to_owned(),
            worth: Worth::Together(rule, points),
            cases,
            requires: Vec::new(),
        };
        let mut stated = Vec::new();
        match self {
            PointsOption::None => return Ok(Vec::new()),
            PointsOption::Shared(points) => {
                let earns = |case: &usize| !samples.contains(case) || samples.len() == cases.len();
                stated.push(group("tests", GroupRule::Each, points, (0..cases.len()).filter(earns).collect()));
            }
            PointsOption::ByPattern(patterns) => {
                for (pattern, points) in patterns {
                    let name = pattern.strip_suffix("/*").unwrap_or(pattern);
                    stated.push(group(name, GroupRule::All, points, draft::matching(cases, "points", pattern)?));
                }
            }
        }
        let grouped: BTreeSet<usize> = stated.iter().flat_map(|group| group.cases.iter().copied()).collect();
        let rest: Vec<usize> = (0..cases.len()).filter(|case| !grouped.contains(case)).collect();
        let forgotten = some_of(rest.iter().filter(|case| !samples.contains(case)).map(|case| &*cases[*case].name));
        if !forgotten.is_empty() {
            refuse!("the option points leaves out the cases {forgotten}; add them, if need be with 0 points");
        }
        if !rest.is_empty() {
            stated.insert(0, group("sample", GroupRule::Each, Points::default(), rest));
        }
        flatten(stated, cases)
    }
}

/// The groups of the option, else those of the package.
pub fn choose(draft: &Draft, samples: &BTreeSet<usize>, options: &UploadOptions) -> Result<Vec<Group>, Error> {
    let groups = match &options.points {
        Some(text) => PointsOption::parse(text)?.groups(&draft.cases, samples)?,
        None => draft.groups.clone(),
    };
    check_size(&groups)?;
    if groups.iter().any(|group| group.name.len() > NAME_BYTES_MAX || group.name.contains(char::is_control)) {
        refuse!("the name of a group may have {NAME_BYTES_MAX} bytes, and no control character");
    }
    scoring::validate(&groups, draft.cases.len()).map_err(Error::Refused)?;
    Ok(groups)
}
