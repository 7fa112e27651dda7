//! Operator commands, from the command line to the stores. Who may call them over HTTP is tested in `http`.

mod actors;
mod command_line;
mod dead_letters;
mod habits;
mod redrive;
mod rejudge;
mod remote;
mod same_rules;
mod user_changes;
