//! The judge of a test: the fake controller, or `judge-relay judger`.

use std::ops::Deref;

use judge_relay_fake_controller::{Config as FakeConfig, FakeController, FakeHandle};
use judge_relay_lab::judger::PrivateJudger;

use super::TestApp;
use crate::harness::database::until;

pub enum JudgeChoice {
    Fake(Box<FakeConfig>),
    /// With the options of the command.
    Real(Vec<String>),
}

pub enum Judge {
    /// On a thread of its own, or in the test's runtime.
    Fake(Box<dyn Deref<Target = FakeHandle>>),
    Real(Box<PrivateJudger>),
    /// No actor runs that would ask one.
    Absent,
}

impl JudgeChoice {
    /// Returns when it takes jobs. The fake gets a thread, so that it works while the test waits for a command.
    pub async fn start(&self) -> Judge {
        match self {
            JudgeChoice::Fake(config) => Judge::Fake(Box::new(FakeController::spawn_thread(*config.clone()).unwrap())),
            JudgeChoice::Real(options) => {
                let options: Vec<&str> = options.iter().map(String::as_str).collect();
                let program = env!("CARGO_BIN_EXE_judge-relay").into();
                let mut judger = PrivateJudger::start(program, &options, None).unwrap();
                judger.until_ready().await.unwrap();
                Judge::Real(Box::new(judger))
            }
        }
    }
}

impl Judge {
    /// The value for `HENG_BASE_URL`.
    pub fn base_url(&self) -> String {
        match self {
            Judge::Fake(fake) => fake.base_url(),
            Judge::Real(judger) => judger.base_url(),
            Judge::Absent => String::new(),
        }
    }
}

impl<Actors> TestApp<Actors> {
    /// With a real judger, waits until the service knows it and its languages.
    pub async fn until_judger_is_known(&self) {
        let is_known = "select is_judger and report -> 'sandboxes' -> 0 -> 'languages' -> 0 is not null
                        from controller_state, controller_reports";
        if matches!(self.judge, Judge::Real(_)) {
            until(&self.database.client, is_known, "t").await;
        }
    }
}
