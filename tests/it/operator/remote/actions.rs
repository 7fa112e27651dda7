//! `redrive`, `cancel`, `exclude`, `include`, `disqualify`, `reinstate`, `lanes` and `dead-letters`.

use judge_relay_fake_controller::{Config, Weights};
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_protocol::Verdict;
use judge_relay_store::delivery::submissions::NewSubmission;
use serde_json::json;

use super::{Said, Site, local, remote_as, same, with_token};
use crate::harness::app::TestApp;
use crate::harness::database::{TestDatabase, connect, until};
use crate::harness::proxy::Proxy;
use crate::harness::seed::{TENANT, new_submission};

/// A token that has the same name as the command line, so that tables wrap in the same places.
const TWIN: &str = "twin";
pub(super) const UNKNOWN: &str = "01890000-0000-7000-8000-000000000000";

/// Its external ID is `name`, whose first letter is its user. It's in the contest `c` if the name ends with 1.
pub(super) fn named(name: &str) -> NewSubmission {
    NewSubmission {
        external_id: Some(name.to_owned()),
        user_id: name[..1].to_owned(),
        contest_id: name.ends_with('1').then(|| "c".to_owned()),
        ..new_submission(name)
    }
}

/// Its lanes are paused, so only commands change its submissions. Its tokens are called like their roles.
pub(super) async fn paused_site(database: TestDatabase) -> Site {
    database.execute("update lanes set paused = true").await;
    let tokens = format!(
        "insert into api_tokens (token_hash, name, tenant, role, shared_controls)
         select sha256(role::bytea), role, '{TENANT}', role, false
         from unnest(array['client', 'viewer', 'operator']) role
         union all select sha256('{TWIN}'), 'command line', '{TENANT}', 'operator', true"
    );
    database.execute(&tokens).await;
    let judge = Config { weights: Weights::only(Verdict::Accepted), ..Config::default() };
    TestApp::builder().database(database).fake_judge(judge).variable("JUDGE_RELAY_ADMIN_TENANT", TENANT).serve().await
}

/// Has the judged submissions `j1` and `j2`, the parked `p1` to `p3`, and the pending `w1` and `w2`.
async fn mixed_site() -> Site {
    let database = TestDatabase::fresh().await;
    for name in ["j1", "j2"] {
        database.judged(named(name), "Accepted").await;
    }
    for name in ["p1", "p2", "p3"] {
        database.parked(named(name)).await;
    }
    database.submit_all(&["w1", "w2"].map(named)).await;
    paused_site(database).await
}

pub(super) fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// Two equal sites. One gets each command with the database, and the other with a token.
pub(super) struct Twins {
    pub(super) sites: [Site; 2],
    as_json: bool,
}

impl Twins {
    /// Runs the test as text and with `--json`.
    pub(super) async fn test(site: impl AsyncFn() -> Site, test: impl AsyncFn(&Twins)) {
        for as_json in [false, true] {
            test(&Twins { sites: tokio::join!(site(), site()).into(), as_json }).await;
        }
    }

    /// `BATCH` stands for the newest batch. Only the text has to contain `expected`.
    pub(super) async fn run(&self, line: &str, code: i32, expected: &str) {
        let line_at = async |site: &Site| {
            let newest = site.database.rows("select id from rejudge_batches order by id desc limit 1").await;
            line.replace("BATCH", &newest.concat()) + if self.as_json { " --json" } else { "" }
        };
        let [here, there] = &self.sites;
        let lines = [line_at(here).await, line_at(there).await];
        let arguments = lines.each_ref().map(|line| words(line));
        let (with_database, said) = tokio::join!(local(here, &arguments[0]), remote_as(there, TWIN, &arguments[1]));
        let said = said.masked();
        assert_eq!(said, with_database.masked(), "{line}");
        assert_eq!(said.code, code, "{line}: {said:?}");
        assert!(self.as_json || [&*said.stdout, &said.stderr].concat().contains(expected), "{line}: {said:?}");
    }

    /// Both sites have the same submissions and audit log.
    pub(super) async fn assert_same_effects(&self) {
        for sql in [
            "select external_id, state, generation, verdict, lane, excluded_at is null, exclusion_reason
             from submissions where external_id is not null order by 1, 2, 3, 4, 5, 6, 7",
            "select action, outcome, details::jsonb -> 'reason' from operator_actions order by id",
        ] {
            assert_eq!(self.sites[1].database.rows(sql).await, self.sites[0].database.rows(sql).await);
        }
    }
}

