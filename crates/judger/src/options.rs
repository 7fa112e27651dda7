//! The flags of `judge-relay judger`. Each is also an environment variable.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::{ArgAction, Parser, value_parser};

use crate::Isolation;

pub const SLOTS_MAX: u16 = 256;

/// The end of `judger --help`.
pub const HELP: &str = "\
Secrets can only be set in the environment:
  HENG_AK, HENG_SK      The key that the service signs its requests with (required)
  JUDGER_SANDBOX_TOKEN  The -auth-token of the go-judge servers

To connect the service to the judger, set HENG_BASE_URL=http://HOST:8180/c/v1 for the service. A single judger can \
keep thousands of slots busy. If HOST has several addresses, one judger is active and the others are standbys.

Exit codes: 0 after a graceful shutdown, 64 if the judger can't start with this configuration, 70 if an actor kept \
failing, 71 if a thread was stuck.";

/// How the judger is set up.
#[derive(Clone, Debug, Parser)]
pub struct Options {
    /// The sandboxes to use, as a comma-separated list of `local` and go-judge URLs. Each can be followed by its number
    /// of slots, as in local=2,http://10.0.0.7:5050=8. A host name stands for all of its addresses.
    #[allow(rustdoc::bare_urls, reason = "the comment is the text of --help")]
    #[arg(long, env = "JUDGER_SANDBOX", required = true, value_delimiter = ',', value_name = "local|URL")]
    pub sandbox: Vec<String>,
    /// The isolation methods that the `local` sandbox can use, separated by commas. It picks the first one that works
    /// on this machine.
    #[arg(long, env = "JUDGER_ISOLATION", value_delimiter = ',', default_values_t = Isolation::DEFAULT.to_vec())]
    pub isolation: Vec<Isolation>,
    /// How many jobs run concurrently in each sandbox that doesn't specify its own number of slots. Defaults to 2 for
    /// go-judge and one per core for `local`.
    #[arg(long, env = "JUDGER_SLOTS", value_parser = value_parser!(u16).range(1..=i64::from(SLOTS_MAX)))]
    pub slots: Option<u16>,
    /// Let a job run additional cases in its sandbox's idle slots.
    #[arg(long, env = "JUDGER_PARALLEL_CASES", default_value_t = true, value_name = "true|false")]
    #[arg(action = ArgAction::Set, value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    pub parallel_cases: bool,
    /// The address that the HTTP server listens on. Use `[::]:8180` to accept both IPv6 and IPv4.
    #[arg(long, env = "JUDGER_LISTEN", default_value = "127.0.0.1:8180", value_name = "IP:PORT")]
    pub listen: SocketAddr,
    /// A TOML file that adds or changes languages.
    #[arg(long, env = "JUDGER_LANGUAGES", value_name = "FILE")]
    pub languages: Option<PathBuf>,
    /// Offer only these languages, separated by commas.
    #[arg(long, env = "JUDGER_ONLY_LANGUAGES", value_delimiter = ',', value_name = "NAMES")]
    pub only_languages: Vec<String>,
    /// The testlib.h file to use for programs that have the `testlib` option.
    #[arg(long, env = "JUDGER_TESTLIB", value_name = "FILE")]
    pub testlib: Option<PathBuf>,
    /// The addresses, ranges or groups that the judger is allowed to download from for every tenant, separated by
    /// commas, such as loopback,10.1.0.0/16. By default, only the `default` tenant can use `private` addresses.
    #[arg(long, env = "JUDGER_DOWNLOAD_ALLOW", value_name = "RANGES")]
    pub download_allow: Option<String>,
    /// The addresses, ranges or groups that the judger must not download from, such as `private`.
    #[arg(long, env = "JUDGER_DOWNLOAD_DENY", value_name = "RANGES")]
    pub download_deny: Option<String>,
    /// A PEM file of certificate authorities to trust for downloads and callbacks, in addition to the system's.
    #[arg(long, env = "JUDGER_CA_FILE", value_name = "FILE")]
    pub ca_file: Option<PathBuf>,
    /// The maximum size of a download, and of each file in a zip.
    #[arg(long, env = "JUDGER_DOWNLOAD_BYTES", default_value_t = 256 << 20, value_name = "BYTES")]
    pub download_bytes: u64,
    /// The time limit for downloading a file, which applies separately to unpacking it. By default, the limit is 60000,
    /// but an uploaded problem can take as long as it needs if it downloads at 100 kB/s or more.
    #[arg(long, env = "JUDGER_DOWNLOAD_MS", value_name = "MS")]
    #[arg(value_parser = value_parser!(u64).range(100..=3_600_000))]
    pub download_ms: Option<u64>,
    /// The maximum total size of the files in a zip.
    #[arg(long, env = "JUDGER_UNPACKED_BYTES", default_value_t = 1 << 30, value_name = "BYTES")]
    pub unpacked_bytes: u64,
    /// The size of the download cache on disk.
    #[arg(long, env = "JUDGER_CACHE_BYTES", default_value_t = 2 << 30, value_name = "BYTES")]
    pub cache_bytes: u64,
    /// How much test data to keep in each sandbox between jobs. Compiled programs can use an additional eighth of this
    /// amount.
    #[arg(long, env = "JUDGER_SANDBOX_CACHE_BYTES", default_value_t = 1 << 30, value_name = "BYTES")]
    pub sandbox_cache_bytes: u64,
    /// Where the judger creates its private folder. Defaults to the system's temporary folder.
    #[arg(long, env = "JUDGER_WORK_DIR", value_name = "FOLDER")]
    pub work_dir: Option<PathBuf>,
    /// How long to wait for running jobs and their results after SIGTERM.
    #[arg(long, env = "JUDGER_DRAIN_MS", default_value_t = 25_000, value_name = "MS")]
    #[arg(value_parser = value_parser!(u64).range(0..=3_600_000))]
    pub drain_ms: u64,
    /// Allow the local sandbox even if the server listens on an address other than loopback.
    #[arg(long, env = "JUDGER_ALLOW_PUBLIC_LOCAL", value_parser = BoolishValueParser::new())]
    pub allow_public_local: bool,
    /// Allow a go-judge server that doesn't have cgroups, or that has the symlink bug found in versions up to 1.10.0.
    #[arg(long, env = "JUDGER_ALLOW_UNSAFE_GO_JUDGE", value_parser = BoolishValueParser::new())]
    pub allow_unsafe_go_judge: bool,
}
