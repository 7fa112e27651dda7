//! Reads the hand-ins and the gradebook that the options name. Any error comes before the first submission.

use std::fmt::Display;

use judge_relay_base::visible;
use judge_relay_grading::download::Download;
use judge_relay_grading::download::file_types::Extensions;
use judge_relay_grading::download::platforms::{Layout, MOODLE, Platform};
use judge_relay_grading::gradebook::{ColumnChoice, Gradebook, Options};
use judge_relay_grading::grades::assignment::Policy;
use judge_relay_grading::hand_ins::files::Found;
use judge_relay_grading::hand_ins::namesakes::have_real_names;
use judge_relay_grading::hand_ins::selection::{Selection, Selector, layout_of, paths_of};
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_protocol::problem::scoring::{self, Points};
use judge_relay_store::{StoreResult, problems};

use crate::operation::again;
use crate::submit::Arguments;

pub(super) struct Inputs {
    pub download: Download,
    /// Only with `--platform`.
    pub layout: Option<&'static Layout>,
    pub found: Found,
    pub gradebook: Option<Gradebook>,
}

impl Inputs {
    pub async fn read(session: Session<'_>, arguments: &Arguments, extensions: &Extensions) -> Outcome<Inputs> {
        err!("reading {}", visible::line(&arguments.file.to_string_lossy()));
        let download = Download::open(&arguments.file).map_err(refusal)?;
        let mut layout =
            arguments.platform.map(|platform| layout_of(&download, platform)).transpose().map_err(refusal)?;
        if layout.is_some_and(|layout| layout.platform == Platform::Moodle && layout.is_anonymous)
            && let Some(worksheet) = read_gradebook(session, arguments, Some(&MOODLE)).await?
            && have_real_names(&paths_of(&download), &worksheet.names())
        {
            layout = Some(&MOODLE);
        }
        let gradebook = read_gradebook(session, arguments, layout).await?;
        let selection = Selector {
            layout,
            pattern: arguments.pattern.as_ref(),
            is_language_given: arguments.language.is_some(),
            extensions,
            enrolled: &gradebook.as_ref().map(Gradebook::names).unwrap_or_default(),
        }
        .select(&download);
        let Selection { found, hint } = selection.map_err(refusal)?;
        if let Some(hint) = hint {
            err!("hint: {hint}");
        }
        if let Some((gradebook, file)) = gradebook.as_ref().zip(arguments.gradebook.as_ref()) {
            gradebook.check_download(file, &download, &found).map_err(refusal)?;
        }
        Ok(Inputs { download, layout, found, gradebook })
    }
}

async fn read_gradebook(
    session: Session<'_>,
    arguments: &Arguments,
    layout: Option<&'static Layout>,
) -> Outcome<Option<Gradebook>> {
    let Some((file, layout)) = arguments.gradebook.as_ref().zip(layout) else { return Ok(None) };
    let problem = arguments.problem.as_deref().unwrap_or_default();
    let options = Options {
        layout,
        column: ColumnChoice { name: arguments.column.as_deref(), problem },
        problem_points: again(async || points_of(session, problem).await).await?,
        policy: Policy { scales: arguments.scale, keeps_grades: arguments.keep_grades },
    };
    Gradebook::read(file, options).map(Some).map_err(refusal)
}

/// `None` for a pass-fail problem, and for one that does not exist.
async fn points_of(session: Session<'_>, problem: &str) -> StoreResult<Option<Points>> {
    let version = problems::numbered(&mut *session.pool.get().await?, session.tenant, problem, None).await?;
    let groups = version.as_ref().map(|version| &version.definition.groups).filter(|groups| !groups.is_empty());
    Ok(groups.map(|groups| scoring::max_score(groups)))
}

fn refusal(error: impl Display) -> OperationError {
    OperationError::NotNow(error.to_string())
}
