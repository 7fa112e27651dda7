//! The way of a submission, from its insert to its verdict.
//!
//! | step | module |
//! |---|---|
//! | It is stored, once for each key | [`submissions`], then `functions/add_submissions.sql` |
//! | Its intent is leased and published | [`outbox`], within the limits of its [lane](lanes) |
//! | It is sent to the judge | [`attempts`]; [`controller`] has the judge's health |
//! | The judge's result is applied, or ignored as a duplicate | [`judge_results`] |
//! | The verdict is counted | [`counters`] |
//! | The service gives up | [`dead_letters`] |
//!
//! [`transitions`] has the changes of state. [`instances`] has the replicas, and [`live_status`] what callers poll
//! meanwhile.
//!
//! Tables: `submissions`, `judge_requests`, `enqueue_bindings`, `outbox_events`, `lanes`,
//! `judge_attempts`, `withdrawn_jobs`, `results`, `processed_events`, `dead_letters`, `controller_state`,
//! `controller_reports`, `instances`, `instance_actors`, `actor_orders`, `version_changes`, `problem_stats`,
//! `user_stats`, `scope_user_stats`, `first_accepts`, `counter_moves`, `accepted_submissions`, `counted_scores`.
//!
//! Invariants:
//!
//! * A change of state commits together with its outbox row.
//! * A write to an outbox row with an old fence has no effect.
//! * A submission has at most one live attempt, which is committed before the request to the judge.
//! * The first usable result of the current generation counts. Its verdict, counters and event commit together.
//! * Locks are taken in one order: `submissions` by id, `controller_state`, `judge_attempts`.

pub mod attempts;
pub mod controller;
pub mod counters;
pub mod dead_letters;
pub mod instances;
pub mod judge_results;
pub mod lanes;
pub(crate) mod lifecycle;
pub mod live_status;
pub mod outbox;
pub(crate) mod replaced_imports;
pub mod submissions;
pub mod transitions;
pub(crate) mod verdict_order;
