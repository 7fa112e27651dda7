//! Parses variables and collects their errors, without knowing what the variables mean.

use std::str::FromStr;
use std::time::Duration;

use super::known_variables;

/// Where variables come from.
pub trait Environment {
    /// The value of a variable; an empty one counts as unset.
    fn get(&self, name: &str) -> Option<String>;
}

impl<F: Fn(&str) -> Option<String>> Environment for F {
    fn get(&self, name: &str) -> Option<String> {
        self(name)
    }
}

pub(super) struct Reader<'a> {
    environment: &'a dyn Environment,
    problems: Vec<String>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(environment: &'a dyn Environment) -> Reader<'a> {
        Reader { environment, problems: Vec::new() }
    }

    pub(super) fn problem(&mut self, name: &str, what: &str) {
        self.problems.push(format!("{name} {what}"));
    }

    pub(super) fn problems(self) -> Vec<String> {
        self.problems
    }

    pub(super) fn problems_or(self, otherwise: &str) -> Vec<String> {
        if self.problems.is_empty() { vec![otherwise.to_owned()] } else { self.problems }
    }

    pub(super) fn text(&mut self, name: &'static str) -> String {
        let Some(variable) = known_variables().find(|variable| variable.name == name) else {
            self.problem(name, "is not a known variable");
            return String::new();
        };
        let value = match self.environment.get(name).as_deref().map(judge_relay_base::environment::clean).transpose() {
            Ok(value) => value,
            Err(problem) => {
                self.problem(name, &problem);
                return variable.default.unwrap_or_default().to_owned();
            }
        };
        match (value.filter(|value| !value.is_empty()), variable.default) {
            (Some(value), _) => value,
            (None, Some(default)) => default.to_owned(),
            (None, None) => {
                self.problem(name, &format!("must be set: {}", variable.meaning));
                String::new()
            }
        }
    }

    /// The value is never quoted in a problem: it may hold a password.
    pub(super) fn url(&mut self, name: &'static str, schemes: &[&str]) -> String {
        let text = self.text(name);
        let scheme = text.split_once("://").map(|(scheme, _)| scheme);
        if !text.is_empty() && !scheme.is_some_and(|scheme| schemes.contains(&scheme)) {
            self.problem(name, &format!("must begin with {}", schemes.map_join("://, ")));
        } else if !text.is_empty()
            && let Err(error) = url::Url::parse(&text)
        {
            self.problem(name, &format!("cannot be used: {error}"));
        } else if text.contains([' ', '"']) {
            self.problem(name, "has a space or a quote inside; remove it");
        }
        text
    }

    /// A list of `host:port` with commas between them.
    pub(super) fn authorities(&mut self, name: &'static str) -> Vec<String> {
        let text = self.text(name);
        let all: Vec<String> = text.split_terminator(',').map(|authority| authority.trim().to_owned()).collect();
        let is_valid = |(host, port): (&str, &str)| url::Host::parse(host).is_ok() && port.parse::<u16>().is_ok();
        if !all.iter().all(|authority| authority.rsplit_once(':').is_some_and(is_valid)) {
            self.problem(name, "must be a list of host:port, such as 10.0.0.7:8180,[fd00::8]:8180,judger-c:8180");
        }
        all
    }

    pub(super) fn number<T: FromStr + PartialOrd + std::fmt::Display + Copy>(
        &mut self,
        name: &'static str,
        least: T,
        most: T,
    ) -> T {
        let text = self.text(name);
        match text.parse::<T>() {
            Ok(number) if number >= least && number <= most => number,
            _ => {
                self.problem(name, &format!("must be a whole number from {least} to {most}, not {text:?}"));
                least
            }
        }
    }

    pub(super) fn optional_number(&mut self, name: &'static str, least: usize, most: usize) -> Option<usize> {
        (!self.text(name).is_empty()).then(|| self.number(name, least, most))
    }

    pub(super) fn factor(&mut self, name: &'static str, least: f64, most: f64) -> f64 {
        let text = self.text(name);
        match text.parse::<f64>() {
            Ok(number) if (least..=most).contains(&number) => number,
            _ => {
                self.problem(name, &format!("must be a number from {least} to {most}, not {text:?}"));
                least
            }
        }
    }

    pub(super) fn duration(&mut self, name: &'static str, least_ms: u64, most_ms: u64) -> Duration {
        Duration::from_millis(self.number(name, least_ms, most_ms))
    }

    pub(super) fn boolean(&mut self, name: &'static str) -> bool {
        match self.text(name).as_str() {
            "true" | "1" | "yes" => true,
            "false" | "0" | "no" => false,
            other => {
                let what = format!("must be true or false, not {other:?}");
                self.problem(name, &what);
                false
            }
        }
    }
}

trait MapJoin {
    fn map_join(&self, separator: &str) -> String;
}

impl MapJoin for [&str] {
    fn map_join(&self, separator: &str) -> String {
        format!("{}://", self.join(separator))
    }
}
