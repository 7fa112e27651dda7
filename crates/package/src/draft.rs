//! What the files of any layout say, and how the uploader's options and the defaults complete it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use judge_relay_judging::problem::graders::Folders;
use judge_relay_judging::problem::scoring::{Group, ScoreMode};
use judge_relay_judging::problem::{
    CheckerPoints, Details, Limits, MEMORY_MIB, NamedFiles, OUTPUT_MIB, Policy, TIME_MS, TimeRule, UploadOptions,
};

use crate::included::ByLanguage;
use crate::judging::Way;
use crate::programs::Source;
use crate::solutions::Candidate;
use crate::{Context, Error, options, refuse};

/// More than a second, which accepted solutions of small problems may well take.
pub const DEFAULT_TIME_MS: u32 = 2_000;

#[derive(Default)]
pub struct Draft {
    pub name: Option<String>,
    pub cases: Vec<Case>,
    /// As in [`Details::shown_answers`].
    pub shown_answers: BTreeMap<usize, String>,
    pub defaults: Defaults,
    /// In seconds.
    pub time: Option<Stated>,
    pub time_rule: Option<TimeRule>,
    pub is_icpc_2025: bool,
    /// As in the option of this name.
    pub time_factors: Option<String>,
    /// In MiB, as is the output.
    pub memory: Option<Stated>,
    pub output: Option<Stated>,
    pub way: Way,
    /// The settings of an IOI task don't say whether a manager's processes use their standard streams.
    pub is_user_io_unstated: bool,
    pub arguments: Vec<String>,
    /// As in [`Definition::case_arguments`](judge_relay_judging::problem::Definition::case_arguments).
    pub case_arguments: BTreeMap<usize, Vec<String>>,
    /// The most passes, if there are several.
    pub passes: Option<u32>,
    pub named_files: NamedFiles,
    pub groups: Vec<Group>,
    /// A summary of the scoring that the files state, if `groups` doesn't show it. It's empty if they don't state any.
    pub stated_points: Option<String>,
    pub score_mode: Option<ScoreMode>,
    /// With these, graders decide the points of the groups.
    pub folders: Option<Folders<Source>>,
    pub solutions: Vec<Candidate>,
    pub is_open: bool,
    pub checker_points: Option<CheckerPoints>,
    pub languages: BTreeSet<String>,
    pub included: ByLanguage,
    pub include_in_runs: bool,
    pub has_full_feedback: bool,
    pub defines_eval: bool,
    /// The files and rules are those of a stored version, and are taken as they are.
    pub is_download: bool,
    pub omits_online_judge: bool,
    /// For a download: the names that the author gave to the checker and the interactor.
    pub jury_files: Vec<String>,
    /// The files are plain pairs, which no other judge's tools have checked.
    pub is_pairs: bool,
}

#[derive(Clone)]
pub struct Case {
    pub name: String,
    pub input: String,
    /// `None` stands for an empty file.
    pub answer: Option<String>,
    pub is_sample: bool,
}

pub struct Defaults {
    pub policy: Policy,
    pub memory_mib: u32,
    pub output_mib: u32,
}

impl Default for Defaults {
    fn default() -> Defaults {
        Defaults { policy: Policy::Fuse, memory_mib: 256, output_mib: 64 }
    }
}

/// A limit as a file has it. It is checked only if no option replaces it.
pub struct Stated {
    pub place: String,
    pub text: String,
}

impl Stated {
    /// `None` stands for a text that is no number.
    pub fn number(place: String, number: Option<f64>) -> Stated {
        Stated { place, text: number.map(|number| number.to_string()).unwrap_or_default() }
    }
}

/// The indexes of the cases that a pattern in an option names. One `*` stands for any text.
pub fn matching(cases: &[Case], option: &str, pattern: &str) -> Result<Vec<usize>, Error> {
    let matches = |name: &str| match pattern.split_once('*') {
        Some((start, end)) => name.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
        None => name == pattern,
    };
    let found: Vec<usize> = (0..cases.len()).filter(|index| matches(&cases[*index].name)).collect();
    if found.is_empty() {
        let names = crate::some_of(cases.iter().map(|case| &*case.name));
        refuse!("the option {option} has {pattern:?}, which matches no case; the cases are {names}");
    }
    Ok(found)
}

/// A limit, and the values that a package may state for it.
struct Limit {
    option: &'static str,
    range: RangeInclusive<u32>,
    /// The unit of a stated value, and how many of the option's units that is.
    unit: &'static str,
    scale: f64,
    /// Less time or memory than a package states would fail right programs.
    may_be_lowered: bool,
}

const TIME: Limit =
    Limit { option: "time_limit_ms", range: TIME_MS, unit: "seconds", scale: 1e3, may_be_lowered: false };
const MEMORY: Limit =
    Limit { option: "memory_limit_mib", range: MEMORY_MIB, unit: "MiB", scale: 1.0, may_be_lowered: false };
const OUTPUT: Limit =
    Limit { option: "output_limit_mib", range: OUTPUT_MIB, unit: "MiB", scale: 1.0, may_be_lowered: true };

