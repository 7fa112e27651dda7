//! What a problem may need that `judge-relay judger` supports and heng-controller doesn't.

use crate::named_enum;
use crate::problem::{Convention, Definition};

named_enum! {
    pub enum Feature {
        /// The comparison and the validators of ICPC packages.
        Icpc = "icpc",
        /// The convention `testlib`, and a check of the file that an interactor writes.
        Testlib = "testlib",
        /// Input and output in named files.
        NamedFiles = "named_files",
        /// Groups of cases with points.
        Scores = "scores",
        /// A checker or interactor gives a part of a case's points.
        CheckerPoints = "checker_points",
        /// Files beside the submission.
        IncludedFiles = "included_files",
        /// A problem takes only some languages.
        Languages = "languages",
        /// The comparison, the checkers and the macro of CMS.
        Cms = "cms",
        /// The graders of a legacy ICPC package compute the score.
        Graders = "graders",
        /// Each case may have its own arguments for the comparison, checker or interactor.
        CaseArguments = "case_arguments",
        /// A manager talks to one or several processes of the program.
        Managers = "managers",
        /// An ICPC validator has the program run several times in one case.
        Passes = "passes",
    }
}

impl Feature {
    /// A feature that keeps heng-controller from judging this problem.
    pub fn needed_by(definition: &Definition) -> Option<Feature> {
        Feature::ALL.into_iter().find(|feature| feature.is_needed_by(definition))
    }

    /// What follows "the problem needs" in a message.
    pub fn description(self) -> &'static str {
        match self {
            Feature::Icpc => "the ICPC rules",
            Feature::Testlib => "testlib's rules for checkers and interactors",
            Feature::NamedFiles => "named files for input and output",
            Feature::Scores => "scores",
            Feature::CheckerPoints => "points from a checker",
            Feature::IncludedFiles => "files beside the submission",
            Feature::Languages => "a choice of languages",
            Feature::Cms => "the rules of CMS",
            Feature::Graders => "the graders of ICPC packages",
            Feature::CaseArguments => "arguments for single cases",
            Feature::Managers => "a manager",
            Feature::Passes => "several passes",
        }
    }

    pub fn is_needed_by(self, definition: &Definition) -> bool {
        let convention = definition.judging.convention();
        match self {
            Feature::Icpc => convention == Convention::Icpc,
            Feature::Testlib => convention == Convention::Testlib || definition.after_interactor.is_some(),
            Feature::NamedFiles => !definition.named_files.is_empty(),
            Feature::Scores => !definition.groups.is_empty(),
            Feature::CheckerPoints => definition.checker_points.is_some(),
            Feature::IncludedFiles => !definition.included.is_empty(),
            Feature::Languages => !definition.languages.is_empty(),
            Feature::Cms => convention == Convention::Cms || definition.defines_eval,
            Feature::Graders => definition.folders.is_some(),
            Feature::CaseArguments => !definition.case_arguments.is_empty(),
            Feature::Managers => definition.judging.processes().is_some(),
            Feature::Passes => definition.passes.is_some(),
        }
    }
}
