//! Opens the gradebook that a grading or a stored grading fills in.

use judge_relay_grading::download::Download;
use judge_relay_grading::download::platforms::Layout;
use judge_relay_grading::gradebook::{self, ColumnChoice, Gradebook, GradebookError, SheetError};
use judge_relay_grading::hand_ins::files::Found;
use judge_relay_operations::{InvalidField, OperationError, Outcome};

use super::inputs::{points_of, refusal};
use super::options::Options;
use super::run::Run;

pub(super) async fn read(run: &Run<'_>, layout: Option<&'static Layout>) -> Outcome<Option<Gradebook>> {
    let Options { template, encoding, column, policy, limits, .. } = run.options;
    let Some((file, layout)) = run.options.gradebook.as_ref().zip(layout) else { return Ok(None) };
    let options = gradebook::Options {
        layout,
        column: ColumnChoice { name: column.as_deref(), problem: &template.problem },
        problem_points: run.current_version().await?.as_ref().and_then(points_of),
        policy: *policy,
        scaling: run.scaling,
    };
    Gradebook::read(&file.name, &file.content, *encoding, limits.gradebook_cells, options).map(Some).map_err(rejection)
}

pub(super) fn match_rows(
    run: &Run<'_>,
    gradebook: Option<&mut Gradebook>,
    download: &Download,
    found: &Found,
) -> Outcome<()> {
    let Some((gradebook, file)) = gradebook.zip(run.options.gradebook.as_ref()) else { return Ok(()) };
    gradebook.match_download(&file.name, download, found).map_err(rejection)
}

/// A front end can tell a missing answer by its field.
pub(super) fn rejection(error: GradebookError) -> OperationError {
    match error {
        GradebookError::Sheet { error: SheetError::MaximumsDiffer(rule), .. } => {
            vec![InvalidField::new("$.scale", rule.to_string())].into()
        }
        other => refusal(other),
    }
}
