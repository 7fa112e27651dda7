//! Reads the hand-ins and the gradebook that the options name. Any error comes before the first submission.

use std::fmt::Display;

use judge_relay_grading::download::Download;
use judge_relay_grading::download::file_types::Extensions;
use judge_relay_grading::gradebook::{ColumnChoice, Gradebook};
use judge_relay_grading::hand_ins::files::Found;
use judge_relay_grading::hand_ins::selection::{Selection, Selector};
use judge_relay_operations::{OperationError, Outcome};

use crate::submit::Arguments;

pub(super) struct Inputs {
    pub download: Download,
    pub found: Found,
    pub gradebook: Option<Gradebook>,
}

impl Inputs {
    pub fn read(arguments: &Arguments, extensions: &Extensions) -> Outcome<Inputs> {
        let download = Download::open(&arguments.file).map_err(refusal)?;
        let selector = Selector {
            platform: arguments.platform,
            pattern: arguments.pattern.as_ref(),
            is_language_given: arguments.language.is_some(),
            extensions,
        };
        let Selection { found, layout, hint } = selector.select(&download).map_err(refusal)?;
        if let Some(hint) = hint {
            err!("hint: {hint}");
        }
        let Some((file, layout)) = arguments.gradebook.as_ref().zip(layout) else {
            return Ok(Inputs { download, found, gradebook: None });
        };
        let problem = arguments.problem.as_deref().unwrap_or_default();
        let choice = ColumnChoice { name: arguments.column.as_deref(), problem };
        let gradebook = Gradebook::read(file, layout, choice).map_err(refusal)?;
        gradebook.check_download(file, &download, &found).map_err(refusal)?;
        Ok(Inputs { download, found, gradebook: Some(gradebook) })
    }
}

fn refusal(error: impl Display) -> OperationError {
    OperationError::NotNow(error.to_string())
}
