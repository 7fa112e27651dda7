//! Grades a course's hand-ins. See this crate's README.md.

pub mod download;
pub mod feedback;
pub mod gradebook;
pub mod grades;
pub mod hand_ins;
pub mod output_file;
pub mod projects;

#[cfg(test)]
mod tests;
