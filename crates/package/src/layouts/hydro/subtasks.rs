//! The cases and points of a Hydro problem: as its settings list them, or as the names of its files imply.

use std::collections::BTreeMap;

use judge_relay_judging::problem::scoring::{GroupRule, Points};

use crate::draft::Case;
use crate::groups::{StatedGroup, Worth};
use crate::layouts::pairs;
use crate::tree::{EMPTY_FILE, Tree, split_extension};
use crate::yaml::Settings;
use crate::{Error, check_case_count, refuse, some_of, unsupported};

const ONE_POINT: u64 = 1_000_000;
const TOTAL: Points = Points { millionths: 100 * ONE_POINT };

#[derive(Default)]
pub struct Subtasks {
    pub cases: Vec<Case>,
    pub groups: Vec<StatedGroup>,
    /// Those of each case.
    pub limits: Vec<Limits>,
    /// False if the points are only Hydro's default.
    pub are_stated: bool,
    /// The keys of subtasks and cases that have no effect.
    pub unknown_keys: Vec<String>,
    /// As in [`Draft::stated_points`](crate::draft::Draft::stated_points).
    pub stated_points: String,
    /// An interactor may play another game each time, so subtasks can't share the result of a case.
    is_interactive: bool,
    /// How many cases have asked for each name.
    name_counts: BTreeMap<String, usize>,
}

/// As they are written.
#[derive(Clone)]
pub struct Limits {
    pub time: String,
    pub memory: String,
}

impl Limits {
    fn overridden(&self, by: &mut Settings) -> Result<Limits, Error> {
        let mut text =
            |key, inherited: &str| Ok::<_, Error>(format!("{:.40}", by.text(key)?.as_deref().unwrap_or(inherited)));
        Ok(Limits { time: text("time", &self.time)?, memory: text("memory", &self.memory)? })
    }
}

/// A score of 0 counts as none.
struct Subtask {
    id: String,
    rule: GroupRule,
    score: Points,
    requires: Vec<String>,
    limits: Limits,
    /// The index and the score of each case.
    cases: Vec<(usize, Points)>,
}

impl Subtask {
    fn new(id: String, rule: GroupRule, limits: Limits) -> Subtask {
        Subtask { id, rule, score: Points::default(), requires: Vec::new(), limits, cases: Vec::new() }
    }

    fn read(settings: &mut Settings, number: usize, limits: &Limits) -> Result<Subtask, Error> {
        let rule = match settings.text("type")?.as_deref() {
            None | Some("min") => GroupRule::All,
            Some("sum") => GroupRule::Each,
            Some(other) => return Err(unsupported(&settings.place("type"), &format!("scoring by {other:.40}"))),
        };
        Ok(Subtask {
            id: settings.text("id")?.unwrap_or_else(|| number.to_string()),
            rule,
            score: settings.points("score")?.unwrap_or_default(),
            requires: settings.words("if")?.unwrap_or_default(),
            limits: limits.overridden(settings)?,
            cases: Vec::new(),
        })
    }

    /// Unlike its groups, this doesn't depend on how many cases share the points. It's empty for Hydro's default.
    fn stated_points(&self) -> String {
        let of_cases = self.cases.iter().map(|(_, score)| score).filter(|score| score.millionths > 0);
        let of_cases: String = of_cases.map(|score| format!(" {score}")).collect();
        if self.id == "1" && self.rule == GroupRule::Each && self.score.millionths == 0 && of_cases.is_empty() {
            return String::new();
        }
        let requires: String = self.requires.iter().map(|id| format!(" if {id}")).collect();
        let score = if self.score.millionths == 0 { "rest".to_owned() } else { self.score.to_string() };
        format!("{}={score} {}{of_cases}{requires}", self.id, self.rule)
    }

    fn into_group(self, score: Points) -> StatedGroup {
        let (cases, scores): (Vec<usize>, Vec<Points>) = self.cases.into_iter().unzip();
        let worth = match self.rule {
            GroupRule::Each => Worth::ByCase(share_rest(score, scores)),
            GroupRule::All | GroupRule::Grader => {
                let least = scores.into_iter().filter(|score| score.millionths > 0).fold(score, Points::min);
                Worth::Together(GroupRule::All, least)
            }
        };
        StatedGroup { name: self.id, worth, cases, requires: self.requires }
    }
}

impl Subtasks {
    pub fn read(
        tree: &Tree,
        settings: &mut Settings,
        is_interactive: bool,
        warnings: &mut Vec<String>,
    ) -> Result<Subtasks, Error> {
        let limits = Limits { time: "1s".to_owned(), memory: "256m".to_owned() }.overridden(settings)?;
        let mut all = Subtasks { is_interactive, ..Subtasks::default() };
        let mut subtasks = Vec::new();
        let ungrouped = settings.list("cases")?;
        if ungrouped.is_empty() {
            for (index, mut listed) in settings.list("subtasks")?.into_iter().enumerate() {
                let subtask = Subtask::read(&mut listed, index + 1, &limits)?;
                subtasks.push(all.add_listed(tree, subtask, listed.list("cases")?)?);
                all.unknown_keys.extend(listed.finish(&[], "")?);
            }
        } else {
            let subtask = Subtask::new("1".to_owned(), GroupRule::Each, limits.clone());
            subtasks.push(all.add_listed(tree, subtask, ungrouped)?);
        }
        all.are_stated = !subtasks.is_empty();
        if all.cases.is_empty() {
            all.add_found(tree, &mut subtasks, &limits, warnings)?;
        }
        subtasks.sort_by_cached_key(|subtask| pairs::natural_order(&subtask.id));
        all.stated_points = Vec::from_iter(subtasks.iter().map(Subtask::stated_points)).join(", ");
        let scores = share_rest(TOTAL, subtasks.iter().map(|subtask| subtask.score).collect());
        all.groups = subtasks.into_iter().zip(scores).map(|(subtask, score)| subtask.into_group(score)).collect();
        Ok(all)
    }

