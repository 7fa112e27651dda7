//! How the output is judged: what the files say, and what the options make of that.

use std::collections::BTreeMap;

use judge_relay_judging::problem::graders::Folders;
use judge_relay_judging::problem::icpc::Comparison;
use judge_relay_judging::problem::{
    AfterInteractor, Convention, Definition, Judging, JuryProgram, PASSES, PROCESSES, SLOT_MEMORY_MIB, UploadOptions,
};

use crate::checker_points::Signs;
use crate::draft::Draft;
use crate::programs::{self, Source, Testlib};
use crate::spool::Spool;
use crate::tree::Tree;
use crate::{Context, Error, line_markers, options, refuse};

/// A number with so many decimals is probably not exact.
const MANY_DECIMALS: usize = 4;

/// How the output is judged, once the programs are read.
pub struct Rules {
    pub judging: Judging,
    pub after_interactor: Option<AfterInteractor>,
    pub case_arguments: BTreeMap<usize, Vec<String>>,
    pub folders: Option<Folders<JuryProgram>>,
    pub signs: Signs,
    /// As in [`Details::jury_files`](judge_relay_judging::problem::Details::jury_files).
    pub file_names: Vec<String>,
    /// Whether the options replace a checker or interactor of the files.
    pub replaces_program: bool,
    pub replaces_arguments: bool,
}

impl Rules {
    pub fn has_program_of(&self, convention: Convention) -> bool {
        self.judging.jury_program().is_some_and(|jury| jury.convention == convention)
            || matches!(&self.after_interactor, Some(AfterInteractor::Checker(jury)) if jury.convention == convention)
    }
}

#[derive(Clone, Default)]
pub enum Way {
    #[default]
    HengComparison,
    IcpcComparison,
    CmsComparison,
    Checker(Jury),
    Interactor(Jury, After),
    /// With the number of processes.
    Manager(Jury, u32),
}

/// What judges the file that an interactor writes.
#[derive(Clone)]
pub enum After {
    Nothing,
    /// A comparison with the answer, if the interactor follows testlib.
    Default,
    Checker(Jury),
}

/// A checker, an interactor, a manager or a grader.
#[derive(Clone)]
pub struct Jury {
    pub source: Source,
    /// `None` if it follows from the source.
    pub convention: Option<Convention>,
}

impl Jury {
    pub fn at(path: String, convention: Convention) -> Jury {
        Jury { source: Source::at(path), convention: Some(convention) }
    }

    fn is_icpc(&self) -> bool {
        self.convention == Some(Convention::Icpc)
    }

    fn read(
        &self,
        tree: &Tree,
        arguments: Vec<String>,
        context: Context<'_>,
        signs: &mut Signs,
        spool: &mut Spool,
        warnings: &mut Vec<String>,
    ) -> Result<JuryProgram, Error> {
        let (program, testlib) = programs::jury_program(tree, &self.source, signs, spool, warnings)?;
        let convention = match self.convention {
            _ if testlib == Testlib::ForCms => self.convention_for_cms(context.options, warnings)?,
            Some(convention) => convention,
            None if testlib == Testlib::None => Convention::Heng,
            None if !context.destination.is_heng => Convention::Testlib,
            None => {
                warnings.push(format!(
                    "{} includes testlib.h, but heng-controller lacks the convention testlib; it gets heng's, \
                     which ignores the file that an interactor writes",
                    self.source.path
                ));
                Convention::Heng
            }
        };
        // A download is judged as before until its program is edited.
        let is_unedited = self.source.stored.as_ref() == Some(&program);
        let prefers_words = if is_unedited { self.source.had_whole_words } else { !context.destination.is_heng };
        Ok(JuryProgram { convention, program, arguments, whole_words: prefers_words && convention == Convention::Heng })
    }

    /// A testlib.h that was changed for CMS always exits with 0, so any other convention would accept every program.
    fn convention_for_cms(&self, options: &UploadOptions, warnings: &mut Vec<String>) -> Result<Convention, Error> {
        let finding =
            format!("{} includes a testlib.h that was changed for CMS, and always exits with 0", self.source.path);
        match self.convention {
            Some(Convention::Cms) => {}
            Some(other) if options.convention.is_some() || other == Convention::Icpc => {
                refuse!("{finding}; it needs the convention cms, not {other}, or the usual testlib.h")
            }
            _ => warnings.push(format!("{finding}; it gets the convention cms")),
        }
        Ok(Convention::Cms)
    }
}

