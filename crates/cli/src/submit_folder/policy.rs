//! The options that decide which grades go into a gradebook.

use clap::{ArgAction, Args};
use judge_relay_grading::grades::assignment::Policy;

#[derive(Args)]
pub(crate) struct PolicyOptions {
    /// Whether to scale the problem's points to the assignment's maximum in --gradebook. Required if the two differ,
    /// unless the stored grading remembers your choice.
    #[arg(long, value_name = "BOOL", requires = "gradebook")]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    scale: Option<bool>,
    /// Keep the grades in --gradebook that you've entered or changed by hand. Set this to false to overwrite them.
    #[arg(long, value_name = "BOOL", requires = "gradebook", action = ArgAction::Set, default_value_t = true)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    keep_grades: bool,
    /// Whether to update the cells of --gradebook that contain an earlier grade of ours, rather than the last one. Set
    /// this to false if you've restored those grades.
    #[arg(long, value_name = "BOOL", requires = "gradebook")]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    update_grades: Option<bool>,
    /// Confirm that the students whose submission times have changed in --gradebook still have the same work.
    #[arg(long, requires = "gradebook")]
    ignore_times: bool,
}

impl PolicyOptions {
    pub fn policy(&self) -> Policy {
        Policy {
            scales: self.scale,
            keeps_grades: self.keep_grades,
            updates_grades: self.update_grades,
            ignores_times: self.ignore_times,
        }
    }
}
