//! What the files of either layout say, and how the uploader's options and the defaults complete it.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use judge_relay_protocol::problem::icpc::Comparison;
use judge_relay_protocol::problem::{
    Convention, Judging, JuryProgram, Limits, MEMORY_MIB, OUTPUT_MIB, Policy, TIME_MS, UploadOptions,
};

use crate::spool::Spool;
use crate::tree::Tree;
use crate::{Error, options, programs, refuse};

/// More than a second, which accepted solutions of small problems may well take.
const DEFAULT_TIME_MS: u32 = 2_000;

pub struct Draft {
    pub cases: Vec<Case>,
    pub defaults: Defaults,
    /// In seconds.
    pub time: Option<Stated>,
    pub memory: Option<Stated>,
    pub output: Option<Stated>,
    pub way: Way,
    pub arguments: Vec<String>,
}

pub struct Case {
    pub name: String,
    pub input: String,
    pub answer: String,
}

pub struct Defaults {
    pub policy: Policy,
    pub memory_mib: u32,
    pub output_mib: u32,
}

/// How the output is judged; with the path of the program's source.
#[derive(Clone)]
pub enum Way {
    Comparison(Convention),
    Checker(Convention, String),
    Interactor(Convention, String),
}

/// A limit as a file has it. It is checked only if no option replaces it.
pub struct Stated {
    pub place: String,
    pub text: String,
}

/// The option, else the stated limit times `scale`, which must be in the range.
fn limit(
    option: (&str, Option<u32>),
    stated: Option<&Stated>,
    (scale, unit): (f64, &str),
    range: RangeInclusive<u32>,
) -> Result<Option<u32>, Error> {
    let ((name, None), Some(Stated { place, text })) = (option, stated) else { return Ok(option.1) };
    let (least, most) = (f64::from(*range.start()) / scale, f64::from(*range.end()) / scale);
    match text.parse::<f64>() {
        Ok(number) if (least..=most).contains(&number) => Ok(Some((number * scale).round() as u32)),
        _ => refuse!("{place} must be a number of {unit} from {least} to {most}; change it, or give the option {name}"),
    }
}

impl Draft {
    /// The time limit, and its factors in percent.
    pub fn time(
        &self,
        options: &UploadOptions,
        warnings: &mut Vec<String>,
    ) -> Result<(u32, BTreeMap<String, u32>), Error> {
        let time_ms = limit(("time_limit_ms", options.time_limit_ms), self.time.as_ref(), (1e3, "seconds"), TIME_MS)?;
        if time_ms.is_none() {
            warnings.push(format!(
                "no time limit is given, so it is {DEFAULT_TIME_MS} ms; set it with the option time_limit_ms"
            ));
        }
        let (time_ms, factors) = (time_ms.unwrap_or(DEFAULT_TIME_MS), options::time_percent(options)?);
        for (language, percent) in &factors {
            let (scaled, least, most) = (time_ms * percent / 100, TIME_MS.start(), TIME_MS.end());
            if !TIME_MS.contains(&scaled) {
                refuse!(
                    "the option time_factors gives {language} {scaled} ms, and a limit must be from {least} to {most}"
                );
            }
        }
        Ok((time_ms, factors))
    }

    pub fn limits(&self, time_ms: u32, options: &UploadOptions) -> Result<Limits, Error> {
        let mib = (1.0, "MiB");
        let memory = limit(("memory_limit_mib", options.memory_limit_mib), self.memory.as_ref(), mib, MEMORY_MIB)?;
        let output = limit(("output_limit_mib", options.output_limit_mib), self.output.as_ref(), mib, OUTPUT_MIB)?;
        let Defaults { memory_mib, output_mib, .. } = self.defaults;
        Ok(Limits { time_ms, memory_mib: memory.unwrap_or(memory_mib), output_mib: output.unwrap_or(output_mib) })
    }

    /// The output limit, once the size of the answers is known: a default grows with them.
    pub fn output_for(
        &self,
        limit_mib: u32,
        largest_answer: u64,
        options: &UploadOptions,
        warnings: &mut Vec<String>,
    ) -> u32 {
        let ample = u32::try_from((largest_answer * 2).div_ceil(1 << 20)).unwrap_or(u32::MAX).min(*OUTPUT_MIB.end());
        let is_default = options.output_limit_mib.is_none() && self.output.is_none();
        let limit_mib = if is_default { limit_mib.max(ample) } else { limit_mib };
        if largest_answer > u64::from(limit_mib) << 20 {
            warnings
                .push(format!("an answer has {largest_answer} bytes, more than the output limit of {limit_mib} MiB"));
        }
        limit_mib
    }

    pub fn judging(
        &self,
        tree: &Tree,
        options: &UploadOptions,
        spool: &mut Spool,
        warnings: &mut Vec<String>,
    ) -> Result<Judging, Error> {
        let (way, own_arguments) = self.way(options, warnings)?;
        let arguments = options::arguments(options).unwrap_or_else(|| own_arguments.to_vec());
        options::check_arguments(&arguments)?;
        let (Way::Comparison(convention) | Way::Checker(convention, _) | Way::Interactor(convention, _)) = way;
        if convention == Convention::Heng && !arguments.is_empty() {
            refuse!("only the ICPC rules take the option arguments; add comparison=icpc or convention=icpc");
        }
        let mut jury = |path: &str, arguments| {
            let program = programs::jury_program(tree, path, spool, warnings)?;
            Ok::<_, Error>(JuryProgram { convention, program, arguments })
        };
        Ok(match &way {
            Way::Comparison(Convention::Heng | Convention::Testlib) => Judging::HengComparison,
            Way::Comparison(Convention::Icpc) => match Comparison::parse(&arguments) {
                Ok(_) => Judging::IcpcComparison { arguments },
                Err(why) => refuse!("the arguments {why}"),
            },
            Way::Checker(_, path) => Judging::Checker(jury(path, arguments)?),
            Way::Interactor(_, path) => Judging::Interactor(jury(path, arguments)?),
        })
    }

    /// The way that the options or the files choose, and the files' arguments if they still apply.
    fn way(&self, options: &UploadOptions, warnings: &mut Vec<String>) -> Result<(Way, &[String]), Error> {
        let convention = options.convention.unwrap_or(Convention::Heng);
        let chosen = match (options.comparison, &options.checker, &options.interactor) {
            (Some(comparison), _, _) => Way::Comparison(comparison),
            (_, Some(path), _) => Way::Checker(convention, path.clone()),
            (_, _, Some(path)) => Way::Interactor(convention, path.clone()),
            (None, None, None) => return Ok((self.way.clone(), &self.arguments)),
        };
        match (&self.way, &chosen) {
            (Way::Interactor(..), Way::Comparison(_) | Way::Checker(..)) => refuse!(
                "the package is interactive, so a comparison or checker cannot judge it; it needs `judge-relay judger`, or an \
                 interactor for heng in the option interactor"
            ),
            (Way::Comparison(Convention::Icpc), Way::Comparison(Convention::Icpc))
            | (Way::Checker(..), Way::Checker(Convention::Icpc, _))
            | (Way::Interactor(..), Way::Interactor(Convention::Icpc, _)) => return Ok((chosen, &self.arguments)),
            (Way::Checker(_, path) | Way::Interactor(_, path), _) => {
                warnings.push(format!("the options replace the package's validator {path}"));
            }
            (Way::Comparison(_), _) => {}
        }
        if !self.arguments.is_empty() {
            warnings
                .push(format!("with these options the package's arguments are not used: {}", self.arguments.join(" ")));
        }
        Ok((chosen, &[]))
    }
}
