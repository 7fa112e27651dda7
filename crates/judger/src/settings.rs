//! The checked options, with the files that they name and the judger's private folder.

use std::path::{self, Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, thread};

use actix::ArbiterHandle;
use anyhow::{Context, anyhow, bail, ensure};
use judge_relay_http_client::{HttpClient, balanced_client, http_client, resolve, sandbox_client};
use judge_relay_protocol::webhook::address::{AddressPolicy, ByTenant, parse_ranges};
use url::Url;

use crate::Options;
use crate::content::Content;
use crate::languages::{Language, Languages};
use crate::options::SLOTS_MAX;
use crate::sandbox::go_judge::{Access, LONGEST_WAIT};
use crate::sandbox::local::{LocalSandbox, Probe, Toolchains};
use crate::sandbox::{LOCAL, Place, Sandbox, Source};
use crate::work_folder::WorkFolder;

const CONNECT_LIMIT: Duration = Duration::from_secs(5);
/// After this time without a packet, a replica of the service counts as dead.
const SILENCE_LIMIT: Duration = Duration::from_secs(3);
const GO_JUDGE_SLOTS: usize = 2;
const BESIDE_DATA: &str = "programs run not only in go-judge, but also on the judger's machine, beside its data; if \
                           you do not trust their authors, remove `local` from --sandbox (JUDGER_SANDBOX)";

pub struct Settings {
    pub options: Options,
    pub sources: Vec<Source>,
    /// For the local sandbox, if it stands beside others.
    pub local_warning: Option<&'static str>,
    pub languages: Languages,
    /// For downloads, whose URLs may come from anybody.
    pub guarded_clients: ByTenant<HttpClient>,
    /// For the service, which may be on this machine.
    pub client: HttpClient,
    /// For requests to the service that have failed before. It also waits for a host that is silent for a while.
    pub patient_client: HttpClient,
    pub folder: WorkFolder,
}

impl Settings {
    /// Blocks while it tries the local sandbox. An error names the flag and the fix.
    pub fn new(
        options: &Options,
        sandbox_token: Option<String>,
        transfer_thread: ArbiterHandle,
    ) -> anyhow::Result<Settings> {
        let testlib = options.testlib.as_deref().map(|path| read("--testlib", path)).transpose()?;
        let changes = options.languages.as_deref().map(|path| read("--languages", path)).transpose()?;
        let mut languages =
            Languages::new(&changes.unwrap_or_default(), testlib.map(Content::from)).context("--languages")?;
        languages.keep_only(&options.only_languages).context("--only-languages")?;
        let ranges = |flag: &str, list: &Option<String>| {
            parse_ranges(list.as_deref().unwrap_or_default()).map_err(|rule| anyhow!("{flag} {rule}"))
        };
        let download_policies = AddressPolicy::by_tenant(
            &ranges("--download-allow", &options.download_allow)?,
            &ranges("--download-deny", &options.download_deny)?,
        );
        let tls = Arc::new(judge_relay_base::tls::client_config(options.ca_file.as_deref()).context("--ca-file")?);
        let nearby = parse_ranges("loopback,link-local,0.0.0.0").map_err(anyhow::Error::msg)?;
        let guarded_clients =
            download_policies.map(|policy| http_client(policy, CONNECT_LIMIT, Arc::clone(&tls), resolve));
        let service_client = |silence_limit| {
            balanced_client(AddressPolicy::new(&nearby, &[]), CONNECT_LIMIT, silence_limit, Arc::clone(&tls))
        };
        let client = service_client(Some(SILENCE_LIMIT));
        let patient_client = service_client(None);
        let go_judge_client = || sandbox_client(AddressPolicy::new(&nearby, &[]), LONGEST_WAIT, Arc::clone(&tls));
        let parent = options.work_dir.clone().unwrap_or_else(std::env::temp_dir);
        let data = std::env::var_os("JUDGE_RELAY_DATA").map(PathBuf::from);
        let folder = WorkFolder::of_installation(&parent, data.as_deref())
            .with_context(|| format!("--work-dir: cannot make a folder in {}", parent.display()))?;

        let access = Arc::new(Access {
            client: go_judge_client(),
            transfer_client: go_judge_client(),
            transfer_thread,
            token: sandbox_token,
            allows_unsafe: options.allow_unsafe_go_judge,
        });
        let sources = sources(options, &access, || local_sandbox(folder.path(), options, &languages))?;
        let is_mixed = sources.len() > 1 && sources.iter().any(is_local);
        let local_warning = is_mixed.then_some(BESIDE_DATA).inspect(|warning| log::warn!("local sandbox: {warning}"));
        Ok(Settings {
            options: options.clone(),
            sources,
            local_warning,
            languages,
            guarded_clients,
            client,
            patient_client,
            folder,
        })
    }
}