impl Way {
    pub fn programs(&self) -> Vec<&Jury> {
        match self {
            Way::HengComparison | Way::IcpcComparison | Way::CmsComparison => Vec::new(),
            Way::Interactor(interactor, After::Checker(checker)) => vec![interactor, checker],
            Way::Checker(jury) | Way::Interactor(jury, _) | Way::Manager(jury, _) => vec![jury],
        }
    }
}

pub fn read(
    tree: &Tree,
    draft: &Draft,
    context: Context<'_>,
    spool: &mut Spool,
    warnings: &mut Vec<String>,
) -> Result<Rules, Error> {
    let mut signs = Signs::default();
    let way = choose(&draft.way, context.options)?;
    let arguments = arguments(draft, &way, context.options, warnings)?;
    let case_arguments = case_arguments(draft, &way, &arguments, context.options, warnings)?;
    let is_chosen =
        |own: &&Jury| way.programs().iter().any(|jury| tree.find(&jury.source.path) == tree.find(&own.source.path));
    let replaces_program = !draft.way.programs().iter().all(is_chosen);
    let replaces_arguments = arguments != draft.arguments || case_arguments != draft.case_arguments;
    let of_package = draft.folders.as_ref().filter(|_| context.options.points.is_none());
    let grader = of_package.and_then(|folders| folders.grader.clone());
    let grader = grader.map(|source| Jury { source, convention: Some(Convention::Icpc) });
    let programs = way.programs().into_iter().chain(&grader);
    let file_names = programs.map(|jury| line_markers::file_name(&jury.source.path)).collect();
    let judging = match &way {
        Way::HengComparison => Judging::HengComparison,
        Way::CmsComparison => Judging::CmsComparison,
        Way::IcpcComparison => match Comparison::parse(&arguments) {
            Ok(_) => Judging::IcpcComparison { arguments },
            Err(why) => refuse!("the arguments {why}"),
        },
        Way::Checker(jury) => Judging::Checker(jury.read(tree, arguments, context, &mut signs, spool, warnings)?),
        Way::Interactor(jury, _) => {
            Judging::Interactor(jury.read(tree, arguments, context, &mut signs, spool, warnings)?)
        }
        Way::Manager(jury, processes) => {
            let manager = jury.read(tree, arguments, context, &mut signs, spool, warnings)?;
            if !PROCESSES.contains(processes) || manager.convention != Convention::Cms {
                refuse!("a manager must have the convention cms, and from 1 to {} processes", PROCESSES.end());
            }
            Judging::Manager { manager, processes: *processes }
        }
    };
    check_passes(draft.passes, &judging)?;
    let after_interactor = match &way {
        Way::Interactor(_, after) => {
            after_interactor(tree, after, judging.convention(), context, &mut signs, spool, warnings)?
        }
        _ => None,
    };
    if judging.is_interactive() && !draft.named_files.is_empty() {
        refuse!("an interactive problem uses standard input and output; remove the names of files from its settings");
    }
    let read_grader = |grader: Jury| grader.read(tree, Vec::new(), context, &mut Signs::default(), spool, warnings);
    let grader = grader.map(read_grader).transpose()?;
    let folders = of_package.map(|folders| folders.with_grader(grader));
    Ok(Rules {
        judging,
        after_interactor,
        case_arguments,
        folders,
        signs,
        file_names,
        replaces_program,
        replaces_arguments,
    })
}

/// Keeps the current version's `whole_words` if nothing else would outdate its verdicts.
pub fn keep_words_if_unchanged(definition: &mut Definition, current: &Definition) {
    let essence = |definition: &Definition| {
        let mut essence = Definition { solutions: Vec::new(), skipped_solutions: Vec::new(), ..definition.clone() };
        clear_whole_words(&mut essence);
        essence
    };
    if essence(definition) == essence(current) {
        definition.judging.clone_from(&current.judging);
        definition.after_interactor.clone_from(&current.after_interactor);
    }
}

pub fn clear_whole_words(definition: &mut Definition) {
    if let Judging::Checker(jury) | Judging::Interactor(jury) = &mut definition.judging {
        jury.whole_words = false;
    }
    if let Some(AfterInteractor::Checker(jury)) = &mut definition.after_interactor {
        jury.whole_words = false;
    }
}