impl Limit {
    /// The option's value, else the stated one, which is moved into the range.
    fn choose(
        self,
        given: Option<u32>,
        stated: Option<&Stated>,
        warnings: &mut Vec<String>,
    ) -> Result<Option<u32>, Error> {
        let Some(Stated { place, text }) = stated.filter(|_| given.is_none()) else { return Ok(given) };
        let Limit { option, range, unit, scale, may_be_lowered } = self;
        let least = f64::from(*range.start()) / scale;
        let most = f64::from(*range.end()) / scale;
        let is_usable = |number: &f64| *number > 0.0 && (may_be_lowered || *number <= most);
        let Some(number) = text.parse().ok().filter(is_usable) else {
            refuse!("{place} must be a number of {unit} from {least} to {most}; change it, or give the option {option}")
        };
        let nearest = number.clamp(least, most);
        if !(least..=most).contains(&number) {
            warnings
                .push(format!("{place} is {text:.20} {unit}; the nearest possible limit is used, which is {nearest}"));
        }
        Ok(Some((nearest * scale).round() as u32))
    }
}

impl Draft {
    pub fn details(&self, context: Context<'_>, warnings: &mut Vec<String>) -> Result<Details, Error> {
        let options = context.options;
        let samples = self.samples(options)?;
        if options.samples.is_none() && samples.len() == self.cases.len() {
            warnings
                .push("all cases are samples, which submitters may see; the option samples changes that".to_owned());
        }
        let name = options.name.as_deref().or(self.name.as_deref()).unwrap_or_default();
        let name: String = name.chars().filter(|c| !c.is_control()).take(options::NAME_CHARACTERS_MAX).collect();
        Ok(Details {
            name: Some(name.trim().to_owned()).filter(|name| !name.is_empty()),
            samples,
            shown_answers: self.shown_answers.clone(),
            is_open: options.open.unwrap_or(self.is_open),
            online_judge: !self.omits_online_judge,
            is_time_limit_guessed: options.time_limit_ms.is_none() && self.time.is_none(),
            time_rule: self.time_rule,
            is_icpc_2025: self.is_icpc_2025,
            include_in_runs: !self.included.is_empty() && options.include_in_runs.unwrap_or(self.include_in_runs),
            has_full_feedback: !self.included.is_empty() && self.has_full_feedback,
            score_mode: options.score_mode.or(self.score_mode).unwrap_or_default(),
            jury_files: Vec::new(),
            options: Some(options.given()),
            stated: BTreeMap::new(),
        })
    }

    /// Moves the samples to the front. There must be no groups yet.
    pub fn sort_samples(&mut self, options: &UploadOptions) -> Result<(), Error> {
        let samples = self.samples(options)?;
        let mut cases = Vec::from_iter(self.cases.drain(..).enumerate());
        cases.sort_by_key(|(index, _)| !samples.contains(index));
        self.cases.extend(cases.into_iter().map(|(_, case)| case));
        Ok(())
    }

    pub fn samples(&self, options: &UploadOptions) -> Result<BTreeSet<usize>, Error> {
        let mut samples = BTreeSet::new();
        match options.samples.as_deref() {
            None => samples.extend((0..self.cases.len()).filter(|index| self.cases[*index].is_sample)),
            Some(options::NONE) => {}
            Some(patterns) => {
                for pattern in options::items(patterns) {
                    samples.extend(matching(&self.cases, "samples", pattern)?);
                }
            }
        }
        Ok(samples)
    }

    /// The time limit, and its factors in percent.
    pub fn time(
        &self,
        options: &UploadOptions,
        warnings: &mut Vec<String>,
    ) -> Result<(u32, BTreeMap<String, u32>), Error> {
        let time_ms = TIME.choose(options.time_limit_ms, self.time.as_ref(), warnings)?;
        if time_ms.is_none() {
            warnings.push(format!(
                "no time limit is given, so it is {DEFAULT_TIME_MS} ms, which is a guess; set it with the option \
                 time_limit_ms, or derive it from accepted solutions with `problems verify --store-time-limit ID`"
            ));
        }
        let time_ms = time_ms.unwrap_or(DEFAULT_TIME_MS);
        let factors = options::time_percent(options.time_factors.as_deref().or(self.time_factors.as_deref()))?;
        options::check_scaled_times(time_ms, &factors)?;
        Ok((time_ms, factors))
    }

    pub fn limits(&self, time_ms: u32, options: &UploadOptions, warnings: &mut Vec<String>) -> Result<Limits, Error> {
        let memory = MEMORY.choose(options.memory_limit_mib, self.memory.as_ref(), warnings)?;
        let output = OUTPUT.choose(options.output_limit_mib, self.output.as_ref(), warnings)?;
        let Defaults { memory_mib, output_mib, .. } = self.defaults;
        Ok(Limits { time_ms, memory_mib: memory.unwrap_or(memory_mib), output_mib: output.unwrap_or(output_mib) })
    }

    /// The output limit, once the size of the answers is known: a default grows with them.
    pub fn output_for(&self, limit_mib: u32, largest_answer: u64, options: &UploadOptions) -> u32 {
        let ample = u32::try_from((largest_answer * 2).div_ceil(1 << 20)).unwrap_or(u32::MAX).min(*OUTPUT_MIB.end());
        let is_default = options.output_limit_mib.is_none() && self.output.is_none();
        if is_default { limit_mib.max(ample) } else { limit_mib }
    }
}
