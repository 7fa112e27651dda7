//! The folders of a legacy ICPC package as its graders see them, and the flat groups that report their points.

use std::collections::{BTreeMap, BTreeSet};

use judge_relay_judging::problem::CheckerPoints;
use judge_relay_judging::problem::graders::{Child, Folder, Folders, Number, NumberRule};
use judge_relay_judging::problem::scoring::{Group, GroupRule, Points};

use super::repeats::{self, Merged};
use super::{Kind, Scored, only_source};
use crate::draft::Case;
use crate::tree::{Tree, split_folder};
use crate::yaml::Settings;
use crate::{Bounds, Error, refuse, unsupported};

pub const FOLDER: &str = "graders/";

/// The keys of a `testdata.yaml`, with those that it inherits.
#[derive(Clone)]
struct Keys {
    /// Without a name and children.
    folder: Folder,
    range: Range,
}

/// The numbers that a result can have.
#[derive(Clone, Copy)]
struct Range {
    least: f64,
    most: f64,
}

/// A folder that has been read.
struct Read {
    folder: Folder,
    range: Range,
    /// By name, the most of each folder that is reported as a group for it. These add up to its own most.
    parts: Vec<(String, f64)>,
}

struct Reader<'a> {
    tree: &'a Tree,
    has_validator_scores: bool,
}

pub fn read(
    tree: &Tree,
    cases: Vec<Case>,
    arguments: &[Vec<String>],
    kind: Kind,
    bounds: &Bounds,
) -> Result<Scored, Error> {
    let names: Vec<String> = cases.iter().map(|case| case.name.clone()).collect();
    let indexes: Vec<usize> = (0..names.len()).collect();
    let by_folder = indexes.chunk_by(|one, other| split_folder(&names[*one]).0 == split_folder(&names[*other]).0);
    let Merged { cases, places } = repeats::merge(tree, cases, arguments, by_folder, bounds)?;
    let named: Vec<(&str, usize)> = names.iter().map(String::as_str).zip(places.iter().copied()).collect();
    let reader = Reader { tree, has_validator_scores: kind.has_validator_scores };
    let data = reader.folder("", &named, &Keys::of_format())?;
    if data.range.least < 0.0 {
        return Err(unsupported("data/testdata.yaml", "scores that can be negative"));
    }
    let folders = data.folder.with_subfolders();
    let groups = data.parts.iter().map(|(name, most)| group(name, *most, &folders)).collect::<Result<_, _>>()?;
    let has_grader = folders.iter().any(|folder| folder.is_custom);
    let grader = if has_grader { only_source(tree, &[FOLDER], "graders")? } else { None };
    Ok(Scored {
        cases,
        places,
        groups,
        folders: Some(Folders { grader, data: data.folder }),
        checker_points: kind.has_validator_scores.then_some(CheckerPoints::IcpcLegacy),
    })
}

fn group(name: &str, most: f64, folders: &[&Folder]) -> Result<Group, Error> {
    let Ok(points) = Points::try_from(most) else {
        refuse!("nothing says how many points the most are; add a line such as `range: 0 100` to data/testdata.yaml")
    };
    let own = folders.iter().filter(|folder| folder.group_name() == name).flat_map(|folder| folder.with_subfolders());
    let cases: BTreeSet<usize> = own.flat_map(Folder::cases).collect();
    let cases = cases.into_iter().collect();
    Ok(Group {
        name: name.to_owned(),
        points,
        rule: GroupRule::Grader,
        cases,
        requires: Vec::new(),
        is_pass_fail: false,
    })
}

impl Keys {
    fn of_format() -> Keys {
        let folder = Folder {
            name: String::new(),
            children: Vec::new(),
            stops_at_failure: true,
            is_custom: false,
            flags: Vec::new(),
            accept_score: Number::ONE,
            reject_score: Number::ZERO,
        };
        Keys { folder, range: Range { least: f64::NEG_INFINITY, most: f64::INFINITY } }
    }

