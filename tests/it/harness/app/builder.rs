//! What a test says about its stores, its judge and its service.
//! The last step says how the actors run: `serve`, `in_process`, `by_hand`, `api_only` or `without_actors`.
//!
//! Pick the first of these that's enough:
//!
//! * `without_actors` starts only the stores and the judge. Use it to test a startup that the test performs itself.
//! * `api_only` starts the routes and pages. Use it to test a request and its response.
//! * `by_hand` starts actors without their loops, and TCP proxies in front of the stores and the judge. Use it to test
//!   one loop iteration, or a failure at a specific point.
//! * `in_process` starts the whole service, on a thread. Use it to test supervision.
//! * `serve` starts `judge-relay serve` processes. Use it to test logs, signals, commands and real programs.

use judge_relay_fake_controller::Config as FakeConfig;
use judge_relay_lab::ports::free_port;
use judge_relay_lab::variables::variables_for;

use super::judge::{Judge, JudgeChoice};
use super::{TestApp, Variables, owned};
use crate::harness::database::TestDatabase;
use crate::harness::process::{GENEROUS_TIMEOUTS, Timer, prefix};

/// By default: a fresh database and key prefix on the shared servers, the fake judge, and one replica.
pub struct Builder {
    database: Option<TestDatabase>,
    variables: Variables,
    pub(super) judge: JudgeChoice,
    pub(super) replicas: usize,
    pub(super) short_timers: Vec<Timer>,
    pub(super) has_results_loop: bool,
}

impl Default for Builder {
    fn default() -> Builder {
        Builder {
            database: None,
            variables: owned(&[("RUST_LOG", "warn")]),
            judge: JudgeChoice::Fake(Box::default()),
            replicas: 1,
            short_timers: Vec::new(),
            has_results_loop: true,
        }
    }
}

impl Builder {
    /// A database that the test has prepared, instead of a fresh one.
    pub fn database(self, database: TestDatabase) -> Builder {
        Builder { database: Some(database), ..self }
    }

    /// The service connects to this URL, for example that of a private server which the test stops.
    pub fn database_url(self, url: &str) -> Builder {
        self.variable("DATABASE_URL", url)
    }

    /// The service uses this Redis instead of the shared one.
    pub fn redis_url(self, url: &str) -> Builder {
        self.variable("REDIS_URL", url)
    }

    /// How the fake judge behaves from the start.
    pub fn fake_judge(self, config: FakeConfig) -> Builder {
        Builder { judge: JudgeChoice::Fake(Box::new(config)), ..self }
    }

    /// A real judger with the local sandbox and these languages, which commas separate.
    pub fn judger(self, languages: &str) -> Builder {
        self.judger_with(&["--sandbox", "local", "--only-languages", languages])
    }

    /// A real judger with these options.
    pub fn judger_with(self, options: &[&str]) -> Builder {
        Builder { judge: JudgeChoice::Real(options.iter().map(|option| (*option).to_owned()).collect()), ..self }
    }

    /// A variable of the service. It wins over the defaults and over earlier ones.
    pub fn variable(self, name: &str, value: &str) -> Builder {
        self.variables(&[(name, value)])
    }

    pub fn variables(mut self, variables: &[(&str, &str)]) -> Builder {
        self.variables.extend(owned(variables));
        self
    }

    /// For `serve`: the filter of the log, instead of `warn`.
    pub fn log(self, filter: &str) -> Builder {
        self.variable("RUST_LOG", filter)
    }

    /// For `serve`: the number of processes.
    pub fn replicas(self, replicas: usize) -> Builder {
        Builder { replicas, ..self }
    }

    /// For `by_hand`: the timers that the test waits for.
    pub fn short_timers(self, timers: &[Timer]) -> Builder {
        Builder { short_timers: timers.to_vec(), ..self }
    }

    /// For `by_hand`, if the test reads the results stream itself: the endpoint's ResultApplier would race it.
    pub fn without_results_loop(self) -> Builder {
        Builder { has_results_loop: false, ..self }
    }

    /// Only the stores, the judge and the variables, for a test that starts its replicas itself.
    pub async fn without_actors(mut self) -> TestApp {
        let judge = self.judge.start().await;
        let database = self.take_database().await;
        self.assemble(database, judge, free_port().unwrap(), &[GENEROUS_TIMEOUTS])
    }

    pub(super) async fn take_database(&mut self) -> TestDatabase {
        match self.database.take() {
            Some(database) => database,
            None => TestDatabase::fresh().await,
        }
    }

    /// Ties the parts together by variables. The test's own win over `defaults`.
    pub(super) fn assemble(
        &self,
        database: TestDatabase,
        judge: Judge,
        port: u16,
        defaults: &[(&str, &str)],
    ) -> TestApp {
        let stores = &database.stores;
        let mut variables = variables_for(&stores.database_url, &stores.redis_url, &judge.base_url(), port);
        variables.push(("JUDGE_RELAY_REDIS_PREFIX".to_owned(), prefix(&database)));
        variables.extend(owned(defaults));
        variables.extend(self.variables.clone());
        TestApp { actors: (), judge, database, base: format!("http://127.0.0.1:{port}"), variables }
    }
}
