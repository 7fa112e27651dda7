//! Decides the outcome of each hand-in once. The table, the gradebook and the feedback only show it.

pub mod assignment;
pub mod hand_in;
pub mod outcome;
pub mod table;
