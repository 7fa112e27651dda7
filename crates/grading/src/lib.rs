//! Grades the hand-ins of a course, as far as that needs neither the database nor a terminal.
//!
//! The folders are the steps. Each uses only those before it:
//!
//! 1. [`download`] opens the teacher's folder or zip.
//! 2. [`hand_ins`] finds each student's files.
//! 3. [`projects`] finds the programs in those files. The crate `operations` submits them, and waits for the verdicts.
//! 4. [`grades`] gives each hand-in a grade, or the reason for none.
//! 5. [`gradebook`] and [`feedback`] write the files for the learning platform.

pub mod download;
pub mod feedback;
pub mod gradebook;
pub mod grades;
pub mod hand_ins;
pub mod output_file;
pub mod projects;

#[cfg(test)]
mod tests;
