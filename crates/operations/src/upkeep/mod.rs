//! What happens to expired history, and erasing a user.

pub mod archive;
pub mod erasure;
mod similar_users;
