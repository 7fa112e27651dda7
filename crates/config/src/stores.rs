//! The URLs of the stores, checked and joined with their CA files and passwords. `serve` and the other commands read them the same way.

use judge_relay_base::environment::from_process;
use judge_relay_base::password_file::{self, PasswordFile};
use judge_relay_protocol::connection_string;
use judge_relay_store::db::connect::Connector;
use judge_relay_stream::Streams;

use super::read::{Environment, Reader};

/// The variables of one store.
pub struct StoreUrl {
    name: &'static str,
    ca_file: &'static str,
    password: Option<&'static str>,
    password_file: &'static str,
    problem: fn(&str) -> Option<String>,
}

/// PostgreSQL.
pub const DATABASE_URL: StoreUrl = StoreUrl {
    name: "DATABASE_URL",
    ca_file: "JUDGE_RELAY_DATABASE_CA_FILE",
    password: Some("PGPASSWORD"),
    password_file: "JUDGE_RELAY_DATABASE_PASSWORD_FILE",
    problem: |url| Connector::new(url).err(),
};

/// Redis.
pub const REDIS_URL: StoreUrl = StoreUrl {
    name: "REDIS_URL",
    ca_file: "JUDGE_RELAY_REDIS_CA_FILE",
    password: None,
    password_file: "JUDGE_RELAY_REDIS_PASSWORD_FILE",
    problem: Streams::url_problem,
};

impl StoreUrl {
    /// Checks a URL that a command was given, and adds the CA file and the password of the environment.
    pub fn complete(&self, url: &str) -> Result<String, String> {
        let environment = |name: &str| if name == self.name { Some(url.to_owned()) } else { from_process(name) };
        self.read_from(&environment)
    }

    /// The checked and completed URL of these variables.
    pub fn read_from(&self, environment: &dyn Environment) -> Result<String, String> {
        let mut reader = Reader::new(environment);
        let url = self.read(&mut reader);
        let problems = reader.problems();
        if problems.is_empty() { Ok(url) } else { Err(problems.join("; ")) }
    }

    /// A parameter of the URL wins over its variable.
    pub(super) fn read(&self, reader: &mut Reader<'_>) -> String {
        let (mut url, ca_file) = (reader.text(self.name), reader.text(self.ca_file));
        if url.is_empty() {
            return url;
        }
        if !ca_file.is_empty() && !url.contains("sslrootcert=") {
            match judge_relay_base::tls::certificates(ca_file.as_ref()) {
                Ok(_) => url = connection_string::with(&url, "sslrootcert", &ca_file),
                Err(error) => reader.problem(self.ca_file, &format!("cannot be used: {error:#}")),
            }
        }
        if let Some(password) = self.password.map(|name| reader.text(name)).filter(|password| !password.is_empty())
            && connection_string::parse(&url).is_ok_and(|parameters| !parameters.contains_key("password"))
        {
            url = connection_string::with(&url, "password", &password);
        }
        let path = reader.text(self.password_file);
        let names_file = url.split(['?', '&', ' ']).any(|part| part.starts_with(password_file::PARAMETER));
        if !path.is_empty() && !names_file {
            match PasswordFile::checked(&path) {
                Ok(_) => url = connection_string::with(&url, password_file::PARAMETER, &path),
                Err(error) => reader.problem(self.password_file, &format!("names a file that {error}")),
            }
        }
        if let Some(problem) = (self.problem)(&url) {
            reader.problem(self.name, &problem);
        }
        url
    }
}
