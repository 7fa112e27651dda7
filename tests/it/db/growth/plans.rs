//! Reads the work of each statement from the plans that PostgreSQL's module `auto_explain` logs.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;

use judge_relay_lab::stores::PrivatePostgres;
use serde::Deserialize;
use tokio_postgres::Client;

const LOG_ALL_PLANS: &str = "
    alter role current_user set session_preload_libraries = auto_explain;
    alter role current_user set auto_explain.log_min_duration = 0;
    alter role current_user set auto_explain.log_nested_statements = on;
    alter role current_user set auto_explain.log_analyze = on;
    alter role current_user set auto_explain.log_buffers = on;
    alter role current_user set auto_explain.log_timing = off;
    alter role current_user set auto_explain.log_format = json";

/// Both measures are needed: a join in memory reads no blocks, and an index scan counts no rows that it skips.
#[derive(Clone, Copy, Debug, Default)]
pub struct Work {
    /// The sum over all nodes of the plan.
    pub rows: u64,
    pub blocks: u64,
}

/// The most work of one execution, by the statement's text. So it does not matter how often an actor has run.
pub type Statements = BTreeMap<String, Work>;

#[derive(Deserialize)]
struct Execution {
    #[serde(rename = "Query Text")]
    text: String,
    #[serde(rename = "Plan")]
    plan: Node,
}

/// Rows are averages over the loops. Blocks are totals, and include the children. An `explain` has no figures.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Node {
    #[serde(rename = "Actual Loops")]
    loops: f64,
    #[serde(rename = "Actual Rows")]
    returned: f64,
    #[serde(rename = "Rows Removed by Filter")]
    filtered: f64,
    #[serde(rename = "Rows Removed by Join Filter")]
    not_joined: f64,
    #[serde(rename = "Shared Hit Blocks")]
    cached_blocks: u64,
    #[serde(rename = "Shared Read Blocks")]
    read_blocks: u64,
    #[serde(rename = "Plans")]
    children: Vec<Node>,
}

impl Node {
    fn rows(&self) -> u64 {
        let own = self.loops * (self.returned + self.filtered + self.not_joined);
        own as u64 + self.children.iter().map(Node::rows).sum::<u64>()
    }
}

pub struct PlanLog(File);

impl PlanLog {
    /// Logs the plans of all connections that are opened from now on.
    pub async fn start(postgres: &PrivatePostgres, database: &Client) -> PlanLog {
        database.batch_execute(LOG_ALL_PLANS).await.unwrap();
        PlanLog(File::open(postgres.directory().join("server.log")).unwrap())
    }

    /// The statements that have ended since the last call.
    pub fn take(&mut self) -> Statements {
        let mut statements = Statements::new();
        for (text, work) in self.take_executions() {
            let most = statements.entry(text).or_default();
            most.rows = most.rows.max(work.rows);
            most.blocks = most.blocks.max(work.blocks);
        }
        statements
    }

    /// The sum of all executions that have ended since the last call.
    pub fn take_total(&mut self) -> Work {
        let executions = self.take_executions();
        let works = || executions.iter().map(|(_, work)| work);
        Work { rows: works().map(|work| work.rows).sum(), blocks: works().map(|work| work.blocks).sum() }
    }

    /// Each execution that has ended since the last call, with its statement's text.
    pub fn take_executions(&mut self) -> Vec<(String, Work)> {
        let mut log = String::new();
        self.0.read_to_string(&mut log).unwrap();
        let timeout = log.split_once("due to statement timeout").map(|(_, statement)| statement);
        assert!(timeout.is_none(), "a statement was too slow to log its plan: {:.500}", timeout.unwrap_or_default());

        let execution = |entry: &str| {
            let mut json = serde_json::Deserializer::from_str(entry);
            let Execution { text, plan } = Execution::deserialize(&mut json).unwrap();
            (text, Work { rows: plan.rows(), blocks: plan.cached_blocks + plan.read_blocks })
        };
        log.split(" plan:\n").skip(1).map(execution).collect()
    }
}