fn check_passes(passes: Option<u32>, judging: &Judging) -> Result<(), Error> {
    let has_validator = judging.jury_program().is_some_and(|jury| jury.convention == Convention::Icpc);
    match passes {
        Some(passes) if !PASSES.contains(&passes) => {
            refuse!("limits.validation_passes must be from {} to {}, not {passes}", PASSES.start(), PASSES.end())
        }
        Some(_) if !has_validator => refuse!("several passes need a checker or interactor with the convention icpc"),
        _ => Ok(()),
    }
}

/// `convention` is the interactor's.
fn after_interactor(
    tree: &Tree,
    after: &After,
    convention: Convention,
    context: Context<'_>,
    signs: &mut Signs,
    spool: &mut Spool,
    warnings: &mut Vec<String>,
) -> Result<Option<AfterInteractor>, Error> {
    let after = match (after, convention) {
        (After::Checker(_), Convention::Icpc) => {
            refuse!(
                "an interactor with the convention icpc writes no file for a checker; move the checker's tests into \
                 the interactor"
            )
        }
        (After::Checker(jury), _) => {
            Some(AfterInteractor::Checker(jury.read(tree, Vec::new(), context, signs, spool, warnings)?))
        }
        (After::Default, Convention::Testlib) if context.options.ignore_interactor_file != Some(true) => {
            let warning = "no checker follows the interactor, so the file that it writes is compared with the answer, \
                           unless either is empty; the option ignore_interactor_file turns that off";
            warnings.push(warning.to_owned());
            Some(AfterInteractor::Comparison)
        }
        (After::Default | After::Nothing, _) => None,
    };
    let has_cms_checker = matches!(&after, Some(AfterInteractor::Checker(jury)) if jury.convention == Convention::Cms);
    if convention == Convention::Cms || has_cms_checker {
        refuse!("the convention cms, and a testlib.h for it, are not for an interactor; use testlib, icpc or heng");
    }
    Ok(after)
}

/// A warning if the processes of a case cannot all have their memory limit at once.
pub fn warning_of_shares(definition: &Definition) -> Option<String> {
    let processes = definition.judging.processes()?;
    let share = SLOT_MEMORY_MIB / processes;
    (share < definition.limits.memory_mib).then(|| {
        format!(
            "the {processes} processes of a case share a slot's memory, so each gets {share} MiB and not the whole \
             limit. If one needs more, the case runs again alone, and each gets {share} MiB for every slot of the \
             sandbox; beyond that, the verdict is memory_limit_exceeded"
        )
    })
}

/// No program can pass a comparison with an answer that it may not print. With a checker, it's only a warning.
pub fn check_answer_size(judging: &Judging, bytes: u64, limit_mib: u32) -> Result<Option<String>, Error> {
    if bytes <= u64::from(limit_mib) << 20 {
        return Ok(None);
    }
    let finding = format!("an answer has {bytes} bytes, more than the output limit of {limit_mib} MiB");
    if judging.jury_program().is_none() {
        refuse!("{finding}; raise the limit with the option output_limit_mib, or use a smaller case");
    }
    Ok(Some(finding))
}

/// A warning if an exact comparison meets answers that look rounded.
pub fn warning_of_decimals(tree: &Tree, draft: &Draft, judging: &Judging) -> Option<String> {
    match judging {
        Judging::Checker(_) | Judging::Interactor(_) | Judging::Manager { .. } => return None,
        Judging::IcpcComparison { arguments } if arguments.iter().any(|word| word.starts_with("float_")) => {
            return None;
        }
        _ => {}
    }
    if !draft.case_arguments.is_empty() {
        return None;
    }
    let looks_rounded = |word: &str| {
        word.split_once('.').is_some_and(|(_, decimals)| decimals.len() >= MANY_DECIMALS) && word.parse::<f64>().is_ok()
    };
    let mut answers = draft.cases.iter().filter_map(|case| case.answer.as_ref());
    let path = answers.find(|path| tree.head(path).split_ascii_whitespace().any(looks_rounded))?;
    Some(format!(
        "{path} has numbers with many decimals, but the comparison is exact; for a tolerance, give the options \
         comparison=icpc and arguments='float_tolerance 1e-6'"
    ))
}