    fn below(&self, mut settings: Settings) -> Result<Keys, Error> {
        let Keys { mut folder, mut range } = self.clone();
        for (key, score) in [("accept_score", &mut folder.accept_score), ("reject_score", &mut folder.reject_score)] {
            match settings.text(key)?.map(|text| Number::parse(&text)) {
                None => {}
                Some(Some(number)) => *score = number,
                Some(None) => refuse!("{} must be a number", settings.place(key)),
            }
        }
        if let Some(ends) = settings.words("range")? {
            let ends: Vec<f64> = ends.iter().map(|end| end.parse().unwrap_or(f64::NAN)).collect();
            match ends[..] {
                [least, most] if least <= most => range = Range { least, most },
                _ => refuse!("{} must be two numbers, such as `0 100`", settings.place("range")),
            }
        }
        folder.flags = settings.words("grader_flags")?.unwrap_or(folder.flags);
        folder.stops_at_failure =
            settings.text("on_reject")?.map_or(folder.stops_at_failure, |rule| rule != "continue");
        folder.is_custom = settings.text("grading")?.map_or(folder.is_custom, |grading| grading == "custom");
        Ok(Keys { folder, range })
    }
}

impl Reader<'_> {
    /// `cases` are all below the folder, each with its name from there on, and its index.
    fn folder(&self, name: &str, cases: &[(&str, usize)], inherited: &Keys) -> Result<Read, Error> {
        let prefix = if name.is_empty() { String::new() } else { format!("{name}/") };
        let keys = inherited.below(Settings::read(self.tree, &format!("data/{prefix}testdata.yaml"))?)?;
        // The format's tool sorts the names of the subfolders and of the answers.
        let mut entries: BTreeMap<String, Vec<(&str, usize)>> = BTreeMap::new();
        for &(case, index) in cases {
            let (entry, rest) =
                case.split_once('/').map_or((format!("{case}.ans"), ""), |(inner, rest)| (inner.to_owned(), rest));
            entries.entry(entry).or_default().push((rest, index));
        }
        let mut folder = Folder { name: name.to_owned(), ..keys.folder.clone() };
        let mut ranges = Vec::new();
        let mut parts = Vec::new();
        for (entry, below) in &entries {
            if let [("", index)] = below[..] {
                folder.children.push(Child::Case(index));
                ranges.push(self.range_of_case(&folder));
            } else {
                let inner = self.folder(&format!("{prefix}{entry}"), below, &keys)?;
                folder.children.push(Child::Folder(inner.folder));
                ranges.push(inner.range);
                parts.push(inner.parts);
            }
        }
        let range = range_of(&folder, &ranges, keys.range);
        let parts =
            split(&folder, range.most, parts).unwrap_or_else(|| vec![(folder.group_name().to_owned(), range.most)]);
        Ok(Read { folder, range, parts })
    }

    /// A validator's number is taken not to be negative.
    fn range_of_case(&self, folder: &Folder) -> Range {
        let rejected = folder.reject_score.get();
        let accepted = if self.has_validator_scores { f64::INFINITY } else { folder.accept_score.get() };
        Range { least: accepted.min(rejected), most: accepted.max(rejected) }
    }
}

/// Only the stated range tells what the package's grader gives. Without one, it is taken to give nothing negative.
fn range_of(folder: &Folder, children: &[Range], stated: Range) -> Range {
    let Some(grader) = folder.default_grader() else {
        return Range { least: if stated.least.is_finite() { stated.least } else { 0.0 }, ..stated };
    };
    let combined = |end: fn(&Range) -> f64| grader.number(&Vec::from_iter(children.iter().map(end)));
    Range {
        least: combined(|range| range.least).max(stated.least),
        most: combined(|range| range.most).min(stated.most),
    }
}

/// The parts of the subfolders of `data`, `sample` or `secret`, if the folder's number is their sum.
fn split(folder: &Folder, most: f64, mut parts: Vec<Vec<(String, f64)>>) -> Option<Vec<(String, f64)>> {
    let grader = folder.default_grader()?;
    let counted = grader.counted(&parts).len();
    if folder.name.contains('/')
        || folder.cases().next().is_some()
        || (grader.numbers != NumberRule::Sum && counted > 1)
    {
        return None;
    }
    let ignored = parts.len() - counted;
    parts[..ignored].iter_mut().flatten().for_each(|(_, most)| *most = 0.0);
    let parts: Vec<(String, f64)> = parts.concat();
    let total: Points = parts.iter().map(|(_, most)| Points::try_from(*most).ok()).sum::<Option<_>>()?;
    (Points::try_from(most) == Ok(total)).then_some(parts)
}