    fn add_listed(&mut self, tree: &Tree, mut subtask: Subtask, listed: Vec<Settings>) -> Result<Subtask, Error> {
        for mut settings in listed {
            let Some(name) = settings.text("input")? else { refuse!("{} is missing; add it", settings.place("input")) };
            let input = if name == EMPTY_FILE { name } else { super::find(tree, &settings.place("input"), &name)? };
            let answer = settings.text("output")?.filter(|name| name != EMPTY_FILE);
            let answer = answer.map(|name| super::find(tree, &settings.place("output"), &name)).transpose()?;
            // Each listing within a subtask is another run, which matters if the program or its judge is random.
            let is_same = |index: &usize| self.cases[*index].input == input && self.cases[*index].answer == answer;
            let repeats = subtask.cases.iter().filter(|(index, _)| is_same(index)).count();
            let known = (0..self.cases.len()).filter(is_same).nth(repeats).filter(|_| !self.is_interactive);
            subtask.cases.push((known.unwrap_or(self.cases.len()), settings.points("score")?.unwrap_or_default()));
            self.limits.push(subtask.limits.overridden(&mut settings)?);
            self.unknown_keys.extend(settings.finish(&[], "")?);
            if known.is_none() {
                let path = answer.as_ref().filter(|_| input == EMPTY_FILE).unwrap_or(&input);
                let name = match split_extension(path.strip_prefix("data/").unwrap_or(path)) {
                    (stem, "in" | "txt") => stem.to_owned(),
                    (stem, _) if input == EMPTY_FILE => stem.to_owned(),
                    _ => input.clone(),
                };
                let name = self.unused_name(name);
                self.cases.push(Case { is_sample: pairs::is_sample(&name), name, input, answer });
            }
        }
        Ok(subtask)
    }

    /// The second case that asks for the name `a` gets `a#2`.
    fn unused_name(&mut self, name: String) -> String {
        let count = self.name_counts.entry(name.clone()).or_default();
        *count += 1;
        match *count {
            1 => name,
            count => self.unused_name(format!("{name}#{count}")),
        }
    }

    /// Takes the numbered pairs. A name such as `a2-3` puts its case into the subtask 2.
    fn add_found(
        &mut self,
        tree: &Tree,
        subtasks: &mut Vec<Subtask>,
        limits: &Limits,
        warnings: &mut Vec<String>,
    ) -> Result<(), Error> {
        tree.check_links(|_| true)?;
        let is_numbered = |case: &Case| case.name.contains(|c: char| c.is_ascii_digit());
        let (numbered, others): (Vec<Case>, Vec<Case>) = pairs::find(tree)?.into_iter().partition(is_numbered);
        check_case_count(numbered.len())?;
        if !others.is_empty() {
            let inputs = some_of(others.iter().map(|case| &*case.input));
            warnings.push(format!("Hydro takes only numbered cases, so these are not used: {inputs}"));
        }
        let mut by_id: BTreeMap<String, Subtask> = subtasks.drain(..).map(|one| (one.id.clone(), one)).collect();
        for (index, case) in numbered.iter().enumerate() {
            let number = subtask_number(&case.name);
            let rule = if number.is_some() { GroupRule::All } else { GroupRule::Each };
            let id = number.unwrap_or(1).to_string();
            let subtask = by_id.entry(id.clone()).or_insert_with(|| Subtask::new(id, rule, limits.clone()));
            subtask.cases.push((index, Points::default()));
            self.limits.push(subtask.limits.clone());
        }
        subtasks.extend(by_id.into_values());
        self.cases = numbered;
        Ok(())
    }
}

fn subtask_number(name: &str) -> Option<u64> {
    let (start, case) = name.rsplit_once(['-', '_'])?;
    case.parse::<u64>().ok()?;
    start.rsplit(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

/// The scores of 0 share what the others leave of the total, in whole points. The last ones get the remainder.
fn share_rest(total: Points, mut scores: Vec<Points>) -> Vec<Points> {
    let stated: Points = scores.iter().copied().sum();
    let mut rest = total.millionths.saturating_sub(stated.millionths) / ONE_POINT;
    let mut count = scores.iter().filter(|score| score.millionths == 0).count() as u64;
    for score in scores.iter_mut().filter(|score| score.millionths == 0) {
        let share = rest / count;
        score.millionths = share * ONE_POINT;
        rest -= share;
        count -= 1;
    }
    scores
}