/// The options replace the parts of the package's way that they name.
fn choose(own: &Way, options: &UploadOptions) -> Result<Way, Error> {
    let jury = |path: &String| Jury { source: Source::at(path), convention: options.convention };
    let mut checker = options.checker.as_ref().map(jury);
    match (own, &mut checker) {
        // Nothing in the source of a checker for CMS shows its convention.
        (Way::Checker(own), Some(checker)) if own.convention == Some(Convention::Cms) => {
            checker.convention = checker.convention.or(own.convention);
        }
        (Way::CmsComparison, Some(checker)) if options.interactor.is_none() => {
            checker.convention = checker.convention.or(Some(Convention::Cms));
        }
        // A checker that was found beside pairs follows the interactor of the options.
        (Way::Checker(found), None) if found.convention.is_none() && options.comparison.is_none() => {
            checker = Some(found.clone())
        }
        _ => {}
    }
    let interactor = options.interactor.as_ref().map(jury);
    Ok(match (own, interactor, checker) {
        _ if !options.states_judging() => own.clone(),
        (Way::Manager(..), ..) => refuse!(
            "the task has a manager, which decides alone; leave out the options comparison, checker and interactor"
        ),
        (_, Some(interactor), Some(checker)) => Way::Interactor(interactor, After::Checker(checker)),
        (Way::Interactor(_, after @ After::Checker(_)), Some(interactor), None) => {
            Way::Interactor(interactor, after.clone())
        }
        (_, Some(interactor), None) => Way::Interactor(interactor, After::Default),
        (Way::Interactor(interactor, _), None, Some(checker)) if !interactor.is_icpc() => {
            Way::Interactor(interactor.clone(), After::Checker(checker))
        }
        (Way::Interactor(..), None, _) => refuse!(
            "the package is interactive, so a comparison or checker cannot judge it; it needs `judge-relay judger`, \
             or an interactor for heng in the option interactor"
        ),
        (_, None, Some(checker)) => Way::Checker(checker),
        (_, None, None) if options.comparison == Some(Convention::Icpc) => Way::IcpcComparison,
        (_, None, None) if options.comparison == Some(Convention::Cms) => Way::CmsComparison,
        (_, None, None) => Way::HengComparison,
    })
}

/// The arguments of the options, else the package's if they still apply.
fn arguments(
    draft: &Draft,
    chosen: &Way,
    options: &UploadOptions,
    warnings: &mut Vec<String>,
) -> Result<Vec<String>, Error> {
    let is_icpc = matches!(chosen, Way::IcpcComparison) || chosen.programs().iter().any(|jury| jury.is_icpc());
    let mut arguments = draft.arguments.clone();
    let is_same_kind = is_icpc && std::mem::discriminant(&draft.way) == std::mem::discriminant(chosen);
    if options.states_judging() && !is_same_kind {
        for own in draft.way.programs() {
            if chosen.programs().iter().all(|jury| jury.source.path != own.source.path) {
                warnings.push(format!("the options replace the package's validator {}", own.source.path));
            }
        }
        if !arguments.is_empty() {
            warnings.push(format!("with these options the package's arguments are not used: {}", arguments.join(" ")));
            arguments.clear();
        }
    }
    let arguments = options::arguments(options).unwrap_or(arguments);
    options::check_arguments(&arguments)?;
    if !is_icpc && !arguments.is_empty() {
        refuse!("only the ICPC rules take the option arguments; add comparison=icpc or convention=icpc");
    }
    Ok(arguments)
}

/// The package's arguments for single cases, unless the options replace what takes them.
fn case_arguments(
    draft: &Draft,
    chosen: &Way,
    general: &[String],
    options: &UploadOptions,
    warnings: &mut Vec<String>,
) -> Result<BTreeMap<usize, Vec<String>>, Error> {
    let convention = |way: &Way| way.programs().first().map(|jury| jury.convention);
    let is_same_kind = std::mem::discriminant(&draft.way) == std::mem::discriminant(chosen);
    if options.arguments.is_some() || !is_same_kind || convention(&draft.way) != convention(chosen) {
        if !draft.case_arguments.is_empty() {
            warnings.push("with these options the package's arguments for single cases are not used".to_owned());
        }
        return Ok(BTreeMap::new());
    }
    for (index, own) in &draft.case_arguments {
        let Some(case) = draft.cases.get(*index) else { refuse!("there are arguments for a case that does not exist") };
        let all = [general, own].concat();
        options::check_arguments(&all)?;
        match (chosen, Comparison::parse(&all)) {
            (Way::IcpcComparison, Err(why)) => refuse!("the arguments of {} {why}", case.name),
            (Way::IcpcComparison | Way::Checker(_), _) => {}
            (Way::Interactor(interactor, _), _) if interactor.is_icpc() => {}
            _ => refuse!(
                "{} has its own arguments, but only a checker or the ICPC rules take arguments for single cases; use one of \
                 those",
                case.name
            ),
        }
    }
    Ok(draft.case_arguments.clone())
}
