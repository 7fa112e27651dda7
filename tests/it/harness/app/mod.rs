//! The one way to set up a test: [`TestApp::builder`] says which stores, judge, actors and replicas it needs.
//! A test of the store alone needs only [`TestDatabase::fresh`].

mod api_only;
mod builder;
mod by_hand;
mod http;
mod in_process;
mod judge;
mod processes;

use std::ops::{Deref, DerefMut};
use std::process::{Command, Stdio};

use judge_relay_fake_controller::FakeHandle;
use judge_relay_lab::judger::PrivateJudger;
use judge_relay_lab::ports::free_port;

pub use self::api_only::{ADMIN, ApiOnly, OLD_ADMIN, api_options};
pub use self::builder::Builder;
pub use self::by_hand::ByHand;
pub use self::http::{Answer, HasApi, open, paths_of, post_to};
pub use self::in_process::InProcess;
use self::judge::Judge;
pub use self::processes::{Processes, ServeProcess};
use super::database::TestDatabase;

/// The environment of a service. Of two variables with one name, the later wins.
pub type Variables = Vec<(String, String)>;

/// A service with its stores and its judge. It dereferences to `Actors`, which says how the actors run.
///
/// The fields are dropped in this order, so the service ends while its judge and its stores still live.
pub struct TestApp<Actors = ()> {
    actors: Actors,
    judge: Judge,
    /// The test's own way to the tables, past any proxy. The service uses it too, unless it was given another URL.
    pub database: TestDatabase,
    /// `http://…` of the first replica.
    pub base: String,
    /// The environment of the first replica.
    pub variables: Variables,
}

impl TestApp {
    pub fn builder() -> Builder {
        Builder::default()
    }

    fn with<Actors>(self, actors: Actors) -> TestApp<Actors> {
        TestApp { actors, judge: self.judge, database: self.database, base: self.base, variables: self.variables }
    }
}

impl<Actors> TestApp<Actors> {
    pub fn database_url(&self) -> &str {
        &self.database.stores.database_url
    }

    pub fn fake(&self) -> &FakeHandle {
        let Judge::Fake(fake) = &self.judge else { panic!("this test has no fake judge") };
        fake
    }

    pub fn judger(&mut self) -> &mut PrivateJudger {
        let Judge::Real(judger) = &mut self.judge else { panic!("this test has no real judger") };
        judger
    }

    /// The environment of the first replica, with these changes.
    pub fn variables_with(&self, changes: &[(&str, &str)]) -> Variables {
        [self.variables.clone(), owned(changes)].concat()
    }

    /// The environment of a further replica, which has a port of its own, with these changes.
    pub fn replica_variables(&self, changes: &[(&str, &str)]) -> Variables {
        let address = format!("127.0.0.1:{}", free_port().unwrap());
        let own = [("JUDGE_RELAY_LISTEN", &*address), ("BASE_URL", &format!("http://{address}"))];
        self.variables_with(&[&own, changes].concat())
    }

    /// A command of the program, with only the service's environment and the default log filter.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
        command.args(arguments).env_clear().envs(self.variables.clone()).env_remove("RUST_LOG").stdin(Stdio::null());
        command
    }

    /// What a command prints; it must succeed.
    pub fn print(&self, arguments: &[&str]) -> String {
        let output = self.command(arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }
}

impl<Actors> Deref for TestApp<Actors> {
    type Target = Actors;

    fn deref(&self) -> &Actors {
        &self.actors
    }
}

impl<Actors> DerefMut for TestApp<Actors> {
    fn deref_mut(&mut self) -> &mut Actors {
        &mut self.actors
    }
}

fn owned(variables: &[(&str, &str)]) -> Variables {
    variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

fn value_of<'a>(variables: &'a [(String, String)], name: &str) -> &'a str {
    let found = variables.iter().rfind(|(variable, _)| variable == name);
    &found.unwrap_or_else(|| panic!("{name} is not set")).1
}
