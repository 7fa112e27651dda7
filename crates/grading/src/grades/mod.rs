//! Decides the outcome of each hand-in once. The table, the gradebook and the feedback only show it.

pub mod assignment;
pub mod evidence;
pub mod hand_in;
pub mod history;
pub mod memory;
pub mod outcome;
pub mod proof;
pub mod question;
pub mod remark;
mod row_grade;
pub mod scaling;
pub mod statistics;
pub mod table;
pub mod warning;

pub use judge_relay_judging::problem::scoring::rounded;
