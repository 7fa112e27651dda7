//! Tests of the state machine: a transition table, and all event sequences up to a length.

mod events;
mod matrix;
mod sequences;
mod world;
