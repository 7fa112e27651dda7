//! Operator actions on the relay itself: actors, lanes, dead letters, quarantine, replays of events. Not who may do it
//! over HTTP: that is in `http`.

mod actors;
mod command_line;
mod dead_letters;
mod habits;
mod lanes;
mod quarantine;
mod replays;
mod same_rules;
mod statistics;
mod status;