fn sources(
    options: &Options,
    access: &Arc<Access>,
    start_local: impl Fn() -> anyhow::Result<LocalSandbox>,
) -> anyhow::Result<Vec<Source>> {
    let mut sources = Vec::new();
    for entry in &options.sandbox {
        let (name, own_slots) = entry.split_once('=').map_or((&**entry, None), |(name, slots)| (name, Some(slots)));
        let (place, default_slots) = if name.trim() == LOCAL {
            ensure!(!sources.iter().any(is_local), "--sandbox must name `local` only once; for 4 slots, write local=4");
            ensure!(
                options.listen.ip().is_loopback() || options.allow_public_local,
                "--sandbox local is not meant for hostile programs, and other machines can reach --listen {}. \
                 Listen on 127.0.0.1, use go-judge, or pass --allow-public-local",
                options.listen
            );
            (Place::Local(Arc::new(start_local()?)), thread::available_parallelism().map_or(1, usize::from))
        } else {
            (go_judge(name, access)?, GO_JUDGE_SLOTS)
        };
        let slots = own_slots.map(parse_slots).transpose()?.or(options.slots);
        sources.push(Source { place, slots: slots.map_or(default_slots, usize::from) });
    }
    Ok(sources)
}

fn is_local(source: &Source) -> bool {
    matches!(source.place, Place::Local(_))
}

fn parse_slots(text: &str) -> anyhow::Result<u16> {
    let slots = text.trim().parse().ok().filter(|slots| (1..=SLOTS_MAX).contains(slots));
    slots.with_context(|| format!("--sandbox: the slots after = must be a number from 1 to {SLOTS_MAX}, as in local=4"))
}

fn local_sandbox(folder: &Path, options: &Options, languages: &Languages) -> anyhow::Result<LocalSandbox> {
    let toolchains = toolchains(folder, languages)?;
    let sandbox = LocalSandbox::new(folder, &options.isolation, &toolchains)
        .map_err(|cause| anyhow!("--sandbox local: {cause}. Or use a go-judge server: --sandbox http://HOST:5050"))?;
    LocalSandbox::empty_core_dumps();
    log::info!("the local sandbox's isolation is {}; protections: {:?}", sandbox.isolation, sandbox.protections());
    for warning in sandbox.warnings() {
        log::warn!("local sandbox: {warning}");
    }
    Ok(sandbox)
}

fn toolchains(work_folder: &Path, languages: &Languages) -> anyhow::Result<Toolchains> {
    let probes = languages.all().iter().filter_map(probe).collect();
    let mut toolchains = Toolchains::find(languages.find("rust").is_some(), probes);
    let mut recipes = languages.all().iter().filter_map(|language| language.known_good().ok());
    toolchains.makes_32_bit_programs = recipes.any(|recipe| recipe.compile.iter().any(|word| word.contains("-m32")));
    // `up` passes these variables.
    let named = ["JUDGE_RELAY_DATA", "JUDGE_RELAY_ARCHIVE_DIRECTORY"].into_iter().filter_map(std::env::var_os);
    let mut data: Vec<PathBuf> = named.filter_map(|folder| path::absolute(folder).ok()).collect();
    data.push(work_folder.to_owned());
    for language in languages.all() {
        for path in &language.paths {
            let refusal = |rule| anyhow!("--languages: language {}: paths: {} {rule}", language.name, path.display());
            toolchains.add(path, &data).map_err(refusal)?;
        }
    }
    Ok(toolchains)
}

/// Asks for the version of a language's toolchain, or else looks for its compiler or interpreter.
fn probe(language: &Arc<Language>) -> Option<Probe> {
    let recipe = language.known_good().ok()?;
    let mut arguments = language.version.clone();
    if arguments.is_empty() {
        let tool = recipe.compile.first().or(recipe.run.first())?;
        arguments = ["sh", "-c", r#"test -x "$(command -v "$0")""#, tool].map(str::to_owned).to_vec();
    }
    Some(Probe { arguments, environment: recipe.environment })
}

fn read(flag: &str, path: &Path) -> anyhow::Result<String> {
    let bytes = fs::read(path).with_context(|| format!("{flag}: cannot read {}", path.display()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// The URL is never quoted in an error: it may hold a token.
fn go_judge(text: &str, access: &Arc<Access>) -> anyhow::Result<Place> {
    let Some(url) = Url::parse(text.trim()).ok().filter(|url| url.scheme() == "http") else {
        bail!("--sandbox must list `local` or URLs of go-judge such as http://10.0.0.7:5050; it has no TLS");
    };
    ensure!(
        url.username().is_empty() && url.password().is_none() && url.path() == "/" && url.query().is_none(),
        "--sandbox takes only host and port, as in http://10.0.0.7:5050; put the token into JUDGER_SANDBOX_TOKEN"
    );
    let port = url.port_or_known_default().unwrap_or_default();
    Ok(Place::GoJudge {
        authority: format!("{}:{port}", url.host_str().unwrap_or_default()),
        access: Arc::clone(access),
    })
}
