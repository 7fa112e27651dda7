//! Finds the program of a hand-in: where it starts, and which files it uses.

pub mod budget;
pub mod causes;
pub mod doubts;
pub mod driver_errors;
pub mod failure;
pub mod graded;
pub mod inventory;
mod names;
mod notebooks;
pub mod plan;
pub mod problem_files;
mod references;
pub mod search;
mod starts;
pub mod tries;
pub mod unread;
mod uses;
mod whole;
