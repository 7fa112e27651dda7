//! Opens the gradebook that a grading fills in.

use judge_relay_grading::download::Download;
use judge_relay_grading::download::platforms::Layout;
use judge_relay_grading::gradebook::{self, ColumnChoice, Gradebook};
use judge_relay_grading::hand_ins::files::Found;
use judge_relay_operations::Outcome;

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
    };
    Gradebook::read(&file.name, &file.content, *encoding, limits.gradebook_cells, options).map(Some).map_err(refusal)
}

pub(super) fn check(run: &Run<'_>, gradebook: Option<&Gradebook>, download: &Download, found: &Found) -> Outcome<()> {
    let Some((gradebook, file)) = gradebook.zip(run.options.gradebook.as_ref()) else { return Ok(()) };
    gradebook.check_download(&file.name, download, found).map_err(refusal)
}