/// Runs a command whose action is carried out, but whose response is lost.
pub(super) async fn with_lost_response(site: &Site, line: &str) -> Said {
    const ACTIONS: &str = "select count(*) from operator_actions";
    let proxy = Proxy::before(site.base.trim_start_matches("http://").parse().unwrap()).await;
    let before: u32 = site.database.row(ACTIONS).await.parse().unwrap();
    let gate = connect(site.database_url()).await;
    gate.batch_execute("begin; lock table operator_actions in exclusive mode").await.unwrap();
    let lose = async {
        let blocked = "select count(*) from pg_stat_activity
                       where datname = current_database() and wait_event_type = 'Lock'
                           and query ~* 'insert into .?operator_actions'";
        until(&site.database.client, blocked, "1").await;
        proxy.swallow_answers();
        gate.batch_execute("commit").await.unwrap();
        until(&site.database.client, ACTIONS, &(before + 1).to_string()).await;
        proxy.restore();
    };
    let mut command = with_token(&format!("http://{}", proxy.address()), ADMIN_TOKEN, &words(line));
    tokio::join!(Said::by(&mut command), lose).0
}

#[actix::test]
async fn redrive_and_cancel_do_the_same() {
    Twins::test(mixed_site, async |twins| {
        twins.run("redrive --user p --dry-run", 0, "3 submissions would be redriven").await;
        twins.run(&format!("redrive p2 j1 {UNKNOWN}"), 1, "not found").await;
        twins.run("redrive --contest c", 0, "redriven").await;
        twins.run("redrive --cause-class refused_400 --problem problem --dry-run", 0, "found").await;
        twins.run("redrive --cause-class refused_400", 0, "redriven").await;
        twins.run("redrive --user nobody", 0, "match no submission").await;
        twins.run("redrive nothing", 1, "no submission with the id or external id nothing").await;
        twins.run("redrive", 1, "at least one condition").await;
        twins.run("cancel --in-lane nowhere", 1, "--in-lane must be one of").await;
        twins.run("cancel w1 j1", 1, "nothing to cancel").await;
        twins.run("rejudge submission j2", 0, "generation 2").await;
        twins.run("cancel --problem problem", 1, "Only some of them are rejudges").await;
        twins.run("cancel --problem problem --confirm", 0, "judged").await;
        twins.assert_same_effects().await;
    })
    .await;
}

#[actix::test]
async fn exclusions_and_disqualifications_do_the_same() {
    Twins::test(mixed_site, async |twins| {
        twins.run("exclude --contest c --dry-run", 0, "3 submissions would be excluded").await;
        twins.run("exclude j1 --reason copied", 0, "excluded").await;
        twins.run("exclude --contest c --reason late", 1, "refused").await;
        twins.run("include --course none --dry-run", 0, "0 submissions would be included").await;
        twins.run("include p1 p2", 1, "included").await;
        twins.run("include --user w", 0, "included").await;
        twins.run("disqualify --user p --contest c --dry-run", 0, "to exclude: 1").await;
        twins.run("disqualify --user p --reason shared", 0, "excluded: 3").await;
        twins.run("disqualify --user p", 0, "already disqualified").await;
        twins.run("disqualifications", 0, "shared").await;
        twins.run("reinstate --user p --contest c", 1, "there is no such disqualification").await;
        twins.run("reinstate --user p --dry-run", 0, "to include: 3").await;
        twins.run("reinstate --user p", 0, "included: 3").await;
        twins.assert_same_effects().await;
    })
    .await;
}

#[actix::test]
async fn lanes_do_the_same() {
    let site = async || paused_site(TestDatabase::fresh().await).await;
    Twins::test(site, async |twins| {
        twins.run("lanes resume default nowhere", 1, "the lanes are contest, default").await;
        twins.run("lanes list", 0, "paused").await;
        twins.run("lanes resume default contest", 0, "default").await;
        twins.run("lanes pause contest", 0, "paused").await;
        twins.run("lanes set default --weight 7 --in-flight-cap 3", 0, "default 7 3 0").await;
        twins.run("lanes set default --reserve 4", 1, "reserve").await;
        twins.run("lanes set default --reserve 1", 0, "default 7 3 1").await;
        twins.run("lanes set default --in-flight-cap none", 0, "default 7 none 1").await;
        twins.run("lanes set no/such:lane --weight 1", 1, "the lanes are contest, default").await;
        twins.assert_same_effects().await;
    })
    .await;
}

#[actix::test]
async fn dead_letters_are_read_and_dismissed() {
    let site = mixed_site().await;
    site.database.execute(r"update dead_letters set payload = '\x6869ff'").await;
    until(&site.database.client, "select count(*) from submission_changes", "0").await;
    let letter = site.database.row("select id from dead_letters order by id desc limit 1").await;
    for (line, code, expected) in [
        ("list".to_owned(), 0, &*letter),
        (format!("list --state all --limit 1 --after {letter} --since 2020-01-01"), 0, "submission parked"),
        ("list --problem problem --boundary JudgeDispatcher --search p3".to_owned(), 0, &letter),
        ("groups --cause-class refused_400".to_owned(), 0, "refused_400"),
        ("groups --state resolved".to_owned(), 0, ""),
        (format!("show {letter}"), 0, "hi\u{fffd}"),
        (format!("show {UNKNOWN}"), 1, ""),
        (format!("dismiss {letter} {UNKNOWN} --reason old --dry-run"), 1, "not found"),
    ] {
        let said = same(&site, &words(&format!("dead-letters {line}"))).await;
        assert!(said.code == code && said.stdout.contains(expected), "{line}: {said:?}");
    }
    let redacted = remote_as(&site, "viewer", &["dead-letters", "show", &letter, "--json"]).await;
    assert!(redacted.json()["payload"].is_null() && redacted.stderr.contains("operators only"), "{redacted:?}");
}

#[actix::test]
async fn lists_and_actions_continue_beyond_one_page() {
    let site = async || {
        let database = TestDatabase::fresh().await;
        database.submit_all(&Vec::from_iter((0..501).map(|number| named(&format!("w{number}"))))).await;
        let letters = "insert into dead_letters (id, submission_id, generation, boundary, cause_class, message)
                       select id, id, 1, 'ResultApplier', 'late', external_id from submissions";
        database.execute(letters).await;
        paused_site(database).await
    };
    let twins = Twins { sites: tokio::join!(site(), site()).into(), as_json: false };
    twins.run("dead-letters list --limit 450", 0, " w51\n").await;
    twins.run("dead-letters dismiss --cause-class late --reason old", 0, "dismissed").await;
    twins.run("cancel --user w --confirm", 0, "cancelled").await;
    let named = Vec::from_iter((0..21).map(|number| format!("w{number}"))).join(" ");
    twins.run(&format!("exclude {named}"), 0, "excluded").await;
    let done = "select count(*) filter (where state = 'cancelled'), count(excluded_at),
                    (select count(resolved_at) from dead_letters)
                from submissions";
    assert_eq!(twins.sites[1].database.row(done).await, "501 21 501");
}

#[actix::test]
async fn the_token_decides_the_rights_and_the_name_in_the_audit_log() {
    let site = mixed_site().await;
    for (token, line) in [
        ("viewer", "redrive p1"),
        ("viewer", "cancel --user w --confirm"),
        ("viewer", "exclude j1"),
        ("viewer", "disqualify --user j"),
        ("viewer", "dead-letters dismiss --cause-class late --reason old"),
        ("viewer", "rejudge submission j1"),
        ("viewer", "rejudge batch --user j"),
        ("client", "dead-letters list"),
        ("operator", "lanes resume default"),
    ] {
        let said = remote_as(&site, token, &words(line)).await;
        assert!(said.code == 1 && said.stderr.contains("doesn't have the right"), "{line}: {said:?}");
    }
    assert_eq!(remote_as(&site, "operator", &["exclude", "j1"]).await.code, 0);
    let done = site.database.rows("select actor, action from operator_actions where outcome = 'done'").await;
    assert_eq!(done, ["operator submission.exclude"]);
}

#[actix::test]
async fn an_action_without_a_key_is_not_resent() {
    let site = mixed_site().await;
    let said = with_lost_response(&site, "redrive p1").await;
    assert!(said.code == 1 && said.stderr.contains("may have been carried out"), "{said:?}");
    assert_eq!(site.database.rows("select action, outcome from operator_actions").await, ["submission.redrive done"]);
}

#[actix::test]
async fn a_submission_is_resolved_only_if_it_is_unambiguous_and_in_the_tenant() {
    let site = mixed_site().await;
    let id = site.database.row("select id from submissions where external_id = 'j1'").await;
    let resolve = async |query: &str, token| site.get(&format!("/v1/submissions:resolve?{query}"), token).await;
    let found = resolve(&format!("id=j1&id={}&id={UNKNOWN}", &id[24..]), "client").await;
    assert_eq!(found.json_with(200), json!({"ids": [id, id, UNKNOWN]}));
    resolve("id=j1&tenant=other", ADMIN_TOKEN).await.problem(409);
    for query in ["id=".to_owned(), "id=j1&id=".to_owned(), ["id=j1"; 21].join("&")] {
        assert_eq!(resolve(&query, "client").await.paths(), ["query id"]);
    }
    site.database.execute("update submissions set external_id = 'j1' where external_id = 'j2'").await;
    assert!(same(&site, &["exclude", "j1"]).await.stderr.contains("2 submissions are known as j1"));
}
